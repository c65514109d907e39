//! Compiles Istio's Gateways and the VirtualServices bound to them.

mod bind;
mod context;
mod guests;
mod listeners;
mod servers;
mod tls;

use crate::compile::compiled::Compiled;
use crate::compile::proxy_protocol::expects_proxy_protocol;
use crate::resolve::Resolved;
use crate::resolve::gateways::Gateways;
use context::{Context, SelectedGateway};

pub(crate) use bind::Bindings;

/// Whose Gateways are added to a pod.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Party {
    /// The pod's namespace and the root namespace.
    Owners,
    /// All other namespaces.
    Guests,
}

/// Adds the servers of one party to the listeners that the pods have already.
pub(crate) fn compile(resolved: &Resolved<'_>, bindings: &Bindings<'_>, party: Party, compiled: &mut Compiled) {
    let claims = guests::OwnerClaims::new(resolved);
    let all = Gateways::of(resolved);
    for (key, workload) in all.running().into_iter().filter_map(|key| resolved.workloads().get_key_value(key)) {
        let mut gateways: Vec<_> = all.run_by(key).map(|it| SelectedGateway::new(&it.gateway)).collect();
        gateways.retain(|it| resolved.owns_pod(&it.origin.namespace, key) == (party == Party::Owners));
        if gateways.is_empty() {
            continue;
        }
        let mut config = compiled.workloads.get_mut(key).and_then(|it| it.gateway.take()).unwrap_or_default();
        let context = Context { resolved, key, workload, bindings, claims: &claims };
        listeners::add(&context, &gateways, &mut config.listeners, compiled);
        for gateway in &gateways {
            config.proxy_protocol |=
                expects_proxy_protocol(resolved, key, (&gateway.origin, "spec.selector"), compiled);
        }
        compiled.workloads.entry(key.clone()).or_default().gateway = Some(config);
    }
}

#[cfg(test)]
mod tests;
