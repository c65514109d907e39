//! The tunnel over TCP: mutual TLS, and inside it HTTP/2 with CONNECT streams in place of QUIC streams.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Instant;

use http_proxy::ProxyRoute;
use identity::{Credentials, PeerIdentity, PeerPolicy};
use mesh::model::TrustDomain;
use mesh::timers::HANDSHAKE_TIMEOUT;
use mesh::transport::STREAMS_PER_CONNECTION;
use proxy::hbone;
use proxy::http2::{Pings, WAN_FRAME};
use proxy::io::batch::ReadAhead;
use proxy::io::stream::Io;
use proxy::transport::renewal::{Renewing, connect_tls_at};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;

use super::happy_eyeballs::first_to_connect;
use super::quic::Windows;
use super::writes::SharedTime;
use crate::records::wire_meter::WireTotals;
use crate::tunnel::settings::TunnelSettings;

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
    /// TCP stops a sender that hears nothing, so any byte counts as an answer. The real one may wait behind a transfer.
    pub(super) received_at: SharedTime,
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

/// A connection after its TLS handshake, over a socket or a relay's stream.
pub(crate) struct Dialled {
    pub(crate) stream: Renewing<TlsStream<Box<dyn Io>>>,
    pub(crate) peer: PeerIdentity,
    /// The gateway, or the proxy or relay in front of it.
    pub(crate) remote: SocketAddr,
    pub(crate) bytes: Arc<SocketBytes>,
}

/// How to connect to a gateway of a trust domain.
pub(crate) struct Connector<'a> {
    pub(crate) credentials: &'a Credentials,
    pub(crate) trust_domain: &'a TrustDomain,
    pub(crate) alpn: &'static [u8],
    /// `host:port` as the gateway announces it.
    pub(crate) address: &'a str,
    pub(crate) proxy: Option<ProxyRoute>,
}

impl Connector<'_> {
    /// Dials the address. A name is resolved each time, because the addresses of a load balancer change.
    pub(crate) async fn connect(&self) -> Result<Dialled, String> {
        if let Some(proxy) = &self.proxy {
            return self.over_socket(proxy.connect().await.map_err(|error| error.to_string())?).await;
        }
        let addresses = tokio::net::lookup_host(self.address).await.map_err(|error| error.to_string())?;
        let connect = |address| async move {
            self.over_socket(TcpStream::connect(address).await.map_err(|error| format!("TCP: {error}"))?).await
        };
        first_to_connect(addresses.collect(), connect).await
    }

    async fn over_socket(&self, socket: TcpStream) -> Result<Dialled, String> {
        // A kernel without these options still connects.
        let _ = socket.set_nodelay(true);
        let _ = dial::bound_buffers(&socket, false);
        let remote = socket.peer_addr().map_err(|error| format!("TCP: {error}"))?;
        self.handshake(socket, remote).await
    }

    /// Runs TLS on a stream that leads to the gateway.
    pub(crate) async fn handshake(&self, stream: impl Io, remote: SocketAddr) -> Result<Dialled, String> {
        let peers = PeerPolicy::System { account: "gateway", trust_domain: Some(self.trust_domain.clone()) };
        let config = self.credentials.client_config(peers, &[self.alpn]).map_err(|error| error.to_string())?;
        let (counting, bytes) = Counting::new(stream);
        let io: Box<dyn Io> = Box::new(ReadAhead::new(counting));
        let connected =
            Box::pin(connect_tls_at(Some(self.address), self.credentials, config, io, HANDSHAKE_TIMEOUT)).await;
        let (stream, peer) = connected.map_err(|error| match &self.proxy {
            Some(proxy) if error.suggests_interception() => format!("{error}; {}", proxy.interception_hint()),
            _ => format!("TLS over TCP: {error}"),
        })?;
        Ok(Dialled { stream, peer, remote, bytes })
    }
}

/// A stream that counts its bytes.
#[derive(Debug)]
pub(super) struct Counting<T> {
    stream: T,
    bytes: Arc<SocketBytes>,
}

impl<T> Counting<T> {
    pub(super) fn new(stream: T) -> (Self, Arc<SocketBytes>) {
        let bytes = Arc::default();
        (Self { stream, bytes: Arc::clone(&bytes) }, bytes)
    }

    fn count_sent(&self, count: usize) -> usize {
        self.bytes.sent.fetch_add(count as u64, Ordering::Relaxed);
        count
    }
}

impl<T: Io> AsyncRead for Counting<T> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(cx, buffer))?;
        self.bytes.received.fetch_add((buffer.filled().len() - before) as u64, Ordering::Relaxed);
        self.bytes.received_at.set(Instant::now());
        Poll::Ready(Ok(()))
    }
}

impl<T: Io> AsyncWrite for Counting<T> {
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
