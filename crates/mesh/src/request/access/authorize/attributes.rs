//! The request attributes that rules compare: derived texts are computed once, not once per rule.

use std::borrow::Cow;
use std::net::IpAddr;

use crate::model::{Effect, InboundPolicy, StringMatch};
use crate::request::{Claims, EXTERNAL_ADDRESS, FORWARDED_FOR, HttpRequest, client_scheme, list_elements, parse_value};

use super::identity::{MeshIdentity, Part, Partner};
use super::path::escaped;
use super::request::AccessRequest;

/// The ways to read one request. Policies must allow each of them, so a forged header gains nothing, and a request that
/// Istio denies is denied.
pub(super) struct Readings<'a> {
    pub(super) verified: RequestAttributes<'a>,
    /// What Istio would see, if that differs.
    as_in_istio: Option<RequestAttributes<'a>>,
}

/// The attributes that rules compare.
pub(super) struct RequestAttributes<'a> {
    peer: Option<MeshIdentity<'a>>,
    partner: Option<Partner<'a>>,
    /// These headers count as absent.
    hidden_headers: &'static [&'static str],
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
        if request.doubts.is_some_and(|doubts| doubts.peer_identity) {
            let anonymous = RequestAttributes { peer: None, hidden_headers: &["x-forwarded-client-cert"], ..read() };
            return Self { verified: read(), as_in_istio: Some(anonymous) };
        }
        let may_be_forged = request.doubts.is_some_and(|doubts| doubts.forwarded_headers);
        let Some(http) = request.http.filter(|http| may_be_forged && describes_a_client(http)) else {
            return Self { verified: read(), as_in_istio: None };
        };
        let verified = RequestAttributes { hidden_headers: &["x-forwarded-for", "x-envoy-external-address"], ..read() };
        let claimed = list_elements(http.headers, FORWARDED_FOR).next_back().and_then(parse_value::<IpAddr>);
        let remote_ip = claimed.map(|ip| ip.to_canonical()).or(verified.remote_ip);
        let as_claimed = RequestAttributes { remote_ip, scheme: client_scheme(http.headers, "http", 1), ..read() };
        Self { verified, as_in_istio: Some(as_claimed) }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &RequestAttributes<'a>> {
        std::iter::once(&self.verified).chain(&self.as_in_istio)
    }
}

fn describes_a_client(http: &HttpRequest<'_>) -> bool {
    http.headers.keys().any(|name| *name == FORWARDED_FOR || *name == EXTERNAL_ADDRESS)
        || client_scheme(http.headers, "http", 1) != http.scheme
}

impl<'a> RequestAttributes<'a> {
    fn of(policy: &'a InboundPolicy, request: &AccessRequest<'a>) -> Self {
        let connection = &request.connection;
        let domains = request.doubts.is_none_or(|doubts| !doubts.certificate).then_some(&policy.partner_domains);
        // Rules contain IPv4 addresses, also where the socket is IPv6.
        let canonical = |ip: Option<IpAddr>| ip.map(|ip| ip.to_canonical());
        Self {
            peer: request.peer.map(MeshIdentity::of),
            partner: request.certificate.map(|certificate| Partner { certificate, domains }),
            hidden_headers: &[],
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

    /// Whether an identity of the client matches an element of a list with this effect.
    pub(super) fn has_identity(&self, part: Part, wanted: &StringMatch, effect: Effect) -> bool {
        self.peer.as_ref().is_some_and(|peer| peer.matches(part, wanted))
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
            _ if self.hidden_headers.contains(&name) => None,
            _ => request.header(name),
        }
    }
}
