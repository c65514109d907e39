//! Snapshots as files: complete and on disk before anything relies on them. One thread does all work on them, so that
//! building, installing and sending never meet in the directory.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use hub_state::{FeatureLevel, State};
use tokio::sync::watch;

use super::snapshot_file::{decode, encode, snapshot_of, state_of};
use super::store::StoreError;
use super::volume::Directory;
use super::worker::Worker;
use crate::raft_types::{LogId, Snapshot, StoredMembership};

/// Older ones are removed; the second is a fallback if the first is lost or damaged.
const SNAPSHOTS_KEPT: usize = 2;
/// Between attempts to write a snapshot for which there is no space.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);
const COMPLETE: &str = ".snapshot";
const INCOMPLETE: &str = ".tmp";

/// The directory of snapshots. All calls block.
pub(super) struct SnapshotFiles(pub(super) Box<dyn Directory>);

impl SnapshotFiles {
    /// Writes a snapshot; when this returns, it survives a power cut.
    pub(super) fn write(&mut self, level: FeatureLevel, snapshot: &Snapshot) -> Result<(), StoreError> {
        let LogId { index, leader_id } = snapshot.meta.last_log_id.unwrap_or_default();
        let [temporary, name] = [INCOMPLETE, COMPLETE].map(|end| format!("{index:020}-{:010}{end}", leader_id.term));
        self.newest_first(INCOMPLETE)?.iter().try_for_each(|left_over| self.0.remove(left_over))?;
        self.0.write(&temporary, &encode(level, snapshot)?)?;
        self.0.sync_file(&temporary)?;
        self.0.rename(&temporary, &name)?;
        self.0.sync_names()?;
        // Only older ones: those with later names may be damaged.
        let mut older = self.newest_first(COMPLETE)?.into_iter().filter(|other| *other <= name).skip(SNAPSHOTS_KEPT);
        older.try_for_each(|name| Ok(self.0.remove(&name)?))
    }

    /// The newest snapshot whose checksum holds.
    pub(super) fn newest(&self) -> Result<Option<Snapshot>, StoreError> {
        for name in self.newest_first(COMPLETE)? {
            match decode(&self.0.read(&name)?)? {
                Some(snapshot) => return Ok(Some(snapshot)),
                None => tracing::error!(name, "skipped a damaged snapshot file"),
            }
        }
        Ok(None)
    }

    /// The names sort by log index.
    fn newest_first(&self, end: &str) -> io::Result<Vec<String>> {
        let mut names = self.0.names()?;
        names.retain(|name| name.ends_with(end));
        names.sort_by(|a, b| b.cmp(a));
        Ok(names)
    }
}

/// The snapshots of a running node; clones share them.
#[derive(Clone)]
pub(super) struct Snapshots {
    worker: Worker<SnapshotFiles>,
    durable: watch::Sender<Durable>,
}

#[derive(Clone, Copy)]
struct Durable {
    /// The last entry in the newest snapshot on disk.
    up_to: Option<LogId>,
    /// No snapshot will follow.
    ended: bool,
}

impl Snapshots {
    pub(super) fn new(worker: Worker<SnapshotFiles>, up_to: Option<LogId>) -> Self {
        Self { worker, durable: watch::Sender::new(Durable { up_to, ended: false }) }
    }

    /// Makes a snapshot of a state, and stores it.
    pub(super) async fn build(
        &self,
        state: State,
        applied: Option<LogId>,
        membership: StoredMembership,
    ) -> Result<Snapshot, StoreError> {
        let build = move |files: &mut SnapshotFiles| {
            let snapshot = snapshot_of(&state, applied, membership.clone());
            files.write(state.feature_level(), &snapshot).map(|()| snapshot)
        };
        self.store(applied, build).await
    }

    /// Checks and stores a snapshot of the leader, and returns the state in it.
    pub(super) async fn install(&self, snapshot: Snapshot) -> Result<State, StoreError> {
        let last = snapshot.meta.last_log_id;
        let install = move |files: &mut SnapshotFiles| {
            let state = state_of(&snapshot.snapshot)?;
            files.write(state.feature_level(), &snapshot).map(|()| state)
        };
        self.store(last, install).await
    }

    /// The newest snapshot; [`StoreError::Damaged`] if it was lost since it was stored.
    pub(super) async fn newest(&self) -> Result<Option<Snapshot>, StoreError> {
        let expected = self.durable.borrow().up_to;
        let newest = self.worker.run(|files| files.newest()).await?;
        if newest.as_ref().and_then(|snapshot| snapshot.meta.last_log_id) < expected {
            return Err(StoreError::Damaged { what: "the newest snapshot".to_owned() });
        }
        Ok(newest)
    }

    /// Returns when a snapshot on disk contains this entry.
    pub(super) async fn covers(&self, entry: LogId) -> Result<(), StoreError> {
        let covers = |durable: &Durable| durable.up_to >= Some(entry);
        match self.durable.subscribe().wait_for(|durable| covers(durable) || durable.ended).await {
            Ok(durable) if covers(&durable) => Ok(()),
            _ => Err(StoreError::Closed),
        }
    }

    /// Fails the callers that wait for a snapshot.
    pub(super) fn end(&self) {
        self.durable.send_modify(|durable| durable.ended = true);
    }

    /// Returns when nothing is written any more.
    pub(super) async fn close(&self) {
        self.worker.close().await;
    }

    /// Waits for space if there is none: Raft would stop at the error.
    async fn store<T: Send + 'static>(
        &self,
        last: Option<LogId>,
        write: impl Fn(&mut SnapshotFiles) -> Result<T, StoreError> + Send + Sync + 'static,
    ) -> Result<T, StoreError> {
        let write = Arc::new(write);
        loop {
            let write = Arc::clone(&write);
            match self.worker.run(move |files| write(files)).await {
                Ok(result) => {
                    self.durable.send_modify(|durable| durable.up_to = durable.up_to.max(last));
                    return Ok(result);
                }
                Err(StoreError::Io(error)) if error.kind() == io::ErrorKind::StorageFull => {
                    tracing::error!(
                        "not enough disk space for a snapshot; hint: free disk space; the node resumes automatically"
                    );
                    tokio::time::sleep(RETRY_INTERVAL).await;
                }
                Err(error) => return Err(error),
            }
        }
    }
}
