//! A TLS connection on a stream, with a side channel for datagrams.
//!
//! Between sidecars in two clusters a UDP flow is one stream of capsules (RFC 9297): the bytes of the inner TLS are the
//! values of capsules of one type, protected datagrams those of another. Gateways cannot read either, but they see where a
//! datagram begins and ends, so that they can forward it as a QUIC datagram, as RFC 9297 wants of intermediaries.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::BytesMut;
use mesh::transport::Framing;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, ReadBuf};

use crate::udp::capsule::{Capsule, CapsuleDecoder, DATAGRAM, TLS, put_capsule};
use crate::udp::datagram_protection::{
    Decryptor, Encryptor, KEYING_MATERIAL_LEN, KeyExportError, TlsRole, derive_keys,
};
use crate::udp::drop_oldest::DropOldestQueue;
use crate::udp::flow::QUEUE_CAPACITY;

/// Bytes of TLS that wait for their reader.
const TLS_BUFFER_SIZE: usize = 64 * 1024;
/// Bytes of TLS in one capsule.
const CHUNK: usize = 16 * 1024;
/// How long one direction may continue without the other.
const HALF_CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// A stream as it is, or the part of it that is TLS.
#[derive(Debug)]
pub enum MaybeSideChannel<S> {
    /// Nothing else is on the stream.
    TlsOnly(S),
    /// The stream has datagrams, too.
    WithDatagrams(DuplexStream),
}

impl<S: AsyncRead + AsyncWrite + Send + 'static> MaybeSideChannel<S> {
    /// The TLS connection on a stream, and its side channel if it has one.
    pub(crate) fn of(io: S, framing: Framing) -> (Self, Option<RawDatagramChannel>) {
        match framing {
            Framing::Tls => (Self::TlsOnly(io), None),
            Framing::Capsules => {
                let (tls, raw) = split_side_channel(io);
                (Self::WithDatagrams(tls), Some(raw))
            }
        }
    }
}

/// The datagrams of a stream, as they are on the wire.
#[derive(Debug)]
pub struct RawDatagramChannel {
    outgoing: Arc<DropOldestQueue>,
    incoming: Arc<DropOldestQueue>,
}

/// The datagrams of a flow between two sidecars.
#[derive(Debug)]
pub struct DatagramChannel {
    pub(crate) sealer: Encryptor,
    pub(crate) opener: Decryptor,
    pub(crate) outgoing: Arc<DropOldestQueue>,
    pub(crate) incoming: Arc<DropOldestQueue>,
}

impl RawDatagramChannel {
    /// Protects them with keys of the TLS connection on the same stream, whose exporter is given.
    pub(crate) fn protect(
        self,
        role: TlsRole,
        export: impl Fn([u8; KEYING_MATERIAL_LEN], &[u8]) -> Result<[u8; KEYING_MATERIAL_LEN], rustls::Error>,
    ) -> Result<DatagramChannel, KeyExportError> {
        let Self { outgoing, incoming } = self;
        derive_keys(role, export).map(|(sealer, opener)| DatagramChannel { sealer, opener, outgoing, incoming })
    }
}

/// Splits a stream of capsules, by a task that lives as long as both parts.
pub(crate) fn split_side_channel<S: AsyncRead + AsyncWrite + Send + 'static>(
    io: S,
) -> (DuplexStream, RawDatagramChannel) {
    let (local, remote) = tokio::io::duplex(TLS_BUFFER_SIZE);
    let (outgoing, incoming) =
        (Arc::new(DropOldestQueue::new(QUEUE_CAPACITY)), Arc::new(DropOldestQueue::new(QUEUE_CAPACITY)));
    let raw = RawDatagramChannel { outgoing: Arc::clone(&outgoing), incoming: Arc::clone(&incoming) };
    telemetry::spawn(async move {
        if let Err(error) = relay_capsules(io, remote, &outgoing, &incoming).await {
            tracing::debug!(%error, "a datagram stream failed");
        }
        outgoing.close();
        incoming.close();
    });
    (local, raw)
}

async fn relay_capsules(
    io: impl AsyncRead + AsyncWrite + Send,
    tls: DuplexStream,
    outgoing: &DropOldestQueue,
    incoming: &DropOldestQueue,
) -> io::Result<()> {
    let ((reader, writer), (from_tls, to_tls)) = (tokio::io::split(io), tokio::io::split(tls));
    let (up, down) = (write_capsules(from_tls, writer, outgoing), read_capsules(reader, to_tls, incoming));
    tokio::pin!(up, down);
    let other: Pin<&mut (dyn Future<Output = io::Result<()>> + Send)> = tokio::select! {
        ended = up.as_mut() => {
            ended?;
            down
        }
        ended = down.as_mut() => {
            ended?;
            up
        }
    };
    tokio::time::timeout(HALF_CLOSE_TIMEOUT, other).await.unwrap_or(Ok(()))
}

async fn write_capsules(
    mut tls: impl AsyncRead + Unpin,
    mut io: impl AsyncWrite + Unpin,
    outgoing: &DropOldestQueue,
) -> io::Result<()> {
    let (mut chunk, mut capsules) = (BytesMut::with_capacity(CHUNK), BytesMut::new());
    let mut ended = false;
    while !ended {
        chunk.clear();
        tokio::select! {
            read = tls.read_buf(&mut chunk) => match read? {
                0 => ended = true,
                _ => put_capsule(TLS, &chunk, &mut capsules),
            },
            Some(datagram) = outgoing.take() => put_capsule(DATAGRAM, &datagram, &mut capsules),
        }
        // What was queued before the end is sent before it.
        while (ended || capsules.len() < CHUNK)
            && let Some(datagram) = outgoing.try_take()
        {
            put_capsule(DATAGRAM, &datagram, &mut capsules);
        }
        io.write_all(&capsules).await?;
        io.flush().await?;
        capsules.clear();
    }
    io.shutdown().await
}

async fn read_capsules(
    mut io: impl AsyncRead + Unpin,
    mut tls: impl AsyncWrite + Unpin,
    incoming: &DropOldestQueue,
) -> io::Result<()> {
    let (mut capsules, mut chunk) = (CapsuleDecoder::default(), BytesMut::with_capacity(CHUNK));
    loop {
        chunk.clear();
        if io.read_buf(&mut chunk).await? == 0 {
            return tls.shutdown().await;
        }
        capsules.push(&chunk);
        let invalid = |error| io::Error::new(io::ErrorKind::InvalidData, error);
        while let Some(Capsule { kind, value }) = capsules.next_capsule().map_err(invalid)? {
            match kind {
                TLS => tls.write_all(&value).await?,
                DATAGRAM => _ = incoming.put(value),
                // Ignore types that a later version added.
                _ => {}
            }
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for MaybeSideChannel<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match &mut *self {
            Self::TlsOnly(io) => Pin::new(io).poll_read(cx, buf),
            Self::WithDatagrams(io) => Pin::new(io).poll_read(cx, buf),
        }
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for MaybeSideChannel<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match &mut *self {
            Self::TlsOnly(io) => Pin::new(io).poll_write(cx, bytes),
            Self::WithDatagrams(io) => Pin::new(io).poll_write(cx, bytes),
        }
    }

    /// rustls passes its records so; by default each would be a system call.
    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        match &mut *self {
            Self::TlsOnly(io) => Pin::new(io).poll_write_vectored(cx, slices),
            Self::WithDatagrams(io) => Pin::new(io).poll_write_vectored(cx, slices),
        }
    }

    fn is_write_vectored(&self) -> bool {
        matches!(self, Self::TlsOnly(io) if io.is_write_vectored())
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut *self {
            Self::TlsOnly(io) => Pin::new(io).poll_flush(cx),
            Self::WithDatagrams(io) => Pin::new(io).poll_flush(cx),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut *self {
            Self::TlsOnly(io) => Pin::new(io).poll_shutdown(cx),
            Self::WithDatagrams(io) => Pin::new(io).poll_shutdown(cx),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// At 1,200 bytes each, these fit into a queue.
    const DATAGRAMS: usize = 400;

    #[tokio::test]
    async fn tls_and_datagrams_share_a_stream() {
        let (local, remote) = tokio::io::duplex(256);
        let ((mut client, one), (mut server, two)) = (split_side_channel(local), split_side_channel(remote));
        let text = vec![7; 100_000];
        let sent = text.clone();
        let writing = telemetry::spawn(async move {
            client.write_all(&sent).await.unwrap();
            client.shutdown().await.unwrap();
            client
        });
        for number in 0..DATAGRAMS {
            assert!(one.outgoing.put(vec![number as u8; 1200].into()));
        }
        let mut read = Vec::new();
        server.read_to_end(&mut read).await.unwrap();
        assert_eq!(read, text);
        for number in 0..DATAGRAMS {
            assert_eq!(two.incoming.take().await.unwrap(), vec![number as u8; 1200]);
        }
        drop(server);
        drop(writing.await.unwrap());
        assert_eq!((one.incoming.take().await, two.incoming.take().await), (None, None), "the end is the end of both");
    }

    #[tokio::test]
    async fn datagrams_queued_before_the_end_arrive() {
        let (local, remote) = tokio::io::duplex(256);
        let ((mut client, one), (_server, two)) = (split_side_channel(local), split_side_channel(remote));
        for number in 0..DATAGRAMS {
            assert!(one.outgoing.put(vec![number as u8; 1200].into()));
        }
        client.shutdown().await.unwrap();
        for number in 0..DATAGRAMS {
            assert_eq!(two.incoming.take().await.as_deref(), Some(&[number as u8; 1200][..]));
        }
    }

    #[tokio::test]
    async fn garbage_ends_both() {
        let (local, mut remote) = tokio::io::duplex(256);
        let (mut tls, raw) = split_side_channel(local);
        remote.write_all(&[0xff; 64]).await.unwrap();
        assert_eq!(raw.incoming.take().await, None);
        assert_eq!(tls.read(&mut [0]).await.unwrap(), 0);
    }
}
