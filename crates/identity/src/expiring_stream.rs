//! A connection that breaks when its peer's identity, or its own lifetime, ends.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use crate::chain::PeerIdentity;
use crate::credentials::Credentials;
use crate::expiry::EndReason;

/// Forwards reads and writes until the connection must end. From then on they fail with
/// [`io::ErrorKind::ConnectionAborted`] and the [`EndReason`].
pub struct ExpiringStream<IO> {
    stream: IO,
    expiry: Pin<Box<dyn Future<Output = EndReason> + Send>>,
    /// Set once `expiry` has resolved: it must not be polled again.
    ended: Option<EndReason>,
}

impl<IO> ExpiringStream<IO> {
    /// Ends when `expiry` resolves.
    pub fn new(stream: IO, expiry: impl Future<Output = EndReason> + Send + 'static) -> Self {
        Self { stream, expiry: Box::pin(expiry), ended: None }
    }

    /// Ends when the peer's certificate expires or is no longer trusted.
    pub fn while_trusted(stream: IO, credentials: Credentials, peer: PeerIdentity) -> Self {
        Self::new(stream, async move { credentials.wait_for_expiry(&peer).await })
    }

    /// Ends after a time: for peers without a certificate.
    pub fn with_lifetime(stream: IO, lifetime: Duration) -> Self {
        Self::new(stream, async move {
            tokio::time::sleep(lifetime).await;
            EndReason::LifetimeOver(lifetime)
        })
    }

    /// Called by reads and writes: HTTP/2 reads nothing while its peer reads nothing, so a peer that stopped reading
    /// would never be checked.
    fn check_expiry(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        if self.ended.is_none()
            && let Poll::Ready(reason) = self.expiry.as_mut().poll(cx)
        {
            self.ended = Some(reason);
        }
        match &self.ended {
            Some(reason) => Err(io::Error::new(io::ErrorKind::ConnectionAborted, reason.clone())),
            None => Ok(()),
        }
    }
}

impl<IO: AsyncRead + Unpin> AsyncRead for ExpiringStream<IO> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.check_expiry(cx)?;
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl<IO: AsyncWrite + Unpin> AsyncWrite for ExpiringStream<IO> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        self.check_expiry(cx)?;
        Pin::new(&mut self.stream).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.check_expiry(cx)?;
        Pin::new(&mut self.stream).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.check_expiry(cx)?;
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::sync::oneshot;
    use tokio::time::Instant;

    use super::*;

    const LIFETIME: Duration = Duration::from_secs(30);

    #[tokio::test]
    async fn after_expiry_nothing_is_read_nor_written_nor_flushed() {
        let (local, mut remote) = tokio::io::duplex(64);
        let (expire, expired) = oneshot::channel();
        let mut local = ExpiringStream::new(local, async move { expired.await.unwrap() });
        local.write_all(b"before").await.unwrap();
        remote.write_all(b"before").await.unwrap();
        assert_eq!(local.read_u8().await.unwrap(), b'b');
        expire.send(EndReason::CertificateExpired).unwrap();
        for error in [
            local.write_all(b"after").await.unwrap_err(),
            local.write_all(b"after").await.unwrap_err(),
            local.flush().await.unwrap_err(),
            local.read_u8().await.unwrap_err(),
        ] {
            assert_eq!(error.kind(), io::ErrorKind::ConnectionAborted);
            assert_eq!(error.to_string(), "the peer's certificate has expired");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_write_that_waits_for_a_peer_that_reads_nothing_ends_too() {
        let (local, _remote) = tokio::io::duplex(1);
        let error = ExpiringStream::with_lifetime(local, LIFETIME).write_all(b"more than fits").await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::ConnectionAborted);
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_with_a_lifetime_ends_after_it() {
        let (local, _remote) = tokio::io::duplex(64);
        let begin = Instant::now();
        let error = ExpiringStream::with_lifetime(local, LIFETIME).read_u8().await.unwrap_err();
        assert_eq!(error.to_string(), "the connection was open for longer than 30s");
        assert_eq!(begin.elapsed().as_secs(), LIFETIME.as_secs());
    }
}
