//! What the paths report to the proxies of this cluster.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use mesh::model::ClusterName;
use mesh::transport::{Grade, LostClusters};
use tokio::sync::{broadcast, watch};

use super::connection::{Connection, Origin};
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
    pub(crate) grade: Grade,
    /// It runs over TCP, and new flows take QUIC.
    pub(crate) superseded: bool,
    pub(crate) in_doubt: bool,
    pub(crate) round_trip: Option<Duration>,
}

/// The health of all connections, by id.
pub(crate) type PathStates = BTreeMap<String, PathState>;

/// The connections whose remote gateways are leaving, by number, with the time at which each exits if that is known.
pub(crate) type Departures = BTreeMap<u64, (Weak<Connection>, Option<Instant>)>;

/// The channels from all paths to the event streams of proxies.
#[derive(Debug)]
pub(crate) struct Reports {
    states: watch::Sender<Arc<PathStates>>,
    unready_pods: broadcast::Sender<Arc<PodInUse>>,
    departures: watch::Sender<Arc<Departures>>,
    lost: watch::Sender<LostClusters>,
}

impl Default for Reports {
    fn default() -> Self {
        Self {
            states: watch::Sender::default(),
            unready_pods: broadcast::Sender::new(REPORTS_MAX),
            departures: watch::Sender::default(),
            lost: watch::Sender::default(),
        }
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

    /// Subscribes to the clusters that have had no path for a while. A path that returns can take up to a second to
    /// show here.
    pub(crate) fn lost(&self) -> watch::Receiver<LostClusters> {
        self.lost.subscribe()
    }

    pub(super) fn publish_lost(&self, lost: LostClusters) {
        self.lost.send_if_modified(|known| std::mem::replace(known, lost) != *known);
    }

    pub(crate) fn departures(&self) -> watch::Receiver<Arc<Departures>> {
        self.departures.subscribe()
    }

    /// Gives a connection no more flows, and asks those that it has to move. Only the first deadline counts.
    pub(crate) fn publish_departure(&self, connection: &Arc<Connection>, time_left: Option<Duration>) {
        let exits_at = time_left.and_then(|time| Instant::now().checked_add(time));
        self.departures.send_if_modified(|departures| {
            if departures.get(&connection.number).is_some_and(|(_, known)| known.is_some() || exits_at.is_none()) {
                return false;
            }
            let departures = Arc::make_mut(departures);
            departures.retain(|_, (connection, _)| connection.strong_count() > 0);
            departures.insert(connection.number, (Arc::downgrade(connection), exits_at));
            true
        });
        connection.set_draining();
    }

    /// If a connection runs through a relay's gateway that leaves, lets it depart too, and returns `true`.
    pub(super) fn follow_departure_of_relay(&self, connection: &Arc<Connection>) -> bool {
        let Origin::Relayed(flow) = &connection.origin else { return false };
        let Some(exits_at) = self.departures.borrow().get(&flow.connection().number).map(|it| it.1) else {
            return false;
        };
        self.publish_departure(connection, exits_at.map(|at| at.saturating_duration_since(Instant::now())));
        true
    }

    pub(super) fn publish_unready(&self, pod: PodInUse) {
        // Fails while no sidecar is connected.
        let _ = self.unready_pods.send(Arc::new(pod));
    }
}
