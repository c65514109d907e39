//! What a peer's proxy says about one of its requests or flows, for the server's policies.

use std::sync::Arc;

use http::{HeaderMap, HeaderValue};
use mesh::request::{Forwarder, HomeReport, list_contains, list_elements, parse_value};

use super::headers::{CLIENT, GATEWAY, HOME, SNI, address_value};

/// Placeholder in the [`HOME`] header for an address that the client's proxy does not know.
const UNKNOWN_ADDRESS: &str = "unknown";
/// Flag that follows the address in the [`HOME`] header if the call would have no mTLS in the caller's cluster.
const PLAIN_TEXT: &str = "plain";

/// Read it only from the head of a peer's own stream: a request inside a flow is written by the peer's application.
#[derive(Debug, Clone, Default)]
pub struct PeerReport {
    /// What kind of proxy the peer is.
    pub forwarder: Forwarder,
    /// The SNI that Istio would send, in lower case.
    pub sni: Option<Arc<str>>,
    /// How the call would look in the caller's own cluster. `None` unless the call comes from another cluster that has
    /// the Service too.
    pub home: Option<HomeReport>,
}

impl PeerReport {
    /// Reads the head of a request.
    pub fn of_request(headers: &HeaderMap) -> Self {
        Self::read(headers, Forwarder::HttpGateway)
    }

    /// Reads the head of a CONNECT.
    pub fn of_flow(headers: &HeaderMap) -> Self {
        Self::read(headers, Forwarder::TcpGateway)
    }

    fn read(headers: &HeaderMap, unmarked_gateway: Forwarder) -> Self {
        let forwarder = match headers.get(GATEWAY) {
            Some(kind) if kind == "http" => Forwarder::HttpGateway,
            Some(_) => Forwarder::TcpGateway,
            None if headers.contains_key(CLIENT) => unmarked_gateway,
            None => Forwarder::Sidecar,
        };
        let sni = headers.get(SNI).map(|name| String::from_utf8_lossy(name.as_bytes()).to_ascii_lowercase().into());
        Self { forwarder, sni, home: read_home(headers) }
    }
}

/// Encodes a report as the value of the [`HOME`] header: a comma-separated list of the caller's address and flags.
pub(crate) fn home_value(report: HomeReport) -> HeaderValue {
    let address = report.address.map_or(HeaderValue::from_static(UNKNOWN_ADDRESS), address_value);
    if !report.is_plain_text {
        return address;
    }
    HeaderValue::from_bytes(&[address.as_bytes(), b",", PLAIN_TEXT.as_bytes()].concat()).unwrap_or(address)
}

/// Reads [`HOME`]. Any value marks the call as moved, and unknown flags are ignored.
fn read_home(headers: &HeaderMap) -> Option<HomeReport> {
    headers.contains_key(HOME).then(|| HomeReport {
        address: list_elements(headers, HOME).next().and_then(parse_value),
        is_plain_text: list_contains(headers, HOME, PLAIN_TEXT),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(value: HeaderValue) -> Option<HomeReport> {
        PeerReport::of_request(&HeaderMap::from_iter([(HOME, value)])).home
    }

    #[test]
    fn the_server_reads_the_home_that_the_client_wrote() {
        for address in [None, "10.1.0.7".parse().ok(), "fd00::7".parse().ok()] {
            for is_plain_text in [false, true] {
                let report = HomeReport { address, is_plain_text };
                assert_eq!(read(home_value(report)), Some(report));
            }
        }
    }

    #[test]
    fn an_unreadable_home_still_marks_the_call_as_moved() {
        assert_eq!(read(HeaderValue::from_static("")), Some(HomeReport::default()));
        assert_eq!(read(HeaderValue::from_static("somewhere,newer-flag")), Some(HomeReport::default()));
        assert_eq!(PeerReport::of_request(&HeaderMap::new()).home, None);
    }
}
