//! The PROXY protocol: a header before all other bytes of a connection, in which a load balancer reports the client's
//! address (HAProxy, "The PROXY protocol", §2.1 and §2.2).

use std::io;
use std::net::{IpAddr, SocketAddr};

use bytes::{Bytes, BytesMut};
use ppp::{PartialResult as _, v1, v2};
use tokio::io::{AsyncRead, AsyncReadExt};

const V1_SIGNATURE: &[u8] = b"PROXY ";
/// Maximum length of a header of version 1, with its CRLF.
const V1_MAX: usize = 107;
/// Version 2, for a connection of the load balancer itself, such as a health check.
const V2_LOCAL: u8 = 0x20;

/// The two ends of the client's connection to the load balancer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReportedAddresses {
    /// The client's address, as the load balancer reports it.
    pub source: SocketAddr,
    /// The address that the client connected to.
    pub destination: SocketAddr,
}

impl ReportedAddresses {
    /// An IPv4 address that is mapped into IPv6 becomes IPv4.
    fn new(source: impl Into<SocketAddr>, destination: impl Into<SocketAddr>) -> Self {
        let canonical = |address: SocketAddr| SocketAddr::new(address.ip().to_canonical(), address.port());
        Self { source: canonical(source.into()), destination: canonical(destination.into()) }
    }

    fn of_ipv4(ends: v2::IPv4) -> Self {
        Self::new((ends.source_address, ends.source_port), (ends.destination_address, ends.destination_port))
    }

    fn of_ipv6(ends: v2::IPv6) -> Self {
        Self::new((ends.source_address, ends.source_port), (ends.destination_address, ends.destination_port))
    }
}

/// Why a connection has no usable header.
#[derive(Debug, thiserror::Error)]
pub enum HeaderError {
    /// The connection ended before its first byte, as TCP health checks do.
    #[error("the connection ended before its first byte")]
    Unused,
    /// The first bytes are those of another protocol.
    #[error("the connection does not begin with a PROXY protocol header")]
    Missing,
    /// The header breaks the format.
    #[error("invalid PROXY protocol header: {0}")]
    Invalid(&'static str),
    /// Reading failed within the header.
    #[error("incomplete PROXY protocol header: {0}")]
    Incomplete(io::Error),
}

/// Reads the header of either version. Returns its addresses, if it reports a client, and the bytes that were read after it.
pub async fn read(io: &mut (impl AsyncRead + Unpin)) -> Result<(Option<ReportedAddresses>, Bytes), HeaderError> {
    let mut first = BytesMut::with_capacity(256);
    loop {
        match io.read_buf(&mut first).await {
            Ok(1..) => {}
            _ if first.is_empty() => return Err(HeaderError::Unused),
            Ok(0) => return Err(HeaderError::Incomplete(io::ErrorKind::UnexpectedEof.into())),
            Err(error) => return Err(HeaderError::Incomplete(error)),
        }
        if let Some(Parsed { length, addresses }) = parse(&mut first)? {
            // A copy: the buffer may have grown to 64 KiB, and the connection may last for days.
            return Ok((addresses, Bytes::copy_from_slice(&first[length..])));
        }
    }
}

struct Parsed {
    /// Length of the header in bytes.
    length: usize,
    addresses: Option<ReportedAddresses>,
}

/// `None`: the header is incomplete.
fn parse(input: &mut [u8]) -> Result<Option<Parsed>, HeaderError> {
    if input.starts_with(V1_SIGNATURE) {
        parse_v1(input)
    } else if V1_SIGNATURE.starts_with(input) {
        Ok(None)
    } else {
        parse_v2(input)
    }
}

fn parse_v1(input: &[u8]) -> Result<Option<Parsed>, HeaderError> {
    // The library gets only a whole line, because it rejects some valid beginnings.
    let Some(end) = input[..input.len().min(V1_MAX)].windows(2).position(|pair| pair == b"\r\n") else {
        return if input.len() < V1_MAX { Ok(None) } else { Err(HeaderError::Invalid("the line is too long")) };
    };
    let line = &input[..end + 2];

    let addresses = match v1::Header::try_from(line).map(|header| header.addresses) {
        Ok(v1::Addresses::Unknown) => None,
        // The library accepts a port with a plus sign.
        Ok(v1::Addresses::Tcp4(ends)) if !line.contains(&b'+') => Some(ReportedAddresses::of_ipv4(ends)),
        Ok(v1::Addresses::Tcp6(ends)) if !line.contains(&b'+') => Some(ReportedAddresses::of_ipv6(ends)),
        _ => return Err(HeaderError::Invalid("expected TCP4 or TCP6 with two addresses and two ports, or UNKNOWN")),
    };
    Ok(Some(Parsed { length: line.len(), addresses }))
}

/// The extensions (TLVs) after the addresses are ignored.
fn parse_v2(input: &mut [u8]) -> Result<Option<Parsed>, HeaderError> {
    // A receiver must ignore the family of a local connection (§2.2), but the library checks it.
    if let Some([V2_LOCAL, family, ..]) = input.get_mut(v2::PROTOCOL_PREFIX.len()..) {
        *family = v2::AddressFamily::Unspecified | v2::Protocol::Unspecified;
    }

    let header = match v2::Header::try_from(&*input) {
        Ok(header) => header,
        Err(error) if error.is_incomplete() => return Ok(None),
        Err(v2::ParseError::Prefix) => return Err(HeaderError::Missing),
        Err(v2::ParseError::InvalidAddresses(..)) => return Err(HeaderError::Invalid("the addresses are incomplete")),
        Err(_) => return Err(HeaderError::Invalid("unknown version, command or family")),
    };

    let addresses = match (header.protocol, header.addresses) {
        // No family, or a Unix socket: the addresses of the connection itself apply.
        (v2::Protocol::Unspecified, v2::Addresses::Unspecified) | (v2::Protocol::Stream, v2::Addresses::Unix(_)) => {
            None
        }
        (v2::Protocol::Stream, v2::Addresses::IPv4(ends)) => Some(ReportedAddresses::of_ipv4(ends)),
        (v2::Protocol::Stream, v2::Addresses::IPv6(ends)) => Some(ReportedAddresses::of_ipv6(ends)),
        _ => return Err(HeaderError::Invalid("expected TCP over IPv4 or IPv6")),
    };
    Ok(Some(Parsed { length: header.len(), addresses }))
}

/// The header of version 1 or 2 for a connection.
pub(crate) fn header(version: u8, source: SocketAddr, destination: SocketAddr) -> io::Result<Vec<u8>> {
    // A header has one family.
    let (from, to): (IpAddr, IpAddr) = match (source.ip().to_canonical(), destination.ip().to_canonical()) {
        (IpAddr::V4(from), to @ IpAddr::V6(_)) => (from.to_ipv6_mapped().into(), to),
        (from @ IpAddr::V6(_), IpAddr::V4(to)) => (from, to.to_ipv6_mapped().into()),
        same => same,
    };
    let ends = (SocketAddr::new(from, source.port()), SocketAddr::new(to, destination.port()));

    match version {
        1 => Ok(v1::Addresses::from(ends).to_string().into_bytes()),
        _ => v2::Builder::with_addresses(v2::Version::Two | v2::Command::Proxy, v2::Protocol::Stream, ends).build(),
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

    fn header(version: u8, source: SocketAddr, destination: SocketAddr) -> Vec<u8> {
        super::header(version, source, destination).unwrap()
    }

    #[test]
    fn proxy_headers_are_haproxys() {
        let (source, destination) = ("192.0.2.1:56324".parse().unwrap(), "198.51.100.7:443".parse().unwrap());
        assert_eq!(header(1, source, destination), b"PROXY TCP4 192.0.2.1 198.51.100.7 56324 443\r\n");
        let two = header(2, source, destination);
        assert_eq!(&two[..16], b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c");
        assert_eq!(&two[16..], [192, 0, 2, 1, 198, 51, 100, 7, 0xdc, 0x04, 0x01, 0xbb]);
        let six = header(2, "[::1]:1".parse().unwrap(), destination);
        assert_eq!((six[13], six.len()), (0x21, 52));
        let from = |source: &str| header(1, source.parse().unwrap(), destination);
        assert_eq!(from("[::1]:1"), b"PROXY TCP6 ::1 ::ffff:198.51.100.7 1 443\r\n");
        assert_eq!(from("[::ffff:192.0.2.1]:1"), b"PROXY TCP4 192.0.2.1 198.51.100.7 1 443\r\n");
    }

    /// The reported client or the error. It is the same when the bytes arrive one by one, and what follows is kept.
    async fn client(header: &[u8]) -> String {
        let mut results = Vec::new();
        for pipe in [1, 1024] {
            let ((mut writer, mut reader), input) = (tokio::io::duplex(pipe), [header, b"GET /"].concat());
            telemetry::spawn(async move { writer.write_all(&input).await });
            results.push(match read(&mut reader).await {
                Ok((addresses, rest)) => {
                    let mut rest = rest.to_vec();
                    reader.read_to_end(&mut rest).await.unwrap();
                    assert_eq!(rest, b"GET /");
                    addresses.map(|it| format!("{} {}", it.source, it.destination)).unwrap_or_default()
                }
                Err(error) => error.to_string(),
            });
        }
        assert_eq!(results[0], results[1]);
        results.remove(0)
    }

    fn v2(rest: &[u8]) -> Vec<u8> {
        [v2::PROTOCOL_PREFIX, rest].concat()
    }

    #[tokio::test]
    async fn valid_headers_are_read() {
        for version in [1, 2] {
            for source in ["192.0.2.1:56324", "[2001:db8::1]:1"] {
                let header = header(version, source.parse().unwrap(), "198.51.100.7:443".parse().unwrap());
                assert_eq!(client(&header).await, format!("{source} 198.51.100.7:443"));
            }
        }
        let with_extension = v2(b"\x21\x11\0\x10\x01\x01\x01\x01\x02\x02\x02\x02\0\x03\0\x04\xea\0\x01x");
        assert_eq!(client(&with_extension).await, "1.1.1.1:3 2.2.2.2:4");
        for without_client in [b"PROXY UNKNOWN\r\n".to_vec(), b"PROXY UNKNOWN a b\r\n".to_vec(), v2(b"\x20\x11\0\x01x")]
        {
            assert_eq!(client(&without_client).await, "");
        }
    }

    #[tokio::test]
    async fn invalid_headers_are_rejected() {
        let cases = [
            (Vec::new(), "does not begin"),
            (b"PROXY \r\n".to_vec(), "expected TCP4"),
            (b"PROXY TCP4 1.1.1.1 2.2.2.2 3\r\n".to_vec(), "expected TCP4"),
            (b"PROXY TCP4 ::1 ::2 3 4\r\n".to_vec(), "two addresses and two ports"),
            (b"PROXY TCP4 1.1.1.1 2.2.2.2 +3 4\r\n".to_vec(), "two addresses and two ports"),
            (b"PROXY TCP4 1.1.1.1 2.2.2.2 3 65536\r\n".to_vec(), "two addresses and two ports"),
            (format!("PROXY UNKNOWN {}\r\n", "a".repeat(V1_MAX)).into_bytes(), "too long"),
            (v2(b"\x31\x11\0\0"), "unknown version"),
            (v2(b"\x21\x12\0\x0cabcdefghijkl"), "expected TCP"),
            (v2(b"\x21\x11\0\x04abcd"), "addresses are incomplete"),
            (v2(b"\x21\x11\xff\xff"), "incomplete PROXY"),
        ];
        for (header, expected) in cases {
            let error = client(&header).await;
            assert!(error.contains(expected), "{}: {error}", header.escape_ascii());
        }
        assert!(matches!(read(&mut tokio::io::empty()).await, Err(HeaderError::Unused)));
    }
}
