//! What the authorizer of a route is asked, and what it may change. It belongs to the route's owner, who need not own the
//! gateway, so it has fewer rights than the authorizer of a CUSTOM policy.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::model::{
    ExternalAuth, ExternalAuthorizer, ExternalAuthorizerBody, ExternalAuthorizerProtocol, ProviderAddress, StringMatch,
    TokenRule,
};

/// The longest wait for a verdict. The filter has no field for it.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

const RESERVED_PREFIXES: [&str; 2] = ["x-isthmus-", "x-envoy-"];
const ABOUT_THE_CLIENT: [&str; 5] =
    ["forwarded", "x-forwarded-client-cert", "x-forwarded-for", "x-forwarded-proto", "x-request-id"];
const ABOUT_THE_TRANSPORT: [&str; 11] = [
    "connection",
    "content-length",
    "expect",
    "host",
    "http2-settings",
    "keep-alive",
    "proxy-connection",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];

/// The settings of a filter's checks. `rule_timeout` is the timeout of the rule's requests.
pub fn route_authorizer(auth: &ExternalAuth, rule_timeout: Option<Duration>) -> ExternalAuthorizer {
    let destination = ProviderAddress::new(auth.backend.host.clone(), auth.backend.port.unwrap_or_default());
    ExternalAuthorizer {
        name: format!("the authorizer {}", destination.authority()),
        destination,
        timeout: rule_timeout.map_or(CHECK_TIMEOUT, |timeout| timeout.min(CHECK_TIMEOUT)),
        fail_open: false,
        status_on_error: 403,
        // With a part of the body, a client could put what is forbidden behind that part.
        body: auth.body_max.map(|max| ExternalAuthorizerBody { max_bytes: max.into(), allow_partial: false }),
        protocol: if auth.grpc { ExternalAuthorizerProtocol::Grpc } else { http_protocol(auth) },
    }
}

fn http_protocol(auth: &ExternalAuth) -> ExternalAuthorizerProtocol {
    let included = auth.request_headers.iter().cloned().chain(["x-forwarded-proto".to_owned()]);
    ExternalAuthorizerProtocol::Http {
        path_prefix: auth.path_prefix.clone(),
        include_request_headers: included.map(StringMatch::Exact).collect(),
        add_request_headers: BTreeMap::new(),
        upstream_headers: match auth.response_headers.as_slice() {
            [] => vec![StringMatch::Prefix(String::new())],
            listed => listed.iter().cloned().map(StringMatch::Exact).collect(),
        },
        downstream_headers_on_deny: Vec::new(),
        downstream_headers_on_allow: Vec::new(),
    }
}

/// Whether no authorizer of a route may set or remove a header. The name is in lower case.
pub fn is_reserved_for_proxies(name: &str) -> bool {
    RESERVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
        || ABOUT_THE_CLIENT.contains(&name)
        || ABOUT_THE_TRANSPORT.contains(&name)
}

/// Whether a route's authorizer may set or remove a header of the request, at a gateway with these token rules.
pub fn may_authorizer_edit(auth: &ExternalAuth, tokens: &[Arc<TokenRule>], name: &str) -> bool {
    let has_claims = |rule: &Arc<TokenRule>| {
        let mut names = rule.claims_to_headers.iter().map(|(header, _)| header).chain(&rule.payload_to_header);
        names.any(|header| header.eq_ignore_ascii_case(name))
    };
    // These describe the body of the authorizer's response, and would make the backend misread the client's body.
    let is_copied_by_accident = !auth.grpc && auth.response_headers.is_empty() && name.starts_with("content-");
    !is_reserved_for_proxies(name) && !is_copied_by_accident && !tokens.iter().any(has_claims)
}
