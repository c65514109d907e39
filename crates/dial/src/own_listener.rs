//! Listeners of this process that nobody may reach through it.
//!
//! Routes, DNS answers and clients of the explicit proxy can all name an address of the proxy itself, where a request would
//! count as one from the pod, or would loop. Every connection of a proxy is opened in this crate, so one check covers
//! them all.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

use parking_lot::RwLock;

static LISTENERS: RwLock<Vec<(SocketAddr, Access)>> = RwLock::new(Vec::new());

/// Who chose the address of a connection, from the least trusted to the most trusted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Chooser {
    /// A route or a client.
    #[default]
    Route,
    /// The proxy, for mutual TLS to an endpoint or for a call of its own. It may reach its public listeners.
    Proxy,
    /// The pod's own specification, as for a probe. It may also reach the local listeners.
    Pod,
}

/// Whom a listener serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Any client, in the same way.
    Public,
    /// The pod itself, with more rights than other clients.
    Local,
    /// Only `hubctl`.
    Control,
}

/// While it exists, a [`crate::Dialer`] of this process connects to the address only if its [`Chooser`] permits that.
#[derive(Debug)]
pub struct OwnListener((SocketAddr, Access));

impl OwnListener {
    /// Protects the listener at `address`. An unspecified IP address stands for all addresses of the machine.
    pub fn new(address: SocketAddr, access: Access) -> Self {
        LISTENERS.write().push((address, access));
        Self((address, access))
    }
}

impl Drop for OwnListener {
    fn drop(&mut self) {
        let mut all = LISTENERS.write();
        if let Some(index) = all.iter().position(|listener| *listener == self.0) {
            all.swap_remove(index);
        }
    }
}

pub(crate) fn check(target: SocketAddr, chooser: Chooser) -> io::Result<()> {
    // The kernel treats an IPv4-mapped address as IPv4, and the unspecified address as a local one.
    let ip = target.ip().to_canonical();
    let is_allowed = |access| match access {
        Access::Public => chooser >= Chooser::Proxy,
        Access::Local => chooser >= Chooser::Pod,
        Access::Control => false,
    };
    for (own, access) in LISTENERS.read().iter() {
        if own.port() != target.port() || is_allowed(*access) {
            continue;
        }
        if ip == own.ip().to_canonical() || ip.is_unspecified() || (own.ip().is_unspecified() && is_local(target)?) {
            let message = format!("port {} is a listener of the proxy itself", own.port());
            return Err(io::Error::new(io::ErrorKind::ConnectionRefused, message));
        }
    }
    Ok(())
}

/// Whether the kernel delivers to this machine. A list of interfaces would miss addresses that only a route makes local.
fn is_local(target: SocketAddr) -> io::Result<bool> {
    let ip = target.ip().to_canonical();
    if ip.is_loopback() {
        return Ok(true);
    }
    let (any, target): (IpAddr, _) = match ip {
        IpAddr::V4(_) => (Ipv4Addr::UNSPECIFIED.into(), SocketAddr::new(ip, target.port())),
        IpAddr::V6(_) => (Ipv6Addr::UNSPECIFIED.into(), target),
    };
    // Connecting a datagram socket sends nothing. It only selects the source address.
    let socket = UdpSocket::bind((any, 0))?;
    if socket.connect(target).is_err() {
        return Ok(false);
    }
    let source = socket.local_addr()?.ip();
    Ok(source == ip || source.is_loopback())
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;
    use crate::Dialer;

    #[tokio::test]
    async fn a_listener_of_the_proxy_is_unreachable_under_every_spelling() {
        for (bind, also) in [("127.0.0.1:0", &[][..]), ("0.0.0.0:0", &["127.0.0.6", "[::1]"])] {
            let listener = TcpListener::bind(bind).await.unwrap();
            let (address, dialer) = (listener.local_addr().unwrap(), Dialer::unmarked());
            let own = OwnListener::new(address, Access::Local);
            for host in
                ["127.0.0.1", "localhost", "0.0.0.0", "[::ffff:127.0.0.1]", "[::ffff:0.0.0.0]"].iter().chain(also)
            {
                let error = dialer.connect_to(&format!("{host}:{}", address.port())).await.unwrap_err();
                // A name has several addresses, and the error is that of the last one.
                assert!(*host == "localhost" || error.to_string().contains("of the proxy itself"), "{host}: {error}");
            }
            let error = dialer.connect_udp((Ipv4Addr::LOCALHOST, address.port()).into()).await.unwrap_err();
            assert!(error.to_string().contains("of the proxy itself"), "{error}");
            drop(own);
            dialer.connect((Ipv4Addr::LOCALHOST, address.port()).into()).await.unwrap();
        }
    }

    #[tokio::test]
    async fn the_same_port_of_another_machine_is_reachable() {
        let listener = TcpListener::bind("0.0.0.0:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let _own = OwnListener::new(address, Access::Local);
        check((Ipv4Addr::new(192, 0, 2, 99), address.port()).into(), Chooser::Route).unwrap();
    }

    #[tokio::test]
    async fn who_chose_the_address_decides_which_listeners_are_reachable() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let reachable = |access| {
            let _own = OwnListener::new(address, access);
            [Chooser::Route, Chooser::Proxy, Chooser::Pod].map(|chooser| check(address, chooser).is_ok())
        };
        assert_eq!(reachable(Access::Public), [false, true, true]);
        assert_eq!(reachable(Access::Local), [false, false, true]);
        assert_eq!(reachable(Access::Control), [false, false, false]);
    }
}
