//! How a request or a flow entered: from the proxy's workload, or at a listener of a gateway.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use http::uri::Authority;
use http::{HeaderMap, HeaderValue};
use identity::PeerIdentity;
use mesh::model::{Reason, View};
use mesh::request::{
    Claims, ClientCertificate, ConnectionFacts, EntryPoint, HttpRequest, RouteDecision, authority_host,
};

use crate::overload::Source;
use crate::policy::enforcer::{PendingLimits, certificate_of_peer};
use crate::records::access::{ClientClaim, Downstream, Record};

/// What a gateway knows about a connection that it accepted.
#[derive(Debug, Clone)]
pub struct RequestContext {
    /// The port of the gateway's listener, as its servers name it.
    pub port: u16,
    /// The downstream address.
    pub source: SocketAddr,
    /// The client behind trusted hops, if it is not the downstream address.
    pub remote_ip: Option<IpAddr>,
    /// The destination address.
    pub destination_ip: Option<IpAddr>,
    /// The SNI.
    pub sni: Option<Arc<str>>,
    /// `http` or `https`, as the client sees it.
    pub scheme: &'static str,
    /// The scheme of the connection to the gateway. It differs behind a load balancer that terminates TLS.
    pub connection_scheme: &'static str,
    /// The client's authenticated identity.
    pub peer: Option<Arc<PeerIdentity>>,
    /// The verified certificate of a client outside the mesh.
    pub certificate: Option<Arc<ClientCertificate>>,
    /// The claims of the request's verified token.
    pub claims: Option<Arc<Claims>>,
    /// The verdict of the gateway's own policies; for the record.
    pub policy_verdict: PolicyVerdict,
    /// It is a UDP flow.
    pub udp: bool,
}

impl RequestContext {
    pub(crate) fn client(&self) -> IpAddr {
        self.remote_ip.unwrap_or(self.source.ip())
    }
}

/// Who a gateway's client counts for: its identity if it has one, and otherwise its address.
pub fn gateway_source(peer: Option<&PeerIdentity>, client: IpAddr) -> Source {
    peer.map_or(Source::Address(client), |peer| Source::Workload(peer.id.clone(), None))
}

/// Why the policies of a gateway allowed something.
#[derive(Debug, Clone, Default)]
pub struct PolicyVerdict {
    /// The reasons of the decision.
    pub reasons: Vec<Reason>,
    /// An AUDIT policy matched.
    pub audit: bool,
    /// The rate limits of a request; `None` for a connection.
    pub limits: Option<PendingLimits>,
}

/// The request that [`super::Outbound::explain`] is asked about.
#[derive(Debug, Clone)]
pub struct ExplainRequest {
    /// The host, as a client names it.
    pub host: String,
    /// The destination port.
    pub port: u16,
    /// The HTTP method of the request.
    pub method: String,
    /// The path with its query.
    pub path: String,
    /// The headers of the request.
    pub headers: HeaderMap,
    /// The SNI of a TLS connection.
    pub sni: Option<String>,
}

impl ExplainRequest {
    /// The header `host` without its port, else the host that was dialled.
    pub(crate) fn named_host(&self) -> String {
        let named = self.headers.get(http::header::HOST).and_then(|value| Authority::try_from(value.as_bytes()).ok());
        named.map_or_else(|| self.host.clone(), |authority| authority.host().to_owned())
    }

    /// The request as route decisions see it.
    pub(crate) fn http<'a>(&'a self, scheme: &'a str) -> HttpRequest<'a> {
        HttpRequest {
            method: &self.method,
            scheme,
            authority: self
                .headers
                .get(http::header::HOST)
                .and_then(|value| str::from_utf8(value.as_bytes()).ok())
                .unwrap_or(&self.host),
            path_and_query: &self.path,
            headers: &self.headers,
        }
    }
}

/// The original destination of a captured connection, and who opened it.
#[derive(Debug, Clone)]
pub struct OriginalDestination {
    /// A name or an address. Requests go there, whatever host they name, unless it is an unknown address.
    pub host: String,
    /// The destination port.
    pub port: u16,
    /// The address of the client workload.
    pub source: Option<SocketAddr>,
    /// The kernel redirected the connection, and the application does not know the proxy: a request goes to the host that it
    /// names, if the mesh knows it, as with Istio's listeners for HTTP.
    pub transparent: bool,
    /// A UDP flow.
    pub udp: bool,
    /// The pod of a client without a sidecar. Set only at an east-west gateway.
    pub claim: Option<Arc<ClientClaim>>,
}

impl OriginalDestination {
    fn facts<'a>(&self, sni: Option<&'a str>) -> ConnectionFacts<'a> {
        let (source_ip, destination_ip) = (self.source.map(|source| source.ip()), self.host.parse().ok());
        ConnectionFacts { source_ip, remote_ip: None, destination_ip, sni, scheme: None, udp: self.udp }
    }
}

/// How a request or flow entered.
#[derive(Debug, Clone)]
pub(crate) enum IngressKind {
    /// A request with an explicit host: from the workload at this address, or from the proxy.
    ExplicitHost(Option<SocketAddr>),
    /// On a captured connection.
    Captured(Arc<OriginalDestination>),
    /// Captured transparently, or for an unknown address: the host of a request takes precedence, as with Istio's listeners
    /// for HTTP, which match only the port.
    CapturedByHost(Arc<OriginalDestination>),
    /// Captured, with an SNI.
    CapturedWithSni(Arc<OriginalDestination>, Arc<str>),
    /// At a gateway.
    Gateway(Arc<RequestContext>),
}

impl IngressKind {
    pub(crate) fn entry(&self) -> EntryPoint {
        match self {
            Self::Gateway(context) => EntryPoint::Gateway(context.port),
            _ => EntryPoint::Workload,
        }
    }

    pub(crate) fn scheme(&self) -> &'static str {
        match self {
            Self::Gateway(context) => context.scheme,
            _ => "http",
        }
    }

    pub(crate) fn original_destination(&self) -> Option<&OriginalDestination> {
        match self {
            Self::Captured(original_dst)
            | Self::CapturedByHost(original_dst)
            | Self::CapturedWithSni(original_dst, _) => Some(original_dst),
            _ => None,
        }
    }

    /// The host and the port that a request with this authority is for.
    pub(crate) fn host_and_port<'a>(&'a self, authority: &'a Authority) -> (&'a str, u16) {
        match self {
            Self::ExplicitHost(_) => (authority_host(authority), authority.port_u16().unwrap_or(80)),
            Self::CapturedByHost(original_dst) => (authority_host(authority), original_dst.port),
            Self::Captured(original_dst) | Self::CapturedWithSni(original_dst, _) => {
                (&original_dst.host, original_dst.port)
            }
            Self::Gateway(context) => (authority_host(authority), context.port),
        }
    }

    /// The name of a request's server, for TLS that the proxy originates. A captured client has resolved the name itself, so
    /// only its request has it (Istio's `auto_sni`).
    pub(crate) fn server_name<'a>(&'a self, authority: &'a Authority) -> &'a str {
        let dialled = self.original_destination().map(|dialled| dialled.host.as_str());
        dialled.filter(|host| host.parse::<IpAddr>().is_err()).unwrap_or(authority.host())
    }

    /// The host of a flow: its original destination, or at a gateway the SNI or the address.
    pub(crate) fn host(&self) -> String {
        match self {
            Self::ExplicitHost(_) => String::new(),
            Self::Captured(original_dst)
            | Self::CapturedByHost(original_dst)
            | Self::CapturedWithSni(original_dst, _) => original_dst.host.clone(),
            Self::Gateway(context) => {
                let name = context.sni.as_deref().map(str::to_owned);
                name.or_else(|| context.destination_ip.map(|ip| ip.to_string())).unwrap_or_default()
            }
        }
    }

    /// The port of a flow.
    pub(crate) fn port(&self) -> u16 {
        match self {
            Self::ExplicitHost(_) => 0,
            Self::Captured(original_dst)
            | Self::CapturedByHost(original_dst)
            | Self::CapturedWithSni(original_dst, _) => original_dst.port,
            Self::Gateway(context) => context.port,
        }
    }

    /// The client's authenticated identity, at a gateway.
    pub(crate) fn peer(&self) -> Option<&PeerIdentity> {
        match self {
            Self::Gateway(context) => context.peer.as_deref(),
            _ => None,
        }
    }

    /// Who the request or flow counts for.
    pub(crate) fn share_source(&self) -> Source {
        match self {
            Self::Gateway(context) => gateway_source(context.peer.as_deref(), context.client()),
            _ => Source::Own,
        }
    }

    /// The value of [`CLIENT`](crate::http::headers::CLIENT), at a gateway whose client is outside the mesh.
    pub(crate) fn outside_client(&self) -> Option<HeaderValue> {
        let Self::Gateway(context) = self else { return None };
        context.peer.is_none().then(|| crate::http::headers::address_value(context.client()))
    }

    /// The value of [`CLIENT_POD`](crate::http::headers::CLIENT_POD), at an east-west gateway that knows its client's pod.
    pub(crate) fn client_pod(&self) -> Option<HeaderValue> {
        self.original_destination()?.claim.as_ref()?.header()
    }

    /// The value of [`GATEWAY`](crate::http::headers::GATEWAY), at a gateway.
    pub(crate) fn gateway_kind(&self, decision: &RouteDecision) -> Option<HeaderValue> {
        let kind = if decision.rule.is_some() { "http" } else { "tcp" };
        matches!(self, Self::Gateway(_)).then(|| HeaderValue::from_static(kind))
    }

    /// The client's certificate, at a gateway.
    pub(crate) fn certificate(&self) -> Option<Arc<ClientCertificate>> {
        let Self::Gateway(context) = self else { return None };
        context.peer.as_deref().map(certificate_of_peer).or_else(|| context.certificate.clone())
    }

    /// The claims of the request's verified token; sidecars route before tokens are verified.
    pub(crate) fn claims(&self) -> Option<&Claims> {
        match self {
            Self::Gateway(context) => context.claims.as_deref(),
            _ => None,
        }
    }

    /// Adds the verdict of a gateway's own policies and the route decision to a record.
    pub(crate) fn record_decision(&self, record: &mut Record, decision: &RouteDecision) {
        record.set_decision(decision);
        if let Self::Gateway(context) = self {
            record.audit = context.policy_verdict.audit;
            let of_policies =
                context.policy_verdict.reasons.iter().filter(|reason| **reason != Reason::AllowedByDefault);
            record.reasons.splice(..0, of_policies.cloned());
        }
    }

    pub(crate) fn facts(&self) -> ConnectionFacts<'_> {
        match self {
            Self::ExplicitHost(source) => {
                ConnectionFacts { source_ip: source.map(|source| source.ip()), ..ConnectionFacts::default() }
            }
            Self::Captured(original_dst) | Self::CapturedByHost(original_dst) => original_dst.facts(None),
            Self::CapturedWithSni(original_dst, sni) => original_dst.facts(Some(sni)),
            Self::Gateway(context) => ConnectionFacts {
                source_ip: Some(context.source.ip()),
                remote_ip: context.remote_ip.or(Some(context.source.ip())),
                destination_ip: context.destination_ip,
                sni: context.sni.as_deref(),
                scheme: Some(context.connection_scheme),
                udp: context.udp,
            },
        }
    }

    /// The client's connection, for telemetry settings.
    pub(crate) fn downstream(&self) -> Downstream {
        let ConnectionFacts { destination_ip: ip, sni, .. } = self.facts();
        let port = Some(self.port()).filter(|port| *port != 0);
        Downstream { ip, port, server_name: sni.map(str::to_owned), mutual_tls: self.peer().is_some() }
    }

    /// The client behind trusted hops, at a gateway.
    pub(crate) fn remote_ip(&self) -> Option<IpAddr> {
        match self {
            Self::Gateway(context) => context.remote_ip,
            _ => None,
        }
    }

    /// The address that the client connected to; `None` if it gave this proxy a name.
    pub(crate) fn dialled(&self, view: &View) -> Option<SocketAddr> {
        let port = match self {
            Self::Gateway(context) => {
                view.workload.as_ref()?.config.gateway.as_ref()?.listener(context.port)?.target_port
            }
            _ => self.port(),
        };
        Some(SocketAddr::new(self.facts().destination_ip?, port))
    }

    /// The downstream address, for the PROXY protocol.
    pub(crate) fn source(&self) -> Option<SocketAddr> {
        match self {
            Self::ExplicitHost(source) => *source,
            Self::Captured(original_dst)
            | Self::CapturedByHost(original_dst)
            | Self::CapturedWithSni(original_dst, _) => original_dst.source,
            Self::Gateway(context) => Some(context.source),
        }
    }
}
