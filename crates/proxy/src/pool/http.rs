//! One HTTP/2 connection for requests to a peer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use http::{Request, Response};
use hyper::body::Incoming;
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use identity::{Credentials, EndReason, ExpiringStream, PeerIdentity};
use mesh::model::Http2KeepAlive;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

pub use super::expiry::END_GRACE;
use super::gateways::TunnelLease;
use super::meter::Meter;
use super::{Policy, Pooled};
use crate::access::GatewayPath;
use crate::body::{Body, chain};
use crate::error::UpstreamError;
use crate::hbone::{WAN_RESPONSES_WINDOW, WAN_STREAM_WINDOW};
use crate::serve::STREAM_WINDOW;

/// An HTTP/2 client connection.
pub struct HttpConnection {
    requests: http2::SendRequest<Body>,
    /// The peer's authenticated identity; `None` in plain text.
    pub peer: Option<PeerIdentity>,
    /// The path to another cluster.
    pub via: Option<GatewayPath>,
    /// The pod at the other end, when it is known.
    pub endpoint: String,
    /// The underlying flow, through a local gateway.
    hold: Option<Arc<TunnelLease>>,
    /// Counts its bytes on high-latency paths.
    meter: Option<Meter>,
    shared: Arc<HttpConnectionState>,
}

struct HttpConnectionState {
    /// Accepts nothing new.
    retired: AtomicBool,
    lost: Arc<CancellationToken>,
}

impl Pooled for HttpConnection {
    fn is_usable(&self) -> bool {
        // A gateway that drains finishes its flows, but they have to end soon.
        self.hold.as_ref().is_none_or(|hold| hold.is_usable())
            && !self.shared.retired.load(Ordering::Acquire)
            && !self.shared.lost.is_cancelled()
            && !self.requests.is_closed()
    }

    fn is_light(&self) -> bool {
        self.meter.as_ref().is_none_or(Meter::is_light)
    }
}

/// The parts of a new connection.
pub struct ConnectionParts<T> {
    /// The stream, with TLS if it is to have any.
    pub io: T,
    /// The peer's identity.
    pub peer: Option<PeerIdentity>,
    /// The path to another cluster.
    pub via: Option<GatewayPath>,
    /// The pod, when it is known.
    pub endpoint: String,
    /// Cancelled when the path below goes down: the connection then accepts nothing new, and requests without a response are
    /// better sent elsewhere.
    pub lost: Arc<CancellationToken>,
    /// Kept as long as the connection.
    pub hold: Option<TunnelLease>,
    /// Ping the peer; not across clusters unless a policy says so: flows outlive short outages there, and the gateways watch
    /// the path.
    pub pings: Option<Pings>,
    /// Counts the bytes of `io`, if set.
    pub(crate) meter: Option<Meter>,
}

impl<T> From<T> for ConnectionParts<T> {
    /// A stream without metadata, and without pings.
    fn from(io: T) -> Self {
        Self {
            io,
            peer: None,
            via: None,
            endpoint: String::new(),
            lost: Arc::default(),
            hold: None,
            pings: None,
            meter: None,
        }
    }
}

/// How a peer is pinged.
#[derive(Debug, Clone, Copy)]
pub struct Pings {
    /// Time between pings.
    pub interval: Duration,
    /// The connection is dead when a response takes longer.
    pub timeout: Duration,
}

impl Pings {
    /// To sidecars in the local cluster.
    pub const SIDECAR: Self = Self { interval: Duration::from_secs(15), timeout: Duration::from_secs(10) };
}

impl From<Http2KeepAlive> for Pings {
    fn from(policy: Http2KeepAlive) -> Self {
        Self { interval: policy.interval, timeout: policy.timeout }
    }
}

/// What may wait on one connection for clients that read slowly: the windows of all streams that share it, or a few slow
/// readers would stall the responses of all the others.
const WINDOW: u32 = STREAM_WINDOW * Policy::SHARED.soft_max_streams as u32;

impl HttpConnection {
    /// Starts HTTP/2 and a task that drives it. The connection ends when the peer's identity expires.
    pub async fn handshake<T>(parts: ConnectionParts<T>, credentials: &Credentials) -> Result<Self, UpstreamError>
    where
        T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let (stream_window, connection_window) = match parts.via {
            Some(_) => (WAN_STREAM_WINDOW, WAN_RESPONSES_WINDOW),
            None => (STREAM_WINDOW, WINDOW),
        };
        let mut builder = http2::Builder::new(TokioExecutor::new());
        builder
            .timer(TokioTimer::new())
            .initial_stream_window_size(stream_window)
            .initial_connection_window_size(connection_window)
            .max_header_list_size(64 * 1024);
        if let Some(Pings { interval, timeout }) = parts.pings {
            // Idle connections are pinged too, so that a dead one is found before the next request.
            builder.keep_alive_interval(interval).keep_alive_timeout(timeout).keep_alive_while_idle(true);
        }
        let shared = Arc::new(HttpConnectionState { retired: AtomicBool::new(false), lost: parts.lost });
        // hyper reads and writes in a task of its own, which outlives `connection` while a request is open.
        let io =
            ExpiringStream::new(parts.io, until_untrusted(parts.peer.clone(), credentials.clone(), shared.clone()));
        let handshake = builder.handshake(TokioIo::new(io)).await;
        let (requests, connection) = handshake
            .map_err(|error| UpstreamError::connect(format!("the HTTP/2 handshake failed: {}", chain(&error))))?;
        let (state, peer, credentials) = (shared.clone(), parts.peer.clone(), credentials.clone());
        let hold = parts.hold.map(Arc::new);
        let held = hold.clone();
        tokio::spawn(async move {
            drive(connection, peer, credentials, &state).await;
            drop(held);
            state.retired.store(true, Ordering::Release);
        });
        let ConnectionParts { peer, via, endpoint, meter, .. } = parts;
        Ok(Self { requests, peer, via, endpoint, hold, meter, shared })
    }

    /// Sends one request and waits for the head of its response.
    pub async fn send(&self, request: Request<Body>, peer: &str) -> Result<Response<Incoming>, UpstreamError> {
        let mut requests = self.requests.clone();
        requests.try_send_request(request).await.map_err(|mut error| {
            let unsent = error.take_message().is_some();
            UpstreamError::from_hyper(error.error(), unsent, peer)
        })
    }

    /// Resolves when the path below goes down.
    pub async fn lost(&self) {
        self.shared.lost.cancelled().await;
    }
}

/// Retires the connection when its peer's identity ends, and resolves when requests in flight have had their moment.
async fn until_untrusted(
    peer: Option<PeerIdentity>,
    credentials: Credentials,
    shared: Arc<HttpConnectionState>,
) -> EndReason {
    let Some(peer) = peer else { return std::future::pending().await };
    // Every read and write polls this, and a task is cheaper to poll than its timers.
    let watching = AbortOnDropHandle::new(tokio::spawn(async move {
        let reason = credentials.wait_for_expiry(&peer).await;
        shared.retired.store(true, Ordering::Release);
        tracing::info!(?reason, peer = %peer.id, "connection to a peer must end");
        tokio::time::sleep(reason.grace_period(END_GRACE)).await;
        reason
    }));
    // The task is lost only with the runtime.
    watching.await.unwrap_or(EndReason::CertificateExpired)
}

async fn drive<F>(connection: F, peer: Option<PeerIdentity>, credentials: Credentials, shared: &HttpConnectionState)
where
    F: Future<Output = hyper::Result<()>>,
{
    tokio::pin!(connection);
    let retire = async {
        match &peer {
            Some(peer) => credentials.wait_for_max_age(peer).await,
            None => std::future::pending().await,
        }
        shared.retired.store(true, Ordering::Release);
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = retire => {}
        result = connection.as_mut() => {
            if let Err(error) = result {
                tracing::debug!(error = chain(&error), "connection to a peer failed");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn an_idle_connection_to_a_peer_that_vanished_is_not_used_again() {
        let (io, _silent) = tokio::io::duplex(4096);
        let parts = ConnectionParts { pings: Some(Pings::SIDECAR), ..ConnectionParts::from(io) };
        let credentials = Credentials::anonymous(identity::TrustBundles::new());
        let connection = HttpConnection::handshake(parts, &credentials).await.unwrap();
        tokio::time::sleep(Pings::SIDECAR.interval).await;
        assert!(connection.is_usable());
        tokio::time::sleep(Pings::SIDECAR.timeout * 2).await;
        assert!(!connection.is_usable());
    }
}
