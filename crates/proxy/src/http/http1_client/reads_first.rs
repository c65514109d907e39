//! Lets a response arrive although its request can no longer be written.
//!
//! A server may answer an upload early, such as with 413, and close. hyper would report the failed write and drop the response.

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// A stream whose failed write stays pending. The reader gets the error after the bytes that have arrived.
pub(crate) struct ReadsFirst<T> {
    inner: T,
    failure: Option<io::ErrorKind>,
}

impl<T: Unpin> ReadsFirst<T> {
    pub(crate) fn new(inner: T) -> Self {
        Self { inner, failure: None }
    }

    fn write<R>(
        &mut self,
        cx: &mut Context<'_>,
        write: impl FnOnce(Pin<&mut T>, &mut Context<'_>) -> Poll<io::Result<R>>,
    ) -> Poll<io::Result<R>> {
        if self.failure.is_some() {
            return Poll::Pending;
        }
        match ready!(write(Pin::new(&mut self.inner), cx)) {
            // After these errors the stream has an end to read, so the connection does not hang.
            Err(error) if matches!(error.kind(), io::ErrorKind::BrokenPipe | io::ErrorKind::ConnectionReset) => {
                self.failure = Some(error.kind());
                cx.waker().wake_by_ref();
                Poll::Pending
            }
            written => Poll::Ready(written),
        }
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for ReadsFirst<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        ready!(Pin::new(&mut self.inner).poll_read(cx, buf))?;
        // A socket reports a reset once, and then reads as ended. Only before `BrokenPipe` was that end sent.
        match self.failure {
            Some(kind @ io::ErrorKind::ConnectionReset) if buf.filled().len() == before => {
                Poll::Ready(Err(kind.into()))
            }
            _ => Poll::Ready(Ok(())),
        }
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for ReadsFirst<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        self.write(cx, |inner, cx| inner.poll_write(cx, buf))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.write(cx, |inner, cx| inner.poll_write_vectored(cx, bufs))
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.write(cx, AsyncWrite::poll_flush)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use http::Request;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::super::Http1Client;
    use super::*;
    use crate::http::body;

    #[tokio::test(start_paused = true)]
    async fn an_early_response_arrives_after_the_write_has_failed() {
        for (response, expected) in [("HTTP/1.1 413 No\r\ncontent-length: 0\r\n\r\n", Some(413)), ("", None)] {
            let ((reader, mut responses), (writer, mut requests)) = (tokio::io::duplex(4096), tokio::io::duplex(4096));
            telemetry::spawn(async move {
                requests.read_u8().await.unwrap();
                drop(requests);
                tokio::time::sleep(Duration::from_millis(1)).await;
                let _client_has_left = responses.write_all(response.as_bytes()).await;
            });
            let stream = Box::new(ReadsFirst::new(tokio::io::join(reader, writer)));
            let mut client = Http1Client::handshake(stream).await.unwrap();
            let sent = client.send(Request::post("/").body(body::full(vec![0; 1 << 20])).unwrap()).await;
            assert_eq!(sent.ok().map(|response| response.status().as_u16()), expected);
        }
    }
}
