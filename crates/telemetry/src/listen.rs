//! Listening where a configuration says. `[::]` means all addresses of both families, also on a kernel without IPv6.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};
use std::sync::LazyLock;

use tokio::net::TcpListener;

use crate::bind_retry::bind_with_retry;

/// A kernel that was started with `ipv6.disable=1` makes no such socket.
static HAS_IPV6: LazyLock<bool> = LazyLock::new(|| UdpSocket::bind((Ipv6Addr::UNSPECIFIED, 0)).is_ok());

/// The address to bind for a configured one.
pub fn bind_address(configured: SocketAddr) -> SocketAddr {
    SocketAddr::new(bind_ip(configured.ip(), *HAS_IPV6), configured.port())
}

fn bind_ip(configured: IpAddr, has_ipv6: bool) -> IpAddr {
    if configured == Ipv6Addr::UNSPECIFIED && !has_ipv6 { Ipv4Addr::UNSPECIFIED.into() } else { configured }
}

/// Listens at a configured address, and waits a while for a previous process to release the port.
pub async fn listen(configured: SocketAddr) -> io::Result<TcpListener> {
    let address = bind_address(configured);
    bind_with_retry(address, || TcpListener::bind(address)).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_wildcard_falls_back_to_ipv4() {
        for (configured, has_ipv6, bound) in
            [("::", true, "::"), ("::", false, "0.0.0.0"), ("fd00::1", false, "fd00::1"), ("0.0.0.0", true, "0.0.0.0")]
        {
            assert_eq!(bind_ip(configured.parse().unwrap(), has_ipv6).to_string(), bound);
        }
    }
}
