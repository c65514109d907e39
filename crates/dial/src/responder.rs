//! Sends responses to an application from the address to which it sent its datagrams.
//!
//! A UDP socket must bind that address and its port, which fails if the application listens on the same port number, and keeps
//! the application from listening there later. A raw socket binds nothing, so it is used wherever the process may open one.

use std::io::{self, IoSlice};
use std::net::{IpAddr, SocketAddr};

use nix::libc::{IPPROTO_RAW, IPPROTO_UDP};
use socket2::{Domain, Protocol, Socket, Type};

const UDP_HEADER_LENGTH: usize = 8;
const HOP_LIMIT: u8 = 64;

/// A socket that sends datagrams from one non-local address. It receives nothing and never blocks, so it is not
/// registered with the runtime.
#[derive(Debug)]
pub struct UdpResponder {
    socket: Socket,
    /// The source address to write into each datagram if the socket is raw. `None` for a UDP socket, which is bound to
    /// that address.
    raw_source: Option<SocketAddr>,
}

impl UdpResponder {
    pub(crate) fn open(source: SocketAddr, mark: impl Fn(&Socket) -> io::Result<()>) -> io::Result<Self> {
        let domain = Domain::for_address(source);
        let responder = match Socket::new(domain, Type::RAW, Some(Protocol::from(IPPROTO_RAW))) {
            Ok(socket) => Self { socket, raw_source: Some(source) },
            // Fall back to a bound UDP socket, for which `CAP_NET_ADMIN` alone is enough.
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
                let socket = Socket::new(domain, Type::DGRAM, Some(Protocol::UDP))?;
                socket.set_reuse_address(true)?;
                // The option applies to both families.
                socket.set_ip_transparent_v4(true)?;
                socket.bind(&source.into())?;
                Self { socket, raw_source: None }
            }
            Err(error) => return Err(error),
        };

        mark(&responder.socket)?;
        responder.socket.set_nonblocking(true)?;
        Ok(responder)
    }

    /// Sends one datagram to a client in this network namespace.
    pub fn send_to(&self, payload: &[u8], client: SocketAddr) -> io::Result<()> {
        let Some(source) = self.raw_source else { return self.socket.send_to(payload, &client.into()).map(drop) };
        let headers = headers(source, client, payload).ok_or(io::ErrorKind::InvalidInput)?;

        // The port must be 0, because a raw IPv6 socket would read it as a protocol number.
        let destination = SocketAddr::new(client.ip(), 0).into();
        self.socket.send_to_vectored(&[IoSlice::new(&headers), IoSlice::new(payload)], &destination).map(drop)
    }
}

/// The IP and UDP headers of a datagram. `None` if the families differ, or if the payload is too long.
fn headers(source: SocketAddr, destination: SocketAddr, payload: &[u8]) -> Option<Vec<u8>> {
    let length = u16::try_from(UDP_HEADER_LENGTH + payload.len()).ok()?.to_be_bytes();
    let protocol = u8::try_from(IPPROTO_UDP).ok()?;
    let (mut headers, addresses) = match (source.ip(), destination.ip()) {
        // The kernel fills in the total length, the identification and the checksum.
        (IpAddr::V4(from), IpAddr::V4(to)) => {
            (vec![0x45, 0, 0, 0, 0, 0, 0, 0, HOP_LIMIT, protocol, 0, 0], [from.octets(), to.octets()].concat())
        }
        (IpAddr::V6(from), IpAddr::V6(to)) => {
            (vec![0x60, 0, 0, 0, length[0], length[1], protocol, HOP_LIMIT], [from.octets(), to.octets()].concat())
        }
        _ => return None,
    };

    let udp = [source.port().to_be_bytes(), destination.port().to_be_bytes(), length].concat();
    let sum = checksum(&[&addresses, &[0, protocol], &length, &udp, payload]);
    headers.extend(addresses.into_iter().chain(udp).chain(sum.to_be_bytes()));
    Some(headers)
}

/// The UDP checksum (RFC 768) of the parts, of which only the last may have an odd length.
fn checksum(parts: &[&[u8]]) -> u16 {
    let word = |pair: &[u8]| u64::from(u16::from_be_bytes([pair[0], pair.get(1).copied().unwrap_or(0)]));
    let sum: u64 = parts.iter().flat_map(|part| part.chunks(2)).map(word).sum();

    // A ones' complement sum equals the remainder modulo 0xffff. The result is never 0, which would mean "no checksum".
    u16::try_from(0xffff - sum % 0xffff).unwrap_or(u16::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_checksum_is_that_of_rfc_1071_and_never_zero() {
        assert_eq!(checksum(&[&[0x00, 0x01, 0xf2, 0x03], &[0xf4, 0xf5, 0xf6, 0xf7]]), !0xddf2);
        assert_eq!(checksum(&[&[0x12]]), !0x1200);
        assert_eq!(checksum(&[&[0xff, 0xff]]), 0xffff);
    }

    #[test]
    fn a_datagram_that_no_header_can_describe_is_not_sent() {
        let [four, six] = ["10.0.0.1:53", "[fd00::1]:53"].map(|it| it.parse().unwrap());
        assert_eq!([four, six].map(|it| headers(it, it, b"a").unwrap().len()), [28, 48]);
        assert_eq!(headers(four, six, b"a"), None);
        assert_eq!(headers(six, six, &vec![0; 65_528]), None);
    }
}
