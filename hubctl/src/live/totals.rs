//! Sums of counts that may cover different times. Pure.

use admin_api::live::{Counts, EdgeKey, Latency, Rates};

/// Counts with their rates. Unlike [`Rates`], they can be added up.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Totals {
    pub(crate) counts: Counts,
    /// How many of the requests and connections had mutual TLS.
    pub(super) mtls: u64,
    /// How many of them reached a server without it.
    pub(super) plaintext: u64,
    /// How many of the plaintext requests and connections came from a pod that a gateway has identified by its address.
    claimed: u64,
    /// Attempts that could not connect to the chosen pod.
    unreached: u64,
    /// Requests, request bytes and response bytes per second.
    per_second: [f64; 3],
}

impl Totals {
    /// Traffic that took so many seconds, and whose security is unknown.
    pub(crate) fn of(counts: &Counts, seconds: u64) -> Self {
        let amounts = [counts.requests, counts.request_bytes, counts.response_bytes];
        let per_second = amounts.map(|amount| amount as f64 / seconds.max(1) as f64);
        Self { counts: counts.clone(), per_second, ..Self::default() }
    }

    /// The traffic of an edge that took so many seconds.
    pub(super) fn of_edge(edge: &EdgeKey, counts: &Counts, seconds: u64) -> Self {
        let totals = Self::of(counts, seconds);
        match (edge.mtls && !edge.plain_hop, edge.unconnected) {
            (true, _) => Self { mtls: counts.attempts(), ..totals },
            (false, false) if edge.claimed => {
                Self { plaintext: counts.attempts(), claimed: counts.attempts(), ..totals }
            }
            (false, false) => Self { plaintext: counts.attempts(), ..totals },
            (false, true) if edge.destination.workload.is_empty() => totals,
            (false, true) => Self { unreached: counts.failures.saturating_add(counts.retried), ..totals },
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.counts.add(&other.counts);
        self.mtls = self.mtls.saturating_add(other.mtls);
        self.plaintext = self.plaintext.saturating_add(other.plaintext);
        self.claimed = self.claimed.saturating_add(other.claimed);
        self.unreached = self.unreached.saturating_add(other.unreached);
        self.per_second.iter_mut().zip(other.per_second).for_each(|(own, other)| *own += other);
    }

    /// Adds only what no server can report: the attempts that clients repeated, and those that could not connect.
    pub(super) fn add_lost_attempts(&mut self, clients: &Self) {
        self.counts.retried = self.counts.retried.saturating_add(clients.counts.retried);
        self.unreached = self.unreached.saturating_add(clients.unreached);
    }

    /// Whether any request or connection ended here or moved bytes, unlike attempts that were repeated elsewhere.
    pub(super) fn has_traffic(&self) -> bool {
        self.counts.attempts() > 0 || self.counts.request_bytes > 0 || self.counts.response_bytes > 0
    }

    /// The figures, without the histogram.
    pub(crate) fn rates(&self) -> Rates {
        let Self { counts, mtls, plaintext, claimed, unreached, per_second: [requests, request_bytes, response_bytes] } =
            self;
        Rates {
            requests_per_second: *requests,
            requests: counts.requests,
            succeeded: succeeded(counts),
            client_errors: counts.client_errors,
            failures: counts.failures,
            denied: counts.denied,
            retried: counts.retried,
            unreached: *unreached,
            success_rate: share(counts.attempts().saturating_sub(counts.failures), counts.attempts()),
            p50_ms: counts.latency.quantile_ms(0.5),
            p95_ms: counts.latency.quantile_ms(0.95),
            p99_ms: counts.latency.quantile_ms(0.99),
            connections: counts.connections,
            request_bytes_per_second: *request_bytes,
            response_bytes_per_second: *response_bytes,
            request_bytes: counts.request_bytes,
            response_bytes: counts.response_bytes,
            mtls: *mtls,
            plaintext: *plaintext,
            claimed: *claimed,
            mtls_share: share(*mtls, mtls.saturating_add(*plaintext)),
            outcomes: counts.outcomes.clone(),
            latency: Latency::default(),
        }
    }

    /// The figures for a reader that adds them up.
    pub(super) fn rates_with_histogram(&self) -> Rates {
        Rates { latency: self.counts.latency.clone(), ..self.rates() }
    }
}

pub(super) fn succeeded(counts: &Counts) -> u64 {
    [counts.client_errors, counts.denied, counts.failures].into_iter().fold(counts.attempts(), u64::saturating_sub)
}

/// From 0 to 1; `None` of nothing.
pub(crate) fn share(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| (part as f64 / whole as f64).min(1.0))
}
