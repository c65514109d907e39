//! The end of TLS with programs outside the mesh, many of which close TCP without `close_notify`.

use std::io::{self, ErrorKind};
use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// A TLS stream for which the end of the transport may count as its own end, as in Envoy. An error would reset the other side of
/// the flow and destroy what is still on its way there.
#[derive(Debug)]
pub struct TlsClose<T> {
    inner: T,
    lenient: bool,
}

impl<T> TlsClose<T> {
    /// For a peer outside the mesh.
    pub fn lenient(inner: T) -> Self {
        Self { inner, lenient: true }
    }

    /// For a proxy of the mesh, which always sends `close_notify`: without it the stream was cut.
    pub fn strict(inner: T) -> Self {
        Self { inner, lenient: false }
    }

    /// The stream itself.
    pub fn get_ref(&self) -> &T {
        &self.inner
    }

    pub(super) fn inner_mut(&mut self) -> &mut T {
        &mut self.inner
    }

    fn excuse(&self, result: io::Result<()>, kind: ErrorKind) -> io::Result<()> {
        result.or_else(|error| if self.lenient && error.kind() == kind { Ok(()) } else { Err(error) })
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for TlsClose<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_read(cx, buf).map(|read| self.excuse(read, ErrorKind::UnexpectedEof))
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for TlsClose<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.inner.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    /// A peer that has closed need not wait for our `close_notify` either.
    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_shutdown(cx).map(|shut| self.excuse(shut, ErrorKind::BrokenPipe))
    }
}
