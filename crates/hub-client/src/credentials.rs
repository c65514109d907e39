//! The calls of the service `HubCredentials`.

use api::hub as pb;
use api::hub::hub_credentials_client::HubCredentialsClient as Rpc;

use crate::client::HubClient;
use crate::error::HubError;

impl HubClient {
    /// Has a key certified as that of a named credential. Returns the chain, DER.
    pub async fn create_credential(&self, request: pb::CreateCredentialRequest) -> Result<Vec<Vec<u8>>, HubError> {
        let send = |channel, request| async move { Rpc::new(channel).create_credential(request).await };
        Ok(self.call_service(request, send).await?.chain)
    }

    /// The shared credential and the named ones.
    pub async fn list_credentials(&self) -> Result<Vec<pb::CredentialInfo>, HubError> {
        let send = |channel, request| async move { Rpc::new(channel).list_credentials(request).await };
        Ok(self.call_service(pb::ListCredentialsRequest {}, send).await?.credentials)
    }

    /// Joins a cluster with this client's credential in place of a token.
    pub(crate) async fn join_with_credential(&self, request: pb::JoinRequest) -> Result<pb::JoinResponse, HubError> {
        let send = |channel, request| async move { Rpc::new(channel).join_with_credential(request).await };
        self.call_service(request, send).await
    }

    /// Lists the clusters that one hub node is configured to admit without a secret.
    pub async fn list_join_entries(&self) -> Result<pb::ListJoinEntriesResponse, HubError> {
        let send = |channel, request| async move { Rpc::new(channel).list_join_entries(request).await };
        self.call_service(pb::ListJoinEntriesRequest {}, send).await
    }

    /// Revokes a credential for good.
    pub async fn revoke_credential(&self, name: &str) -> Result<(), HubError> {
        let send = |channel, request| async move { Rpc::new(channel).revoke_credential(request).await };
        self.call_service(pb::RevokeCredentialRequest { name: name.to_owned() }, send).await.map(drop)
    }
}
