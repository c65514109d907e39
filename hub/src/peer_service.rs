//! The gRPC service for the other nodes; every call checks that the caller is a node of this hub.

use std::time::Duration;

use api::hub::hub_peer_server::HubPeer;
use api::hub::{Blob, SnapshotChunk, snapshot_chunk::Part};
use hub_state::Role;
use tonic::{Request, Response, Status, Streaming};

use crate::node::Node;
use crate::peer::PeerMessage;

/// The largest snapshot that is accepted.
const SNAPSHOT_MAX: usize = 1024 * 1024 * 1024;
/// A chunk of a snapshot must come within this time of the one before.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(10);

/// `HubPeer` of one node.
pub(crate) struct PeerService {
    pub(crate) node: Node,
}

impl PeerService {
    fn require_hub_role<T>(&self, request: &Request<T>) -> Result<(), Status> {
        match self.node.role_of(request)? {
            Role::Hub => Ok(()),
            Role::Operator | Role::Agent(_) => Err(Status::permission_denied("only hub nodes may do this")),
        }
    }

    async fn handle_blob(
        &self,
        request: Request<Blob>,
        message: fn(Vec<u8>) -> PeerMessage,
    ) -> Result<Response<Blob>, Status> {
        self.require_hub_role(&request)?;
        self.handle(message(request.into_inner().data)).await
    }

    async fn handle(&self, message: PeerMessage) -> Result<Response<Blob>, Status> {
        Ok(Response::new(Blob { data: self.node.consensus().handle_message(message).await? }))
    }
}

#[tonic::async_trait]
impl HubPeer for PeerService {
    async fn append(&self, request: Request<Blob>) -> Result<Response<Blob>, Status> {
        self.handle_blob(request, PeerMessage::Append).await
    }

    async fn vote(&self, request: Request<Blob>) -> Result<Response<Blob>, Status> {
        self.handle_blob(request, PeerMessage::Vote).await
    }

    async fn install_snapshot(&self, request: Request<Streaming<SnapshotChunk>>) -> Result<Response<Blob>, Status> {
        self.require_hub_role(&request)?;
        self.node.consensus().check_space()?;
        let mut chunks = request.into_inner();
        let Some(Part::Header(header)) = next(&mut chunks).await? else {
            return Err(Status::invalid_argument("a snapshot must begin with a header"));
        };
        let mut body = Vec::new();
        let checksum = loop {
            match next(&mut chunks).await? {
                Some(Part::Data(data)) if body.len() + data.len() <= SNAPSHOT_MAX => body.extend_from_slice(&data),
                Some(Part::Data(_)) => return Err(Status::resource_exhausted("the snapshot is too large")),
                Some(Part::Checksum(checksum)) => break checksum,
                Some(Part::Header(_)) | None => return Err(Status::invalid_argument("the snapshot is not complete")),
            }
        };
        if crc32fast::hash(&body) != checksum {
            return Err(Status::data_loss("the snapshot does not match its checksum"));
        }
        self.handle(PeerMessage::InstallSnapshot { header, body }).await
    }

    async fn forward(&self, request: Request<Blob>) -> Result<Response<Blob>, Status> {
        self.handle_blob(request, PeerMessage::Forward).await
    }
}

async fn next(chunks: &mut Streaming<SnapshotChunk>) -> Result<Option<Part>, Status> {
    let chunk = tokio::time::timeout(CHUNK_TIMEOUT, chunks.message())
        .await
        .map_err(|_| Status::deadline_exceeded("the snapshot stalled"))??;
    Ok(chunk.and_then(|chunk| chunk.part))
}
