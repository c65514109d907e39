//! Raw characters in a target, which most servers take and hyper rejects. Proxies send such a request on a connection of its
//! own, so only the first line needs a look.

use std::io::{self, Cursor};
use std::time::Duration;

use mesh::request::{HEAD_MAX, escape_target};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite};
use tokio::net::TcpStream;

/// As hyper's timeout for a head.
const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// A request target exactly as it was received.
#[derive(Clone)]
pub(super) struct RawTarget(pub(super) Vec<u8>);

/// The stream with its first target escaped, and that target if it had to be.
pub(super) async fn escape_first(
    mut stream: TcpStream,
) -> io::Result<(impl AsyncRead + AsyncWrite + Unpin, Option<RawTarget>)> {
    let mut first = Vec::with_capacity(1024);
    while first.len() < HEAD_MAX && !first.iter().any(u8::is_ascii_control) {
        if tokio::time::timeout(READ_TIMEOUT, stream.read_buf(&mut first)).await?? == 0 {
            break;
        }
    }
    let mut raw = None;
    let words: Vec<&[u8]> = first.splitn(3, |byte| *byte == b' ').collect();
    if let [method, target, rest] = words[..]
        && let Some(escaped) = escape_target(target)
    {
        raw = Some(RawTarget(target.to_vec()));
        first = [method, escaped.as_bytes(), rest].join(&b' ');
    }
    let (reader, writer) = stream.into_split();
    Ok((tokio::io::join(Cursor::new(first).chain(reader), writer), raw))
}
