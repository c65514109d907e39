//! Which limits apply to a request, and with which keys. The crate `rate-limit` has their buckets.

use std::sync::Arc;

use crate::model::{BodyLimit, Descriptor, HttpMatch, InboundPolicy, RateLimit, RouteLimits, StringMatch};
use crate::request::{AccessRequest, HttpRequest, query_parameter};

/// A limit that applies to a request.
#[derive(Debug, Clone, PartialEq)]
pub struct ApplicableRateLimit {
    /// The limit that applies.
    pub limit: Arc<RateLimit>,
    /// Requests of the same key share a bucket.
    pub key: String,
}

/// The limits that apply to a request, in their order. Opaque connections have none.
///
/// Applications read either the first or the last value of a repeated header or parameter. If they differ, the limit applies
/// with both keys, so that an additional value does not give a client a full bucket.
pub fn applicable_rate_limits<'a>(
    limits: &'a [Arc<RateLimit>],
    request: &AccessRequest<'_>,
) -> Vec<ApplicableRateLimit> {
    let Some(http) = request.http else { return Vec::new() };
    let about = |limit: &&Arc<RateLimit>| {
        limit.matches.is_empty() || limit.matches.iter().any(|condition| is_met(condition, http, request.port))
    };
    let applied = |limit: &'a Arc<RateLimit>| {
        let values: Vec<_> = limit.descriptors.iter().map(|descriptor| values(descriptor, http, request)).collect();
        let of_first = key(values.iter().map(|all| all.first()));
        let differs = values.iter().any(|all| all.first() != all.last());
        let of_last = differs.then(|| key(values.iter().map(|all| all.last())));
        std::iter::once(of_first).chain(of_last).map(move |key| ApplicableRateLimit { limit: Arc::clone(limit), key })
    };
    limits.iter().filter(about).flat_map(applied).collect()
}

/// Adds the limits of a request's route to those of its gateway. A policy that targets both counts the request once.
pub fn with_route_limits(
    of_gateway: &[ApplicableRateLimit],
    route: Option<&RouteLimits>,
    request: &AccessRequest<'_>,
) -> Vec<ApplicableRateLimit> {
    let of_route = route.into_iter().flat_map(|route| applicable_rate_limits(&route.rates, request));
    let is_new = |applied: &ApplicableRateLimit| of_gateway.iter().all(|it| it.limit.origin != applied.limit.origin);
    of_gateway.iter().cloned().chain(of_route.filter(is_new)).collect()
}

/// The size limit of a request's body: of several the smallest, of equal ones the first.
pub fn body_limit(policy: &InboundPolicy) -> Option<&BodyLimit> {
    policy.body_limits.iter().map(Arc::as_ref).min_by_key(|limit| limit.max_bytes)
}

fn key<'a>(values: impl Iterator<Item = Option<&'a String>>) -> String {
    let values = values.map(|value| value.map_or("", String::as_str));
    // The lengths keep the values apart, whatever they contain.
    values.map(|value| format!("{}:{value}", value.len())).collect::<Vec<_>>().join("\u{1f}")
}

fn values(descriptor: &Descriptor, http: &HttpRequest<'_>, request: &AccessRequest<'_>) -> Vec<String> {
    let found = match descriptor {
        Descriptor::Path => Some(http.path().to_owned()),
        Descriptor::Method => Some(http.method.to_owned()),
        Descriptor::Host => Some(http.host().into_owned()),
        Descriptor::Header(name) => return header_values(http, name),
        Descriptor::QueryParameter(name) => {
            let decoded: Vec<_> = parameters(http, name).collect();
            if !decoded.is_empty() {
                return decoded;
            }
            // The policy may have the name in its encoded form.
            raw_parameter(http, name).map(str::to_owned)
        }
        Descriptor::Identity => request.peer.map(ToString::to_string),
        Descriptor::Claim(path) => {
            let path: Vec<&str> = path.split('.').collect();
            request.claims.map(|claims| claims.texts(&path).join(","))
        }
        Descriptor::RemoteIp => {
            let connection = request.connection;
            connection.remote_ip.or(connection.source_ip).map(|ip| ip.to_canonical().to_string())
        }
    };
    Vec::from_iter(found)
}

/// An HTTP/2 request has its host in no header.
fn header_values(http: &HttpRequest<'_>, name: &str) -> Vec<String> {
    if name.eq_ignore_ascii_case("host") {
        vec![http.authority.to_owned()]
    } else {
        http.header_fields(name).map(String::from).collect()
    }
}

/// All values of a parameter, decoded as the application decodes them.
fn parameters(http: &HttpRequest<'_>, name: &str) -> impl Iterator<Item = String> {
    http.query().unwrap_or_default().split('&').filter_map(move |pair| query_parameter(pair, name))
}

/// The first value of a parameter as it is written, which is how routes compare it.
fn raw_parameter<'a>(http: &HttpRequest<'a>, name: &str) -> Option<&'a str> {
    let pairs = http.query()?.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    pairs.into_iter().find(|(key, _)| *key == name).map(|(_, value)| value)
}

/// Whether a request meets a condition on arrival; its source is a matter of descriptors and of routes.
fn is_met(condition: &HttpMatch, http: &HttpRequest<'_>, port: u16) -> bool {
    let text = |wanted: &Option<StringMatch>, text: &str| wanted.as_ref().is_none_or(|wanted| wanted.matches(text));
    let there = |wanted: &StringMatch, value: Option<&str>| match wanted {
        StringMatch::Present => value.is_some(),
        wanted => value.is_some_and(|value| wanted.matches(value)),
    };
    let has_header = |name: &str, wanted| {
        there(wanted, http.header(name).as_deref())
            || header_values(http, name).iter().any(|value| there(wanted, Some(value)))
    };
    let has_parameter = |name: &str, wanted| {
        there(wanted, raw_parameter(http, name)) || parameters(http, name).any(|value| there(wanted, Some(&value)))
    };
    let path = condition.uri.as_ref().is_none_or(|wanted| {
        if condition.ignore_uri_case { wanted.matches_ignoring_case(http.path()) } else { wanted.matches(http.path()) }
    });
    path && condition.port.is_none_or(|wanted| wanted == port)
        && text(&condition.method, http.method)
        && text(&condition.scheme, http.scheme)
        && text(&condition.authority, http.authority)
        && condition.headers.iter().all(|(name, wanted)| has_header(name, wanted))
        && !condition.without_headers.iter().any(|(name, unwanted)| there(unwanted, http.header(name).as_deref()))
        && condition.query_params.iter().all(|(name, wanted)| has_parameter(name, wanted))
}

#[cfg(test)]
mod tests;
