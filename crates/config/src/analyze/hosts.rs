//! Hosts of VirtualServices that the Gateway they are bound to does not serve.

use mesh::model::HostPattern;

use super::findings::Findings;
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::routes::{Parent, Route, attach, server_host};

/// Reports each VirtualService that has no host in common with the servers of one of its Gateways.
pub(super) fn check(resolved: &Resolved<'_>, route: &Route<'_>, findings: &mut Findings) {
    let Route { manifest, object, namespace, parents, .. } = route;
    let hosts = object.spec.hosts.iter();
    let hosts: Vec<HostPattern> =
        hosts.filter_map(|it| resolved.hosts.requested_name(it, namespace).parse().ok()).collect();
    for Parent { name, gateway, .. } in parents.iter().filter(|it| it.path.starts_with("spec.gateways")) {
        let Some(gateway) = gateway else { continue };
        let served = gateway.spec.servers.iter().flat_map(|server| &server.hosts);
        let mut served = served.filter_map(|text| server_host(text, crate::object::namespace(&gateway.metadata)));
        if served.any(|server| hosts.iter().any(|host| attach(&server, namespace, host).is_some())) {
            continue;
        }
        let message = format!("Gateway {name} serves none of {}", object.spec.hosts.join(", "));
        let hint = "add the host to spec.servers[].hosts of the Gateway, as a fully qualified name";
        findings.add_for(manifest, codes::HOST_NOT_IN_GATEWAY, "spec.hosts", message, hint);
    }
}
