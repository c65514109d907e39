//! `cors()`: cross-origin rules, as Envoy's filter applies them.

use std::collections::BTreeSet;

use http::header::{
    ACCESS_CONTROL_ALLOW_CREDENTIALS, ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS,
    ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_HEADERS,
    ACCESS_CONTROL_REQUEST_METHOD, ORIGIN, SET_COOKIE,
};
use http::{HeaderMap, HeaderName, HeaderValue};

use crate::model::{CorsPolicy, StringMatch};
use crate::request::HttpRequest;
use crate::request::http::header_values::{add_vary, list_contains, list_elements};

/// What cross-origin rules do with a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CorsDecision {
    /// A preflight that is answered here, with status 200, these headers and no body.
    Preflight(HeaderMap),
    /// The response gets these headers, in place of those of the same names.
    Headers(HeaderMap),
    /// The rules do not apply to the request.
    Nothing,
}

/// Applies the rules. A request without `Origin` is never changed; of one from another origin only preflights are
/// answered, and only if [`CorsPolicy::answer_unmatched_preflights`] is set.
pub fn cors(policy: &CorsPolicy, request: &HttpRequest<'_>) -> CorsDecision {
    let Some(origin) = request.headers.get(ORIGIN).filter(|origin| !origin.is_empty()) else {
        return CorsDecision::Nothing;
    };
    let asks = request.headers.get(ACCESS_CONTROL_REQUEST_METHOD).is_some_and(|method| !method.is_empty());
    let preflight = request.method == "OPTIONS" && asks;
    match (is_allowed(policy, origin), preflight) {
        (true, true) => CorsDecision::Preflight(preflight_headers(policy, origin, request.headers)),
        (true, false) => CorsDecision::Headers(actual_headers(policy, origin)),
        (false, true) if policy.answer_unmatched_preflights => CorsDecision::Preflight(HeaderMap::new()),
        (false, _) => CorsDecision::Nothing,
    }
}

/// Adds the headers of a [`CorsDecision`] to a response. Call it for every response of a rule with a policy: a cache must
/// not give an allowed origin the response to a request without `Origin`.
pub fn apply_cors(decided: &HeaderMap, response: &mut HeaderMap) {
    for (name, value) in decided {
        response.insert(name, value.clone());
    }
    // With credentials, browsers take `*` for the name of a header.
    if decided.contains_key(ACCESS_CONTROL_ALLOW_CREDENTIALS)
        && list_contains(decided, ACCESS_CONTROL_EXPOSE_HEADERS, "*")
    {
        expose_by_name(response);
    }
    add_vary(response, "Origin");
}

/// Replaces the wildcard among the exposed headers with the names that the response has.
fn expose_by_name(response: &mut HeaderMap) {
    let is_hidden = |name: &HeaderName| {
        name == SET_COOKIE || ["access-control-", "x-isthmus-"].iter().any(|prefix| name.as_str().starts_with(prefix))
    };
    let present = response.keys().filter(|name| !is_hidden(name)).map(ToString::to_string);
    let listed = list_elements(response, ACCESS_CONTROL_EXPOSE_HEADERS)
        .map(|name| String::from_utf8_lossy(name).to_ascii_lowercase());
    let names: BTreeSet<String> = present.chain(listed).filter(|name| name != "*").collect();
    response.remove(ACCESS_CONTROL_EXPOSE_HEADERS);
    list(response, ACCESS_CONTROL_EXPOSE_HEADERS, &Vec::from_iter(names));
}

/// A matcher that accepts `*` accepts every origin. Browsers send origins in ASCII.
fn is_allowed(policy: &CorsPolicy, origin: &HeaderValue) -> bool {
    let text = String::from_utf8_lossy(origin.as_bytes());
    let allows = |matcher: &StringMatch| matcher.matches("*") || matcher.matches(&text);
    text.is_ascii() && policy.allow_origins.iter().any(allows)
}

fn preflight_headers(policy: &CorsPolicy, origin: &HeaderValue, request: &HeaderMap) -> HeaderMap {
    let mut headers = actual_headers(policy, origin);
    for (name, allowed, asked) in [
        (ACCESS_CONTROL_ALLOW_METHODS, &policy.allow_methods, ACCESS_CONTROL_REQUEST_METHOD),
        (ACCESS_CONTROL_ALLOW_HEADERS, &policy.allow_headers, ACCESS_CONTROL_REQUEST_HEADERS),
    ] {
        // For browsers, a `*` covers neither `Authorization` nor a request with credentials.
        if *allowed == ["*"] {
            headers.extend(request.get(asked).map(|asked| (name, asked.clone())));
        } else {
            list(&mut headers, name, allowed);
        }
    }
    if let Some(max_age) = policy.max_age {
        headers.insert(ACCESS_CONTROL_MAX_AGE, HeaderValue::from(max_age.as_secs()));
    }
    headers
}

/// The origin is repeated, never `*`: credentials are not sent to a wildcard.
fn actual_headers(policy: &CorsPolicy, origin: &HeaderValue) -> HeaderMap {
    let mut headers = HeaderMap::new();
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
    if policy.allow_credentials == Some(true) {
        headers.insert(ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
    }
    list(&mut headers, ACCESS_CONTROL_EXPOSE_HEADERS, &policy.expose_headers);
    headers
}

fn list(headers: &mut HeaderMap, name: HeaderName, items: &[String]) {
    if items.is_empty() {
        return;
    }
    if let Ok(value) = HeaderValue::from_str(&items.join(",")) {
        headers.insert(name, value);
    }
}
