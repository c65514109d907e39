//! The client's side of a connection, for requests and for flows.

use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use h2::client::SendRequest;
use tokio_util::sync::CancellationToken;

use super::keep_alive::Liveness;
use super::meter::ConnectionMeter;
use super::peer_io::PeerIo;
use super::settings::{STREAMS_MAX, Settings};
use super::stream_counter::StreamCounter;
use super::unanswered::Unanswered;
use super::watchdog::Watchdog;
use super::window::StreamWindow;
use crate::io::batch::Corked;
use crate::io::stream::{BoxedIo, Io};
use crate::io::when_woken::when_woken;

/// Streams that are opened before the peer's settings arrive; RFC 9113 §6.5.2 recommends that it allows as many.
const INITIAL_STREAMS: usize = 100;

/// Why a connection could not be established.
#[derive(Debug, thiserror::Error)]
pub enum HandshakeError {
    /// The peer does not speak HTTP/2, or went away.
    #[error("the HTTP/2 handshake failed")]
    Http2(#[source] h2::Error),
    /// The peer did not respond.
    #[error("the HTTP/2 handshake timed out")]
    Timeout,
}

/// One connection; clones share it. It ends when the last clone and the last stream are dropped.
#[derive(Clone)]
pub struct H2Client {
    pub(crate) requests: SendRequest<Bytes>,
    pub(crate) state: Arc<ClientState>,
}

/// What the handles and the connection's task share. Holding it does not keep the connection open.
pub(crate) struct ClientState {
    pub(crate) liveness: Arc<Liveness>,
    pub(crate) meter: ConnectionMeter,
    pub(crate) unanswered: Unanswered,
    /// The open flows. A connection without any is pinged less often.
    pub(crate) flows: StreamCounter,
    /// Cancelled when the server's settings are in effect.
    pub(crate) has_settings: CancellationToken,
    /// Cancelled when the connection has ended.
    pub(crate) ended: CancellationToken,
    pub(crate) watchdog: Option<Arc<Watchdog>>,
    /// Open streams may continue, but none may begin.
    is_retired: AtomicBool,
    abort: CancellationToken,
    /// Why this side ended the connection.
    abort_reason: OnceLock<String>,
}

impl fmt::Debug for H2Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("H2Client").field("usable", &self.is_usable()).field("streams", &self.active_streams()).finish()
    }
}

impl H2Client {
    /// Starts HTTP/2 on `io`, and a task that drives it.
    pub async fn handshake(io: impl Io, settings: &Settings) -> Result<Self, HandshakeError> {
        let handshake = tokio::time::timeout(settings.handshake_timeout, Self::start(Box::new(io), settings));
        handshake.await.map_err(|_| HandshakeError::Timeout)?.map_err(HandshakeError::Http2)
    }

    async fn start(io: BoxedIo, settings: &Settings) -> Result<Self, h2::Error> {
        let window = StreamWindow::new(settings, tokio::time::Instant::now());
        let mut builder = settings.client_builder(window.current());
        builder.initial_max_send_streams(INITIAL_STREAMS);
        let liveness = Liveness::new(settings.pings, settings.is_removed.clone());
        let mut io = PeerIo::new(io, Arc::clone(&liveness), settings.linger);
        if let Some(inner) = settings.watchdog.as_ref().and_then(|it| it.inner.as_ref()) {
            io.drop_backlog(window.meter.clone(), inner.timeouts.late_after);
        }
        let io: BoxedIo = Box::new(io);
        let (requests, mut connection) = builder.handshake(Corked::new(io)).await?;
        let (unanswered, flows, has_settings, ended, is_retired, abort, abort_reason) = Default::default();
        let state = Arc::new(ClientState {
            liveness,
            meter: window.meter.clone(),
            unanswered,
            flows,
            has_settings,
            ended,
            watchdog: settings.watchdog.clone(),
            is_retired,
            abort,
            abort_reason,
        });
        let of_task = Arc::clone(&state);
        let ping = connection.ping_pong();
        tokio::spawn(async move {
            let state = of_task;
            let pinged = async {
                let settle = async {
                    // This runs after the poll of the connection that read the settings, the first frame of a server.
                    state.liveness.heard().await;
                    state.has_settings.cancel();
                    std::future::pending().await
                };
                tokio::select! {
                    biased;
                    () = state.liveness.until_dead(ping, || state.flows.count() > 0) => {}
                    () = state.watch() => {}
                    () = settle => {}
                }
            };
            tokio::select! {
                result = window.drive(&mut connection) => {
                    if let Err(error) = result {
                        tracing::debug!(%error, "HTTP/2 connection failed");
                        state.watchdog.iter().flat_map(|it| &it.inner).for_each(|inner| inner.all.raise_alarm());
                    }
                }
                () = when_woken(pinged) => {
                    state.abort("the peer does not answer pings".to_owned());
                }
                () = when_woken(state.abort.cancelled()) => {}
            }
            state.retire();
            drop(connection);
            state.ended.cancel();
        });
        Ok(Self { requests, state })
    }

    /// Whether new streams can be opened: the connection lives, is not retired, and its peer has neither been silent nor sent a GOAWAY.
    pub fn is_usable(&self) -> bool {
        !self.state.is_retired.load(Ordering::Acquire)
            && self.state.watchdog.as_ref().is_none_or(|watchdog| !watchdog.is_retired())
            && !self.state.liveness.was_silent()
            && !self.state.unanswered.is_at_limit()
            // A clone has no stream of its own that is pending, so this never waits.
            && !matches!(self.requests.clone().poll_ready(&mut Context::from_waker(Waker::noop())), Poll::Ready(Err(_)))
    }

    /// Whether one more stream can be opened without waiting for the peer, beside `leased` ones.
    pub(crate) fn has_room(&self, leased: usize) -> bool {
        // A peer that allows none gets one that waits, not a new connection for each request.
        leased < self.requests.current_max_send_streams().clamp(1, STREAMS_MAX)
    }

    /// Whether a ping on this connection is overdue.
    pub(crate) fn is_doubted(&self) -> bool {
        self.state.watchdog.as_ref().is_some_and(|it| it.is_doubted())
    }

    /// Resolves when the peer has not answered for a short time.
    pub(crate) async fn silent(&self) {
        self.state.liveness.silent().await;
    }

    /// Open flows, without [`H2Client::get`] requests.
    pub fn active_streams(&self) -> usize {
        self.state.flows.count()
    }

    /// Resolves when the connection has ended, for whatever reason.
    pub async fn closed(&self) {
        self.state.ended.cancelled().await;
    }

    /// Whether the connection has ended; after a GOAWAY it has not, as long as it has flows.
    pub fn is_closed(&self) -> bool {
        self.state.ended.is_cancelled()
    }

    /// Ends the connection at once, with all its flows.
    pub fn abort(&self) {
        self.state.abort("the connection was aborted".to_owned());
    }
}

impl ClientState {
    /// Counts a stream that awaits its response.
    pub(crate) fn begin_request(&self) {
        self.unanswered.count_request();
        self.watchdog.iter().for_each(|watchdog| watchdog.note_request(&self.liveness));
    }

    async fn watch(&self) {
        match &self.watchdog {
            // Boxed, because some connections have none.
            Some(watchdog) => Box::pin(watchdog.run(&self.liveness, &self.meter)).await,
            None => std::future::pending().await,
        }
    }

    /// Lets no more streams begin.
    pub(crate) fn retire(&self) {
        self.is_retired.store(true, Ordering::Release);
    }

    /// Ends the connection at once, with all its streams.
    pub(crate) fn abort(&self, reason: String) {
        self.abort_reason.get_or_init(|| reason);
        self.abort.cancel();
    }

    pub(crate) fn alert(&self) -> Option<rustls::AlertDescription> {
        self.liveness.alert.get().copied()
    }

    pub(crate) fn abort_reason(&self) -> Option<&str> {
        self.abort_reason.get().map(String::as_str)
    }
}
