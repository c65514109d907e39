//! How bytes get to another node.

use tonic::Status;

/// The largest message between nodes: one entry may contain one transaction of the largest allowed size.
pub(crate) const MESSAGE_MAX: usize = 64 * 1024 * 1024;

/// An encoded call, one variant for each RPC of `HubPeer`.
#[derive(Clone)]
pub(crate) enum PeerMessage {
    Append(Vec<u8>),
    Vote(Vec<u8>),
    InstallSnapshot { header: Vec<u8>, body: Vec<u8> },
    Forward(Vec<u8>),
}

impl PeerMessage {
    /// The size in bytes.
    pub(crate) fn size(&self) -> usize {
        match self {
            Self::Append(data) | Self::Vote(data) | Self::Forward(data) => data.len(),
            Self::InstallSnapshot { header, body } => header.len() + body.len(),
        }
    }
}

/// gRPC, or the simulation's network.
#[tonic::async_trait]
pub(crate) trait Transport: Send + Sync + 'static {
    /// The encoded answer of the node at `address`. It may never come.
    async fn call(&self, address: &str, message: PeerMessage) -> Result<Vec<u8>, Status>;
}
