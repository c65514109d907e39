//! The PROXY protocol: a header before all other bytes of a connection, in which a load balancer reports the client's
//! address (HAProxy, "The PROXY protocol", §2.1 and §2.2).

use std::io;
use std::net::{IpAddr, SocketAddr};

use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt};

const V1_SIGNATURE: &[u8] = b"PROXY ";
/// Maximum length of a header of version 1, with its CRLF.
const V1_MAX: usize = 107;
const V2_SIGNATURE: &[u8] = b"\r\n\r\n\0\r\nQUIT\n";
/// Version 2, for a connection of the load balancer itself, such as a health check.
const V2_LOCAL: u8 = 0x20;
/// Version 2, for the connection of a client.
const V2_PROXY: u8 = 0x21;

/// The two ends of the client's connection to the load balancer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReportedAddresses {
    /// The client's address, as the load balancer reports it.
    pub source: SocketAddr,
    /// The address that the client connected to.
    pub destination: SocketAddr,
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
        if let Some(Parsed { length, addresses }) = parse(&first)? {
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
fn parse(input: &[u8]) -> Result<Option<Parsed>, HeaderError> {
    if input.starts_with(V1_SIGNATURE) {
        parse_v1(input)
    } else if let Some(rest) = input.strip_prefix(V2_SIGNATURE) {
        parse_v2(rest)
    } else if V1_SIGNATURE.starts_with(input) || V2_SIGNATURE.starts_with(input) {
        Ok(None)
    } else {
        Err(HeaderError::Missing)
    }
}

fn parse_v1(input: &[u8]) -> Result<Option<Parsed>, HeaderError> {
    let Some(end) = input[..input.len().min(V1_MAX)].windows(2).position(|pair| pair == b"\r\n") else {
        return if input.len() < V1_MAX { Ok(None) } else { Err(HeaderError::Invalid("the line is too long")) };
    };
    let line = String::from_utf8_lossy(&input[V1_SIGNATURE.len()..end]);
    let addresses = match line.split(' ').collect::<Vec<_>>()[..] {
        ["UNKNOWN", ..] => None,
        [family @ ("TCP4" | "TCP6"), source, destination, source_port, destination_port] => {
            let address = |ip: &str, port: &str| {
                let ip = ip.parse::<IpAddr>().ok().filter(|ip| ip.is_ipv4() == (family == "TCP4"))?;
                Some(SocketAddr::new(ip.to_canonical(), port.parse().ok().filter(|_| !port.starts_with('+'))?))
            };
            let both = address(source, source_port).zip(address(destination, destination_port));
            let (source, destination) = both.ok_or(HeaderError::Invalid("an address or port is invalid"))?;
            Some(ReportedAddresses { source, destination })
        }
        _ => return Err(HeaderError::Invalid("expected TCP4 or TCP6 with two addresses and two ports, or UNKNOWN")),
    };
    Ok(Some(Parsed { length: end + 2, addresses }))
}

/// `input` follows the signature.
fn parse_v2(input: &[u8]) -> Result<Option<Parsed>, HeaderError> {
    let Some((&[command, family, high, low], rest)) = input.split_first_chunk() else { return Ok(None) };
    if command != V2_LOCAL && command != V2_PROXY {
        return Err(HeaderError::Invalid("unknown version or command"));
    }
    let Some(block) = rest.get(..usize::from(u16::from_be_bytes([high, low]))) else { return Ok(None) };
    let too_short = HeaderError::Invalid("the addresses are incomplete");
    let addresses = match (command, family) {
        // No family, or a Unix socket: the addresses of the connection itself apply.
        (V2_LOCAL, _) | (_, 0x00 | 0x31) => None,
        (_, 0x11) => Some(v2_addresses::<4>(block).ok_or(too_short)?),
        (_, 0x21) => Some(v2_addresses::<16>(block).ok_or(too_short)?),
        _ => return Err(HeaderError::Invalid("expected TCP over IPv4 or IPv6")),
    };
    Ok(Some(Parsed { length: V2_SIGNATURE.len() + 4 + block.len(), addresses }))
}

/// Two addresses of `N` bytes and two ports. The extensions (TLVs) after them are ignored.
fn v2_addresses<const N: usize>(block: &[u8]) -> Option<ReportedAddresses>
where
    IpAddr: From<[u8; N]>,
{
    let (source, rest) = block.split_first_chunk::<N>()?;
    let (destination, rest) = rest.split_first_chunk::<N>()?;
    let &[a, b, c, d] = rest.first_chunk()?;
    let address = |ip: [u8; N], port| SocketAddr::new(IpAddr::from(ip).to_canonical(), u16::from_be_bytes(port));
    Some(ReportedAddresses { source: address(*source, [a, b]), destination: address(*destination, [c, d]) })
}

/// The header of version 1 or 2 for a connection.
pub(crate) fn header(version: u8, source: SocketAddr, destination: SocketAddr) -> Vec<u8> {
    // A header has one family.
    let (from, to): (IpAddr, IpAddr) = match (source.ip().to_canonical(), destination.ip().to_canonical()) {
        (IpAddr::V4(from), to @ IpAddr::V6(_)) => (from.to_ipv6_mapped().into(), to),
        (from @ IpAddr::V6(_), IpAddr::V4(to)) => (from, to.to_ipv6_mapped().into()),
        same => same,
    };
    if version == 1 {
        let family = if from.is_ipv4() { "TCP4" } else { "TCP6" };
        return format!("PROXY {family} {from} {to} {} {}\r\n", source.port(), destination.port()).into_bytes();
    }
    let mut header = [V2_SIGNATURE, &[V2_PROXY]].concat();
    header.push(if from.is_ipv4() { 0x11 } else { 0x21 });
    let mut addresses = Vec::new();
    for address in [from, to] {
        match address {
            IpAddr::V4(address) => addresses.extend(address.octets()),
            IpAddr::V6(address) => addresses.extend(address.octets()),
        }
    }
    addresses.extend_from_slice(&source.port().to_be_bytes());
    addresses.extend_from_slice(&destination.port().to_be_bytes());
    header.extend_from_slice(&u16::try_from(addresses.len()).unwrap_or(0).to_be_bytes());
    header.extend_from_slice(&addresses);
    header
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncWriteExt;

    use super::*;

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
        [V2_SIGNATURE, rest].concat()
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
            (b"PROXY TCP4 ::1 ::2 3 4\r\n".to_vec(), "address or port"),
            (b"PROXY TCP4 1.1.1.1 2.2.2.2 +3 4\r\n".to_vec(), "address or port"),
            (b"PROXY TCP4 1.1.1.1 2.2.2.2 3 65536\r\n".to_vec(), "address or port"),
            (format!("PROXY UNKNOWN {}\r\n", "a".repeat(V1_MAX)).into_bytes(), "too long"),
            (v2(b"\x31\x11\0\0"), "unknown version"),
            (v2(b"\x21\x12\0\0"), "expected TCP"),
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
