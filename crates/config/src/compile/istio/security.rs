//! Compiles PeerAuthentication, RequestAuthentication, AuthorizationPolicy and RateLimitPolicy.

mod authorization;
mod conditions;
mod identities;
mod inline_keys;
mod listener_ports;
mod peer_authentication;
mod rate_limits;
mod scope;
mod service_targets;
mod sources;
mod tokens;
mod warnings;

use std::sync::Arc;

use mesh::model::InboundPolicy;

use crate::compile::compiled::Compiled;
use crate::mesh_config::ROOT_NAMESPACE;
use crate::resolve::Resolved;
use scope::selected;

/// Compiles them into `compiled`.
pub(crate) fn compile(resolved: &Resolved<'_>, compiled: &mut Compiled) {
    let peers = peer_authentication::PeerAuthentications::read(resolved, &mut compiled.findings);
    let access = authorization::read(resolved, &mut compiled.findings);
    let tokens = tokens::read(resolved);
    let key_servers = tokens::key_servers(resolved, &tokens);
    warnings::read(resolved, &mut compiled.findings);
    let limits = rate_limits::read(resolved, &mut compiled.findings);
    let service_targets = service_targets::ServiceTargets::read(resolved);
    let names = identities::LocalNames::new(resolved);
    for (key, workload) in &resolved.local.workloads {
        let (mtls, port_mtls) = peers.of(key, workload);
        let plain_ports = peer_authentication::plain_ports(mtls.as_ref(), &port_mtls);
        if !plain_ports.is_empty() {
            compiled.plain_ports.insert(key.clone(), plain_ports);
        }
        let for_caller = |policy| authorization::for_caller(resolved, policy, &workload.namespace);
        let mut inbound = InboundPolicy {
            mtls,
            port_mtls,
            tokens: selected(&tokens, key, workload),
            key_servers: selected(&key_servers, key, workload).into_iter().map(Arc::unwrap_or_clone).collect(),
            authorization: selected(&access, key, workload).into_iter().map(for_caller).collect(),
            rate_limits: selected(&limits.rates, key, workload),
            body_limits: selected(&limits.bodies, key, workload),
            ..InboundPolicy::default()
        };
        let is_gateway = resolved.gateways.is_gateway(key);
        service_targets.remove_widening(&mut inbound.authorization, is_gateway, &mut compiled.findings);
        if is_gateway {
            inbound.partner_domains = names.partners(&inbound);
            let as_istio =
                resolved.mesh_config.gateways_grant_as_istio.unwrap_or(resolved.local.gateways_grant_as_istio);
            inbound.grants_as_istio = as_istio && !inbound.authorization.is_empty();
        } else if !inbound.authorization.is_empty() || !inbound.rate_limits.is_empty() {
            let root = &resolved.mesh_config.root_namespace;
            inbound.root_namespace = (root != ROOT_NAMESPACE).then(|| root.clone());
            inbound.trusted_proxy_namespaces.clone_from(&resolved.mesh_config.trusted_proxy_namespaces);
        }
        if let Some(gateway) = compiled.workloads.get(key).and_then(|it| it.gateway.as_ref())
            && is_gateway
        {
            listener_ports::translate(&mut inbound, gateway, workload);
        }
        if inbound != InboundPolicy::default() {
            let own = &mut compiled.workloads.entry(key.clone()).or_default().inbound;
            // Other kinds, which may have been compiled before, set the other fields.
            let listeners = std::mem::take(&mut own.listeners);
            *own = InboundPolicy { pool: own.pool.take(), listeners, trusted_hops: own.trusted_hops, ..inbound };
        }
    }
}

#[cfg(test)]
pub(crate) mod tests;
