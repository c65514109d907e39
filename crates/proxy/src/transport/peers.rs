//! Mesh peers on a port that serves all ports: one handshake, one authenticated identity, one HTTP/2 connection of
//! requests and flows.
//!
//! An edge gateway handles them by its [`PeerHandler`].

use std::sync::Arc;

use http::{Method, Request, Response};
use identity::{Credentials, PeerIdentity, PeerPolicy};
use mesh::transport::Framing;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;

use crate::hbone::{self, Incoming, Settings};
use crate::http::body::{Body, chain};
use crate::http::h2body;
use crate::http::timing::report_duration;
use crate::http2::STREAM_WINDOW;
use crate::io::batch::ReadAhead;
use crate::io::listen::{AcceptedConnection, Lifecycle, ListenerLimits, run_in_cpu_slot};
use crate::io::stream::BoxFuture;
use crate::overload::{Cost, Share, Source};
use crate::transport::migration::{Movable, MovableConnections, MoveKey, Opening, SERVER_ALPN, read_opening};
use crate::transport::pool::expiry::END_GRACE;
use crate::transport::renewal::{self, Renewing};

/// Handles what peers send.
pub trait PeerHandler: Send + Sync + 'static {
    /// A request, still with the mesh's internal headers.
    fn request(
        self: Arc<Self>,
        request: Request<Body>,
        share: Share,
        peer: Arc<PeerIdentity>,
    ) -> BoxFuture<'static, Response<Body>>;
    /// A flow, to be accepted or rejected.
    fn flow(self: Arc<Self>, incoming: Incoming, peer: Arc<PeerIdentity>) -> BoxFuture<'static, ()>;
    /// The connections of the whole port that can move to other gateways.
    fn movable(&self) -> &MovableConnections;
}

/// Terminates mTLS and serves the peer until it closes, until its last certificate expires, or, after draining, until
/// all requests in flight have ended.
pub async fn serve<P: PeerHandler>(
    AcceptedConnection { stream, share, .. }: AcceptedConnection,
    credentials: &Credentials,
    (limits, handshakes): (&ListenerLimits, &Semaphore),
    life: &Lifecycle,
    handler: Arc<P>,
) {
    let stream = Box::new(ReadAhead::new(stream.between_proxies()));
    let (io, handle) = match read_opening(stream, limits.handshake_timeout).await {
        Some(Opening::Connection(flow, _)) => Movable::new(flow, Framing::Tls),
        Some(Opening::Move(flow, claim)) => return handler.movable().accept(flow, &claim, &life.shares, &share).await,
        None => return telemetry::record_shed_connection(limits.listener, "handshake"),
    };
    let handshake = async {
        let config = credentials.server_config(PeerPolicy::AnyKnown, SERVER_ALPN);
        let config = config.inspect_err(|error| tracing::error!(error = chain(error), "no TLS config")).ok()?;
        let accepted = renewal::accept_tls(credentials, config, io, limits.handshake_timeout).await;
        let refused = |error: &identity::TlsError| {
            tracing::info!(error = chain(error), "rejected a peer connection");
            telemetry::record_shed_connection(limits.listener, "handshake");
        };
        accepted.inspect_err(refused).ok()
    };
    let Some(Some((stream, peer))) = run_in_cpu_slot(handshakes, handshake).await else { return };
    if !limits.admit(&life.shares, &share, Source::ProxyOf(peer.id.clone()), Cost::PEER_CONNECTION) {
        return;
    }
    let key = MoveKey::of(stream.tls().get_ref().1);
    let _registration = key.map(|key| handler.movable().register(key, peer.id.clone(), handle));
    let peer = Arc::new(peer);
    let drain = life.draining.child_token();
    let serving = serve_streams(stream, limits, drain.clone(), peer.clone(), handler);
    tokio::pin!(serving);
    tokio::select! {
        () = serving.as_mut() => {}
        reason = credentials.wait_for_expiry(&peer) => {
            tracing::info!(peer = %peer.id, ?reason, "closing a peer connection");
            // GOAWAY, a grace period for requests in flight, then close.
            drain.cancel();
            let _ = tokio::time::timeout(reason.grace_period(END_GRACE), serving).await;
        }
    }
}

async fn serve_streams<T, P>(
    stream: Renewing<T>,
    limits: &ListenerLimits,
    drain: CancellationToken,
    peer: Arc<PeerIdentity>,
    handler: Arc<P>,
) where
    T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    P: PeerHandler,
{
    let settings = Settings {
        max_concurrent_streams: limits.max_concurrent_streams,
        stream_window: STREAM_WINDOW,
        round_trip: stream.round_trip(),
        max_header_list: crate::http::head_size::SHARED_HEADER_LIST,
        listener: limits.listener,
        ..Settings::default()
    };
    let proven = peer.clone();
    let served =
        hbone::serve(stream, &settings, drain, move |incoming| handle(incoming, handler.clone(), proven.clone()));
    if let Err(error) = served.await {
        tracing::debug!(peer = %peer.id, error = chain(&error), "a peer does not speak HTTP/2");
    }
}

async fn handle<P: PeerHandler>(incoming: Incoming, handler: Arc<P>, peer: Arc<PeerIdentity>) {
    if incoming.request.method() == Method::CONNECT {
        return handler.flow(incoming, peer).await;
    }
    h2body::serve(incoming, |request, share| report_duration(request, |request| handler.request(request, share, peer)))
        .await;
}
