//! Protocol detection from a stream's first bytes, and a stream that replays them.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use bytes::{Buf, Bytes, BytesMut};
use mesh::request::HEAD_MAX;
pub use mesh::request::HTTP2_PREFACE;
use tokio::io::{AsyncRead, AsyncReadExt, ReadBuf};

use crate::io::copy::{ChunkBuffer, ChunkStream};
use crate::io::delegate::delegate_async_write;
use crate::io::stream::{AbortableStream, BoxedStream};

/// How long a proxy waits for the client's first byte on a port without a declared protocol. The proxy then connects to
/// the application, because the client of a server-first protocol sends nothing until the server has spoken.
pub const PROTOCOL_DETECTION_TIMEOUT: Duration = Duration::from_millis(100);
const METHODS: [&[u8]; 9] =
    [b"GET ", b"HEAD ", b"POST ", b"PUT ", b"DELETE ", b"OPTIONS ", b"PATCH ", b"CONNECT ", b"TRACE "];

/// The protocol of a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DetectedProtocol {
    /// HTTP/1.x.
    Http1,
    /// HTTP/2 with prior knowledge.
    Http2,
    /// Something else, or nothing yet.
    Opaque,
}

/// Classifies the first bytes; `None` while they may still become HTTP. Empty lines before a request are skipped, as
/// servers do (RFC 9112 §2.2).
pub fn classify(first: &[u8]) -> Option<DetectedProtocol> {
    let first = after_empty_lines(first);
    if first.starts_with(HTTP2_PREFACE) {
        return Some(DetectedProtocol::Http2);
    }
    if has_common_method(first) {
        return classify_after_common_method(first);
    }
    if begins_like_http(first) {
        return None;
    }
    classify_request_line(first)
}

fn after_empty_lines(first: &[u8]) -> &[u8] {
    &first[first.iter().take_while(|byte| matches!(byte, b'\r' | b'\n')).count()..]
}

fn has_common_method(first: &[u8]) -> bool {
    METHODS.iter().any(|method| first.starts_with(method))
}

/// Classifies a stream that begins with a common HTTP method. Returns `None` while more of the first line is needed.
///
/// The whole line decides, because other protocols use HTTP's methods too, such as NATS (`CONNECT {…}`), RTSP and
/// Redis. A line that a lenient server could read as HTTP counts as HTTP, so that the proxy rejects the request if it
/// is malformed.
fn classify_after_common_method(first: &[u8]) -> Option<DetectedProtocol> {
    let Some(end) = first.iter().position(|byte| *byte == b'\n') else {
        return (first.len() >= HEAD_MAX).then_some(DetectedProtocol::Http1);
    };

    let words = || first[..end].split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()).skip(1);
    let begins_with =
        |word: &[u8], start: &str| word.get(..start.len()).is_some_and(|it| it.eq_ignore_ascii_case(start.as_bytes()));
    let names_http = words().any(|word| begins_with(word, "HTTP/"));
    let has_http_target =
        words().next().is_none_or(|it| ["/", "*", "http:", "https:"].iter().any(|start| begins_with(it, start)));
    let names_other_protocol = words().skip(1).last().is_some_and(is_protocol_version);

    Some(match names_http || (has_http_target && !names_other_protocol) {
        true => DetectedProtocol::Http1,
        false => DetectedProtocol::Opaque,
    })
}

/// Whether a word ends the request line of a protocol that is modelled on HTTP. Any other word may be a misspelt `HTTP/1.1`.
fn is_protocol_version(word: &[u8]) -> bool {
    ["RTSP/", "SIP/", "ICAP/"].iter().any(|name| word.starts_with(name.as_bytes()))
}

/// Whether the bytes are the beginning of a common method or of HTTP/2.
fn begins_like_http(first: &[u8]) -> bool {
    METHODS.iter().chain([&HTTP2_PREFACE]).any(|whole| whole.starts_with(first))
}

/// Any other method, such as WebDAV's. Text protocols have commands like `COPY` and `SEARCH` too, so the version decides.
fn classify_request_line(first: &[u8]) -> Option<DetectedProtocol> {
    const VERSION: &[u8] = b"HTTP/1.";
    let mut words = first.splitn(3, |byte| *byte == b' ');
    let (method, target, version) = (words.next()?, words.next().unwrap_or_default(), words.next().unwrap_or_default());
    let fits = !method.is_empty()
        && method.iter().all(|byte| byte.is_ascii_uppercase() || b"-_".contains(byte))
        && target.first().is_none_or(|byte| b"/*h".contains(byte))
        && !target.iter().any(u8::is_ascii_control);
    match fits {
        true if version.starts_with(VERSION) => Some(DetectedProtocol::Http1),
        true if VERSION.starts_with(version) && first.len() < HEAD_MAX => None,
        _ => Some(DetectedProtocol::Opaque),
    }
}

/// What was detected about a stream.
#[derive(Debug)]
pub struct SniffResult {
    /// The protocol; [`DetectedProtocol::Opaque`] if the client sent nothing.
    pub protocol: DetectedProtocol,
    /// The bytes read; empty if the client sent nothing.
    pub first: Bytes,
    /// The client closed its side before any byte.
    pub closed: bool,
}

/// How long a client may pause within the method of a request, and how long it may take for the rest of the line.
const PARTIAL_REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum number of bytes of empty lines that are skipped.
const EMPTY_LINES_MAX: usize = 1024;

/// Reads until the protocol is known or `detection_timeout` has passed without a first byte. A client that has begun
/// a common method is not treated as opaque when it pauses: a pause would bypass all HTTP policies.
pub async fn sniff<T: AsyncRead + Unpin>(io: &mut T, detection_timeout: Duration) -> io::Result<SniffResult> {
    let mut first = BytesMut::with_capacity(1024);
    loop {
        let line = after_empty_lines(&first);
        if has_common_method(line) {
            return sniff_rest_of_line(io, first).await;
        }
        let like_http = !first.is_empty() && begins_like_http(line);
        let timeout = match like_http {
            true => PARTIAL_REQUEST_TIMEOUT,
            false if first.is_empty() => detection_timeout,
            // Some capitals may be all that a client of another protocol sends.
            false => PROTOCOL_DETECTION_TIMEOUT,
        };
        if first.len() - line.len() > EMPTY_LINES_MAX {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "the client sent only empty lines"));
        }
        match tokio::time::timeout(timeout, io.read_buf(&mut first)).await {
            Err(_) if like_http => {
                return Err(io::Error::new(
                    io::ErrorKind::TimedOut,
                    "the client stopped sending in the middle of the request method",
                ));
            }
            Err(_) => {
                return Ok(SniffResult { protocol: DetectedProtocol::Opaque, first: first.freeze(), closed: false });
            }
            Ok(Err(error)) => return Err(error),
            Ok(Ok(0)) => {
                return Ok(SniffResult {
                    protocol: DetectedProtocol::Opaque,
                    closed: first.is_empty(),
                    first: first.freeze(),
                });
            }
            Ok(Ok(_)) => {
                if let Some(protocol) = classify(&first) {
                    return Ok(SniffResult { protocol, first: first.freeze(), closed: false });
                }
            }
        }
    }
}

/// Reads to the end of a line that has begun with a common method. If the client stops before that, the stream counts as HTTP, so
/// that a pause cannot bypass HTTP policies.
async fn sniff_rest_of_line<T: AsyncRead + Unpin>(io: &mut T, mut first: BytesMut) -> io::Result<SniffResult> {
    let read_line = async {
        loop {
            let searched = first.len();
            if io.read_buf(&mut first).await? == 0 || first[searched..].contains(&b'\n') || first.len() >= HEAD_MAX {
                return io::Result::Ok(());
            }
        }
    };
    tokio::time::timeout(PARTIAL_REQUEST_TIMEOUT, read_line).await.unwrap_or(Ok(()))?;

    let protocol = classify(&first).unwrap_or(DetectedProtocol::Http1);
    Ok(SniffResult { protocol, first: first.freeze(), closed: false })
}

/// A stream that replays the first bytes, which were read already.
#[derive(Debug)]
pub struct Rewind<T> {
    first: Bytes,
    /// Follows those bytes. A socket reports a reset only once.
    error: Option<io::Error>,
    inner: T,
}

impl<T> Rewind<T> {
    /// Replays `first` before the bytes of `inner`.
    pub fn new(first: Bytes, inner: T) -> Self {
        Self { first, error: None, inner }
    }

    /// Puts back bytes that were read from this stream.
    pub fn unread(&mut self, bytes: Bytes) {
        self.first = if self.first.is_empty() { bytes } else { [&bytes[..], &self.first].concat().into() };
    }
}

/// The most that [`Rewind::peek_now`] reads, in bytes.
const PEEK_MAX: usize = 16 * 1024;

impl<T: AsyncRead + Unpin> Rewind<T> {
    /// The next bytes if any have arrived, without waiting. They will be read as usual.
    pub(crate) fn peek_now(&mut self) -> Bytes {
        if self.first.is_empty() && self.error.is_none() {
            let (mut buffer, mut cx) = (BytesMut::with_capacity(PEEK_MAX), Context::from_waker(Waker::noop()));
            if let Poll::Ready(Err(error)) =
                tokio_util::io::poll_read_buf(Pin::new(&mut self.inner), &mut cx, &mut buffer)
            {
                self.error = Some(error);
            }
            self.first = Bytes::copy_from_slice(&buffer);
        }
        self.first.slice(..self.first.len().min(PEEK_MAX))
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Rewind<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if self.first.is_empty() {
            return match self.error.take() {
                Some(error) => Poll::Ready(Err(error)),
                None => Pin::new(&mut self.inner).poll_read(cx, buf),
            };
        }
        let length = self.first.len().min(buf.remaining());
        buf.put_slice(&self.first[..length]);
        self.first.advance(length);
        Poll::Ready(Ok(()))
    }
}

delegate_async_write!(Rewind);

impl Rewind<BoxedStream> {
    /// Like [`Rewind::new`], for callers that take a boxed stream.
    pub(crate) fn boxed(first: Bytes, inner: BoxedStream) -> BoxedStream {
        Box::new(Self::new(first, inner))
    }
}

impl ChunkStream for Rewind<BoxedStream> {
    fn poll_read_chunk(&mut self, cx: &mut Context<'_>, buffer: &mut ChunkBuffer) -> Poll<io::Result<Bytes>> {
        match self.first.is_empty() && self.error.is_none() {
            true => self.inner.poll_read_chunk(cx, buffer),
            false => buffer.poll_read(cx, self),
        }
    }

    fn poll_write_chunk(&mut self, cx: &mut Context<'_>, chunk: &mut Bytes) -> Poll<io::Result<()>> {
        self.inner.poll_write_chunk(cx, chunk)
    }
}

impl AbortableStream for Rewind<BoxedStream> {
    fn abort(&self) {
        self.inner.abort();
    }

    fn allow_truncation(&mut self) {
        self.inner.allow_truncation();
    }

    fn poll_signal_failure(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        self.inner.poll_signal_failure(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    #[tokio::test]
    async fn peeking_and_putting_back_lose_nothing_and_keep_the_order() {
        let (mut client, io) = tokio::io::duplex(64);
        let mut io = Rewind::new(Bytes::new(), io);
        assert_eq!(io.peek_now(), "");
        client.write_all(b"abc").await.unwrap();
        assert_eq!([io.peek_now(), io.peek_now()], ["abc"; 2]);
        assert_eq!(io.read_u8().await.unwrap(), b'a');
        io.unread("a".into());
        drop(client);
        let mut all = String::new();
        io.read_to_string(&mut all).await.unwrap();
        assert_eq!(all, "abc");
    }

    #[tokio::test]
    async fn an_error_that_a_peek_met_is_that_of_the_next_read() {
        let once = tokio_stream::once(Err::<Bytes, _>(io::Error::from(io::ErrorKind::ConnectionReset)));
        let mut io = Rewind::new(Bytes::new(), tokio_util::io::StreamReader::new(once));
        assert_eq!(io.peek_now(), "");
        assert_eq!(io.read_u8().await.unwrap_err().kind(), io::ErrorKind::ConnectionReset);
    }

    #[test]
    fn first_bytes_decide() {
        let cases: [(&[u8], Option<DetectedProtocol>); 15] = [
            (b"GET / HTTP/1.1\r\n", Some(DetectedProtocol::Http1)),
            (b"\r\n\r\nGET / HTTP/1.1\r\n", Some(DetectedProtocol::Http1)),
            (b"\r\n", None),
            (b"GE", None),
            (b"PRI * HT", None),
            (HTTP2_PREFACE, Some(DetectedProtocol::Http2)),
            (b"GETX\r\n", Some(DetectedProtocol::Opaque)),
            (b"PROPFIND /a HTTP/1.1\r\n", Some(DetectedProtocol::Http1)),
            (b"VERSION-CONTROL http://a/ HTTP/1.0", Some(DetectedProtocol::Http1)),
            (b"MKCOL /a HT", None),
            (b"COPY a", Some(DetectedProtocol::Opaque)),
            (b"LOCK /a\r\n", Some(DetectedProtocol::Opaque)),
            (b"SETUP * RTSP/1.0", Some(DetectedProtocol::Opaque)),
            (b"\x16\x03\x01", Some(DetectedProtocol::Opaque)),
            (b"", None),
        ];
        for (first, expected) in cases {
            assert_eq!(classify(first), expected, "{first:?}");
        }
    }

    #[test]
    fn other_protocols_may_begin_with_a_method_of_http() {
        for line in [
            r#"CONNECT {"echo":true,"name":"a b","cluster":"c"}"#,
            "OPTIONS rtsp://camera/live RTSP/1.0",
            "OPTIONS * RTSP/1.0",
            "OPTIONS sip:a@example.com SIP/2.0",
            "OPTIONS icap://filter/scan ICAP/1.0",
            "GET key",
        ] {
            assert_eq!(classify(line.as_bytes()), None, "{line}");
            assert_eq!(
                classify(format!("{line}\r\nGET / HTTP/1.1").as_bytes()),
                Some(DetectedProtocol::Opaque),
                "{line}"
            );
        }
    }

    #[test]
    fn malformed_http_is_still_http() {
        for line in [
            "CONNECT db:5432 HTTP/1.1",
            "GET /admin",
            "GET  /admin  HTTP/1.1 ",
            "GET admin HTTP/1.1",
            "GET {a} http/1.1",
            "GET admin\tHTTP/1.1",
            "GET /a b HTTP/1.1",
            "GET /admin HTTP/1.1 RTSP/1.0",
            "GET /admin HTTP/9.9",
            "GET /admin HTPP/1.1",
            "GET HTTP://shop/admin",
            "GET ",
        ] {
            assert_eq!(classify(format!("{line}\n").as_bytes()), Some(DetectedProtocol::Http1), "{line}");
        }
        assert_eq!(classify(format!("GET {}", "a".repeat(HEAD_MAX)).as_bytes()), Some(DetectedProtocol::Http1));
    }

    #[tokio::test(start_paused = true)]
    async fn a_line_decides_when_it_is_whole_and_is_http_if_it_never_is() {
        for (rest, expected) in [
            ("}\r\n", DetectedProtocol::Opaque),
            ("} HTTP/1.1\n", DetectedProtocol::Http1),
            ("}", DetectedProtocol::Http1),
        ] {
            let (mut server, mut sender) = tokio::io::duplex(64);
            let client = async {
                sender.write_all(b"CONNECT {").await.unwrap();
                tokio::time::sleep(PROTOCOL_DETECTION_TIMEOUT * 3).await;
                sender.write_all(rest.as_bytes()).await.unwrap();
            };

            let sniffed = tokio::join!(sniff(&mut server, PROTOCOL_DETECTION_TIMEOUT), client).0.unwrap();
            assert_eq!((sniffed.protocol, sniffed.first), (expected, format!("CONNECT {{{rest}").into()));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_client_is_opaque_after_the_wait() {
        let (mut server, _sender) = tokio::io::duplex(64);
        let sniffed = sniff(&mut server, PROTOCOL_DETECTION_TIMEOUT).await.unwrap();
        assert_eq!((sniffed.protocol, sniffed.first.len(), sniffed.closed), (DetectedProtocol::Opaque, 0, false));
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_inside_the_method_does_not_make_a_request_opaque() {
        let (mut server, mut sender) = tokio::io::duplex(64);
        let client = async {
            sender.write_all(b"GE").await.unwrap();
            tokio::time::sleep(PROTOCOL_DETECTION_TIMEOUT * 3).await;
            sender.write_all(b"T / HTTP/1.1\r\n").await.unwrap();
        };
        let (sniffed, ()) = tokio::join!(sniff(&mut server, PROTOCOL_DETECTION_TIMEOUT), client);
        assert_eq!(sniffed.unwrap().protocol, DetectedProtocol::Http1);
    }

    #[tokio::test]
    async fn bytes_that_were_read_are_replayed() {
        let (mut server, mut sender) = tokio::io::duplex(64);
        sender.write_all(b"GET / HTTP/1.1\r\n\r\n").await.unwrap();
        let sniffed = sniff(&mut server, PROTOCOL_DETECTION_TIMEOUT).await.unwrap();
        assert_eq!(sniffed.protocol, DetectedProtocol::Http1);
        drop(sender);
        let mut all = Vec::new();
        Rewind::new(sniffed.first, server).read_to_end(&mut all).await.unwrap();
        assert_eq!(all, b"GET / HTTP/1.1\r\n\r\n");
    }

    #[tokio::test(start_paused = true)]
    async fn a_word_in_capitals_alone_is_opaque() {
        let (mut server, mut sender) = tokio::io::duplex(64);
        sender.write_all(b"PING").await.unwrap();
        let sniffed = sniff(&mut server, PROTOCOL_DETECTION_TIMEOUT).await.unwrap();
        assert_eq!((sniffed.protocol, &sniffed.first[..]), (DetectedProtocol::Opaque, &b"PING"[..]));
    }
}
