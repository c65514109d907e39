//! Accepts TLS connections for a gRPC server of the control plane.
//!
//! What it is: [`accept`], whose stream tonic serves. It limits connections and handshakes, in total and per source, and
//! ends a connection when its client's identity expires. Requests have the [`ClientIdentity`] as an extension.
//!
//! What it is not: it authorizes nobody. That is for the services, or the `PeerPolicy` of the TLS configuration.

mod connection;

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use identity::{
    Credentials, EndReason, ExpiringStream, HandshakeLimiter, HandshakeLimits, HandshakePermit, PeerIdentity, TlsError,
};
use mesh::request::SourceConnectionCap;
use prometheus_client::metrics::counter::Counter;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc};
use tokio_rustls::rustls::ServerConfig;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;

pub use connection::{ClientIdentity, Connection};
use connection::{ConnectionPermit, TlsConnection};

const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause after `accept` failed, which without free file descriptors happens repeatedly.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Accepted connections, for tonic's `serve_with_incoming`. It ends when the listener has stopped and no handshake is in
/// progress.
pub type Incoming = ReceiverStream<io::Result<Connection>>;

/// The settings of one listener.
#[derive(Debug, Clone)]
pub struct ListenerConfig {
    /// Its name in the metric `isthmus_listener_shed_total`.
    pub name: &'static str,
    /// The TLS configuration. It must require client certificates exactly if `client_auth` does.
    pub tls: Arc<ServerConfig>,
    /// Whether clients have certificates, and so how long their connections may last.
    pub client_auth: ClientAuth,
    /// How much it accepts at one time.
    pub limits: ConnectionLimits,
    /// Counts refused connections: beyond the limits, or with a failed handshake. `isthmus_listener_shed_total` does so anyway.
    pub refused: Option<Counter>,
    /// Stops accepting. Open connections stay.
    pub shutdown: CancellationToken,
}

/// How clients authenticate.
#[derive(Debug, Clone)]
pub enum ClientAuth {
    /// Clients present a certificate. The connection is closed when the certificate expires.
    Certificate {
        /// Their trust bundles decide how long a client is trusted.
        credentials: Credentials,
        /// How long a connection is kept after the bundles stopped validating its client.
        untrusted_grace_period: Duration,
        /// For certificates that can be revoked without a change of the bundles.
        revocations: Option<Arc<dyn Revocations>>,
    },
    /// Clients are not authenticated by TLS.
    Anonymous {
        /// The maximum age of a connection, or unauthenticated clients could use up all of them.
        lifetime: Duration,
    },
}

/// Knows which clients have lost their access.
pub trait Revocations: std::fmt::Debug + Send + Sync {
    /// Resolves when the client's connection must be closed.
    fn until_revoked(self: Arc<Self>, client: Arc<PeerIdentity>) -> Pin<Box<dyn Future<Output = ()> + Send>>;
}

/// Bounds on the connections of one listener. Those beyond are closed at once.
#[derive(Debug, Clone, Copy)]
pub struct ConnectionLimits {
    /// Open connections, including those in their handshake.
    pub total: usize,
    /// Open connections from one source address (for IPv6, from one /64).
    pub per_source: usize,
    /// Handshakes in progress.
    pub handshakes: HandshakeLimits,
}

/// Accepts connections until the shutdown, or until the returned stream is dropped. Needs a tokio runtime around it.
pub fn accept(listener: TcpListener, config: ListenerConfig) -> Incoming {
    let (accepted, incoming) = mpsc::channel(16);
    telemetry::spawn(async move {
        let shutdown = config.shutdown.clone();
        tokio::select! {
            () = shutdown.cancelled() => {}
            () = accepted.closed() => {}
            () = accept_all(listener, Arc::new(config), &accepted) => {}
        }
    });
    ReceiverStream::new(incoming)
}

async fn accept_all(
    listener: TcpListener,
    config: Arc<ListenerConfig>,
    accepted: &mpsc::Sender<io::Result<Connection>>,
) {
    let admission = Admission::new(config.limits);
    loop {
        let (tcp, client) = match listener.accept().await {
            Ok(connection) => connection,
            Err(error) => {
                telemetry::warn_accept_failed(config.name, &error);
                tokio::time::sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        let (permit, handshake) = match admission.try_admit(client) {
            Ok(permits) => permits,
            Err(reason) => {
                config.record_refused(reason);
                tracing::debug!(
                    listener = config.name,
                    %client,
                    reason,
                    "closed a connection that exceeds the connection limits"
                );
                continue;
            }
        };
        let (config, accepted) = (Arc::clone(&config), accepted.clone());
        telemetry::spawn(async move {
            match handshake.run(config.handshake(tcp)).await {
                Some(Ok((stream, client))) => {
                    // An error means that the server is gone, and the connection with it.
                    let _ = accepted.send(Ok(Connection::new(stream, client, permit))).await;
                }
                Some(Err(error)) => {
                    config.record_refused("handshake");
                    let error = &error as &dyn std::error::Error;
                    tracing::info!(listener = config.name, %client, error, "a TLS handshake failed");
                }
                None => {}
            }
        });
    }
}

/// The connections and handshakes of one listener, counted.
struct Admission {
    limits: ConnectionLimits,
    connections: Arc<Semaphore>,
    sources: SourceConnectionCap,
    handshakes: HandshakeLimiter,
}

impl Admission {
    fn new(limits: ConnectionLimits) -> Self {
        let connections = Arc::new(Semaphore::new(limits.total));
        let handshakes = HandshakeLimiter::new(limits.handshakes);
        Self { limits, connections, sources: SourceConnectionCap::default(), handshakes }
    }

    /// Admits one more connection; the error is a reason of [`telemetry::record_shed_connection`].
    fn try_admit(&self, client: SocketAddr) -> Result<(ConnectionPermit, HandshakePermit), &'static str> {
        let of_source = self.sources.try_acquire(client.ip(), self.limits.per_source).ok_or("per-source")?;
        let of_listener = Arc::clone(&self.connections).try_acquire_owned().map_err(|_| "connections")?;
        Ok(((of_listener, of_source), self.handshakes.try_acquire(client.ip())?))
    }
}

impl ListenerConfig {
    fn record_refused(&self, reason: &'static str) {
        if let Some(refused) = &self.refused {
            refused.inc();
        }
        telemetry::record_shed_connection(self.name, reason);
    }

    async fn handshake(&self, tcp: TcpStream) -> Result<(TlsConnection, ClientIdentity), TlsError> {
        // Small messages are sent at once; a socket that rejects the option still works.
        let _ = tcp.set_nodelay(true);
        let tls = Arc::clone(&self.tls);
        match &self.client_auth {
            ClientAuth::Certificate { credentials, untrusted_grace_period, revocations } => {
                let (stream, peer) = identity::accept_tls(tls, tcp, HANDSHAKE_TIMEOUT).await?;
                let peer = Arc::new(peer);
                let expiry =
                    wait_for_end(credentials.clone(), Arc::clone(&peer), *untrusted_grace_period, revocations.clone());
                Ok((ExpiringStream::new(stream, expiry), ClientIdentity(Some(peer))))
            }
            ClientAuth::Anonymous { lifetime } => {
                let stream = identity::accept_tls_without_client_cert(tls, tcp, HANDSHAKE_TIMEOUT).await?;
                Ok((ExpiringStream::with_lifetime(stream, *lifetime), ClientIdentity(None)))
            }
        }
    }
}

/// Resolves when the connection of a client with a certificate must end.
async fn wait_for_end(
    credentials: Credentials,
    peer: Arc<PeerIdentity>,
    untrusted_grace_period: Duration,
    revocations: Option<Arc<dyn Revocations>>,
) -> EndReason {
    let revoked = revocations.map(|it| it.until_revoked(Arc::clone(&peer)));
    let reason = tokio::select! {
        reason = credentials.wait_for_expiry(&peer) => reason,
        () = revoked.unwrap_or_else(|| Box::pin(std::future::pending())) => EndReason::CredentialRevoked,
    };
    if matches!(reason, EndReason::NotTrusted(_)) {
        tokio::time::sleep(untrusted_grace_period).await;
    }
    tracing::info!(%reason, peer = %peer.id, "closing a connection");
    reason
}

#[cfg(test)]
mod tests;
