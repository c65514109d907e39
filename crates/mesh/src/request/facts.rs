//! The facts of one request or connection, as decisions see them.

use std::borrow::Cow;
use std::net::IpAddr;

use http::HeaderMap;
use percent_encoding::percent_decode_str;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// An HTTP request without its body.
#[derive(Debug, Clone, Copy)]
pub struct HttpRequest<'a> {
    /// The HTTP method of the request.
    pub method: &'a str,
    /// `http` or `https`, as the client used. Behind trusted hops it can differ from [`ConnectionFacts::scheme`].
    pub scheme: &'a str,
    /// The authority as the client wrote it.
    pub authority: &'a str,
    /// The path with its query; begins with `/`, or is `*`.
    pub path_and_query: &'a str,
    /// The headers of the request.
    pub headers: &'a HeaderMap,
}

impl<'a> HttpRequest<'a> {
    /// The path without its query.
    pub fn path(&self) -> &'a str {
        self.path_and_query.split_once('?').map_or(self.path_and_query, |(path, _)| path)
    }

    /// The query, if there is one.
    pub fn query(&self) -> Option<&'a str> {
        self.path_and_query.split_once('?').map(|(_, query)| query)
    }

    /// A header as text: several fields are joined by `,` (RFC 9110 §5.3); bytes that are no UTF-8 are replaced.
    pub fn header(&self, name: &str) -> Option<String> {
        let mut values = self.headers.get_all(name).iter();
        let mut text = String::from_utf8_lossy(values.next()?.as_bytes()).into_owned();
        for value in values {
            text.push(',');
            text.push_str(&String::from_utf8_lossy(value.as_bytes()));
        }
        Some(text)
    }

    /// Each field of a header as text. Applications differ in which field of a repeated header they read.
    pub fn header_fields(&self, name: &str) -> impl Iterator<Item = Cow<'a, str>> + use<'a> {
        self.headers.get_all(name).into_iter().map(|value| String::from_utf8_lossy(value.as_bytes()))
    }

    /// The authority without its port, lower case.
    pub fn host(&self) -> Cow<'a, str> {
        let host = match self.authority.rsplit_once(':') {
            Some((host, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) && !host.ends_with(':') => host,
            _ => self.authority,
        };
        lower_case(host.trim_end_matches('.'))
    }
}

/// Copies only a name that has capitals, which few have.
pub(super) fn lower_case(name: &str) -> Cow<'_, str> {
    if name.bytes().any(|byte| byte.is_ascii_uppercase()) { name.to_ascii_lowercase().into() } else { name.into() }
}

/// The facts of the connection that a request or flow arrived on.
#[derive(Debug, Clone, Copy, Default)]
pub struct ConnectionFacts<'a> {
    /// The peer's address.
    pub source_ip: Option<IpAddr>,
    /// The client behind trusted hops; the same as [`Self::source_ip`] without any.
    pub remote_ip: Option<IpAddr>,
    /// The original destination address.
    pub destination_ip: Option<IpAddr>,
    /// The name in the ClientHello.
    pub sni: Option<&'a str>,
    /// At a gateway, `https` if the gateway terminated TLS and otherwise `http`. `None`: the scheme of the request.
    pub scheme: Option<&'a str>,
    /// A flow of UDP datagrams.
    pub udp: bool,
}

/// A verified certificate of a client, with its parts written as Envoy writes them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClientCertificate {
    /// The URI subject alternative names.
    pub uris: Vec<String>,
    /// The DNS subject alternative names.
    pub dns_names: Vec<String>,
    /// The subject (RFC 2253).
    pub subject: String,
    /// The issuer (RFC 2253).
    pub issuer: String,
    /// The serial number, in hexadecimal.
    pub serial: String,
    /// The SHA-256 of the certificate, in hexadecimal.
    pub fingerprint: String,
    /// The certificate as percent-encoded PEM.
    pub pem: String,
}

impl ClientCertificate {
    /// The client's name for gRPC authorizers: the first URI, or else the first DNS name, or else the subject.
    pub fn principal(&self) -> &str {
        self.uris.first().or(self.dns_names.first()).unwrap_or(&self.subject)
    }
}

/// The claims of a verified token.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Claims {
    /// All claims; those that are lists separated by spaces are lists here.
    pub all: Map<String, Value>,
}

impl Claims {
    /// `<iss>/<sub>`, the request principal; `None` when either is missing.
    pub fn principal(&self) -> Option<String> {
        let text = |name: &str| self.all.get(name).and_then(Value::as_str);
        Some(format!("{}/{}", text("iss")?, text("sub")?))
    }

    /// A claim as texts: a list gives its elements, a text or number itself; nested by path.
    pub fn texts(&self, path: &[impl AsRef<str>]) -> Vec<String> {
        let Some((first, rest)) = path.split_first() else { return Vec::new() };
        let found = rest.iter().try_fold(self.all.get(first.as_ref()), |value, name| match value {
            Some(Value::Object(members)) => Some(members.get(name.as_ref())),
            _ => None,
        });
        match found.flatten() {
            Some(Value::Array(items)) => items.iter().filter_map(text).collect(),
            Some(value) => text(value).into_iter().collect(),
            None => Vec::new(),
        }
    }
}

/// The first value of a parameter in a query. Names and values are percent-decoded, and `+` is not a space, as in Envoy.
pub fn query_parameter(query: &str, name: &str) -> Option<String> {
    let pair = query.split('&').find(|pair| query_parameter_name(pair) == name)?;
    Some(percent_decoded(pair.split_once('=').map_or("", |(_, value)| value)))
}

/// The decoded name of `name=value`.
pub fn query_parameter_name(pair: &str) -> String {
    percent_decoded(pair.split_once('=').map_or(pair, |(name, _)| name))
}

fn percent_decoded(text: &str) -> String {
    // `decode_utf8_lossy` would grow its buffer several times for a value with escapes.
    let mut decoded = Vec::with_capacity(text.len());
    decoded.extend(percent_decode_str(text));
    String::from_utf8(decoded).unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into_owned())
}

fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Bool(flag) => Some(flag.to_string()),
        _ => None,
    }
}
