//! The owner of a TCP socket, which charges, closes and resets it.
//!
//! **Invariant:** a broken transfer never looks complete. Until its shutdown the socket has a linger time of zero,
//! so the kernel resets the connection however the socket is closed, even if the process is killed.

mod closing;

use std::io::{self, IoSlice};
use std::net::Shutdown;
use std::ops::Deref;
use std::os::fd::AsRawFd;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};

use socket2::SockRef;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

use crate::io::copy::{ChunkStream, abort_tcp};
use crate::io::stream::AbortableStream;
use crate::overload::{SHED, Share};

/// A TCP connection that is reset when it is dropped, unless its sending side was shut down.
#[derive(Debug)]
pub struct Socket {
    stream: TcpStream,
    /// The charge of an accepted connection.
    share: Option<Share>,
    ending: Ending,
    is_aborted: AtomicBool,
    /// Set while the shutdown of a connection to a server waits.
    delivery: Option<Box<closing::Delivery>>,
}

/// What the peer gets if the socket is dropped now, and was neither aborted nor shed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ending {
    Reset,
    /// The end of TCP before the end of TLS or of an HTTP message, which the peer treats as a failure.
    Truncated,
    Complete,
}

impl Socket {
    /// Takes over a connection to a server. The flow that uses it pays for it, so its shutdown waits for the delivery.
    pub(crate) fn dialled(stream: TcpStream) -> Self {
        Self::new(stream, None)
    }

    /// Takes over a client's connection. The share lasts until the client has the last bytes, and shedding it fails the socket.
    pub(crate) fn accepted(stream: TcpStream, share: Share) -> Self {
        share.set_socket(Some(stream.as_raw_fd()));
        Self::new(stream, Some(share))
    }

    fn new(stream: TcpStream, share: Option<Share>) -> Self {
        abort_tcp(&stream);
        Self { stream, share, ending: Ending::Reset, is_aborted: AtomicBool::new(false), delivery: None }
    }

    /// For mutual TLS with another proxy. TLS detects a truncation, and a reset could discard an alert. The send queue holds
    /// the data of many flows, so it is no reason to shed the connection.
    pub(crate) fn between_proxies(mut self) -> Self {
        self.share.iter().for_each(|share| share.set_socket(None));
        self.allow_truncation();
        self
    }

    fn end_without_reset(&mut self, ending: Ending) {
        self.ending = ending;
        // Fails only on a socket that is gone already.
        let _ = SockRef::from(&self.stream).set_linger(None);
    }

    fn must_reset(&self) -> bool {
        self.is_aborted.load(Ordering::Relaxed) || self.share.as_ref().is_some_and(Share::is_shed)
    }

    /// After an upgrade the task of the connection has ended, so nothing else waits for its share.
    fn unless_shed<T>(&self, cx: &Context<'_>, polled: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        match &self.share {
            Some(share) if polled.is_pending() => {
                share.poll_shed(cx).map(|()| Err(io::Error::new(io::ErrorKind::ConnectionAborted, SHED)))
            }
            _ => polled,
        }
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.share.iter().for_each(|share| share.set_socket(None));
        let stall_timeout = match self.ending {
            Ending::Reset => return,
            _ if self.must_reset() => return abort_tcp(&self.stream),
            Ending::Truncated => {
                let _ = SockRef::from(&self.stream).shutdown(Shutdown::Write);
                closing::SHORT_DELIVERY_TIMEOUT
            }
            Ending::Complete => closing::DELIVERY_TIMEOUT,
        };
        if let Some(share) = self.share.take() {
            closing::keep_until_delivered(&self.stream, share, stall_timeout);
        }
    }
}

/// For addresses and socket options.
impl Deref for Socket {
    type Target = TcpStream;

    fn deref(&self) -> &TcpStream {
        &self.stream
    }
}

impl AsyncRead for Socket {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let read = Pin::new(&mut self.stream).poll_read(cx, buffer);
        self.unless_shed(cx, read)
    }
}

impl AsyncWrite for Socket {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.unless_shed(cx, written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(cx, slices);
        self.unless_shed(cx, written)
    }

    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.must_reset() {
            return Poll::Ready(Err(io::ErrorKind::ConnectionAborted.into()));
        }
        let this = &mut *self;
        if this.ending != Ending::Complete {
            ready!(Pin::new(&mut this.stream).poll_shutdown(cx))?;
            this.end_without_reset(Ending::Complete);
            this.delivery = this.share.is_none().then(Box::default);
        }
        if let Some(delivery) = &mut this.delivery
            && !ready!(delivery.poll(cx, &SockRef::from(&this.stream), || closing::DELIVERY_TIMEOUT))
        {
            this.abort();
            return Poll::Ready(Err(io::Error::new(
                io::ErrorKind::TimedOut,
                "the server does not read the last bytes",
            )));
        }
        Poll::Ready(Ok(()))
    }
}

impl ChunkStream for Socket {}

impl AbortableStream for Socket {
    fn abort(&self) {
        self.is_aborted.store(true, Ordering::Relaxed);
    }

    fn allow_truncation(&mut self) {
        self.end_without_reset(Ending::Truncated);
    }
}

#[cfg(test)]
mod tests;
