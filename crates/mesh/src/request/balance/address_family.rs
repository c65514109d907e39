//! Which addresses are tried where there are IPv4 and IPv6.

use std::net::{IpAddr, SocketAddr};

/// Addresses of one family that are tried for one request: each may cost a connect timeout.
const PER_FAMILY_MAX: usize = 3;

/// The addresses of a host in the order in which they are tried. The families take turns (RFC 8305 §4), so that one without a
/// route does not use up the attempts. IPv4 begins, as in Istio. `rotation` spreads the load within each family.
pub fn order_addresses(addresses: &[SocketAddr], rotation: usize) -> Vec<SocketAddr> {
    let (four, six): (Vec<_>, Vec<_>) = addresses.iter().copied().partition(SocketAddr::is_ipv4);
    let at = |family: &[SocketAddr], turn: usize| {
        (turn < family.len()).then(|| family[(rotation % family.len() + turn) % family.len()])
    };
    (0..PER_FAMILY_MAX).flat_map(|turn| [at(&four, turn), at(&six, turn)]).flatten().collect()
}

/// Where a sidecar tries its application after a refusal. Without a sidecar the client would go on in the other family itself,
/// but the kernel has accepted its connection already. What listens on loopback only stays out of reach.
pub fn in_other_family(refused: SocketAddr, pod: IpAddr) -> Option<SocketAddr> {
    let same_scope = !pod.is_unspecified() && pod.is_loopback() == refused.ip().is_loopback();
    (same_scope && pod.is_ipv4() != refused.is_ipv4()).then_some(SocketAddr::new(pod, refused.port()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_families_are_tried_whatever_the_rotation() {
        let six = (1..=8).map(|port| SocketAddr::from(([0x2001, 0xdb8, 0, 0, 0, 0, 0, 1], port)));
        let all: Vec<_> = six.chain([41, 42].map(|port| SocketAddr::from(([192, 0, 2, 1], port)))).collect();
        let ports = |all, rotation| order_addresses(all, rotation).iter().map(SocketAddr::port).collect::<Vec<_>>();
        assert_eq!(ports(&all, 0), [41, 1, 42, 2, 3]);
        assert_eq!(ports(&all, usize::MAX), [42, 8, 41, 1, 2]);
        assert_eq!(ports(&all[..8], 2), [3, 4, 5]);
    }

    #[test]
    fn only_the_pods_address_of_the_other_family_is_tried() {
        for (refused, pod, expected) in [
            ("[fd00::7]:80", "10.0.0.7", Some("10.0.0.7:80")),
            ("10.0.0.7:80", "fd00::7", Some("[fd00::7]:80")),
            ("10.9.0.7:80", "10.0.0.7", None),
            ("[fd00::7]:80", "0.0.0.0", None),
            ("[fd00::7]:80", "127.0.0.1", None),
            ("127.0.0.1:80", "fd00::7", None),
        ] {
            let other = in_other_family(refused.parse().unwrap(), pod.parse().unwrap());
            assert_eq!(other, expected.map(|other| other.parse().unwrap()), "{refused} {pod}");
        }
    }
}
