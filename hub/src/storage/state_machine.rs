//! The state machine: the pure state in memory, its rows in sled, its snapshots in files.

use std::sync::Arc;

use hub_state::State;
use openraft::storage::RaftStateMachine;
use openraft::{EntryPayload, OptionalSend, RaftSnapshotBuilder};
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::replica::Replica;
use super::rows::{EntryRows, RowStore};
use super::snapshots::Snapshots;
use super::store::StoreError;
use super::worker::Worker;
use super::write_behind::WriteBehind;
use crate::raft_types::{
    BatchResults, Entry, LogId, Snapshot, SnapshotBytes, SnapshotMeta, StorageError, StorageIOError, StoredMembership,
    TypeConfig,
};

/// The state machine of one node.
pub(crate) struct StateMachine {
    replica: Replica,
    rows: Rows,
    snapshots: Snapshots,
}

/// The way to sled; clones share it.
#[derive(Clone)]
struct Rows {
    store: Worker<RowStore>,
    /// Held until what was taken is submitted: a node that stops flushes while entries are still applied, and sled must
    /// get them in order.
    behind: Arc<Mutex<WriteBehind>>,
}

impl Rows {
    async fn push(&self, rows: EntryRows) -> Result<(), StoreError> {
        let mut behind = self.behind.lock().await;
        self.submit(behind.push(rows, Instant::now())).await
    }

    /// The log has these entries, so nobody waits for their rows.
    async fn submit(&self, rows: Option<EntryRows>) -> Result<(), StoreError> {
        let Some(rows) = rows else { return Ok(()) };
        self.store.submit(move |store| store.commit(rows)).await
    }

    /// If the store is closed, the next rows that are due fail.
    async fn flush(&self) {
        let mut behind = self.behind.lock().await;
        let _ = self.submit(behind.take()).await;
    }
}

/// Builds one snapshot of the state as it was when the builder was made.
pub(crate) struct SnapshotBuilder {
    state: State,
    applied: Option<LogId>,
    membership: StoredMembership,
    snapshots: Snapshots,
}

/// Releases the files of a state machine that openraft owns.
pub(crate) struct Closer {
    rows: Rows,
    snapshots: Snapshots,
}

impl Closer {
    /// Lets Raft stop although it waits for a snapshot to be stored.
    pub(crate) fn interrupt(&self) {
        self.snapshots.end();
    }

    /// Returns when the files may be opened again.
    pub(crate) async fn close(&self) {
        self.rows.flush().await;
        self.rows.store.close().await;
        self.snapshots.close().await;
    }
}

impl StateMachine {
    pub(super) fn new(replica: Replica, rows: Worker<RowStore>, snapshots: Snapshots) -> Self {
        Self { replica, rows: Rows { store: rows, behind: Arc::default() }, snapshots }
    }

    /// The state for the rest of the node.
    pub(crate) fn replica(&self) -> Replica {
        self.replica.clone()
    }

    /// Releases the files when the node has stopped.
    pub(crate) fn closer(&self) -> Closer {
        Closer { rows: self.rows.clone(), snapshots: self.snapshots.clone() }
    }

    fn apply_entry(&self, entry: Entry) -> (BatchResults, EntryRows) {
        let (answers, rows) = match entry.payload {
            EntryPayload::Blank => {
                self.replica.set_applied(entry.log_id);
                Default::default()
            }
            EntryPayload::Normal(batch) => self.replica.apply(entry.log_id, &batch),
            EntryPayload::Membership(membership) => {
                let membership = StoredMembership::new(Some(entry.log_id), membership);
                self.replica.set_membership(entry.log_id, membership);
                Default::default()
            }
        };
        let (applied, membership) = self.replica.applied();
        (answers, EntryRows { level: self.replica.read(State::feature_level), rows, applied, membership })
    }
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), StorageError> {
        Ok(self.replica.applied())
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<BatchResults>, StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let (answers, rows): (Vec<_>, Vec<_>) = entries.into_iter().map(|entry| self.apply_entry(entry)).unzip();
        for entry in rows {
            self.rows.push(entry).await.map_err(|error| StorageIOError::write_state_machine(&error))?;
        }
        self.replica.publish();
        Ok(answers)
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        // Rows that are older than a snapshot would be rebuilt at the next start.
        self.rows.flush().await;
        let (state, applied, membership) = self.replica.snapshot();
        SnapshotBuilder { state, applied, membership, snapshots: self.snapshots.clone() }
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<SnapshotBytes>, StorageError> {
        Ok(Box::default())
    }

    /// Writes the file first: the log behind it is purged then, and sled may be lost at any time.
    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: Box<SnapshotBytes>,
    ) -> Result<(), StorageError> {
        let failed = |error: StoreError| StorageIOError::write_snapshot(Some(meta.signature()), &error);
        let state = self.snapshots.install(Snapshot { meta: meta.clone(), snapshot }).await.map_err(failed)?;
        let (applied, membership) = (meta.last_log_id, meta.last_membership.clone());
        let replace = move |store: &mut RowStore| store.replace(&state, applied, membership).map(|()| state);
        self.rows.behind.lock().await.take();
        let state = self.rows.store.run(replace).await.map_err(failed)?;
        self.replica.install(state, applied, meta.last_membership.clone());
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, StorageError> {
        match self.snapshots.newest().await {
            Ok(newest) => Ok(newest),
            Err(StoreError::Damaged { .. }) => self.get_snapshot_builder().await.build_snapshot().await.map(Some),
            Err(error) => Err(StorageIOError::read_snapshot(None, &error).into()),
        }
    }
}

/// openraft drops the state machine when it fails, and hears of that only after the purge that it may be waiting in.
impl Drop for StateMachine {
    fn drop(&mut self) {
        self.snapshots.end();
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    async fn build_snapshot(&mut self) -> Result<Snapshot, StorageError> {
        let built = self.snapshots.build(std::mem::take(&mut self.state), self.applied, self.membership.clone()).await;
        Ok(built.map_err(|error| StorageIOError::write_snapshot(None, &error))?)
    }
}
