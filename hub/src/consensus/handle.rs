//! The parts of a running node, and what it knows of its place among the others.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hub_state::{FeatureLevel, State};
use mesh::CollectTree as _;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;
use tokio::time::Instant;

use super::leadership::leadership;
use super::leases::Leases;
use super::proposer::Proposer;
use super::reachable::{Dialable, dialable};
use super::read_index::ReadIndex;
use crate::environment::Environment;
use crate::metrics::Metrics;
use crate::peer::{NodeStatus, Peers};
use crate::raft_types::{HubNode, NodeId, Raft, StoredMembership, Vote, is_quorum};
use crate::storage::{Closer, Replica};
use crate::timing::{Timing, TimingConfig};

/// What consensus takes from the node's configuration.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    pub(crate) id: NodeId,
    /// The nodes of a new hub, or those that a new node asks first.
    pub(crate) members: BTreeMap<NodeId, HubNode>,
    pub(crate) timing: TimingConfig,
    pub(crate) lease_ttl: Duration,
    pub(crate) snapshot_every: u64,
    pub(crate) initial_feature_level: FeatureLevel,
}

impl Settings {
    /// The location of this node.
    pub(crate) fn location(&self) -> Option<&str> {
        self.members.get(&self.id)?.location.as_deref()
    }
}

/// A running node.
pub(crate) struct Consensus {
    pub(crate) settings: Settings,
    pub(crate) raft: Raft,
    pub(crate) replica: Replica,
    pub(crate) peers: Arc<Peers>,
    pub(super) environment: Arc<dyn Environment>,
    pub(super) metrics: Metrics,
    pub(super) proposer: Proposer,
    pub(super) read_index: ReadIndex,
    pub(super) leases: Leases,
    pub(super) closer: Closer,
    pub(super) timers: Mutex<Timers>,
    pub(super) has_quorum: watch::Sender<bool>,
    /// Whether this node leads, and the hub has no other.
    pub(super) is_alone: watch::Sender<bool>,
    /// Held while the members change.
    pub(super) changing_members: tokio::sync::Mutex<()>,
}

pub(super) struct Timers {
    /// When this node last heard a leader, or as leader a quorum; at first, when it started.
    pub(super) in_quorum_at: Instant,
    /// When it last began to yield its leadership.
    pub(super) yielded_at: Option<Instant>,
}

impl Consensus {
    pub(crate) fn id(&self) -> NodeId {
        self.settings.id
    }

    pub(crate) fn timing(&self) -> Timing {
        self.peers.timing()
    }

    /// The members as of the last entry in the log, committed or not: those that Raft works with.
    pub(crate) fn members(&self) -> Arc<StoredMembership> {
        Arc::clone(&self.raft.server_metrics().borrow().membership_config)
    }

    pub(super) fn is_voter(&self, id: NodeId) -> bool {
        self.members().voter_ids().any(|voter| voter == id)
    }

    /// The API addresses at which this node reaches the members.
    pub(super) fn addresses(&self) -> BTreeMap<NodeId, String> {
        self.members().nodes().map(|(id, node)| (*id, node.api_from(self.settings.location()).clone())).collect_tree()
    }

    pub(super) fn timers(&self) -> MutexGuard<'_, Timers> {
        self.timers.lock()
    }

    /// The vote by which this node leads, if a quorum accepted it within this time.
    pub(super) fn leadership_confirmed_within(&self, time: Duration) -> Option<Vote> {
        let (vote, members) = (leadership(&self.raft)?, self.members());
        let contacts = self.peers.contacts();
        is_quorum(members.membership(), |id| id == self.id() || contacts.followed_within(id, vote, time))
            .then_some(vote)
    }

    /// The vote by which this node leads, unless it has lost its quorum.
    pub(crate) fn confirmed_leadership(&self) -> Option<Vote> {
        self.leadership_confirmed_within(self.timing().quorum_timeout())
    }

    /// Whether a node answered lately.
    pub(crate) fn reaches(&self, id: NodeId) -> bool {
        id == self.id() || self.peers.contacts().answered_within(id, self.timing().quorum_timeout())
    }

    /// Whether the others can dial this node.
    pub(super) fn dialable(&self) -> Dialable {
        let reports = self.peers.contacts().reports_within(self.timing().quorum_timeout());
        dialable(self.id(), self.members().membership(), &reports)
    }

    /// Resolves when this node has been without a quorum for some seconds: its state may be outdated.
    pub(crate) async fn quorum_lost(&self) {
        let _ = self.has_quorum.subscribe().wait_for(|has| !has).await;
    }

    /// The answers of the nodes at these addresses that come soon; this node answers for itself.
    pub(super) async fn survey(&self, mut nodes: BTreeMap<NodeId, String>) -> BTreeMap<NodeId, NodeStatus> {
        let own = nodes.remove(&self.id()).map(|_| (self.id(), self.status()));
        let mut answers: BTreeMap<_, _> = own.into_iter().collect_tree();
        let mut probes = self.peers.probe_all(nodes);
        let deadline = Instant::now() + self.timing().election_timeout * 3 / 2;
        while let Ok(Some(Ok((id, answer)))) = tokio::time::timeout_at(deadline, probes.join_next()).await {
            answers.extend(answer.map(|answer| (id, answer)));
        }
        // A distant node's connection is then there for the next survey.
        probes.detach_all();
        answers
    }

    /// The answers of the members that are up.
    pub(crate) async fn survey_members(&self) -> BTreeMap<NodeId, NodeStatus> {
        self.survey(self.addresses()).await
    }

    /// Why this node writes nothing; `None` if its disk has space.
    pub(crate) fn disk_full(&self) -> Option<String> {
        self.environment.disk_full()
    }

    /// Needs nothing of Raft's task, which may be waiting for the disk.
    pub(crate) fn status(&self) -> NodeStatus {
        let participation = self.peers.participation().clone();
        let last_log_id = self.raft.data_metrics().borrow().last_log;
        let applied_index = self.replica.position().borrow().index;
        let silence = self.timers().in_quorum_at.elapsed();
        let hears_leader = silence < self.timing().leader_lease() || *self.is_alone.borrow();
        let unanswered_probes = self.peers.contacts().unanswered_probes();
        NodeStatus {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            max_feature_level: FeatureLevel::LATEST,
            history_id: self.replica.read(State::history_id),
            admitted: participation.admitted,
            witnessed: participation.witnessed,
            leads: self.confirmed_leadership().is_some(),
            hears_leader,
            disk_full: self.environment.disk_full().is_some(),
            last_log_id,
            applied_index,
            revision: self.replica.read(State::revision),
            location: self.settings.location().map(str::to_owned),
            members: self.addresses(),
            advertised: self.members().nodes().map(|(id, node)| (*id, node.api_for_clients().clone())).collect_tree(),
            voters: self.members().voter_ids().collect_tree(),
            unanswered_probes,
        }
    }
}
