//! The windows, frames and limits of HTTP/2 connections.

use std::sync::Arc;
use std::time::Duration;

use mesh::request::{HTTP2_BOUNDS, RESET_BURST_MAX};
use mesh::timers::HANDSHAKE_TIMEOUT;
use mesh::transport::initial_window_across_clusters;

use super::keep_alive::{IsRemoved, Pings};
use super::unanswered::PENDING_RESETS_MAX;
use super::watchdog::Watchdog;
use crate::io::LOCAL_FRAME;

/// Who is at the other end of a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PeerKind {
    /// A proxy of the mesh, whose streams belong to many applications.
    Proxy,
    /// The sidecar's own application.
    OwnWorkload,
    /// Any other client. Its connection is subject to flood protection.
    Outside,
}

/// Settings of one HTTP/2 connection; the default suits meshed peers.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Who the client of a server is.
    pub peer: PeerKind,
    /// The listener's name in metrics; empty for clients.
    pub listener: &'static str,
    /// Streams that the peer may have open at once.
    pub max_concurrent_streams: u32,
    /// Bytes that the peer may send on one stream beyond what was read, at first.
    pub stream_window: u32,
    /// The round trip to a proxy, for which the window grows. With zero it never does.
    pub round_trip: Duration,
    /// Bytes per second that the link from another cluster carries, if that is known.
    pub link_rate: Option<u64>,
    /// Whether the window shrinks while streams wait behind a bulk transfer.
    pub keeps_queue_short: bool,
    /// Bytes of one frame that the peer may send, 16 KiB or more. Other streams wait behind it.
    pub max_frame: u32,
    /// Bytes of the headers of one request or response.
    pub max_header_list: u32,
    /// How long the HTTP/2 preface may take.
    pub handshake_timeout: Duration,
    /// How the peer is pinged, if at all.
    pub pings: Option<Pings>,
    /// Whether discovery has removed the peer.
    pub is_removed: IsRemoved,
    /// Set for the client of an inner connection.
    pub watchdog: Option<Arc<Watchdog>>,
    /// Whether a server pings as the latest CONNECT asks it to. That suits connections to one port of one service.
    pub follows_keep_alive: bool,
    /// How long the connection waits at its end for the peer to close too.
    pub linger: Duration,
    /// Whether a server accepts extended CONNECT, for UDP or WebSockets.
    pub extended_connect: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            peer: PeerKind::Proxy,
            listener: "hbone",
            max_concurrent_streams: 4096,
            stream_window: 1 << 20,
            round_trip: Duration::ZERO,
            link_rate: None,
            keeps_queue_short: false,
            max_frame: LOCAL_FRAME,
            // Room for the base64 of a tunnel header and everything else.
            max_header_list: 32 * 1024,
            handshake_timeout: HANDSHAKE_TIMEOUT,
            pings: Some(Pings::FLOWS),
            is_removed: IsRemoved::default(),
            watchdog: None,
            follows_keep_alive: false,
            linger: LOCAL_LINGER,
            extended_connect: false,
        }
    }
}

impl Settings {
    /// For a server whose client is not a proxy of the mesh.
    pub(crate) fn for_application(peer: PeerKind) -> Self {
        Self {
            peer,
            stream_window: STREAM_WINDOW,
            max_frame: WAN_FRAME,
            max_header_list: HTTP2_BOUNDS.header_list,
            pings: Some(Pings::every(HTTP2_BOUNDS.keep_alive, HTTP2_BOUNDS.keep_alive_timeout)),
            linger: Duration::ZERO,
            ..Self::default()
        }
    }

    /// For connections between sidecars in two clusters, with windows for their round trip.
    #[must_use]
    pub fn across_clusters(self) -> Self {
        Self {
            stream_window: initial_window_across_clusters(
                self.round_trip,
                crate::overload::pressure::memory_limit(),
                self.link_rate,
            ),
            keeps_queue_short: true,
            pings: Some(Pings::ACROSS_CLUSTERS),
            follows_keep_alive: true,
            linger: WAN_LINGER,
            ..self
        }
    }

    /// Like [`Settings::across_clusters`], for the client, which keeps its pings. Only it may allow larger frames: h2 would then
    /// accept fewer frames of one head, and a client sends its first head before it knows the server's frame size.
    #[must_use]
    pub(crate) fn for_client_across_clusters(self) -> Self {
        Self { max_frame: self.download_frame(), pings: self.pings, ..self.across_clusters() }
    }

    /// Bytes of the largest frame from a server in another cluster.
    pub(crate) fn download_frame(&self) -> u32 {
        if self.round_trip < NEAR_PATH { NEAR_FRAME } else { LOCAL_FRAME }
    }
}

/// Like `LOCAL_FRAME`, but on TCP connections that may be slow, the least that HTTP/2 allows: other streams wait behind a frame, 7 ms at 20
/// Mbit/s.
pub const WAN_FRAME: u32 = 16 * 1024;
/// Like `LOCAL_FRAME`, but from a server in a near cluster. Each write wakes three more proxies, so it pays to write more at
/// once. On a slow link the window keeps frames smaller.
const NEAR_FRAME: u32 = 4 * LOCAL_FRAME;
/// A handshake through two gateways takes less than this on a near path.
const NEAR_PATH: Duration = Duration::from_millis(20);
/// The largest window with which a stream between clusters begins, and what the memory guard expects a stalled one to hold.
pub const WAN_STREAM_WINDOW: u32 = 4 << 20;
/// Beyond this round trip, a transfer may end before its rate has been measured.
pub(super) const SHORT_PATH: Duration = Duration::from_millis(40);
/// How long a connection within a cluster waits for the peer to close too.
const LOCAL_LINGER: Duration = Duration::from_secs(10);
/// Like `LOCAL_LINGER`, but between clusters, where its last bytes may wait for the end of an outage.
const WAN_LINGER: Duration = Pings::ACROSS_CLUSTERS.dead_after;

/// Bytes that a peer may send on the stream of a request before they are read.
pub(crate) const STREAM_WINDOW: u32 = 256 * 1024;
/// Like `STREAM_WINDOW`, but for a whole connection of a client outside the mesh, and for the overhead of its small
/// frames. It bounds the memory of that client, whose streams alone share it.
const OUTSIDE_CONNECTION_WINDOW: u32 = 128 * STREAM_WINDOW;
/// The largest that HTTP/2 allows. The windows of all streams fit into it, so that those which are not read never stall the
/// others.
const CONNECTION_WINDOW: u32 = (1 << 31) - 1;
const _: () = assert!(mesh::transport::REMOTE_STREAMS_MAX <= (CONNECTION_WINDOW / WAN_STREAM_WINDOW) as usize);

/// Streams that a client opens on one connection, with windows of up to 1 MiB.
pub(crate) const STREAMS_MAX: usize = 1024;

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

impl Settings {
    pub(super) fn client_builder(&self, window: u32) -> h2::client::Builder {
        let mut builder = h2::client::Builder::new();
        configure!(builder, window, self.max_frame).max_header_list_size(self.max_header_list).enable_push(false);
        builder
    }

    pub(super) fn server_builder(&self, window: u32) -> h2::server::Builder {
        let mut builder = h2::server::Builder::new();
        configure!(builder, window, self.max_frame)
            .max_header_list_size(self.max_header_list)
            .max_concurrent_streams(self.max_concurrent_streams)
            .max_send_buffer_size(HTTP2_BOUNDS.send_buffer);
        match self.peer {
            PeerKind::Proxy => builder
                .max_pending_accept_reset_streams(PENDING_RESETS_MAX)
                // Whole frames, or bulk is cut into a small one behind every few.
                .max_send_buffer_size(HTTP2_BOUNDS.send_buffer - HTTP2_BOUNDS.send_buffer % LOCAL_FRAME as usize),
            PeerKind::OwnWorkload => builder.max_pending_accept_reset_streams(usize::MAX),
            PeerKind::Outside => builder
                .initial_connection_window_size(OUTSIDE_CONNECTION_WINDOW)
                .data_frame_budget(OUTSIDE_CONNECTION_WINDOW as usize)
                .max_pending_accept_reset_streams(RESET_BURST_MAX)
                .max_concurrent_reset_streams(RESET_BURST_MAX)
                .max_local_error_reset_streams(Some(RESET_BURST_MAX)),
        };
        if self.extended_connect {
            builder.enable_connect_protocol();
        }
        builder
    }
}
