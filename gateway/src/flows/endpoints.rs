//! Picks the pod of a flow, by the load and the recent failures of the cluster's own endpoints.
//!
//! A gateway cannot see into an inner connection. One that carries a single flow is work in progress while it is open. A
//! pooled one may be idle, so it counts for nothing, and pods get such connections in turns.

use std::collections::{BTreeSet, HashMap};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

use api::tunnel::Header;
use mesh::timers::AVOIDED_BY_GATEWAY;
use mesh::transport::EndpointCandidate;
use parking_lot::Mutex;
use proxy::transport::health::{HealthTable, LoadGuard};

/// The latest turns that are remembered. A pod whose turn is forgotten comes first, like a new pod.
const TURNS_REMEMBERED: u64 = 1 << 16;

/// The health of the cluster's own pods; clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct Endpoints {
    health: HealthTable<SocketAddr>,
    turns: Arc<Mutex<Turns>>,
}

/// In which order pods have got pooled connections.
#[derive(Debug, Default)]
struct Turns {
    count: u64,
    latest: HashMap<SocketAddr, u64>,
}

/// The pods for one stream, in the order in which to try them.
pub(crate) struct OrderedPods {
    pub(crate) candidates: Vec<EndpointCandidate>,
    is_pooled: bool,
}

/// Counts a stream that carries a single flow, until it is dropped.
pub(crate) type StreamLoad = Option<LoadGuard>;

impl Endpoints {
    /// Orders the pods: not failed recently, not avoided by the client, next in turn or fewest flows, then at random.
    pub(crate) fn order(&self, mut candidates: Vec<EndpointCandidate>, header: &Header, now: Instant) -> OrderedPods {
        let is_pooled = header.is_pooled;
        let avoided: BTreeSet<&String> = header.avoided_pods.iter().collect();
        let mut turns = self.turns.lock();

        candidates.sort_by_cached_key(|candidate| {
            let health = self.health.get(&candidate.address);
            let load = if is_pooled { turns.latest_of(candidate.address) } else { health.active.into() };
            (health.condition(now), avoided.contains(&candidate.endpoint), load, rand::random::<u32>())
        });
        if let Some(first) = candidates.first().filter(|_| is_pooled) {
            turns.take(first.address);
        }
        OrderedPods { candidates, is_pooled }
    }

    /// Whether one of the candidates could not be reached recently.
    pub(crate) fn has_failed(&self, candidates: &[EndpointCandidate], now: Instant) -> bool {
        candidates.iter().any(|it| !self.health.get(&it.address).condition(now).is_reachable())
    }

    /// Notes that a stream goes to one of its pods.
    pub(crate) fn begin_stream(&self, pods: &OrderedPods, address: SocketAddr) -> StreamLoad {
        (!pods.is_pooled).then(|| self.health.entry(&address).start())
    }

    /// Remembers that an endpoint could not be reached.
    pub(crate) fn record_failure(&self, address: SocketAddr, now: Instant) {
        self.health.entry(&address).lock().record_refusal(now + AVOIDED_BY_GATEWAY);
    }
}

impl Turns {
    /// 0 for a pod that has had none.
    fn latest_of(&self, address: SocketAddr) -> u64 {
        self.latest.get(&address).copied().unwrap_or(0)
    }

    fn take(&mut self, address: SocketAddr) {
        self.count += 1;
        self.latest.insert(address, self.count);
        if self.count.is_multiple_of(TURNS_REMEMBERED) {
            self.latest.retain(|_, turn| *turn + TURNS_REMEMBERED > self.count);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidate(n: u8) -> EndpointCandidate {
        let address = ([127, 0, 0, n], 15008).into();
        EndpointCandidate { endpoint: format!("pod-{n}"), address, unmeshed_identity: None }
    }

    /// Opens a stream to the first of `count` pods, and returns the pod's number.
    fn open(endpoints: &Endpoints, count: u8, is_pooled: bool) -> (u8, StreamLoad) {
        let header = Header { is_pooled, ..Header::default() };
        let pods = endpoints.order((1..=count).map(candidate).collect(), &header, Instant::now());
        let first = &pods.candidates[0];
        (first.endpoint[4..].parse().unwrap(), endpoints.begin_stream(&pods, first.address))
    }

    #[test]
    fn the_least_busy_endpoint_that_did_not_fail_comes_first() {
        let endpoints = Endpoints::default();
        let start = Instant::now();
        let _busy = open(&endpoints, 1, false);
        endpoints.record_failure(candidate(2).address, start);
        let names = |now| {
            let ordered = endpoints.order((1..=3).map(candidate).collect(), &Header::default(), now);
            ordered.candidates.into_iter().map(|candidate| candidate.endpoint).collect::<Vec<_>>()
        };
        assert_eq!(names(start), ["pod-3", "pod-1", "pod-2"]);
        assert_eq!(names(start + AVOIDED_BY_GATEWAY).last().unwrap(), "pod-1");
    }

    #[test]
    fn open_connections_of_one_kind_keep_no_pod_from_getting_the_other_kind() {
        for is_pooled in [false, true] {
            let endpoints = Endpoints::default();
            let _open = [(); 16].map(|()| open(&endpoints, 16, !is_pooled));

            let later = [(); 20].map(|()| open(&endpoints, 20, is_pooled));
            assert_eq!(BTreeSet::from_iter(later.iter().map(|(pod, _)| pod)).len(), 20);
        }
    }

    #[test]
    fn a_new_pod_gets_the_next_pooled_connection_and_then_its_share() {
        let endpoints = Endpoints::default();
        let _open = [(); 30].map(|()| open(&endpoints, 2, true));
        let is_new = [(); 6].map(|()| open(&endpoints, 3, true).0 == 3);
        assert_eq!(is_new, [true, false, false, true, false, false]);
    }
}
