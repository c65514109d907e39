//! Extracts tokens from requests.

use std::sync::Arc;

use http::header::{AUTHORIZATION, COOKIE};
use http::{HeaderMap, HeaderValue, Request};
use mesh::model::TokenRule;

use crate::http::headers::set_path_and_query;

/// A token, its locations, and the rules that extract it.
pub(super) struct ExtractedToken<'a> {
    pub(super) text: String,
    pub(super) rules: Vec<&'a Arc<TokenRule>>,
    locations: Vec<TokenLocation>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum TokenLocation {
    Header(String),
    Parameter(String),
    Cookie(String),
}

/// The query parameter of rules that name no location.
const PARAMETER: &str = "access_token";

/// Every distinct token that a rule extracts.
pub(super) fn extract_tokens<'a, B>(rules: &'a [Arc<TokenRule>], request: &Request<B>) -> Vec<ExtractedToken<'a>> {
    let mut found: Vec<ExtractedToken<'a>> = Vec::new();
    for rule in rules {
        for (location, text) in tokens_for_rule(rule, request) {
            let known = found.iter().position(|known| known.text == text);
            let known = known.unwrap_or_else(|| {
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

fn tokens_for_rule<B>(rule: &TokenRule, request: &Request<B>) -> Vec<(TokenLocation, String)> {
    let mut found = Vec::new();
    let mut header = |name: &str, prefix: &str| {
        for value in request.headers().get_all(name) {
            let token = after_prefix(&String::from_utf8_lossy(value.as_bytes()), prefix);
            found.extend(token.map(|token| (TokenLocation::Header(name.to_owned()), token)));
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
    for name in parameters {
        let value = pairs(query, '&').find(|(key, _)| *key == name).map(|(_, value)| value);
        found.extend(
            value.filter(|value| !value.is_empty()).map(|value| (TokenLocation::Parameter(name.into()), value.into())),
        );
    }
    for name in &rule.from_cookies {
        let value = cookies(request.headers()).into_iter().find(|(key, _)| key == name).map(|(_, value)| value);
        found.extend(value.filter(|value| !value.is_empty()).map(|value| (TokenLocation::Cookie(name.clone()), value)));
    }
    found
}

/// All the text after the prefix: the application must not find more in the value than was verified.
/// A value without the prefix holds no token.
fn after_prefix(value: &str, prefix: &str) -> Option<String> {
    let begins = value.get(..prefix.len()).is_some_and(|head| head.eq_ignore_ascii_case(prefix));
    let token = value.get(prefix.len()..).filter(|_| begins)?.trim();
    (!token.is_empty()).then(|| token.to_owned())
}

fn pairs(text: &str, separator: char) -> impl Iterator<Item = (&str, &str)> {
    text.split(separator).map(|pair| pair.trim().split_once('=').unwrap_or((pair.trim(), "")))
}

fn cookies(headers: &HeaderMap) -> Vec<(String, String)> {
    let values = headers.get_all(COOKIE).iter().filter_map(|value| value.to_str().ok());
    let owned = |(key, value): (&str, &str)| (key.to_owned(), value.trim_matches('"').to_owned());
    values.flat_map(|value| pairs(value, ';')).map(owned).collect()
}

/// Removes a token from the request.
pub(super) fn strip<B>(token: &ExtractedToken<'_>, request: &mut Request<B>) {
    for location in &token.locations {
        match location {
            TokenLocation::Header(name) => {
                request.headers_mut().remove(name.as_str());
            }
            TokenLocation::Parameter(name) => strip_parameter(name, request),
            TokenLocation::Cookie(name) => strip_cookie(name, request.headers_mut()),
        }
    }
}

fn strip_parameter<B>(name: &str, request: &mut Request<B>) {
    let Some(query) = request.uri().query() else { return };
    let kept: Vec<&str> = query.split('&').filter(|pair| pair.split('=').next() != Some(name)).collect();
    let path = request.uri().path();
    let target = if kept.is_empty() { path.to_owned() } else { format!("{path}?{}", kept.join("&")) };
    set_path_and_query(request, &target);
}

fn strip_cookie(name: &str, headers: &mut HeaderMap) {
    let values = headers.get_all(COOKIE).iter().map(HeaderValue::as_bytes);
    let crumbs = values.flat_map(|value| value.split(|byte| *byte == b';')).map(<[u8]>::trim_ascii);
    let is_named = |crumb: &[u8]| crumb.split(|byte| *byte == b'=').next() == Some(name.as_bytes());
    let kept = crumbs.filter(|crumb| !is_named(crumb)).collect::<Vec<_>>().join(&b"; "[..]);
    headers.remove(COOKIE);
    if let Some(value) = HeaderValue::from_bytes(&kept).ok().filter(|_| !kept.is_empty()) {
        headers.insert(COOKIE, value);
    }
}
