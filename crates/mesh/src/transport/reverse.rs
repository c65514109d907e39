//! The decisions of a gateway that only dials, and of its relay (ADR 36).

use crate::model::{ClusterName, RemoteCluster, View};

/// Whether local gateways keep reverse connections to a cluster.
pub fn needs_reverse_connections(view: &View, cluster: &RemoteCluster) -> bool {
    let may_call = || view.services.values().any(|service| cluster.is_offered(service));
    cluster.peering.awaits_reverse && (cluster.peering.is_relay || may_call())
}

/// Whether the local cluster relays a tunnel. `from` is the cluster that TLS has authenticated.
pub fn may_relay(view: &View, from: &ClusterName, to: &ClusterName) -> bool {
    let may_reach = |name: &ClusterName, other: &ClusterName| {
        let client = view.clusters.get(name).filter(|cluster| cluster.peering.is_relay_client);
        client.is_some_and(|cluster| cluster.scope.as_ref().is_none_or(|scope| scope.allows_peer(other)))
    };
    from != to && may_reach(from, to) && may_reach(to, from)
}

/// Whether a cluster may bring the tunnels of other clusters here.
pub fn accepts_relayed(view: &View, relay: &ClusterName) -> bool {
    view.clusters.get(relay).is_some_and(|cluster| cluster.peering.is_relay)
}
