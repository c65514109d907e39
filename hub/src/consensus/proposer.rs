//! Batches pending commands into log entries: those that arrive while one entry is written go into the next one.

use std::convert::Infallible;
use std::sync::Arc;

use hub_state::{Action, Command, FeatureLevel, HistoryId, Operation, Outcome, Refusal, State};
use tokio::sync::{mpsc, oneshot};

use super::leadership::{leadership, leadership_changed, while_leading};
use crate::environment::Environment;
use crate::free_names::NameDemand;
use crate::metrics::Metrics;
use crate::peer::Peers;
use crate::raft_types::{Batch, Raft};
use crate::storage::Replica;

/// The actor in the audit log for what no caller requested.
pub(crate) const HUB_ACTOR: &str = "hub";
/// Commands in one entry.
const COMMANDS_MAX: usize = 256;
/// Approximate bytes in one entry; one command may exceed it.
const BYTES_MAX: usize = 1024 * 1024;
/// Queued commands; more wait in their RPCs.
const QUEUE: usize = 1024;

pub(super) struct PendingCommand {
    actor: String,
    action: Action,
    /// The names that the action's exports need to be free.
    demands: Vec<NameDemand>,
    /// Dropped if there is no result.
    answer: oneshot::Sender<Result<Outcome, Refusal>>,
}

/// A handle to the [`BatchWriter`]; clones share it.
#[derive(Clone)]
pub(super) struct Proposer(mpsc::Sender<PendingCommand>);

impl Proposer {
    pub(super) fn new() -> (Self, mpsc::Receiver<PendingCommand>) {
        let (queue, waiting) = mpsc::channel(QUEUE);
        (Self(queue), waiting)
    }

    /// Waits until the command was applied by this node as leader. `None` if it does not lead, or no longer: the
    /// command may be in the log all the same.
    pub(super) async fn propose(&self, actor: String, action: Action) -> Option<Result<Outcome, Refusal>> {
        let (answer, answered) = oneshot::channel();
        let demands = NameDemand::all_of(&action);
        self.0.send(PendingCommand { actor, action, demands, answer }).await.ok()?;
        answered.await.ok()
    }
}

/// The task that writes one entry at a time.
pub(super) struct BatchWriter {
    pub(super) queue: mpsc::Receiver<PendingCommand>,
    pub(super) raft: Raft,
    pub(super) replica: Replica,
    pub(super) peers: Arc<Peers>,
    pub(super) environment: Arc<dyn Environment>,
    pub(super) metrics: Metrics,
    pub(super) initial_feature_level: FeatureLevel,
}

impl BatchWriter {
    /// Ends when Raft has stopped, or the node is dropped.
    pub(super) async fn run(mut self) {
        let raft = self.raft.clone();
        while raft.server_metrics().has_changed().is_ok() && !self.queue.is_closed() {
            if leadership(&raft).is_none() {
                tokio::select! {
                    () = leadership_changed(&raft, None) => {}
                    _unanswered = self.queue.recv() => {}
                }
            } else if while_leading(&raft, self.lead()).await.is_some() {
                tokio::time::sleep(self.peers.timing().heartbeat_interval).await;
            }
        }
    }

    /// Writes until Raft rejects a write.
    async fn lead(&mut self) -> Option<Infallible> {
        // From here on the applied state is the hub's whenever no entry is under way, so commands can be checked on it.
        self.raft.ensure_linearizable().await.ok()?;
        self.set_level_of_new_hub().await?;
        let mut left_over = None;
        loop {
            let first = match left_over.take() {
                Some(pending) => pending,
                None => self.queue.recv().await?,
            };
            let mut batch = vec![first];
            left_over = self.fill(&mut batch);
            self.write(batch).await?;
        }
    }

    /// A hub that never ran an earlier release needs no way back to one.
    async fn set_level_of_new_hub(&self) -> Option<()> {
        let level = self.initial_feature_level;
        let is_new = self.replica.read(|state| state.revision() == 0 && state.feature_level() < level);
        if !is_new || !self.peers.participation().began_empty {
            return Some(());
        }
        let history_id = HistoryId(self.environment.random().to_be_bytes());
        let action = Action::RaiseFeatureLevel { level, history_id };
        let command = Command { actor: HUB_ACTOR.to_owned(), now_ms: self.environment.now_ms(), action };
        self.raft.client_write(Batch { commands: vec![command] }).await.ok().map(drop)
    }

    /// Adds the commands that wait; returns the one that belongs into the next entry.
    fn fill(&mut self, batch: &mut Vec<PendingCommand>) -> Option<PendingCommand> {
        // A demand for a name, and at level 1 a join, is checked only before it is proposed, so nothing may be applied in
        // between.
        let joins_come_first = self.replica.read(State::feature_level) == FeatureLevel::INITIAL;
        let mut bytes: usize = batch.iter().map(|pending| size(&pending.action)).sum();
        while batch.len() < COMMANDS_MAX {
            let pending = self.queue.try_recv().ok()?;
            bytes += size(&pending.action);
            let is_early_join = joins_come_first && matches!(pending.action, Action::Join(_));
            if bytes > BYTES_MAX || is_early_join || !pending.demands.is_empty() {
                return Some(pending);
            }
            batch.push(pending);
        }
        None
    }

    async fn write(&self, batch: Vec<PendingCommand>) -> Option<()> {
        let now_ms = self.environment.now_ms();
        let (mut commands, mut answers) = (Vec::new(), Vec::new());
        // Commands whose callers have gone need no entry.
        let awaited = batch.into_iter().filter(|pending| !pending.answer.is_closed());
        for PendingCommand { actor, action, demands, answer } in awaited {
            let check = |state: &State| {
                state.check_before_proposing(&action)?;
                demands.iter().try_for_each(|demand| demand.check(state))
            };
            match self.replica.read(check) {
                Ok(()) => {
                    commands.push(Command { actor, now_ms, action });
                    answers.push(answer);
                }
                Err(refusal) => self.answer(answer, Err(refusal)),
            }
        }
        if commands.is_empty() || self.peers.is_yielding() || self.environment.disk_full().is_some() {
            return Some(());
        }
        self.metrics.batches.inc();
        self.metrics.commands.inc_by(commands.len() as u64);
        let written = self.raft.client_write(Batch { commands }).await.ok()?;
        answers.into_iter().zip(written.data.results).for_each(|(answer, result)| self.answer(answer, result));
        Some(())
    }

    fn answer(&self, answer: oneshot::Sender<Result<Outcome, Refusal>>, result: Result<Outcome, Refusal>) {
        self.metrics.refused.inc_by(u64::from(result.is_err()));
        let _ = answer.send(result);
    }
}

fn size(action: &Action) -> usize {
    const OVERHEAD: usize = 128;
    match action.requested() {
        Action::Transact { operations, .. } => operations.iter().fold(OVERHEAD, |sum, operation| {
            let value = match operation {
                Operation::Put { fact, .. } => fact.bytes.len(),
                Operation::Delete { .. } => 0,
            };
            sum + OVERHEAD + value
        }),
        Action::Join(join) => OVERHEAD + join.bundle.bytes.len(),
        Action::UpdateMesh(_) | Action::ImportJoinEntries(_) | Action::ReturnDecisions(_) => BYTES_MAX,
        _ => OVERHEAD,
    }
}
