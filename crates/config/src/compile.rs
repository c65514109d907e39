//! The single entry point: compiles all manifests of a cluster into the configuration of its proxies.
//!
//! `istio`, [`gateway_api`] and `responses` each compile their own kinds and do not import each other. The other modules
//! hold what they share, and the limits on the result.

pub(crate) mod compiled;
pub mod exported;
mod failing;
pub mod gateway_api;
pub(crate) mod istio;
mod json_size;
mod memo;
mod pod_listeners;
mod proxy_protocol;
mod request_limits;
mod responses;
pub(crate) mod secrets;
mod size_limit;
mod unprotected;
mod widen;

use crate::resolve::Resolved;
use crate::resolve::input::Input;
use compiled::Compiled;
use istio::gateways::{self, Bindings, Party};
use istio::{security, telemetry, traffic};
use memo::Memo;

/// The compiled routes of one compilation. They are valid for the next if it has the same other objects and services.
#[derive(Debug, Default)]
pub(crate) struct RouteMemo {
    virtual_services: Memo<traffic::Remembered>,
    gateway_api: Memo<gateway_api::Remembered>,
    sizes: size_limit::RuleSizes,
}

/// Compiles the configuration of a cluster. It never fails and does not depend on the order of the manifests.
pub fn compile(input: &Input<'_>) -> Compiled {
    compile_resolved(&Resolved::new(input))
}

pub(crate) fn compile_resolved(resolved: &Resolved<'_>) -> Compiled {
    compile_remembering(resolved, &mut RouteMemo::default())
}

pub(crate) fn compile_remembering(resolved: &Resolved<'_>, memo: &mut RouteMemo) -> Compiled {
    let mut compiled = Compiled { findings: resolved.findings.clone(), ..Compiled::default() };
    let routes = traffic::compile_routes(resolved, &mut memo.virtual_services, &mut compiled);
    traffic::compile_policies(resolved, &mut compiled);
    add_listeners(resolved, &routes, memo, &mut compiled);
    size_limit::limit_routes(&mut memo.sizes, &mut compiled);
    size_limit::limit_destination_rules(&mut compiled);
    add_workloads(resolved, compiled)
}

/// Runs only the steps that read routes. Of the rest, a step may depend on routes only through `entries`.
pub(crate) fn compile_routes(resolved: &Resolved<'_>, memo: &mut RouteMemo) -> Compiled {
    let mut compiled = Compiled { findings: resolved.findings.clone(), ..Compiled::default() };
    let routes = traffic::compile_routes(resolved, &mut memo.virtual_services, &mut compiled);
    add_listeners(resolved, &routes, memo, &mut compiled);
    size_limit::limit_routes(&mut memo.sizes, &mut compiled);
    compiled.findings.sort();
    compiled
}

/// Compiles workloads that run no Gateway. It skips the steps that visit every service, so services get no configuration.
pub(crate) fn compile_sidecars(resolved: &Resolved<'_>) -> Compiled {
    let mut compiled = Compiled { findings: resolved.findings.clone(), ..Compiled::default() };
    traffic::compile_for_sidecars(resolved, &mut compiled);
    add_workloads(resolved, compiled)
}

/// Earlier servers win a conflict, so that no other namespace can displace those of a pod's owners.
fn add_listeners(
    resolved: &Resolved<'_>,
    routes: &[traffic::BoundRoutes],
    memo: &mut RouteMemo,
    compiled: &mut Compiled,
) {
    let bindings = Bindings::new(routes);
    gateways::compile(resolved, &bindings, Party::Owners, compiled);
    let placeholders = gateway_api::compile(resolved, &mut memo.gateway_api, compiled);
    gateways::compile(resolved, &bindings, Party::Guests, compiled);
    for config in compiled.workloads.values_mut().flat_map(|it| &mut it.gateway) {
        pod_listeners::finish(config, &placeholders);
    }
}

fn add_workloads(resolved: &Resolved<'_>, mut compiled: Compiled) -> Compiled {
    gateways::set_trusted_hops(resolved, &mut compiled);
    traffic::set_default_retry(resolved, &mut compiled);
    security::compile(resolved, &mut compiled);
    responses::compile(resolved, &mut compiled);
    telemetry::compile(resolved, &mut compiled);
    let mesh_config = &resolved.mesh_config;
    if !mesh_config.paths.is_default() || mesh_config.istio_access_log || resolved.local.cluster_domain.is_some() {
        for key in resolved.local.workloads.keys() {
            let config = compiled.workloads.entry(key.clone()).or_default();
            config.paths = mesh_config.paths;
            config.istio_access_log = mesh_config.istio_access_log;
            config.cluster_domain.clone_from(&resolved.local.cluster_domain);
        }
    }
    compiled.findings.sort();
    compiled.findings.dedup();
    compiled
}
