//! Reads the first message of a TLS client without responding to it, for sidecars and gateways that route by SNI.
//!
//! rustls's `Acceptor` is not used, because it rejects clients that rustls cannot serve, such as those of TLS 1.1. A
//! connection that is passed through needs only its server to support the client.

mod message;
#[cfg(test)]
mod tests;

use std::io;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
pub use message::ClientHelloInfo;
use tokio::io::{AsyncRead, AsyncReadExt};

/// Reading stops at this many bytes. A ClientHello with post-quantum key shares has about 2 KiB.
const HELLO_MAX: usize = 64 * 1024;
/// How long a client may pause within its ClientHello.
const PARTIAL_HELLO_TIMEOUT: Duration = Duration::from_secs(10);
/// The content type of a handshake record (RFC 8446 §5.1).
const HANDSHAKE: u8 = 22;
/// The type of the handshake message (RFC 8446 §4).
const CLIENT_HELLO: u8 = 1;

/// Reads a ClientHello, and returns it with every byte that was read, for the caller to replay.
///
/// There is no ClientHello if the client sends something else, closes, stalls, or sends nothing within
/// `first_byte_timeout`.
pub async fn read_client_hello<T: AsyncRead + Unpin>(
    io: &mut T,
    first_byte_timeout: Duration,
) -> io::Result<(Option<ClientHelloInfo>, Bytes)> {
    let (mut first, mut records) = (BytesMut::with_capacity(4096), Records::default());
    let hello = loop {
        let timeout = if first.is_empty() { first_byte_timeout } else { PARTIAL_HELLO_TIMEOUT };
        match tokio::time::timeout(timeout, io.read_buf(&mut first)).await {
            Ok(Ok(0)) | Err(_) => break None,
            Ok(Ok(_)) => match records.assemble(&first) {
                Assembled::Whole(body) => break ClientHelloInfo::parse(body),
                Assembled::Partial if first.len() < HELLO_MAX => {}
                Assembled::Partial | Assembled::Invalid => break None,
            },
            Ok(Err(error)) => return Err(error),
        }
    };
    Ok((hello, first.freeze()))
}

/// Joins the records of a message. Each record is copied once, so a client that sends single bytes causes linear work.
#[derive(Default)]
struct Records {
    /// How many bytes of the stream have been joined.
    joined: usize,
    /// The content of the joined records.
    message: Vec<u8>,
}

enum Assembled<'a> {
    /// The ClientHello without its header.
    Whole(&'a [u8]),
    /// More bytes may complete the ClientHello.
    Partial,
    /// The stream does not begin with a ClientHello.
    Invalid,
}

impl Records {
    /// `stream` has all bytes that have arrived, including those of earlier calls.
    fn assemble(&mut self, stream: &[u8]) -> Assembled<'_> {
        loop {
            let content = match &stream[self.joined..] {
                [_, _, _, 0, 0, ..] => return Assembled::Invalid,
                [HANDSHAKE, 3, _, high, low, rest @ ..] => rest.get(..usize::from(u16::from_be_bytes([*high, *low]))),
                [] | [HANDSHAKE] | [HANDSHAKE, 3, ..] => None,
                _ => return Assembled::Invalid,
            };
            let Some(content) = content else { return Assembled::Partial };
            self.joined += 5 + content.len();
            self.message.extend_from_slice(content);
            let end = match self.message[..] {
                // A length whose first byte is not 0 exceeds `HELLO_MAX`.
                [CLIENT_HELLO, 0, high, low, ..] => 4 + usize::from(u16::from_be_bytes([high, low])),
                [CLIENT_HELLO] | [CLIENT_HELLO, 0, ..] => continue,
                _ => return Assembled::Invalid,
            };
            if self.message.len() >= end {
                return Assembled::Whole(&self.message[4..end]);
            }
        }
    }
}
