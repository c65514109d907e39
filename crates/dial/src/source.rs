//! The source address of a sidecar's connection to its application.
//!
//! The kernel would choose the pod's own address, and applications such as PostgreSQL and Redis Sentinel take a client with
//! that address for a local one.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::AsFd;

use nix::sys::socket::{setsockopt, sockopt};
use socket2::{Domain, SockRef, Socket, Type};

/// The address that stands for a client in IPv4, as in Istio.
const PLACEHOLDER_V4: Ipv4Addr = Ipv4Addr::new(127, 0, 0, 6);
/// The address that stands for a client in IPv6, as in Istio. It needs a local route, which the capture adds.
pub const PLACEHOLDER_V6: Ipv6Addr = Ipv6Addr::new(0, 0, 0, 0, 0, 0, 0, 6);

/// The first address of the IPv4 and of the IPv6 range of stand-ins, which are local substitutes for the global
/// addresses of pods.
///
/// An unprivileged process cannot connect from a pod's global address, so it connects from the stand-in with the same
/// offset, which the capture rules translate (ADR 50). The IPv6 range needs a local route.
pub const FIRST_STAND_IN: (Ipv4Addr, Ipv6Addr) =
    (Ipv4Addr::new(127, 128, 0, 0), Ipv6Addr::new(0xfd49, 0x5354, 0x484d, 0, 0, 2, 0x80, 0));

/// The client address that an application on this machine sees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Source {
    /// The address that the kernel chooses.
    Default,
    /// 127.0.0.6 or `::6`.
    Placeholder,
    /// The address of the real client. It needs `CAP_NET_RAW` or `CAP_NET_ADMIN`, and rules that route the responses back.
    Client(IpAddr),
    /// The global address of the client's pod, by its offset among all global addresses.
    Global(u32),
}

impl Source {
    /// What is possible for a connection to `destination`. A loopback destination keeps its loopback source, as in Istio.
    fn towards(self, destination: IpAddr) -> Self {
        let is_usable = |client: IpAddr| match client {
            IpAddr::V4(client) => destination.is_ipv4() && !client.is_loopback(),
            IpAddr::V6(client) => destination.is_ipv6() && !client.is_loopback() && !client.is_unicast_link_local(),
        };
        match self {
            _ if destination.is_loopback() => Self::Default,
            Self::Client(client) if !is_usable(client) => Self::Placeholder,
            source => source,
        }
    }

    /// Binds a socket that is about to connect to `destination`. It stays unbound where responses could not reach it.
    pub(crate) fn bind(self, socket: &impl AsFd, destination: IpAddr) -> io::Result<()> {
        let address = match self.towards(destination) {
            Self::Default => return Ok(()),
            _ if !is_local(destination)? => return Ok(()),
            Self::Placeholder if destination.is_ipv4() => PLACEHOLDER_V4.into(),
            // The capture of an earlier version has not added the route.
            Self::Placeholder if !has_local_route(PLACEHOLDER_V6) => return Ok(()),
            Self::Placeholder => {
                SockRef::from(socket).set_freebind_v6(true)?;
                PLACEHOLDER_V6.into()
            }
            Self::Global(offset) if destination.is_ipv4() => (FIRST_STAND_IN.0 | Ipv4Addr::from(offset)).into(),
            Self::Global(_) if !has_local_route(FIRST_STAND_IN.1) => {
                return Self::Placeholder.bind(socket, destination);
            }
            Self::Global(offset) => {
                SockRef::from(socket).set_freebind_v6(true)?;
                (FIRST_STAND_IN.1 | Ipv6Addr::from(u128::from(offset))).into()
            }
            Self::Client(client) => {
                // The option applies to both families.
                SockRef::from(socket).set_ip_transparent_v4(true)?;
                // Only connection tracking routes the application's responses back to this socket.
                crate::conntrack::keep_tracked(socket)?;
                client
            }
        };

        // Without it `bind` chooses the port, and cannot take one whose last connection is in TIME_WAIT.
        setsockopt(socket, sockopt::IpBindAddressNoPort, &true)?;
        SockRef::from(socket).bind(&SocketAddr::new(address, 0).into())
    }
}

/// Whether an address belongs to this network namespace.
fn is_local(address: IpAddr) -> io::Result<bool> {
    let address = SocketAddr::new(address, 0);
    let probe = Socket::new(Domain::for_address(address), Type::DGRAM, None)?;
    setsockopt(&probe, sockopt::IpBindAddressNoPort, &true)?;
    Ok(probe.bind(&address.into()).is_ok())
}

/// Whether the network that begins at `first` is routed to the loopback interface. The routes are read on each call,
/// because the capture may be applied or removed at any time.
fn has_local_route(first: Ipv6Addr) -> bool {
    use io::BufRead as _;
    let Ok(routes) = std::fs::File::open("/proc/thread-self/net/ipv6_route") else { return false };
    let network = format!("{:032x} ", first.to_bits());
    let mut routes = io::BufReader::new(routes).lines().map_while(Result::ok);
    routes.any(|route| route.starts_with(&network) && route.ends_with(" lo"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_address_is_used_only_where_it_can_reach_the_application() {
        let client = |address: &str| Source::Client(address.parse().unwrap());
        for (source, destination, expected) in [
            (client("10.0.0.1"), "10.0.0.2", client("10.0.0.1")),
            (client("fd00::1"), "fd00::2", client("fd00::1")),
            (client("fd00::1"), "10.0.0.2", Source::Placeholder),
            (client("10.0.0.1"), "fd00::2", Source::Placeholder),
            (client("fe80::1"), "fd00::2", Source::Placeholder),
            (client("127.0.0.1"), "10.0.0.2", Source::Placeholder),
            (client("10.0.0.1"), "127.0.0.1", Source::Default),
            (Source::Placeholder, "::1", Source::Default),
            (Source::Default, "10.0.0.2", Source::Default),
        ] {
            assert_eq!(source.towards(destination.parse().unwrap()), expected, "{source:?} to {destination}");
        }
    }
}
