//! Stores facts beside the importer's loop, so that a store that hangs delays no removal.
//!
//! **Guarantee:** a change is stored at once, unless it changes only counts of pods or the times of unused addresses. The
//! main files have it after [`Versions::write_delay`], and at shutdown.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::task::JoinSet;

use super::RemoteFacts;
use super::stored::StoredFiles;
use super::versions::Versions;
use crate::state::StateError;

/// The pause after a write that has failed.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// How long the shutdown waits for the last write.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(2);

/// Which files another agent has written.
#[derive(Clone, Copy)]
pub(super) enum News {
    Updates,
    MainFiles,
}

/// The result of a write.
pub(super) struct Saved {
    files: StoredFiles,
    facts: Arc<RemoteFacts>,
}

/// Runs one write at a time.
pub(super) struct Writer {
    data_dir: PathBuf,
    files: StoredFiles,
    pub(super) running: JoinSet<Result<Saved, StateError>>,
    /// When the last attempt failed. It may have replaced some of the files.
    failed_at: Option<Instant>,
    /// Since when the main files lack a change.
    waiting_since: Option<Instant>,
    /// When to write them.
    pub(super) due: Option<Instant>,
}

impl Writer {
    /// The main files have the `stored` facts.
    pub(super) fn new(data_dir: PathBuf, stored: Arc<RemoteFacts>) -> Self {
        let files = StoredFiles::with_main(stored);
        Self { data_dir, files, running: JoinSet::new(), failed_at: None, waiting_since: None, due: None }
    }

    pub(super) fn start_if_due(&mut self, versions: &Versions, now: Instant) {
        self.due = None;
        if !self.can_start(versions) {
            return;
        }

        let due = match self.failed_at {
            Some(at) => at + RETRY_INTERVAL,
            None => *self.waiting_since.get_or_insert(now) + versions.write_delay(),
        };
        if due <= now {
            self.start_whole(versions);
        } else if versions.has_urgent_changes() && self.failed_at.is_none() {
            self.start_changes(versions);
        } else {
            self.due = Some(due);
        }
    }

    fn can_start(&self, versions: &Versions) -> bool {
        self.running.is_empty() && !Arc::ptr_eq(&self.files.main, &versions.newest())
    }

    fn start_changes(&mut self, versions: &Versions) {
        let data_dir = self.data_dir.clone();
        let before = self.files.clone();
        let facts = versions.newest();
        self.running
            .spawn_blocking(move || Ok(Saved { files: before.save_changes(&data_dir, Arc::clone(&facts))?, facts }));
    }

    /// Brings the main files up to date, unless a write is running.
    pub(super) fn start_whole(&mut self, versions: &Versions) {
        if !self.can_start(versions) {
            return;
        }

        let data_dir = self.data_dir.clone();
        let before = self.known_files();
        let facts = versions.newest();
        self.running.spawn_blocking(move || {
            Ok(Saved { files: StoredFiles::save_whole(before, &data_dir, Arc::clone(&facts))?, facts })
        });
    }

    fn known_files(&self) -> Option<StoredFiles> {
        self.failed_at.is_none().then(|| self.files.clone())
    }

    pub(super) fn finish(&mut self, outcome: Result<Saved, StateError>, versions: &mut Versions) {
        let has_failed_before = std::mem::replace(&mut self.failed_at, outcome.is_err().then(Instant::now)).is_some();
        match outcome {
            Ok(Saved { files, facts }) => {
                if Arc::ptr_eq(&files.main, &facts) {
                    self.waiting_since = None;
                }
                self.files = files;
                versions.handle_save(facts, Instant::now());
            }
            // If another agent has written, the next round reads what it stored.
            Err(error) if has_failed_before || error.is_superseded() => {}
            Err(error) => tracing::error!(
                error = &error as &dyn std::error::Error,
                "cannot store the imports; removals apply from memory, and new clusters and exports wait"
            ),
        }
    }

    /// Leaves everything in the main files, where 0.6.0 finds it.
    pub(super) async fn flush(&mut self, versions: &mut Versions) {
        let flushed = async {
            if let Some(Ok(outcome)) = self.running.join_next().await {
                self.finish(outcome, versions);
            }
            self.start_whole(versions);
            self.running.join_next().await;
        };
        let _too_late = tokio::time::timeout(FLUSH_TIMEOUT, flushed).await;
    }

    /// Takes over the facts that another agent of the cluster has accepted, so that no serial goes back.
    pub(super) async fn reload(&mut self, news: News, versions: &mut Versions) {
        let data_dir = self.data_dir.clone();
        let known = self.known_files();
        let load = move || {
            let files = match (news, known) {
                (News::Updates, Some(known)) => known.reload_updates(&data_dir)?,
                (_, known) => known.unwrap_or_default().reload(&data_dir)?,
            };
            Ok::<_, StateError>((files.facts(&data_dir)?, files))
        };

        match tokio::task::spawn_blocking(load).await {
            Ok(Ok((facts, files))) => {
                self.files = files;
                versions.handle_reload(facts, Instant::now());
            }
            Ok(Err(error)) => tracing::error!(error = &error as &dyn std::error::Error, "the imports cannot be read"),
            Err(_) => {}
        }
    }
}
