//! The agent's listeners for gRPC and their limits: with client certificates (discovery) or without (the CA).

use std::sync::Arc;
use std::time::Duration;

use grpc_listener::{ClientAuth, ConnectionLimits, Incoming, ListenerConfig};
use identity::{Credentials, HandshakeLimits};
use tokio::net::TcpListener;
use tokio_rustls::rustls::ServerConfig;
use tokio_util::sync::CancellationToken;

const MAX_CONNECTIONS: usize = 4096;
/// Clients with certificates share all connections. One source that stalls handshakes leaves three quarters to others.
const DISCOVERY_LIMITS: ConnectionLimits = ConnectionLimits {
    total: MAX_CONNECTIONS,
    per_source: MAX_CONNECTIONS,
    handshakes: HandshakeLimits { cpu_slots: 128, pending: 2048, per_source: 512 },
};
const CA_LIMITS: ConnectionLimits = ConnectionLimits { per_source: 512, ..DISCOVERY_LIMITS };
/// A connection to the CA is for one request.
const CA_CONNECTION_LIFETIME: Duration = Duration::from_secs(30);

/// Accepts connections of authenticated clients, each closed when the client's identity expires.
pub fn accept_mtls(
    listener: TcpListener,
    tls: Arc<ServerConfig>,
    credentials: Credentials,
    shutdown: CancellationToken,
) -> Incoming {
    let client_auth =
        ClientAuth::Certificate { credentials, untrusted_grace_period: Duration::ZERO, revocations: None };
    let limits = DISCOVERY_LIMITS;
    let config = ListenerConfig { name: "discovery", tls, client_auth, limits, refused: None, shutdown };
    grpc_listener::accept(listener, config)
}

/// Accepts connections without client certificates, each closed after 30 s.
pub fn accept_anonymous(listener: TcpListener, tls: Arc<ServerConfig>, shutdown: CancellationToken) -> Incoming {
    let client_auth = ClientAuth::Anonymous { lifetime: CA_CONNECTION_LIFETIME };
    let config = ListenerConfig { name: "ca", tls, client_auth, limits: CA_LIMITS, refused: None, shutdown };
    grpc_listener::accept(listener, config)
}
