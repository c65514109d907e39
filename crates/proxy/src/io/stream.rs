//! The byte streams that proxies relay and serve.
//!
//! They are boxed where they enter. HTTP/1, HTTP/2 and the engines are then not compiled for each type of stream in
//! each program.

use std::io::IoSlice;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, DuplexStream, ReadBuf};
use tokio::net::TcpStream;

use crate::io::copy::{ChunkStream, abort_tcp};

/// A stream that can be reset instead of ended cleanly, so that a reset on one side becomes one on the other.
pub trait AbortableStream: Io + ChunkStream {
    /// Makes a later drop reset the stream.
    fn abort(&self);

    /// Lets a later drop close TCP normally, so that the bytes written so far arrive. Call it only if the framing of those
    /// bytes tells the peer that they are incomplete. TLS still sends no `close_notify`.
    fn allow_truncation(&mut self) {}

    /// Tells the peer of a flushed stream that the transfer has failed, if there is a clearer way than the reset on drop.
    fn poll_signal_failure(&mut self, _cx: &mut Context<'_>) -> Poll<()> {
        Poll::Ready(())
    }
}

/// Any stream that can be reset.
pub type BoxedStream = Box<dyn AbortableStream>;

/// What a protocol runs on.
pub trait Io: AsyncRead + AsyncWrite + Unpin + Send + 'static {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send + 'static> Io for T {}

pub(crate) type BoxedIo = Box<dyn Io>;

/// The future of an `async fn` is compiled in every crate that awaits it, with all that it calls. This one is not.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// What a vectored write of `count` bytes has taken of each slice.
pub(crate) fn written_parts<'a>(slices: &'a [IoSlice<'_>], mut count: usize) -> impl Iterator<Item = &'a [u8]> {
    slices.iter().map(move |slice| {
        let part = &slice[..count.min(slice.len())];
        count -= part.len();
        part
    })
}

impl AbortableStream for TcpStream {
    fn abort(&self) {
        abort_tcp(self);
    }
}

/// A pipe knows only one way to end.
impl AbortableStream for DuplexStream {
    fn abort(&self) {}
}

/// Reads and drops what has arrived, for a connection whose last bytes cannot be written yet. They may wait for these
/// reads: the peer may be closing too, or the connection may be moving to another gateway.
pub(crate) fn discard_input(stream: &mut (impl AsyncRead + Unpin), cx: &mut Context<'_>) {
    let mut discarded = [0; 4096];
    loop {
        let mut buffer = ReadBuf::new(&mut discarded);
        let read = Pin::new(&mut *stream).poll_read(cx, &mut buffer);
        if !matches!(read, Poll::Ready(Ok(()))) || buffer.filled().is_empty() {
            return;
        }
    }
}
