//! The quotas of clusters; for operators.

use api::hub::{ClusterQuota, ListQuotasRequest, SetQuotaRequest};

use super::HubClient;
use crate::error::HubError;

impl HubClient {
    /// The usage and the limits of every member.
    pub async fn list_quotas(&self) -> Result<Vec<ClusterQuota>, HubError> {
        let listed = self.call(ListQuotasRequest {}, |mut rpc, request| async move { rpc.list_quotas(request).await });
        Ok(listed.await?.quotas)
    }

    /// Changes the limits of a member.
    pub async fn set_quota(&self, request: SetQuotaRequest) -> Result<ClusterQuota, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.set_quota(request).await }).await
    }
}
