//! Plain-text HTTP to servers without a sidecar: the local application, unmeshed endpoints, hosts outside the mesh.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use dial::{Dialer, Source};
use http::uri::{Authority, Scheme};
use http::{Request, Response};
use identity::Credentials;
use mesh::model::ConnectionPool;
use mesh::request::in_other_family;

use super::http::{ConnectionParts, HttpConnection};
use super::http1::{Http1Lease, Http1Pool};
use super::{Lease, Policy, Pool};
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::head_size;
use crate::http::headers;
use crate::http::target;
use crate::http::unpooled;
use crate::io::socket::Socket;

/// The HTTP version for a server without a sidecar.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpstreamProtocol {
    /// HTTP/1.1 with keep-alive.
    Http1,
    /// HTTP/2 with prior knowledge.
    Http2,
    /// What the server negotiates in a TLS handshake; without TLS HTTP/1.1.
    Negotiated,
}

/// An application, and the client address that it sees. Only requests with the same client address share a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct AppTarget {
    /// Where the application listens.
    pub address: SocketAddr,
    /// The client address.
    pub source: Source,
}

impl std::fmt::Display for AppTarget {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.address.fmt(f)
    }
}

/// Keeps a connection until the response's body has ended.
pub enum ConnectionLease {
    /// Returns to the pool on drop.
    Http1(Http1Lease),
    /// An HTTP/2 connection, shared between requests.
    Http2(Lease<HttpConnection>),
    /// Ends with the response.
    Unpooled,
}

/// Connections in plain text.
pub struct PlainPool {
    http1: Http1Pool<AppTarget>,
    /// By target, and by whether the heads of its requests are large.
    http2: Pool<(AppTarget, bool), HttpConnection>,
    /// The defaults: the application has no limits for single connections.
    limits: ConnectionPool,
    credentials: Credentials,
    dialer: Dialer,
    connect_timeout: Duration,
    pod: Option<IpAddr>,
}

impl PlainPool {
    /// An empty pool; `credentials` are only there because connections with a peer share the type. `pod` is the
    /// address of an application that may listen in this family only.
    pub fn new(credentials: Credentials, connect_timeout: Duration, dialer: Dialer, pod: Option<IpAddr>) -> Self {
        let (http1, http2, limits) = (Http1Pool::default(), Pool::new(Policy::SHARED), ConnectionPool::default());
        Self { http1, http2, limits, credentials, dialer, connect_timeout, pod }
    }

    /// Sends a request to `address`; the server sees `authority` as the host.
    pub async fn send(
        &self,
        mut request: Request<Body>,
        address: AppTarget,
        authority: &Authority,
        protocol: UpstreamProtocol,
    ) -> Result<(Response<Body>, ConnectionLease), UpstreamError> {
        match protocol {
            UpstreamProtocol::Http1 | UpstreamProtocol::Negotiated => {
                headers::to_http1(&mut request, authority);
                // A forward proxy may tie credentials to a connection, which clients must not share.
                if target::is_escaped(&request) || request.uri().scheme().is_some() {
                    let send = async {
                        unpooled::send(Box::new(self.open(address).await?), request, &address.to_string()).await
                    };
                    return Ok((Box::pin(send).await?, ConnectionLease::Unpooled));
                }
                let (response, lease) =
                    self.http1.send(request, (address, &address), &self.limits, || self.open(address)).await?;
                Ok((response, ConnectionLease::Http1(lease)))
            }
            UpstreamProtocol::Http2 => {
                headers::to_http2(&mut request, Scheme::HTTP, authority);
                let lease = self.http2.get(&(address, head_size::is_large(&request)), || self.dial(address)).await?;
                let response = lease.send(request, &address).await?;
                if !head_size::may_enter(response.headers()) {
                    return Err(UpstreamError::response_head_too_large(address));
                }
                Ok((response, ConnectionLease::Http2(lease)))
            }
        }
    }

    async fn dial(&self, address: AppTarget) -> Result<HttpConnection, UpstreamError> {
        HttpConnection::handshake(ConnectionParts::from(self.open(address).await?), &self.credentials).await
    }

    async fn open(&self, address: AppTarget) -> Result<Socket, UpstreamError> {
        self.connect(address).await.map_err(|error| UpstreamError::connect(format!("{address}: {error}")))
    }

    /// A connection outside the pool.
    pub async fn connect(&self, AppTarget { address, source }: AppTarget) -> io::Result<Socket> {
        let connect = async |address| {
            tokio::time::timeout(self.connect_timeout, self.dialer.connect_from(source, address)).await?
        };
        let stream = match (connect(address).await, self.pod.and_then(|pod| in_other_family(address, pod))) {
            (Err(error), Some(other)) if error.kind() == io::ErrorKind::ConnectionRefused => connect(other).await?,
            (connected, _) => connected?,
        };
        let _ = stream.set_nodelay(true);
        Ok(Socket::dialled(stream))
    }

    /// Closes unused connections; called every few seconds.
    pub fn sweep(&self) {
        self.http1.sweep();
        self.http2.sweep();
    }
}
