//! The headers that report rate limits to clients.
//!
//! Fields are those of draft-ietf-httpapi-ratelimit-headers (`RateLimit`, `RateLimit-Policy`) and the older
//! `x-ratelimit-*`, which Envoy writes.

use std::time::Duration;

use http::HeaderMap;
use http::header::{HeaderName, RETRY_AFTER};
use mesh::model::{Origin, RateLimit};
use mesh::request::ApplicableRateLimit;
use rate_limit::BucketStatus;

use super::responses::insert_sanitized;

const RATELIMIT: HeaderName = HeaderName::from_static("ratelimit");
const POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");
const LIMIT: HeaderName = HeaderName::from_static("x-ratelimit-limit");
const REMAINING: HeaderName = HeaderName::from_static("x-ratelimit-remaining");
const RESET: HeaderName = HeaderName::from_static("x-ratelimit-reset");

struct LimitStatus<'a> {
    limit: &'a RateLimit,
    allowance: BucketStatus,
}

/// The headers for a request, admitted or not.
pub(super) fn headers(limits: &[ApplicableRateLimit], statuses: &[BucketStatus]) -> HeaderMap {
    let pairs = limits.iter().zip(statuses);
    let statuses: Vec<_> =
        pairs.map(|(applied, &allowance)| LimitStatus { limit: &applied.limit, allowance }).collect();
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
    if !closest.allowance.allowed {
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

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use mesh::model::ObjectRef;
    use rate_limit::RateLimiter;

    use super::*;

    fn limit(name: &str, requests: u32) -> ApplicableRateLimit {
        let object = ObjectRef { kind: "RateLimitPolicy".into(), namespace: "default".into(), name: name.into() };
        let origin = Origin { object: Arc::new(object), path: "spec.limits[0]".into(), name: None };
        let per = Duration::from_secs(60);
        let limit =
            RateLimit { origin, matches: vec![], descriptors: vec![], requests, per, burst: requests, shared: None };
        ApplicableRateLimit { limit: Arc::new(limit), key: "k".into() }
    }

    async fn take(limiter: &RateLimiter, limits: &[ApplicableRateLimit]) -> HeaderMap {
        headers(limits, &limiter.take(limits).await.statuses)
    }

    #[tokio::test(start_paused = true)]
    async fn headers_report_remaining_requests_and_retry_after() {
        let limiter = RateLimiter::default();
        let limits = [limit("one", 2)];
        let first = take(&limiter, &limits).await;
        assert_eq!(first["ratelimit"], r#""one";r=1;t=30"#);
        assert_eq!(first["ratelimit-policy"], r#""one";q=2;w=60"#);
        assert_eq!(first["x-ratelimit-remaining"], "1");
        assert!(!take(&limiter, &limits).await.contains_key(RETRY_AFTER));
        let third = take(&limiter, &limits).await;
        assert_eq!([&third[RETRY_AFTER], &third["x-ratelimit-limit"]], ["30", "2"]);
        tokio::time::advance(Duration::from_secs(30)).await;
        assert!(!take(&limiter, &limits).await.contains_key(RETRY_AFTER));
    }

    #[tokio::test(start_paused = true)]
    async fn a_refused_request_takes_no_token_of_other_limits() {
        let limiter = RateLimiter::default();
        let limits = [limit("wide", 10), limit("narrow", 1)];
        for number in 0..4 {
            let headers = take(&limiter, &limits).await;
            assert_eq!(headers.contains_key(RETRY_AFTER), number > 0);
            assert_eq!(headers["ratelimit"], r#""wide";r=9;t=6, "narrow";r=0;t=60"#);
        }
    }
}
