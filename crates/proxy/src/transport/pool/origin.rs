//! Connections to servers that have no sidecar, as a destination's policy configures them: TCP options, the PROXY protocol,
//! TLS that the proxy originates, and tunnels through HTTP proxies.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use dial::Dialer;
use mesh::model::{ClientTls, TcpKeepAlive, TrafficPolicy, TunnelSettings, View};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;

use crate::error::UpstreamError;
use crate::io::copy::ChunkStream;
use crate::io::proxy_protocol;
use crate::io::socket::Socket;
use crate::io::stream::AbortableStream;
use crate::tls::{TlsClose, TlsOriginator};

/// Maximum size of the head of a proxy's response to CONNECT.
const RESPONSE_HEAD_MAX: usize = 8 * 1024;

/// Values of [`DialTarget::alpn`].
pub(super) const HTTP1: &[&[u8]] = &[b"http/1.1"];
pub(super) const HTTP2: &[&[u8]] = &[b"h2"];

/// The target of a connection, and its settings.
#[derive(Clone, Copy)]
pub struct DialTarget<'a> {
    /// The address of the server.
    pub address: SocketAddr,
    /// The host that certificates are checked against, unless the policy says otherwise.
    pub host: &'a str,
    /// The policy of the destination.
    pub policy: &'a Arc<TrafficPolicy>,
    /// For the PROXY protocol; `None`: the local address of the connection.
    pub source: Option<SocketAddr>,
    /// The address that the client connected to, for the PROXY protocol; `None`: the server's.
    pub dialled: Option<SocketAddr>,
    /// How long it may take.
    pub timeout: Duration,
    /// Protocols to offer when TLS is originated.
    pub alpn: &'static [&'static [u8]],
}

/// A connection to a server.
#[derive(Debug)]
pub enum OriginIo {
    /// Plain text.
    Plain(Socket),
    /// TLS.
    Tls(Box<TlsClose<TlsStream<Socket>>>),
}

impl OriginIo {
    fn socket(&self) -> &Socket {
        match self {
            Self::Plain(stream) => stream,
            Self::Tls(stream) => stream.get_ref().get_ref().0,
        }
    }

    /// If the kernel forgot this connection, the capture rules would take its next packet for a new inbound connection.
    fn note_half_close(&self) {
        // Fails only on a socket that is gone.
        let _ = dial::keep_tracked(&**self.socket());
    }

    /// The protocol that the server chose of those that were offered.
    pub fn negotiated(&self) -> Option<&[u8]> {
        match self {
            Self::Plain(_) => None,
            Self::Tls(stream) => stream.get_ref().get_ref().1.alpn_protocol(),
        }
    }
}

impl ChunkStream for OriginIo {}

impl AbortableStream for OriginIo {
    fn abort(&self) {
        self.socket().abort();
    }
}

/// Opens connections, and TLS on them.
pub struct OriginConnector {
    dialer: Dialer,
    originator: TlsOriginator,
}

impl OriginConnector {
    /// Nothing is opened before it is needed.
    pub fn new(dialer: Dialer) -> Self {
        Self { dialer, originator: TlsOriginator::new() }
    }
}

/// Connects; whatever fails, nothing of a request was sent.
pub async fn connect(
    connector: &OriginConnector,
    view: &View,
    target: &DialTarget<'_>,
) -> Result<OriginIo, UpstreamError> {
    let dial = async {
        let upstream = target.address;
        let failed = |error: io::Error| UpstreamError::connect(format!("{upstream}: {error}"));
        let mut stream = Socket::dialled(connector.dialer.connect(target.address).await.map_err(failed)?);
        let _ = stream.set_nodelay(true);
        if let Some(keep_alive) = &target.policy.pool.keep_alive {
            set_keep_alive(&stream, keep_alive).map_err(failed)?;
        }
        if let Some(version) = target.policy.proxy_protocol {
            let source = target.source.map_or_else(|| stream.local_addr(), Ok).map_err(failed)?;
            let header = proxy_protocol::header(version, source, target.dialled.unwrap_or(target.address));
            stream.write_all(&header.map_err(failed)?).await.map_err(failed)?;
        }
        match &target.policy.tls {
            ClientTls::Originate(tls) => {
                let stream = connector.originator.connect(stream, tls, target.host, view, target.alpn).await?;
                Ok(OriginIo::Tls(Box::new(TlsClose::lenient(stream))))
            }
            _ => Ok(OriginIo::Plain(stream)),
        }
    };
    tokio::time::timeout(target.timeout, dial)
        .await
        .map_err(|_| UpstreamError::connect_timeout(&target.address.to_string()))?
}

/// Requests a tunnel from an HTTP proxy, on a connection to it.
pub async fn tunnel<T>(mut io: T, settings: &TunnelSettings, timeout: Duration) -> Result<T, UpstreamError>
where
    T: AsyncRead + AsyncWrite + Unpin,
{
    let TunnelSettings { post, host, port } = settings;
    let tunnel_name = format!("a tunnel to {host}:{port}");
    if *post {
        return Err(UpstreamError::connect(format!("{tunnel_name}: only CONNECT is supported, not POST")));
    }
    let head = format!("CONNECT {host}:{port} HTTP/1.1\r\nhost: {host}:{port}\r\n\r\n");
    let ask = async {
        io.write_all(head.as_bytes()).await?;
        let mut response = Vec::new();
        // Byte by byte: what follows the head belongs to the tunnel.
        while !response.ends_with(b"\r\n\r\n") {
            if response.len() > RESPONSE_HEAD_MAX {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "the proxy's response is too long"));
            }
            response.push(io.read_u8().await?);
        }
        Ok(response)
    };
    let response =
        tokio::time::timeout(timeout, ask).await.map_err(|_| UpstreamError::connect_timeout(&tunnel_name))?;
    let response = response.map_err(|error| UpstreamError::connect(format!("{tunnel_name}: {error}")))?;
    if response.starts_with(b"HTTP/1.1 2") || response.starts_with(b"HTTP/1.0 2") {
        return Ok(io);
    }
    let line = response.split(|byte| *byte == b'\r').next().map(String::from_utf8_lossy).unwrap_or_default();
    Err(UpstreamError::connect(format!("{tunnel_name} was rejected: {line}")))
}

/// Sets keep-alive probes as a policy says.
pub(super) fn set_keep_alive(stream: &TcpStream, settings: &TcpKeepAlive) -> io::Result<()> {
    let mut options = socket2::TcpKeepalive::new();
    if let Some(time) = settings.time {
        options = options.with_time(time);
    }
    if let Some(interval) = settings.interval {
        options = options.with_interval(interval);
    }
    if let Some(probes) = settings.probes {
        options = options.with_retries(probes);
    }
    socket2::SockRef::from(stream).set_tcp_keepalive(&options)
}

impl AsyncRead for OriginIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let room = buf.remaining();
        ready!(match &mut *self {
            Self::Plain(stream) => Pin::new(stream).poll_read(cx, buf),
            Self::Tls(stream) => Pin::new(stream).poll_read(cx, buf),
        })?;
        if buf.remaining() == room {
            self.note_half_close();
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for OriginIo {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        match &mut *self {
            Self::Plain(stream) => Pin::new(stream).poll_write(cx, buf),
            Self::Tls(stream) => Pin::new(stream).poll_write(cx, buf),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut *self {
            Self::Plain(stream) => Pin::new(stream).poll_flush(cx),
            Self::Tls(stream) => Pin::new(stream).poll_flush(cx),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.note_half_close();
        match &mut *self {
            Self::Plain(stream) => Pin::new(stream).poll_shutdown(cx),
            Self::Tls(stream) => Pin::new(stream).poll_shutdown(cx),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_tunnel_is_requested_and_its_first_bytes_are_kept() {
        for (response, expected) in [(&b"HTTP/1.1 200 OK\r\n\r\nhello"[..], true), (b"HTTP/1.1 403 No\r\n\r\n", false)]
        {
            let (client, mut proxy) = tokio::io::duplex(1024);
            proxy.write_all(response).await.unwrap();
            let settings = TunnelSettings { post: false, host: "db.example".into(), port: 5432 };
            let tunnel = tunnel(client, &settings, Duration::from_secs(1)).await;
            assert_eq!(tunnel.is_ok(), expected);
            let mut request = vec![0; 33];
            proxy.read_exact(&mut request).await.unwrap();
            assert!(request.starts_with(b"CONNECT db.example:5432 HTTP/1.1\r"), "{}", request.escape_ascii());
            if let Ok(mut tunnel) = tunnel {
                let mut first = [0; 5];
                tunnel.read_exact(&mut first).await.unwrap();
                assert_eq!(&first, b"hello");
            }
        }
    }
}
