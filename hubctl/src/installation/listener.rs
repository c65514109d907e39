//! Requests to listeners of the mesh's processes, from wherever the operator is.

use std::net::SocketAddr;
use std::time::Duration;

use admin_api::{Raw, Route};
use anyhow::{Context as _, Result, bail};
use hyper::StatusCode;
use hyper::body::Bytes;
use probe::KeptConnections;
use probe::call::{Call, Reply};
use probe::dns::{self, DnsAnswer, RecordType};
use probe::http;
use tokio::net::TcpStream;

use super::forward::{Connection, ForwardedPort};

/// A listener of a process.
#[derive(Debug, Clone)]
pub(crate) enum Listener {
    /// One that this machine can connect to.
    Socket(SocketAddr),
    /// A socket whose connections serve many HTTP requests.
    Kept(KeptConnections),
    /// One of a pod, through the API server of its cluster.
    Forwarded(ForwardedPort),
    /// No listener; the text gives the reason.
    Absent(String),
}

impl Listener {
    /// The same listener, for thousands of requests. A port-forward is still opened for each.
    pub(crate) fn keeping_connections(&self) -> Self {
        match self {
            Self::Socket(address) => Self::Kept(KeptConnections::to(*address)),
            other => other.clone(),
        }
    }

    /// Its address in its own network.
    pub(crate) fn address(&self) -> SocketAddr {
        match self {
            Self::Socket(address) => *address,
            Self::Kept(kept) => kept.address(),
            Self::Forwarded(port) => port.address(),
            Self::Absent(_) => SocketAddr::from(([0, 0, 0, 0], 0)),
        }
    }

    /// `GET <path>` of an admin listener.
    pub(crate) async fn get(&self, path: &str, within: Duration) -> Result<(StatusCode, Bytes)> {
        match self {
            Self::Socket(address) => Ok(http::get(*address, path, within).await?),
            Self::Kept(kept) => Ok(http::get_kept(kept, path, within).await?),
            Self::Forwarded(port) => {
                let get = |stream| async { Ok(http::get_over(stream, port.address(), path).await?) };
                port.with_connection(within, get).await
            }
            Self::Absent(why) => bail!("{why}"),
        }
    }

    /// Requests the document of a route of an admin listener.
    pub(crate) async fn get_document<R: Route>(&self, route: &R, within: Duration) -> Result<R::Document> {
        Ok(http::parse_document(self.address(), route, self.get(&route.target(), within).await?)?)
    }

    /// Like `get_document`, for output that must keep the fields of a newer server.
    pub(crate) async fn get_raw<R: Route>(&self, route: &R, within: Duration) -> Result<Raw<R::Document>> {
        let target = route.target();
        Ok(Raw::from_json(http::parse_json(self.address(), &target, self.get(&target, within).await?)?))
    }

    /// Queries a DNS server for the records of a name.
    pub(crate) async fn resolve(&self, name: &str, kind: RecordType, within: Duration) -> Result<DnsAnswer> {
        match self {
            Self::Socket(_) | Self::Kept(_) => Ok(dns::query(self.address(), name, kind, within).await?),
            Self::Forwarded(port) => port.with_connection(within, |stream| dns::query_over(stream, name, kind)).await,
            Self::Absent(why) => bail!("{why}"),
        }
    }

    /// Makes a call that may be repeated, in HTTP/1.1, through a sidecar's explicit proxy.
    pub(crate) async fn call(&self, call: &Call, within: Duration) -> Result<Reply> {
        match self {
            Self::Kept(kept) => with_timeout(within, call.send_kept(kept)).await,
            _ => self.with_connection(within, |stream| call.send_over(stream)).await,
        }
    }

    /// Uses a new connection to a sidecar's explicit proxy.
    pub(crate) async fn with_connection<F, T>(&self, within: Duration, using: impl FnOnce(Connection) -> F) -> Result<T>
    where
        F: Future<Output = Result<T>>,
    {
        match self {
            Self::Socket(_) | Self::Kept(_) => {
                let address = self.address();
                let exchange = async {
                    let stream = TcpStream::connect(address).await;
                    let stream = stream.with_context(|| format!("cannot connect to the sidecar {address}"))?;
                    let _ = stream.set_nodelay(true);
                    using(Box::new(stream)).await
                };
                with_timeout(within, exchange).await
            }
            Self::Forwarded(port) => port.with_connection(within, using).await,
            Self::Absent(why) => bail!("{why}"),
        }
    }
}

async fn with_timeout<T>(within: Duration, exchange: impl Future<Output = Result<T>>) -> Result<T> {
    let outcome = tokio::time::timeout(within, exchange).await;
    outcome.unwrap_or_else(|_| bail!("no response in {} s", within.as_secs()))
}
