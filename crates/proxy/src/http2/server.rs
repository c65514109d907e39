//! The server's side of a connection, for proxies and for applications.

use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use h2::server::{Connection, SendResponse};
use h2::{Reason, RecvStream};
use http::Request;

use super::keep_alive::Liveness;
use super::meter::ConnectionMeter;
use super::peer_io::PeerIo;
use super::settings::{PeerKind, Settings};
use super::stream_counter::StreamCounter;
use super::unanswered::PENDING_RESETS_MAX;
use super::window::StreamWindow;
use crate::io::batch::Corked;
use crate::io::stream::BoxedIo;
use crate::io::when_woken::when_woken;

/// One connection after its handshake.
pub(crate) struct Server {
    connection: Connection<Corked<BoxedIo>, Bytes>,
    window: StreamWindow,
    /// Streams that were reset end a moment later; this many at once are a reset flood.
    streams_max: usize,
    state: ServerState,
}

/// What the streams of a connection can use of it.
pub(crate) struct ServerState {
    pub(crate) liveness: Arc<Liveness>,
    pub(crate) meter: ConnectionMeter,
    /// The streams that their handlers count as open.
    pub(crate) streams: StreamCounter,
}

impl Server {
    /// Reads the client's preface.
    pub(crate) async fn handshake(io: BoxedIo, settings: &Settings) -> Result<Self, h2::Error> {
        let window = StreamWindow::new(settings, tokio::time::Instant::now());
        let liveness = Liveness::new(settings.pings, settings.is_removed.clone());
        let io: BoxedIo = Box::new(PeerIo::new(io, Arc::clone(&liveness), settings.linger));
        // The listener of an application corks its stream when it detects HTTP/2.
        let io = if settings.peer == PeerKind::Proxy { Corked::new(io) } else { Corked::open(io) };
        let connection = settings.server_builder(window.current()).handshake(io).await?;
        let streams_max = (settings.max_concurrent_streams as usize).saturating_add(PENDING_RESETS_MAX);
        let state = ServerState { liveness, meter: window.meter.clone(), streams: StreamCounter::default() };
        Ok(Self { connection, window, streams_max, state })
    }

    /// Passes on streams until the client closes or stops answering pings, or until the last stream has ended after `drain`
    /// has resolved.
    pub(crate) async fn run(
        self,
        drain: impl Future,
        mut accept: impl FnMut(Request<RecvStream>, SendResponse<Bytes>, &ServerState),
    ) -> Result<(), h2::Error> {
        let Self { mut connection, mut window, streams_max, state } = self;
        let is_in_use = || state.streams.count() > 0;
        let mut unresponsive = pin!(when_woken(state.liveness.until_dead(connection.ping_pong(), is_in_use)));
        let mut window_changed = pin!(when_woken(window.changed()));
        let mut drain = pin!(drain);
        let mut is_draining = false;
        let mut end = Ok(());
        loop {
            tokio::select! {
                accepted = connection.accept() => match accepted {
                    None => return end,
                    Some(Err(error)) => return end.and(Err(error)),
                    Some(Ok(_)) if state.streams.count() >= streams_max => {
                        tracing::info!("an HTTP/2 peer is resetting streams faster than the proxy can finish them");
                        connection.abrupt_shutdown(Reason::ENHANCE_YOUR_CALM);
                        end = Err(Reason::ENHANCE_YOUR_CALM.into());
                    }
                    Some(Ok((request, respond))) => accept(request, respond, &state),
                },
                _ = &mut drain, if !is_draining => {
                    is_draining = true;
                    connection.graceful_shutdown();
                }
                () = &mut window_changed => {
                    window.update(tokio::time::Instant::now(), |window| connection.set_initial_window_size(window));
                    window_changed.set(when_woken(window.changed()));
                }
                () = &mut unresponsive => {
                    tracing::debug!("an HTTP/2 client does not answer pings");
                    return end;
                }
            }
        }
    }
}

/// Why a server closed a connection, as a reason for `telemetry::record_shed_connection`; `None` if the client ended it.
pub(crate) fn shed_reason(error: &h2::Error) -> Option<&'static str> {
    match error.reason().filter(|_| !error.is_remote())? {
        Reason::ENHANCE_YOUR_CALM => Some("resets"),
        _ => error.is_library().then_some("protocol"),
    }
}
