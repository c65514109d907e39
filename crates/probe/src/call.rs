//! A client for every protocol, through a workload's sidecar, as an application of that workload would use it.

mod grpc;
mod http1;
mod http2;
mod request;
mod tunnel;

use anyhow::{Context, Result};
use http::HeaderMap;
use tokio::net::TcpStream;

use crate::kept::KeptConnections;

pub use request::{Call, CallProtocol, Reply, Stream, parse_url};
pub use tunnel::{ConnectError, Tunnel, connect, connect_over};

impl Call {
    /// Makes the call.
    pub async fn send(&self) -> Result<Reply> {
        self.within_timeout(async {
            let stream = TcpStream::connect(self.proxy).await;
            let stream = stream.with_context(|| format!("cannot connect to the sidecar {}", self.proxy))?;
            let _ = stream.set_nodelay(true);
            self.exchange(stream).await
        })
        .await
    }

    /// Like `send`, but over a connection to the sidecar that exists, such as a forwarded port.
    pub async fn send_over(&self, stream: impl Stream) -> Result<Reply> {
        self.within_timeout(self.exchange(stream)).await
    }

    /// Like `send`, but in HTTP/1.1 over a connection that stays open, and without trailers. The call may be made twice.
    pub async fn send_kept(&self, kept: &KeptConnections) -> Result<Reply> {
        self.within_timeout(http1::send_kept(self, kept)).await
    }

    async fn exchange(&self, stream: impl Stream) -> Result<Reply> {
        match self.protocol {
            CallProtocol::Http1 => http1::send(self, stream).await,
            CallProtocol::Http2 => http2::send(self, stream).await,
            CallProtocol::Grpc => grpc::send(self, stream).await,
            CallProtocol::Tcp => tcp(self, stream).await,
        }
    }

    async fn within_timeout(&self, exchange: impl Future<Output = Result<Reply>>) -> Result<Reply> {
        let outcome = tokio::time::timeout(self.timeout, exchange).await;
        outcome.with_context(|| format!("{} did not respond within {} s", self.url, self.timeout.as_secs()))?
    }
}

async fn tcp(call: &Call, stream: impl Stream) -> Result<Reply> {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    let (host, port) = call.authority()?;
    let tunnel = connect_over(stream, call.proxy, &host, port).await?;
    let (mut reading, mut writing) = tokio::io::split(tunnel);
    // Sends and receives concurrently: an echo larger than the buffers on the path would deadlock otherwise.
    let send = async {
        writing.write_all(&call.body).await?;
        writing.shutdown().await
    };
    let receive = async {
        let mut received = Vec::new();
        reading.read_to_end(&mut received).await.map(|_| received)
    };
    let ((), received) =
        tokio::try_join!(send, receive).with_context(|| format!("the connection to {host}:{port} broke"))?;
    Ok(Reply {
        status: None,
        grpc_status: None,
        headers: HeaderMap::new(),
        body: received.into(),
        trailers: HeaderMap::new(),
    })
}
