//! Connections from an inbound engine to its application: in plain text, or as the rule of an exported host says.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use dial::{Dialer, Source};
use http::uri::{Authority, Scheme};
use http::{Request, Response};
use mesh::model::{ConnectionPool, HostHop, UnusableRule, View};
use mesh::request::in_other_family;

use super::connection::{Connection, RESENDS_MAX, UpstreamProtocol};
use super::origin::{self, DialTarget, HTTP1, HTTP2, OriginConnector, OriginIo};
use super::servers::{Kind, ServerPool};
use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::http::request_copy::RequestCopy;
use crate::http::target::AbsoluteForm;
use crate::io::socket::Socket;
use crate::io::stream::BoxedStream;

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

/// The pools of one engine.
pub struct AppPools {
    plain: AppPool,
    /// By service port. Two of them can lead to one port of an exported host, one with TLS and one without.
    of_host: BTreeMap<u16, AppPool>,
}

impl AppPools {
    /// Empty pools. `pod` is the address of an application that may listen in this family only.
    pub fn new(connect_timeout: Duration, dialer: Dialer, pod: Option<IpAddr>, hops: &BTreeMap<u16, HostHop>) -> Self {
        let pool = |host| AppPool {
            pool: ServerPool::new(),
            limits: ConnectionPool::default(),
            dialer,
            connect_timeout,
            pod,
            host,
        };
        let host = |hop: &HostHop| {
            Arc::new(Host { hop: hop.clone(), connector: OriginConnector::new(dialer), connect_timeout })
        };
        Self { plain: pool(None), of_host: hops.iter().map(|(port, hop)| (*port, pool(Some(host(hop))))).collect() }
    }

    /// The pool for the port that a peer has requested.
    pub fn of(&self, requested: u16) -> &AppPool {
        self.of_host.get(&requested).unwrap_or(&self.plain)
    }

    /// Closes unused connections; called every few seconds.
    pub fn sweep(&self) {
        self.of_host.values().chain([&self.plain]).for_each(|it| it.pool.sweep());
    }
}

/// An exported host.
struct Host {
    hop: HostHop,
    connector: OriginConnector,
    /// It limits the policy's, so that a client has time left for another address.
    connect_timeout: Duration,
}

impl Host {
    fn scheme(&self) -> Scheme {
        let has_tls = self.hop.policy.as_ref().is_ok_and(|policy| policy.originates_tls());
        if has_tls { Scheme::HTTPS } else { Scheme::HTTP }
    }

    async fn open(self: Arc<Self>, address: SocketAddr, alpn: &'static [&[u8]]) -> Result<OriginIo, UpstreamError> {
        let unusable = |why: &UnusableRule| format!("{}; hint: {}", why.message(), UnusableRule::HINT);
        let policy = self.hop.policy.as_ref().map_err(|why| UpstreamError::connect(unusable(why)))?;
        let timeout = policy.pool.connect_timeout.min(self.connect_timeout);
        let target = DialTarget { address, host: &self.hop.host, policy, source: None, dialled: None, timeout, alpn };

        // A view would only provide Secrets, which a hop never names.
        origin::connect(&self.connector, &View::default(), &target).await
    }
}

/// Connections that are opened in the same way.
pub struct AppPool {
    pool: ServerPool<AppTarget>,
    /// The defaults: the application has no limits for single connections.
    limits: ConnectionPool,
    dialer: Dialer,
    connect_timeout: Duration,
    pod: Option<IpAddr>,
    host: Option<Arc<Host>>,
}

impl AppPool {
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
            let mut connection = match &self.host {
                None => self.pool.get(address, kind, Scheme::HTTP, &self.limits, || self.open(address)).await?,
                // Boxed, because a sidecar never needs it.
                Some(host) => Box::pin(self.get_of_host(host, address, kind)).await?,
            };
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

    async fn get_of_host(&self, host: &Arc<Host>, target: AppTarget, kind: Kind) -> Result<Connection, UpstreamError> {
        let alpn = if matches!(kind, Kind::Http2 { .. }) { HTTP2 } else { HTTP1 };
        self.pool.get(target, kind, host.scheme(), &self.limits, || Arc::clone(host).open(target.address, alpn)).await
    }

    fn open(&self, address: AppTarget) -> impl Future<Output = Result<Socket, UpstreamError>> + use<> {
        let connecting = self.connect_plain(address);
        async move { connecting.await.map_err(|error| UpstreamError::connect(format!("{address}: {error}"))) }
    }

    /// A connection outside the pool.
    pub async fn connect(&self, target: AppTarget) -> io::Result<BoxedStream> {
        let Some(host) = &self.host else { return Ok(Box::new(self.connect_plain(target).await?)) };
        let opened = Box::pin(Arc::clone(host).open(target.address, &[])).await;
        Ok(Box::new(opened.map_err(|error| io::Error::other(error.to_string()))?))
    }

    fn connect_plain(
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
}
