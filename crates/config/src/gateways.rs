//! Compiles Gateways, the VirtualServices bound to them, and Secrets.

mod bind;
mod context;
mod listeners;
mod proxy_protocol;
mod secrets;
mod servers;
mod tls;

use mesh::model::GatewayConfig;

use crate::compiled::Compiled;
use crate::resolve::Resolved;
use crate::traffic::BoundRoutes;
use context::{Context, SelectedGateway};

pub(crate) use proxy_protocol::expects_proxy_protocol;
pub use secrets::read_secret;
pub(crate) use secrets::{CredentialKind, check_secret, gateway_node_id, material, share_material, share_secret};

/// Compiles them into `compiled`. `bound` are the VirtualServices, in order of precedence.
pub(crate) fn compile(resolved: &Resolved<'_>, bound: &[BoundRoutes], compiled: &mut Compiled) {
    let (trusted_hops, bindings) = (resolved.mesh_config.trusted_hops, bind::Bindings::new(bound));
    for (key, workload) in &resolved.local.workloads {
        if trusted_hops > 0 && resolved.gateways.is_gateway(key) {
            compiled.workloads.entry(key.clone()).or_default().inbound.trusted_hops = trusted_hops;
        }
        let mine: Vec<_> = resolved.gateways.run_by(key).map(|it| SelectedGateway::new(it.gateway)).collect();
        if !mine.is_empty() {
            let context = Context { resolved, key, workload, bindings: &bindings };
            let listeners = listeners::build(&context, &mine, compiled);
            let proxy_protocol = mine.iter().fold(false, |expects, gateway| {
                expects | expects_proxy_protocol(resolved, key, (&gateway.origin, "spec.selector"), compiled)
            });
            compiled.workloads.entry(key.clone()).or_default().gateway =
                Some(GatewayConfig { listeners, proxy_protocol, ..GatewayConfig::default() });
        }
    }
}

#[cfg(test)]
mod tests;
