//! What an ingress or egress gateway runs: the servers of Gateways, and the routes bound to them.

use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Serialize};

use super::host_index::HostIndex;
use super::{HostPattern, HostRoutes, Origin, RouteLimits, TlsMaterial};
use crate::model::{Derived, Namespace};

/// All listeners of one gateway workload.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct GatewayConfig {
    /// By port; each port occurs once.
    pub listeners: Vec<Listener>,
    /// The UDP ports, each with one server.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub udp_listeners: Vec<Listener>,
    /// Every connection to a listener begins with a header of the PROXY protocol (`gatewayTopology.proxyProtocol`).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub proxy_protocol: bool,
}

impl GatewayConfig {
    /// The limits of a gateway's routes, once for each rule.
    pub fn route_limits(&self) -> impl Iterator<Item = (&Origin, &RouteLimits)> {
        let hosts = self.servers().flat_map(|server| &server.routes);
        hosts.flat_map(|host| &host.routes.http).filter_map(|rule| Some((&rule.origin, rule.limits.as_deref()?)))
    }

    /// The listener whose service port this is, or else the one that binds it.
    pub fn listener(&self, port: u16) -> Option<&Listener> {
        let bound = || self.listeners.iter().find(|listener| listener.target_port == port);
        self.listeners.iter().find(|listener| listener.port == port).or_else(bound)
    }

    /// The UDP listener whose service port this is.
    pub fn udp_listener(&self, port: u16) -> Option<&Listener> {
        self.udp_listeners.iter().find(|listener| listener.port == port)
    }

    /// The servers of all listeners.
    pub fn servers(&self) -> impl Iterator<Item = &Arc<Server>> {
        self.listeners.iter().chain(&self.udp_listeners).flat_map(|listener| &listener.servers)
    }

    /// The same, to replace them.
    pub fn servers_mut(&mut self) -> impl Iterator<Item = &mut Arc<Server>> {
        self.listeners.iter_mut().chain(&mut self.udp_listeners).flat_map(|listener| &mut listener.servers)
    }
}

/// One port that the gateway listens on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Listener {
    /// What rules and clients name: the port of its first server, or the target port if another listener has that number.
    pub port: u16,
    /// The port that the process binds: the target of the gateway's Service for [`Self::port`].
    pub target_port: u16,
    /// An address to bind instead of the gateway's own (`bind`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bind: Option<std::net::IpAddr>,
    /// Servers that share the port, most specific hosts first.
    pub servers: Vec<Arc<Server>>,
    /// The index of `servers`, built on first use.
    #[serde(skip)]
    pub derived: Derived,
}

/// A server that has a host.
#[derive(Debug, Clone, Copy)]
pub struct ServerMatch<'a> {
    /// The server.
    pub server: &'a Arc<Server>,
    /// Its position among the servers of the listener.
    pub position: usize,
    /// The pattern that matches the host.
    pub pattern: &'a HostPattern,
}

/// The hosts of all servers of a listener.
struct ServerIndex {
    hosts: HostIndex,
    /// For each host, the position of its server and its position in that server.
    places: Vec<(usize, usize)>,
}

impl ServerIndex {
    fn new(servers: &[Arc<Server>]) -> Self {
        let places = servers.iter().enumerate().flat_map(|(at, it)| (0..it.hosts.len()).map(move |host| (at, host)));
        let hosts = servers.iter().flat_map(|server| &server.hosts).map(|own| &own.host);
        Self { hosts: HostIndex::new(hosts), places: places.collect() }
    }
}

impl Listener {
    /// The servers whose hosts match a host (lower case, no port): the most specific pattern first, and equal patterns in
    /// the order of their servers. The host `*` finds the servers for any host.
    pub fn servers_for(&self, host: &str) -> impl Iterator<Item = ServerMatch<'_>> {
        let index = self.derived.get::<OnceLock<ServerIndex>>();
        let index = index.map(|index| index.get_or_init(|| ServerIndex::new(&self.servers)));
        let places = index.into_iter().flat_map(move |it| it.hosts.matching(host).filter_map(|at| it.places.get(at)));
        places.filter_map(move |(position, pattern)| {
            let server = self.servers.get(*position).filter(|server| !server.excludes(host))?;
            Some(ServerMatch { server, position: *position, pattern: &server.hosts.get(*pattern)?.host })
        })
    }

    /// Whether gRPC-Web is translated for a host, which is in lower case and has no port.
    pub fn translates_grpc_web(&self, host: &str) -> bool {
        let most_specific = self.servers_for(host).max_by_key(|it| it.pattern.specificity());
        most_specific.is_some_and(|it| it.server.grpc_web)
    }
}

/// One `servers[]` entry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Server {
    /// Where it comes from; VirtualServices refer to its object.
    pub origin: Origin,
    /// `<namespace>/<gateway>`.
    pub gateway: String,
    /// The protocol inside TLS.
    pub protocol: ServerProtocol,
    /// Hosts that it serves.
    pub hosts: Vec<ServerHost>,
    /// Hosts that it does not serve after all, because the pod's owner has given them to others. Sorted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excluded_hosts: Vec<HostPattern>,
    /// The port in its Gateway, if the listener has another number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub port: Option<u16>,
    /// TLS termination; `None`: plain text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<ServerTls>,
    /// Plain-text requests are redirected to `https`.
    #[serde(default)]
    pub https_redirect: bool,
    /// Requests of gRPC-Web are translated to gRPC (the protocol `GRPC-WEB`).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub grpc_web: bool,
    /// Routes bound to this server, by host, in order of precedence (exact hosts first, then longer wildcards).
    #[serde(default)]
    pub routes: Vec<VirtualHost>,
    /// The index of `routes`, built on first use.
    #[serde(skip)]
    pub derived: Derived,
}

impl Server {
    /// A copy that has other routes.
    #[must_use]
    pub fn with_routes(&self, routes: Vec<VirtualHost>) -> Self {
        Self {
            origin: self.origin.clone(),
            gateway: self.gateway.clone(),
            hosts: self.hosts.clone(),
            excluded_hosts: self.excluded_hosts.clone(),
            tls: self.tls.clone(),
            routes,
            derived: Derived::default(),
            ..*self
        }
    }

    fn excludes(&self, host: &str) -> bool {
        let mut wildcards = self.excluded_hosts.iter().take_while(|it| it.is_wildcard());
        wildcards.any(|it| it.matches(host)) || self.excluded_hosts.binary_search_by(|it| it.as_str().cmp(host)).is_ok()
    }

    /// The virtual hosts that match a host (lower case, no port), the most specific first.
    pub fn routes_for(&self, host: &str) -> impl Iterator<Item = &VirtualHost> {
        let build = || HostIndex::new(self.routes.iter().map(|routes| &routes.host));
        let index = self.derived.get::<OnceLock<HostIndex>>().map(|index| index.get_or_init(build));
        index.into_iter().flat_map(move |index| index.matching(host)).filter_map(|position| self.routes.get(position))
    }
}

/// `<namespace>/<host>` of a server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerHost {
    /// Namespaces whose VirtualServices may bind; `None` = every one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<Namespace>,
    /// The host, or a wildcard.
    pub host: HostPattern,
}

/// The routes of one host of a server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct VirtualHost {
    /// The intersection of the server's and the VirtualService's host.
    pub host: HostPattern,
    /// Routes of the virtual host.
    pub routes: Arc<HostRoutes>,
}

/// The protocol of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ServerProtocol {
    /// HTTP/1.1 and HTTP/2 (HTTP, HTTP2, GRPC, HTTPS).
    Http,
    /// HTTP at a listener of the Gateway API. Only the server with the most specific host gets a request, and it tries
    /// the routes of every host that matches. Older proxies leave such a server out, because they would do neither.
    IsolatedHttp,
    /// Opaque bytes (TCP, TLS, MONGO, MYSQL …).
    Tcp,
    /// A TLS, TCP or UDP listener of the Gateway API. The TCP rule of the most specific host that matches the SNI applies,
    /// also if TLS is passed through.
    IsolatedOpaque,
}

impl ServerProtocol {
    /// Whether clients send requests.
    pub fn is_http(self) -> bool {
        matches!(self, Self::Http | Self::IsolatedHttp)
    }

    /// Whether the server is a listener of the Gateway API.
    pub fn is_isolated(self) -> bool {
        matches!(self, Self::IsolatedHttp | Self::IsolatedOpaque)
    }
}

/// TLS of a server.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServerTls {
    /// The TLS mode.
    pub mode: ServerTlsMode,
    /// Certificates, several for several key types; empty for passthrough and the mesh's own.
    #[serde(default)]
    pub certificates: Vec<TlsMaterial>,
    /// Where the roots for client certificates come from, if not from the certificate's own material.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_ca: Option<TlsMaterial>,
    /// A client certificate must have one of these names; empty = any.
    #[serde(default)]
    pub subject_alt_names: Vec<String>,
    /// SHA-256 of allowed client certificates (hex, lower case). If this list and `spki_hashes` are both empty, any
    /// hash is allowed.
    #[serde(default)]
    pub certificate_hashes: Vec<String>,
    /// SHA-256 of the public keys (SPKI) of allowed client certificates, in base64.
    #[serde(default)]
    pub spki_hashes: Vec<String>,
    /// The oldest TLS version that the server accepts; `None` means TLS 1.2.
    #[serde(default)]
    pub min_version: Option<TlsVersion>,
    /// The newest TLS version that the server accepts; `None` means TLS 1.3.
    #[serde(default)]
    pub max_version: Option<TlsVersion>,
    /// TLS 1.2 suites by OpenSSL or IANA name, as written; empty = all that are safe.
    #[serde(default)]
    pub cipher_suites: Vec<String>,
    /// Groups for the key exchange by Envoy's names; empty = all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ecdh_curves: Vec<String>,
}

impl ServerTls {
    /// Whether clients must present a certificate.
    pub fn requires_client_certificate(&self) -> bool {
        matches!(self.mode, ServerTlsMode::Mutual | ServerTlsMode::IstioMutual)
    }

    /// Whether both admit the same clients.
    pub fn has_same_client_auth(&self, other: &Self) -> bool {
        self.mode == other.mode
            && self.client_ca == other.client_ca
            && (self.client_ca.is_some() || self.certificates == other.certificates)
            && self.subject_alt_names == other.subject_alt_names
            && self.certificate_hashes == other.certificate_hashes
            && self.spki_hashes == other.spki_hashes
    }
}

/// Supported TLS versions; 1.0 and 1.1 are not (RFC 8996: must not be used).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum TlsVersion {
    /// RFC 5246.
    #[serde(rename = "1.2")]
    V12,
    /// RFC 8446.
    #[serde(rename = "1.3")]
    V13,
}

/// `tls.mode`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ServerTlsMode {
    /// Passed through, routed by SNI.
    Passthrough,
    /// Passed through to the service that the SNI names (`AUTO_PASSTHROUGH`).
    AutoPassthrough,
    /// Terminated here.
    Simple,
    /// Terminated here; clients must present a certificate.
    Mutual,
    /// Terminated here; clients may present a certificate.
    OptionalMutual,
    /// Terminated here; clients may present any certificate, and only a valid one is passed on.
    InsecureFallback,
    /// The mesh's own mTLS.
    IstioMutual,
}
