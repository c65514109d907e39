//! Header handling: hop-by-hop headers, headers that the mesh adds, and headers that it never trusts.

use std::net::IpAddr;

use http::header::{CONNECTION, Entry, HOST, HeaderMap, HeaderName, HeaderValue, TE};
use http::uri::{Authority, Scheme};
use http::{Request, Uri};
use identity::{PeerIdentity, hex};
use mesh::model::SpiffeId;
use mesh::request::{
    AdmittedRequest, FORWARDED_PROTO, HeadRefusal, HeadRules, RequestHead, list_contains, list_elements, parse_value,
};

use crate::http::target::AbsoluteForm;

pub use crate::error::DENIAL;

/// Tells the server's sidecar the port: of the workload or of the service.
pub const PORT: HeaderName = HeaderName::from_static("x-isthmus-port");
/// From an ingress gateway to a server's sidecar: the address of the outside client. The address only divides the gateway's share.
pub(crate) const CLIENT: HeaderName = HeaderName::from_static("x-isthmus-client");
/// From a gateway to a server's sidecar: `http` if it has described its client in the forwarding headers, and `tcp` if it relays
/// bytes. A request with [`CLIENT`] does not need it.
pub(crate) const GATEWAY: HeaderName = HeaderName::from_static("x-isthmus-gateway");
/// Between proxies: the result of `mesh::request::reported_server_name`.
pub(crate) const SNI: HeaderName = HeaderName::from_static("x-isthmus-sni");
/// Header that tells a server in another cluster that the caller's own cluster has the Service too
/// (`mesh::request::HomeReport`).
pub(crate) const HOME: HeaderName = HeaderName::from_static("x-isthmus-home");
/// Header in which an east-west gateway tells a server the pod of a client without a sidecar
/// (`records::access::ClientClaim`).
pub(crate) const CLIENT_POD: HeaderName = HeaderName::from_static("x-isthmus-client-pod");
/// Header in which a client's sidecar tells the server's sidecar the number of the client pod's global address. The
/// server verifies the number (ADR 50).
pub(crate) const GLOBAL_NUMBER: HeaderName = HeaderName::from_static("x-isthmus-global-number");
/// Set on a local reply that a limit has caused.
pub(crate) const OVERLOADED: HeaderName = HeaderName::from_static("x-envoy-overloaded");
/// The identity that the server's sidecar verified, for its application.
pub const XFCC: HeaderName = HeaderName::from_static(XFCC_NAME);
const XFCC_NAME: &str = "x-forwarded-client-cert";
const INTERNAL_PREFIX: &str = "x-isthmus-";
/// One id for a request on all its hops.
pub const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

/// Whether a request may be forwarded (`mesh::request::admit_request`), and its authority. From here on its `host`, if it has
/// one, equals the authority of its target, its path is normalised, the headers named by `connection` are gone, and its
/// cookies are in one header, so that routes, policies and authorizers read all of them.
pub fn admit<B>(request: &mut Request<B>, rules: HeadRules) -> Result<Authority, HeadRefusal> {
    join_cookies(request.headers_mut());
    let (method, target, headers) = (request.method(), request.uri(), request.headers());
    let head = RequestHead { method, target, version: request.version(), headers, rules };
    let AdmittedRequest { authority, path, hop_by_hop_headers: nominated } = mesh::request::admit_request(&head)?;
    for name in nominated {
        request.headers_mut().remove(name);
    }
    if let Some(path) = path {
        let target = request.uri().query().map_or(path.clone(), |query| format!("{path}?{query}"));
        // The normalised path was admitted, so the original one must not be forwarded.
        set_path_and_query(request, &target).ok_or(HeadRefusal::PathEscape)?;
    }
    if request.uri().authority().is_some_and(|written| *written != authority) {
        let mut parts = request.uri().clone().into_parts();
        parts.authority = Some(authority.clone());
        *request.uri_mut() = Uri::from_parts(parts).map_err(|_| HeadRefusal::InvalidHost)?;
    }
    if let Some(host) = request.headers_mut().get_mut(HOST)
        && *host != authority.as_str()
        && let Ok(named) = HeaderValue::from_str(authority.as_str())
    {
        *host = named;
    }
    Ok(authority)
}

/// Gives a request that need not name a host, and names none, the one that its client connected to.
pub fn default_host<B>(request: &mut Request<B>, dialled: impl FnOnce() -> Option<String>) {
    if mesh::request::needs_default_host(request.version(), request.uri(), request.headers())
        && let Some(host) = dialled().and_then(|host| HeaderValue::try_from(host).ok())
    {
        request.headers_mut().insert(HOST, host);
    }
}

/// Replaces path and query; `None`: they are invalid, and nothing has changed.
pub fn set_path_and_query<B>(request: &mut Request<B>, target: &str) -> Option<()> {
    let mut parts = request.uri().clone().into_parts();
    parts.path_and_query = Some(target.parse().ok()?);
    *request.uri_mut() = Uri::from_parts(parts).ok()?;
    Some(())
}

/// Removes from trailers what has a meaning only in a head (RFC 9110 §6.5.1): servers that merge the two would trust it.
pub fn clean_trailers(trailers: &mut HeaderMap) {
    strip_hop_by_hop(trailers);
    strip_where(trailers, |name| is_trusted(name) || belongs_in_head(name));
}

fn belongs_in_head(name: &str) -> bool {
    matches!(
        name,
        "host" | "content-length" | "content-type" | "content-encoding" | "content-range" | "expect" | "trailer"
    ) || matches!(name, "authorization" | "proxy-authenticate" | "proxy-authorization" | "cookie" | "set-cookie")
        || matches!(name, "forwarded" | "x-forwarded-for" | "x-forwarded-proto")
}

fn is_hop_by_hop(name: &str) -> bool {
    matches!(
        name,
        "connection" | "keep-alive" | "proxy-connection" | "transfer-encoding" | "upgrade" | "te" | "http2-settings"
    )
}

fn is_trusted(name: &str) -> bool {
    name.starts_with(INTERNAL_PREFIX) || name == XFCC_NAME || name == "x-envoy-internal"
}

/// Removes hop-by-hop headers (RFC 9110 §7.6.1), and those named by `connection`. `te: trailers` stays: gRPC servers require
/// it.
pub fn strip_hop_by_hop(headers: &mut HeaderMap) {
    // Comparing is cheaper than hashing each name, and most heads have none of them, or only that of HTTP/1 servers or gRPC.
    let mut found = headers.iter().filter(|(name, _)| is_hop_by_hop(name.as_str()));
    match (found.next(), found.next()) {
        (None, _) => return,
        (Some((&CONNECTION, value)), None) if value == "keep-alive" => return drop(headers.remove(CONNECTION)),
        (Some((&TE, value)), None) if value == "trailers" => return,
        _ => {}
    }
    let named: Vec<HeaderName> = list_elements(headers, CONNECTION).filter_map(parse_value).collect();
    // A client must not remove headers that routing and framing depend on.
    for name in named.into_iter().filter(|name| *name != HOST && *name != TE) {
        headers.remove(name);
    }
    let trailers = list_contains(headers, TE, "trailers");
    strip_where(headers, is_hop_by_hop);
    if trailers {
        headers.insert(TE, HeaderValue::from_static("trailers"));
    }
}

/// Removes headers that only the mesh may set; those of a workload are not trusted.
pub fn strip_trusted_headers(headers: &mut HeaderMap) {
    strip_where(headers, is_trusted);
}

/// Removes the request overrides for the first proxy (`mesh::request::REQUEST_OVERRIDE_HEADERS`).
pub fn strip_steering(headers: &mut HeaderMap) {
    use mesh::request::{ENVOY_HEADER_PREFIX, REQUEST_OVERRIDE_HEADERS};
    strip_where(headers, |name| name.starts_with(ENVOY_HEADER_PREFIX) && REQUEST_OVERRIDE_HEADERS.contains(&name));
}

/// Removes headers that only proxies set (`mesh::request::ENVOY_HEADER_PREFIX`).
pub fn strip_envoy_headers(headers: &mut HeaderMap) {
    strip_where(headers, |name| name.starts_with(mesh::request::ENVOY_HEADER_PREFIX));
}

/// Removes all that a client outside the mesh may not set: trusted headers, those of Envoy, and the request id.
pub fn strip_for_outside_client(headers: &mut HeaderMap) {
    strip_where(headers, |name| {
        is_trusted(name) || name.starts_with(mesh::request::ENVOY_HEADER_PREFIX) || name == REQUEST_ID.as_str()
    });
}

/// Removes headers that only the mesh's proxies send to each other.
pub fn strip_internal(headers: &mut HeaderMap) {
    strip_where(headers, |name| name.starts_with(INTERNAL_PREFIX));
}

fn strip_where(headers: &mut HeaderMap, selected: impl Fn(&str) -> bool) {
    let mut found = headers.keys().filter(|name| selected(name.as_str())).cloned();
    let Some(first) = found.next() else { return };
    let others: Vec<HeaderName> = found.collect();
    headers.remove(first);
    for name in others {
        headers.remove(name);
    }
}

/// Sets a request id if there is none, and returns it.
pub fn ensure_request_id(headers: &mut HeaderMap) -> &str {
    let random = || HeaderValue::from_bytes(&uuid(rand::random())).unwrap_or(HeaderValue::from_static(""));
    let id = match headers.entry(REQUEST_ID) {
        Entry::Occupied(mut known) => {
            if known.get().len() > 128 || !known.get().as_bytes().is_ascii() {
                known.insert(random());
            }
            known.into_mut()
        }
        Entry::Vacant(place) => place.insert(random()),
    };
    // Each is used once. As sensitive it stays out of HPACK's table, where it would displace the fields that repeat.
    id.set_sensitive(true);
    str::from_utf8(id.as_bytes()).unwrap_or_default()
}

/// A random UUID (RFC 9562 §5.4).
fn uuid(bits: u128) -> [u8; 36] {
    const PLACES: [usize; 16] = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];
    let mut bytes = bits.to_le_bytes();
    // The version and the variant.
    bytes[6] = bytes[6] & 0x0f | 0x40;
    bytes[8] = bytes[8] & 0x3f | 0x80;
    let mut text = [b'-'; 36];
    for (place, byte) in PLACES.into_iter().zip(bytes) {
        [text[place], text[place + 1]] = [byte >> 4, byte & 0xf].map(|digit| b"0123456789abcdef"[usize::from(digit)]);
    }
    text
}

/// An IP address as the value of a header.
pub fn address_value(address: IpAddr) -> HeaderValue {
    let mut text = String::with_capacity("255.255.255.255".len());
    match address {
        // `Display` takes over a thousand instructions for it.
        IpAddr::V4(address) => {
            for (separator, octet) in ["", ".", ".", "."].into_iter().zip(address.octets()) {
                text.extend([separator, itoa::Buffer::new().format(octet)]);
            }
        }
        IpAddr::V6(address) => text = address.to_string(),
    }
    HeaderValue::try_from(text).unwrap_or(HeaderValue::from_static(""))
}

/// Sets the client's scheme, unless a proxy before us did.
pub fn set_forwarded_proto(headers: &mut HeaderMap) {
    set_forwarded_scheme(headers, "http");
}

/// Sets this scheme as the client's, unless a proxy before us did.
pub fn set_forwarded_scheme(headers: &mut HeaderMap, scheme: &'static str) {
    headers.entry(FORWARDED_PROTO).or_insert(HeaderValue::from_static(scheme));
}

/// The authority that a request is for: of its URI, else its `host`.
pub fn authority<B>(request: &Request<B>) -> Option<Authority> {
    let host = || parse_value(request.headers().get(HOST)?);
    request.uri().authority().cloned().or_else(host)
}

/// Rewrites the URI to `<scheme>://<authority><path>`, which an HTTP/2 client needs, and drops `host`.
pub fn to_http2<B>(request: &mut Request<B>, scheme: Scheme, authority: &Authority) {
    *request.uri_mut() = absolute_uri(scheme, authority, request.uri());
    *request.version_mut() = http::Version::HTTP_2;
    request.headers_mut().remove(HOST);
}

/// Rewrites the URI to its path, or to the form for a forward proxy, and sets `host`, which an HTTP/1.1 server needs.
pub fn to_http1<B>(request: &mut Request<B>, authority: &Authority) {
    // A target without a host is a path already, unless a sidecar has passed on its form separately.
    if request.uri().authority().is_some()
        || request.extensions().get::<AbsoluteForm>().is_some()
        || request.method() == http::Method::CONNECT
    {
        *request.uri_mut() = http1_target(request, authority);
    }
    *request.version_mut() = http::Version::HTTP_11;
    join_cookies(request.headers_mut());
    if !request.headers().get_all(HOST).iter().eq([authority.as_str()].iter())
        && let Ok(host) = HeaderValue::from_str(authority.as_str())
    {
        request.headers_mut().insert(HOST, host);
    }
}

fn http1_target<B>(request: &Request<B>, authority: &Authority) -> Uri {
    let path = request.uri().path_and_query().cloned();
    let mut parts = http::uri::Parts::default();
    if request.method() == http::Method::CONNECT {
        parts.authority = Some(authority.clone());
    } else {
        parts.scheme = request.extensions().get().map(|AbsoluteForm(scheme)| scheme.clone());
        parts.authority = parts.scheme.is_some().then(|| authority.clone());
        parts.path_and_query = path.or_else(|| "/".parse().ok());
    }
    Uri::from_parts(parts).unwrap_or_default()
}

/// `<scheme>://<authority><path of uri>`.
pub fn absolute_uri(scheme: Scheme, authority: &Authority, uri: &Uri) -> Uri {
    let mut parts = http::uri::Parts::default();
    parts.scheme = Some(scheme);
    parts.authority = Some(authority.clone());
    parts.path_and_query = uri.path_and_query().cloned().or_else(|| "/".parse().ok());
    Uri::from_parts(parts).unwrap_or_default()
}

/// HTTP/2 may split cookies over several headers; HTTP/1.1 and everything that reads them needs one (RFC 9113 §8.2.3).
fn join_cookies(headers: &mut HeaderMap) {
    if headers.len() == headers.keys_len() || headers.get_all(http::header::COOKIE).iter().count() < 2 {
        return;
    }
    let parts: Vec<&[u8]> = headers.get_all(http::header::COOKIE).iter().map(HeaderValue::as_bytes).collect();
    if let Ok(mut joined) = HeaderValue::from_bytes(&parts.join(&b"; "[..])) {
        joined.set_sensitive(headers.get_all(http::header::COOKIE).iter().any(HeaderValue::is_sensitive));
        headers.insert(http::header::COOKIE, joined);
    }
}

/// A peer's authenticated identity as an element of `x-forwarded-client-cert`, in Envoy's format.
pub(crate) fn xfcc_element(own: Option<&SpiffeId>, peer: &PeerIdentity) -> Option<HeaderValue> {
    let by = own.map(|own| format!("By={own};")).unwrap_or_default();
    HeaderValue::try_from(format!("{by}Hash={};Subject=\"\";URI={}", hex(&peer.fingerprint), peer.id)).ok()
}

/// Replaces `x-forwarded-client-cert` by the peer's authenticated identity.
pub fn rewrite_xfcc(headers: &mut HeaderMap, own: Option<&SpiffeId>, peer: &PeerIdentity) {
    headers.remove(XFCC);
    headers.extend(xfcc_element(own, peer).map(|element| (XFCC, element)));
}

/// Appends the peer's element to what its proxy reports about its own client (Istio's `APPEND_FORWARD`).
pub(crate) fn append_xfcc(headers: &mut HeaderMap, element: &HeaderValue) {
    match headers.entry(XFCC) {
        Entry::Vacant(none) => drop(none.insert(element.clone())),
        Entry::Occupied(mut reported) => {
            let elements: Vec<&[u8]> = reported.iter().chain([element]).map(HeaderValue::as_bytes).collect();
            let joined = HeaderValue::from_bytes(&elements.join(&b","[..]));
            reported.insert(joined.unwrap_or_else(|_| element.clone()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &'static str)]) -> HeaderMap {
        pairs
            .iter()
            .map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_bytes(value.as_bytes()).unwrap()))
            .collect()
    }

    #[test]
    fn hop_by_hop_headers_are_removed() {
        let mut given = headers(&[
            ("connection", "close, é, x-secret, host"),
            ("x-secret", "1"),
            ("te", "trailers, deflate"),
            ("host", "reviews"),
            ("transfer-encoding", "chunked"),
            ("x-kept", "1"),
        ]);
        strip_hop_by_hop(&mut given);
        assert_eq!(given, headers(&[("host", "reviews"), ("x-kept", "1"), ("te", "trailers")]));
    }

    #[test]
    fn trailers_lose_what_belongs_in_a_head() {
        let mut given = headers(&[
            ("grpc-status", "0"),
            ("x-checksum", "1"),
            ("content-length", "5"),
            ("transfer-encoding", "chunked"),
            ("host", "b"),
            ("authorization", "x"),
            ("x-forwarded-client-cert", "By=me"),
            ("x-isthmus-denial", "policy"),
            ("set-cookie", "a=1"),
        ]);
        clean_trailers(&mut given);
        assert_eq!(given, headers(&[("grpc-status", "0"), ("x-checksum", "1")]));
    }

    #[test]
    fn the_target_wins_and_headers_named_by_connection_are_gone() {
        let request = Request::get("http://b/x").header("host", "a").header("connection", "x-hop").header("x-hop", "1");
        let mut request = request.body(()).unwrap();
        let rules = HeadRules::for_clients(mesh::model::PathNormalization::Base);
        assert_eq!(admit(&mut request, rules).unwrap(), "b");
        assert_eq!(request.headers()["host"], "b");
        assert!(!request.headers().contains_key("x-hop"));
    }

    #[test]
    fn cookies_are_joined_before_anything_reads_or_counts_them() {
        let crumbs = vec!["a=1"; mesh::request::HEADERS_MAX + 1];
        let request = crumbs.iter().fold(Request::get("http://b/"), |request, crumb| request.header("cookie", *crumb));
        let mut request = request.body(()).unwrap();
        admit(&mut request, HeadRules::for_clients(mesh::model::PathNormalization::Base)).unwrap();
        assert_eq!(request.headers()["cookie"], crumbs.join("; "));
    }

    #[test]
    fn the_path_is_forwarded_normalised() {
        for (given, expected) in [
            ("http://b/public/../admin?x=/../%2e", "http://b/admin?x=/../%2e"),
            ("/a/%2e%2E/b", "/b"),
            ("/..", "/"),
            ("/a/../..//b?", "//b?"),
            ("*", "*"),
        ] {
            let mut request = Request::options(given).header("host", "b").body(()).unwrap();
            let rules = HeadRules::for_clients(mesh::model::PathNormalization::Base);
            admit(&mut request, rules).unwrap();
            assert_eq!(request.uri(), expected, "{given}");
        }
    }

    #[test]
    fn trusted_headers_of_a_workload_are_removed() {
        let mut given = headers(&[("x-isthmus-port", "1"), ("x-forwarded-client-cert", "By=me"), ("accept", "*/*")]);
        strip_trusted_headers(&mut given);
        assert_eq!(given, headers(&[("accept", "*/*")]));
    }

    #[test]
    fn envoy_headers_of_untrusted_clients_are_removed() {
        let mut given = headers(&[
            ("x-envoy-original-path", "/admin"),
            ("x-envoy-expected-rq-timeout-ms", "1"),
            ("x-envoy-peer-metadata-id", "sidecar~10.0.0.1"),
            ("x-envoyage", "1"),
        ]);
        strip_envoy_headers(&mut given);
        assert_eq!(given, headers(&[("x-envoyage", "1")]));
    }

    #[test]
    fn a_request_id_is_kept_or_made() {
        let mut given = headers(&[("x-request-id", "mine")]);
        assert_eq!(ensure_request_id(&mut given), "mine");
        let mut given = HeaderMap::new();
        let id = ensure_request_id(&mut given).to_owned();
        assert_eq!(
            [uuid(0), uuid(u128::MAX)].map(|id| String::from_utf8_lossy(&id).into_owned()),
            ["00000000-0000-4000-8000-000000000000", "ffffffff-ffff-4fff-bfff-ffffffffffff"]
        );
        assert_eq!((id.len(), str::from_utf8(given[REQUEST_ID].as_bytes()).unwrap()), (36, id.as_str()));
    }

    #[test]
    fn uris_follow_the_version() {
        let mut request = Request::get("http://reviews:9080/x?y=1").header("cookie", "a=1").body(()).unwrap();
        request.headers_mut().append("cookie", HeaderValue::from_static("b=2"));
        let authority = authority(&request).unwrap();
        to_http1(&mut request, &authority);
        assert_eq!(
            (request.uri().to_string(), &request.headers()["host"]),
            ("/x?y=1".into(), &HeaderValue::from_static("reviews:9080"))
        );
        assert_eq!(request.headers()["cookie"], "a=1; b=2");
        to_http2(&mut request, Scheme::HTTP, &authority);
        assert_eq!(request.uri(), "http://reviews:9080/x?y=1");
        assert!(!request.headers().contains_key("host"));
    }
}
