//! Describes the cluster's callers and compiled policies, so that `hubctl drain` can evaluate them as the proxies do.

use config::SharedInventory;
use config::resolve::addresses::own_workload_key;
use discovery::Kind;
use discovery::server::Snapshot;
use mesh::model::{Endpoint, InboundPolicy, Service, View};
use mesh::request::ClusterAccess;
use prost::Message as _;

use super::restrictions::workload;

/// Returns the [`ClusterAccess`] as JSON. The view must have the mesh, its gateways and all services.
pub(super) fn describe(view: &View, snapshot: &Snapshot, inventory: &SharedInventory) -> Option<serde_json::Value> {
    let gateway_address = view.gateways.values().next().map(|gateway| gateway.hbone_address.ip());
    let mut access = ClusterAccess::new(view.mesh.as_ref()?.trust_domain.clone(), gateway_address);

    for (key, resource) in snapshot.of_kind(Kind::Workload) {
        let Ok(caller) = api::discovery::Workload::decode(resource.bytes.as_slice()) else { continue };
        let address = inventory.pods.get(key).and_then(|pod| pod.addresses.first().copied());
        access.add_caller(&caller.namespace, &caller.service_account, address);
    }

    let is_shared = |service: &Service| service.export.is_some() || !service.imports.is_empty();
    for service in view.services.values().filter(|it| it.exists_locally() && is_shared(it)) {
        let policy_of = |endpoint: &Endpoint| policy(snapshot, service, endpoint);
        access.add_service(&service.name, &service.ports, &service.endpoints, policy_of);
    }
    serde_json::to_value(access).ok()
}

/// Returns the inbound policy of a pod. `None` for a meshed pod that cannot be looked up, which `super::restrictions`
/// reports.
fn policy(snapshot: &Snapshot, service: &Service, endpoint: &Endpoint) -> Option<InboundPolicy> {
    match own_workload_key(service.name.namespace(), endpoint).and_then(|key| workload(snapshot, &key)) {
        Some(workload) => Some(workload.config.inbound.clone()),
        None => endpoint.identity.is_none().then(InboundPolicy::default),
    }
}
