//! How a node handles requests as the leader.

use std::sync::Arc;

use hub_state::{Action, AgentStart, Claim, Claimant, HolderSign, Mark, Proof, Reach, Standing};
use mesh::model::ClusterName;
use tokio::task::JoinSet;

use super::handle::Consensus;
use super::leadership::while_leading;
use super::members::MemberChange;
use super::proposer::HUB_ACTOR;
use crate::peer::{NodeRequest, NodeResponse};

/// A claim may overtake a large write by this much, which would otherwise never succeed on a slow link.
const WRITE_LAG_MS: u64 = 1000;

impl Consensus {
    /// Handles a request on this node; returns `TryAgain` if it does not lead.
    pub(super) async fn handle_request(&self, request: NodeRequest) -> NodeResponse {
        let response = match request {
            NodeRequest::Propose { actor, action } => self.handle_propose(actor, *action).await,
            NodeRequest::ReadIndex => self.handle_read_index().await,
            NodeRequest::RenewLease { cluster } => self.handle_renew_lease(cluster).await,
            NodeRequest::Claim { cluster, claim, reach, claimant } => {
                self.handle_marked_claim(cluster, claim, reach, claimant).await
            }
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
        if self.may_be_of_clone(&action) {
            return Some(NodeResponse::Outdated);
        }
        if let Some(result) = self.proposer.propose(actor, action).await {
            return Some(NodeResponse::Proposed(result));
        }
        // Another node may lead in a moment; if none can, the caller should get the reason.
        let reason = self.environment.disk_full()?;
        Some(if self.others_have_space() { NodeResponse::TryAgain(reason) } else { NodeResponse::DiskFull(reason) })
    }

    /// A clone of an agent's memory may write before it has made a claim.
    fn may_be_of_clone(&self, action: &Action) -> bool {
        let Action::OfInstance { cluster, instance, uptime: Some((agent, uptime_ms)), .. } = action else {
            return false;
        };
        let uptime = (*agent, uptime_ms.saturating_add(WRITE_LAG_MS));
        let holder = (cluster.clone(), instance.clone());
        self.leases.is_behind(self.confirmed_leadership(), &holder, uptime) == Some(true)
            || self.is_suspect(&holder, uptime)
    }

    /// Whether an agent has paused, and this leader may never have heard its original.
    fn is_suspect(&self, holder: &(ClusterName, String), uptime: (u64, u64)) -> bool {
        let start = self.replica.read(|state| state.agent_start(&holder.0));
        start.is_some_and(|it| it.has_paused(uptime, self.environment.now_ms()))
            && self.leases.is_familiar(self.confirmed_leadership(), holder, uptime.0) != Some(true)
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

    /// Ignores the claim of a snapshot, and records the holder's new mark.
    async fn handle_marked_claim(
        &self,
        cluster: ClusterName,
        claim: Claim,
        reach: Reach,
        claimant: Claimant,
    ) -> Option<NodeResponse> {
        let mark = claimant.mark;
        let instance = claim.instance.id.clone();
        let latest = self.replica.read(|state| state.mark(&cluster, &instance));
        let holder = (cluster.clone(), instance.clone());
        let uptime = (claimant.agent, claimant.uptime_ms);
        if self.leases.is_behind(self.confirmed_leadership(), &holder, uptime)? || mark.is_behind(latest) {
            return Some(NodeResponse::Outdated);
        }
        let answer = self.handle_claim(cluster.clone(), claim, reach, mark).await?;
        let NodeResponse::Claimed { standing: standing @ Standing::Serving, held_since_ms, .. } = answer else {
            return Some(answer);
        };
        let is_suspect = self.is_suspect(&holder, uptime);
        let mut proof = self.leases.proof(self.confirmed_leadership(), holder, &claimant, (latest, held_since_ms))?;
        if is_suspect {
            proof = Proof { is_mark_due: false, must_wait: true };
        }
        proof.is_mark_due |=
            !proof.must_wait && self.replica.read(|state| state.instances(&cluster).is_holder_stalled());
        if mark != latest && !proof.must_wait {
            let at_ms = self.environment.now_ms().saturating_sub(claimant.uptime_ms);
            let start = AgentStart { agent: claimant.agent, at_ms };
            // A slow or full disk must cost no lease. The next renewal brings the mark again.
            let note = self.propose_own(Action::NoteMark { cluster, instance, mark, start });
            let _unrecorded = tokio::time::timeout(self.leases.check_interval(), note).await;
        }
        Some(NodeResponse::Claimed { standing, held_since_ms, proof })
    }

    /// Tries the claim on a copy of the instances, so that only a change goes through the log.
    async fn handle_claim(&self, cluster: ClusterName, claim: Claim, reach: Reach, mark: Mark) -> Option<NodeResponse> {
        self.leases.note_reach(self.confirmed_leadership(), &cluster, reach, &self.replica);
        loop {
            let (before, is_live) = self.replica.read(|state| (state.instances(&cluster), state.is_live(&cluster)));
            let leadership = self.confirmed_leadership();
            let has_overtaken = || self.replica.read(|state| state.has_overtaken_holder(&cluster, &claim, mark));
            let sign = match self.leases.claim(leadership, &cluster, &claim, &before)? {
                HolderSign::Heard if has_overtaken() => HolderSign::Stalled,
                sign => sign,
            };
            let mut after = before.clone();
            let standing = after.claim(&claim, is_live, sign.clone(), self.environment.now_ms());
            if standing == Standing::Serving {
                self.leases.renew(leadership, &cluster);
            }
            let action = if after != before {
                Action::ClaimName { cluster: cluster.clone(), claim: claim.clone(), sign }
            } else if standing == Standing::Serving && !is_live {
                Action::ReviveLease { cluster: cluster.clone() }
            } else {
                return Some(NodeResponse::Claimed {
                    standing,
                    held_since_ms: after.held_since_ms,
                    proof: Proof::default(),
                });
            };
            match self.propose_own(action).await? {
                // Two agents of a copy may report different shortfalls, and must not overwrite each other for ever.
                NodeResponse::Done if standing != Standing::Serving => {
                    return Some(NodeResponse::Claimed {
                        standing,
                        held_since_ms: after.held_since_ms,
                        proof: Proof::default(),
                    });
                }
                NodeResponse::Done => {}
                failure => return Some(failure),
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
            let leadership = self.confirmed_leadership();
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
