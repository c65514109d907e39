//! HTTP/2 CONNECT streams (HBONE) and plain requests on crate `h2`, so that data may be sent before the response.
//!
//! [`HboneConnection`] is the client side of one connection, [`serve`] the server side. Both represent flows as [`H2Io`]: an
//! `AsyncRead + AsyncWrite` whose reads release flow control as they happen, whose writes wait for capacity, whose shutdown
//! is `END_STREAM` and whose drop before the end is `RST_STREAM(CANCEL)`.
//!
//! The streams below are already TLS: this module does not handle certificates. Start reading at [`HboneConnection::connect`]
//! and [`Incoming`].

mod client;
mod io;
mod server;
mod stream_counter;

use std::time::Duration;

use super::http2::{IsRemoved, Pings};

pub use client::{ConnectResponse, Connecting, HandshakeError, HboneConnection, RequestError, ResponseError};
pub use io::{H2Io, H2Reader, H2Writer};
pub use server::{Incoming, Responder, serve};

/// Marks a stream as a sequence of capsules (RFC 9297, section 3.4).
pub const CAPSULE_PROTOCOL: http::HeaderName = http::HeaderName::from_static("capsule-protocol");
/// The protocol of an extended CONNECT (RFC 8441) for UDP datagrams (RFC 9298).
const CONNECT_UDP: &str = "connect-udp";

/// Settings of one HTTP/2 connection; the default suits meshed peers.
#[derive(Debug, Clone)]
pub struct Settings {
    /// The listener's name in metrics; empty for clients.
    pub listener: &'static str,
    /// Streams that the peer may have open at once.
    pub max_concurrent_streams: u32,
    /// Bytes that the peer may send on one stream beyond what was read.
    pub stream_window: u32,
    /// Bytes of one frame that the peer may send, 16 KiB or more. Other streams wait behind it.
    pub max_frame: u32,
    /// Bytes of the headers of one request or response.
    pub max_header_list: u32,
    /// How long the HTTP/2 preface may take.
    pub handshake_timeout: Duration,
    /// How the peer is pinged.
    pub pings: Pings,
    /// Whether discovery has removed the peer.
    pub is_removed: IsRemoved,
    /// Whether a server pings as a CONNECT asks it to. That suits connections with a single flow.
    pub follows_keep_alive: bool,
    /// How long the connection waits at its end for the peer to close too.
    pub linger: Duration,
    /// Whether a server accepts extended CONNECT, for UDP.
    pub extended_connect: bool,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            listener: "hbone",
            max_concurrent_streams: 4096,
            stream_window: 1 << 20,
            max_frame: LOCAL_FRAME,
            // Room for the base64 of a tunnel header and everything else.
            max_header_list: 32 * 1024,
            handshake_timeout: Duration::from_secs(5),
            pings: Pings::FLOWS,
            is_removed: IsRemoved::default(),
            follows_keep_alive: false,
            linger: LOCAL_LINGER,
            extended_connect: false,
        }
    }
}

impl Settings {
    /// For connections between sidecars in two clusters, with windows for high latency.
    #[must_use]
    pub fn across_clusters(self) -> Self {
        Self {
            stream_window: WAN_STREAM_WINDOW,
            max_frame: WAN_FRAME,
            pings: Pings::ACROSS_CLUSTERS,
            follows_keep_alive: true,
            linger: WAN_LINGER,
            ..self
        }
    }
}

/// Bytes of the largest frame within a cluster. With its TLS records it fits into one buffer of the kernel (GSO), which
/// holds 64 KiB with the headers; 64 KiB would take a second, tiny one through the whole stack.
pub const LOCAL_FRAME: u32 = 62 * 1024;
/// Like `LOCAL_FRAME`, but between clusters, the least that HTTP/2 allows: other streams wait behind a frame, 7 ms at 20
/// Mbit/s.
pub const WAN_FRAME: u32 = 16 * 1024;
/// Bytes in flight on one stream between clusters: 100 Mbit/s at 80 ms, four times. A window is released when half of it has
/// been read, and behind a lost packet nothing is read for another round trip.
pub const WAN_STREAM_WINDOW: u32 = 4 << 20;
/// How long a connection within a cluster waits for the peer to close too.
pub(crate) const LOCAL_LINGER: Duration = Duration::from_secs(10);
/// Like `LOCAL_LINGER`, but between clusters, where its last bytes may wait for the end of an outage.
pub(crate) const WAN_LINGER: Duration = Pings::ACROSS_CLUSTERS.dead_after;

#[cfg(test)]
mod tests;
