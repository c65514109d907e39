//! One HTTP/1.1 request on a connection of its own: an upgrade, or one whose target hyper cannot write.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use http::header::{CONNECTION, HeaderValue};
use http::{Method, Request, Response, Uri};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::framing;
use crate::http::http1_client::Http1Client;
use crate::http::target;
use crate::io::stream::BoxedIo;

/// Sends a request that is in the form of HTTP/1.1, with its target as the client wrote it.
pub(crate) async fn send(
    io: BoxedIo,
    mut request: Request<Body>,
    upstream: &str,
) -> Result<Response<Body>, UpstreamError> {
    framing::frame_http1_request(&mut request);
    if request.method() != Method::CONNECT {
        // The side that closes first keeps its port in TIME_WAIT, and the server needs only one.
        request.headers_mut().entry(CONNECTION).or_insert(HeaderValue::from_static("close"));
    }
    // hyper's own method and target are dropped.
    let unsent = [request.method().as_str().as_bytes(), b" ", &target::on_the_wire(&request)].concat();
    *request.uri_mut() = Uri::from_static("/");
    let io: BoxedIo = Box::new(ReplacedStart { inner: io, unsent, skip: request.method().as_str().len() + " /".len() });
    let broken = |error: &hyper::Error| UpstreamError::from_hyper(error, false, upstream);
    let mut client = Http1Client::handshake(io).await.map_err(|error| broken(&error))?;
    let response = client.send(request).await.map_err(|error| broken(error.error()))?;
    framing::reframe_http1_response(response, upstream)
}

/// Sends other bytes in place of the first ones that are written. It keeps no buffer afterwards: a WebSocket may stay for days.
struct ReplacedStart<T> {
    inner: T,
    /// The replacement, and what followed the replaced bytes in the same write.
    unsent: Vec<u8>,
    skip: usize,
}

impl<T: AsyncWrite + Unpin> ReplacedStart<T> {
    fn poll_send_start(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.unsent.is_empty() {
            match ready!(Pin::new(&mut self.inner).poll_write(cx, &self.unsent))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.unsent = self.unsent.split_off(count),
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for ReplacedStart<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_read(cx, buf)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for ReplacedStart<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        if self.skip == 0 {
            ready!(self.poll_send_start(cx))?;
            return Pin::new(&mut self.inner).poll_write(cx, buf);
        }
        let (skipped, rest) = buf.split_at(self.skip.min(buf.len()));
        self.skip -= skipped.len();
        self.unsent.extend_from_slice(rest);
        Poll::Ready(Ok(buf.len()))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // hyper also flushes before it has written a request.
        if self.skip == 0 {
            ready!(self.poll_send_start(cx))?;
        }
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.as_mut().poll_flush(cx))?;
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}
