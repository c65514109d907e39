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
mod http;
mod http_match;
pub(crate) mod objects;
mod opaque;
mod pool;
mod retries;
mod service_entry;
mod services;
mod sidecar;
mod traffic_policy;
mod virtual_service;
mod wildcard_budget;

use crate::compile::compiled::Compiled;
use crate::compile::memo::Memo;
use crate::resolve::Resolved;

pub(crate) use retries::set_default_retry;
pub(crate) use virtual_service::{BoundRoutes, Remembered};

/// Compiles the hosts and their routes. Returns the VirtualServices in order of precedence, which gateways bind too.
pub(crate) fn compile_routes(
    resolved: &Resolved<'_>,
    memo: &mut Memo<Remembered>,
    compiled: &mut Compiled,
) -> Vec<BoundRoutes> {
    service_entry::compile(resolved, compiled);
    let routes = virtual_service::compile(resolved, memo, &mut compiled.findings);
    bind::routes(resolved, &routes, compiled);
    routes
}

/// Compiles the other kinds, for the hosts that `compiled` has.
pub(crate) fn compile_policies(resolved: &Resolved<'_>, compiled: &mut Compiled) {
    destination_rule::compile(resolved, compiled);
    sidecar::compile(resolved, compiled);
    clusters::compile(resolved, &resolved.mesh_config, compiled);
    services::compile(resolved, compiled);
}

/// Compiles only what the configuration of a sidecar's own workload, or a finding about it, can depend on.
pub(crate) fn compile_for_sidecars(resolved: &Resolved<'_>, compiled: &mut Compiled) {
    service_entry::compile(resolved, compiled);
    sidecar::compile(resolved, compiled);
}

#[cfg(test)]
mod tests;
