//! The first contact with a hub: the operator provided the hash of its root, and the join listener presents leaf and
//! root. The root is trusted because of its hash, the leaf because the root signed it; nothing else is.

use std::io;

use hyper_util::rt::TokioIo;
use identity::{PeerError, PeerPolicy, TlsError};
use mesh::model::{MeshId, NameError, TrustDomain};
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tonic::Status;
use tonic::transport::{Channel, Uri};

use crate::HUB_ACCOUNT;
use crate::connection::{ALPN_H2, TLS_TIMEOUT, describe_interception, dial, endpoint};

/// The trust domain of a mesh's hub is this and the mesh id.
const HUB_PREFIX: &str = "hub.";

/// A hub whose root has the expected hash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PinnedHub {
    /// The trust domain of its node, as signed by its root.
    pub(crate) trust_domain: TrustDomain,
    /// The root certificate.
    pub(crate) root: CertificateDer<'static>,
}

impl PinnedHub {
    /// The hub's mesh.
    pub(crate) fn mesh_id(&self) -> Result<MeshId, NameError> {
        MeshId::new(self.trust_domain.as_str().strip_prefix(HUB_PREFIX).unwrap_or_default())
    }
}

/// A verified connection.
pub(crate) struct HubConnection {
    pub(crate) io: TlsStream<TcpStream>,
    pub(crate) hub: PinnedHub,
}

impl HubConnection {
    /// A gRPC channel that uses this connection, and opens no other.
    pub(crate) fn into_channel(self, address: &str) -> Result<Channel, Status> {
        let once = Mutex::new(Some(self.io));
        let connector = tower::service_fn(move |_: Uri| {
            let io = once.lock().take();
            async move { io.map(TokioIo::new).ok_or_else(|| io::Error::from(io::ErrorKind::NotConnected)) }
        });

        let endpoint = endpoint(address).map_err(|error| Status::invalid_argument(error.to_string()))?;
        Ok(endpoint.connect_with_connector_lazy(connector))
    }
}

/// Why there is no verified connection.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PinnedConnectError {
    /// Nobody answered; a retry may succeed.
    #[error("{0}")]
    Transient(String),
    /// The peer is not the hub.
    #[error("{0}")]
    NotTheHub(String),
    /// Its certificate is not valid at the local time.
    #[error("{0}")]
    Untimely(String),
}

/// Connects to a join listener and verifies that it is a node of the hub with this root hash.
pub(crate) async fn connect_pinned(address: &str, ca_hash: &str) -> Result<HubConnection, PinnedConnectError> {
    let peers = PeerPolicy::System { account: HUB_ACCOUNT, trust_domain: None };
    let config = identity::pinned_client_config(ca_hash, peers, ALPN_H2)
        .map_err(|error| PinnedConnectError::NotTheHub(error.to_string()))?;
    let tcp = dial(address).await.map_err(|error: io::Error| PinnedConnectError::Transient(error.to_string()))?;
    let connected = identity::connect_tls_at(Some(address), config, tcp, TLS_TIMEOUT).await;
    if let Some(description) = connected.as_ref().err().and_then(|error| describe_interception(address, error)) {
        return Err(PinnedConnectError::NotTheHub(description));
    }
    let (io, peer) = connected.map_err(|error| match error {
        TlsError::Peer(reason @ (PeerError::Expired { .. } | PeerError::NotYetValid { .. })) => {
            PinnedConnectError::Untimely(reason.to_string())
        }
        TlsError::Peer(reason) => PinnedConnectError::NotTheHub(reason.to_string()),
        TlsError::NoProtocol => PinnedConnectError::NotTheHub("it does not support HTTP/2".to_owned()),
        transient => PinnedConnectError::Transient(transient.to_string()),
    })?;
    let trust_domain = peer.id.trust_domain().clone();
    if !trust_domain.as_str().starts_with(HUB_PREFIX) {
        return Err(PinnedConnectError::NotTheHub(format!("it claims to be {}", peer.id)));
    }
    // The verifier has found it in the chain already.
    let root = peer.chain().iter().find(|der| identity::root_hash(der) == ca_hash).cloned();
    let root = root.ok_or_else(|| {
        PinnedConnectError::NotTheHub("its certificate chain does not include the expected root".to_owned())
    })?;
    Ok(HubConnection { io, hub: PinnedHub { trust_domain, root } })
}
