//! UDP through the explicit proxy of a sidecar.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UdpSocket};

/// A UDP association of a SOCKS5 proxy (RFC 1928, sections 4 and 7).
pub struct Association {
    socket: UdpSocket,
    /// The association lives as long as this.
    _control: TcpStream,
}

impl Association {
    /// Asks a sidecar for one.
    pub async fn new(proxy: SocketAddr) -> Self {
        let mut control = TcpStream::connect(proxy).await.expect("SOCKS5");
        control.write_all(b"\x05\x01\x00").await.expect("SOCKS5");
        let mut method = [0; 2];
        control.read_exact(&mut method).await.expect("SOCKS5");
        assert_eq!(method, [5, 0]);
        control.write_all(b"\x05\x03\x00\x01\0\0\0\0\0\0").await.expect("SOCKS5");
        let mut answer = [0; 10];
        control.read_exact(&mut answer).await.expect("SOCKS5");
        assert_eq!(answer[..4], [5, 0, 0, 1]);
        let ip: [u8; 4] = answer[4..8].try_into().expect("SOCKS5");
        let bound = SocketAddr::from((Ipv4Addr::from(ip), u16::from_be_bytes([answer[8], answer[9]])));
        let socket = UdpSocket::bind((control.local_addr().expect("SOCKS5").ip(), 0)).await.expect("SOCKS5");
        socket.connect(bound).await.expect("SOCKS5");
        Self { socket, _control: control }
    }

    /// Sends one datagram.
    pub async fn send(&self, host: &str, port: u16, payload: &[u8]) {
        let mut datagram = vec![0, 0, 0, 3, u8::try_from(host.len()).expect("SOCKS5")];
        datagram.extend(host.bytes().chain(port.to_be_bytes()).chain(payload.iter().copied()));
        self.socket.send(&datagram).await.expect("SOCKS5");
    }

    /// The next reply, if it arrives in time.
    pub async fn receive(&self, host: &str, within: Duration) -> Option<Vec<u8>> {
        let mut datagram = vec![0; 65_536];
        let received = tokio::time::timeout(within, self.socket.recv(&mut datagram)).await.ok()?;
        datagram.truncate(received.expect("SOCKS5"));
        assert_eq!(&datagram[5..5 + host.len()], host.as_bytes());
        Some(datagram.split_off(5 + host.len() + 2))
    }

    /// Sends until a reply arrives: datagrams may be lost.
    pub async fn ask(&self, host: &str, port: u16, payload: &[u8]) -> Vec<u8> {
        for _ in 0..15 {
            self.send(host, port, payload).await;
            if let Some(reply) = self.receive(host, Duration::from_secs(2)).await {
                return reply;
            }
        }
        panic!("no answer from {host}:{port} within 30 s")
    }
}
