//! The listeners for gRPC and their limits.

use std::sync::Arc;
use std::time::Duration;

use grpc_listener::{ClientAuth, ConnectionLimits, Incoming, ListenerConfig};
use identity::{HandshakeLimits, PeerPolicy, TlsConfigError};
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;

use super::revoked::RevokedOperators;
use crate::node::Node;

const ALPN: &[&[u8]] = &[b"h2"];
const MAX_CONNECTIONS: usize = 2048;
/// Clients with certificates share all connections. One source that stalls handshakes leaves three quarters to others.
const API_LIMITS: ConnectionLimits = ConnectionLimits {
    total: MAX_CONNECTIONS,
    per_source: MAX_CONNECTIONS,
    handshakes: HandshakeLimits { cpu_slots: 64, pending: 1024, per_source: 256 },
};
const JOIN_LIMITS: ConnectionLimits = ConnectionLimits { per_source: 256, ..API_LIMITS };
/// A connection to the join listener serves one request.
const JOIN_CONNECTION_LIFETIME: Duration = Duration::from_secs(30);
/// How long a connection is kept when its peer is no longer trusted: a cluster that leaves gets its response over it.
/// Every request is authorized by the state, so that nothing else is allowed meanwhile; the limit is 5 s.
const UNTRUSTED_GRACE_PERIOD: Duration = Duration::from_secs(1);

/// Connections of the API listener, with client certificates.
pub(super) fn accept_api(
    node: &Node,
    listener: TcpListener,
    draining: &CancellationToken,
) -> Result<Incoming, TlsConfigError> {
    let credentials = node.inner.credentials.clone();
    let config = ListenerConfig {
        name: "api",
        tls: credentials.server_config_with_clock_alert(PeerPolicy::AnyKnown, ALPN)?,
        client_auth: ClientAuth::Certificate {
            credentials,
            untrusted_grace_period: UNTRUSTED_GRACE_PERIOD,
            revocations: Some(Arc::new(RevokedOperators::new(node.clone()))),
        },
        limits: API_LIMITS,
        refused: Some(node.inner.metrics.connections_refused.clone()),
        shutdown: draining.clone(),
    };
    Ok(grpc_listener::accept(listener, config))
}

/// Connections of the join listener, without client certificates.
pub(super) fn accept_join(
    node: &Node,
    listener: TcpListener,
    draining: &CancellationToken,
) -> Result<Incoming, TlsConfigError> {
    let config = ListenerConfig {
        name: "join",
        tls: node.inner.credentials.server_config_without_client_cert(ALPN)?,
        client_auth: ClientAuth::Anonymous { lifetime: JOIN_CONNECTION_LIFETIME },
        limits: JOIN_LIMITS,
        refused: Some(node.inner.metrics.connections_refused.clone()),
        shutdown: draining.clone(),
    };
    Ok(grpc_listener::accept(listener, config))
}
