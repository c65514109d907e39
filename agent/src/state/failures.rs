//! The state files that cannot be stored, for `hubctl check` and the metrics.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// A task that still has something to store tries again within this time. One that no longer leads does not.
const LIFETIME: Duration = Duration::from_secs(45);

type Failures = BTreeMap<PathBuf, (Instant, String)>;

static FAILURES: Mutex<Failures> = Mutex::new(BTreeMap::new());

/// Notes why a file was not stored, or with `None` that it was.
pub(crate) fn record(path: &Path, failure: Option<String>) {
    match failure {
        Some(why) => FAILURES.lock().insert(path.to_owned(), (Instant::now(), why)),
        None => FAILURES.lock().remove(path),
    };
}

/// The current failures of the files at or below a path. That of the path itself comes last.
pub(crate) fn below(path: &Path) -> Vec<String> {
    let all = FAILURES.lock();
    let current = all.iter().rev().filter(|(file, (at, _))| file.starts_with(path) && at.elapsed() < LIFETIME);
    current.map(|(_, (_, why))| why.clone()).collect()
}
