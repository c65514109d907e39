//! One HTTP/2 connection for requests to a peer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Waker};
use std::time::Duration;

use http::{Request, Response};
use identity::{Credentials, PeerIdentity};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_util::sync::CancellationToken;

use super::Pooled;
pub use super::expiry::END_GRACE;
use super::expiry::end_with_identity;
use super::gateways::TunnelHold;
use crate::error::UpstreamError;
use crate::http::body::{Body, chain};
use crate::http::h2body;
use crate::http::head_size::SHARED_HEADER_LIST;
use crate::http2::{Client, ClientState, IsRemoved, Pings, STREAM_WINDOW, Settings, Watchdog};
use crate::per_view::PerView;
use crate::records::access::{GatewayPath, Server};

/// An HTTP/2 client connection.
pub struct HttpConnection {
    client: Client,
    /// Held while a stream waits for the peer's limit. h2 would send the heads of all that wait, also of cancelled requests.
    opening: Arc<tokio::sync::Mutex<()>>,
    /// The peer's authenticated identity; `None` in plain text.
    pub peer: Option<PeerIdentity>,
    /// The path to another cluster.
    pub via: Option<GatewayPath>,
    /// The pod at the other end, when it is known.
    pub endpoint: String,
    /// What records say about the server, as a member of this service.
    pub(crate) server: PerView<Option<mesh::model::ServiceName>, Arc<Server>>,
    /// Whether the peer has answered a request that introduced this proxy's workload.
    introduced: AtomicBool,
    /// The underlying flow, through a local gateway.
    hold: Option<Arc<TunnelHold>>,
    lost: Arc<CancellationToken>,
}

impl Pooled for HttpConnection {
    fn is_usable(&self) -> bool {
        // A gateway that drains finishes its flows, but they have to end soon.
        self.hold.as_ref().is_none_or(|hold| hold.is_usable()) && !self.lost.is_cancelled() && self.client.is_usable()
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
    /// Cancelled when the path below goes down, or the peer is silent: the connection then accepts nothing new, and requests without a response are
    /// better sent elsewhere.
    pub lost: Arc<CancellationToken>,
    /// Kept as long as the connection.
    pub hold: Option<TunnelHold>,
    /// Ping the peer; not across clusters unless a policy says so: flows outlive short outages there, and the gateways watch
    /// the path.
    pub pings: Option<Pings>,
    /// Whether discovery has removed the peer.
    pub is_removed: IsRemoved,
    /// The round trip to a proxy; zero for any other peer.
    pub round_trip: Duration,
    /// Bytes per second that the link from another cluster carries, if that is known.
    pub link_rate: Option<u64>,
    /// Set for a connection to another cluster.
    pub watchdog: Option<Arc<Watchdog>>,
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
            is_removed: IsRemoved::default(),
            round_trip: Duration::ZERO,
            link_rate: None,
            watchdog: None,
        }
    }
}

/// How long a new connection waits for the settings of a server without a sidecar, which may allow fewer.
const SETTINGS_TIMEOUT: Duration = Duration::from_secs(5);

impl HttpConnection {
    /// Starts HTTP/2 and a task that drives it. The connection ends when the peer's identity expires.
    pub async fn handshake<T>(parts: ConnectionParts<T>, credentials: &Credentials) -> Result<Self, UpstreamError>
    where
        T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let ConnectionParts { io, peer, via, endpoint, lost, hold, pings, is_removed, round_trip, link_rate, watchdog } =
            parts;
        let local = Settings { stream_window: STREAM_WINDOW, round_trip, link_rate, watchdog, ..Settings::default() };
        let of_peer = match (&via, &peer) {
            (Some(_), _) => local.for_client_across_clusters(),
            (None, Some(_)) => local,
            (None, None) => Settings { linger: Duration::ZERO, ..local },
        };
        let settings = Settings { pings, is_removed, max_header_list: SHARED_HEADER_LIST, ..of_peer };
        let client = Client::handshake(Box::new(io), &settings)
            .await
            .map_err(|error| UpstreamError::connect(format!("the HTTP/2 handshake failed: {}", chain(&error))))?;
        let (state, hold) = (&client.state, hold.map(Arc::new));
        tokio::spawn(follow(Arc::clone(state), Arc::clone(&lost), hold.clone()));
        match &peer {
            Some(peer) => end_with_identity(state, credentials, peer.clone()),
            None => {
                let settled = state.ended.run_until_cancelled(state.has_settings.cancelled());
                let _ = tokio::time::timeout(SETTINGS_TIMEOUT, settled).await;
            }
        }
        Ok(Self {
            client,
            opening: Arc::default(),
            peer,
            via,
            endpoint,
            server: PerView::default(),
            introduced: AtomicBool::new(false),
            hold,
            lost,
        })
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

    /// Whether a peer in another cluster has been silent.
    pub(crate) fn has_stalled(&self) -> bool {
        self.via.is_some() && self.client.state.liveness.was_silent()
    }

    /// Resolves when the path below goes down, or the peer is silent.
    pub async fn lost(&self) {
        self.lost.cancelled().await;
    }
}

/// Keeps the tunnel below a connection until that has ended, and cancels `lost` when its peer is silent.
async fn follow(connection: Arc<ClientState>, lost: Arc<CancellationToken>, _tunnel: Option<Arc<TunnelHold>>) {
    tokio::select! {
        biased;
        () = connection.liveness.silent() => lost.cancel(),
        () = connection.ended.cancelled() => {}
    }
    connection.ended.cancelled().await;
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use http_body_util::BodyExt;
    use tokio::io::{AsyncWriteExt, DuplexStream};

    use super::*;
    use crate::http::body;
    use crate::http2;

    async fn connect(pings: Option<Pings>) -> (HttpConnection, DuplexStream) {
        let (io, server) = tokio::io::duplex(4096);
        let parts = ConnectionParts { pings, ..ConnectionParts::from(io) };
        (
            HttpConnection::handshake(parts, &Credentials::anonymous(identity::TrustBundles::new())).await.unwrap(),
            server,
        )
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
            connection.lost().await;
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
