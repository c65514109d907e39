//! The API for operators and agents. Every RPC begins by authorizing its caller.

mod exports;
mod membership;
mod nodes;
mod outdated;
mod quotas;
mod reads;
mod tokens;

use std::sync::Arc;

use api::hub as pb;
use api::hub::hub_server::Hub;
use hub_state::{Action, Permission, State};
use mesh::model::ClusterName;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use crate::node::Node;
use crate::peer::NodeRequest;
use crate::signed_facts;
use crate::trust::NodeTrust;
use crate::watch::{self, Feed, WatchStream};
use crate::wire;

const AUDIT_DEFAULT: usize = 100;

/// `Hub` of one node.
pub(crate) struct HubService {
    pub(crate) node: Node,
    pub(crate) feed: Feed,
    pub(crate) trust: Arc<NodeTrust>,
    pub(crate) draining: CancellationToken,
}

/// The version that both sides speak.
pub(crate) fn negotiate(min: u32, max: u32) -> Result<u32, Status> {
    let (lowest, highest) = (min.max(api::PROTOCOL_MIN), max.min(api::PROTOCOL_MAX));
    if lowest <= highest {
        return Ok(highest);
    }
    Err(Status::failed_precondition(format!(
        "the caller supports protocol versions {min} to {max}, but this hub supports {} to {}; hint: upgrade the \
         older one",
        api::PROTOCOL_MIN,
        api::PROTOCOL_MAX
    )))
}

#[tonic::async_trait]
impl Hub for HubService {
    type WatchStream = WatchStream;
    type ReadPagesStream = tonic::codegen::BoxStream<pb::ReadResponse>;

    async fn transact(&self, request: Request<pb::TransactRequest>) -> Result<Response<pb::TransactResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::WriteResources).await?;
        outdated::check_transaction(&caller.role, request.metadata())?;

        let request = request.into_inner();
        let compares = request.compare.into_iter().map(wire::compare).collect::<Result<_, _>>()?;
        let bundle_of = |cluster: &ClusterName| self.trust.member_bundle(cluster);
        let operations =
            signed_facts::operations(request.operations, &caller.role, bundle_of, self.node.barrier()).await?;
        let action =
            Action::Transact { request_id: request.request_id, role: caller.role.clone(), compares, operations };
        let outcome = self.node.propose_for(&caller, action).await?;
        Ok(Response::new(pb::TransactResponse { revision: outcome.revision }))
    }

    async fn read(&self, request: Request<pb::ReadRequest>) -> Result<Response<pb::ReadResponse>, Status> {
        Ok(Response::new(self.pages(request, usize::MAX).await?.next().unwrap_or_default()))
    }

    async fn read_pages(&self, request: Request<pb::ReadRequest>) -> Result<Response<Self::ReadPagesStream>, Status> {
        let pages = self.pages(request, watch::PAGE_BYTES).await?;
        Ok(Response::new(Box::pin(tokio_stream::iter(pages.map(Ok)))))
    }

    async fn watch(&self, request: Request<pb::WatchRequest>) -> Result<Response<WatchStream>, Status> {
        let caller = self.node.authorize(&request, Permission::ReadResources).await?;
        watch::start(&self.node, &self.feed, caller, request.into_inner(), self.draining.clone())
            .await
            .map(Response::new)
    }

    async fn renew_lease(
        &self,
        request: Request<pb::RenewLeaseRequest>,
    ) -> Result<Response<pb::RenewLeaseResponse>, Status> {
        let cluster = self.node.authorize(&request, Permission::ActAsAgent).await?.cluster()?;
        let request = request.into_inner();
        let version = negotiate(request.min_version, request.max_version)?;
        outdated::check_renewal(&request)?;

        let renewal = match request.claim.filter(|_| self.node.tracks_instances()) {
            Some(claim) => NodeRequest::Claim(Box::new(wire::members::claim(cluster.clone(), claim)?)),
            None => NodeRequest::RenewLease { cluster: cluster.clone() },
        };
        let answer = self.node.consensus().execute(renewal).await?;
        Ok(wire::offering_stream(pb::RenewLeaseResponse {
            ttl_ms: u64::try_from(self.node.consensus().settings.lease_ttl.as_millis()).unwrap_or(u64::MAX),
            hub_addresses: self.node.api_addresses(),
            history_id: self.node.replica().read(State::history_id).map(|id| id.0.to_vec()).unwrap_or_default(),
            revision: self.node.replica().read(State::revision),
            version,
            quota: Some(self.node.replica().read(|state| wire::to_quota(state, &cluster))),
            ..wire::members::to_verdict(&answer)
        }))
    }

    async fn check_export(
        &self,
        request: Request<pb::CheckExportRequest>,
    ) -> Result<Response<pb::CheckExportResponse>, Status> {
        let cluster = self.node.authorize(&request, Permission::ActAsAgent).await?.cluster()?;
        self.judge_export(cluster, request.into_inner()).await.map(Response::new)
    }

    async fn drain_cluster(
        &self,
        request: Request<pb::DrainClusterRequest>,
    ) -> Result<Response<pb::MembershipChange>, Status> {
        self.drain(request).await
    }

    async fn undrain_cluster(
        &self,
        request: Request<pb::UndrainClusterRequest>,
    ) -> Result<Response<pb::MembershipChange>, Status> {
        self.undrain(request).await
    }

    async fn claim_pod_range(
        &self,
        request: Request<pb::ClaimPodRangeRequest>,
    ) -> Result<Response<pb::MembershipChange>, Status> {
        self.assign_pod_range(request).await
    }

    async fn leave_cluster(
        &self,
        request: Request<pb::LeaveClusterRequest>,
    ) -> Result<Response<pb::MembershipChange>, Status> {
        self.leave(request).await
    }

    async fn set_scope(&self, request: Request<pb::SetScopeRequest>) -> Result<Response<pb::MembershipChange>, Status> {
        self.change_scope(request).await
    }

    async fn hand_over(&self, request: Request<pb::HandOverRequest>) -> Result<Response<pb::MembershipChange>, Status> {
        self.change_holder(request).await
    }

    async fn create_token(
        &self,
        request: Request<pb::CreateTokenRequest>,
    ) -> Result<Response<pb::CreateTokenResponse>, Status> {
        // A reused name gets everything that is still exported to the former cluster.
        let permission = if request.get_ref().reuse_name { Permission::Administer } else { Permission::CreateToken };
        let caller = self.node.authorize(&request, permission).await?;
        self.create(&caller, request.into_inner()).await.map(Response::new)
    }

    async fn list_tokens(
        &self,
        request: Request<pb::ListTokensRequest>,
    ) -> Result<Response<pb::ListTokensResponse>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.node.barrier().await?;
        Ok(Response::new(pb::ListTokensResponse { tokens: self.tokens() }))
    }

    async fn revoke_token(
        &self,
        request: Request<pb::RevokeTokenRequest>,
    ) -> Result<Response<pb::RevokeTokenResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        let action = Action::RevokeToken { id: request.into_inner().id };
        self.node.propose(caller.id.to_string(), action).await?;
        Ok(Response::new(pb::RevokeTokenResponse {}))
    }

    async fn status(&self, request: Request<pb::StatusRequest>) -> Result<Response<pb::StatusResponse>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.node_status(request.into_inner()).await.map(Response::new)
    }

    async fn list_audit(
        &self,
        request: Request<pb::ListAuditRequest>,
    ) -> Result<Response<pb::ListAuditResponse>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.node.barrier().await?;
        let limit = match request.into_inner().limit {
            0 => AUDIT_DEFAULT,
            limit => usize::try_from(limit).unwrap_or(usize::MAX),
        };
        let entry = |entry: &hub_state::AuditEntry| pb::AuditEntry {
            revision: entry.revision,
            at_ms: entry.at_ms,
            actor: entry.actor.clone(),
            action: entry.action.clone(),
        };
        let entries = self.node.replica().read(|state| state.audit().take(limit).map(entry).collect());
        Ok(Response::new(pb::ListAuditResponse { entries }))
    }

    async fn add_member(
        &self,
        request: Request<pb::AddMemberRequest>,
    ) -> Result<Response<pb::MembershipResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        self.add_node(&caller, request.into_inner()).await.map(Response::new)
    }

    async fn remove_member(
        &self,
        request: Request<pb::RemoveMemberRequest>,
    ) -> Result<Response<pb::MembershipResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        self.remove_node(&caller, request.into_inner()).await.map(Response::new)
    }

    async fn raise_feature_level(
        &self,
        request: Request<pb::RaiseFeatureLevelRequest>,
    ) -> Result<Response<pb::RaiseFeatureLevelResponse>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        self.raise_level(&caller, request.into_inner()).await.map(Response::new)
    }

    async fn list_quotas(
        &self,
        request: Request<pb::ListQuotasRequest>,
    ) -> Result<Response<pb::ListQuotasResponse>, Status> {
        self.node.authorize(&request, Permission::Inspect).await?;
        self.quotas().await.map(Response::new)
    }

    async fn set_quota(&self, request: Request<pb::SetQuotaRequest>) -> Result<Response<pb::ClusterQuota>, Status> {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        self.change_quota(&caller, request.into_inner()).await.map(Response::new)
    }
}
