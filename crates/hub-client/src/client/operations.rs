//! The calls with which an operator looks after the hub itself.

use std::time::Duration;

use api::hub::hub_backup_client::HubBackupClient;
use api::hub::{
    BackupRequest, ListAuditRequest, RaiseFeatureLevelRequest, RaiseFeatureLevelResponse, StatusRequest, StatusResponse,
};
use tonic::Status;
use tonic::transport::Channel;

use super::HubClient;
use crate::error::{HubError, is_retriable};

/// How long a node may take for each part of a backup. Before the first it encodes its whole state.
const BACKUP_SILENCE_MAX: Duration = Duration::from_secs(60);

impl HubClient {
    /// The status of a node that knows every change of members that was acknowledged before the call.
    pub async fn linearizable_status(&self) -> Result<StatusResponse, HubError> {
        self.call(StatusRequest::default(), |mut rpc, request| async move {
            // The smallest read that waits for a quorum.
            rpc.list_audit(ListAuditRequest { limit: 1 }).await?;
            rpc.status(request).await
        })
        .await
    }

    /// The status of any node, with what the other members tell it about themselves.
    pub async fn probe_members(&self) -> Result<StatusResponse, HubError> {
        let request = StatusRequest { probe_members: true };
        self.call(request, |mut rpc, request| async move { rpc.status(request).await }).await
    }

    /// Raises the feature level to the highest that all nodes support.
    pub async fn raise_feature_level(&self) -> Result<RaiseFeatureLevelResponse, HubError> {
        let request = RaiseFeatureLevelRequest::default();
        self.call(request, |mut rpc, request| async move { rpc.raise_feature_level(request).await }).await
    }

    /// A backup file from one node, without retries. The caller checks it.
    pub async fn backup_from(&self, address: &str, request: BackupRequest) -> Result<Vec<u8>, HubError> {
        let started = tokio::time::Instant::now();
        let node = self.node(address.to_owned())?;
        download(node.channel, request).await.map_err(|status| match is_retriable(&status) {
            true => {
                HubError::Unreachable { address: node.address, within: started.elapsed(), source: Box::new(status) }
            }
            false => HubError::refused(&status),
        })
    }
}

async fn download(channel: Channel, request: BackupRequest) -> Result<Vec<u8>, Status> {
    let mut chunks = unless_silent(HubBackupClient::new(channel).backup(request)).await?.into_inner();
    let mut file = Vec::new();
    while let Some(chunk) = unless_silent(chunks.message()).await? {
        file.extend(chunk.data);
    }
    Ok(file)
}

async fn unless_silent<T>(answer: impl Future<Output = Result<T, Status>>) -> Result<T, Status> {
    let answer = tokio::time::timeout(BACKUP_SILENCE_MAX, answer).await;
    answer.map_err(|_| Status::deadline_exceeded("the node stopped sending the backup"))?
}
