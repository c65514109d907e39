//! One HTTP/1.1 request on a connection of its own: an upgrade, or one whose target hyper cannot write.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use http::header::{CONNECTION, HeaderValue};
use http::{Method, Request, Response, Uri};
use hyper::body::Incoming;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, BufWriter, ReadBuf};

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
) -> Result<Response<Incoming>, UpstreamError> {
    framing::frame_http1_request(&mut request);
    if request.method() != Method::CONNECT {
        // The side that closes first keeps its port in TIME_WAIT, and the server needs only one.
        request.headers_mut().entry(CONNECTION).or_insert(HeaderValue::from_static("close"));
    }
    // The method and the target wait in the buffer for the rest of the head; hyper's own are dropped.
    let mut inner = BufWriter::new(io);
    let start = [request.method().as_str().as_bytes(), b" ", &target::on_the_wire(&request)].concat();
    inner.write_all(&start).await.map_err(|error| UpstreamError::connect(format!("{upstream}: {error}")))?;
    *request.uri_mut() = Uri::from_static("/");
    let io: BoxedIo = Box::new(SkipWritten { inner, skip: request.method().as_str().len() + " /".len() });
    let broken = |error: &hyper::Error| UpstreamError::from_hyper(error, false, upstream);
    let mut client = Http1Client::handshake(io).await.map_err(|error| broken(&error))?;
    let response = client.send(request).await.map_err(|error| broken(error.error()))?;
    framing::reframe_http1_response(response, upstream)
}

/// Drops the first bytes that are written.
struct SkipWritten<T> {
    inner: T,
    skip: usize,
}

impl<T: AsyncRead + Unpin> AsyncRead for SkipWritten<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_read(cx, buf)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for SkipWritten<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        if self.skip == 0 {
            return Pin::new(&mut self.inner).poll_write(cx, buf);
        }
        let count = self.skip.min(buf.len());
        self.skip -= count;
        Poll::Ready(Ok(count))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}
