//! Values of the headers that are added to the check of an HTTP authorizer (`includeAdditionalHeadersInCheck`).
//!
//! They have the operators of [`super::format`], and others about the client's certificate and the proxy itself. Only
//! MeshConfig defines authorizers, so they may read the proxy's environment, which the routes of a namespace may not.

use std::net::SocketAddr;

use super::format::{FormatFacts, operators_without_value, render_with, with_blank_facts};
use crate::model::Operator;

/// The values of operators in a check.
#[derive(Debug, Clone, Copy)]
pub struct CheckFacts<'a> {
    /// The request and its connection.
    pub request: FormatFacts<'a>,
    /// The port of the workload, or of the gateway's listener.
    pub port: u16,
    /// The certificate that the client authenticated with.
    pub certificate: Option<&'a ClientCertificate>,
    /// The proxy's own identity, if the client connected with mesh mTLS.
    pub local_identity: Option<&'a str>,
    /// The name of the pod or machine.
    pub hostname: &'a str,
    /// Reads an environment variable of the proxy.
    pub environment: fn(&str) -> Option<String>,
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

/// The text with operators replaced by values. A missing value is empty, and an unsupported operator stays.
pub fn render_check_header(text: &str, facts: &CheckFacts<'_>) -> String {
    render_with(text, |operator| value(operator, facts))
}

/// The operators of a value that [`render_check_header`] does not replace.
pub fn unsupported_check_operators(text: &str) -> Vec<String> {
    with_blank_facts(|request| operators_without_value(text, |operator| value(operator, &blank(request))))
}

fn blank<'a>(request: &FormatFacts<'a>) -> CheckFacts<'a> {
    let environment = |_: &str| None;
    CheckFacts { request: *request, port: 0, certificate: None, local_identity: None, hostname: "", environment }
}

fn value(operator: &Operator<'_>, facts: &CheckFacts<'_>) -> Option<String> {
    let of_certificate = |part: fn(&ClientCertificate) -> String| facts.certificate.map(part).unwrap_or_default();
    Some(match (operator.name, operator.argument) {
        ("DOWNSTREAM_PEER_URI_SAN", None) => of_certificate(|it| it.uris.join(",")),
        ("DOWNSTREAM_PEER_DNS_SAN", None) => of_certificate(|it| it.dns_names.join(",")),
        ("DOWNSTREAM_PEER_SUBJECT", None) => of_certificate(|it| it.subject.clone()),
        ("DOWNSTREAM_PEER_ISSUER", None) => of_certificate(|it| it.issuer.clone()),
        ("DOWNSTREAM_PEER_SERIAL", None) => of_certificate(|it| it.serial.clone()),
        ("DOWNSTREAM_PEER_FINGERPRINT_256", None) => of_certificate(|it| it.fingerprint.clone()),
        ("DOWNSTREAM_PEER_CERT", None) => of_certificate(|it| it.pem.clone()),
        ("DOWNSTREAM_LOCAL_URI_SAN", None) => facts.local_identity.unwrap_or_default().to_owned(),
        ("DOWNSTREAM_LOCAL_PORT", None) => facts.port.to_string(),
        ("DOWNSTREAM_LOCAL_ADDRESS", None) => {
            let address = facts.request.destination_ip.map(|ip| SocketAddr::new(ip.to_canonical(), facts.port));
            address.map(|address| address.to_string()).unwrap_or_default()
        }
        ("HOSTNAME", None) => facts.hostname.to_owned(),
        ("ENVIRONMENT", Some(name)) => (facts.environment)(name).unwrap_or_else(|| "-".to_owned()),
        // The route is chosen after the check.
        ("ROUTE_NAME", _) => return None,
        _ => return operator.value(&facts.request),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operators_describe_the_client_and_the_proxy() {
        let certificate = ClientCertificate { uris: vec!["a:1".into(), "a:2".into()], ..ClientCertificate::default() };
        for (text, expected) in [
            ("%DOWNSTREAM_PEER_URI_SAN% <%DOWNSTREAM_PEER_SUBJECT%>", "a:1,a:2 <>"),
            ("%DOWNSTREAM_LOCAL_URI_SAN% %DOWNSTREAM_LOCAL_ADDRESS%", "spiffe://a/b 10.0.0.1:80"),
            ("%HOSTNAME:3% %ENVIRONMENT(A)% %ENVIRONMENT(B)%", "web %HOSTNAME% -"),
        ] {
            let rendered = with_blank_facts(|request| {
                let facts = CheckFacts {
                    request: FormatFacts { destination_ip: "10.0.0.1".parse().ok(), ..*request },
                    port: 80,
                    certificate: Some(&certificate),
                    local_identity: Some("spiffe://a/b"),
                    hostname: "web-1",
                    environment: |name| (name == "A").then(|| "%HOSTNAME%".to_owned()),
                };
                render_check_header(text, &facts)
            });
            assert_eq!((rendered.as_str(), unsupported_check_operators(text)), (expected, vec![]));
        }
    }

    #[test]
    fn routes_cannot_read_the_environment_and_checks_have_no_route() {
        let text = "%ENVIRONMENT(A)% %ROUTE_NAME% %REQ(a)%";
        assert_eq!(unsupported_check_operators(text), ["%ROUTE_NAME%"]);
        assert_eq!(crate::request::format::unsupported_operators(text), ["%ENVIRONMENT(A)%"]);
    }
}
