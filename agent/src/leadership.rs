//! All agents of a cluster serve. One of them, the leader, decides and writes; the others read what it stored.

use std::collections::BTreeMap;
use std::future::pending;
use std::path::{Path, PathBuf};

use tokio::sync::watch;

/// How often each state file was replaced with what another agent stored.
pub(crate) type FileVersions = BTreeMap<PathBuf, u64>;

/// What one task knows about the other agents of its cluster.
#[derive(Debug, Clone)]
pub(crate) struct Leadership {
    leads: watch::Receiver<bool>,
    stored: watch::Receiver<FileVersions>,
    /// What this task has read.
    read: FileVersions,
}

impl Leadership {
    /// `stored` must have all that the previous leader wrote before `leads` becomes true.
    pub(crate) fn new(leads: watch::Receiver<bool>, stored: watch::Receiver<FileVersions>) -> Self {
        Self { leads, stored, read: FileVersions::new() }
    }

    /// Leadership for a cluster's only agent, which always leads.
    pub(crate) fn sole() -> Self {
        Self::new(watch::channel(true).1, watch::channel(FileVersions::new()).1)
    }

    /// Whether this agent may write. Ask this first and [`Self::take_news`] second, so that a new leader misses nothing.
    pub(crate) fn leads(&self) -> bool {
        *self.leads.borrow()
    }

    /// Whether another agent has stored a file since [`Self::take_news`].
    pub(crate) fn has_news(&self, file: &Path) -> bool {
        self.stored.borrow().get(file) != self.read.get(file)
    }

    /// As [`Self::has_news`], for a caller that reads the file then.
    pub(crate) fn take_news(&mut self, file: &Path) -> bool {
        let version = self.stored.borrow().get(file).copied();
        version.is_some_and(|version| self.read.insert(file.to_owned(), version) != Some(version))
    }

    /// Waits until the leadership or a file changes.
    pub(crate) async fn changed(&mut self) {
        tokio::select! {
            Ok(()) = self.leads.changed() => {}
            Ok(()) = self.stored.changed() => {}
            else => pending().await,
        }
    }
}

/// Begins the work whenever `leads` becomes true, and drops it when that ends. Returns when the work does.
pub(crate) async fn while_leading<F: Future>(mut leads: watch::Receiver<bool>, work: impl Fn() -> F) -> F::Output {
    loop {
        until(&mut leads, true).await;
        tokio::select! {
            biased;
            () = until(&mut leads, false) => {}
            output = work() => return output,
        }
    }
}

/// Waits for a value, for ever if it cannot come any more.
pub(crate) async fn until(level: &mut watch::Receiver<bool>, wanted: bool) {
    if level.wait_for(|level| *level == wanted).await.is_err() {
        pending::<()>().await;
    }
}
