//! Messages from the other nodes.

use hub_state::format;
use openraft::EntryPayload;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest};
use tokio::time::Instant;
use tonic::Status;

use super::handle::Consensus;
use crate::peer::{NodeRequest, PeerMessage, SnapshotHeader};
use crate::raft_types::{NodeId, Snapshot, SnapshotBytes, TypeConfig, Vote};

impl Consensus {
    /// The encoded answer to a message of an authenticated node.
    pub(crate) async fn handle_message(&self, message: PeerMessage) -> Result<Vec<u8>, Status> {
        let envelope = self.peers.envelope(self.id());
        let level = envelope.level;
        Ok(match message {
            PeerMessage::Append(data) => format::encode(level, &self.handle_append(envelope.open(&data)?).await?),
            PeerMessage::Vote(data) => {
                let request: VoteRequest<NodeId> = envelope.open(&data)?;
                self.take_part(request.vote).await?;
                format::encode(level, &self.raft.vote(request).await.map_err(stopped)?)
            }
            PeerMessage::InstallSnapshot { header, body } => {
                format::encode(level, &self.handle_snapshot(envelope.open(&header)?, body).await?)
            }
            PeerMessage::Forward(data) => match envelope.open(&data)? {
                NodeRequest::Probe => {
                    serde_json::to_vec(&self.status()).map_err(|error| Status::internal(error.to_string()))?
                }
                request => format::encode(level, &self.handle_request(request).await),
            },
        })
    }

    /// The leader retries; meanwhile this node lags behind.
    pub(crate) fn check_space(&self) -> Result<(), Status> {
        self.environment.disk_full().map_or(Ok(()), |reason| Err(Status::resource_exhausted(reason)))
    }

    async fn take_part(&self, sender: Vote) -> Result<(), Status> {
        self.peers.check_supported(sender.leader_id.node_id)?;
        if !self.peers.participation().admitted {
            return Err(Status::unavailable(
                "this node has no data and is still checking with the other nodes that its ID is new",
            ));
        }
        self.peers.witness(sender.leader_id.node_id).await
    }

    async fn handle_append(
        &self,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> Result<AppendEntriesResponse<NodeId>, Status> {
        self.take_part(request.vote).await?;
        // Raft's own entries are small, and are accepted even with a full disk.
        if request.entries.iter().any(|entry| matches!(entry.payload, EntryPayload::Normal(_))) {
            self.check_space()?;
        }
        let response = self.raft.append_entries(request).await.map_err(stopped)?;
        if !matches!(response, AppendEntriesResponse::HigherVote(_)) {
            self.timers().in_quorum_at = Instant::now();
        }
        Ok(response)
    }

    async fn handle_snapshot(&self, header: SnapshotHeader, body: Vec<u8>) -> Result<SnapshotResponse<NodeId>, Status> {
        self.take_part(header.vote).await?;
        self.check_space()?;
        tracing::info!(snapshot = %header.meta.snapshot_id, "installing a snapshot from the leader");
        let snapshot = Snapshot { meta: header.meta, snapshot: Box::new(SnapshotBytes(body)) };
        self.raft.install_full_snapshot(header.vote, snapshot).await.map_err(stopped)
    }
}

fn stopped(error: impl std::fmt::Display) -> Status {
    Status::unavailable(format!("raft has stopped on this node: {error}"))
}
