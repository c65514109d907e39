//! Recovery: which of the three stores to trust.
//!
//! The log is always trusted. sled is trusted if it opens, its checksum holds, and it is not older than the newest
//! snapshot or the point up to which the log was purged; otherwise it is moved aside and replaced by that snapshot.
//! Later log entries are applied by openraft itself, up to the committed index, before the node takes part in Raft.

use std::collections::BTreeMap;
use std::path::PathBuf;

use hub_state::State;
use openraft::{CommittedLeaderId, LogIdOptionExt as _};

use super::log::LogStore;
use super::log_records::{self as records, PARTICIPATION, PURGED, Participation, VOTE};
use super::replica::Replica;
use super::rows::RowStore;
use super::snapshot_file::{snapshot_of, state_of};
use super::snapshots::{SnapshotFiles, Snapshots};
use super::state_machine::StateMachine;
use super::store::{Durability, Store, StoreError, WriteBatch};
use super::volume::{LOG, ROWS, SNAPSHOTS, Volume};
use super::worker::Worker;
use crate::raft_types::{HubNode, LogId, NO_LEADER, NodeId, Snapshot, StoredMembership, Vote};

const REPLACE: &str = "hint: run `hubctl hub replace` to replace it with a node that has a new ID";

/// Why a node cannot start from its data directory.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OpenError {
    /// A store cannot be read or written.
    #[error("cannot use {}{}", path.display(), disk_hint(source))]
    Store { path: PathBuf, source: StoreError },
    /// The log cannot be opened.
    #[error("cannot open the log {}; hint: if its disk is full, free space; if it is damaged, run `hubctl hub replace`", path.display())]
    Log { path: PathBuf, source: StoreError },
    /// Another process uses the same directory.
    #[error(
        "another process holds {}; hint: only one node can use a data directory; stop the other process",
        path.display()
    )]
    Locked { path: PathBuf },
    /// The log is gone although the node was a member.
    #[error(
        "{} is missing or empty but other data exists, so the node has lost its record of votes; {REPLACE}",
        path.display()
    )]
    LogMissing { path: PathBuf },
    /// The applied state is damaged and no snapshot covers what the log no longer has.
    #[error(
        "the applied state cannot be rebuilt: the log begins after entry {purged} and no valid snapshot reaches that far; {REPLACE}"
    )]
    NotRebuildable { purged: u64 },
}

fn disk_hint(error: &StoreError) -> &'static str {
    match error {
        StoreError::Unreadable { .. } => "",
        _ => "; hint: if its disk is full, free space and start the node again",
    }
}

/// Stores that are ready for Raft.
pub(crate) struct OpenedStorage {
    /// Log, vote and committed index.
    pub log: LogStore,
    /// The state machine.
    pub state_machine: StateMachine,
    /// Why the applied state had to be rebuilt, if it had.
    pub rebuild_reason: Option<String>,
    /// `None` in the data of a build that did not record it.
    pub participation: Option<Participation>,
}

/// The log, and what recovery needs to know of it.
struct OpenedLog {
    store: Box<dyn Store>,
    purged: Option<LogId>,
    last: Option<LogId>,
    vote: Option<Vote>,
    participation: Option<Participation>,
}

impl OpenedLog {
    fn open(volume: &dyn Volume) -> Result<Self, StoreError> {
        let store = volume.open_log()?;
        let purged = records::load(&*store, PURGED)?;
        let last = records::last_entry(&*store)?.or(purged);
        let (vote, participation) = (records::load(&*store, VOTE)?, records::load(&*store, PARTICIPATION)?);
        Ok(Self { store, purged, last, vote, participation })
    }

    fn is_empty(&self) -> bool {
        self.last.is_none() && self.vote.is_none()
    }

    /// Records that the node has yet to be admitted. Without the record, its first vote would look like the data of an
    /// earlier build.
    fn mark_as_new(&mut self) -> Result<(), StoreError> {
        let mut batch = WriteBatch::default();
        self.participation.get_or_insert_default().put(&mut batch);
        self.store.commit(batch, Durability::Immediate)
    }
}

/// The applied state in memory, and its store.
struct Applied {
    rows: RowStore,
    state: State,
    last: Option<LogId>,
    membership: StoredMembership,
}

/// Opens the stores of a node and repairs what can be repaired. Blocks.
pub(crate) fn open(volume: &dyn Volume, node: NodeId) -> Result<OpenedStorage, OpenError> {
    let (mut log, mut files, snapshot) = open_durable_stores(volume)?;
    let mut covered = snapshot.as_ref().and_then(|snapshot| snapshot.meta.last_log_id);
    let (applied, rebuild_reason) = match load(volume, &log, covered) {
        Ok(applied) => (applied, None),
        Err(reason) => {
            tracing::warn!(reason, "moving the applied state aside and rebuilding it");
            (rebuild(volume, &log, snapshot)?, Some(reason))
        }
    };
    if log.is_empty() && applied.last.is_some() {
        return Err(OpenError::LogMissing { path: volume.path().join(LOG) });
    }
    // The node ended between storing the leader's snapshot and purging, or redb lost its last commit.
    let beyond_log = applied.last.filter(|_| applied.last.next_index() > log.last.next_index());
    let level = applied.state.feature_level();
    if covered < beyond_log.or(log.purged) {
        tracing::warn!(
            "no valid snapshot covers the entries missing from the log; writing a snapshot from the applied state"
        );
        let snapshot = snapshot_of(&applied.state, applied.last, applied.membership.clone());
        files.write(level, &snapshot).map_err(failed(volume, SNAPSHOTS))?;
        covered = applied.last;
    }
    if let Some(last) = beyond_log {
        log.store.commit(records::purge(level, last), Durability::Immediate).map_err(failed(volume, LOG))?;
    }

    let replica = Replica::new(applied.state, applied.last, applied.membership);
    let files = Worker::start(volume, "hub-snapshots", files).map_err(failed(volume, SNAPSHOTS))?;
    let rows = Worker::start(volume, "hub-rows", applied.rows).map_err(failed(volume, ROWS))?;
    let entries = Worker::start(volume, "hub-log", log.store).map_err(failed(volume, LOG))?;
    let snapshots = Snapshots::new(files, covered);
    Ok(OpenedStorage {
        log: LogStore::new(node, entries, replica.clone(), snapshots.clone()),
        state_machine: StateMachine::new(replica, rows, snapshots),
        rebuild_reason,
        participation: log.participation,
    })
}

/// Makes an empty node begin from a state, with these voters; every one of them must be seeded alike. Returns false,
/// and changes nothing, if the node has Raft state. May be repeated after a crash. Blocks.
pub(crate) fn seed(volume: &dyn Volume, state: &State, voters: BTreeMap<NodeId, HubNode>) -> Result<bool, OpenError> {
    let (mut log, mut files, _) = open_durable_stores(volume)?;
    if !log.is_empty() {
        return Ok(false);
    }
    // A restored revision is far ahead. As term and index, it lets no survivor of the former hub win an election.
    let last = LogId::new(CommittedLeaderId::new(state.revision(), NO_LEADER), state.revision());
    let (level, membership) = (state.feature_level(), StoredMembership::new(Some(last), voters.into()));
    files.write(level, &snapshot_of(state, Some(last), membership.clone())).map_err(failed(volume, SNAPSHOTS))?;
    store_rows(volume, state, Some(last), membership).map_err(failed(volume, ROWS))?;
    let mut batch = records::purge(level, last);
    batch.put(VOTE, records::encode(level, &Vote::new(last.leader_id.term, NO_LEADER)));
    log.store.commit(batch, Durability::Immediate).map_err(failed(volume, LOG))?;
    Ok(true)
}

fn open_durable_stores(volume: &dyn Volume) -> Result<(OpenedLog, SnapshotFiles, Option<Snapshot>), OpenError> {
    let path = volume.path().join(LOG);
    let mut files = SnapshotFiles(volume.open_snapshots().map_err(failed(volume, SNAPSHOTS))?);
    if !volume.has_log() && (volume.has_rows() || files.newest().map_err(failed(volume, SNAPSHOTS))?.is_some()) {
        return Err(OpenError::LogMissing { path });
    }
    let mut log = OpenedLog::open(volume).map_err(|source| match source {
        StoreError::Locked => OpenError::Locked { path },
        StoreError::Unreadable { .. } | StoreError::Io(_) => OpenError::Store { path, source },
        _ => OpenError::Log { path, source },
    })?;
    if log.is_empty() {
        log.mark_as_new().map_err(failed(volume, LOG))?;
    }
    // The last process may have ended between renaming a snapshot and syncing its name.
    files.0.sync_names().map_err(failed(volume, SNAPSHOTS))?;
    let snapshot = files.newest().map_err(failed(volume, SNAPSHOTS))?;
    Ok((log, files, snapshot))
}

/// The applied state as it is, or why it cannot be used.
fn load(volume: &dyn Volume, log: &OpenedLog, snapshot: Option<LogId>) -> Result<Applied, String> {
    if !volume.has_rows() && !log.is_empty() {
        return Err("it is missing".to_owned());
    }
    let mut rows = RowStore::new(volume.open_rows().map_err(|error| telemetry::with_causes(&error))?);
    let (stored, checkpoint) = rows.load().map_err(|error| telemetry::with_causes(&error))?.unwrap_or_default();
    if checkpoint.applied < log.purged.max(snapshot) {
        return Err("it is older than the newest snapshot".to_owned());
    }
    let state = State::from_rows(&stored).map_err(|error| error.to_string())?;
    Ok(Applied { rows, state, last: checkpoint.applied, membership: checkpoint.membership })
}

fn rebuild(volume: &dyn Volume, log: &OpenedLog, snapshot: Option<Snapshot>) -> Result<Applied, OpenError> {
    let (state, last, membership) = match snapshot {
        Some(Snapshot { meta, snapshot }) => {
            (state_of(&snapshot).map_err(failed(volume, SNAPSHOTS))?, meta.last_log_id, meta.last_membership)
        }
        None => Default::default(),
    };
    if last < log.purged {
        return Err(OpenError::NotRebuildable { purged: log.purged.map_or(0, |id| id.index) });
    }
    let rows = store_rows(volume, &state, last, membership.clone()).map_err(failed(volume, ROWS))?;
    Ok(Applied { rows, state, last, membership })
}

/// Puts a state into a new store.
fn store_rows(
    volume: &dyn Volume,
    state: &State,
    applied: Option<LogId>,
    membership: StoredMembership,
) -> Result<RowStore, StoreError> {
    if volume.has_rows() {
        volume.set_rows_aside()?;
    }
    let mut rows = RowStore::new(volume.open_rows()?);
    rows.replace(state, applied, membership)?;
    Ok(rows)
}

fn failed<E: Into<StoreError>>(volume: &dyn Volume, name: &str) -> impl FnOnce(E) -> OpenError + use<E> {
    let path = volume.path().join(name);
    move |source| OpenError::Store { path, source: source.into() }
}
