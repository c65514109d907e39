//! Compiles Gateways, the VirtualServices bound to them, and Secrets.

mod bind;
mod context;
mod listeners;
mod secrets;
mod servers;
mod tls;

use federation_crds::Manifest;
use federation_crds::istio::Gateway;
use mesh::model::{GatewayConfig, Labels, Workload};

use crate::compiled::Compiled;
use crate::input::Input;
use crate::mesh_config::MeshConfig;
use crate::object;
use crate::security::scope::has_labels;
use crate::traffic;
use context::{Context, SelectedGateway};

pub(crate) use secrets::material;
pub use secrets::{read_secret, share_secret};

/// The label that identifies Istio's own gateways: `ingressgateway`, `egressgateway`.
pub(crate) const GATEWAY_LABEL: &str = "istio";

/// Compiles them into `compiled`.
pub fn compile(input: &Input<'_>, mesh_config: &MeshConfig, compiled: &mut Compiled) {
    let gateways = input.manifests.iter().filter_map(|manifest| match manifest {
        Manifest::Gateway(gateway) => Some(gateway.as_ref()),
        _ => None,
    });
    let mut gateways: Vec<&Gateway> = gateways.collect();
    if gateways.is_empty() {
        return;
    }
    gateways.sort_by_key(|gateway| object::age(&gateway.metadata));
    let bound = traffic::virtual_services(input, mesh_config, &mut compiled.findings);
    for (key, workload) in &input.local.workloads {
        let mine = gateways.iter().filter(|gateway| selects(&gateway.spec.selector, workload));
        let mine: Vec<SelectedGateway<'_>> = mine.map(|gateway| SelectedGateway::new(gateway)).collect();
        if mine.is_empty() {
            continue;
        }
        let context = Context { input, key, workload, bound: &bound };
        let listeners = listeners::build(&context, &mine, compiled);
        let config = compiled.workloads.entry(key.clone()).or_default();
        config.gateway = Some(GatewayConfig { listeners });
        config.inbound.trusted_hops = mesh_config.trusted_hops;
    }
}

/// Whether a workload of any namespace runs the Gateways with a selector. An empty selector selects only workloads with
/// the gateway label, because it would match sidecars, too.
pub(crate) fn selects(selector: &Labels, workload: &Workload) -> bool {
    if selector.is_empty() {
        return workload.labels.get(GATEWAY_LABEL).is_some_and(|value| value.contains("gateway"));
    }
    has_labels(workload, selector)
}

/// Whether a workload is a gateway: by its label, or because a Gateway selects it.
pub(crate) fn is_gateway(input: &Input<'_>, workload: &Workload) -> bool {
    input.manifests.iter().any(|manifest| match manifest {
        Manifest::Gateway(gateway) => selects(&gateway.spec.selector, workload),
        _ => false,
    }) || selects(&Labels::new(), workload)
}

#[cfg(test)]
mod tests;
