//! Adding and removing nodes. Every step may be interrupted, and the request repeated at another leader.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use hub_state::{Action, NodeChange, State};
use openraft::{ChangeMembers, RaftMetrics};
use tokio::time::Instant;
use tonic::Status;

use super::handle::Consensus;
use super::leadership::while_leading;
use crate::peer::{NodeRequest, NodeResponse};
use crate::raft_types::{HubNode, NodeId};

/// What is to become of a node.
#[derive(Debug, Clone)]
pub(crate) enum MemberChange {
    AddVoter(HubNode),
    AddLearner(HubNode),
    Remove,
}

/// `Err` is the answer with which a change ends early.
type Step = Result<(), NodeResponse>;

impl Consensus {
    /// Has the leader change a member, and records that in the state.
    pub(crate) async fn change_member(&self, actor: String, id: NodeId, change: MemberChange) -> Result<(), Status> {
        let existed = self.addresses().contains_key(&id) || self.peers.participation().witnessed.contains(&id);
        let (request, change) = match change {
            MemberChange::AddVoter(node) => (NodeRequest::AddMember { id, node }, NodeChange::AddVoter),
            MemberChange::AddLearner(node) => (NodeRequest::AddLearner { id, node }, NodeChange::AddLearner),
            MemberChange::Remove => (NodeRequest::RemoveMember { id }, NodeChange::Remove),
        };
        self.execute(request).await?;
        tracing::info!(target: "audit", actor, id, ?change, "members changed");
        let is_news = existed || change != NodeChange::Remove;
        let action = Action::ChangeNode { id, change };
        if is_news && action.feature_level() <= self.replica.read(State::feature_level) {
            self.propose(actor, action).await?;
        }
        Ok(())
    }

    /// On the leader; `None` if this node is not.
    pub(super) async fn handle_change(&self, id: NodeId, change: MemberChange) -> Option<NodeResponse> {
        let work = async {
            let _changing = self.changing_members.lock().await;
            self.settle_members().await?;
            match change {
                MemberChange::AddLearner(node) => self.add_learner(id, node).await,
                MemberChange::AddVoter(node) => {
                    self.add_learner(id, node).await?;
                    self.promote(id).await
                }
                MemberChange::Remove => self.remove(id).await,
            }
        };
        // On the heap: it would make the future of every request large.
        Some(while_leading(&self.raft, Box::pin(work)).await?.err().unwrap_or(NodeResponse::Done))
    }

    /// Finishes changes of the voters that were interrupted: until then the hub needs the old and the new majority.
    pub(super) async fn finish_member_changes(self: Arc<Self>) {
        loop {
            self.rest_while_alone().await;
            tokio::time::sleep(self.timing().election_timeout).await;
            if self.is_between_voters() {
                let _changing = self.changing_members.lock().await;
                while_leading(&self.raft, self.settle_members()).await;
            }
        }
    }

    fn is_between_voters(&self) -> bool {
        self.members().membership().get_joint_config().len() > 1
    }

    /// Afterwards the members that this node knows are committed, and have one set of voters.
    async fn settle_members(&self) -> Step {
        let committed = self.raft.ensure_linearizable().await.map_err(try_again)?;
        if committed < *self.members().log_id() {
            return Err(try_again("another membership change is in progress"));
        }
        if self.is_between_voters() {
            // Forwards, unless that removes the leader.
            self.write_members(ChangeMembers::AddVoterIds(BTreeSet::from([self.id()]))).await?;
        }
        Ok(())
    }

    async fn add_learner(&self, id: NodeId, node: HubNode) -> Step {
        let refuse = |why: &str| Err(NodeResponse::Refused(format!("node {id} {why}")));
        match self.members().membership().get_node(&id) {
            Some(known) if *known == node => Ok(()),
            Some(known) if known.location != node.location => {
                refuse("is already a member in another location; hint: remove it first, and use a new id")
            }
            // The addresses may change if this is the only node, because no other node has to find it.
            Some(known) if (&known.api, &known.join) != (&node.api, &node.join) && self.addresses().len() > 1 => {
                refuse("is already a member with different addresses; hint: remove it first, and use a new id")
            }
            None if self.replica.read(|state| state.is_node_removed(id)) => {
                refuse("was removed, and IDs cannot be reused; hint: use a new id")
            }
            _ => self.write_members(ChangeMembers::SetNodes(BTreeMap::from([(id, node)]))).await,
        }
    }

    /// Only once it has caught up, so that the quorum never depends on a node that is not there.
    async fn promote(&self, id: NodeId) -> Step {
        if self.is_voter(id) {
            return Ok(());
        }
        let mut metrics = self.raft.metrics();
        let applied = metrics.borrow().last_applied;
        let has_applied = |metrics: &RaftMetrics<NodeId, HubNode>| {
            metrics.replication.as_ref().and_then(|matched| *matched.get(&id)?) >= applied
        };
        let caught_up = tokio::time::timeout(self.timing().leader_lease(), metrics.wait_for(has_applied)).await.is_ok();
        if !caught_up || !self.reaches(id) {
            return Err(try_again(format!(
                "node {id} is a learner that has not caught up; hint: check that the node is running"
            )));
        }
        self.write_members(ChangeMembers::AddVoterIds(BTreeSet::from([id]))).await
    }

    async fn remove(&self, id: NodeId) -> Step {
        if !self.addresses().contains_key(&id) {
            return Ok(());
        }
        if !self.is_voter(id) {
            return self.write_members(ChangeMembers::RemoveNodes(BTreeSet::from([id]))).await;
        }
        let mut others = self.addresses();
        others.retain(|node, _| *node != id && self.is_voter(*node));
        // One that answered a moment ago may have ended since. The silent are waited for only if the quorum needs them:
        // a new leader has not heard of everyone yet.
        if others.keys().filter(|node| self.reaches(**node)).count() * 2 > others.len() {
            others.retain(|node, _| self.reaches(*node));
        }
        let answers = self.survey(others).await;
        let is_up = |voter: &NodeId| *voter == self.id() || answers.get(voter).is_some_and(|it| !it.is_outdated());
        let (up, down): (Vec<NodeId>, Vec<NodeId>) =
            self.members().voter_ids().filter(|voter| *voter != id).partition(is_up);
        if up.len() <= down.len() {
            return Err(NodeResponse::Refused(format!(
                "without node {id} the hub would have no quorum: of the other voters, {up:?} are reachable and \
                 {down:?} are not; hint: first remove the nodes that are down, or add a voter"
            )));
        }
        // A leader that fails while it removes itself may have the only log that can win, and no longer stand.
        if id == self.id() {
            self.timers().yielded_at = Some(Instant::now());
            return Err(try_again(format!("node {id} must transfer its leadership first")));
        }
        self.write_members(ChangeMembers::RemoveVoters(BTreeSet::from([id]))).await
    }

    async fn write_members(&self, change: ChangeMembers<NodeId, HubNode>) -> Step {
        let written = self.raft.change_membership(change, false).await.map_err(try_again)?.log_id;
        let mut metrics = self.raft.server_metrics();
        metrics.wait_for(|known| *known.membership_config.log_id() >= Some(written)).await.map(drop).map_err(try_again)
    }
}

fn try_again(why: impl ToString) -> NodeResponse {
    NodeResponse::TryAgain(why.to_string())
}
