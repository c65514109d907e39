//! What the paths report to the proxies of this cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use mesh::model::ClusterName;
use tokio::sync::{broadcast, watch};

use super::pod_in_use::PodInUse;

/// Reports of unready pods that wait for a sidecar. Older ones are dropped, and repeated later.
const REPORTS_MAX: usize = 4096;

/// The health of one connection as it is reported to sidecars.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PathState {
    pub(crate) cluster: ClusterName,
    /// The path that the connection belongs to.
    pub(crate) path: String,
    pub(crate) usable: bool,
    pub(crate) near: bool,
    /// It runs over TCP, and new flows take QUIC.
    pub(crate) superseded: bool,
    pub(crate) lossy: bool,
}

/// The health of all connections, by id.
pub(crate) type PathStates = BTreeMap<String, PathState>;

/// The channels from all paths to the event streams of proxies.
#[derive(Debug)]
pub(crate) struct Reports {
    states: watch::Sender<Arc<PathStates>>,
    unready_pods: broadcast::Sender<Arc<PodInUse>>,
}

impl Default for Reports {
    fn default() -> Self {
        Self { states: watch::Sender::default(), unready_pods: broadcast::Sender::new(REPORTS_MAX) }
    }
}

impl Reports {
    /// The health of all connections, live.
    pub(crate) fn states(&self) -> watch::Receiver<Arc<PathStates>> {
        self.states.subscribe()
    }

    /// The pods that the gateways of other clusters report as no longer ready.
    pub(crate) fn unready_pods(&self) -> broadcast::Receiver<Arc<PodInUse>> {
        self.unready_pods.subscribe()
    }

    /// Publishes the health of one connection.
    pub(super) fn publish(&self, id: &str, state: Option<PathState>) {
        self.states.send_if_modified(|states| {
            if states.get(id) == state.as_ref() {
                return false;
            }
            let states = Arc::make_mut(states);
            match state {
                Some(state) => drop(states.insert(id.to_owned(), state)),
                None => drop(states.remove(id)),
            }
            true
        });
    }

    pub(super) fn publish_unready(&self, pod: PodInUse) {
        // Fails while no sidecar is connected.
        let _ = self.unready_pods.send(Arc::new(pod));
    }
}
