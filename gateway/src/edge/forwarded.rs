//! The headers by which the first proxy describes the client, as Envoy with `use_remote_address`.

use std::net::{IpAddr, SocketAddr};

use http::header::{HeaderMap, HeaderName, HeaderValue};
use mesh::request::{FORWARDED_FOR, FORWARDED_PROTO, remote_ip};

const EXTERNAL_ADDRESS: HeaderName = HeaderName::from_static("x-envoy-external-address");
const INTERNAL: HeaderName = HeaderName::from_static("x-envoy-internal");

/// Appends the peer to `x-forwarded-for` and sets `x-forwarded-proto`; returns the client behind the trusted hops.
/// `scheme` is the result of `client_scheme`. `x-envoy-external-address` and `x-envoy-internal` of clients are always dropped.
pub(super) fn set_forwarded_headers(
    headers: &mut HeaderMap,
    source: SocketAddr,
    scheme: &'static str,
    hops: u32,
) -> IpAddr {
    let peer = source.ip().to_canonical();
    let client = remote_ip(headers, peer, hops);
    let own_entry = peer.to_string();
    let reported = headers.get_all(FORWARDED_FOR).iter().map(HeaderValue::as_bytes).filter(|value| !value.is_empty());
    let chain: Vec<&[u8]> = reported.chain([own_entry.as_bytes()]).collect();
    if let Ok(chain) = HeaderValue::from_bytes(&chain.join(&b',')) {
        headers.insert(FORWARDED_FOR, chain);
    }
    // One plain value, so that no application reads another scheme from it than the routes did.
    headers.insert(FORWARDED_PROTO, HeaderValue::from_static(scheme));
    headers.remove(EXTERNAL_ADDRESS);
    headers.remove(INTERNAL);
    if !is_internal(client)
        && let Ok(address) = HeaderValue::from_str(&client.to_string())
    {
        headers.insert(EXTERNAL_ADDRESS, address);
    }
    client
}

/// Private and loopback addresses.
fn is_internal(ip: IpAddr) -> bool {
    match ip {
        IpAddr::V4(ip) => ip.is_private() || ip.is_loopback(),
        IpAddr::V6(ip) => ip.is_unique_local() || ip.is_loopback(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `x-forwarded-for`, `x-forwarded-proto`, `x-envoy-external-address` and the client.
    fn check(given: &[(&'static str, &'static str)], source: &str, hops: u32) -> [String; 4] {
        let pair = |(name, value): &(&'static str, &'static str)| {
            (HeaderName::from_static(name), HeaderValue::from_static(value))
        };
        let mut headers: HeaderMap = given.iter().map(pair).collect();
        let scheme = mesh::request::client_scheme(&headers, "https", hops);
        let client = set_forwarded_headers(&mut headers, source.parse().unwrap(), scheme, hops);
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
        let lies = [("x-envoy-external-address", "1.1.1.1"), ("x-envoy-internal", "true")];
        assert_eq!(check(&[], "9.9.9.9:1", 0), ["9.9.9.9", "https", "9.9.9.9", "9.9.9.9"]);
        assert_eq!(check(&claims, "9.9.9.9:1", 0), ["1.1.1.1, 2.2.2.2,9.9.9.9", "https", "9.9.9.9", "9.9.9.9"]);
        assert_eq!(check(&claims, "9.9.9.9:1", 1), ["1.1.1.1, 2.2.2.2,9.9.9.9", "http", "2.2.2.2", "2.2.2.2"]);
        assert_eq!(check(&claims, "9.9.9.9:1", 2), ["1.1.1.1, 2.2.2.2,9.9.9.9", "http", "1.1.1.1", "1.1.1.1"]);
        assert_eq!(check(&lies, "10.0.0.1:1", 0), ["10.0.0.1", "https", "", "10.0.0.1"]);
        assert_eq!(check(&[], "[::ffff:9.9.9.9]:1", 0), ["9.9.9.9", "https", "9.9.9.9", "9.9.9.9"]);
    }
}
