//! How a node handles requests as the leader.

use std::sync::Arc;

use hub_state::{Action, ClaimDecision, Standing};
use mesh::model::ClusterName;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::handle::Consensus;
use super::leadership::while_leading;
use super::members::MemberChange;
use super::proposer::HUB_ACTOR;
use super::reachable::Dialable;
use crate::peer::{NameClaim, NodeRequest, NodeResponse};

impl Consensus {
    /// Handles a request on this node; returns `TryAgain` if it does not lead.
    pub(super) async fn handle_request(&self, request: NodeRequest) -> NodeResponse {
        let response = match request {
            NodeRequest::Propose { actor, action } => self.handle_propose(actor, *action).await,
            NodeRequest::ReadIndex => self.handle_read_index().await,
            NodeRequest::RenewLease { cluster } => self.handle_renew_lease(cluster).await,
            NodeRequest::Claim(claim) => self.handle_claim(*claim).await,
            NodeRequest::AddMember { id, node } => self.handle_change(id, MemberChange::AddVoter(node)).await,
            NodeRequest::AddLearner { id, node } => self.handle_change(id, MemberChange::AddLearner(node)).await,
            NodeRequest::RemoveMember { id } => self.handle_change(id, MemberChange::Remove).await,
            NodeRequest::IsInitialised | NodeRequest::Probe => {
                self.raft.is_initialized().await.ok().map(NodeResponse::Initialised)
            }
        };
        response.unwrap_or_else(|| NodeResponse::TryAgain(format!("node {} is not the leader of a quorum", self.id())))
    }

    async fn handle_propose(&self, actor: String, action: Action) -> Option<NodeResponse> {
        if let Some(result) = self.proposer.propose(actor, action).await {
            return Some(NodeResponse::Proposed(result));
        }
        // Another node may lead in a moment; if none can, the caller should get the reason.
        let reason = self.environment.disk_full()?;
        Some(if self.others_have_space() { NodeResponse::TryAgain(reason) } else { NodeResponse::DiskFull(reason) })
    }

    async fn handle_read_index(&self) -> Option<NodeResponse> {
        while_leading(&self.raft, self.read_index.get(&self.raft)).await?.map(NodeResponse::ReadIndex)
    }

    async fn handle_renew_lease(&self, cluster: ClusterName) -> Option<NodeResponse> {
        self.leases.renew(self.confirmed_leadership(), &cluster).then_some(())?;
        if self.replica.read(|state| state.is_live(&cluster)) {
            return Some(NodeResponse::Done);
        }
        self.propose_own(Action::ReviveLease { cluster }).await
    }

    /// Answers an agent's claim to its member's name, and commits the changes that follow from it. `None` if this node
    /// is not the leader of a quorum.
    async fn handle_claim(&self, claim: NameClaim) -> Option<NodeResponse> {
        self.leases.note_reach(self.confirmed_leadership(), &claim.cluster, claim.reach.clone(), &self.replica);

        loop {
            let now_ms = self.environment.now_ms();
            match self.leases.decide_claim(self.confirmed_leadership(), &claim, now_ms, &self.replica)? {
                ClaimDecision::Outdated => return Some(NodeResponse::Outdated),
                ClaimDecision::Pending(action) => match self.propose_own(action).await? {
                    NodeResponse::Done => {}
                    failure => return Some(failure),
                },
                ClaimDecision::Refused { standing, holder_epoch, change } => {
                    let outcome = match change {
                        Some(action) => self.propose_own(action).await?,
                        None => NodeResponse::Done,
                    };
                    let is_done = matches!(outcome, NodeResponse::Done);
                    return Some(if is_done { NodeResponse::claimed(standing, holder_epoch) } else { outcome });
                }
                ClaimDecision::Held { holder_epoch, new_checkpoint } => {
                    if let Some(action) = new_checkpoint {
                        // A slow or full disk must not cost the member its lease. If the checkpoint is not recorded,
                        // the next renewal brings it again.
                        let _unrecorded = timeout(self.leases.check_interval(), self.propose_own(action)).await;
                    }

                    return Some(NodeResponse::claimed(Standing::Serving, holder_epoch));
                }
            }
        }
    }

    async fn propose_own(&self, action: Action) -> Option<NodeResponse> {
        Some(match self.handle_propose(HUB_ACTOR.to_owned(), action).await? {
            NodeResponse::Proposed(Ok(_)) => NodeResponse::Done,
            NodeResponse::Proposed(Err(refusal)) => NodeResponse::Refused(refusal.to_string()),
            other => other,
        })
    }

    /// Expires leases and drills while this node leads.
    pub(super) async fn expire_leases(self: Arc<Self>) {
        loop {
            let propose = |action| {
                let proposer = self.proposer.clone();
                async move { proposer.propose(HUB_ACTOR.to_owned(), action).await }
            };
            // Renewals do not reach a leader that cannot be dialled.
            let leadership = self.confirmed_leadership().filter(|_| self.dialable() == Dialable::Yes);
            let leases = self.leases.expired(leadership, &self.replica).into_iter();
            let drills = leadership.map(|_| self.replica.read(|state| state.ended_drills(self.environment.now_ms())));
            let stopped = self.leases.stopped(leadership, &self.replica).into_iter();
            let actions = leases
                .map(|(cluster, epoch)| Action::ExpireLease { cluster, epoch })
                .chain(stopped.map(|(cluster, instance)| Action::NoteStoppedInstance { cluster, instance }))
                .chain(drills.unwrap_or_default().into_iter().map(|cluster| Action::EndDrill { cluster }));
            // Those that are still queued at the next check are dropped, and decided again.
            let _proposals: JoinSet<_> = actions.map(propose).collect();
            tokio::time::sleep(self.leases.check_interval()).await;
        }
    }
}
