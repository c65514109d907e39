//! The tunnel over TCP: mutual TLS, and inside it HTTP/2 with CONNECT streams in place of QUIC streams.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use identity::{PeerIdentity, PeerPolicy};
use mesh::model::TrustDomain;
use mesh::transport::STREAMS_PER_CONNECTION;
use proxy::io::batch::ReadAhead;
use proxy::transport::hbone;
use proxy::transport::http2::{Pings, WAN_FRAME};
use proxy::transport::renewal::{Renewing, connect_tls};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;

use super::quic::Windows;
use crate::records::wire_meter::WireTotals;
use crate::tunnel::settings::TunnelSettings;

/// How long the TLS handshake may take.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);

/// How the same tunnel is run over HTTP/2.
pub(super) fn http2_settings(tunnel: &TunnelSettings) -> hbone::Settings {
    hbone::Settings {
        max_concurrent_streams: STREAMS_PER_CONNECTION,
        stream_window: u32::try_from(Windows::OVER_TCP.stream).unwrap_or(u32::MAX),
        max_frame: WAN_FRAME,
        // CONNECT and nothing else: the tunnel header is a frame on the stream.
        max_header_list: 4 * 1024,
        // Probes detect unresponsive connections, as on QUIC; pings only close dead ones.
        pings: Some(Pings::every(tunnel.keep_alive(), tunnel.idle_timeout - tunnel.keep_alive())),
        listener: "tunnel",
        ..hbone::Settings::default()
    }
}

/// The bytes that passed a socket.
#[derive(Debug, Default)]
pub(crate) struct SocketBytes {
    sent: AtomicU64,
    received: AtomicU64,
}

impl SocketBytes {
    pub(super) fn totals(&self) -> WireTotals {
        WireTotals {
            sent_bytes: self.sent.load(Ordering::Relaxed),
            received_bytes: self.received.load(Ordering::Relaxed),
            ..WireTotals::default()
        }
    }
}

/// Connects to the gateway of a trust domain at `address`, and counts the connection in `bytes`.
pub(crate) async fn connect(
    address: SocketAddr,
    credentials: &identity::Credentials,
    trust_domain: &TrustDomain,
    bytes: Arc<SocketBytes>,
) -> Result<(Renewing<impl AsyncRead + AsyncWrite + Unpin + Send + use<>>, PeerIdentity), String> {
    let peers = PeerPolicy::System { account: "gateway", trust_domain: Some(trust_domain.clone()) };
    let config = credentials.client_config(peers, &[api::TUNNEL_TCP_ALPN]).map_err(|error| error.to_string())?;
    let stream = TcpStream::connect(address).await.map_err(|error| format!("TCP: {error}"))?;
    let _ = stream.set_nodelay(true);
    let counting = ReadAhead::new(Counting { stream, bytes });
    connect_tls(credentials, config, counting, HANDSHAKE_TIMEOUT)
        .await
        .map_err(|error| format!("TLS over TCP: {error}"))
}

/// A TCP stream that counts its bytes.
#[derive(Debug)]
struct Counting {
    stream: TcpStream,
    bytes: Arc<SocketBytes>,
}

impl Counting {
    fn count_sent(&self, count: usize) -> usize {
        self.bytes.sent.fetch_add(count as u64, Ordering::Relaxed);
        count
    }
}

impl AsyncRead for Counting {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(cx, buffer))?;
        self.bytes.received.fetch_add((buffer.filled().len() - before) as u64, Ordering::Relaxed);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Counting {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes).map_ok(|count| self.count_sent(count))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, slices).map_ok(|count| self.count_sent(count))
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }
}
