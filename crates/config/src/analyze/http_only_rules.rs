//! DENY rules that have only HTTP fields, and therefore match all traffic on TCP ports.

use federation_crds::Manifest;
use federation_crds::istio::AuthorizationPolicy;
use federation_crds::istio::authorization_policy::{Action, Operation, PolicyRule, Source};

use super::findings::Findings;
use crate::compile::workload::LISTENERS;
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::GatewayApi;
use crate::resolve::policies::Level;
use crate::resolve::policy_index::Policy;

pub(super) fn check(resolved: &Resolved<'_>, own @ Policy { manifest, .. }: &Policy, findings: &mut Findings) {
    let Manifest::AuthorizationPolicy(policy) = manifest else { return };
    if policy.spec.action != Action::Deny || sees_only_http(resolved, policy, own) {
        return;
    }
    for (index, _) in policy.spec.rules.iter().enumerate().filter(|(_, rule)| is_for_http_only(rule)) {
        let path = &format!("spec.rules[{index}]");
        let message = "denies all traffic on TCP ports, because the rule has only HTTP fields".to_owned();
        let hint = "limit the rule to its HTTP ports with to[].operation.ports";
        findings.add_for(manifest, codes::SCHEMA_WARNING, path, message, hint);
    }
}

/// Whether the policy is only for gateways whose listeners all read HTTP.
fn sees_only_http(resolved: &Resolved<'_>, policy: &AuthorizationPolicy, own: &Policy) -> bool {
    let mut pods = resolved.selected_by(own).peekable();
    if pods.peek().is_none() {
        return targets_only_http_gateways(resolved, policy);
    }
    own.selection.level() == Level::Workload
        && pods.all(|key| {
            let gateway = LISTENERS.get(&resolved.graph, &key);
            gateway.is_some_and(|it| it.servers().all(|server| server.protocol.is_http()))
        })
}

/// Files do not have the pods that the agent deploys for a Gateway.
fn targets_only_http_gateways(resolved: &Resolved<'_>, policy: &AuthorizationPolicy) -> bool {
    let namespace = crate::object::namespace(&policy.metadata);
    let mut targets = policy.spec.target_ref.iter().chain(&policy.spec.target_refs).peekable();
    targets.peek().is_some()
        && targets.all(|target| {
            let name = format!("{namespace}/{}", target.name);
            let api = GatewayApi::of(resolved);
            let served = api.gateways.iter().find(|it| target.kind == "Gateway" && it.name == name);
            served.is_some_and(|it| it.gateway.spec.listeners.iter().all(|it| it.protocol.starts_with("HTTP")))
        })
}

/// Istio's rule: no `to` names ports, or there is no `to` and no `from` has fields that apply to TCP connections.
fn is_for_http_only(rule: &PolicyRule) -> bool {
    let sources: Vec<&Source> = rule.from.iter().filter_map(|from| from.source.as_ref()).collect();
    let operations: Vec<&Operation> = rule.to.iter().filter_map(|to| to.operation.as_ref()).collect();
    if !operations.is_empty() {
        return operations.iter().all(|operation| operation.ports.is_empty() && operation.not_ports.is_empty());
    }
    !sources.is_empty() && sources.iter().all(|source| !is_of_connections(source))
}

/// Whether a source has fields other than those about tokens.
fn is_of_connections(source: &Source) -> bool {
    let of_tokens = ["requestPrincipals", "notRequestPrincipals"];
    source.fields().iter().any(|(field, values)| !values.is_empty() && !of_tokens.contains(field))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_is_for_http_only_as_in_istio() {
        for (rule, expected) in [
            ("{to: [{operation: {methods: [GET]}}]}", true),
            ("{to: [{operation: {methods: [GET], ports: ['80']}}]}", false),
            ("{from: [{source: {notRequestPrincipals: ['*']}}]}", true),
            ("{from: [{source: {namespaces: [a]}}]}", false),
            ("{when: [{key: source.namespace, values: [a]}]}", false),
        ] {
            let value: serde_json::Value = serde_saphyr::from_str(rule).unwrap();
            assert_eq!(is_for_http_only(&serde_json::from_value(value).unwrap()), expected, "{rule}");
        }
    }
}
