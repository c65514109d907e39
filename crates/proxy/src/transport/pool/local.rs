//! Connects to a sidecar or a gateway in the local cluster.

use std::net::SocketAddr;
use std::time::Duration;

use dial::{Chooser, Dialer};
use identity::{Credentials, PeerPolicy};
use mesh::model::{MTLS_PORT, SpiffeId, TcpKeepAlive};
use mesh::request::Failure;

use super::origin::set_keep_alive;
use super::peer::PeerConnection;
use crate::error::UpstreamError;
use crate::http::body::chain;
use crate::http2::Settings;
use crate::io::batch::ReadAhead;
use crate::transport::renewal;

/// How long a request waits for the sidecar's first certificate.
const IDENTITY_TIMEOUT: Duration = Duration::from_secs(3);

/// A proxy in the local cluster: its address and its identity.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct LocalKey {
    /// The address of the peer's mTLS port.
    pub address: SocketAddr,
    /// The identity that it must authenticate as.
    pub expected: SpiffeId,
}

impl LocalKey {
    /// For an endpoint whose application listens on `address`.
    pub fn of(address: SocketAddr, expected: &SpiffeId) -> Self {
        Self { address: SocketAddr::new(address.ip(), MTLS_PORT), expected: expected.clone() }
    }
}

/// Connects to a proxy in the local cluster, which errors name as `peer`. `keep_alive` sets how the system probes the connection.
pub async fn connect(
    dialer: Dialer,
    credentials: &Credentials,
    (key, peer): (&LocalKey, &str),
    timeout: Duration,
    keep_alive: Option<&TcpKeepAlive>,
    settings: Settings,
) -> Result<PeerConnection, UpstreamError> {
    wait_for_identity(credentials).await?;

    let mut own_address = None;
    let dial = async {
        // A workload can be an endpoint of the service that it calls.
        let connected = dialer.chosen_by(Chooser::Proxy).connect(key.address).await;
        let stream = connected.map_err(|error| UpstreamError::connect(format!("{peer}: {error}")))?;
        own_address = stream.local_addr().ok().map(|address| address.ip());
        let _ = stream.set_nodelay(true);
        if let Some(keep_alive) = keep_alive {
            set_keep_alive(&stream, keep_alive).map_err(|error| UpstreamError::connect(format!("{peer}: {error}")))?;
        }

        let config = credentials
            .client_config(PeerPolicy::only(key.expected.clone()), &[b"h2"])
            .map_err(|error| UpstreamError::connect(format!("{peer}: {}", chain(&error))))?;
        renewal::connect_tls(credentials, config, ReadAhead::new(stream), timeout)
            .await
            .map_err(|error| UpstreamError::connect(format!("{peer}: {}", chain(&error))))
    };
    let (io, identity) =
        tokio::time::timeout(timeout, dial).await.map_err(|_| UpstreamError::connect_timeout(peer))??;

    let settings = Settings { round_trip: io.round_trip(), ..settings };
    let mut connection = PeerConnection::handshake(io, &settings).await?;
    connection.own_address = own_address;
    Ok(connection.authenticated(credentials.clone(), identity))
}

/// Waits briefly for the proxy's own certificate: without one every peer would reject the connection and count as failed.
pub(crate) async fn wait_for_identity(credentials: &Credentials) -> Result<(), UpstreamError> {
    if credentials.svid().is_some() {
        return Ok(());
    }
    tokio::time::timeout(IDENTITY_TIMEOUT, credentials.ready()).await.map_err(|_| UpstreamError {
        // No other target would do better.
        failure: Failure::Rejected,
        ..UpstreamError::connect("this sidecar has no certificate yet: its agent has not responded")
    })
}
