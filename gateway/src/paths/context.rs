//! What the tasks of all paths share.

use std::collections::BTreeSet;
use std::sync::Arc;

use http_proxy::ProxyRoute;
use identity::{Credentials, PeerIdentity};
use mesh::model::{ClusterName, Reach, RemoteCluster, RemoteGateway, TrustDomain, View};
use quinn::Endpoint;
use tokio::sync::watch;

use super::arrivals::Arrivals;
use super::ended::EndedGateways;
use super::holders::Holders;
use super::reports::Reports;
use crate::records::metrics::Metrics;
use crate::tunnel::opener::Opener;
use crate::tunnel::quic::{Exiting, PathMemories, SharedMinRtt, Windows};
use crate::tunnel::settings::{LaneSettings, TunnelSettings};
use crate::tunnel::stream::ConnectionFlows;

/// The remote gateway of a path; a change of any field makes another path.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Target {
    pub(crate) cluster: ClusterName,
    pub(crate) trust_domain: TrustDomain,
    pub(crate) gateway: RemoteGateway,
    pub(crate) reach: Reach,
}

impl Target {
    /// The gateways of the clusters that are wanted.
    pub(crate) fn all(view: &View, is_wanted: impl Fn(&RemoteCluster) -> bool) -> BTreeSet<Self> {
        let clusters = view.clusters.values().filter(|cluster| is_wanted(cluster));
        clusters.flat_map(|cluster| cluster.gateways.iter().map(|gateway| Self::new(cluster, gateway))).collect()
    }

    fn new(cluster: &RemoteCluster, gateway: &RemoteGateway) -> Self {
        Self {
            cluster: cluster.name.clone(),
            trust_domain: cluster.trust_domain.clone(),
            gateway: gateway.clone(),
            reach: cluster.peering.reach.clone(),
        }
    }

    pub(super) fn tcp_address(&self) -> &str {
        self.gateway.tcp_address.as_ref().unwrap_or(&self.gateway.quic_address)
    }

    pub(super) fn is_relayed(&self) -> bool {
        matches!(self.reach, Reach::Relayed(_))
    }
}

/// What peers share.
#[derive(Debug)]
pub(crate) struct PathsContext {
    /// The gateway's name.
    pub(crate) name: String,
    /// The endpoints that dial, each with a UDP port of its own. The first also listens.
    pub(crate) endpoints: Vec<Endpoint>,
    pub(crate) credentials: Credentials,
    pub(crate) view: watch::Receiver<Arc<View>>,
    pub(crate) metrics: Metrics,
    pub(crate) tunnel: TunnelSettings,
    pub(crate) lanes: LaneSettings,
    /// The minimum RTT of all connections.
    pub(crate) min_rtt: SharedMinRtt,
    /// Set when the gateway closes its connections.
    pub(crate) exiting: Exiting,
    pub(crate) reports: Reports,
    pub(crate) arrivals: Arrivals,
    pub(crate) holders: Holders,
    pub(crate) ended: EndedGateways,
    pub(crate) memories: PathMemories,
}

impl PathsContext {
    /// Whether flows still go to the cluster of a target.
    pub(super) fn needs_cluster_of(&self, target: &Target) -> bool {
        self.view.borrow().clusters.get(&target.cluster).is_some_and(|cluster| cluster.needs_paths())
    }

    /// The HTTP proxy through which a gateway is dialled.
    pub(crate) fn proxy_to(&self, target: &Target) -> Option<ProxyRoute> {
        let uses_proxy = self.tunnel.outbound_only && target.reach == Reach::Direct;
        uses_proxy.then(|| ProxyRoute::to(target.tcp_address()))?
    }

    /// Whether this gateway allows lanes to and from the gateways of a cluster. Each end must be able to dial them.
    pub(crate) fn splices_with(&self, cluster: &ClusterName) -> bool {
        self.lanes.splice_with.contains(cluster)
            && !self.tunnel.outbound_only
            && self.view.borrow().clusters.get(cluster).is_some_and(|it| it.peering.is_symmetric())
    }

    /// Begins to track the streams of a new connection.
    pub(super) fn flows_of(&self, wire: &Opener, peer: &PeerIdentity) -> ConnectionFlows {
        wire.quic().map_or_else(ConnectionFlows::new, |quic| self.flows_over_quic(quic, peer))
    }

    /// Prepares a new QUIC connection, whether dialled or accepted: sets its flow-control windows, and shares the
    /// congestion estimates of its path with it.
    pub(crate) fn flows_over_quic(&self, connection: &quinn::Connection, peer: &PeerIdentity) -> ConnectionFlows {
        self.memories.join(connection, peer.id.trust_domain());

        let connections = self.endpoints.iter().map(Endpoint::open_connections).sum();
        ConnectionFlows::over_quic(connection, Windows::over_quic(self.tunnel.stream_window, connections))
    }
}
