//! Load and recent failures of endpoints.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Instant;

use mesh::timers::AVOIDED_BY_GATEWAY;
use mesh::transport::EndpointCandidate;
use proxy::transport::health::{HealthTable, LoadGuard};

/// The health of the cluster's own pods; clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Endpoints(HealthTable<SocketAddr>);

impl Endpoints {
    /// Candidates in the order in which to try them: not failed recently, not `avoided`, fewest streams, then random.
    pub(crate) fn order(
        &self,
        mut candidates: Vec<EndpointCandidate>,
        avoided: &[String],
        now: Instant,
    ) -> Vec<EndpointCandidate> {
        let avoided: BTreeSet<&String> = avoided.iter().collect();
        candidates.sort_by_cached_key(|candidate| {
            let health = self.0.get(&candidate.address);
            (health.condition(now), avoided.contains(&candidate.endpoint), health.active, rand::random::<u32>())
        });
        candidates
    }

    /// Whether one of the candidates could not be reached recently.
    pub(crate) fn has_failed(&self, candidates: &[EndpointCandidate], now: Instant) -> bool {
        candidates.iter().any(|it| !self.0.get(&it.address).condition(now).is_reachable())
    }

    /// Counts one stream until the guard is dropped.
    pub(crate) fn begin_stream(&self, address: SocketAddr) -> LoadGuard {
        self.0.entry(&address).start()
    }

    /// Remembers that an endpoint could not be reached.
    pub(crate) fn record_failure(&self, address: SocketAddr, now: Instant) {
        self.0.entry(&address).lock().record_refusal(now + AVOIDED_BY_GATEWAY);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_busy_endpoint_that_did_not_fail_comes_first() {
        let candidate = |n: u8| EndpointCandidate {
            endpoint: format!("pod-{n}"),
            address: ([127, 0, 0, n], 15008).into(),
            unmeshed_identity: None,
        };
        let endpoints = Endpoints::default();
        let start = Instant::now();
        let _busy = endpoints.begin_stream(candidate(1).address);
        endpoints.record_failure(candidate(2).address, start);
        let names = |now| {
            let ordered = endpoints.order((1..=3).map(candidate).collect(), &[], now);
            ordered.into_iter().map(|candidate| candidate.endpoint).collect::<Vec<_>>()
        };
        assert_eq!(names(start), ["pod-3", "pod-1", "pod-2"]);
        assert_eq!(names(start + AVOIDED_BY_GATEWAY).last().unwrap(), "pod-1");
    }
}
