//! What trusted proxies in front of this one report about the client.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use http::{HeaderMap, HeaderName};

use super::header_values::{list_elements, parse_value};

/// The list to which each proxy appends the address of its client.
pub const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
/// The client of the last gateway, behind that gateway's trusted proxies.
pub const EXTERNAL_ADDRESS: HeaderName = HeaderName::from_static("x-envoy-external-address");
/// The scheme that the first client used.
pub const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");

/// Stands for a client that a trusted proxy reported in an unreadable form. It meets no condition on addresses in an ALLOW
/// rule, and all of them in other rules.
pub(crate) const UNKNOWN_CLIENT: IpAddr = IpAddr::V4(Ipv4Addr::UNSPECIFIED);

/// The address of the client: the entry of `x-forwarded-for` that the outermost of `hops` trusted proxies wrote, which is
/// the `hops`th from the right. With fewer entries the request skipped the outer proxies, and the first entry is the client.
///
/// Behind trusted proxies, `peer` is the client only of a request without the header. It is usually a load balancer, whose
/// address rules take for an internal one. An entry that is not an address therefore gives `0.0.0.0`.
pub fn remote_ip(headers: &HeaderMap, peer: IpAddr, hops: u32) -> IpAddr {
    let trusted = list_elements(headers, FORWARDED_FOR).rev().take(usize::try_from(hops).unwrap_or(usize::MAX));
    trusted.last().map_or(peer, |entry| address(entry).unwrap_or(UNKNOWN_CLIENT)).to_canonical()
}

/// Some proxies add ports or brackets.
fn address(entry: &[u8]) -> Option<IpAddr> {
    let bare = entry.strip_prefix(b"[").and_then(|rest| rest.strip_suffix(b"]")).unwrap_or(entry);
    parse_value(bare).or_else(|| parse_value::<SocketAddr>(entry).map(|address| address.ip()))
}

/// The scheme that the client used: what a trusted proxy reports, and otherwise the scheme of the connection. Only the last
/// entry of a list counts, because a proxy that appends to `x-forwarded-proto` keeps what its client wrote.
pub fn client_scheme(headers: &HeaderMap, of_connection: &'static str, hops: u32) -> &'static str {
    if hops == 0 {
        return of_connection;
    }
    let reported = list_elements(headers, FORWARDED_PROTO).next_back().unwrap_or_default();
    let meanings = [("http", "http"), ("https", "https"), ("ws", "http"), ("wss", "https")];
    let found = meanings.into_iter().find(|(word, _)| reported.eq_ignore_ascii_case(word.as_bytes()));
    found.map_or(of_connection, |(_, scheme)| scheme)
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;
    use proptest::prelude::*;

    use super::*;

    fn fields(name: &HeaderName, values: &[impl AsRef<[u8]>]) -> HeaderMap {
        values.iter().map(|value| (name.clone(), HeaderValue::from_bytes(value.as_ref()).unwrap())).collect()
    }

    proptest! {
        #[test]
        fn nothing_that_a_client_writes_changes_what_a_proxy_appends(
            written in prop::collection::vec(prop_oneof![b' '..=b'~', 0x80..=0xff_u8, Just(b',')], 0..40),
        ) {
            let appended = |name, entry: &[u8]| fields(&name, &[[&written[..], b", ", entry].concat()]);
            let client = remote_ip(&appended(FORWARDED_FOR, b"1.1.1.1"), Ipv4Addr::LOCALHOST.into(), 1);
            prop_assert_eq!(client.to_string(), "1.1.1.1");
            prop_assert_eq!(client_scheme(&appended(FORWARDED_PROTO, b"http"), "https", 1), "http");
        }
    }

    #[test]
    fn only_a_trusted_hop_reports_the_scheme() {
        for (reported, hops, expected) in [
            ("https", 0, "http"),
            ("HTTPS", 1, "https"),
            ("wss", 1, "https"),
            ("httpsé", 1, "http"),
            ("https,", 1, "http"),
        ] {
            assert_eq!(client_scheme(&fields(&FORWARDED_PROTO, &[reported]), "http", hops), expected, "{reported}");
        }
    }

    #[test]
    fn only_trusted_hops_count() {
        let cases: [(&str, &[&str], u32, &str); 20] = [
            ("nobody is trusted", &["1.1.1.1"], 0, "9.9.9.9"),
            ("no header", &[], 1, "9.9.9.9"),
            ("one proxy", &["1.1.1.1"], 1, "1.1.1.1"),
            ("one proxy, and a client that lies", &["6.6.6.6, 1.1.1.1"], 1, "1.1.1.1"),
            ("two proxies", &["1.1.1.1, 2.2.2.2"], 2, "1.1.1.1"),
            ("two proxies, and a client that lies", &["6.6.6.6,1.1.1.1,2.2.2.2"], 2, "1.1.1.1"),
            ("past one of two proxies", &["2.2.2.2"], 2, "2.2.2.2"),
            ("several fields are one list", &["1.1.1.1", "2.2.2.2"], 2, "1.1.1.1"),
            ("no address", &["unknown"], 1, "0.0.0.0"),
            ("empty", &[""], 1, "0.0.0.0"),
            ("an empty entry of the proxy", &["6.6.6.6,"], 1, "0.0.0.0"),
            ("empty entries of the client", &["", ",, 1.1.1.1"], 1, "1.1.1.1"),
            ("an accent", &["6.6.6.6", "café, 1.1.1.1"], 1, "1.1.1.1"),
            ("one bracket", &["[::1"], 1, "0.0.0.0"),
            ("IPv6 in brackets", &["[::1]"], 1, "::1"),
            ("IPv4 as IPv6", &["::ffff:1.1.1.1"], 1, "1.1.1.1"),
            ("with a port", &["1.1.1.1:80"], 1, "1.1.1.1"),
            ("IPv6", &["2001:db8::1"], 1, "2001:db8::1"),
            ("IPv6 in brackets with a port", &["[2001:db8::1]:80"], 1, "2001:db8::1"),
            ("more hops than can be", &["1.1.1.1"], u32::MAX, "1.1.1.1"),
        ];
        for (name, header, hops, expected) in cases {
            let peer = "9.9.9.9".parse().unwrap();
            assert_eq!(remote_ip(&fields(&FORWARDED_FOR, header), peer, hops).to_string(), expected, "{name}");
        }
    }
}
