//! Resolves hosts outside the mesh by the cluster's DNS shim.

mod connections;

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use dial::Dialer;
use hickory_resolver::Resolver;
use hickory_resolver::config::{
    ConnectionConfig, LookupIpStrategy, NameServerConfig, ResolveHosts, ResolverConfig, ResolverOpts,
};
use hickory_resolver::net::runtime::iocompat::AsyncIoTokioAsStd;
use hickory_resolver::net::runtime::{RuntimeProvider, TokioHandle, TokioRuntimeProvider, TokioTime};
use hickory_resolver::proto::rr::Name;
use mesh::request::WITHOUT_ENTRIES_OPTION;
use tokio::net::{TcpStream, UdpSocket};

use super::{Resolve, ResolveFuture};
use connections::WithOption;

/// Timeout of one query; it is sent twice.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Maximum number of cached responses, each for its TTL: requests to one host follow each other closely.
const CACHED_RESPONSES_MAX: u64 = 256;

/// Queries the DNS shim and nobody else: neither `/etc/hosts` nor `/etc/resolv.conf` is read.
#[derive(Clone)]
pub struct ShimResolver {
    resolver: Resolver<WithOption<Sockets>>,
    /// Has a separate cache, because it gets other answers for the same names.
    without_entries: Resolver<WithOption<Sockets>>,
}

impl ShimResolver {
    /// No query is sent before a name is needed.
    pub fn new(shim: SocketAddr, dialer: Dialer) -> io::Result<Self> {
        let connections = [ConnectionConfig::udp(), ConnectionConfig::tcp()].map(|mut connection| {
            connection.port = shim.port();
            connection
        });
        let server = NameServerConfig::new(shim.ip(), true, connections.to_vec());
        let config = ResolverConfig::from_parts(None, Vec::new(), vec![server]);
        let sockets = Sockets { dialer, runtime: TokioRuntimeProvider::default() };
        let build = |option| {
            let builder = Resolver::builder_with_config(config.clone(), WithOption { inner: sockets.clone(), option });
            builder.with_options(options()).build().map_err(io::Error::other)
        };
        Ok(Self { resolver: build(None)?, without_entries: build(Some(WITHOUT_ENTRIES_OPTION))? })
    }
}

/// Tokio's runtime with the proxy's own sockets.
#[derive(Clone)]
struct Sockets {
    dialer: Dialer,
    runtime: TokioRuntimeProvider,
}

type ConnectFuture<T> = Pin<Box<dyn Future<Output = io::Result<T>> + Send>>;

impl RuntimeProvider for Sockets {
    type Handle = TokioHandle;
    type Timer = TokioTime;
    type Udp = UdpSocket;
    type Tcp = AsyncIoTokioAsStd<TcpStream>;

    fn create_handle(&self) -> TokioHandle {
        self.runtime.create_handle()
    }

    fn connect_tcp(
        &self,
        server: SocketAddr,
        _: Option<SocketAddr>,
        wait: Option<Duration>,
    ) -> ConnectFuture<Self::Tcp> {
        let dialer = self.dialer;
        Box::pin(async move {
            let stream = tokio::time::timeout(wait.unwrap_or(TIMEOUT), dialer.connect(server)).await??;
            stream.set_nodelay(true)?;
            Ok(AsyncIoTokioAsStd(stream))
        })
    }

    fn bind_udp(&self, local: SocketAddr, _: SocketAddr) -> ConnectFuture<UdpSocket> {
        let dialer = self.dialer;
        Box::pin(async move { dialer.bind_udp(local).await })
    }
}

fn options() -> ResolverOpts {
    let mut options = ResolverOpts::default();
    options.ndots = 0;
    options.timeout = TIMEOUT;
    options.attempts = 1;
    options.cache_size = CACHED_RESPONSES_MAX;
    options.use_hosts_file = ResolveHosts::Never;
    options.ip_strategy = LookupIpStrategy::Ipv4AndIpv6;
    options
}

impl Resolve for ShimResolver {
    /// Names are absolute: no search list is tried. `localhost` is resolved without a query (RFC 6761 §6.3).
    fn resolve<'a>(&'a self, host: &'a str, port: u16) -> ResolveFuture<'a> {
        Box::pin(async move {
            let mut name = Name::from_str_relaxed(host)
                .map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error.to_string()))?;
            name.set_fqdn(true);
            let found = self.resolver.lookup_ip(name).await.map_err(io::Error::other)?;
            Ok(found.iter().map(|ip| SocketAddr::new(ip, port)).collect())
        })
    }

    fn without_entries(&self) -> Option<Arc<dyn Resolve>> {
        Some(Arc::new(Self { resolver: self.without_entries.clone(), ..self.clone() }))
    }
}
