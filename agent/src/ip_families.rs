//! The IP families of the cluster's network. DNS answers only in these, because clients such as NATS pick any address of a name.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};

use mesh::model::GLOBAL_POD_NETWORKS;

/// The families in which pods can connect to the mesh's virtual addresses.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum IpFamilies {
    /// Pods have a route to virtual IPv4 addresses only.
    Ipv4,
    /// Pods have a route to virtual IPv6 addresses only.
    Ipv6,
    /// Pods have routes in both families, or their routes are unknown.
    #[default]
    Both,
}

impl IpFamilies {
    /// Detects the families in which the agent has a route to virtual addresses. The other pods are assumed to have the
    /// same routes. An agent that `listens` on loopback gets [`Self::Both`]: it is in no pod network, and its workloads
    /// use explicit proxies, which need no route.
    pub(crate) fn detect(listens: IpAddr) -> Self {
        if listens.is_loopback() {
            return Self::Both;
        }

        match GLOBAL_POD_NETWORKS.map(|network| has_route(network.addr())) {
            [true, false] => Self::Ipv4,
            [false, true] => Self::Ipv6,
            _ => Self::Both,
        }
    }

    /// Removes the addresses that are not in these families. If none would remain, all are kept, because a client may
    /// still have a route.
    pub(crate) fn retain(self, addresses: &mut Vec<IpAddr>) {
        let is_usable = |address: &IpAddr| self == Self::Both || address.is_ipv4() == (self == Self::Ipv4);
        if addresses.iter().any(is_usable) {
            addresses.retain(is_usable);
        }
    }
}

/// Whether this host has a route to `target`. The check connects a datagram socket, which sends nothing. A link-local
/// source address means that the host has no address of its own in the family.
fn has_route(target: IpAddr) -> bool {
    let any: IpAddr = if target.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let source = UdpSocket::bind((any, 0)).and_then(|socket| socket.connect((target, 1)).and(socket.local_addr()));
    source
        .is_ok_and(|source| !matches!(source.ip(), IpAddr::V6(own) if own.is_unicast_link_local() || own.is_loopback()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_loses_the_addresses_of_a_missing_family_unless_it_has_no_others() {
        let [four, six] = GLOBAL_POD_NETWORKS.map(|network| network.addr());
        for (families, mut addresses, expected) in [
            (IpFamilies::Ipv4, vec![four, six], vec![four]),
            (IpFamilies::Ipv6, vec![four, six], vec![six]),
            (IpFamilies::Both, vec![four, six], vec![four, six]),
            (IpFamilies::Ipv4, vec![six], vec![six]),
        ] {
            families.retain(&mut addresses);
            assert_eq!(addresses, expected, "{families:?}");
        }
    }
}
