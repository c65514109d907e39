//! A pooled HTTP/2 connection: to a sidecar in any cluster, a local gateway, or a server without a sidecar.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Waker};
use std::time::{Duration, Instant};

use http::{Request, Response};
use identity::{Credentials, PeerIdentity};
use mesh::timers::HANDSHAKE_TIMEOUT;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::Pooled;
use super::expiry::end_with_identity;
use super::tunnel_lease::TunnelHold;
use crate::error::UpstreamError;
use crate::http::body::{Body, chain};
use crate::http::h2body;
use crate::http::head_size::SHARED_HEADER_LIST;
use crate::http2::{H2Client, Pings, STREAM_WINDOW, Settings};
use crate::io::stream::Io;
use crate::per_view::PerView;
use crate::records::access::{GatewayPath, Server};
use crate::udp::side_channel::DatagramChannel;

/// It carries either requests or flows.
pub struct PeerConnection {
    /// Opens flows.
    pub client: H2Client,
    /// Held while a stream waits for the peer's limit. h2 would send the heads of all that wait, also of cancelled requests.
    opening: Arc<tokio::sync::Mutex<()>>,
    /// The peer's authenticated identity; `None` in plain text.
    pub peer: Option<PeerIdentity>,
    /// The path to another cluster.
    pub via: Option<Arc<GatewayPath>>,
    /// The address under which the local cluster sees this proxy: the source of the connection, or of its connection to a gateway.
    pub(crate) own_address: Option<IpAddr>,
    /// The pod at the other end, when it is known.
    pub endpoint: String,
    /// What records say about the server, as a member of this service.
    pub(crate) server: PerView<Option<mesh::model::ServiceName>, Arc<Server>>,
    /// Whether the peer has answered a request that introduced this proxy's workload.
    introduced: AtomicBool,
    /// When the peer last accepted a flow, or the connection itself.
    answered_at: Mutex<Instant>,
    /// How long the handshake took.
    round_trip: Duration,
    /// The underlying flow, through a local gateway.
    pub(super) hold: Option<Arc<TunnelHold>>,
    /// Judges the hops of that flow.
    pub(super) has_better_route: Option<HasBetterRoute>,
    /// Cancelled when the path between the gateways goes down, and for a UDP port also when the connection stalls.
    pub(crate) path_down: Arc<CancellationToken>,
    /// Cancelled with `path_down`, and when a proxy is silent.
    lost: CancellationToken,
    /// The server gives the side channel to the first UDP flow that it gets, so that flow keeps the lock until it is open.
    pub(crate) datagrams: Option<Box<tokio::sync::Mutex<Option<DatagramChannel>>>>,
}

/// Whether a connection is in doubt, and a new one could take a sound route.
type HasBetterRoute = Box<dyn Fn(&H2Client) -> bool + Send + Sync>;

impl Pooled for PeerConnection {
    fn is_usable(&self) -> bool {
        // A gateway that drains finishes its flows, but they have to end soon.
        self.hold.as_ref().is_none_or(|hold| hold.is_usable()) && !self.lost.is_cancelled() && self.client.is_usable()
    }

    fn is_set_aside(&self) -> bool {
        self.has_better_route.as_ref().is_some_and(|has_better| has_better(&self.client))
    }

    fn has_room(&self, leased: usize) -> bool {
        self.client.has_room(leased)
    }

    fn pod(&self) -> &str {
        &self.endpoint
    }

    fn is_light(&self) -> bool {
        self.client.state.meter.is_light()
    }

    fn carried_bulk_at(&self) -> Option<Instant> {
        self.client.state.meter.carried_bulk_at()
    }

    fn usable_until(&self) -> Option<Instant> {
        self.hold.as_ref()?.usable_until()
    }

    fn set_pings(&self, pings: Option<Pings>) {
        self.client.state.liveness.set_pings(pings);
    }
}

impl PeerConnection {
    /// The settings of a connection for requests.
    pub(crate) fn request_settings(pings: Option<Pings>) -> Settings {
        Settings { pings, stream_window: STREAM_WINDOW, max_header_list: SHARED_HEADER_LIST, ..Settings::default() }
    }

    pub(super) async fn handshake(io: impl Io, settings: &Settings) -> Result<Self, UpstreamError> {
        Ok(Self {
            client: H2Client::handshake(io, settings).await.map_err(|error| UpstreamError::connect(chain(&error)))?,
            opening: Arc::default(),
            peer: None,
            via: None,
            own_address: None,
            endpoint: String::new(),
            server: PerView::default(),
            introduced: AtomicBool::new(false),
            answered_at: Mutex::new(Instant::now()),
            round_trip: settings.round_trip,
            hold: None,
            has_better_route: None,
            path_down: Arc::default(),
            lost: CancellationToken::new(),
            datagrams: None,
        })
    }

    /// Starts HTTP/2 with a server that has no sidecar, and waits for its settings, which may allow few streams.
    pub(super) async fn unmeshed(io: impl Io, pings: Option<Pings>) -> Result<Self, UpstreamError> {
        let settings = Settings { linger: Duration::ZERO, ..Self::request_settings(pings) };
        let connection = Self::handshake(io, &settings).await?;
        let state = &connection.client.state;
        let settled = state.ended.run_until_cancelled(state.has_settings.cancelled());
        let _ = tokio::time::timeout(HANDSHAKE_TIMEOUT, settled).await;
        Ok(connection)
    }

    /// Follows the identity and the silence of a proxy, and keeps the tunnel below until the connection has ended.
    pub(super) fn authenticated(mut self, credentials: Credentials, peer: PeerIdentity) -> Self {
        self.lost = self.path_down.child_token();
        self.peer = Some(peer.clone());
        let state = Arc::clone(&self.client.state);
        let lost = self.lost.clone();
        let tunnel = self.hold.clone();
        telemetry::spawn(async move {
            let silent = async {
                state.liveness.silent().await;
                lost.cancel();
            };
            let expired = end_with_identity(&state, &credentials, &peer);
            state.ended.run_until_cancelled(async { tokio::join!(silent, expired) }).await;
            drop(tunnel);
        });
        self
    }

    /// Sends one request and waits for the head of its response. Errors name the server as `peer`.
    pub async fn send(
        &self,
        request: Request<Body>,
        peer: &(dyn std::fmt::Display + Sync),
    ) -> Result<Response<Body>, UpstreamError> {
        let failed = |error, unsent| {
            let mut error = UpstreamError::from_h2(&error, unsent, peer);
            if let Some(reason) = self.client.state.abort_reason() {
                error.message = format!("{peer} failed: {reason}");
            }
            error
        };
        self.client.state.begin_request();
        let turn = Arc::clone(&self.opening).lock_owned().await;
        let mut requests = self.client.requests.clone();
        let response =
            h2body::open(&mut requests, request, &self.client.state.meter).map_err(|error| failed(error, true))?;
        if requests.poll_ready(&mut Context::from_waker(Waker::noop())).is_pending() {
            // The task keeps the turn if this request is cancelled. The response reports a failure.
            let _opened = tokio::spawn(async move { drop((requests.ready().await, turn)) }).await;
        } else {
            drop((requests, turn));
        }
        response.await.inspect(|_| self.client.state.unanswered.count_response()).map_err(|error| failed(error, false))
    }

    pub(crate) fn is_introduced(&self) -> bool {
        self.introduced.load(Ordering::Relaxed)
    }

    pub(crate) fn set_introduced(&self) {
        self.introduced.store(true, Ordering::Relaxed);
    }

    pub(crate) fn note_accepted_flow(&self) {
        *self.answered_at.lock() = Instant::now();
    }

    /// Whether the peer has answered the handshake or accepted a flow within the last round trip.
    pub(crate) fn has_just_answered(&self) -> bool {
        self.answered_at.lock().elapsed() < self.round_trip
    }

    /// Whether a peer in another cluster has been silent.
    pub(crate) fn has_stalled(&self) -> bool {
        self.via.is_some() && self.client.state.liveness.was_silent()
    }

    /// Resolves when the path below goes down, or the peer is silent.
    pub async fn lost(&self) {
        self.lost.cancelled().await;
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use http_body_util::BodyExt;
    use tokio::io::{AsyncWriteExt, DuplexStream};

    use super::*;
    use crate::http::body;
    use crate::http2;

    async fn connect(pings: Option<Pings>) -> (PeerConnection, DuplexStream) {
        let (io, server) = tokio::io::duplex(4096);
        (PeerConnection::unmeshed(io, pings).await.unwrap(), server)
    }

    fn post(path: &str) -> Request<Body> {
        Request::post(format!("http://a{path}")).body(body::full("x")).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn an_idle_connection_to_a_peer_that_vanished_is_not_used_again() {
        let (connection, _silent) = connect(Some(Pings::REQUESTS)).await;
        tokio::time::sleep(Pings::REQUESTS.idle).await;
        assert!(connection.is_usable());
        tokio::time::sleep(Pings::REQUESTS.silent_after * 2).await;
        assert!(!connection.is_usable());
    }

    #[tokio::test(start_paused = true)]
    async fn a_request_outlasts_a_short_silence_but_not_a_long_one() {
        let (connection, _silent) = connect(Some(Pings::REQUESTS)).await;
        let begun = tokio::time::Instant::now();
        let lost = async {
            connection.client.silent().await;
            begun.elapsed().as_secs()
        };
        let (sent, lost_after) = tokio::join!(connection.send(post("/"), &"a"), lost);
        assert_eq!(sent.unwrap_err().message, "a failed: the peer does not answer pings");
        assert_eq!((lost_after, begun.elapsed().as_secs()), (20, 130));
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_is_retired_before_its_cancellations_look_like_a_flood() {
        let (connection, _stopped) = connect(None).await;
        let mut cancelled = 0;
        while connection.is_usable() {
            drop(tokio::time::timeout(Duration::ZERO, connection.send(post("/"), &"a")).await);
            cancelled += 1;
            assert!(cancelled + http2::STREAMS_MAX <= http2::PENDING_RESETS_MAX);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_peer_whose_bytes_arrive_is_alive_without_an_answer_to_a_ping() {
        const EMPTY_SETTINGS: [u8; 9] = [0, 0, 0, 4, 0, 0, 0, 0, 0];
        let (connection, mut server) = connect(Some(Pings::REQUESTS)).await;
        tokio::time::sleep(Pings::REQUESTS.idle).await;
        for _ in 0..20 {
            tokio::time::sleep(Pings::REQUESTS.silent_after / 3).await;
            server.write_all(&EMPTY_SETTINGS).await.unwrap();
        }
        assert!(connection.is_usable());
    }

    #[tokio::test(start_paused = true)]
    async fn a_reset_without_an_error_breaks_a_response_unless_it_was_complete() {
        for is_complete in [false, true] {
            let (connection, server) = connect(None).await;
            telemetry::spawn(async move {
                let mut server = h2::server::handshake(server).await.unwrap();
                let (_request, mut respond) = server.accept().await.unwrap().unwrap();
                let mut stream = respond.send_response(Response::new(()), false).unwrap();
                stream.send_data("part".into(), is_complete).unwrap();
                let _written = tokio::time::timeout(Duration::from_secs(1), server.accept()).await;
                stream.send_reset(h2::Reason::NO_ERROR);
                server.accept().await;
            });
            let endless = body::full("x").with_trailers(std::future::pending()).boxed_unsync();
            let response = connection.send(post("/").map(|_| endless), &"a").await.unwrap();
            tokio::time::sleep(Duration::from_secs(2)).await;
            assert_eq!(response.into_body().collect().await.is_ok(), is_complete);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn requests_that_are_cancelled_while_they_wait_for_a_stream_are_not_sent_later() {
        let (connection, server) = connect(None).await;
        let server = telemetry::spawn(async move {
            let mut server =
                h2::server::Builder::new().max_concurrent_streams(1).handshake::<_, Bytes>(server).await.unwrap();
            let mut paths = Vec::new();
            while let Some(Ok((request, mut respond))) = server.accept().await {
                paths.push(request.uri().path().to_owned());
                telemetry::spawn(async move {
                    let _read = request.into_body().data().await;
                    tokio::time::sleep(Duration::from_secs(100)).await;
                    respond.send_response(Response::new(()), true)
                });
            }
            paths
        });
        tokio::time::sleep(Duration::from_secs(1)).await;
        let others = async {
            for _ in 0..10 {
                tokio::time::timeout(Duration::from_secs(1), connection.send(post("/cancelled"), &"a"))
                    .await
                    .unwrap_err();
            }
            connection.send(post("/last"), &"a").await
        };
        let (first, last) = tokio::join!(biased; connection.send(post("/first"), &"a"), others);
        drop((first.unwrap(), last.unwrap()));
        drop(connection);
        let paths = server.await.unwrap();
        assert!(paths.len() <= 3 && paths.ends_with(&["/last".to_owned()]), "{paths:?}");
    }
}
