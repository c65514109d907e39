//! The buckets of rate limits, and the headers that report them to clients.
//!
//! Fields are those of draft-ietf-httpapi-ratelimit-headers (`RateLimit`, `RateLimit-Policy`) and the older
//! `x-ratelimit-*`, which Envoy writes.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use http::header::{HeaderName, RETRY_AFTER};
use http::{HeaderMap, Response, StatusCode};
use mesh::model::{Origin, RateLimit};
use mesh::request::{ApplicableRateLimit, RateLimitStatus, TokenBuckets};
use tokio::time::Instant;

use super::responses::{insert_sanitized, refusal_response};
use crate::http::body::Body;

const RATELIMIT: HeaderName = HeaderName::from_static("ratelimit");
const POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");
const LIMIT: HeaderName = HeaderName::from_static("x-ratelimit-limit");
const REMAINING: HeaderName = HeaderName::from_static("x-ratelimit-remaining");
const RESET: HeaderName = HeaderName::from_static("x-ratelimit-reset");

/// Buckets of one limit.
const BUCKETS_MAX: usize = 10_000;
/// The maximum number of limits whose buckets are kept; the least recently used limit is evicted.
const LIMITS_MAX: usize = 256;

/// All buckets of a process.
#[derive(Default)]
pub(super) struct RateLimiter(Mutex<BTreeMap<Origin, Entry>>);

struct Entry {
    buckets: TokenBuckets,
    used: Instant,
}

/// The decision of the limits on one request.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct RateLimitDecision {
    /// The limit that is exceeded.
    pub(super) exceeded: Option<Origin>,
    /// The headers for the client, allowed or not.
    pub(super) headers: HeaderMap,
}

impl RateLimiter {
    /// Takes a token of every limit, or of none if one is exceeded.
    pub(super) fn take(&self, applied: &[ApplicableRateLimit<'_>]) -> RateLimitDecision {
        let now = Instant::now();
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut take = |applied: &ApplicableRateLimit<'_>, take: bool| {
            let entry = entry(&mut all, &applied.limit.origin, now);
            let bucket = entry.buckets.bucket(&applied.key, applied.limit, now.into_std());
            if take { bucket.take(applied.limit, now.into_std()) } else { bucket.peek(applied.limit, now.into_std()) }
        };
        let found: Vec<RateLimitStatus> = applied.iter().map(|applied| take(applied, false)).collect();
        let passes = found.iter().all(|allowance| allowance.allowed);
        let allowances: Vec<RateLimitStatus> =
            if passes { applied.iter().map(|applied| take(applied, true)).collect() } else { found };
        let statuses: Vec<LimitStatus<'_>> = applied
            .iter()
            .zip(allowances)
            .map(|(applied, allowance)| LimitStatus { limit: applied.limit, allowance })
            .collect();
        let exceeded =
            statuses.iter().find(|status| !status.allowance.allowed).map(|status| status.limit.origin.clone());
        RateLimitDecision { exceeded: exceeded.filter(|_| !passes), headers: headers(&statuses, passes) }
    }
}

fn entry<'a>(all: &'a mut BTreeMap<Origin, Entry>, origin: &Origin, now: Instant) -> &'a mut Entry {
    if all.len() >= LIMITS_MAX && !all.contains_key(origin) {
        let oldest = all.iter().min_by_key(|(_, entry)| entry.used).map(|(origin, _)| origin.clone());
        oldest.map(|origin| all.remove(&origin));
    }
    let fresh = || Entry { buckets: TokenBuckets::new(BUCKETS_MAX), used: now };
    let entry = all.entry(origin.clone()).or_insert_with(fresh);
    entry.used = now;
    entry
}

struct LimitStatus<'a> {
    limit: &'a RateLimit,
    allowance: RateLimitStatus,
}

fn headers(statuses: &[LimitStatus<'_>], passes: bool) -> HeaderMap {
    let mut headers = HeaderMap::new();
    // The older fields hold only one limit: the one that is nearest to its end.
    let Some(closest) = statuses.iter().min_by_key(|status| (status.allowance.allowed, status.allowance.remaining))
    else {
        return headers;
    };
    let list = |item: &dyn Fn(&LimitStatus<'_>) -> String| statuses.iter().map(item).collect::<Vec<_>>().join(", ");
    let policies = list(&|status| {
        let window = seconds(status.limit.per).max(1);
        format!("{};q={};w={window}", name(&status.limit.origin), status.limit.requests)
    });
    let states = list(&|status| {
        let reset = seconds(status.allowance.reset);
        format!("{};r={};t={reset}", name(&status.limit.origin), status.allowance.remaining)
    });
    insert_sanitized(&mut headers, POLICY, &policies);
    insert_sanitized(&mut headers, RATELIMIT, &states);
    insert_sanitized(&mut headers, LIMIT, &closest.limit.requests.to_string());
    insert_sanitized(&mut headers, REMAINING, &closest.allowance.remaining.to_string());
    insert_sanitized(&mut headers, RESET, &seconds(closest.allowance.reset).to_string());
    if !passes {
        let wait = statuses.iter().map(|status| status.allowance.retry_after).max().unwrap_or_default();
        insert_sanitized(&mut headers, RETRY_AFTER, &seconds(wait).max(1).to_string());
    }
    headers
}

/// A structured-field string (RFC 9651 §3.3.3): the limit's own name, else its object's.
fn name(origin: &Origin) -> String {
    let name = origin.name.as_deref().unwrap_or(&origin.object.name);
    let plain = name.chars().filter(|c| (c.is_ascii_graphic() || *c == ' ') && !matches!(c, '"' | '\\'));
    format!("\"{}\"", plain.collect::<String>())
}

/// Whole seconds, rounded up; a limit that never refills gives a day.
fn seconds(duration: Duration) -> u64 {
    const DAY: Duration = Duration::from_secs(86_400);
    let duration = duration.min(DAY);
    duration.as_secs() + u64::from(duration.subsec_nanos() > 0)
}

/// The response to a request beyond a limit, with Envoy's text.
pub(super) fn too_many_requests(limited: &RateLimitDecision, grpc: bool) -> Response<Body> {
    let mut response = refusal_response(StatusCode::TOO_MANY_REQUESTS, "local_rate_limited", grpc);
    response.headers_mut().extend(limited.headers.clone());
    response
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use mesh::model::ObjectRef;

    use super::*;

    fn limit(name: &str, requests: u32, burst: u32) -> Arc<RateLimit> {
        let object = ObjectRef { kind: "RateLimitPolicy".into(), namespace: "default".into(), name: name.into() };
        let origin = Origin { object: Arc::new(object), path: "spec.limits[0]".into(), name: None };
        let per = Duration::from_secs(60);
        Arc::new(RateLimit { origin, matches: Vec::new(), descriptors: Vec::new(), requests, per, burst })
    }

    fn applied<'a>(limits: &[&'a Arc<RateLimit>]) -> Vec<ApplicableRateLimit<'a>> {
        limits.iter().map(|limit| ApplicableRateLimit { limit, key: "k".into() }).collect()
    }

    fn header_text(limited: &RateLimitDecision, name: &str) -> String {
        limited.headers.get(name).map(|value| str::from_utf8(value.as_bytes()).unwrap().to_owned()).unwrap_or_default()
    }

    #[tokio::test(start_paused = true)]
    async fn headers_report_remaining_requests_and_retry_after() {
        let (limiter, one) = (RateLimiter::default(), limit("one", 2, 2));
        let first = limiter.take(&applied(&[&one]));
        assert_eq!(first.exceeded, None);
        assert_eq!(header_text(&first, "ratelimit"), "\"one\";r=1;t=30");
        assert_eq!(header_text(&first, "ratelimit-policy"), "\"one\";q=2;w=60");
        assert_eq!(header_text(&first, "x-ratelimit-remaining"), "1");
        assert_eq!(header_text(&first, "retry-after"), "");
        limiter.take(&applied(&[&one]));
        let third = limiter.take(&applied(&[&one]));
        assert_eq!(third.exceeded, Some(one.origin.clone()));
        assert_eq!(
            (header_text(&third, "retry-after"), header_text(&third, "x-ratelimit-limit")),
            ("30".into(), "2".into())
        );
        tokio::time::advance(Duration::from_secs(30)).await;
        assert_eq!(limiter.take(&applied(&[&one])).exceeded, None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_refused_request_takes_no_token_of_other_limits() {
        let (limiter, wide, narrow) = (RateLimiter::default(), limit("wide", 10, 10), limit("narrow", 1, 1));
        assert_eq!(limiter.take(&applied(&[&wide, &narrow])).exceeded, None);
        for _ in 0..3 {
            let refused = limiter.take(&applied(&[&wide, &narrow]));
            assert_eq!(refused.exceeded, Some(narrow.origin.clone()));
            assert_eq!(header_text(&refused, "ratelimit"), "\"wide\";r=9;t=6, \"narrow\";r=0;t=60");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn the_number_of_limits_is_bounded() {
        let limiter = RateLimiter::default();
        for n in 0..2 * LIMITS_MAX {
            limiter.take(&applied(&[&limit(&n.to_string(), 1, 1)]));
        }
        assert_eq!(limiter.0.lock().unwrap().len(), LIMITS_MAX);
    }
}
