//! Sums of counts that may cover different times. Pure.

use admin_api::live::{Counts, Rates};

/// Counts with their rates. Unlike [`Rates`], they can be added up.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Totals {
    pub(crate) counts: Counts,
    /// How many of the requests and connections had mutual TLS.
    mtls: u64,
    /// Requests, request bytes and response bytes per second.
    per_second: [f64; 3],
}

impl Totals {
    /// Plain-text traffic that took so many seconds.
    pub(crate) fn of(counts: &Counts, seconds: u64) -> Self {
        let amounts = [counts.requests, counts.request_bytes, counts.response_bytes];
        Self {
            counts: counts.clone(),
            mtls: 0,
            per_second: amounts.map(|amount| amount as f64 / seconds.max(1) as f64),
        }
    }

    /// The same traffic with mutual TLS.
    pub(crate) fn with_mtls(self) -> Self {
        Self { mtls: self.attempts(), ..self }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.counts.add(&other.counts);
        self.mtls = self.mtls.saturating_add(other.mtls);
        self.per_second.iter_mut().zip(other.per_second).for_each(|(own, other)| *own += other);
    }

    /// Requests and connections.
    pub(crate) fn attempts(&self) -> u64 {
        self.counts.requests.saturating_add(self.counts.connections)
    }

    pub(crate) fn rates(&self) -> Rates {
        let Self { counts, mtls, per_second: [requests, request_bytes, response_bytes] } = self;
        Rates {
            requests_per_second: *requests,
            requests: counts.requests,
            failures: counts.failures,
            denied: counts.denied,
            success_rate: share(self.attempts().saturating_sub(counts.failures), self.attempts()),
            p50_ms: counts.latency.quantile_ms(0.5),
            p95_ms: counts.latency.quantile_ms(0.95),
            p99_ms: counts.latency.quantile_ms(0.99),
            connections: counts.connections,
            request_bytes_per_second: *request_bytes,
            response_bytes_per_second: *response_bytes,
            request_bytes: counts.request_bytes,
            response_bytes: counts.response_bytes,
            mtls_share: share(*mtls, self.attempts()),
        }
    }
}

/// From 0 to 1; `None` of nothing.
pub(super) fn share(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| (part as f64 / whole as f64).min(1.0))
}
