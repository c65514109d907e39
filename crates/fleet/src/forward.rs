//! A local port that forwards to a service as a workload sees it: each connection is a CONNECT through its sidecar.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use tokio::net::{TcpListener, TcpStream};
use tokio_util::sync::CancellationToken;

use crate::call::connect;

/// A running forward.
#[derive(Debug)]
pub struct Forward {
    /// Its listening address.
    pub local: SocketAddr,
    shutdown: CancellationToken,
}

impl Forward {
    /// Forwards every connection of `listener` to `host:port` through the sidecar at `proxy`. A connection that the sidecar
    /// rejects is closed and reported to `on_error`. Must be called in a tokio runtime.
    pub fn start(
        listener: TcpListener,
        proxy: SocketAddr,
        target: (String, u16),
        on_error: impl Fn(String) + Clone + Send + 'static,
    ) -> Result<Self> {
        let local = listener.local_addr()?;
        let shutdown = CancellationToken::new();
        let ended = shutdown.clone();
        tokio::spawn(ended.run_until_cancelled_owned(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (host, port) = target.clone();
                let on_error = on_error.clone();
                tokio::spawn(async move {
                    if let Err(error) = forward_connection(stream, proxy, &host, port).await {
                        on_error(format!("{error:#}"));
                    }
                });
            }
        }));
        Ok(Self { local, shutdown })
    }
}

impl Drop for Forward {
    fn drop(&mut self) {
        self.shutdown.cancel();
    }
}

async fn forward_connection(mut client: TcpStream, proxy: SocketAddr, host: &str, port: u16) -> Result<()> {
    let mut tunnel = connect(proxy, host, port).await?;
    // Half-closes pass through in both directions.
    tokio::io::copy_bidirectional(&mut client, &mut tunnel).await.context("the connection broke")?;
    Ok(())
}
