//! Plain-text HTTP to the local application.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use dial::{Dialer, Source};
use http::uri::{Authority, Scheme};
use http::{Request, Response};
use mesh::model::ConnectionPool;
use mesh::request::in_other_family;

use super::connection::{Connection, RESENDS_MAX, UpstreamProtocol};
use super::servers::{Kind, ServerPool};
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::request_copy::RequestCopy;
use crate::http::target::AbsoluteForm;
use crate::io::socket::Socket;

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

/// Connections in plain text.
pub struct PlainPool {
    pool: ServerPool<AppTarget>,
    /// The defaults: the application has no limits for single connections.
    limits: ConnectionPool,
    dialer: Dialer,
    connect_timeout: Duration,
    pod: Option<IpAddr>,
}

impl PlainPool {
    /// An empty pool. `pod` is the address of an application that may listen in this family only.
    pub fn new(connect_timeout: Duration, dialer: Dialer, pod: Option<IpAddr>) -> Self {
        Self { pool: ServerPool::new(), limits: ConnectionPool::default(), dialer, connect_timeout, pod }
    }

    /// Takes a request and sends it to `address`; the server sees `authority` as the host.
    pub async fn send(
        &self,
        request: &mut Request<Body>,
        address: AppTarget,
        authority: &Authority,
        protocol: UpstreamProtocol,
    ) -> Result<(Response<Body>, Connection), UpstreamError> {
        let kind = match Kind::of(protocol, request.uri(), request.headers(), request.extensions()) {
            // A forward proxy may tie credentials to a connection, which clients must not share.
            Kind::Http1 if request.extensions().get::<AbsoluteForm>().is_some() => Kind::Unpooled,
            kind => kind,
        };
        let copy = (kind == Kind::Http1 && request.method().is_idempotent()).then(|| RequestCopy::of(request));
        let mut resends = 0;
        loop {
            let mut connection =
                self.pool.get(address, kind, Scheme::HTTP, &self.limits, || self.open(address)).await?;
            let sent = connection.send(request, authority, &address).await;
            if let Some(copy) = &copy
                && connection.has_met_close()
                && resends < RESENDS_MAX
                && copy.body.is_replayable()
                && let Some(restored) = copy.restore()
            {
                *request = restored;
                resends += 1;
            } else if let Some(response) = sent? {
                copy.inspect(|copy| copy.body.mark_response_started());
                return Ok((response, connection));
            }
        }
    }

    fn open(&self, address: AppTarget) -> impl Future<Output = Result<Socket, UpstreamError>> + use<> {
        let connecting = self.connect(address);
        async move { connecting.await.map_err(|error| UpstreamError::connect(format!("{address}: {error}"))) }
    }

    /// A connection outside the pool.
    pub fn connect(
        &self,
        AppTarget { address, source }: AppTarget,
    ) -> impl Future<Output = io::Result<Socket>> + use<> {
        let Self { dialer, connect_timeout, pod, .. } = *self;
        async move {
            let connect =
                async |address| tokio::time::timeout(connect_timeout, dialer.connect_from(source, address)).await?;
            let stream = match (connect(address).await, pod.and_then(|pod| in_other_family(address, pod))) {
                (Err(error), Some(other)) if error.kind() == io::ErrorKind::ConnectionRefused => connect(other).await?,
                (connected, _) => connected?,
            };
            let _ = stream.set_nodelay(true);
            Ok(Socket::dialled(stream))
        }
    }

    /// Closes unused connections; called every few seconds.
    pub fn sweep(&self) {
        self.pool.sweep();
    }
}
