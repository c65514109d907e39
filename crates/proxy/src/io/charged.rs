//! A socket that outlives the task of its connection, after an upgrade or a CONNECT.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, ReadBuf};
use tokio::net::TcpStream;

use crate::io::copy::ChunkStream;
use crate::io::delegate::delegate_async_write;
use crate::io::stream::{AbortableStream, BoxedStream};
use crate::overload::Share;

/// Boxes a socket, which keeps the share of its connection. It is reset instead of closed if that share was shed.
pub fn charged(stream: TcpStream, share: Share) -> BoxedStream {
    Box::new(Charged { inner: stream, share, on_shed: TcpStream::abort })
}

struct Charged<T> {
    inner: T,
    share: Share,
    on_shed: fn(&T),
}

impl<T> Drop for Charged<T> {
    fn drop(&mut self) {
        if self.share.is_shed() {
            (self.on_shed)(&self.inner);
        }
    }
}

impl AsyncRead for Charged<TcpStream> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_read(cx, buffer)
    }
}

delegate_async_write!(Charged);

impl ChunkStream for Charged<TcpStream> {}

impl AbortableStream for Charged<TcpStream> {
    fn abort(&self) {
        self.inner.abort();
    }
}
