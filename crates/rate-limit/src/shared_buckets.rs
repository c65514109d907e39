//! The agent's side: the real buckets of shared limits.

use std::time::{Duration, Instant};

use crate::bucket::{Rate, TokenBucket};
use crate::messages::{Grant, TokenRequest};
use crate::table::{Capacity, Table};

const CAPACITY: Capacity = Capacity { per_limit: 200_000, total: 250_000 };
/// A batch lasts this long at the full rate.
const BATCH_TIME: Duration = Duration::from_millis(100);
/// One batch for each proxy is at most this part of the burst, so that idle proxies do not hold what a busy one needs.
const BATCHES_OF_BURST: f64 = 0.25;

/// The buckets of all shared limits in a cluster.
#[derive(Debug)]
pub struct SharedBuckets(Table<TokenBucket>);

impl Default for SharedBuckets {
    fn default() -> Self {
        Self(Table::new(CAPACITY))
    }
}

impl SharedBuckets {
    /// Answers one of the `proxies` that share a limit.
    pub fn grant(&mut self, request: &TokenRequest, rate: Rate, proxies: usize, now: Instant) -> Grant {
        self.0.sweep(now);
        let wanted = if request.wanted == 0 { 0 } else { request.wanted.max(batch(rate, proxies)) };
        let take = |bucket: &mut TokenBucket| {
            bucket.refill(rate, now);
            *bucket = bucket.plus(request.returned);
            Grant { tokens: bucket.take(wanted), left: bucket.tokens() }
        };
        self.0.update(&request.bucket, now, || TokenBucket::full(rate, now), take)
    }

    /// How many buckets are in memory.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// How many buckets were dropped for lack of room before they were full, since the previous call.
    pub fn take_evictions(&mut self) -> u64 {
        self.0.take_evictions()
    }
}

/// How many tokens a proxy gets in advance. A small limit has no batches, and is therefore exact.
fn batch(rate: Rate, proxies: usize) -> u32 {
    let of_burst = rate.size() * BATCHES_OF_BURST / proxies.max(1) as f64;
    of_burst.min(rate.per_second() * BATCH_TIME.as_secs_f64()) as u32
}
