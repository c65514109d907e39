//! How the mirrored copy of a request differs from the original.

use http::Version;
use http::uri::Authority;

use crate::model::Destination;
use crate::request::RouteDecision;

/// The authority of the copy for one of a decision's mirrors.
pub fn mirror_authority(decision: &RouteDecision, destination: &Destination, original: &Authority) -> Authority {
    let mut mirrors = decision.rule.iter().flat_map(|rule| &rule.mirrors);
    let is_kept = mirrors.any(|mirror| mirror.keeps_authority && mirror.destination.host == destination.host);
    if is_kept { original.clone() } else { shadow(original) }
}

/// The HTTP version of a copy. The version that a client negotiated with a gateway says nothing about the server.
pub fn mirror_version(original: Version, is_at_gateway: bool, is_grpc: bool) -> Version {
    if is_at_gateway && !is_grpc { Version::HTTP_11 } else { original }
}

/// `reviews:9080` becomes `reviews-shadow:9080`, as Envoy does.
fn shadow(authority: &Authority) -> Authority {
    let port = authority.port_u16().map(|port| format!(":{port}")).unwrap_or_default();
    format!("{}-shadow{port}", authority.host()).parse().unwrap_or_else(|_| authority.clone())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_are_marked_by_their_host() {
        for (authority, expected) in [("reviews:9080", "reviews-shadow:9080"), ("a.example", "a.example-shadow")] {
            assert_eq!(shadow(&Authority::from_static(authority)), expected);
        }
    }
}
