//! The stream below an HTTP/2 connection.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use mesh::transport::Backlog;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, Sleep, sleep};

use super::keep_alive::Liveness;
use super::meter::ConnectionMeter;
use crate::io::stream::{BoxedIo, discard_input};

/// So many bytes after the last stream are more than the frames that end a connection.
const BACKLOG_MIN: usize = 16 << 10;

/// Reports signs of life, and closes without a loss: its shutdown waits for the peer's. A socket or tunnel that is dropped
/// while the peer still sends, if only a window update, is reset, and that destroys what has not arrived yet.
pub(crate) struct PeerIo {
    inner: BoxedIo,
    liveness: Arc<Liveness>,
    linger: Duration,
    /// Set if the end may drop cancelled bytes, with the time that the last messages get before that.
    backlog: Option<(ConnectionMeter, Duration)>,
    closing: Option<Closing>,
}

/// The wait for the peer to close too.
struct Closing {
    deadline: Pin<Box<Sleep>>,
    /// The deadline if a backlog arrives.
    hurried: Option<Instant>,
    discarded: usize,
    is_shut_down: bool,
}

impl PeerIo {
    /// The shutdown waits for `linger` at most. Zero is for peers that are not proxies.
    pub(super) fn new(inner: BoxedIo, liveness: Arc<Liveness>, linger: Duration) -> Self {
        Self { inner, liveness, linger, backlog: None, closing: None }
    }

    /// Lets the shutdown wait only for `grace` if the connection holds nothing but cancelled transfers.
    pub(super) fn drop_backlog(&mut self, meter: ConnectionMeter, grace: Duration) {
        self.backlog = Some((meter, grace));
    }

    fn poll_begin_closing(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<Closing>> {
        let (backlog, grace) = self
            .backlog
            .as_ref()
            .map_or((Backlog::Keep, self.linger), |(meter, grace)| (meter.uploads().backlog(), *grace));
        self.liveness.is_closing.store(true, Ordering::Relaxed);
        // A gateway that has the end of a flow delivers all that came before, and sees no later reset.
        let is_shut_down = backlog != Backlog::DropAll;
        if is_shut_down && Pin::new(&mut self.inner).poll_shutdown(cx)?.is_pending() {
            discard_input(&mut self.inner, cx);
            return Poll::Pending;
        }
        Poll::Ready(Ok(Closing {
            deadline: Box::pin(sleep(if is_shut_down { self.linger } else { grace })),
            hurried: (backlog == Backlog::DropIncoming).then(|| Instant::now() + grace),
            discarded: 0,
            is_shut_down,
        }))
    }
}

impl AsyncRead for PeerIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        ready!(Pin::new(&mut self.inner).poll_read(cx, buffer)).inspect_err(|error| {
            if let Some(rustls::Error::AlertReceived(alert)) = error.get_ref().and_then(|it| it.downcast_ref()) {
                self.liveness.alert.get_or_init(|| *alert);
            }
        })?;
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
        let this = &mut *self;
        if this.closing.is_none() {
            this.closing = Some(ready!(this.poll_begin_closing(cx))?);
        }
        let Some(closing) = this.closing.as_mut().filter(|_| !this.linger.is_zero()) else {
            return Poll::Ready(Ok(()));
        };
        let mut discarded = [0; 4096];
        while closing.deadline.as_mut().poll(cx).is_pending() {
            let mut buffer = ReadBuf::new(&mut discarded);
            if ready!(Pin::new(&mut this.inner).poll_read(cx, &mut buffer)).is_err() || buffer.filled().is_empty() {
                if !closing.is_shut_down {
                    // The peer has closed, so a failure loses nothing.
                    let _ = ready!(Pin::new(&mut this.inner).poll_shutdown(cx));
                }
                break;
            }
            closing.discarded += buffer.filled().len();
            if let Some(hurried) = closing.hurried.take_if(|_| closing.discarded >= BACKLOG_MIN) {
                closing.deadline.as_mut().reset(hurried);
            }
        }
        Poll::Ready(Ok(()))
    }
}
