//! Which local gateways have lately let this proxy down. Each is avoided for a time that doubles with each failure.

use std::net::SocketAddr;

use mesh::model::{ClusterName, ServiceName};
use mesh::request::Condition;

use crate::transport::health::HealthTable;

/// Gateways are known by their HBONE addresses. Clones share the records.
#[derive(Clone, Default)]
pub(super) struct GatewayFailures {
    failures: HealthTable<(SocketAddr, ClusterName)>,
    /// By service, because a frozen server looks the same as a stalled gateway.
    stalls: HealthTable<(SocketAddr, ClusterName, ServiceName)>,
}

impl GatewayFailures {
    /// A gateway has failed a flow that another one forwarded.
    pub(super) fn record_failure(&self, gateway: SocketAddr, cluster: &ClusterName) {
        self.failures.record_unreachable(&(gateway, cluster.clone()));
    }

    /// Nothing came back through a gateway.
    pub(super) fn record_stall(&self, gateway: SocketAddr, cluster: &ClusterName, service: &ServiceName) {
        self.stalls.record_unreachable(&(gateway, cluster.clone(), service.clone()));
    }

    pub(super) fn record_success(&self, gateway: SocketAddr, cluster: &ClusterName, service: &ServiceName) {
        self.failures.entry(&(gateway, cluster.clone())).lock().record_reached();
        self.stalls.entry(&(gateway, cluster.clone(), service.clone())).lock().record_reached();
    }

    /// The condition of a gateway for flows to a cluster.
    pub(super) fn for_cluster(&self, gateway: SocketAddr, cluster: &ClusterName) -> Condition {
        self.failures.condition(&(gateway, cluster.clone()))
    }

    /// What the stalls of one service's connections add to that.
    pub(super) fn for_service(&self, gateway: SocketAddr, cluster: &ClusterName, service: &ServiceName) -> Condition {
        self.stalls.condition(&(gateway, cluster.clone(), service.clone()))
    }

    /// Whether a gateway has failed or stalled, and forwarded no such flow since.
    pub(super) fn is_unproven(&self, gateway: SocketAddr, cluster: &ClusterName, service: &ServiceName) -> bool {
        !self.for_cluster(gateway, cluster).max(self.for_service(gateway, cluster, service)).is_reachable()
    }
}

#[cfg(test)]
mod tests {
    use mesh::model::Namespace;

    use super::*;

    #[test]
    fn a_frozen_server_does_not_keep_other_services_from_a_gateway() {
        let failures = GatewayFailures::default();
        let gateway = "127.0.0.1:15008".parse().unwrap();
        let west = ClusterName::new("west").unwrap();
        let services =
            ["frozen", "healthy"].map(|name| ServiceName::new(Namespace::new("shop").unwrap(), name).unwrap());
        let unproven = || services.each_ref().map(|service| failures.is_unproven(gateway, &west, service));
        failures.record_stall(gateway, &west, &services[0]);
        assert_eq!(unproven(), [true, false]);
        failures.record_failure(gateway, &west);
        assert_eq!(unproven(), [true, true]);
        failures.record_success(gateway, &west, &services[1]);
        assert_eq!(unproven(), [true, false]);
    }
}
