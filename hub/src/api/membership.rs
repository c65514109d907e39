//! Changes of members. A cluster may drain and remove itself, which the state authorizes.

use api::hub as pb;
use hub_state::{Action, DrainOptions, DrainRequest, Leave, LeaveStep, Permission};
use mesh::model::ClusterName;
use tonic::{Request, Response, Status};

use super::HubService;
use crate::access::Caller;
use crate::wire::{invalid, members};

type MembershipResult = Result<Response<pb::MembershipChange>, Status>;

impl HubService {
    pub(super) async fn drain(&self, request: Request<pb::DrainClusterRequest>) -> MembershipResult {
        let caller = self.node.authorize(&request, Permission::WriteResources).await?;
        let pb::DrainClusterRequest { cluster, over_ms, options } = request.into_inner();
        let (cluster, options) = match options {
            None => (cluster, DrainOptions::default()),
            Some(pb::DrainOptions { cluster, all, for_ms }) => (cluster, DrainOptions { all, for_ms }),
        };

        let cluster = ClusterName::new(cluster).map_err(invalid)?;
        let mut drain = DrainRequest { cluster, role: caller.role.clone(), over_ms, options };
        drain.over_ms = self.node.replica().read(|state| state.drain_ramp_ms(&drain, identity::now_ms()));
        self.change(&caller, drain.into_action(self.node.feature_level())).await
    }

    pub(super) async fn undrain(&self, request: Request<pb::UndrainClusterRequest>) -> MembershipResult {
        let caller = self.node.authorize(&request, Permission::WriteResources).await?;
        let cluster = ClusterName::new(request.into_inner().cluster).map_err(invalid)?;
        let action = Action::Undrain { cluster, role: caller.role.clone() };
        self.change(&caller, action).await
    }

    /// Gives a member a range for the global addresses of its pods. A fenced instance may ask too, because the range
    /// belongs to the member.
    pub(super) async fn assign_pod_range(&self, request: Request<pb::ClaimPodRangeRequest>) -> MembershipResult {
        let caller = self.node.authorize(&request, Permission::WriteResources).await?;
        let cluster = ClusterName::new(request.into_inner().cluster).map_err(invalid)?;
        self.administer(&caller, Action::ClaimPodRange { cluster, role: caller.role.clone() }).await
    }

    pub(super) async fn leave(&self, request: Request<pb::LeaveClusterRequest>) -> MembershipResult {
        let caller = self.node.authorize(&request, Permission::WriteResources).await?;
        let pb::LeaveClusterRequest { cluster, force, remove } = request.into_inner();
        let cluster = ClusterName::new(cluster).map_err(invalid)?;
        let step = if remove { LeaveStep::Remove } else { LeaveStep::Withdraw };
        let action = Action::Leave(Leave { cluster, role: caller.role.clone(), force, step });
        self.change(&caller, action).await
    }

    pub(super) async fn change_scope(&self, request: Request<pb::SetScopeRequest>) -> MembershipResult {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        let pb::SetScopeRequest { cluster, scope, replaces_set_at_ms } = request.into_inner();
        let cluster = ClusterName::new(cluster).map_err(invalid)?;
        let scope = members::scope(scope.as_ref())?.ok_or_else(|| invalid("scope is missing"))?;
        self.administer(&caller, Action::SetScope { cluster, scope, replaces_set_at_ms }).await
    }

    pub(super) async fn change_holder(&self, request: Request<pb::HandOverRequest>) -> MembershipResult {
        let caller = self.node.authorize(&request, Permission::Administer).await?;
        let pb::HandOverRequest { cluster, instance } = request.into_inner();
        let cluster = ClusterName::new(cluster).map_err(invalid)?;
        self.administer(&caller, Action::HandOver { cluster, instance: members::instance_id(&instance)? }).await
    }

    async fn administer(&self, caller: &Caller, action: Action) -> MembershipResult {
        let outcome = self.node.propose(caller.id.to_string(), action).await?;
        Ok(Response::new(pb::MembershipChange { revision: outcome.revision }))
    }

    async fn change(&self, caller: &Caller, action: Action) -> MembershipResult {
        let outcome = self.node.propose_for(caller, action).await?;
        Ok(Response::new(pb::MembershipChange { revision: outcome.revision }))
    }
}
