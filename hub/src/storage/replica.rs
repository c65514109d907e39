//! The applied state as the rest of the node reads it.

use std::collections::BTreeMap;
use std::sync::Arc;

use hub_state::{Action, Change, History, Kind, Refusal, State};
use mesh::CollectTree as _;
use parking_lot::{RwLock, RwLockReadGuard};
use tokio::sync::watch;

use super::fingerprint::digest_of;
use crate::raft_types::{Batch, BatchResults, HubNode, LogId, NodeId, StoredMembership};

/// Changes that are kept until the feed of the watches takes them.
const HISTORY_CHANGES: usize = 16_384;

/// Position of the applied state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Position {
    /// The revision of the state.
    pub revision: u64,
    /// The index of the last applied log entry.
    pub index: u64,
    /// Grows whenever the bundle of a member may have changed.
    pub bundles: u64,
    /// Grows whenever [`State::decisions`] may have changed.
    pub decisions: u64,
}

/// The replicated state in memory; clones share it. Locks are held for computation only, never across a wait.
#[derive(Clone)]
pub(crate) struct Replica {
    inner: Arc<RwLock<Inner>>,
    position: watch::Sender<Position>,
    /// The most recent digest. It is locked while a new digest is computed.
    last_digest: Arc<tokio::sync::Mutex<Option<Digest>>>,
}

/// A SHA-256 hash over all rows, with the log position at which it was computed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Digest {
    /// The index of the last applied log entry.
    pub index: u64,
    pub revision: u64,
    pub sha256: [u8; 32],
}

struct Inner {
    state: State,
    history: History,
    /// See [`Position::bundles`].
    bundles: u64,
    /// See [`Position::decisions`].
    decisions: u64,
    applied: Option<LogId>,
    membership: StoredMembership,
}

impl Replica {
    pub(super) fn new(state: State, applied: Option<LogId>, membership: StoredMembership) -> Self {
        let history = History::new(HISTORY_CHANGES, state.revision());
        let index = applied.map_or(0, |id| id.index);
        let position = Position { revision: state.revision(), index, ..Position::default() };
        let inner = Inner { state, history, bundles: 0, decisions: 0, applied, membership };
        Self {
            inner: Arc::new(RwLock::new(inner)),
            position: watch::Sender::new(position),
            last_digest: Arc::default(),
        }
    }

    /// Reads the state.
    pub(crate) fn read<T>(&self, f: impl FnOnce(&State) -> T) -> T {
        f(&self.lock().state)
    }

    /// Signals every change of the position.
    pub(crate) fn position(&self) -> watch::Receiver<Position> {
        self.position.subscribe()
    }

    /// Reads the state together with its latest changes.
    pub(crate) fn read_with_history<T>(&self, f: impl FnOnce(&State, &History) -> T) -> T {
        let inner = self.lock();
        f(&inner.state, &inner.history)
    }

    /// Returns the digest of the current state. Computing it needs a copy of all rows, so callers take turns and share
    /// the result.
    pub(crate) async fn digest(&self) -> Result<Digest, tokio::task::JoinError> {
        let mut last = Arc::clone(&self.last_digest).lock_owned().await;
        let (state, applied, _) = self.snapshot();
        let index = applied.map_or(0, |id| id.index);
        let revision = state.revision();
        if let Some(digest) = last.filter(|it| (it.index, it.revision) == (index, revision)) {
            return Ok(digest);
        }

        // The blocking task owns the lock, so that it stays held if the caller is cancelled.
        let compute = move || *last.insert(Digest { index, revision, sha256: digest_of(state.rows().iter()) });
        tokio::task::spawn_blocking(compute).await
    }

    /// The members as of the last applied entry.
    pub(crate) fn nodes(&self) -> BTreeMap<NodeId, HubNode> {
        self.lock().membership.nodes().map(|(id, node)| (*id, node.clone())).collect_tree()
    }

    pub(super) fn applied(&self) -> (Option<LogId>, StoredMembership) {
        let inner = self.lock();
        (inner.applied, inner.membership.clone())
    }

    pub(super) fn snapshot(&self) -> (State, Option<LogId>, StoredMembership) {
        let inner = self.lock();
        (inner.state.clone(), inner.applied, inner.membership.clone())
    }

    /// Applies one entry. Call `publish` once the rows are written.
    pub(super) fn apply(&self, log_id: LogId, batch: &Batch) -> (BatchResults, Vec<hub_state::RowChange>) {
        let mut guard = self.inner.write();
        let inner = &mut *guard;
        let mut answers = Vec::with_capacity(batch.commands.len());
        let mut rows = Vec::new();
        for command in &batch.commands {
            let applied = inner.state.apply(command);
            audit(command, &applied.outcome, &applied.changes);
            let has_bundle = applied.changes.iter().any(|change| change.key.kind() == Kind::Bundle);
            inner.bundles += u64::from(has_bundle);
            inner.decisions += u64::from(has_bundle || !is_routine(&command.action));
            inner.history.push(applied.changes);
            rows.extend(applied.rows);
            answers.push(applied.outcome);
        }
        inner.applied = Some(log_id);
        (BatchResults { results: answers }, rows)
    }

    pub(super) fn set_membership(&self, log_id: LogId, membership: StoredMembership) {
        let mut inner = self.inner.write();
        inner.applied = Some(log_id);
        inner.membership = membership;
        // Members keep the nodes' join addresses with the decisions.
        inner.decisions += 1;
    }

    pub(super) fn set_applied(&self, log_id: LogId) {
        self.inner.write().applied = Some(log_id);
    }

    pub(super) fn install(&self, state: State, applied: Option<LogId>, membership: StoredMembership) {
        let mut inner = self.inner.write();
        inner.history = History::new(HISTORY_CHANGES, state.revision());
        let bundles = inner.bundles + 1;
        let decisions = inner.decisions + 1;
        *inner = Inner { state, applied, membership, history: inner.history.clone(), bundles, decisions };
        drop(inner);
        self.publish();
    }

    pub(super) fn publish(&self) {
        let inner = self.lock();
        let (revision, index) = (inner.state.revision(), inner.applied.map_or(0, |id| id.index));
        let bundles = inner.bundles;
        let decisions = inner.decisions;
        drop(inner);
        self.position.send_if_modified(|position| {
            let next = Position { revision, index, bundles, decisions };
            std::mem::replace(position, next) != next
        });
    }

    fn lock(&self) -> RwLockReadGuard<'_, Inner> {
        self.inner.read()
    }
}

/// The frequent writes of agents, which decide nothing about a member.
fn is_routine(action: &Action) -> bool {
    matches!(
        action.requested(),
        Action::Transact { .. }
            | Action::ExpireLease { .. }
            | Action::ReviveLease { .. }
            | Action::ClaimName { .. }
            | Action::NoteCheckpoint { .. }
    )
}

/// One line for every write, on every node.
fn audit(command: &hub_state::Command, outcome: &Result<hub_state::Outcome, Refusal>, changes: &[Change]) {
    let action = command.action.name();
    match outcome {
        Ok(outcome) => tracing::info!(
            target: "audit",
            actor = command.actor,
            action,
            revision = outcome.revision,
            replayed = outcome.replayed,
            changes = changes.len(),
            first = changes.first().map(|change| change.key.to_string()),
            "write"
        ),
        Err(refusal) => tracing::warn!(
            target: "audit",
            actor = command.actor,
            action,
            reason = refusal.code(),
            "refused"
        ),
    }
}
