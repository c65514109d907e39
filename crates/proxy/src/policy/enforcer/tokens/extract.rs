//! Extracts tokens from requests.

use std::collections::BTreeMap;
use std::sync::Arc;

use http::header::AUTHORIZATION;
use http::{HeaderMap, Request};
use mesh::model::TokenRule;
use mesh::request::{cookie_values, query_parameter, query_parameter_name};

use crate::http::headers::set_path_and_query;

/// A token, its locations, and the rules that extract it.
pub(super) struct ExtractedToken<'a> {
    pub(super) text: Arc<str>,
    pub(super) rules: Vec<&'a Arc<TokenRule>>,
    locations: Vec<TokenLocation>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum TokenLocation {
    Header(String),
    Parameter(String),
    Cookie,
}

/// The query parameter of rules that name no location.
const PARAMETER: &str = "access_token";

/// Every distinct token that a rule extracts.
pub(super) fn extract_tokens<'a, B>(rules: &'a [Arc<TokenRule>], request: &Request<B>) -> Vec<ExtractedToken<'a>> {
    let mut found: Vec<ExtractedToken<'a>> = Vec::new();
    let mut positions = BTreeMap::new();
    for rule in rules {
        for (location, text) in tokens_for_rule(rule, request) {
            let known = *positions.entry(text.clone()).or_insert_with(|| {
                found.push(ExtractedToken { text, rules: Vec::new(), locations: Vec::new() });
                found.len() - 1
            });
            let entry = &mut found[known];
            if !entry.rules.iter().any(|known| Arc::ptr_eq(known, rule)) {
                entry.rules.push(rule);
            }
            if !entry.locations.contains(&location) {
                entry.locations.push(location);
            }
        }
    }
    found
}

fn tokens_for_rule<B>(rule: &TokenRule, request: &Request<B>) -> Vec<(TokenLocation, Arc<str>)> {
    let mut found = Vec::new();
    let mut header = |name: &str, prefix: &str| {
        for value in request.headers().get_all(name) {
            let value = String::from_utf8_lossy(value.as_bytes());
            found.extend(
                after_prefix(&value, prefix).map(|token| (TokenLocation::Header(name.to_owned()), token.into())),
            );
        }
    };
    let default = rule.from_headers.is_empty() && rule.from_params.is_empty() && rule.from_cookies.is_empty();
    if default {
        header(AUTHORIZATION.as_str(), "Bearer ");
    }
    for wanted in &rule.from_headers {
        header(&wanted.name, &wanted.prefix);
    }
    let query = request.uri().query().unwrap_or_default();
    let parameters = rule.from_params.iter().map(String::as_str).chain(default.then_some(PARAMETER));
    // Applications differ in which of several parameters or cookies of one name they read, so all of them are tokens.
    for name in parameters {
        let values = query.split('&').filter_map(|pair| query_parameter(pair, name)).filter(|value| !value.is_empty());
        found.extend(values.map(|value| (TokenLocation::Parameter(name.into()), value.into())));
    }
    for name in &rule.from_cookies {
        let values = cookies(request.headers(), name).filter(|value| !value.is_empty());
        found.extend(values.map(|value| (TokenLocation::Cookie, value.into())));
    }
    found
}

/// All the text after the prefix: the application must not find more in the value than was verified.
/// A value without the prefix holds no token.
fn after_prefix<'a>(value: &'a str, prefix: &str) -> Option<&'a str> {
    // Applications that split at any white space also find a token after `Bearer` and a tab.
    let folded = |text: &str| text.to_ascii_lowercase().replace('\t', " ");
    let prefix = folded(prefix);

    // Only the start is folded at first, because tokens are long.
    let token = match value.split_at_checked(prefix.len()) {
        Some((start, rest)) if folded(start) == prefix => rest.trim(),
        // An application may find a token after other text, or another one in that text. The whole value is no valid token.
        _ if folded(value).contains(&prefix) => value,
        _ => return None,
    };
    Some(token).filter(|token| !token.is_empty())
}

/// The cookies of this name. Other cookies may have any bytes.
fn cookies<'a>(headers: &'a HeaderMap, name: &'a str) -> impl Iterator<Item = String> {
    cookie_values(headers, name).map(|value| String::from_utf8_lossy(value).trim_matches('"').to_owned())
}

/// Removes a token from the request. A cookie stays, as in Envoy: it is often the application's session as well.
pub(super) fn strip<B>(token: &ExtractedToken<'_>, request: &mut Request<B>) {
    for location in &token.locations {
        match location {
            TokenLocation::Header(name) => {
                request.headers_mut().remove(name.as_str());
            }
            TokenLocation::Parameter(name) => strip_parameter(name, request),
            TokenLocation::Cookie => {}
        }
    }
}

fn strip_parameter<B>(name: &str, request: &mut Request<B>) {
    let Some(query) = request.uri().query() else { return };
    let kept: Vec<&str> = query.split('&').filter(|pair| query_parameter_name(pair) != name).collect();
    let path = request.uri().path();
    let target = if kept.is_empty() { path.to_owned() } else { format!("{path}?{}", kept.join("&")) };
    set_path_and_query(request, &target);
}
