//! Request smuggling protection: rejects request heads that two readers could interpret differently.
//!
//! Decides whether a parsed head may be forwarded. An admitted head means the same to the proxies, policies and
//! applications that read it. An ambiguous one is rejected rather than repaired, except where the RFCs define its
//! meaning: an absolute target wins over `host` (RFC 9112 §3.2.2), a field that `connection` names is not forwarded
//! (RFC 9110 §7.6.1), and paths are normalized (RFC 3986 §6.2.2).

use http::header::{self, HeaderMap, HeaderName, HeaderValue};
use http::uri::Authority;
use http::{Method, StatusCode, Uri, Version};

use crate::model::PathNormalization;
use crate::request::{ENVOY_HEADER_PREFIX, normalize_path, parse_value};

/// Maximum of header fields of a request as clients send it (Envoy's default).
pub const HEADERS_MAX: usize = 100;
/// Maximum number of headers between mesh proxies, which add a few headers of their own.
pub const MESH_HEADERS_MAX: usize = 128;
/// Maximum size in bytes of a head as applications send it: the limit of the HTTP/1.1 parser, and of the header fields.
pub const HEAD_MAX: usize = 64 * 1024;
/// Maximum size in bytes of a head between proxies of the mesh. It leaves room for the fields that proxies and rules add.
pub const MESH_HEAD_MAX: usize = 2 * HEAD_MAX;
/// Maximum length of a request's target in bytes.
pub const TARGET_MAX: usize = 32 * 1024;

/// The parsed head of a request.
#[derive(Debug, Clone, Copy)]
pub struct RequestHead<'a> {
    /// The HTTP method of the request.
    pub method: &'a Method,
    /// The request target, as in the request line.
    pub target: &'a Uri,
    /// The version of the connection.
    pub version: Version,
    /// The header fields.
    pub headers: &'a HeaderMap,
    /// The listener's rules.
    pub rules: HeadRules,
}

/// A listener's rules for request heads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HeadRules {
    /// Maximum of header fields; [`HEADERS_MAX`] or [`MESH_HEADERS_MAX`].
    pub max_headers: usize,
    /// Maximum size of the names and values in bytes; [`HEAD_MAX`] or [`MESH_HEAD_MAX`].
    pub max_bytes: usize,
    /// How paths are normalized.
    pub paths: PathNormalization,
    /// Whether the server may be a forward proxy, so that a CONNECT of HTTP/1 is for it to answer.
    pub connect: bool,
}

impl HeadRules {
    /// For requests of applications and of clients outside the mesh.
    pub fn for_clients(paths: PathNormalization) -> Self {
        Self { max_headers: HEADERS_MAX, max_bytes: HEAD_MAX, paths, connect: false }
    }

    /// For requests that a proxy of the mesh has already admitted and edited.
    pub fn for_proxies(paths: PathNormalization) -> Self {
        Self { max_headers: MESH_HEADERS_MAX, max_bytes: MESH_HEAD_MAX, paths, connect: false }
    }
}

/// What to forward instead of the original head.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AdmittedRequest {
    /// The host that the request is for.
    pub authority: Authority,
    /// The path as routes, policies and the application see it; `None`: it is already normalized.
    pub path: Option<String>,
    /// Hop-by-hop fields.
    pub hop_by_hop_headers: Vec<HeaderName>,
}

macro_rules! refusals {
    ($($(#[$doc:meta])* $name:ident => $status:ident, $word:literal;)*) => {
        /// Why a request is rejected.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum HeadRefusal { $($(#[$doc])* $name,)* }

        impl HeadRefusal {
            /// The status that the client gets.
            pub fn status(self) -> StatusCode {
                match self { $(Self::$name => StatusCode::$status,)* }
            }

            /// In kebab case, for logs and clients.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$name => $word,)* }
            }
        }
    };
}

refusals! {
    /// CONNECT, where tunnels are not allowed.
    Connect => METHOD_NOT_ALLOWED, "connect-not-allowed";
    /// TRACE, which would show the client the headers that the mesh adds (RFC 9110 §9.3.8).
    Trace => METHOD_NOT_ALLOWED, "trace-not-allowed";
    /// The target is none of the forms that the method may have (RFC 9112 §3.2).
    TargetForm => BAD_REQUEST, "target-form";
    /// The target is of another scheme than `http` or `https`.
    TargetScheme => BAD_REQUEST, "target-scheme";
    /// The target is longer than [`TARGET_MAX`].
    TargetLength => URI_TOO_LONG, "target-length";
    /// The path has a control character, encoded or not.
    PathControl => BAD_REQUEST, "path-control-character";
    /// A `%` in the path begins something like an escape that is none (RFC 3986 §2.1).
    PathEscape => BAD_REQUEST, "path-escape";
    /// There is no host.
    NoHost => BAD_REQUEST, "no-host";
    /// There are several `host` fields (RFC 9112 §3.2).
    DuplicateHost => BAD_REQUEST, "duplicate-host";
    /// The host is invalid.
    InvalidHost => BAD_REQUEST, "invalid-host";
    /// The authority has a user (RFC 9110 §4.2.4).
    UserInfo => BAD_REQUEST, "user-info";
    /// `:authority` and `host` differ (RFC 9113 §8.3.1).
    HostMismatch => BAD_REQUEST, "host-mismatch";
    /// A transfer coding other than `chunked`, alone and once (RFC 9112 §6.1).
    TransferCoding => NOT_IMPLEMENTED, "transfer-coding";
    /// Both a length and a coding say where the body ends (RFC 9112 §6.3).
    TwoLengths => BAD_REQUEST, "length-and-coding";
    /// The length is no number, or several (RFC 9110 §8.6).
    ContentLength => BAD_REQUEST, "content-length";
    /// `connection` names an end-to-end field, such as `x-forwarded-for`.
    Nominated => BAD_REQUEST, "connection-names-end-to-end-field";
    /// An expectation other than `100-continue` (RFC 9110 §10.1.1).
    Expectation => EXPECTATION_FAILED, "expectation";
    /// Too many header fields.
    TooManyHeaders => REQUEST_HEADER_FIELDS_TOO_LARGE, "too-many-headers";
    /// The head is larger than [`HeadRules::max_bytes`].
    TooLarge => REQUEST_HEADER_FIELDS_TOO_LARGE, "head-too-large";
}

impl std::fmt::Display for HeadRefusal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}

impl std::error::Error for HeadRefusal {}

/// What one pass over the header fields finds.
#[derive(Default)]
struct Fields<'a> {
    bytes: usize,
    host: Option<&'a HeaderValue>,
    has_several_hosts: bool,
    has_framing: bool,
    has_connection: bool,
    has_unknown_expectation: bool,
}

impl<'a> Fields<'a> {
    fn of(headers: &'a HeaderMap) -> Self {
        let mut fields = Self::default();
        for (name, value) in headers {
            fields.bytes += name.as_str().len() + value.len();
            match *name {
                header::HOST => fields.has_several_hosts = fields.host.replace(value).is_some(),
                header::CONTENT_LENGTH | header::TRANSFER_ENCODING => fields.has_framing = true,
                header::CONNECTION => fields.has_connection = true,
                header::EXPECT => {
                    fields.has_unknown_expectation |= !value.as_bytes().eq_ignore_ascii_case(b"100-continue")
                }
                _ => {}
            }
        }
        fields
    }
}

/// Whether a request may be forwarded, to which host, and without which fields.
pub fn admit_request(head: &RequestHead<'_>) -> Result<AdmittedRequest, HeadRefusal> {
    match *head.method {
        Method::CONNECT if !head.rules.connect || head.version >= Version::HTTP_2 => return Err(HeadRefusal::Connect),
        Method::TRACE => return Err(HeadRefusal::Trace),
        _ => {}
    }
    if head.headers.len() > head.rules.max_headers {
        return Err(HeadRefusal::TooManyHeaders);
    }
    check_target(head)?;
    let fields = Fields::of(head.headers);
    if fields.bytes > head.rules.max_bytes {
        return Err(HeadRefusal::TooLarge);
    }
    let authority = authority(head, &fields)?;
    if fields.has_framing {
        check_framing(head.headers)?;
    }
    if fields.has_unknown_expectation {
        return Err(HeadRefusal::Expectation);
    }
    Ok(AdmittedRequest {
        authority,
        path: if *head.method == Method::CONNECT { None } else { normalized_path(head)? },
        hop_by_hop_headers: if fields.has_connection { hop_by_hop_headers(head.headers)? } else { Vec::new() },
    })
}

/// Whether a successful response to CONNECT is that of a proxy: `200 Connection established`, without a length (RFC 9110
/// §9.3.6). An application that answers every method alike keeps reading requests, and through a tunnel they would pass no
/// policy. Its server may leave the length out too, so the reason phrase counts.
pub fn is_tunnel_response(status: StatusCode, reason: &[u8], headers: &HeaderMap) -> bool {
    status == StatusCode::OK
        && reason.trim_ascii().to_ascii_lowercase().ends_with(b"established")
        && !headers.contains_key(header::CONTENT_LENGTH)
        && !headers.contains_key(header::TRANSFER_ENCODING)
}

fn check_target(head: &RequestHead<'_>) -> Result<(), HeadRefusal> {
    let path = head.target.path();
    let length = head.target.path_and_query().map_or(0, |path| path.as_str().len());
    if length + head.target.authority().map_or(0, |authority| authority.as_str().len()) > TARGET_MAX {
        return Err(HeadRefusal::TargetLength);
    }
    if head.target.scheme_str().is_some_and(|scheme| scheme != "http" && scheme != "https") {
        return Err(HeadRefusal::TargetScheme);
    }
    if *head.method == Method::CONNECT {
        // It has no content (RFC 9110 §9.3.6): readers would disagree on where the tunnel begins.
        let content = head.headers.contains_key(header::TRANSFER_ENCODING)
            || head.headers.get(header::CONTENT_LENGTH).is_some_and(|length| length != "0");
        return match (head.target.scheme(), head.target.port()) {
            _ if content => Err(HeadRefusal::ContentLength),
            (None, Some(_)) => Ok(()),
            _ => Err(HeadRefusal::TargetForm),
        };
    }
    if path == "*" && *head.method == Method::OPTIONS {
        return Ok(());
    }
    // `GET reviews:9080` is the form of CONNECT.
    if !path.starts_with('/') || (head.target.authority().is_some() && head.target.scheme().is_none()) {
        return Err(HeadRefusal::TargetForm);
    }
    check_path(path)
}

/// The normalized path, if it differs.
fn normalized_path(head: &RequestHead<'_>) -> Result<Option<String>, HeadRefusal> {
    let path = head.target.path();
    let normalized = normalize_path(path, head.rules.paths).ok_or(HeadRefusal::PathEscape)?;
    Ok((normalized != path).then(|| normalized.into_owned()))
}

fn check_path(path: &str) -> Result<(), HeadRefusal> {
    if path.bytes().any(|byte| byte.is_ascii_control()) {
        return Err(HeadRefusal::PathControl);
    }
    let mut rest = path.as_bytes();
    while let Some(at) = rest.iter().position(|byte| *byte == b'%') {
        if is_literal_percent(&rest[at + 1..]) {
            rest = &rest[at + 1..];
            continue;
        }
        let Some([high, low]) = rest.get(at + 1..at + 3) else { return Err(HeadRefusal::PathEscape) };
        match (char::from(*high).to_digit(16), char::from(*low).to_digit(16)) {
            (Some(0 | 1), Some(_)) | (Some(7), Some(15)) => return Err(HeadRefusal::PathControl),
            (Some(_), Some(_)) => rest = &rest[at + 3..],
            _ => return Err(HeadRefusal::PathEscape),
        }
    }
    Ok(())
}

/// Whether a `%` before these bytes is no escape for any decoder, as in `/sale/50%`. Lenient ones make a character of `%u002e`,
/// `%4`, `%+1` or `%zz`.
fn is_literal_percent(after: &[u8]) -> bool {
    match after {
        [] => true,
        [b'+' | b'-', digit, ..] => !digit.is_ascii_hexdigit() && *digit != b'%',
        [next, ..] => !next.is_ascii_alphanumeric() && *next != b'%',
    }
}

/// Whether a request is for whatever its client connected to: HTTP/1.0 need not name a host (RFC 9112 §3.3).
pub fn needs_default_host(version: Version, target: &Uri, headers: &HeaderMap) -> bool {
    version == Version::HTTP_10
        && target.authority().is_none()
        && headers.get_all(header::HOST).iter().all(|host| host.is_empty())
}

fn authority(head: &RequestHead<'_>, fields: &Fields<'_>) -> Result<Authority, HeadRefusal> {
    if fields.has_several_hosts {
        return Err(HeadRefusal::DuplicateHost);
    }
    let host = fields.host.map(|host| Authority::try_from(host.as_bytes()).map_err(|_| HeadRefusal::InvalidHost));
    let Some(target) = head.target.authority() else {
        return checked_authority(host.ok_or(HeadRefusal::NoHost)??);
    };
    let target = checked_authority(target.clone())?;
    if let Some(host) = host {
        let (host, default) = (checked_authority(host?)?, default_port(head.target));
        if head.version >= Version::HTTP_2 && !same(&host, &target, default) {
            return Err(HeadRefusal::HostMismatch);
        }
    }
    Ok(target)
}

fn default_port(target: &Uri) -> u16 {
    if target.scheme_str() == Some("https") { 443 } else { 80 }
}

fn same(one: &Authority, other: &Authority, default: u16) -> bool {
    let port = |authority: &Authority| authority.port_u16().unwrap_or(default);
    one.host().eq_ignore_ascii_case(other.host()) && port(one) == port(other)
}

/// [`Authority::host`] for an authority without a user. It saves the search for one.
pub fn authority_host(authority: &Authority) -> &str {
    let text = authority.as_str();
    if text.starts_with('[') {
        return authority.host();
    }
    memchr::memchr(b':', text.as_bytes()).map_or(text, |colon| &text[..colon])
}

/// Accepts a host with an optional port: the form of `host`, `:authority` and CONNECT.
pub fn checked_authority(authority: Authority) -> Result<Authority, HeadRefusal> {
    if memchr::memchr(b'@', authority.as_str().as_bytes()).is_some() {
        return Err(HeadRefusal::UserInfo);
    }
    let host = authority_host(&authority);
    let named =
        |byte: u8| byte.is_ascii_alphanumeric() | (byte == b'-') | (byte == b'.') | (byte == b'_') | (byte == b'~');
    let literal = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
    let valid = match literal {
        Some(address) => address.parse::<std::net::Ipv6Addr>().is_ok(),
        // Without an early exit the compiler checks many bytes at once.
        None => host.bytes().fold(!host.is_empty(), |all, byte| all & named(byte)),
    };
    let port = &authority.as_str()[host.len()..];
    match port.strip_prefix(':') {
        None if valid && port.is_empty() => Ok(authority),
        // An empty port is none (RFC 3986 §6.2.3). Rules about hosts must not see another spelling.
        Some("") if valid => host.parse().map_err(|_| HeadRefusal::InvalidHost),
        Some(port) if valid && !port.starts_with('+') && port.parse::<u16>().is_ok() => Ok(authority),
        _ => Err(HeadRefusal::InvalidHost),
    }
}

/// Checks that the length of the body is unambiguous.
fn check_framing(headers: &HeaderMap) -> Result<(), HeadRefusal> {
    let mut codings = headers.get_all(header::TRANSFER_ENCODING).iter();
    let coding = codings.next();
    if codings.next().is_some() || coding.is_some_and(|coding| !coding.as_bytes().eq_ignore_ascii_case(b"chunked")) {
        return Err(HeadRefusal::TransferCoding);
    }
    let mut lengths = headers.get_all(header::CONTENT_LENGTH).iter();
    let Some(length) = lengths.next() else { return Ok(()) };
    if coding.is_some() {
        return Err(HeadRefusal::TwoLengths);
    }
    // Not even a sign: `parse` alone would accept one.
    let digits = !length.is_empty() && length.as_bytes().iter().all(u8::is_ascii_digit);
    let number = parse_value::<u64>(length).is_some();
    if lengths.next().is_none() && digits && number { Ok(()) } else { Err(HeadRefusal::ContentLength) }
}

/// Fields that later hops rely on: a client that makes a proxy drop them hides what the proxies before it reported
/// (Envoy rejects some of them, too).
const END_TO_END: [HeaderName; 8] = [
    header::HOST,
    header::CONTENT_LENGTH,
    header::AUTHORIZATION,
    header::COOKIE,
    header::FORWARDED,
    header::CONTENT_TYPE,
    HeaderName::from_static("x-request-id"),
    HeaderName::from_static("x-real-ip"),
];

/// Whether a field is end-to-end: one of the above, or a proxy's report about the client.
fn is_end_to_end(name: &HeaderName) -> bool {
    let text = name.as_str();
    END_TO_END.contains(name)
        || ["x-forwarded-", ENVOY_HEADER_PREFIX, "x-isthmus-"].iter().any(|prefix| text.starts_with(prefix))
}

/// The fields that `connection` names, except those that every proxy drops anyway.
fn hop_by_hop_headers(headers: &HeaderMap) -> Result<Vec<HeaderName>, HeadRefusal> {
    let mut found = Vec::new();
    for value in headers.get_all(header::CONNECTION) {
        for option in value.as_bytes().split(|byte| *byte == b',').map(<[u8]>::trim_ascii) {
            let Ok(name) = HeaderName::from_bytes(option) else { continue };
            if is_end_to_end(&name) {
                return Err(HeadRefusal::Nominated);
            }
            // `te: trailers` is set again on each hop.
            if headers.contains_key(&name) && ![header::CONNECTION, header::UPGRADE, header::TE].contains(&name) {
                found.push(name);
            }
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests;
