//! The name servers of a pod whose queries are captured.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// The port of name servers.
pub const DNS_PORT: u16 = 53;
/// The sidecar's ports for queries. The first is Istio's, and resolvers use three name servers at most.
const SIDECAR_PORTS: [u16; 3] = [15053, 15054, 15055];

/// A name server, and the port of the sidecar that stands in for it. The kernel does not tell where a redirected datagram
/// was meant to go, so each server has a port of its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SidecarNameServer {
    /// The address of the name server.
    pub address: IpAddr,
    /// The port to which its queries are redirected.
    pub port: u16,
}

impl SidecarNameServer {
    /// Where redirected queries arrive.
    pub fn listener(self) -> SocketAddr {
        let loopback = if self.address.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() };
        SocketAddr::new(loopback, self.port)
    }
}

/// The addresses of the name servers in a `resolv.conf`.
pub fn name_server_addresses(resolv_conf: &str) -> impl Iterator<Item = IpAddr> {
    resolv_conf.lines().filter_map(|line| line.strip_prefix("nameserver")?.split_whitespace().next()?.parse().ok())
}

/// The name servers to capture. Like all traffic within a pod, queries to a server on loopback are left alone.
pub fn name_servers(resolv_conf: &str) -> Vec<SidecarNameServer> {
    let servers = name_server_addresses(resolv_conf).zip(SIDECAR_PORTS);
    servers
        .filter(|(address, _)| !address.is_loopback())
        .map(|(address, port)| SidecarNameServer { address, port })
        .collect()
}
