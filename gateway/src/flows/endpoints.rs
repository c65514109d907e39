//! Load and recent failures of endpoints.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use mesh::transport::EndpointCandidate;

/// How long an endpoint that could not be reached is tried last.
const FAILED_FOR: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
struct EndpointStats {
    /// Streams in flight.
    active: usize,
    /// When it last could not be reached.
    failed_at: Option<Instant>,
}

/// Statistics of endpoints that are busy or failed recently; clones share them.
#[derive(Debug, Clone, Default)]
pub(crate) struct Endpoints(Arc<Mutex<BTreeMap<SocketAddr, EndpointStats>>>);

impl Endpoints {
    /// Candidates in the order in which to try them: not failed recently, not `avoided`, fewest streams, then random.
    pub(crate) fn order(
        &self,
        mut candidates: Vec<EndpointCandidate>,
        avoided: &[String],
        now: Instant,
    ) -> Vec<EndpointCandidate> {
        let avoided: BTreeSet<&String> = avoided.iter().collect();
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        candidates.sort_by_cached_key(|candidate| {
            let known = known.get(&candidate.address);
            let failed = known.and_then(|known| known.failed_at).is_some_and(|at| now.duration_since(at) < FAILED_FOR);
            (
                failed,
                avoided.contains(&candidate.endpoint),
                known.map_or(0, |known| known.active),
                rand::random::<u32>(),
            )
        });
        candidates
    }

    /// Whether one of the candidates could not be reached recently.
    pub(crate) fn has_failed(&self, candidates: &[EndpointCandidate], now: Instant) -> bool {
        let known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        candidates.iter().filter_map(|it| known.get(&it.address)?.failed_at).any(|at| now < at + FAILED_FOR)
    }

    /// Counts one stream until the guard is dropped.
    pub(crate) fn begin_stream(&self, address: SocketAddr) -> ActiveStream {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.entry(address).or_default().active += 1;
        ActiveStream { endpoints: self.clone(), address }
    }

    /// Remembers that an endpoint could not be reached.
    pub(crate) fn record_failure(&self, address: SocketAddr, now: Instant) {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        known.retain(|_, known| {
            known.active > 0 || known.failed_at.is_some_and(|at| now.duration_since(at) < FAILED_FOR)
        });
        known.entry(address).or_default().failed_at = Some(now);
    }
}

/// One stream on an endpoint.
#[derive(Debug)]
pub(crate) struct ActiveStream {
    endpoints: Endpoints,
    address: SocketAddr,
}

impl Drop for ActiveStream {
    fn drop(&mut self) {
        let mut known = self.endpoints.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(entry) = known.get_mut(&self.address) {
            entry.active -= 1;
            if entry.active == 0 && entry.failed_at.is_none() {
                known.remove(&self.address);
            }
        }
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
        assert_eq!(names(start + FAILED_FOR).last().unwrap(), "pod-1");
    }
}
