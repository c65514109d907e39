//! Keeps the time of the last backup in a file, so that a restart does not raise the alert about old backups.

use std::path::{Path, PathBuf};
use std::time::Duration;

use identity::files;

use crate::metrics::Metrics;

/// How often it looks whether a full disk has space again.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The file with the time of the last backup, in Unix seconds.
pub(super) struct LastBackupFile(PathBuf);

impl LastBackupFile {
    pub(super) fn new(data_dir: &Path) -> Self {
        Self(data_dir.join("last-backup"))
    }

    /// Sets the metric from the file, and then stores each later time. A damaged file counts as no backup.
    pub(super) async fn follow(&self, metrics: &Metrics) {
        let path = self.0.clone();
        let read = tokio::task::spawn_blocking(move || files::read_text(&path).ok()?.trim().parse().ok());
        let mut handled = read.await.ok().flatten().unwrap_or(0);
        metrics.observe_backup(handled);

        loop {
            let latest = metrics.last_backup.get();
            if latest <= handled {
                metrics.new_backup.notified().await;
            } else if metrics.disk_full.get() == 0 {
                self.store(latest).await;
                handled = latest;
            } else {
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
        }
    }

    async fn store(&self, seconds: u64) {
        let path = self.0.clone();
        let write = tokio::task::spawn_blocking(move || files::write_private(&path, seconds.to_string().as_bytes()));
        if let Ok(Err(error)) = write.await {
            tracing::warn!(%error, "cannot store the time of the last backup");
        }
    }
}
