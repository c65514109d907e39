//! Values of headers in Envoy's format: `%REQ(x-user)%`, `%START_TIME%` …
//!
//! Supports the operators of Envoy's "Access logging: command operators" that Istio's users write into `headers`. Other
//! text is copied; an unsupported operator stays as it is written, and [`unsupported_operators`] names it.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use http::HeaderMap;

use crate::model::{FormatSegment, HeaderEdits, Operator, format_segments};
use crate::request::facts::query_parameter;
use crate::request::http::strftime::format_time;
use crate::request::{ClientCertificate, HttpRequest};

/// The values of operators.
#[derive(Debug, Clone, Copy)]
pub struct FormatFacts<'a> {
    /// The request, as its client sent it.
    pub request: &'a HttpRequest<'a>,
    /// `HTTP/1.1` or `HTTP/2`.
    pub protocol: &'a str,
    /// The response, once there is one.
    pub response: Option<(u16, &'a HeaderMap)>,
    /// When the request began, since the Unix epoch.
    pub started: Duration,
    /// The peer's address.
    pub source: Option<SocketAddr>,
    /// The client behind trusted hops, if another one.
    pub remote_ip: Option<IpAddr>,
    /// The original destination address.
    pub destination_ip: Option<IpAddr>,
    /// The name in the ClientHello.
    pub sni: Option<&'a str>,
    /// The port that the client connected to.
    pub port: Option<u16>,
    /// The certificate that the client authenticated with.
    pub certificate: Option<&'a ClientCertificate>,
    /// The rule, as its object names it.
    pub route: &'a str,
}

/// The operators of a value that are not supported here.
pub fn unsupported_operators(text: &str) -> Vec<String> {
    with_blank_facts(|facts| operators_without_value(text, |operator| operator.value(facts)))
}

pub(crate) fn operators_without_value(text: &str, value: impl Fn(&Operator<'_>) -> Option<String>) -> Vec<String> {
    let operators = format_segments(text).into_iter().filter_map(|part| match part {
        FormatSegment::Operator(operator) if value(&operator).is_none() => Some(operator.raw.to_owned()),
        _ => None,
    });
    operators.collect()
}

/// With these facts, the value of every supported operator is present, though mostly empty.
pub(crate) fn with_blank_facts<T>(read: impl FnOnce(&FormatFacts<'_>) -> T) -> T {
    let nothing = HeaderMap::new();
    read(&FormatFacts {
        request: &HttpRequest { method: "", scheme: "", authority: "", path_and_query: "", headers: &nothing },
        protocol: "",
        response: None,
        started: Duration::ZERO,
        source: None,
        remote_ip: None,
        destination_ip: None,
        sni: None,
        port: None,
        certificate: None,
        route: "",
    })
}

impl HeaderEdits {
    /// Whether values depend on the request or its response.
    pub fn has_operators(&self) -> bool {
        self.set.values().chain(self.add.values()).any(|value| value.contains('%'))
    }

    /// The edits with operators replaced by their values. Empty results are omitted, as in Envoy.
    pub fn rendered(&self, facts: &FormatFacts<'_>) -> Cow<'_, Self> {
        if !self.has_operators() {
            return Cow::Borrowed(self);
        }
        let render_all = |values: &BTreeMap<String, String>| {
            let rendered =
                values.iter().map(|(name, value)| (name.clone(), (value.is_empty(), render_format(value, facts))));
            rendered
                .filter(|(_, (was, value))| *was || !value.is_empty())
                .map(|(name, (_, value))| (name, value))
                .collect()
        };
        // A client without a certificate must not fill in the header that describes the certificate.
        let of_certificate = self.set.iter().filter(|(_, value)| value.contains("%DOWNSTREAM_PEER_"));
        Cow::Owned(Self {
            set: render_all(&self.set),
            add: render_all(&self.add),
            remove: self.remove.iter().chain(of_certificate.map(|(name, _)| name)).cloned().collect(),
            ..Self::default()
        })
    }
}

/// The text with operators replaced by values; a missing value is empty.
pub fn render_format(text: &str, facts: &FormatFacts<'_>) -> String {
    render_with(text, |operator| operator.value(facts))
}

/// Values are inserted as they are: an operator within a value, which a client may have written, stays text.
pub(crate) fn render_with(text: &str, value: impl Fn(&Operator<'_>) -> Option<String>) -> String {
    let mut rendered = String::with_capacity(text.len());
    for part in format_segments(text) {
        match part {
            FormatSegment::Text(text) => rendered.push_str(text),
            FormatSegment::Operator(operator) => match value(&operator) {
                Some(value) => rendered.extend(value.chars().take(operator.max_length.unwrap_or(usize::MAX))),
                None => rendered.push_str(operator.raw),
            },
        }
    }
    rendered
}

impl Operator<'_> {
    /// `None`: it is not supported.
    pub(crate) fn value(&self, facts: &FormatFacts<'_>) -> Option<String> {
        let text = |value: Option<String>| Some(value.unwrap_or_default());
        let source_ip = facts.source.map(|source| source.ip().to_canonical());
        let client = facts.remote_ip.or(source_ip);
        match (self.name, self.argument) {
            ("REQ" | "REQUEST_HEADER", Some(names)) => text(header(names, |name| of_request(facts.request, name))),
            ("REQ_WITHOUT_QUERY", Some(names)) => {
                text(header(names, |name| of_request(facts.request, name)).map(without_query))
            }
            ("PATH", options) => path(facts.request, options.unwrap_or_default()),
            ("QUERY_PARAM", Some(name)) => {
                text(facts.request.path_and_query.split_once('?').and_then(|(_, query)| query_parameter(query, name)))
            }
            ("STREAM_ID", None) => text(field(facts.request.headers, "x-request-id")),
            ("RESP" | "RESPONSE_HEADER", Some(names)) => {
                let of_response = |name: &str| facts.response.and_then(|(_, headers)| field(headers, name));
                text(header(names, of_response))
            }
            ("PROTOCOL", None) => text(Some(facts.protocol.to_owned())),
            ("RESPONSE_CODE", None) => text(Some(facts.response.map_or(0, |(status, _)| status).to_string())),
            ("START_TIME", format) => Some(format_time(format.unwrap_or_default(), facts.started)),
            // A client address that trusted hops report has no port.
            ("DOWNSTREAM_REMOTE_ADDRESS", None) => text(match (client, facts.source) {
                (Some(client), Some(source)) if source_ip == Some(client) => {
                    Some(SocketAddr::new(client, source.port()).to_string())
                }
                (client, _) => client.map(|client| SocketAddr::new(client, 0).to_string()),
            }),
            ("DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT", None) => text(client.map(|ip| ip.to_string())),
            ("DOWNSTREAM_DIRECT_REMOTE_ADDRESS", None) => {
                text(facts.source.map(|source| SocketAddr::new(source.ip().to_canonical(), source.port()).to_string()))
            }
            ("DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT", None) => text(source_ip.map(|ip| ip.to_string())),
            ("DOWNSTREAM_REMOTE_PORT", None) => {
                text(facts.source.map(|source| if source_ip == client { source.port() } else { 0 }.to_string()))
            }
            ("DOWNSTREAM_DIRECT_REMOTE_PORT", None) => text(facts.source.map(|source| source.port().to_string())),
            ("DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT", None) => {
                text(facts.destination_ip.map(|ip| ip.to_canonical().to_string()))
            }
            ("REQUESTED_SERVER_NAME", None) => text(facts.sni.map(str::to_owned)),
            ("DOWNSTREAM_LOCAL_PORT", None) => text(facts.port.map(|port| port.to_string())),
            ("DOWNSTREAM_LOCAL_ADDRESS", None) => {
                let address = facts.destination_ip.map(|ip| ip.to_canonical()).zip(facts.port);
                text(address.map(|address| SocketAddr::from(address).to_string()))
            }
            ("ROUTE_NAME", None) => text(Some(facts.route.to_owned())),
            (name, None) => certificate_part(name, facts.certificate.unwrap_or(&ClientCertificate::default())),
            _ => None,
        }
    }
}

fn certificate_part(operator: &str, certificate: &ClientCertificate) -> Option<String> {
    Some(match operator {
        "DOWNSTREAM_PEER_URI_SAN" => certificate.uris.join(","),
        "DOWNSTREAM_PEER_DNS_SAN" => certificate.dns_names.join(","),
        "DOWNSTREAM_PEER_SUBJECT" => certificate.subject.clone(),
        "DOWNSTREAM_PEER_ISSUER" => certificate.issuer.clone(),
        "DOWNSTREAM_PEER_SERIAL" => certificate.serial.clone(),
        "DOWNSTREAM_PEER_FINGERPRINT_256" => certificate.fingerprint.clone(),
        "DOWNSTREAM_PEER_CERT" => certificate.pem.clone(),
        _ => return None,
    })
}

/// `%PATH(query:source)%`; `None` for an unknown option.
fn path(request: &HttpRequest<'_>, options: &str) -> Option<String> {
    let (query, source) = options.split_once(':').unwrap_or((options, ""));
    let (original, current) = (field(request.headers, "x-envoy-original-path"), request.path_and_query.to_owned());
    let target = match source {
        "ORIG" => original.unwrap_or_default(),
        "PATH" => current,
        "" | "ORIG_OR_PATH" => original.unwrap_or(current),
        _ => return None,
    };
    match query {
        "" | "WQ" => Some(target),
        "NQ" => Some(without_query(target)),
        _ => None,
    }
}

fn without_query(mut target: String) -> String {
    target.truncate(target.find('?').unwrap_or(target.len()));
    target
}

/// `first?second`: the second is used when the first is missing.
fn header(names: &str, find: impl Fn(&str) -> Option<String>) -> Option<String> {
    names.split('?').find_map(|name| find(&name.to_ascii_lowercase()))
}

fn of_request(request: &HttpRequest<'_>, name: &str) -> Option<String> {
    match name {
        ":method" => Some(request.method.to_owned()),
        ":scheme" => Some(request.scheme.to_owned()),
        ":path" => Some(request.path_and_query.to_owned()),
        ":authority" | "host" => Some(request.authority.to_owned()),
        name => field(request.headers, name),
    }
}

/// The first field of a name, as Envoy takes it.
fn field(headers: &HeaderMap, name: &str) -> Option<String> {
    Some(String::from_utf8_lossy(headers.get(name)?.as_bytes()).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(text: &str, expected: &str) {
        let mut headers = HeaderMap::new();
        headers.insert("x-user", "jason".parse().unwrap());
        let mut answer = HeaderMap::new();
        answer.insert("x-served", "v1".parse().unwrap());
        let request = HttpRequest {
            method: "GET",
            scheme: "https",
            authority: "a.example:80",
            path_and_query: "/p?q=%2Fa+%z",
            headers: &headers,
        };
        let uris = vec!["spiffe://east.demo/ns/default/sa/web".to_owned()];
        let certificate = ClientCertificate { uris, subject: "CN=web".into(), ..ClientCertificate::default() };
        let facts = FormatFacts {
            request: &request,
            protocol: "HTTP/2",
            response: Some((418, &answer)),
            started: Duration::from_millis(1_795_395_065_123),
            source: Some("[::ffff:10.0.0.9]:4711".parse().unwrap()),
            remote_ip: Some("192.0.2.7".parse().unwrap()),
            destination_ip: Some("10.0.0.1".parse().unwrap()),
            sni: Some("a.example"),
            port: Some(8443),
            certificate: Some(&certificate),
            route: "first",
        };
        assert_eq!(render_format(text, &facts), expected, "{text}");
        assert_eq!(unsupported_operators(text), Vec::<String>::new(), "{text}");
    }

    #[test]
    fn operators_have_envoys_meaning() {
        check("plain", "plain");
        check("%REQ(X-User)%", "jason");
        check("<%REQ(x-user):3%>", "<jas>");
        check("%REQ(x-none)%", "");
        check("%REQ(x-none?x-user)%", "jason");
        check("%REQ(:PATH)% %REQ(:method)% %REQ(:authority)% %REQ(:scheme)%", "/p?q=%2Fa+%z GET a.example:80 https");
        check("%RESP(x-served)%/%RESP(x-none)%", "v1/");
        check("%PROTOCOL% %RESPONSE_CODE%", "HTTP/2 418");
        check("%START_TIME% %START_TIME(%s)%", "2026-11-23T00:51:05.123Z 1795395065");
        check("%DOWNSTREAM_REMOTE_ADDRESS%", "192.0.2.7:0");
        check("%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%", "192.0.2.7");
        check("%DOWNSTREAM_DIRECT_REMOTE_ADDRESS%", "10.0.0.9:4711");
        check("%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%", "10.0.0.9");
        check("%DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT%", "10.0.0.1");
        check("%REQUESTED_SERVER_NAME% %DOWNSTREAM_PEER_URI_SAN%", "a.example spiffe://east.demo/ns/default/sa/web");
        check("%DOWNSTREAM_PEER_SUBJECT% %DOWNSTREAM_LOCAL_ADDRESS%", "CN=web 10.0.0.1:8443");
        check("%ROUTE_NAME%", "first");
        check("%REQUEST_HEADER(x-user)% %RESPONSE_HEADER(x-served)% %START_TIME(%F)%", "jason v1 2026-11-23");
        check("%PATH% %PATH(NQ)% <%PATH(WQ:ORIG)%> %REQ_WITHOUT_QUERY(:PATH)%", "/p?q=%2Fa+%z /p <> /p");
        check("%QUERY_PARAM(q)%<%QUERY_PARAM(none)%>", "/a+%z<>");
        check("%DOWNSTREAM_REMOTE_PORT% %DOWNSTREAM_DIRECT_REMOTE_PORT%", "0 4711");
    }

    #[test]
    fn a_client_without_a_certificate_cannot_supply_its_subject() {
        let set = [("x-subject".to_owned(), "%DOWNSTREAM_PEER_SUBJECT%".to_owned())].into();
        let edits = HeaderEdits { set, ..HeaderEdits::default() };
        assert_eq!(with_blank_facts(|facts| edits.rendered(facts).remove.clone()), ["x-subject"]);
    }

    #[test]
    fn what_is_no_operator_is_text() {
        check("100%%", "100%");
        check("50% or 60%", "50% or 60%");
        check("%", "%");
        check("%%REQ(x-user)%%", "%REQ(x-user)%");
        check("%lower%", "%lower%");
        check("%REQ(x-user", "%REQ(x-user");
        check("%20%é", "%20%é");
    }

    #[test]
    fn operators_that_are_not_known_are_named_and_stay() {
        let text = "a %DYNAMIC_METADATA(x:y)% %REQ(a)% %PATH(X)% %UPSTREAM_HOST%";
        assert_eq!(unsupported_operators(text), ["%DYNAMIC_METADATA(x:y)%", "%PATH(X)%", "%UPSTREAM_HOST%"]);
    }
}
