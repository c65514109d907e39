//! Which ways to other clusters are sound: what the local gateways report, and whether they answer themselves.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;

use mesh::model::{ClusterName, LocalGateway, ServiceName, View};
use mesh::request::{ClusterReach, GatewayReport, cluster_reach};
use mesh::transport::{BestPath, GatewayRank};

use super::gateways::Gateways;
use crate::doubts::Subject;
use crate::http2::H2Client;

/// The hops of an inner connection.
pub(super) struct Route {
    pub(super) gateways: Arc<Gateways>,
    pub(super) cluster: ClusterName,
    pub(super) gateway: SocketAddr,
    /// The id of the connection between the gateways.
    pub(super) path: String,
}

impl Route {
    /// Whether the connection or one of its hops is in doubt, and a new connection could take a sound route.
    pub(super) fn has_better(&self, connection: &H2Client) -> bool {
        let doubts = &self.gateways.doubts;
        let is_doubted = connection.is_doubted()
            || doubts.contains(|| Some(Subject::Proxy(self.gateway)))
            || doubts.contains(|| Some(Subject::Path(self.path.clone())));
        is_doubted && self.gateways.reports_on(&self.cluster).values().any(|it| it.best_path < BestPath::InDoubt)
    }
}

impl Gateways {
    /// The verdict on a cluster.
    pub(crate) fn reach(self: &Arc<Self>, cluster: &ClusterName) -> ClusterReach {
        // Each request asks, and nearly always needs no more than this.
        if self.links.has_sound_path(cluster.as_str()) {
            return ClusterReach::Reachable;
        }

        let view = (self.view)();
        let connected = self.connected_reports(cluster);
        let is_due = |it: &Arc<LocalGateway>| {
            !connected.contains_key(&it.hbone_address) && self.health.condition(&it.hbone_address).obstacle().is_none()
        };
        // No call would find out that another gateway has a path.
        if connected.values().any(|it| it.best_path >= BestPath::InDoubt) && view.gateways.values().any(is_due) {
            self.follow_reports(&view);
        }

        let is_relayed = view.clusters.get(cluster).is_some_and(|it| !it.peering.reach.relays().is_empty());
        cluster_reach(&Vec::from_iter(self.with_unconnected(connected, &view).into_values()), is_relayed)
    }

    /// Whether a connected gateway has a usable path to a cluster. `None` if no gateway is connected.
    pub(crate) fn has_path(&self, cluster: &ClusterName) -> Option<bool> {
        self.connected_reports(cluster).values().map(|it| it.best_path != BestPath::Down).max()
    }

    /// Returns the clusters that are [lost](ClusterReach::Lost).
    pub fn lost_clusters(self: &Arc<Self>) -> BTreeSet<ClusterName> {
        let mut named = BTreeSet::new();
        self.pool.for_each(|_, connection, _| named.extend(connection.paths.named_as_lost()));
        named.retain(|cluster| self.reach(cluster) == ClusterReach::Lost);
        named
    }

    /// The gateways in the order in which to try them for a service in a cluster.
    pub fn order(&self, view: &View, cluster: &ClusterName, service: &ServiceName) -> Vec<Arc<LocalGateway>> {
        let reports = self.connected_reports(cluster);
        let mut gateways: Vec<_> = view.gateways.values().cloned().collect();
        gateways.sort_by_cached_key(|gateway| {
            let address = gateway.hbone_address;
            let reported = reports.get(&address).map(|it| it.best_path).unwrap_or_default();
            let rank = GatewayRank {
                best_path: self.with_doubt(address, reported),
                has_failed: self.failures.for_cluster(address, cluster).obstacle().is_some(),
                has_stalled: self.failures.for_service(address, cluster, service).obstacle().is_some(),
                // Another gateway would add a hop, and a second process whose exit ends the flow.
                flows: self.as_own(gateway).map_or_else(|| self.health.get(&address).active + 1, |_| 0),
            };
            (rank, rand::random::<u32>())
        });
        gateways
    }

    /// Whether a flow to a cluster need not wait at `gateway`, because it is in doubt or has no path, and `other` is sound.
    pub(super) fn is_outdone(&self, gateway: &LocalGateway, other: &LocalGateway, cluster: &ClusterName) -> bool {
        let reports = self.reports_on(cluster);
        let is_sound =
            |it: &LocalGateway| reports.get(&it.hbone_address).is_some_and(|it| it.best_path < BestPath::InDoubt);
        !is_sound(gateway) && is_sound(other)
    }

    fn reports_on(&self, cluster: &ClusterName) -> BTreeMap<SocketAddr, GatewayReport> {
        self.with_unconnected(self.connected_reports(cluster), &(self.view)())
    }

    fn connected_reports(&self, cluster: &ClusterName) -> BTreeMap<SocketAddr, GatewayReport> {
        let mut reports = BTreeMap::new();
        self.pool.for_each(|address, connection, _| {
            let report = connection.paths.on(cluster.as_str());
            reports
                .insert(*address, GatewayReport { best_path: self.with_doubt(*address, report.best_path), ..report });
        });
        reports
    }

    /// A gateway without a connection is worth a try, unless it has failed or a dial of it is overdue.
    fn with_unconnected(
        &self,
        mut reports: BTreeMap<SocketAddr, GatewayReport>,
        view: &View,
    ) -> BTreeMap<SocketAddr, GatewayReport> {
        let addresses = view.gateways.values().map(|it| it.hbone_address);
        for address in addresses.filter(|it| self.health.condition(it).is_reachable()) {
            let best_path = self.with_doubt(address, BestPath::Good);
            reports.entry(address).or_insert(GatewayReport { best_path, is_lost: None });
        }
        reports
    }

    fn with_doubt(&self, gateway: SocketAddr, reported: BestPath) -> BestPath {
        let is_doubted = self.doubts.contains(|| Some(Subject::Proxy(gateway)));
        if is_doubted { reported.max(BestPath::InDoubt) } else { reported }
    }
}
