//! Compiles VirtualService, DestinationRule, ServiceEntry, WorkloadEntry and Sidecar.
//!
//! Every kind is read in Istio's order (oldest first, then by name and namespace), so the order of the manifests does not
//! matter. Names are resolved against the registry: local services, imported services, hosts of ServiceEntries.

mod balancer;
mod bind;
mod clusters;
mod costly_rules;
mod delegate;
mod destination;
mod destination_rule;
mod host_names;
mod http;
mod http_match;
pub(crate) mod objects;
mod opaque;
mod pool;
mod retries;
mod service_entry;
mod services;
pub(crate) mod sidecar;
mod traffic_policy;
mod virtual_service;
mod wildcard_budget;

use std::sync::Arc;

use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::model::{ServiceConfig, ServiceName};

use crate::compile::compiled::Entries;
use crate::finding::Finding;
use crate::object::reference_of;
use crate::resolve::Resolved;

pub(crate) use clusters::index as index_cluster_policies;
pub(crate) use host_names::listed as listed_host_names;
pub(crate) use retries::default_retry;
pub(crate) use service_entry::registry;
pub(crate) use virtual_service::{BoundRoutes, of_gateways as routes_of_gateways};

/// Enters an object under its hosts.
pub(crate) fn index(resolved: &Resolved<'_>, key: &ManifestKey, findings: &mut Vec<Finding>) {
    match key.kind {
        Kind::VirtualService => virtual_service::index(resolved, key),
        Kind::DestinationRule => destination_rule::index(resolved, key, findings),
        _ => {}
    }
}

/// Reports what is wrong with an object, whether or not it applies to anything.
pub(crate) fn report(resolved: &Resolved<'_>, manifest: &Manifest, findings: &mut Vec<Finding>) {
    let key = &manifest.key();
    let notes = &mut objects::Notes { object: Arc::new(reference_of(key.clone())), findings };
    match manifest {
        Manifest::VirtualService(it) if it.spec.hosts.is_empty() => virtual_service::note_unused(resolved, key, notes),
        Manifest::DestinationRule(_) => destination_rule::report(resolved, key),
        Manifest::Sidecar(_) => sidecar::report(resolved, key, notes),
        _ => {}
    }
}

/// What these kinds configure for a local or imported service.
pub(crate) fn of_service(resolved: &Resolved<'_>, name: &ServiceName) -> ServiceConfig {
    let mut config = bind::of_service(resolved, name);
    config.destinations = destination_rule::of_service(resolved, name);
    config.clusters = clusters::of_service(resolved, name);
    services::configure(resolved, name, &mut config);
    config
}

/// The hosts that are not services, with their routes and rules.
pub(crate) fn entries(resolved: &Resolved<'_>, findings: &mut Vec<Finding>) -> Entries {
    let mut entries = Arc::unwrap_or_clone(registry(resolved));
    bind::entries(resolved, &mut entries.services, findings);
    host_names::add_entries(resolved, &mut entries.services);
    destination_rule::bind_entries(resolved, &mut entries.services, findings);
    entries
}

#[cfg(test)]
mod tests;
