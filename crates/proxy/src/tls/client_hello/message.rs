//! The server name (RFC 6066 §3) and the protocols (RFC 7301 §3.1) in the body of a ClientHello (RFC 8446 §4.1.2).

use rustls::pki_types::ServerName;

const SERVER_NAME: u16 = 0;
const ALPN: u16 = 16;
/// The only type of name in the extension `server_name`.
const HOST_NAME: u8 = 0;

/// The contents of a ClientHello.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClientHelloInfo {
    /// The requested server name, in lower case and without a trailing dot. An IP address counts as no name, because
    /// RFC 6066 does not allow one.
    pub sni: Option<String>,
    /// The offered protocols, best first.
    pub alpn: Vec<Vec<u8>>,
}

impl ClientHelloInfo {
    /// Returns `None` if the body is malformed. That includes two server names, of which the server might use the other.
    pub(super) fn parse(body: &[u8]) -> Option<Self> {
        // Version and random.
        let rest = body.get(34..)?;
        let (_session, rest) = split8(rest)?;
        let (_suites, rest) = split16(rest)?;
        let (_compression, rest) = split8(rest)?;
        // Extensions are optional before TLS 1.3.
        let mut extensions = if rest.is_empty() { rest } else { split16(rest)?.0 };
        let (mut name, mut alpn) = (None, Vec::new());
        while !extensions.is_empty() {
            let (kind, rest) = extensions.split_first_chunk()?;
            let (content, rest) = split16(rest)?;
            match u16::from_be_bytes(*kind) {
                SERVER_NAME if name.is_some() => return None,
                SERVER_NAME => name = Some(server_name(content)?),
                ALPN => alpn = protocols(content)?,
                _ => {}
            }
            extensions = rest;
        }
        let sni = match name {
            Some(ServerName::DnsName(name)) => Some(name.as_ref().trim_end_matches('.').to_ascii_lowercase()),
            _ => None,
        };
        Some(Self { sni, alpn })
    }
}

fn server_name(extension: &[u8]) -> Option<ServerName<'_>> {
    let (names, _) = split16(extension)?;
    let (name, others) = split16(names.strip_prefix(&[HOST_NAME])?)?;
    ServerName::try_from(name).ok().filter(|_| !others.starts_with(&[HOST_NAME]))
}

fn protocols(extension: &[u8]) -> Option<Vec<Vec<u8>>> {
    let (mut names, _) = split16(extension)?;
    let mut protocols = Vec::new();
    while !names.is_empty() {
        let (name, rest) = split8(names)?;
        protocols.push(name.to_vec());
        names = rest;
    }
    Some(protocols)
}

/// A vector with a length of one byte, and what follows it.
fn split8(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first()?;
    rest.split_at_checked(usize::from(*length))
}

/// A vector with a length of two bytes, and what follows it.
fn split16(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    rest.split_at_checked(usize::from(u16::from_be_bytes(*length)))
}
