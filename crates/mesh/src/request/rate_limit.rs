//! Rate limits: which of them apply to a request, and what is left in their buckets.
//!
//! [`applicable_rate_limits`] returns the limits that apply and their keys; [`TokenBuckets`] holds one token bucket per
//! key, up to a fixed number. Time is an argument.

mod bucket;

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use crate::model::{BodyLimit, Descriptor, HttpMatch, InboundPolicy, RateLimit, StringMatch};
use crate::request::{AccessRequest, HttpRequest, query_parameter};

pub use bucket::{RateLimitStatus, TokenBucket, TokenBuckets};

/// A limit that applies to a request.
#[derive(Debug, Clone, PartialEq)]
pub struct ApplicableRateLimit<'a> {
    /// The limit that applies.
    pub limit: &'a Arc<RateLimit>,
    /// Requests of the same key share a bucket.
    pub key: String,
}

/// The limits that apply to a request, in the policy's order. Opaque connections have none.
///
/// Applications read either the first or the last value of a repeated header or parameter. If they differ, the limit applies
/// with both keys, so that an additional value does not give a client a full bucket.
pub fn applicable_rate_limits<'a>(
    policy: &'a InboundPolicy,
    request: &AccessRequest<'_>,
) -> Vec<ApplicableRateLimit<'a>> {
    let Some(http) = request.http else { return Vec::new() };
    let about = |limit: &&Arc<RateLimit>| {
        limit.matches.is_empty() || limit.matches.iter().any(|condition| is_met(condition, http, request.port))
    };
    let applied = |limit: &'a Arc<RateLimit>| {
        let values: Vec<_> = limit.descriptors.iter().map(|descriptor| values(descriptor, http, request)).collect();
        let of_first = key(values.iter().map(|all| all.first()));
        let differs = values.iter().any(|all| all.first() != all.last());
        let of_last = differs.then(|| key(values.iter().map(|all| all.last())));
        std::iter::once(of_first).chain(of_last).map(move |key| ApplicableRateLimit { limit, key })
    };
    policy.rate_limits.iter().filter(about).flat_map(applied).collect()
}

/// The size limit of a request's body: of several the smallest, of equal ones the first.
pub fn body_limit(policy: &InboundPolicy) -> Option<&BodyLimit> {
    policy.body_limits.iter().map(Arc::as_ref).min_by_key(|limit| limit.max_bytes)
}

/// Longer keys are replaced by a digest: what a client sends must not fill the memory.
const KEY_MAX: usize = 128;

fn key<'a>(values: impl Iterator<Item = Option<&'a String>>) -> String {
    let values = values.map(|value| value.map_or("", String::as_str));
    // The lengths keep the values apart, whatever they contain.
    let key = values.map(|value| format!("{}:{value}", value.len())).collect::<Vec<_>>().join("\u{1f}");
    if key.len() > KEY_MAX { digest(&key) } else { key }
}

fn digest(key: &str) -> String {
    let half = |seed: u8| {
        let mut hasher = DefaultHasher::new();
        (seed, key).hash(&mut hasher);
        hasher.finish()
    };
    format!("#{:016x}{:016x}", half(0), half(1))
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
