//! The stream below an HTTP/2 connection.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Sleep, sleep};

use super::keep_alive::Liveness;
use crate::io::stream::BoxedIo;

/// Reports signs of life, and closes without a loss: its shutdown waits for the peer's. A socket or tunnel that is dropped
/// while the peer still sends, if only a window update, is reset, and that destroys what has not arrived yet.
pub(crate) struct PeerIo {
    inner: BoxedIo,
    liveness: Arc<Liveness>,
    linger: Duration,
    /// From the shutdown on.
    deadline: Option<Pin<Box<Sleep>>>,
}

impl PeerIo {
    /// The shutdown waits for `linger` at most.
    pub(crate) fn boxed(inner: BoxedIo, liveness: Arc<Liveness>, linger: Duration) -> BoxedIo {
        Box::new(Self { inner, liveness, linger, deadline: None })
    }
}

impl AsyncRead for PeerIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.inner).poll_read(cx, buffer))?;
        self.liveness.note_received();
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for PeerIo {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write_vectored(cx, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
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
