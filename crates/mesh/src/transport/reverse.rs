//! The decisions of a gateway that only dials, and of its relay (ADR 36).

use crate::model::{ClusterName, RemoteCluster, View};

/// Whether local gateways keep reverse connections to a cluster.
pub fn needs_reverse_connections(view: &View, cluster: &RemoteCluster) -> bool {
    let mut exports = view.services.values().filter_map(|service| service.export.as_ref());
    cluster.peering.awaits_reverse && (cluster.peering.is_relay || exports.any(|export| export.allows(&cluster.name)))
}

/// Whether the local cluster relays a tunnel. `from` is the cluster that TLS has authenticated.
pub fn may_relay(view: &View, from: &ClusterName, to: &ClusterName) -> bool {
    let is_client = |name| view.clusters.get(name).is_some_and(|cluster| cluster.peering.is_relay_client);
    from != to && is_client(from) && is_client(to)
}

/// Whether a cluster may bring the tunnels of other clusters here.
pub fn accepts_relayed(view: &View, relay: &ClusterName) -> bool {
    view.clusters.get(relay).is_some_and(|cluster| cluster.peering.is_relay)
}
