//! The headers by which the first proxy describes the client, as Envoy with `use_remote_address`.

use std::net::{IpAddr, SocketAddr};

use http::header::{Entry, HeaderMap, HeaderValue};
use mesh::request::{EXTERNAL_ADDRESS, FORWARDED_FOR, FORWARDED_PROTO, remote_ip};
use proxy::http::headers::address_value;

/// The address of a connection's peer.
pub(super) struct PeerAddress {
    ip: IpAddr,
    text: HeaderValue,
}

impl PeerAddress {
    pub(super) fn new(source: SocketAddr) -> Self {
        let ip = source.ip().to_canonical();
        Self { ip, text: address_value(ip) }
    }
}

/// Appends the peer to `x-forwarded-for` and sets `x-forwarded-proto`; returns the client behind the trusted hops.
/// `scheme` is the result of `client_scheme`. As in Istio, every client is external, even with a private address.
pub(super) fn set_forwarded_headers(
    headers: &mut HeaderMap,
    peer: &PeerAddress,
    scheme: &'static str,
    hops: u32,
) -> IpAddr {
    let client = remote_ip(headers, peer.ip, hops);
    match headers.entry(FORWARDED_FOR) {
        Entry::Vacant(none) => drop(none.insert(peer.text.clone())),
        Entry::Occupied(mut reported) => {
            let entries = reported.iter().chain([&peer.text]).map(HeaderValue::as_bytes);
            let chain = entries.filter(|entry| !entry.is_empty()).collect::<Vec<_>>().join(&b',');
            reported.insert(HeaderValue::try_from(chain).unwrap_or_else(|_| peer.text.clone()));
        }
    }
    // One plain value, so that no application reads another scheme from it than the routes did.
    headers.insert(FORWARDED_PROTO, HeaderValue::from_static(scheme));
    headers.insert(EXTERNAL_ADDRESS, if client == peer.ip { peer.text.clone() } else { address_value(client) });
    client
}

#[cfg(test)]
mod tests {
    use http::HeaderName;

    use super::*;

    /// `x-forwarded-for`, `x-forwarded-proto`, `x-envoy-external-address` and the client.
    fn check(given: &[(&'static str, &'static str)], source: &str, hops: u32) -> [String; 4] {
        let pair = |(name, value): &(&'static str, &'static str)| {
            (HeaderName::from_static(name), HeaderValue::from_static(value))
        };
        let mut headers: HeaderMap = given.iter().map(pair).collect();
        let scheme = mesh::request::client_scheme(&headers, "https", hops);
        let client = set_forwarded_headers(&mut headers, &PeerAddress::new(source.parse().unwrap()), scheme, hops);
        let get =
            |name: HeaderName| headers.get(name).map(|value| str::from_utf8(value.as_bytes()).unwrap().to_owned());
        [
            get(FORWARDED_FOR).unwrap_or_default(),
            get(FORWARDED_PROTO).unwrap_or_default(),
            get(EXTERNAL_ADDRESS).unwrap_or_default(),
            client.to_string(),
        ]
    }

    #[test]
    fn headers_of_untrusted_hops_are_ignored() {
        let claims = [("x-forwarded-for", "1.1.1.1, 2.2.2.2"), ("x-forwarded-proto", "http")];
        let lies = [("x-envoy-external-address", "1.1.1.1")];
        assert_eq!(check(&[], "9.9.9.9:1", 0), ["9.9.9.9", "https", "9.9.9.9", "9.9.9.9"]);
        assert_eq!(check(&claims, "9.9.9.9:1", 0), ["1.1.1.1, 2.2.2.2,9.9.9.9", "https", "9.9.9.9", "9.9.9.9"]);
        assert_eq!(check(&claims, "9.9.9.9:1", 1), ["1.1.1.1, 2.2.2.2,9.9.9.9", "http", "2.2.2.2", "2.2.2.2"]);
        assert_eq!(check(&claims, "9.9.9.9:1", 2), ["1.1.1.1, 2.2.2.2,9.9.9.9", "http", "1.1.1.1", "1.1.1.1"]);
        assert_eq!(check(&lies, "10.0.0.1:1", 0), ["10.0.0.1", "https", "10.0.0.1", "10.0.0.1"]);
        assert_eq!(check(&[], "[::ffff:9.9.9.9]:1", 0), ["9.9.9.9", "https", "9.9.9.9", "9.9.9.9"]);
    }
}
