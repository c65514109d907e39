//! Values of the headers that are added to the check of an HTTP authorizer (`includeAdditionalHeadersInCheck`).
//!
//! They have the operators of [`crate::request::http::format`], and others about the proxy itself. Only
//! MeshConfig defines authorizers, so they may read the proxy's environment, which the routes of a namespace may not.

use crate::model::Operator;
use crate::request::http::format::{FormatFacts, operators_without_value, render_with, with_blank_facts};

/// The values of operators in a check.
#[derive(Debug, Clone, Copy)]
pub struct CheckFacts<'a> {
    /// The request and its connection.
    pub request: FormatFacts<'a>,
    /// The proxy's own identity, if the client connected with mesh mTLS.
    pub local_identity: Option<&'a str>,
    /// The name of the pod or machine.
    pub hostname: &'a str,
    /// Reads an environment variable of the proxy.
    pub environment: fn(&str) -> Option<String>,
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
    CheckFacts { request: *request, local_identity: None, hostname: "", environment }
}

fn value(operator: &Operator<'_>, facts: &CheckFacts<'_>) -> Option<String> {
    Some(match (operator.name, operator.argument) {
        ("DOWNSTREAM_LOCAL_URI_SAN", None) => facts.local_identity.unwrap_or_default().to_owned(),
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
    use crate::request::ClientCertificate;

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
                    request: FormatFacts {
                        destination_ip: "10.0.0.1".parse().ok(),
                        port: Some(80),
                        certificate: Some(&certificate),
                        ..*request
                    },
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
        assert_eq!(crate::request::http::format::unsupported_operators(text), ["%ENVIRONMENT(A)%"]);
    }
}
