//! The Raft log, vote and committed index.
//!
//! A leader sends an entry to its followers while it writes it itself (Ongaro, *Consensus: Bridging Theory and
//! Practice*, 10.2.1). openraft 0.9 does one after the other, so it is told early that the entry is written, and may
//! count it as committed too soon. Nobody learns of that: applying and announcing a commit wait for
//! [`LogStore::flushed`], and a leader that restarts does not continue its term.

use std::fmt::Debug;
use std::ops::{Bound, Range, RangeBounds};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use hub_state::{FeatureLevel, State};
use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{EntryPayload, LogState, OptionalSend, RaftLogReader};
use parking_lot::{Mutex, MutexGuard};
use serde::de::DeserializeOwned;

use super::log_records::{
    self as records, COMMITTED, PURGED, Participation, VOTE, all_entries, decode, encode, entry_key,
};
use super::log_tail::LogTail;
use super::replica::Replica;
use super::snapshots::Snapshots;
use super::store::{Durability, Pair, Store, StoreError, WriteBatch};
use super::worker::Worker;
use crate::raft_types::{Entry, LogId, NodeId, StorageError, StorageIOError, TypeConfig, Vote, level_raised_by};

/// Replication reads at most about this much at once, so that one message stays far below the limit of gRPC.
const READ_BYTES: usize = 2 * 1024 * 1024;
/// Sentinel index meaning that every entry is on disk.
const ALL_FLUSHED: u64 = u64::MAX;

/// The log; clones share it.
#[derive(Clone)]
pub(crate) struct LogStore {
    node: NodeId,
    worker: Worker<Box<dyn Store>>,
    replica: Replica,
    snapshots: Snapshots,
    memory: Arc<Mutex<Memory>>,
    /// The index of the leader's entry that is being written.
    unflushed: Arc<AtomicU64>,
}

#[derive(Default)]
struct Memory {
    tail: LogTail,
    /// Goes to the disk with the next write.
    committed: Option<LogId>,
    /// The last vote, if it made this node the leader.
    leadership: Option<Vote>,
}

impl LogStore {
    pub(super) fn new(node: NodeId, worker: Worker<Box<dyn Store>>, replica: Replica, snapshots: Snapshots) -> Self {
        Self { node, worker, replica, snapshots, memory: Arc::default(), unflushed: Arc::new(ALL_FLUSHED.into()) }
    }

    /// Releases the file.
    pub(crate) async fn close(&self) {
        let _ = self.write(WriteBatch::default()).await;
        self.worker.close().await;
    }

    /// Returns when the entries up to this one are on disk.
    pub(crate) async fn flushed(&self, last: Option<LogId>) -> Result<(), StoreError> {
        if last.is_some_and(|last| last.index >= self.unflushed.load(Ordering::Acquire)) {
            self.worker.run(|_| Ok(())).await?;
        }
        Ok(())
    }

    /// Whether the log is still that of this leadership.
    pub(crate) fn is_led_by(&self, vote: Vote) -> bool {
        self.memory().leadership == Some(vote)
    }

    /// Durable when it returns.
    pub(crate) async fn save_participation(&self, participation: &Participation) -> Result<(), StoreError> {
        let mut batch = WriteBatch::default();
        participation.put(&mut batch);
        self.write(batch).await
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock()
    }

    fn level(&self) -> FeatureLevel {
        self.replica.read(State::feature_level)
    }

    fn with_committed(&self, mut batch: WriteBatch) -> WriteBatch {
        let committed = self.memory().committed;
        if committed.is_some() {
            batch.put(COMMITTED, encode(self.level(), &committed));
        }
        batch
    }

    async fn write(&self, batch: WriteBatch) -> Result<(), StoreError> {
        let batch = self.with_committed(batch);
        self.worker.run(move |store| store.commit(batch, Durability::Immediate)).await
    }

    /// Begins to write an entry of the leader, after the one before is on disk.
    async fn write_in_background(&self, entry: LogId, batch: WriteBatch) -> Result<(), StoreError> {
        self.flushed(Some(entry)).await?;
        let (batch, unflushed) = (self.with_committed(batch), Arc::clone(&self.unflushed));
        unflushed.store(entry.index, Ordering::Release);
        let write = move |store: &mut Box<dyn Store>| {
            store.commit(batch, Durability::Immediate)?;
            unflushed.store(ALL_FLUSHED, Ordering::Release);
            Ok(())
        };
        self.worker.submit(write).await
    }

    async fn append_entries(&self, entries: Vec<Entry>) -> Result<(), StoreError> {
        let own_commands = match &entries[..] {
            [Entry { log_id, payload: EntryPayload::Normal(_) }] if self.memory().leadership.is_some() => Some(*log_id),
            _ => None,
        };
        let (mut batch, level) = (WriteBatch::default(), self.level());
        for entry in entries {
            let (key, value) = (entry_key(entry.log_id.index), encode(level.max(level_raised_by(&entry)), &entry));
            self.memory().tail.push(entry, value.len());
            batch.put(key, value);
        }
        match own_commands {
            Some(entry) => self.write_in_background(entry, batch).await,
            None => self.write(batch).await,
        }
    }

    async fn load<T: DeserializeOwned + Send + 'static>(&self, key: &'static [u8]) -> Result<Option<T>, StoreError> {
        self.worker.run(move |store| records::load(&**store, key)).await
    }

    async fn entries(&self, range: Range<u64>, limit_bytes: usize) -> Result<Vec<Entry>, StoreError> {
        if let Some(entries) = self.memory().tail.get(&range) {
            return Ok(entries);
        }
        let keys = entry_key(range.start)..entry_key(range.end);
        let read = move |store: &mut Box<dyn Store>| {
            let mut bytes = 0;
            store.scan(keys, &mut |(_, value): &Pair| {
                let is_first = bytes == 0;
                bytes += value.len();
                is_first || bytes <= limit_bytes
            })
        };
        self.worker.run(read).await?.iter().map(|(key, value)| decode(key, value)).collect()
    }

    /// openraft lets a leader that restarts continue its term. It would answer reads from before its last commits,
    /// whose index was not synced, and might give the id of an entry that it sent but did not write to another.
    fn without_own_leadership(&self, vote: Vote) -> Vote {
        Vote { committed: vote.committed && vote.leader_id.node_id != self.node, ..vote }
    }
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, StorageError> {
        self.entries(half_open(&range), usize::MAX).await.map_err(read_error)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, StorageError> {
        let entries = self.entries(start..end, READ_BYTES).await.map_err(read_error)?;
        // A replication stream that was replaced may run into a purge. It must not send entries with a gap before them.
        Ok(if entries.first().is_some_and(|first| first.log_id.index == start) { entries } else { Vec::new() })
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, StorageError> {
        let last = self.worker.run(|store| records::last_entry(&**store)).await.map_err(read_error)?;
        let purged = self.load(PURGED).await.map_err(read_error)?;
        Ok(LogState { last_purged_log_id: purged, last_log_id: last.or(purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), StorageError> {
        let stored = self.without_own_leadership(*vote);
        self.memory().leadership = (stored != *vote).then_some(*vote);
        let mut batch = WriteBatch::default();
        batch.put(VOTE, encode(self.level(), &stored));
        self.write(batch).await.map_err(write_error)
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, StorageError> {
        Ok(self.load(VOTE).await.map_err(read_error)?.map(|vote| self.without_own_leadership(vote)))
    }

    /// Needs no write of its own: it only affects how much of the log is applied again before Raft has a leader.
    /// openraft applies the entries when this returns.
    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), StorageError> {
        self.flushed(committed).await.map_err(write_error)?;
        self.memory().committed = committed;
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, StorageError> {
        let stored: Option<Option<LogId>> = self.load(COMMITTED).await.map_err(read_error)?;
        Ok(self.memory().committed.or(stored.flatten()))
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<TypeConfig>) -> Result<(), StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.append_entries(entries.into_iter().collect()).await.map_err(write_error)?;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, log_id: LogId) -> Result<(), StorageError> {
        self.memory().tail.clear();
        let batch = WriteBatch { remove: vec![entry_key(log_id.index)..all_entries().end], write: vec![] };
        self.write(batch).await.map_err(write_error)
    }

    /// openraft asks for this while the leader's snapshot is still being installed, so it waits for the file.
    async fn purge(&mut self, log_id: LogId) -> Result<(), StorageError> {
        self.snapshots.covers(log_id).await.map_err(write_error)?;
        self.memory().tail.clear();
        self.write(records::purge(self.level(), log_id)).await.map_err(write_error)
    }
}

fn read_error(error: StoreError) -> StorageError {
    StorageIOError::read_logs(&error).into()
}

fn write_error(error: StoreError) -> StorageError {
    StorageIOError::write_logs(&error).into()
}

fn half_open(range: &impl RangeBounds<u64>) -> Range<u64> {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(start) => start.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(end) => end.saturating_add(1),
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    start..end.max(start)
}
