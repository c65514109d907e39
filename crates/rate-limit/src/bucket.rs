//! One token bucket.

use std::time::{Duration, Instant};

use mesh::model::RateLimit;

use crate::table::Expiring;

/// Stands for "never" in times that are added to an `Instant`.
const YEAR: Duration = Duration::from_secs(365 * 86_400);

/// How large a bucket is and how fast it fills.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rate {
    /// Tokens that are added in [`Self::per`].
    pub requests: u32,
    /// The time window.
    pub per: Duration,
    /// The bucket's size.
    pub burst: u32,
}

/// Tokens that are refilled over time; one request takes one.
#[derive(Debug, Clone, Copy)]
pub(crate) struct TokenBucket {
    pub(crate) rate: Rate,
    tokens: f64,
    at: Instant,
}

/// What a client is told about a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BucketStatus {
    /// Whether this bucket permits the request.
    pub allowed: bool,
    /// Whole tokens that are left.
    pub remaining: u32,
    /// Time until the bucket is full again.
    pub reset: Duration,
    /// Time until there is a token; zero if there is one.
    pub retry_after: Duration,
}

impl From<&RateLimit> for Rate {
    fn from(limit: &RateLimit) -> Self {
        Self { requests: limit.requests, per: limit.per, burst: limit.burst }
    }
}

impl Rate {
    /// A limit of 0 requests never has a token.
    pub(crate) fn size(self) -> f64 {
        if self.requests == 0 { 0.0 } else { f64::from(self.burst.max(1)) }
    }

    /// A window of zero would be no limit, so it counts as a millisecond.
    pub(crate) fn per_second(self) -> f64 {
        f64::from(self.requests) / self.per.max(Duration::from_millis(1)).as_secs_f64()
    }

    /// How long it takes to add this many tokens.
    pub(crate) fn time_for(self, tokens: f64) -> Duration {
        Duration::try_from_secs_f64(tokens.max(0.0) / self.per_second()).map_or(YEAR, |time| time.min(YEAR))
    }
}

impl TokenBucket {
    pub(crate) fn full(rate: Rate, now: Instant) -> Self {
        Self::with_tokens(rate, rate.size(), now)
    }

    pub(crate) fn with_tokens(rate: Rate, tokens: f64, now: Instant) -> Self {
        Self { rate, tokens: tokens.max(0.0).min(rate.size()), at: now }
    }

    /// Brings the bucket up to date. A changed rate applies since the previous call.
    pub(crate) fn refill(&mut self, rate: Rate, now: Instant) {
        let passed = now.saturating_duration_since(self.at);
        *self = Self::with_tokens(rate, self.tokens + passed.as_secs_f64() * rate.per_second(), self.at.max(now));
    }

    pub(crate) fn tokens(&self) -> f64 {
        self.tokens
    }

    /// Takes up to `wanted` whole tokens, and returns how many.
    pub(crate) fn take(&mut self, wanted: u32) -> u32 {
        let taken = wanted.min(self.tokens as u32);
        self.tokens -= f64::from(taken);
        taken
    }

    /// The bucket with more tokens, as far as they fit.
    pub(crate) fn plus(self, tokens: u32) -> Self {
        Self::with_tokens(self.rate, self.tokens + f64::from(tokens), self.at)
    }

    pub(crate) fn status(&self) -> BucketStatus {
        BucketStatus {
            allowed: self.tokens >= 1.0,
            remaining: self.tokens as u32,
            reset: self.rate.time_for(self.rate.size() - self.tokens),
            retry_after: self.rate.time_for(1.0 - self.tokens),
        }
    }
}

impl Expiring for TokenBucket {
    /// A full bucket is the same as a new one.
    fn expires(&self) -> Instant {
        self.at + self.status().reset
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn take_at(bucket: &mut TokenBucket, now: Instant) -> u32 {
        bucket.refill(bucket.rate, now);
        bucket.take(1)
    }

    #[test]
    fn tokens_come_back_over_time() {
        let start = Instant::now();
        let bucket = &mut TokenBucket::full(Rate { requests: 2, per: Duration::from_secs(1), burst: 3 }, start);
        assert_eq!(bucket.take(4), 3, "the burst");
        let empty = bucket.status();
        assert_eq!((empty.remaining, empty.retry_after.as_millis(), empty.reset.as_millis()), (0, 500, 1500));
        assert_eq!(take_at(bucket, start + Duration::from_millis(500)), 1);
        assert_eq!(take_at(bucket, start + Duration::from_millis(600)), 0);
        assert_eq!(take_at(bucket, start + Duration::from_secs(60)), 1);
        assert_eq!(bucket.status().remaining, 2, "no more than the burst");
        assert_eq!(take_at(bucket, start), 1, "a clock that goes back takes nothing away");
    }

    #[test]
    fn a_limit_of_nothing_allows_nothing() {
        let now = Instant::now();
        let bucket = &mut TokenBucket::full(Rate { requests: 0, per: Duration::from_secs(1), burst: 0 }, now);
        assert_eq!(take_at(bucket, now + Duration::from_secs(9)), 0);
        assert_eq!(bucket.status().retry_after, YEAR);
    }

    proptest! {
        #[test]
        fn never_more_than_the_burst_and_the_rate(
            requests in 1u32..50,
            per_ms in 1u64..5000,
            burst in 1u32..60,
            steps in prop::collection::vec(0u64..400, 1..200),
        ) {
            let start = Instant::now();
            let bucket = &mut TokenBucket::full(Rate { requests, per: Duration::from_millis(per_ms), burst }, start);
            let mut passed = 0;
            let mut allowed = 0;
            for step in steps {
                passed += step;
                allowed += take_at(bucket, start + Duration::from_millis(passed));
                prop_assert!(bucket.status().remaining <= burst);
            }
            let most = f64::from(burst) + f64::from(requests) * passed as f64 / per_ms as f64;
            prop_assert!(f64::from(allowed) <= most + 1e-6, "{} of {}", allowed, most);
        }
    }
}
