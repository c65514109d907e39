//! The hub's own nodes as operators see and change them.

use api::hub as pb;
use tonic::Status;

use super::HubService;
use crate::node::{Caller, NodeRequest};
use crate::raft_types::HubNode;
use crate::wire;

impl HubService {
    pub(super) async fn node_status(&self, _request: pb::StatusRequest) -> Result<pb::StatusResponse, Status> {
        let metrics = self.node.raft().metrics().borrow().clone();
        let replica = self.node.replica().clone();
        let digest = tokio::task::spawn_blocking(move || replica.digest()).await;
        let (index, revision, state_digest) =
            digest.map_err(|_| Status::internal("the digest could not be computed"))?;
        Ok(pb::StatusResponse {
            node_id: self.node.id(),
            leader_id: metrics.current_leader.unwrap_or_default(),
            term: metrics.current_term,
            last_log_index: metrics.last_log_index.unwrap_or_default(),
            applied_index: index,
            revision,
            members: self.members(),
            state_digest: state_digest.to_vec(),
            ..pb::StatusResponse::default()
        })
    }

    pub(super) async fn add_node(
        &self,
        caller: &Caller,
        request: pb::AddMemberRequest,
    ) -> Result<pb::MembershipResponse, Status> {
        let (id, node) = wire::added_member(request)?;
        let members = self.change_members(caller, NodeRequest::AddMember { id, node }).await?;
        Ok(pb::MembershipResponse { members })
    }

    pub(super) async fn remove_node(
        &self,
        caller: &Caller,
        request: pb::RemoveMemberRequest,
    ) -> Result<pb::MembershipResponse, Status> {
        let members = self.change_members(caller, NodeRequest::RemoveMember { id: request.id }).await?;
        Ok(pb::MembershipResponse { members })
    }

    pub(super) async fn raise_level(
        &self,
        _caller: &Caller,
        _request: pb::RaiseFeatureLevelRequest,
    ) -> Result<pb::RaiseFeatureLevelResponse, Status> {
        Err(Status::unimplemented("RaiseFeatureLevel"))
    }

    fn members(&self) -> Vec<pb::Member> {
        let metrics = self.node.raft().server_metrics();
        let known = metrics.borrow();
        let membership = known.membership_config.membership();
        let voters: Vec<u64> = membership.voter_ids().collect();
        let member = |(id, node): (&u64, &HubNode)| pb::Member {
            id: *id,
            api_address: node.api.clone(),
            join_address: node.join.clone(),
            voter: voters.contains(id),
            advertised_api_address: node.advertised.as_ref().map(|to| to.api.clone()).unwrap_or_default(),
            advertised_join_address: node.advertised.as_ref().map(|to| to.join.clone()).unwrap_or_default(),
            ..pb::Member::default()
        };
        membership.nodes().map(member).collect()
    }

    async fn change_members(&self, caller: &Caller, request: NodeRequest) -> Result<Vec<pb::Member>, Status> {
        let action = format!("{request:?}");
        self.node.execute(request).await?;
        tracing::info!(target: "audit", actor = %caller.id, action, "members changed");
        self.node.barrier().await?;
        Ok(self.members())
    }
}
