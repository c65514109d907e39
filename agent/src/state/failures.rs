//! The state files that cannot be stored, for `hubctl check` and the metrics.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::watch;

/// A task that still has something to store tries again within this time. One that no longer leads does not.
const LIFETIME: Duration = Duration::from_secs(45);

type Failures = BTreeMap<PathBuf, (Instant, String)>;

static FAILURES: Mutex<Failures> = Mutex::new(BTreeMap::new());
static CHANGES: LazyLock<watch::Sender<()>> = LazyLock::new(watch::Sender::default);

/// Notes why a file was not stored, or with `None` that it was.
pub(crate) fn record(path: &Path, failure: Option<String>) {
    let has_failed = failure.is_some();
    let earlier = match failure {
        Some(why) => FAILURES.lock().insert(path.to_owned(), (Instant::now(), why)),
        None => FAILURES.lock().remove(path),
    };

    if earlier.is_some() != has_failed {
        CHANGES.send_replace(());
    }
}

/// Changes when a file begins or ceases to fail.
pub(crate) fn changes() -> watch::Receiver<()> {
    CHANGES.subscribe()
}

/// The current failures of the files at or below a path. That of the path itself comes last.
pub(crate) fn below(path: &Path) -> Vec<String> {
    let all = FAILURES.lock();
    let current = all.iter().rev().filter(|(file, (at, _))| file.starts_with(path) && at.elapsed() < LIFETIME);
    current.map(|(_, (_, why))| why.clone()).collect()
}
