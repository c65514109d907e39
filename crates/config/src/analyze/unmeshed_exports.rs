//! Exports of servers without a sidecar: pods that other clusters cannot call, and annotations that have no effect.

use federation_crds::{EXTERNAL_ANNOTATION, Kind, Manifest};
use mesh::model::{HostHop, ServiceConfig, ServiceName, UnusableRule};

use super::exported_routing::object;
use super::findings::Findings;
use crate::LocalService;
use crate::finding::codes;
use crate::resolve::store::Store;

pub(super) fn check(store: &Store, name: &ServiceName, config: &ServiceConfig, found: &mut Findings) {
    let Some(service) = store.services_with_endpoints().get(name) else { return };
    if service.names.external_name.is_none() {
        check_external_annotation(store, name, found);
    }
    check_host_hops(name, service, config, found);

    let Some((effect, hint)) = problem(service, store.mesh_config.network.is_some()) else { return };
    let message = format!("other clusters {effect} {name}, because its pods have no sidecar");
    found.add(object("ServiceExport", name), codes::EXPORT_NOT_CALLABLE, "", message, hint);
}

/// Reports the ports of an exported host whose calls fail, because the gateways cannot apply its rule.
fn check_host_hops(name: &ServiceName, service: &LocalService, config: &ServiceConfig, found: &mut Findings) {
    for port in &service.ports {
        let Some(Err(why)) = HostHop::of(config, name.namespace(), port, &service.endpoints).map(|it| it.policy) else {
            continue;
        };
        let message = format!("other clusters cannot call {name}:{}: {}", port.number, why.message());
        found.add(object("ServiceExport", name), codes::EXPORT_NOT_CALLABLE, "", message, UnusableRule::HINT);
    }
}

/// Reports `isthmus.dev/external: allow` on the export of a Service that is not of type ExternalName, where it has no
/// effect.
fn check_external_annotation(store: &Store, name: &ServiceName, found: &mut Findings) {
    let key = crate::object::key(Kind::ServiceExport, name.namespace().as_str(), name.name());
    let Some(Manifest::ServiceExport(export)) = store.object(&key) else { return };
    if federation_crds::allows_external(export) {
        let path = format!("metadata.annotations[{EXTERNAL_ANNOTATION:?}]");
        let message = format!("has no effect: the Service {name} is not of type ExternalName");
        let hint = "remove the annotation; to export pods without a sidecar, use isthmus.dev/unmeshed: allow";
        found.add(object("ServiceExport", name), codes::WITHOUT_EFFECT, &path, message, hint);
    }
}

fn problem(service: &LocalService, has_network: bool) -> Option<(&'static str, &'static str)> {
    if service.endpoints.is_empty() || service.endpoints.iter().any(|it| it.identity.is_some()) {
        None
    } else if service.endpoints.iter().all(|it| it.unmeshed_identity.is_none()) {
        Some(("cannot call", "inject sidecars, or annotate the ServiceExport with isthmus.dev/unmeshed: allow"))
    } else if service.headless && !has_network {
        Some((
            "get no address for",
            "inject sidecars, or set isthmus.network in MeshConfig if the pods share a network",
        ))
    } else {
        service.ports.iter().any(|port| port.protocol.is_udp()).then_some(("cannot send UDP to", "inject sidecars"))
    }
}
