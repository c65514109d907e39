//! HTTP/2 CONNECT streams (HBONE) and plain requests on crate `h2`, so that data may be sent before the response.
//!
//! [`H2Client`] is the client side of one connection, [`serve`] the server side. Both represent flows as [`H2Io`]: an
//! `AsyncRead + AsyncWrite` whose reads release flow control as they happen, whose writes wait for capacity, whose shutdown
//! is `END_STREAM` and whose drop before the end is `RST_STREAM(CANCEL)`.
//!
//! The streams below are already TLS: this module does not handle certificates. Start reading at [`H2Client::connect`]
//! and [`Incoming`].

mod client;
mod io;
mod server;

pub use crate::http2::{H2Client, HandshakeError, Settings};
pub use client::{ConnectResponse, Connecting, RequestError, ResponseError};
pub use io::{H2Io, H2Reader, H2Writer};
pub use server::{Incoming, Responder, serve};

/// Marks a stream as a sequence of capsules (RFC 9297, section 3.4).
pub const CAPSULE_PROTOCOL: http::HeaderName = http::HeaderName::from_static("capsule-protocol");
/// The protocol of an extended CONNECT (RFC 8441) for UDP datagrams (RFC 9298).
const CONNECT_UDP: &str = "connect-udp";

#[cfg(test)]
mod tests;
