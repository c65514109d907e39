//! `CONNECT host:port` through a sidecar's explicit proxy.

use std::net::SocketAddr;

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncWrite, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

/// The connection to the destination. Buffered, because a server-first server may send in the segment of the proxy's
/// response.
pub type Tunnel<S = TcpStream> = BufReader<S>;

/// Maximum size of a response head, in bytes.
const HEAD_MAX: usize = 16 * 1024;

/// Why no tunnel was established.
#[derive(Debug, thiserror::Error)]
pub enum ConnectError {
    /// The sidecar does not accept connections.
    #[error("cannot connect to the sidecar {proxy}")]
    Proxy {
        /// The address of the sidecar's explicit proxy.
        proxy: SocketAddr,
        /// The error from the operating system.
        source: std::io::Error,
    },
    /// The sidecar closed the connection.
    #[error("the sidecar {proxy} closed the connection")]
    Broken {
        /// The address of the sidecar's explicit proxy.
        proxy: SocketAddr,
        /// The error from the operating system.
        source: std::io::Error,
    },
    /// The sidecar rejected.
    #[error("the sidecar rejected CONNECT {authority}: {answer}")]
    Refused {
        /// The requested destination.
        authority: String,
        /// Its status line and reason.
        answer: String,
    },
}

/// Opens a tunnel to `host:port` through the explicit proxy at `proxy`.
pub async fn connect(proxy: SocketAddr, host: &str, port: u16) -> Result<Tunnel, ConnectError> {
    let stream = TcpStream::connect(proxy).await.map_err(|source| ConnectError::Proxy { proxy, source })?;
    let _ = stream.set_nodelay(true);
    connect_over(stream, proxy, host, port).await
}

/// Like `connect`, but over a connection to the proxy that exists, such as a forwarded port.
pub async fn connect_over<S>(stream: S, proxy: SocketAddr, host: &str, port: u16) -> Result<Tunnel<S>, ConnectError>
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let broken = |source| ConnectError::Broken { proxy, source };
    let mut tunnel = BufReader::new(stream);
    let authority = format!("{host}:{port}");
    let request = format!("CONNECT {authority} HTTP/1.1\r\nHost: {authority}\r\n\r\n");
    tunnel.write_all(request.as_bytes()).await.map_err(broken)?;
    let mut head = String::new();
    loop {
        let mut line = String::new();
        let read = tunnel.read_line(&mut line).await.map_err(broken)?;
        if read == 0 || head.len() + line.len() > HEAD_MAX {
            return Err(broken(std::io::ErrorKind::UnexpectedEof.into()));
        }
        if line.trim_end().is_empty() {
            break;
        }
        head.push_str(&line);
    }
    let status = head.split_whitespace().nth(1).and_then(|code| code.parse::<u16>().ok());
    match status {
        Some(200..=299) => Ok(tunnel),
        _ => {
            let answer = head.lines().map(str::trim).collect::<Vec<_>>().join("; ");
            Err(ConnectError::Refused { authority, answer })
        }
    }
}
