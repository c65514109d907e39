//! The tunnels to other clusters: a path, which is several connections, to every gateway of every cluster that
//! something is imported from. Connections are probed, ejected and returned, and use TCP while UDP is blocked.
//!
//! [`Paths::follow`] reconciles the set of peers with the view; each peer has a slot per connection
//! (`supervisor::Supervisor`) and chooses the transport of new flows. [`Paths::select_connection`] picks the
//! connection for one flow.

mod arrivals;
pub(crate) mod cluster_states;
mod connection;
mod connection_slot;
mod context;
pub(crate) mod dial;
mod drain;
mod ended;
mod holders;
mod monitor;
mod outcomes;
mod peer;
mod peers;
mod pod_in_use;
mod probe;
mod reach;
pub(crate) mod redial;
mod relay;
mod reports;
mod reverse;
mod supervisor;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use admin_api::gateway::PathRow;
use api::tunnel::RelayTarget;
use mesh::model::{ClusterName, ClusterState, RemoteCluster};
use mesh::timers::{FIRST_WAIT, FLOW_WAIT, TICK};
use mesh::transport::{FlowClass, LostClusters, Reachability, RemotePods, pick_connection};
use parking_lot::{Mutex, MutexGuard};
use tokio_util::sync::CancellationToken;

use crate::tunnel::stream::TunnelIo;
pub(crate) use connection::{Connection, FlowGuard};
pub(crate) use context::{PathsContext, Target};
use peer::Peer;
use peers::Peers;
pub(crate) use pod_in_use::PodInUse;
pub(crate) use reports::{Departures, PathState, PathStates, Reports};

/// A denied flow of this age skips gateways that have just failed for the same pods. Its client may have another cluster.
const QUICK_DENIAL: Duration = Duration::from_secs(1);

/// What a flow requires.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FlowRequirements<'a> {
    pub(crate) pods: &'a RemotePods,
    pub(crate) class: FlowClass,
    /// When the flow began.
    pub(crate) since: Instant,
    /// The remote gateways that could not connect this flow to a pod.
    pub(crate) denied_by: &'a [String],
}

/// All tunnels.
#[derive(Debug)]
pub(crate) struct Paths {
    context: Arc<PathsContext>,
    peers: Peers,
    /// No other lock is taken while this is held.
    reachability: Mutex<Reachability>,
}

impl Paths {
    pub(crate) fn new(context: PathsContext) -> Arc<Self> {
        Arc::new(Self { context: Arc::new(context), peers: Peers::default(), reachability: Mutex::default() })
    }

    /// What peers share.
    pub(crate) fn context(&self) -> &PathsContext {
        &self.context
    }

    /// Keeps the peers in sync with the view until `ended`.
    pub(crate) async fn follow(self: Arc<Self>, ended: CancellationToken) {
        let mut view = self.context.view.clone();
        loop {
            let requirements = Target::all(&view.borrow_and_update(), RemoteCluster::needs_paths);
            self.reconcile(requirements);
            let current = Arc::clone(&view.borrow());
            let members: BTreeSet<_> = current.clusters.values().map(|cluster| &cluster.trust_domain).collect();
            self.context.holders.retain(|cluster| members.contains(cluster));
            self.context.metrics.forget_deleted(&current);
            tokio::select! {
                () = ended.cancelled() => break,
                changed = view.changed() => if changed.is_err() { break },
            }
        }
        self.peers.lock().clear();
    }

    fn reconcile(self: &Arc<Self>, requirements: BTreeSet<Target>) {
        let mut peers = self.peers.lock();
        peers.retain(|target, _| requirements.contains(target));
        for target in requirements {
            peers.entry(target).or_insert_with_key(|target| {
                let stop = CancellationToken::new();
                let peer = Arc::new(Peer::new(&self.context, target.clone()));
                telemetry::spawn(Arc::clone(self).run_peer(Arc::clone(&peer), stop.clone()));
                (peer, stop.drop_guard())
            });
        }
    }

    /// Keeps a path up until `stop`, then lets its flows end.
    async fn run_peer(self: Arc<Self>, peer: Arc<Peer>, stop: CancellationToken) {
        supervisor::keep_up(&self.context, &self.peers, &peer, stop).await;
        self.forget_metrics(&peer);
        for connection in peer.slots().filter_map(|slot| slot.current()) {
            telemetry::spawn(drain::drain_removed(Arc::clone(&self.context), peer.target.clone(), connection));
        }
    }

    /// The connection for one flow that was not accepted on any of `tried`.
    ///
    /// The first time it waits up to [`FIRST_WAIT`] for one to become usable. While a gateway may still recover over
    /// either transport, or a flow has failed once and only suspect connections are left, it waits until the flow is
    /// [`FLOW_WAIT`] old. It does not wait for a lost cluster.
    pub(crate) async fn select_connection(
        &self,
        requirements: FlowRequirements<'_>,
        tried: &[Arc<Connection>],
    ) -> Option<Arc<Connection>> {
        self.demand_relayed(&requirements.pods.cluster, requirements.since);
        let mut states = self.context.reports.states();
        loop {
            states.borrow_and_update();
            let now = Instant::now();
            let age = now.saturating_duration_since(requirements.since);
            let preferred = self.connection_by_outcomes(requirements, tried, now);
            if preferred.is_some() || !requirements.denied_by.is_empty() {
                return preferred;
            }
            let found = self.best_connection(requirements, tried, now, |_| true);
            if let Some((connection, suspect)) = &found
                && (!suspect || tried.is_empty())
            {
                return Some(Arc::clone(connection));
            }
            if found.is_none() && self.context.reports.lost().borrow().contains_key(&requirements.pods.cluster) {
                return None;
            }

            let may_recover = self.peers.lock().iter().any(|(target, (peer, _))| {
                target.cluster == requirements.pods.cluster && (peer.is_recovering(now) || peer.is_suspect())
            });
            let limit = match (may_recover, tried.is_empty()) {
                (true, _) => FLOW_WAIT,
                (false, true) => FIRST_WAIT,
                (false, false) => Duration::ZERO,
            };
            if age >= limit {
                return None;
            }
            // The chance of recovery may end without a change of states.
            let _ = tokio::time::timeout(TICK.min(limit - age), states.changed()).await;
        }
    }

    /// Connects the relayed paths to a cluster. Such paths stay idle while they have no flows.
    fn demand_relayed(&self, cluster: &ClusterName, now: Instant) {
        for peer in self.peers.matching(|target| target.is_relayed() && target.cluster == *cluster) {
            peer.demand(now);
        }
    }

    /// Resolves when a connection is silent and its cluster is dead: lost for this gateway, and without a lease at the hub.
    pub(crate) async fn until_dead(&self, cluster: &ClusterName, connection: &Connection) {
        let is_dead = |lost: &LostClusters| lost.get(cluster) == Some(&ClusterState::Dead) && !connection.is_usable();
        // The sender lives as long as `self`.
        let _ = self.context.reports.lost().wait_for(is_dead).await;
    }

    /// A responsive connection that avoids as many as possible of the gateways that have failed for the flow's pods.
    fn connection_by_outcomes(
        &self,
        requirements: FlowRequirements<'_>,
        tried: &[Arc<Connection>],
        now: Instant,
    ) -> Option<Arc<Connection>> {
        let mut avoided = self.reachability().avoided(requirements.pods, now);
        let may_try_avoided = requirements.denied_by.is_empty() || now < requirements.since + QUICK_DENIAL;
        loop {
            let is_allowed = |name: &str| avoided.iter().chain(requirements.denied_by).all(|other| other != name);
            let found = self.best_connection(requirements, tried, now, is_allowed);
            if let Some((connection, false)) = found {
                return Some(connection);
            }
            if !may_try_avoided || avoided.pop().is_none() {
                // A denied flow would fail otherwise, so it also takes a suspect connection.
                return found.filter(|_| !requirements.denied_by.is_empty()).map(|(connection, _)| connection);
            }
        }
    }

    /// The best connection to a gateway whose name `is_allowed`, and whether it is suspect.
    fn best_connection(
        &self,
        requirements: FlowRequirements<'_>,
        tried: &[Arc<Connection>],
        now: Instant,
        is_allowed: impl Fn(&str) -> bool,
    ) -> Option<(Arc<Connection>, bool)> {
        let mut loads = Vec::new();
        let mut connections = Vec::new();
        let peers = self.peers.lock();
        let to_cluster = peers.iter().filter(|(target, _)| target.cluster == requirements.pods.cluster);
        for (gateway, (_, (peer, _))) in to_cluster.filter(|(target, _)| is_allowed(&target.gateway.name)).enumerate() {
            for (mut load, connection) in peer.loads(gateway, now) {
                if tried.iter().any(|it| Arc::ptr_eq(it, &connection)) {
                    continue;
                }
                // After a failure another gateway is preferred.
                let sibling = tried.iter().any(|it| it.labels() == connection.labels());
                load.share /= if sibling { 1e6 } else { 1.0 };
                loads.push(load);
                connections.push(connection);
            }
        }
        let index = pick_connection(&loads, requirements.class, rand::random_range(0.0..1.0))?;
        Some((Arc::clone(connections.get(index)?), loads.get(index)?.suspect))
    }

    /// As a relay, opens a stream to a gateway that has dialled this one.
    pub(crate) async fn open_relayed(&self, to: &RelayTarget) -> Result<(TunnelIo, FlowGuard), String> {
        let paths = self.peers.matching(|it| it.cluster.as_str() == to.cluster && it.gateway.name == to.gateway);
        relay::open_stream(&self.context, paths, to).await
    }

    /// Bytes per second that the link from a cluster carries; zero if no transfer has filled it.
    pub(crate) fn link_rate(&self, cluster: &ClusterName) -> u64 {
        let peers = self.peers.lock();
        let of_cluster = peers.values().filter(|(peer, _)| peer.target.cluster == *cluster);
        of_cluster.map(|(peer, _)| peer.link_rate()).max().unwrap_or(0)
    }

    /// Removes the metrics of a path, unless another one to the same gateway has replaced it.
    fn forget_metrics(&self, peer: &Peer) {
        // Held until the end, so that no new path takes counters that are about to be removed.
        let peers = self.peers.lock();
        if !peers.values().any(|(other, _)| other.labels == peer.labels) {
            self.context.metrics.path_state(&peer.labels, None);
        }
    }

    /// Connects the relayed paths, and waits as long as a flow would. While idle, they know only the state of their relays.
    pub(crate) async fn connect_idle(&self) {
        let mut states = self.context.reports.states();
        let relayed = self.peers.matching(Target::is_relayed);
        relayed.iter().for_each(|peer| peer.demand(Instant::now()));
        let is_known =
            |peer: &Arc<Peer>| peer.slots().any(|slot| slot.current().is_some() || slot.last_error().is_some());
        let known = async { while !relayed.iter().all(is_known) && states.changed().await.is_ok() {} };
        let _late = tokio::time::timeout(FLOW_WAIT, known).await;
    }

    /// What `/debug/paths` shows.
    pub(crate) fn rows(&self) -> Vec<PathRow> {
        let now = Instant::now();
        let unreachable = |Target { cluster, gateway, .. }: &Target| {
            self.reachability().unreachable_services(cluster, &gateway.name).iter().map(ToString::to_string).collect()
        };
        let mut rows: Vec<_> =
            self.peers.lock().iter().map(|(target, (peer, _))| peer.row(unreachable(target), now)).collect();
        let reachable: BTreeSet<_> = rows.iter().filter(|row| row.usable).map(|row| row.cluster.clone()).collect();
        for row in rows.iter_mut().filter(|row| row.idle) {
            row.usable = row.relays.iter().any(|relay| reachable.contains(relay));
            row.last_error = (!row.usable).then(|| "no relay is reachable".to_owned());
        }
        rows
    }

    fn reachability(&self) -> MutexGuard<'_, Reachability> {
        self.reachability.lock()
    }
}
