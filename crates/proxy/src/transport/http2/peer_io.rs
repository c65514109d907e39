//! The stream below an HTTP/2 connection.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, BytesMut};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

use super::keep_alive::Liveness;
use crate::io::stream::BoxedIo;

/// The most bytes that are read while a write waits: more than the buffers between two proxies need to move again.
const READ_AHEAD_MAX: usize = 8 << 20;

/// Reports signs of life, and closes without a loss: its shutdown waits for the peer's. A socket or tunnel that is dropped
/// while the peer still sends, if only a window update, is reset, and that destroys what has not arrived yet.
///
/// With a proxy it also reads while a write waits. `h2` reads nothing while it cannot write a setting or a ping, so two ends
/// that both send bulk would wait for each other forever.
pub(crate) struct PeerIo {
    inner: BoxedIo,
    liveness: Arc<Liveness>,
    linger: Duration,
    /// From the shutdown on.
    deadline: Option<Pin<Box<Sleep>>>,
    /// What was read while a write waited, and the error behind it.
    unread: BytesMut,
    error: Option<io::Error>,
}

impl PeerIo {
    /// The shutdown waits for `linger` at most. Zero is for peers that are not proxies.
    pub(crate) fn boxed(inner: BoxedIo, liveness: Arc<Liveness>, linger: Duration) -> BoxedIo {
        Box::new(Self { inner, liveness, linger, deadline: None, unread: BytesMut::new(), error: None })
    }

    /// Returns the result of a write, after reading what has arrived if that is pending.
    fn read_if_pending<T>(&mut self, cx: &mut Context<'_>, written: Poll<T>) -> Poll<T> {
        if written.is_ready() || self.linger.is_zero() {
            return written;
        }
        let mut chunk = [0; 16 * 1024];
        while self.unread.len() < READ_AHEAD_MAX && self.error.is_none() {
            let mut buffer = ReadBuf::new(&mut chunk);
            match Pin::new(&mut self.inner).poll_read(cx, &mut buffer) {
                Poll::Ready(Ok(())) if !buffer.filled().is_empty() => self.unread.extend_from_slice(buffer.filled()),
                Poll::Ready(Err(error)) => self.error = Some(error),
                Poll::Ready(Ok(())) | Poll::Pending => break,
            }
            self.liveness.note_received();
            // `h2` may be waiting for these bytes.
            cx.waker().wake_by_ref();
        }
        written
    }
}

impl AsyncRead for PeerIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        if !self.unread.is_empty() {
            let count = self.unread.len().min(buffer.remaining());
            buffer.put_slice(&self.unread[..count]);
            self.unread.advance(count);
            if self.unread.is_empty() {
                self.unread = BytesMut::new();
            }
            return Poll::Ready(Ok(()));
        }
        if let Some(error) = self.error.take() {
            return Poll::Ready(Err(error));
        }
        ready!(Pin::new(&mut self.inner).poll_read(cx, buffer))?;
        self.liveness.note_received();
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for PeerIo {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.inner).poll_write(cx, bytes);
        self.read_if_pending(cx, written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.inner).poll_write_vectored(cx, slices);
        self.read_if_pending(cx, written)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = Pin::new(&mut self.inner).poll_flush(cx);
        self.read_if_pending(cx, flushed)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Self { inner, linger, deadline, .. } = &mut *self;
        if deadline.is_none() {
            ready!(Pin::new(&mut *inner).poll_shutdown(cx))?;
        }
        let deadline = deadline.get_or_insert_with(|| Box::pin(sleep(*linger)));
        let mut discarded = [0; 4096];
        while !linger.is_zero() && deadline.as_mut().poll(cx).is_pending() {
            let mut buffer = ReadBuf::new(&mut discarded);
            if ready!(Pin::new(&mut *inner).poll_read(cx, &mut buffer)).is_err() || buffer.filled().is_empty() {
                break;
            }
        }
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};

    use super::super::keep_alive::IsRemoved;
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn two_ends_that_write_before_they_read_do_not_block_each_other() {
        let sent: Vec<u8> = (0..251).cycle().take(100_000).collect();
        let end = async |io: DuplexStream| {
            let mut io = PeerIo::boxed(Box::new(io), Liveness::new(None, IsRemoved::default()), Duration::from_secs(1));
            io.write_all(&sent).await.unwrap();
            let mut received = vec![0; sent.len()];
            io.read_exact(&mut received).await.unwrap();
            assert_eq!(received, sent);
        };
        let (a, b) = tokio::io::duplex(1000);
        tokio::time::timeout(Duration::from_secs(1), async { tokio::join!(end(a), end(b)) }).await.unwrap();
    }
}
