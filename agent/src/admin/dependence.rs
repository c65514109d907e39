//! The document behind `hubctl drain --dry-run`.

use std::sync::Arc;

use admin_api::agent::{Dependence, IngressDependence, ServiceDependence};
use config::{GATEWAY_ROLE_LABEL, SharedInventory};
use discovery::Kind;
use discovery::server::Snapshot;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, Labels, Service, View, Workload};
use mesh::request::{GatewayBackends, Visitors};

use super::restrictions::Policies;

pub(super) fn describe(snapshot: &Snapshot, inventory: &SharedInventory, cluster: &str) -> Option<Dependence> {
    let mut view = snapshot.view(&[Kind::Mesh, Kind::Cluster, Kind::LocalGateway, Kind::Service]);
    let own = Arc::make_mut(view.mesh.as_mut()?);
    let cluster: ClusterName = if cluster.is_empty() { own.cluster.clone() } else { cluster.parse().ok()? };
    own.evacuation = (own.cluster == cluster).then_some(0);

    let drained = view.clusters.values().filter(|it| it.share_percent < 100).map(|it| it.name.to_string()).collect();
    let relay_clients = view.clusters.values().filter(|it| it.peering.is_relay_client);
    let relay_for = relay_clients.map(|it| it.name.to_string()).collect();
    let mut document = Dependence { drained, relay_for, ..Dependence::default() };

    let policies = Policies::of(inventory);
    for (name, service) in view.services.iter().filter(|(_, it)| !is_gateway(it)) {
        let ready = service.endpoints.iter().filter(|it| it.ready).count();
        document.local_pods.extend((ready > 0).then(|| (name.to_string(), ready)));
        if service.export.is_some() || !service.imports.is_empty() {
            document.restrictions.insert(name.to_string(), policies.on(service, snapshot));
        }
        if let Some(found) = mesh::request::dependence(&view, service, &cluster) {
            let pods = found.pods.iter().map(|(cluster, pods)| (cluster.to_string(), *pods)).collect_tree();
            let row = ServiceDependence {
                pods,
                obstacle: found.obstacle,
                global: service.global,
                headless: service.headless,
            };
            document.services.insert(name.to_string(), row);
        }
    }

    document.access = super::access::describe(&view, snapshot, inventory);

    for gateway in snapshot.gateways() {
        let view = View { workload: Some(Arc::new(gateway.clone())), ..view.clone() };
        for (service, obstacle) in mesh::request::gateway_obstacles(&view, &cluster) {
            document.services.entry(service.to_string()).and_modify(|row| _ = row.obstacle.get_or_insert(obstacle));
        }
        if view.cluster() == Some(&cluster) && !is_egress(gateway) {
            document.ingress.extend(ingress_dependence(&view, gateway));
        }
    }

    Some(document)
}

/// Describes how the visitors of an ingress gateway depend on this cluster. `None` if another cluster is known to serve
/// them. The agent does not know the state of the paths between gateways, so it judges availability by the clusters'
/// leases.
fn ingress_dependence(view: &View, gateway: &Workload) -> Option<IngressDependence> {
    let obstacle = match GatewayBackends::of(view).visitors(view, |_| None) {
        Visitors::Leave => return None,
        Visitors::LeaveUnverified => None,
        Visitors::Stay(why) => Some(why.to_string()),
    };
    Some(IngressDependence { gateway: format!("{}/{}", gateway.namespace, gateway.name), obstacle })
}

fn is_egress(gateway: &Workload) -> bool {
    let role = gateway.labels.get(GATEWAY_ROLE_LABEL).or_else(|| gateway.labels.get("istio"));
    role.is_some_and(|it| it.contains("egress"))
}

/// Its visitors are moved by a load balancer.
fn is_gateway(service: &Service) -> bool {
    let has_role = |labels: &Labels| {
        labels.contains_key(GATEWAY_ROLE_LABEL) || labels.get("istio").is_some_and(|it| it.contains("gateway"))
    };
    service.export.is_none() && service.endpoints.iter().any(|it| has_role(&it.labels))
}
