//! The single entry point by which a proxy opens its own sockets.
//!
//! What it is: a [`Dialer`], which the process passes to everything that connects. Next to a workload whose connections
//! are captured it marks each socket (`SO_MARK`), so that the kernel does not capture the proxy's own connections.
//!
//! What it is not: it knows no TLS, no pools and no time limits.
//!
//! **Invariant:** a socket has its mark before its first packet leaves. `clippy.toml` of the crates that run next to a
//! workload forbids every other way to open one.

mod buffers;
mod conntrack;
mod own_listener;
mod responder;
mod source;

use std::io;
use std::net::SocketAddr;

use socket2::{Domain, Protocol, SockRef, Socket, Type};
use tokio::net::{TcpSocket, TcpStream, UdpSocket, lookup_host};

pub use buffers::bound_buffers;
pub use conntrack::keep_tracked;
pub use own_listener::{Access, Chooser, OwnListener};
pub use responder::UdpResponder;
pub use source::{FIRST_STAND_IN, PLACEHOLDER_V6, Source};

/// Opens sockets, marked or not.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Dialer {
    mark: Option<u32>,
    chooser: Chooser,
}

impl Dialer {
    /// For a process whose connections are not captured.
    pub const fn unmarked() -> Self {
        Self { mark: None, chooser: Chooser::Route }
    }

    /// Marks every socket with this `SO_MARK`.
    pub const fn marked(mark: u32) -> Self {
        Self { mark: Some(mark), chooser: Chooser::Route }
    }

    /// The same dialer for addresses that no route chose, which may be [listeners of the proxy](OwnListener).
    #[must_use]
    pub const fn chosen_by(self, chooser: Chooser) -> Self {
        Self { chooser, ..self }
    }

    /// Whether the process may mark sockets (`CAP_NET_ADMIN`, or `CAP_NET_RAW` since Linux 5.17).
    pub fn check(&self) -> io::Result<()> {
        self.mark(&TcpSocket::new_v4()?)
    }

    /// Whether the process may connect from a [`Source::Client`] (`CAP_NET_ADMIN` or `CAP_NET_RAW`).
    pub fn check_transparent() -> io::Result<()> {
        SockRef::from(&TcpSocket::new_v4()?).set_ip_transparent_v4(true)
    }

    /// Connects to an address.
    pub async fn connect(&self, address: SocketAddr) -> io::Result<TcpStream> {
        self.connect_from(Source::Default, address).await
    }

    /// Connects to an application, which sees `source` as its client.
    pub async fn connect_from(&self, source: Source, address: SocketAddr) -> io::Result<TcpStream> {
        own_listener::check(address, self.chooser)?;
        let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        self.mark(&socket)?;
        source.bind(&socket, address.ip())?;
        // A kernel without these options, such as gVisor, still connects.
        let _ = bound_buffers(&socket, address.ip().is_loopback() || source != Source::Default);
        socket.connect(address).await
    }

    /// Connects to the first address of `host:port` that accepts the connection.
    pub async fn connect_to(&self, host_port: &str) -> io::Result<TcpStream> {
        let mut failed = io::Error::new(io::ErrorKind::NotFound, format!("{host_port} has no address"));
        for address in lookup_host(host_port).await? {
            match self.connect(address).await {
                Ok(stream) => return Ok(stream),
                Err(error) => failed = error,
            }
        }
        Err(failed)
    }

    /// Binds a socket for datagrams.
    pub async fn bind_udp(&self, local: SocketAddr) -> io::Result<UdpSocket> {
        let socket = UdpSocket::bind(local).await?;
        self.mark(&socket)?;
        Ok(socket)
    }

    /// A socket for datagrams to and from one address. It is ready to send: the first datagram is not lost.
    pub async fn connect_udp(&self, address: SocketAddr) -> io::Result<UdpSocket> {
        self.connect_udp_from(Source::Default, address).await
    }

    /// Opens a UDP socket that is connected to an application, which sees `source` as its client's address. `source`
    /// must not be a [`Source::Client`].
    pub async fn connect_udp_from(&self, source: Source, address: SocketAddr) -> io::Result<UdpSocket> {
        own_listener::check(address, self.chooser)?;
        let socket = Socket::new(Domain::for_address(address), Type::DGRAM, Some(Protocol::UDP))?;
        self.mark(&socket)?;
        source.bind(&socket, address.ip())?;
        socket.set_nonblocking(true)?;
        socket.connect(&address.into())?;

        let socket = UdpSocket::from_std(socket.into())?;
        socket.writable().await?;
        Ok(socket)
    }

    /// Opens a socket that sends datagrams from `address`, a non-local address from which an application expects its
    /// responses. Needs `CAP_NET_RAW` or `CAP_NET_ADMIN`.
    pub fn udp_responder(&self, address: SocketAddr) -> io::Result<UdpResponder> {
        UdpResponder::open(address, |socket| self.mark(socket))
    }

    fn mark(&self, socket: &impl std::os::fd::AsFd) -> io::Result<()> {
        match self.mark {
            Some(mark) => SockRef::from(socket).set_mark(mark),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[tokio::test]
    async fn names_and_addresses_are_connected_to() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let dialer = Dialer::unmarked();
        let named = address.to_string();
        let (one, two) = tokio::join!(dialer.connect(address), dialer.connect_to(&named));
        assert_eq!((one.unwrap().peer_addr().unwrap(), two.unwrap().peer_addr().unwrap()), (address, address));
        assert!(dialer.connect_to("nothing.invalid:1").await.is_err());
    }

    #[tokio::test]
    async fn the_first_datagram_is_sent_at_once() {
        let server = Dialer::unmarked().bind_udp("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let client = Dialer::unmarked().connect_udp(server.local_addr().unwrap()).await.unwrap();
        assert_eq!(client.try_send(b"first").unwrap(), 5);
        assert_eq!(server.recv(&mut [0; 9]).await.unwrap(), 5);
    }

    /// Whether marking works depends on the user who runs the test; an unmarked socket never replaces a marked one.
    #[tokio::test]
    async fn a_socket_has_its_mark_or_is_not_opened() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let dialer = Dialer::marked(1337);
        match (dialer.check(), dialer.connect(listener.local_addr().unwrap()).await) {
            (Ok(()), Ok(stream)) => assert_eq!(SockRef::from(&stream).mark().unwrap(), 1337),
            (Err(check), Err(connect)) => assert_eq!(check.kind(), connect.kind()),
            (check, connect) => panic!("{check:?} {connect:?}"),
        }
    }
}
