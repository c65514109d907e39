//! Quotas as operators see and change them.

use api::hub as pb;
use hub_state::{Action, ClusterQuota, Kind, QuotaOverrides, State};
use mesh::model::ClusterName;
use tonic::Status;

use super::HubService;
use crate::node::Caller;
use crate::wire::invalid;

impl HubService {
    pub(super) async fn quotas(&self) -> Result<pb::ListQuotasResponse, Status> {
        self.node.barrier().await?;
        let quotas = self.node.replica().read(|state| {
            let members = state.of_kind(Kind::Cluster).filter_map(|(key, _)| key.cluster());
            members.map(|cluster| quota_of(state, cluster)).collect()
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
        self.propose_if_supported(caller, action).await?;
        self.node.barrier().await?;
        Ok(self.node.replica().read(|state| quota_of(state, &cluster)))
    }

    /// The leader checks the feature level too, but one of an older release could not even read the action.
    async fn propose_if_supported(&self, caller: &Caller, action: Action) -> Result<(), Status> {
        self.node.barrier().await?;
        let checked = self.node.replica().read(|state| state.check_before_proposing(&action));
        checked.map_err(|refusal| crate::wire::refusal_status(&refusal))?;
        self.node.propose(caller.id.to_string(), action).await.map(drop)
    }
}

pub(super) fn quota_of(state: &State, cluster: &ClusterName) -> pb::ClusterQuota {
    let (used, limit) = (state.usage(cluster), state.quota(cluster));
    let amounts = |exports: usize, bytes: usize, addresses: usize| {
        Some(pb::QuotaAmounts { exports: exports as u64, bytes: bytes as u64, addresses: addresses as u64 })
    };
    pb::ClusterQuota {
        cluster: cluster.to_string(),
        used: amounts(used.exports, used.bytes, used.addresses),
        limit: amounts(limit.exports, limit.total_bytes, limit.addresses),
        custom: limit != ClusterQuota::CURRENT,
    }
}
