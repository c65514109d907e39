//! What a change of pods and endpoints does to the result of [`compile`](crate::compile()), without compiling it all.
//!
//! Mostly nothing but the configuration of those pods. This module knows the exceptions: whatever in the compiler reads
//! endpoints, or lets a workload affect more than itself, must be named here. [`RouteCompiler`] does the same for routes.

mod routes;

use federation_crds::{Kind, Manifest};
use mesh::model::{Endpoint, ServiceName, Workload, changed_shared_keys};

use crate::compile::compile_sidecars;
use crate::compile::compiled::Compiled;
use crate::inventory::SharedInventory;
use crate::inventory::slices::{Mention, as_slice, service_of};
use crate::object::{self, has_labels};
use crate::resolve::Resolved;
use crate::resolve::input::Input;
use crate::resolve::local::LocalCluster;
use crate::resolve::owners::Owners;

pub use routes::{RouteCompiler, RouteUpdate};

/// The kinds that are no part of a sidecar's own configuration. They are most of a cluster's objects.
const ABOUT_SERVICES: [Kind; 15] = [
    Kind::Service,
    Kind::EndpointSlice,
    Kind::ServiceExport,
    Kind::VirtualService,
    Kind::DestinationRule,
    Kind::ClusterTrafficPolicy,
    Kind::Secret,
    Kind::HttpRoute,
    Kind::GrpcRoute,
    Kind::TlsRoute,
    Kind::TcpRoute,
    Kind::UdpRoute,
    Kind::ListenerSet,
    Kind::BackendTlsPolicy,
    Kind::ReferenceGrant,
];

/// Whether a change of a service's endpoints matters beyond these pods: findings depend on whether it has sidecars, and
/// ServiceEntries select endpoints.
pub fn affects_configuration(
    manifests: &[Manifest],
    service: &ServiceName,
    before: &[Endpoint],
    after: &[Endpoint],
) -> bool {
    let has_sidecars = |endpoints: &[Endpoint]| endpoints.iter().any(|endpoint| endpoint.identity.is_some());
    let mut selectors = manifests.iter().filter_map(|manifest| match manifest {
        Manifest::ServiceEntry(entry) if object::namespace(&entry.metadata) == service.namespace().as_str() => {
            Some(&entry.spec.workload_selector.as_ref()?.labels)
        }
        _ => None,
    });
    has_sidecars(before) != has_sidecars(after)
        || selectors.any(|labels| {
            let mut endpoints = before.iter().chain(after);
            endpoints.any(|endpoint| labels.iter().all(|(key, value)| endpoint.labels.get(key) == Some(value)))
        })
}

/// Whether a change of pods and endpoints may have changed which ReferenceGrants the backends of Gateways need.
pub fn changes_owners_of_backends(inventory: &SharedInventory, before: &LocalCluster, after: &LocalCluster) -> bool {
    if !inventory.manifests.has_api_gateways() {
        return false;
    }
    let addresses = after.pod_addresses.changed_since(&before.pod_addresses);
    if addresses.iter().any(|address| inventory.manifests.has_entry_at(*address)) {
        return true;
    }
    let slices = inventory.slices.mentioning(addresses.into_iter().map(Mention::Address));
    let listing = slices.into_iter().filter_map(as_slice).map(service_of);
    let listing = listing.filter_map(|(namespace, name)| format!("{namespace}/{name}").parse::<ServiceName>().ok());
    let versions = [before, after].map(|local| (local, Owners::new(local)));
    changed_shared_keys(&before.services, &after.services).into_iter().cloned().chain(listing).any(|name| {
        let [old, new] = versions.each_ref().map(|(local, owners)| {
            local.services.get(&name).map(|service| owners.of_endpoints(name.namespace(), &service.endpoints))
        });
        old != new
    })
}

/// Compiles `workloads` and `plain_ports` for an input that has all services but only some workloads. If the findings are
/// the same before and after a change of these workloads, those of the whole cluster are, too.
///
/// `None` if one of them matters beyond itself: it runs Gateways, may read the Secret of a DestinationRule, or has ingress
/// listeners of a Sidecar, which are checked against all workloads together.
pub fn compile_workloads(input: &Input<'_>) -> Option<Compiled> {
    let manifests = input.manifests.iter().filter(|manifest| !ABOUT_SERVICES.contains(&manifest.kind()));
    let manifests: Vec<Manifest> = manifests.cloned().collect();
    let resolved = Resolved::new(&Input { manifests: &manifests, ..*input });
    // Without the Services it is unknown which pods of its namespace a Gateway of the Gateway API runs on.
    let may_run_api_gateway = |key: &str| {
        let mut namespaces = resolved.gateway_api.gateways.iter().map(|gateway| gateway.manifest.namespace());
        namespaces.any(|it| it == object::namespace_of_key(key))
            && input.local.pods.get(key).is_none_or(|pod| !pod.has_sidecar)
    };
    let is_gateway = |key| {
        resolved.gateways.is_gateway(key) || resolved.gateways.run_by(key).next().is_some() || may_run_api_gateway(key)
    };
    if input.local.workloads.iter().any(|(key, workload)| is_gateway(key) || has_own_destination_rule(input, workload))
    {
        return None;
    }
    let compiled = compile_sidecars(&resolved);
    compiled.workloads.values().all(|config| config.inbound.listeners.is_empty()).then_some(compiled)
}

fn has_own_destination_rule(input: &Input<'_>, workload: &Workload) -> bool {
    let mut selectors = input.manifests.iter().filter_map(|manifest| match manifest {
        Manifest::DestinationRule(rule) => Some(&rule.spec.workload_selector.as_ref()?.match_labels),
        _ => None,
    });
    selectors.any(|labels| !labels.is_empty() && has_labels(&workload.labels, labels))
}
