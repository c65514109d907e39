//! Counters that can be added up across proxies, agents and time.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::outcomes::Outcomes;

/// The number of latency buckets: four for each doubling from 32 µs. The last one starts at almost eight minutes.
pub const LATENCY_BUCKETS: usize = 96;
/// The first bucket starts at two to this power, in microseconds.
const FIRST_POWER: u32 = 5;

/// What happened on one edge during some time. Sums saturate, because proxies choose the numbers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Counts {
    /// Completed HTTP and gRPC requests.
    pub requests: u64,
    /// Opened TCP connections and UDP flows.
    pub connections: u64,
    /// Requests and connections that failed.
    pub failures: u64,
    /// Requests and connections that the counting proxy denied, or a gateway on a client's way to the server.
    pub denied: u64,
    /// Bytes from clients. On a path between gateways, the bytes sent.
    pub request_bytes: u64,
    /// Bytes to clients. On a path between gateways, the bytes received.
    pub response_bytes: u64,
    /// QUIC packets sent on a path between gateways.
    pub packets: u64,
    /// How many of these packets were lost.
    pub lost_packets: u64,
    /// Requests with a 4xx status or its gRPC equivalent, and connections that the server's proxy refused. For a client,
    /// these include what the server's proxy denied.
    pub client_errors: u64,
    /// Attempts that failed and that the client's proxy repeated. The other numbers do not include them.
    pub retried: u64,
    /// The statuses and flags of the requests, and the flags of the connections that failed.
    pub outcomes: Outcomes,
    /// The durations of the requests.
    pub latency: Latency,
}

impl Counts {
    /// All numbers but the outcomes and the latency, in a fixed order.
    pub fn numbers(&self) -> [u64; 10] {
        [
            self.requests,
            self.connections,
            self.failures,
            self.denied,
            self.request_bytes,
            self.response_bytes,
            self.packets,
            self.lost_packets,
            self.client_errors,
            self.retried,
        ]
    }

    /// The same numbers, to change them.
    pub fn numbers_mut(&mut self) -> [&mut u64; 10] {
        [
            &mut self.requests,
            &mut self.connections,
            &mut self.failures,
            &mut self.denied,
            &mut self.request_bytes,
            &mut self.response_bytes,
            &mut self.packets,
            &mut self.lost_packets,
            &mut self.client_errors,
            &mut self.retried,
        ]
    }

    /// Requests and connections.
    pub fn attempts(&self) -> u64 {
        self.requests.saturating_add(self.connections)
    }

    /// Whether nothing happened.
    pub fn is_empty(&self) -> bool {
        self.numbers() == [0; 10]
    }

    /// Adds other counts.
    pub fn add(&mut self, other: &Self) {
        for (own, other) in self.numbers_mut().into_iter().zip(other.numbers()) {
            *own = own.saturating_add(other);
        }
        other.outcomes.iter().for_each(|(outcome, count)| self.outcomes.add(outcome, count));
        other.latency.buckets().for_each(|(bucket, count)| self.latency.add(bucket, count));
    }

    /// Subtracts other counts, down to zero. The latency stays, because two observers measure different durations.
    pub fn subtract(&mut self, other: &Self) {
        for (own, other) in self.numbers_mut().into_iter().zip(other.numbers()) {
            *own = own.saturating_sub(other);
        }
        self.outcomes.subtract(&other.outcomes);
    }
}

/// A histogram of durations: the buckets that are not empty with their counts, ordered by bucket.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Latency(Vec<(u8, u64)>);

impl Latency {
    /// The bucket of a duration, below [`LATENCY_BUCKETS`].
    pub fn bucket_of(duration: Duration) -> usize {
        let micros = duration.as_secs().min(1 << 20) * 1_000_000 + u64::from(duration.subsec_micros());
        let micros = micros.max(1 << FIRST_POWER);
        let power = micros.ilog2();
        let quarter = (micros >> (power - 2)) & 3;
        ((power - FIRST_POWER) as usize * 4 + quarter as usize).min(LATENCY_BUCKETS - 1)
    }

    /// Adds to a bucket. One that is out of range counts as the last.
    pub fn add(&mut self, bucket: usize, count: u64) {
        let bucket = bucket.min(LATENCY_BUCKETS - 1) as u8;
        match self.0.binary_search_by_key(&bucket, |(bucket, _)| *bucket) {
            Ok(index) => self.0[index].1 = self.0[index].1.saturating_add(count),
            Err(index) if count > 0 => self.0.insert(index, (bucket, count)),
            Err(_) => {}
        }
    }

    /// The buckets that are not empty, with their counts.
    pub fn buckets(&self) -> impl ExactSizeIterator<Item = (usize, u64)> {
        self.0.iter().map(|(bucket, count)| (usize::from(*bucket), *count))
    }

    /// Whether no duration was added.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Empties the histogram and keeps its memory.
    pub fn clear(&mut self) {
        self.0.clear();
    }

    /// The duration in milliseconds that this share of requests did not exceed, interpolated within its bucket.
    pub fn quantile_ms(&self, share: f64) -> Option<f64> {
        let start_ms = |bucket: usize| (4 + bucket % 4) as f64 * 2_f64.powi((bucket / 4) as i32 + 3) / 1000.0;
        let mut rank = share * self.buckets().map(|(_, count)| count as f64).sum::<f64>();
        for (bucket, count) in self.buckets().filter(|(_, count)| *count > 0) {
            if rank <= count as f64 {
                return Some(start_ms(bucket) + (start_ms(bucket + 1) - start_ms(bucket)) * rank / count as f64);
            }
            rank -= count as f64;
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quantile_is_within_an_eighth_of_the_duration() {
        for micros in [40, 333, 1_000, 12_345, 250_000, 7_000_000, 300_000_000] {
            let mut latency = Latency::default();
            latency.add(Latency::bucket_of(Duration::from_micros(micros)), 10);
            let ratio = latency.quantile_ms(0.5).unwrap() * 1000.0 / micros as f64;
            assert!((0.875..=1.125).contains(&ratio), "{micros} µs: {ratio}");
        }
        assert_eq!(Latency::bucket_of(Duration::ZERO), 0);
        assert_eq!(Latency::bucket_of(Duration::MAX), LATENCY_BUCKETS - 1);
    }

    #[test]
    fn slow_requests_show_only_in_high_quantiles() {
        let mut latency = Latency::default();
        assert_eq!(latency.quantile_ms(0.5), None);
        latency.add(Latency::bucket_of(Duration::from_secs(1)), 2);
        latency.add(Latency::bucket_of(Duration::from_millis(1)), 98);
        assert!(latency.quantile_ms(0.95).unwrap() < 1.1);
        assert!(latency.quantile_ms(0.99).unwrap() > 900.0);
    }
}
