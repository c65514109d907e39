//! What all HTTP/2 connections between proxies have in common. Flows of many applications share one, so no limit of the
//! connection may be within the reach of an application (ADR 18).

mod backlog;
mod keep_alive;
mod peer_io;
mod receiver;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

pub(crate) use backlog::StreamWindow;
pub use keep_alive::{IsRemoved, Pings};
pub(crate) use keep_alive::{KEEP_ALIVE, Liveness};
pub(crate) use peer_io::PeerIo;
pub(crate) use receiver::Receiver;

/// The largest that HTTP/2 allows. The windows of all streams fit into it, so that those which are not read never stall the
/// others.
pub(crate) const CONNECTION_WINDOW: u32 = (1 << 31) - 1;

/// Streams that a client opens on one connection, with windows of up to 1 MiB.
pub(crate) const STREAMS_MAX: usize = 1024;

/// Streams without a response after which a client takes another connection.
const UNANSWERED_MAX: usize = 4096;

/// Reset streams that a server lets wait to be accepted or to end. Our clients stay below it, even if the server is stopped
/// while they cancel all that they may.
pub(crate) const PENDING_RESETS_MAX: usize = 2 * UNANSWERED_MAX;

/// Streams that were reset here and are remembered, and for how long. Trailers for one that is forgotten end the connection.
const REMEMBERED_RESETS: (usize, Duration) = (65_536, Duration::from_secs(15));

/// The options that the builders of `h2` for clients and for servers both have.
macro_rules! configure {
    ($builder:expr, $stream_window:expr, $max_frame:expr) => {
        $builder
            .initial_window_size($stream_window)
            .initial_connection_window_size(CONNECTION_WINDOW)
            .max_frame_size($max_frame)
            // `Receiver` merges small frames that wait, so the windows bound their memory.
            .data_frame_budget(usize::MAX)
            // This counts over the life of a connection, also frames that were in flight when their stream was reset.
            .max_local_error_reset_streams(None)
            .max_concurrent_reset_streams(REMEMBERED_RESETS.0)
            .reset_stream_duration(REMEMBERED_RESETS.1)
    };
}

pub(crate) fn client_builder(window: &StreamWindow, max_frame: u32) -> h2::client::Builder {
    let mut builder = h2::client::Builder::new();
    configure!(builder, window.current(), max_frame).enable_push(false);
    builder
}

pub(crate) fn server_builder(window: &StreamWindow, max_frame: u32) -> h2::server::Builder {
    let mut builder = h2::server::Builder::new();
    configure!(builder, window.current(), max_frame).max_pending_accept_reset_streams(PENDING_RESETS_MAX);
    builder
}

/// Whether a client may open one more stream without waiting for the peer, beside `leased` ones.
pub(crate) fn has_room(requests: &h2::client::SendRequest<bytes::Bytes>, leased: usize) -> bool {
    // A peer that allows none gets one that waits, not a new connection for each request.
    leased < requests.current_max_send_streams().clamp(1, STREAMS_MAX)
}

/// Counts the streams of a client that wait for their response or have ended without one.
#[derive(Debug, Default)]
pub(crate) struct Unanswered(AtomicUsize);

impl Unanswered {
    pub(crate) fn count_request(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn count_response(&self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }

    /// Whether more cancellations could look like a flood to the server.
    pub(crate) fn is_at_limit(&self) -> bool {
        self.0.load(Ordering::Relaxed) >= UNANSWERED_MAX
    }
}
