//! Quotas as operators see and change them.

use api::hub as pb;
use hub_state::{Action, Kind, QuotaOverrides};
use mesh::model::ClusterName;
use tonic::Status;

use super::HubService;
use crate::access::Caller;
use crate::wire::{invalid, to_quota};

impl HubService {
    pub(super) async fn quotas(&self) -> Result<pb::ListQuotasResponse, Status> {
        self.node.barrier().await?;
        let quotas = self.node.replica().read(|state| {
            let members = state.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster());
            members.map(|cluster| to_quota(state, cluster)).collect()
        });
        Ok(pb::ListQuotasResponse { quotas })
    }

    pub(super) async fn change_quota(
        &self,
        caller: &Caller,
        request: pb::SetQuotaRequest,
    ) -> Result<pb::ClusterQuota, Status> {
        let pb::SetQuotaRequest { cluster, exports, bytes, addresses, reset } = request;
        let cluster = ClusterName::new(cluster).map_err(invalid)?;
        let overrides = QuotaOverrides { exports, bytes, addresses };
        let action = Action::SetQuota { cluster: cluster.clone(), overrides, reset };
        self.node.propose(caller.id.to_string(), action).await?;
        self.node.barrier().await?;
        Ok(self.node.replica().read(|state| to_quota(state, &cluster)))
    }
}
