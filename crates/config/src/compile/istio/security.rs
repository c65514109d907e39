//! Compiles PeerAuthentication, RequestAuthentication, AuthorizationPolicy and RateLimitPolicy.

mod authorization;
mod conditions;
mod identities;
mod inline_keys;
mod listener_ports;
mod peer_authentication;

mod service_targets;
mod sources;
mod tokens;
mod warnings;

use std::sync::Arc;

use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::model::{InboundPolicy, Namespace};

use crate::compile::request_limits::{body_limit, rate_limits};
use crate::finding::Finding;
use crate::mesh_config::ROOT_NAMESPACE;
use crate::resolve::Resolved;
use crate::resolve::policy_index::Policy;
use crate::resolve::stage::Stage;

pub(crate) use identities::LocalNames;
pub(crate) use listener_ports::{PortNames, translate as translate_ports};
pub(crate) use peer_authentication::plain_ports;

/// Reports what is wrong with a policy, whether or not it selects a workload.
pub(crate) fn report(resolved: &Resolved<'_>, key: &ManifestKey, findings: &mut Vec<Finding>) {
    let Some(policy) = resolved.policy(key) else { return };
    match key.kind {
        Kind::PeerAuthentication => findings.extend(peer_authentication::without_effect(resolved, &policy)),
        _ => _ = resolved.memo(Stage::Merges, key, part),
    }
}

/// What one object adds to the policy of each workload that it selects.
fn part(resolved: &Resolved<'_>, key: &ManifestKey, findings: &mut Vec<Finding>) -> InboundPolicy {
    let mut part = InboundPolicy::default();
    match resolved.object(key) {
        Some(Manifest::AuthorizationPolicy(policy)) => {
            part.authorization.push(Arc::new(authorization::rules(policy, resolved, findings)));
            warnings::of_policy(policy, findings);
        }
        Some(Manifest::RequestAuthentication(policy)) => {
            part.tokens = tokens::read(policy);

            inline_keys::report_unusable(policy, findings);
        }
        Some(Manifest::RateLimitPolicy(policy)) => {
            part.rate_limits.extend(rate_limits(policy).filter_map(|it| it.map_err(|why| findings.push(*why)).ok()));
            part.body_limits.extend(body_limit(policy));
        }
        _ => {}
    }
    part
}

/// The policy for the workloads of a namespace that have these objects, which come oldest first.
pub(crate) fn inbound(
    resolved: &Resolved<'_>,
    policies: &[Arc<Policy>],
    (namespace, is_gateway): (&Namespace, bool),
    findings: &mut Vec<Finding>,
) -> InboundPolicy {
    let (mtls, port_mtls) = peer_authentication::modes(policies);
    let mut inbound = InboundPolicy { mtls, port_mtls, ..InboundPolicy::default() };
    for policy in policies {
        let part = Arc::unwrap_or_clone(resolved.memo(Stage::Merges, &policy.manifest.key(), part));
        let access = part.authorization.into_iter().map(|it| authorization::for_caller(resolved, it, namespace));
        inbound.authorization.extend(access);
        inbound.tokens.extend(part.tokens);

        inbound.rate_limits.extend(part.rate_limits);
        inbound.body_limits.extend(part.body_limits);
    }
    inbound.key_servers = inbound.tokens.iter().filter_map(|rule| tokens::key_server(resolved, rule)).collect();
    service_targets::ServiceTargets::read(policies).remove_widening(&mut inbound.authorization, is_gateway, findings);
    if is_gateway {
        inbound.partner_domains = LocalNames::new(resolved).partners(&inbound);
        inbound.grants_as_istio = !inbound.authorization.is_empty();
    } else if !inbound.authorization.is_empty() || !inbound.rate_limits.is_empty() {
        let root = &resolved.mesh_config.root_namespace;
        inbound.root_namespace = (root != ROOT_NAMESPACE).then(|| root.clone());
        inbound.trusted_proxy_namespaces.clone_from(&resolved.mesh_config.trusted_proxy_namespaces);
    }
    inbound
}

#[cfg(test)]
pub(crate) mod tests;
