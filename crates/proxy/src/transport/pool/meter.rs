//! How much a connection transfers: whether a small request would wait behind bulk.

use std::io;
use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Instant;

use mesh::transport::{DecayingByteCount, FlowClass};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// What a connection has transferred recently, both ways.
#[derive(Clone)]
pub(crate) struct Meter(Arc<Mutex<DecayingByteCount>>);

impl Default for Meter {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(DecayingByteCount::new(Instant::now()))))
    }
}

impl Meter {
    /// Whether it transfers no bulk.
    pub(crate) fn is_light(&self) -> bool {
        self.carried().class(Instant::now()) == FlowClass::Small
    }

    fn moved(&self, bytes: usize) {
        self.carried().add(Instant::now(), bytes);
    }

    fn carried(&self) -> MutexGuard<'_, DecayingByteCount> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A stream whose bytes are counted.
pub(crate) struct Metered<T> {
    io: T,
    meter: Meter,
}

impl<T> Metered<T> {
    pub(crate) fn new(io: T, meter: Meter) -> Self {
        Self { io, meter }
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Metered<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.io).poll_read(cx, buffer))?;
        self.meter.moved(buffer.filled().len() - before);
        Poll::Ready(Ok(()))
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Metered<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let count = ready!(Pin::new(&mut self.io).poll_write(cx, bytes))?;
        self.meter.moved(count);
        Poll::Ready(Ok(count))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let count = ready!(Pin::new(&mut self.io).poll_write_vectored(cx, slices))?;
        self.meter.moved(count);
        Poll::Ready(Ok(count))
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}
