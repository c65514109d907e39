//! The request attributes that rules compare: derived texts are computed once, not once per rule.

use std::borrow::Cow;
use std::net::IpAddr;

use crate::model::{Effect, InboundPolicy, SpiffeId, StringMatch};
use crate::request::{Claims, EXTERNAL_ADDRESS, FORWARDED_FOR, HttpRequest, client_scheme, list_elements, parse_value};

use super::home::Home;
use super::identity::{ClaimedIdentity, MeshIdentity, Part, Partner};
use super::path::escaped;
use super::request::AccessRequest;

/// The ways to read one request. Policies must allow each of them, so a forged header gains nothing, and a request that
/// Istio or the caller's own cluster denies is denied.
pub(super) struct Readings<'a> {
    here: ClusterReadings<'a>,
    /// The readings in the caller's own cluster, if the request has moved from there.
    at_home: Option<Box<ClusterReadings<'a>>>,
}

/// The ways in which a server in one cluster reads a request.
struct ClusterReadings<'a> {
    verified: RequestAttributes<'a>,
    /// What Istio would see, if that differs.
    as_in_istio: Option<RequestAttributes<'a>>,
}

/// The attributes that rules compare.
pub(super) struct RequestAttributes<'a> {
    peer: Option<MeshIdentity<'a>>,
    /// The identity of the unmeshed client for which the peer calls. Rules ignore it in a reading without the peer.
    claimed: Option<Box<ClaimedIdentity<'a>>>,
    partner: Option<Partner<'a>>,
    /// Whether `x-forwarded-for` and `x-envoy-external-address` count as absent.
    hides_forwarded_client: bool,
    /// Whether `x-forwarded-client-cert` counts as absent.
    hides_certificate: bool,
    scheme: &'a str,
    pub(super) port: u16,
    pub(super) http: Option<Http<'a>>,
    pub(super) claims: Option<&'a Claims>,
    pub(super) source_ip: Option<IpAddr>,
    pub(super) remote_ip: Option<IpAddr>,
    pub(super) destination_ip: Option<IpAddr>,
    pub(super) sni: Option<&'a str>,
    /// See [`super::Doubts::server_names`].
    pub(super) server_names: Option<&'a [String]>,
}

pub(super) struct Http<'a> {
    pub(super) request: &'a HttpRequest<'a>,
    /// The path without its query, as it is forwarded (`crate::request::normalize_path`).
    pub(super) path: &'a str,
    /// The path as Envoy spells it.
    pub(super) escaped_path: Cow<'a, str>,
}

impl<'a> Readings<'a> {
    pub(super) fn of(policy: &'a InboundPolicy, request: &AccessRequest<'a>) -> Self {
        let read = || RequestAttributes::of(policy, request);
        let Some(doubts) = request.doubts else {
            return Self { here: ClusterReadings::certain(read()), at_home: None };
        };

        let here = if doubts.peer_identity {
            ClusterReadings::also_anonymous(read)
        } else if doubts.forwarded_headers {
            ClusterReadings::also_as_claimed(read, request)
        } else {
            ClusterReadings::certain(read())
        };

        let at_home = doubts.home.as_deref().map(|home| {
            let read = || read().at_home(request, home);
            Box::new(if doubts.peer_identity {
                ClusterReadings::also_anonymous(read)
            } else if doubts.forwarded_headers || home.report.is_plain_text {
                ClusterReadings::also_as_claimed(read, request)
            } else {
                ClusterReadings::certain(read())
            })
        });
        Self { here, at_home }
    }

    /// Whether the request is HTTP, as opposed to a connection with opaque bytes.
    pub(super) fn is_http(&self) -> bool {
        self.here.verified.http.is_some()
    }

    /// Returns the readings that the request would have if it had not moved, or `None` if it has not moved.
    pub(super) fn without_home(self) -> Option<Self> {
        self.at_home.map(|_| Self { here: self.here, at_home: None })
    }

    /// Iterates over all readings, the verified one first.
    pub(super) fn iter(&self) -> impl Iterator<Item = &RequestAttributes<'a>> {
        self.here.iter().chain(self.at_home.iter().flat_map(|at_home| at_home.iter()))
    }
}

impl<'a> ClusterReadings<'a> {
    fn certain(verified: RequestAttributes<'a>) -> Self {
        Self { verified, as_in_istio: None }
    }

    /// The readings of a request whose peer Istio would not know.
    fn also_anonymous(read: impl Fn() -> RequestAttributes<'a>) -> Self {
        Self { verified: read(), as_in_istio: Some(read().anonymous()) }
    }

    /// The readings of a request whose caller may have forged the headers that describe a client.
    fn also_as_claimed(read: impl Fn() -> RequestAttributes<'a>, request: &AccessRequest<'a>) -> Self {
        let Some(http) = request.http.filter(|http| describes_a_client(http)) else { return Self::certain(read()) };

        let verified = RequestAttributes { hides_forwarded_client: true, ..read() };
        let claimed = list_elements(http.headers, FORWARDED_FOR).next_back().and_then(parse_value::<IpAddr>);
        let remote_ip = claimed.map(|ip| ip.to_canonical()).or(verified.remote_ip);
        let as_claimed = RequestAttributes { remote_ip, scheme: client_scheme(http.headers, "http", 1), ..read() };
        Self { verified, as_in_istio: Some(as_claimed) }
    }

    fn iter(&self) -> impl Iterator<Item = &RequestAttributes<'a>> {
        std::iter::once(&self.verified).chain(&self.as_in_istio)
    }
}

fn describes_a_client(http: &HttpRequest<'_>) -> bool {
    http.headers.keys().any(|name| *name == FORWARDED_FOR || *name == EXTERNAL_ADDRESS)
        || client_scheme(http.headers, "http", 1) != http.scheme
}

fn claimed_identity<'a>(
    request: &AccessRequest<'a>,
    read: fn(&'a SpiffeId) -> MeshIdentity<'a>,
) -> Option<Box<ClaimedIdentity<'a>>> {
    Some(Box::new(ClaimedIdentity::of(request.doubts?.unmeshed_client.as_ref()?, read)))
}

impl<'a> RequestAttributes<'a> {
    fn of(policy: &'a InboundPolicy, request: &AccessRequest<'a>) -> Self {
        let connection = &request.connection;
        let domains = request.doubts.is_none_or(|doubts| !doubts.certificate).then_some(&policy.partner_domains);
        // Rules contain IPv4 addresses, also where the socket is IPv6.
        let canonical = |ip: Option<IpAddr>| ip.map(|ip| ip.to_canonical());

        Self {
            peer: request.peer.map(MeshIdentity::of),
            claimed: claimed_identity(request, MeshIdentity::of),
            partner: request.certificate.map(|certificate| Partner { certificate, domains }),
            hides_forwarded_client: false,
            hides_certificate: false,
            scheme: request.http.map_or("", |http| http.scheme),
            port: request.port,
            http: request.http.map(|http| Http {
                request: http,
                path: http.path(),
                escaped_path: escaped(http.path()),
            }),
            claims: request.claims,
            source_ip: canonical(connection.source_ip),
            remote_ip: canonical(connection.remote_ip.or(connection.source_ip)),
            destination_ip: canonical(connection.destination_ip),
            sni: connection.sni,
            server_names: request.doubts.and_then(|doubts| doubts.server_names.as_deref()),
        }
    }

    /// Removes the peer's identity from the attributes, and hides `x-forwarded-client-cert`.
    fn anonymous(self) -> Self {
        Self { peer: None, hides_certificate: true, ..self }
    }

    /// Converts the attributes to those that a server in the caller's own cluster would have verified.
    fn at_home(self, request: &AccessRequest<'a>, home: &'a Home) -> Self {
        // In this cluster, the source address is a gateway's. The remote address is the same, unless a trusted proxy
        // has reported its own client.
        let source_ip = home.report.address.map(|ip| ip.to_canonical()).or(self.source_ip);
        let remote_ip = if self.remote_ip == self.source_ip { source_ip } else { self.remote_ip };

        if home.report.is_plain_text {
            return Self { source_ip, remote_ip: source_ip, server_names: None, ..self.anonymous() };
        }

        let server_names = home.server_names.as_deref().or(self.server_names);
        let claimed = claimed_identity(request, MeshIdentity::at_home);
        Self { peer: request.peer.map(MeshIdentity::at_home), claimed, source_ip, remote_ip, server_names, ..self }
    }

    /// Whether an identity of the client matches an element of a list with this effect.
    pub(super) fn has_identity(&self, part: Part, wanted: &StringMatch, effect: Effect) -> bool {
        let is_claimed = |peer| self.claimed.as_ref().is_some_and(|it| it.matches(peer, part, wanted, effect));
        self.peer.as_ref().is_some_and(|peer| peer.matches(part, wanted) || is_claimed(peer))
            || self.partner.as_ref().is_some_and(|partner| partner.matches(part, wanted, effect))
    }

    /// The header as rules compare it; pseudo headers included, as Envoy has them.
    pub(super) fn header(&self, name: &str) -> Option<String> {
        let request = self.http.as_ref()?.request;
        match name {
            ":method" => Some(request.method.to_owned()),
            ":path" => Some(request.path_and_query.to_owned()),
            ":authority" | "host" => Some(request.authority.to_owned()),
            ":scheme" => Some(self.scheme.to_owned()),
            "x-forwarded-for" | "x-envoy-external-address" if self.hides_forwarded_client => None,
            "x-forwarded-client-cert" if self.hides_certificate => None,
            _ => request.header(name),
        }
    }
}
