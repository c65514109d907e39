//! Authorizers and key servers that proxies cannot reach, or whose host is ambiguous.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::Manifest;
use federation_crds::istio::request_authentication::JwtRule;
use mesh::CollectTree as _;
use mesh::model::{CallTarget, Namespace, UrlServer, has_top_level_domain};

use super::findings::Findings;
use crate::finding::codes;
use crate::object::namespace_of_key;
use crate::resolve::Resolved;
use crate::resolve::calls::Problem;
use crate::resolve::policies::Level;
use crate::resolve::policy_index::Policy;

pub(super) fn check(resolved: &Resolved<'_>, policy: &Policy, findings: &mut Findings) {
    let mut report = |path: &str, problems: Vec<Problem>| {
        for Problem { code, message, hint } in problems {
            findings.add_for(&policy.manifest, code, path, message, &hint);
        }
    };
    match &policy.manifest {
        Manifest::AuthorizationPolicy(object) => {
            if let Some(provider) = &object.spec.provider {
                report("spec.provider.name", authorizer(resolved, policy, &provider.name));
            }
        }
        Manifest::RequestAuthentication(object) => {
            for (index, rule) in object.spec.jwt_rules.iter().enumerate() {
                let field = if rule.keys_uri().is_some() { "jwksUri" } else { "issuer" };
                report(&format!("spec.jwtRules[{index}].{field}"), key_server(resolved, policy, rule));
            }
        }
        _ => {}
    }
}

/// Compilation reports an authorizer whose host does not resolve at all.
fn authorizer(resolved: &Resolved<'_>, policy: &Policy, provider: &str) -> Vec<Problem> {
    let calls = resolved.calls();
    let namespace = policy.manifest.namespace();
    let Some(configured) = resolved.mesh_config.authorizers.get(provider) else { return Vec::new() };
    let found = calls.authorizer(configured, namespace).ok();
    let Some(target) = found.and_then(|it| it.destination.target) else { return Vec::new() };
    let denied = "the requests that need a check are denied";
    let unreachable = match &target {
        CallTarget::Service(host) if !calls.exists(host) => {
            let effect = if configured.fail_open { "failOpen allows requests without a check" } else { denied };
            Some(Problem {
                code: codes::REFERENCED_RESOURCE_NOT_FOUND,
                message: format!("the Service {} was not found", host.text()),
                hint: format!("correct service in MeshConfig; until then, {effect}"),
            })
        }
        _ => obstacle(resolved, policy, &target, configured.destination.port)
            .map(|problem| Problem { hint: format!("{}; until then, {denied}", problem.hint), ..problem }),
    };
    let ambiguity = calls.ambiguity(&calls.provider_reference(&configured.destination, Some(namespace)));
    let named =
        |problem: Problem| Problem { message: format!("provider {provider:?}: {}", problem.message), ..problem };
    unreachable.into_iter().chain(ambiguity).map(named).collect()
}

fn key_server(resolved: &Resolved<'_>, policy: &Policy, rule: &JwtRule) -> Vec<Problem> {
    let is_fetched = rule.jwks.as_deref().is_none_or(str::is_empty);
    let server = UrlServer::of(rule.keys_uri().unwrap_or(&rule.issuer)).filter(|_| is_fetched);
    let Some(server) = server else { return Vec::new() };
    let calls = resolved.calls();
    let reference = calls.url_reference(server.clone(), policy.manifest.namespace());
    let target = calls.resolve(&reference);
    // With TLS, the certificate identifies the server, and a Service is called at its address in DNS.
    let is_routed = !server.https || matches!(target, CallTarget::Entry { .. });
    let unreachable = obstacle(resolved, policy, &target, server.port).filter(|_| is_routed);
    let ambiguity = calls.ambiguity(&reference).filter(|_| !server.https || has_top_level_domain(&server.host));
    unreachable.into_iter().chain(ambiguity).collect()
}

/// The first reason why a workload of the policy cannot reach the target.
fn obstacle(resolved: &Resolved<'_>, policy: &Policy, target: &CallTarget, port: u16) -> Option<Problem> {
    let mut callers: BTreeSet<Namespace> = match policy.selection.level() {
        Level::Workload => {
            resolved.selected_by(policy).filter_map(|it| namespace_of_key(&it).parse().ok()).collect_tree()
        }
        Level::Namespace => BTreeSet::new(),
        Level::Mesh => resolved.meshed_namespaces().into_iter().map(Arc::unwrap_or_clone).collect_tree(),
    };
    // A policy can be analyzed before its pods exist.
    if callers.is_empty() && policy.manifest.namespace() != resolved.mesh_config.root_namespace {
        callers.extend(Namespace::new(policy.manifest.namespace()).ok());
    }
    let mut callers = std::iter::once(None).chain(callers.iter().map(Some));
    callers.find_map(|caller| resolved.calls().obstacle(target, port, caller))
}
