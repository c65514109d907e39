//! Mutual TLS for HTTP/2 between proxies, on which both ends present their renewed certificates (ADR 19).
//!
//! Proofs travel in an extension frame, which every HTTP/2 implementation ignores (RFC 9113, section 5.5). [`Renewing`]
//! adds and reads the frames below HTTP/2, so neither flow control, stream limits nor a GOAWAY can hold them back.

mod frames;

use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::{Buf, Bytes};
use identity::{Credentials, PeerIdentity, Renewal, RenewalInbox, RenewalOutbox, Side, TlsError};
use rustls::{ClientConfig, ConnectionCommon, ServerConfig};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::Instant;
use tokio_rustls::{client, server};

use crate::io::stream::{BoxFuture, written_parts};
use crate::io::when_woken::when_woken;
use frames::{FrameCursor, renewal_frame};

/// As [`identity::connect_tls`], for a connection that lasts as long as both ends renew their certificates.
pub async fn connect_tls<T: AsyncRead + AsyncWrite + Unpin>(
    credentials: &Credentials,
    config: Arc<ClientConfig>,
    io: T,
    timeout: Duration,
) -> Result<(Renewing<client::TlsStream<T>>, PeerIdentity), TlsError> {
    connect_tls_at(None, credentials, config, io, timeout).await
}

/// As [`connect_tls`], with the server name of [`identity::connect_tls_at`].
pub async fn connect_tls_at<T: AsyncRead + AsyncWrite + Unpin>(
    address: Option<&str>,
    credentials: &Credentials,
    config: Arc<ClientConfig>,
    io: T,
    timeout: Duration,
) -> Result<(Renewing<client::TlsStream<T>>, PeerIdentity), TlsError> {
    let renewal = Renewal::prepare(credentials);
    let began = Instant::now();
    let (tls, mut peer) = identity::connect_tls_at(address, config, io, timeout).await?;
    let boxes = bind(renewal, Side::Client, &mut peer, tls.get_ref().1)?;
    Ok((Renewing::new(tls, Side::Client, boxes, began.elapsed()), peer))
}

/// As [`identity::accept_tls`], for a connection that lasts as long as both ends renew their certificates.
pub async fn accept_tls<T: AsyncRead + AsyncWrite + Unpin>(
    credentials: &Credentials,
    config: Arc<ServerConfig>,
    io: T,
    timeout: Duration,
) -> Result<(Renewing<server::TlsStream<T>>, PeerIdentity), TlsError> {
    let renewal = Renewal::prepare(credentials);
    let began = Instant::now();
    let (tls, mut peer) = identity::accept_tls(config, io, timeout).await?;
    let boxes = bind(renewal, Side::Server, &mut peer, tls.get_ref().1)?;
    Ok((Renewing::new(tls, Side::Server, boxes, began.elapsed()), peer))
}

fn bind<D>(
    renewal: Renewal,
    side: Side,
    peer: &mut PeerIdentity,
    tls: &ConnectionCommon<D>,
) -> Result<(RenewalOutbox, RenewalInbox), TlsError> {
    let export = |output: &mut [u8], label: &[u8]| tls.export_keying_material(output, label, None).map(drop);
    renewal.bind(side, peer, export).map_err(TlsError::Handshake)
}

/// The TLS stream of an HTTP/2 connection. It inserts the local proofs between the frames that are written, and copies the
/// peer's proofs from what is read.
///
/// **Invariant:** one task reads and writes, and it reads whenever it is woken. An HTTP/2 connection does.
pub struct Renewing<T> {
    tls: T,
    read: FrameCursor,
    written: FrameCursor,
    inbox: RenewalInbox,
    /// Resolves when a proof is due; `None` after the shutdown.
    next_proof: Option<BoxFuture<'static, (Vec<u8>, RenewalOutbox)>>,
    /// What is left to write of a proof's frame.
    unwritten: Bytes,
    /// A proof is not completely written and flushed.
    is_sending: bool,
    round_trip: Duration,
}

fn wait_for_proof(mut outbox: RenewalOutbox) -> BoxFuture<'static, (Vec<u8>, RenewalOutbox)> {
    Box::pin(when_woken(async move { (outbox.next_proof().await, outbox) }))
}

/// The start of what one side of HTTP/2 writes, and of what it reads.
fn cursors(side: Side) -> (FrameCursor, FrameCursor) {
    match side {
        Side::Client => (FrameCursor::of_client(), FrameCursor::of_server()),
        Side::Server => (FrameCursor::of_server(), FrameCursor::of_client()),
    }
}

impl<T> Renewing<T> {
    fn new(tls: T, side: Side, (outbox, inbox): (RenewalOutbox, RenewalInbox), round_trip: Duration) -> Self {
        let (written, read) = cursors(side);
        let next_proof = Some(wait_for_proof(outbox));
        Self { tls, read, written, inbox, next_proof, unwritten: Bytes::new(), is_sending: false, round_trip }
    }

    /// Sets the side of HTTP/2 before the first byte. By default, it is the side of TLS.
    #[must_use]
    pub fn with_http2_side(mut self, side: Side) -> Self {
        (self.written, self.read) = cursors(side);
        self
    }

    /// How long the handshake took: one round trip on a connection without a queue, and about a millisecond of CPU.
    pub fn round_trip(&self) -> Duration {
        self.round_trip
    }

    /// The stream below.
    pub fn tls(&self) -> &T {
        &self.tls
    }

    /// The stream below, to configure it. Nothing may be read or written on it.
    pub(crate) fn tls_mut(&mut self) -> &mut T {
        &mut self.tls
    }

    /// The stream below, of a connection that has turned out not to be HTTP/2.
    pub fn into_tls(self) -> T {
        self.tls
    }
}

impl<T: AsyncWrite + Unpin> Renewing<T> {
    /// Takes the next proof if one is due, unless the previous one still waits to be written.
    fn take_due_proof(&mut self, cx: &mut Context<'_>) {
        while self.unwritten.is_empty()
            && let Some(next_proof) = &mut self.next_proof
            && let Poll::Ready((proof, outbox)) = next_proof.as_mut().poll(cx)
        {
            *next_proof = wait_for_proof(outbox);
            (self.unwritten, self.is_sending) = (renewal_frame(&proof).into(), true);
        }
    }

    /// Sends the proof that waits, unless HTTP/2 is in the middle of a frame.
    fn poll_send_proof(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        while self.is_sending && self.written.is_between_frames() {
            if self.unwritten.is_empty() {
                ready!(Pin::new(&mut self.tls).poll_flush(cx))?;
                self.is_sending = false;
                self.take_due_proof(cx);
                continue;
            }
            match ready!(Pin::new(&mut self.tls).poll_write(cx, &self.unwritten))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                count => self.unwritten.advance(count),
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl<T: AsyncRead + AsyncWrite + Unpin> AsyncRead for Renewing<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        // An idle connection only reads. A failure must not hide what the peer has sent; the next write reports it.
        self.take_due_proof(cx);
        let _later = self.poll_send_proof(cx);
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.tls).poll_read(cx, buffer))?;
        if let Some(proof) = self.read.advance(&buffer.filled()[before..]) {
            self.inbox.receive(&proof);
        }
        Poll::Ready(Ok(()))
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Renewing<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        ready!(self.poll_send_proof(cx))?;
        // A proof that waits must not miss the end of the frame.
        let length = if self.is_sending { self.written.step().min(bytes.len()) } else { bytes.len() };
        let count = ready!(Pin::new(&mut self.tls).poll_write(cx, &bytes[..length]))?;
        self.written.advance(&bytes[..count]);
        Poll::Ready(Ok(count))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if self.is_sending {
            return self.poll_write(cx, slices.iter().find(|slice| !slice.is_empty()).map_or(&[], |slice| slice));
        }
        let count = ready!(Pin::new(&mut self.tls).poll_write_vectored(cx, slices))?;
        for part in written_parts(slices, count) {
            self.written.advance(part);
        }
        Poll::Ready(Ok(count))
    }

    fn is_write_vectored(&self) -> bool {
        self.tls.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        ready!(self.poll_send_proof(cx))?;
        Pin::new(&mut self.tls).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.next_proof = None;
        ready!(self.poll_send_proof(cx))?;
        Pin::new(&mut self.tls).poll_shutdown(cx)
    }
}
