//! The hub's own nodes as operators see and change them.
//!
//! Raft changes members without the state, which therefore cannot reject a revoked caller. A barrier comes first.

use api::hub as pb;
use hub_state::{FeatureLevel, Refusal, State};
use tonic::Status;

use super::HubService;
use crate::access::Caller;
use crate::consensus::MemberChange;
use crate::raft_types::HubNode;
use crate::timing::millis;
use crate::wire;

impl HubService {
    pub(super) async fn node_status(&self, request: pb::StatusRequest) -> Result<pb::StatusResponse, Status> {
        let members = if request.probe_members { self.probed_members().await } else { self.members() };
        let witnessed = self.node.consensus().peers.participation().witnessed.last().copied();
        let recorded = self.node.replica().read(State::highest_node_id);
        let highest_node_id = members.iter().map(|member| member.id).chain(witnessed).fold(recorded, u64::max);
        let metrics = self.node.raft().metrics().borrow().clone();
        let digest = self.node.replica().digest().await;
        let digest = digest.map_err(|_| Status::internal("the digest could not be computed"))?;

        Ok(pb::StatusResponse {
            node_id: self.node.id(),
            leader_id: metrics.current_leader.unwrap_or_default(),
            term: metrics.current_term,
            last_log_index: metrics.last_log_index.unwrap_or_default(),
            applied_index: digest.index,
            revision: digest.revision,
            members,
            state_digest: digest.sha256.to_vec(),
            feature_level: self.node.feature_level().get(),
            history_id: self.node.replica().read(State::history_id).map(|id| id.0.to_vec()).unwrap_or_default(),
            heartbeat_interval_ms: millis(self.node.consensus().timing().heartbeat_interval),
            highest_node_id,
            disk_error: self.node.consensus().disk_full().unwrap_or_default(),
            disk_free_bytes: u64::try_from(self.node.inner.metrics.disk_free.get()).unwrap_or_default(),
        })
    }

    pub(super) async fn add_node(
        &self,
        caller: &Caller,
        request: pb::AddMemberRequest,
    ) -> Result<pb::MembershipResponse, Status> {
        let change = if request.learner { MemberChange::AddLearner } else { MemberChange::AddVoter };
        let (id, node) = wire::added_member(request)?;
        self.node.barrier_for(caller).await?;
        let (needed, current) = (FeatureLevel::RECOVERY, self.node.feature_level());
        if node.location.is_some() && current < needed {
            return Err(wire::refusal_status(&Refusal::FeatureLevel { needed, current }));
        }

        self.node.consensus().change_member(caller.id.to_string(), id, change(node)).await?;
        self.node.barrier().await?;
        Ok(pb::MembershipResponse { members: self.members() })
    }

    pub(super) async fn remove_node(
        &self,
        caller: &Caller,
        request: pb::RemoveMemberRequest,
    ) -> Result<pb::MembershipResponse, Status> {
        self.node.barrier_for(caller).await?;
        self.node.consensus().change_member(caller.id.to_string(), request.id, MemberChange::Remove).await?;
        // A node that was removed gets no more entries.
        if request.id != self.node.id() {
            self.node.barrier().await?;
        }
        Ok(pb::MembershipResponse {
            members: self.members().into_iter().filter(|member| member.id != request.id).collect(),
        })
    }

    pub(super) async fn raise_level(
        &self,
        caller: &Caller,
        request: pb::RaiseFeatureLevelRequest,
    ) -> Result<pb::RaiseFeatureLevelResponse, Status> {
        let level = match request.level {
            0 => FeatureLevel::LATEST,
            level => FeatureLevel::new(level),
        };
        let outcome = self.node.consensus().raise_feature_level(caller.id.to_string(), level).await?;
        Ok(pb::RaiseFeatureLevelResponse { level: level.get(), revision: outcome.revision })
    }

    fn members(&self) -> Vec<pb::Member> {
        let membership = self.node.consensus().members();
        let voters: Vec<u64> = membership.voter_ids().collect();
        let member = |(id, node): (&u64, &HubNode)| pb::Member {
            id: *id,
            api_address: node.api.clone(),
            join_address: node.join.clone(),
            voter: voters.contains(id),
            advertised_api_address: node.advertised.as_ref().map(|to| to.api.clone()).unwrap_or_default(),
            advertised_join_address: node.advertised.as_ref().map(|to| to.join.clone()).unwrap_or_default(),
            location: node.location.clone().unwrap_or_default(),
            ..pb::Member::default()
        };
        membership.nodes().map(member).collect()
    }

    /// The members, with the status that each reports about itself.
    async fn probed_members(&self) -> Vec<pb::Member> {
        let answers = self.node.consensus().survey_members().await;
        let probed = |member: pb::Member| {
            let Some(status) = answers.get(&member.id) else { return member };
            pb::Member {
                reachable: true,
                disk_full: status.disk_full,
                version: status.version.clone(),
                max_feature_level: status.max_feature_level.get(),
                applied_index: status.applied_index,
                rtt_ms: millis(self.node.consensus().peers.contacts().rtt(member.id).unwrap_or_default()),
                ..member
            }
        };
        self.members().into_iter().map(probed).collect()
    }
}
