//! AuthorizationPolicies that match other requests than in Istio, or than their author probably expects.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::Manifest;
use federation_crds::istio::authorization_policy::PolicyRule;
use mesh::CollectTree as _;
use mesh::model::Workload;

use super::findings::Findings;
use super::gateway_rules::{self, GatewayPod};
use crate::compile::workload::LISTENERS;
use crate::finding::{Code, codes};
use crate::object::namespace_of_key;
use crate::resolve::Resolved;
use crate::resolve::gateways::Gateways;
use crate::resolve::policy_index::Policy;
use crate::resolve::stage::Stage;
use crate::resolve::store::Store;

/// The code, the message and the hint of a finding about a rule.
type Note = (Code, String, &'static str);

pub(super) fn check(resolved: &Resolved<'_>, Policy { manifest, selection }: &Policy, findings: &mut Findings) {
    let Manifest::AuthorizationPolicy(policy) = manifest else { return };
    if policy.spec.target_ref.iter().chain(&policy.spec.target_refs).any(|target| target.kind == "Service") {
        let message = "applies to all ports of the Service's pods, while Istio's sidecars ignore it".to_owned();
        let hint = "select the pods with spec.selector instead";
        findings.add_for(manifest, codes::DIFFERS_FROM_ISTIO, "spec.targetRefs", message, hint);
    }
    let gateways = running_gateways(resolved);
    let selected = gateways.iter().filter(|(pod, workload)| selection.selects(pod, workload));
    let with_listeners =
        |(pod, workload): (&String, _)| Some(GatewayPod { config: LISTENERS.get(&resolved.graph, pod)?, workload });
    let selected = Vec::from_iter(selected.filter_map(with_listeners));
    let settings = &resolved.mesh_config;
    let is_trusted = |it: &str| {
        [manifest.namespace(), &settings.root_namespace].contains(&it) || settings.trusted_proxy_namespaces.contains(it)
    };
    let untrusted =
        gateways.keys().map(|pod| namespace_of_key(pod)).filter(|it| selected.is_empty() && !is_trusted(it)).min();
    for (index, rule) in policy.spec.rules.iter().enumerate() {
        let path = format!("spec.rules[{index}]");
        let notes =
            [ineffective_principal(rule, resolved), untrusted.and_then(|namespace| untrusted_gateway(rule, namespace))];
        for (code, message, hint) in notes.into_iter().flatten() {
            findings.add_for(manifest, code, &path, message, hint);
        }

        for note in gateway_rules::notes(policy.spec.action, rule, &selected) {
            findings.add_for(manifest, codes::DIFFERS_FROM_ISTIO, &path, note.message, &note.hint);
        }
    }
}

/// The gateways that have listeners. It is a memo, so that a change of a route does not check every policy again.
fn running_gateways(store: &Store) -> Arc<BTreeMap<String, Workload>> {
    store.memo(Stage::Reports, &(), |store, ()| {
        let all = Gateways::of(store);
        let running = all.gateway_pods.iter().filter(|pod| LISTENERS.has(&store.graph, pod));
        running.filter_map(|pod| Some((pod.clone(), store.workloads().get(pod)?.clone()))).collect_tree()
    })
}

/// The values of a field of the rule's sources and of the equivalent condition, with their negative forms.
fn values<'a>(rule: &'a PolicyRule, field: &'a str, key: &'a str) -> impl Iterator<Item = &'a str> {
    let fields = rule.from.iter().flat_map(|from| &from.source).flat_map(|source| source.fields());
    let lists = fields.filter(move |(name, _)| name.trim_start_matches("not").eq_ignore_ascii_case(field));
    lists.flat_map(|(_, list)| list).chain(condition_values(rule, key))
}

fn condition_values<'a>(rule: &'a PolicyRule, key: &'a str) -> impl Iterator<Item = &'a str> {
    let conditions = rule.when.iter().filter(move |when| when.key.eq_ignore_ascii_case(key));
    conditions.flat_map(|when| when.values.iter().chain(&when.not_values)).map(String::as_str)
}

fn ineffective_principal(rule: &PolicyRule, resolved: &Resolved<'_>) -> Option<Note> {
    let settings = &resolved.mesh_config;
    let is_only_an_alias = |domain: &str| {
        settings.trust_domain_aliases.iter().any(|alias| alias == domain)
            && settings.istio_trust_domain.as_deref() != Some(domain)
            && !["cluster.local", resolved.mesh.trust_domain.as_str()].contains(&domain)
    };
    values(rule, "principals", "source.principal").find_map(|value| {
        let hint = match value.split_once('/')? {
            ("spiffe:", _) => "remove spiffe://",
            (domain, path) if is_only_an_alias(domain) && path.split('/').count() != 4 => {
                "use cluster.local, or all five parts, as in <alias>/ns/<namespace>/sa/*"
            }
            _ => return None,
        };
        let message =
            format!("{value:?} matches no local caller in Istio, so it can deny such callers but not allow them");
        Some((codes::SCHEMA_WARNING, message, hint))
    })
}

fn untrusted_gateway(rule: &PolicyRule, namespace: &str) -> Option<Note> {
    let headers = ["request.headers[x-forwarded-for]", "request.headers[x-envoy-external-address]"];
    let of_headers = headers.into_iter().flat_map(|key| condition_values(rule, key));
    values(rule, "remoteIpBlocks", "remote.ip").chain(of_headers).next()?;
    let message = format!("a client address that a gateway in namespace {namespace} reports cannot grant access");
    Some((
        codes::DIFFERS_FROM_ISTIO,
        message,
        "to trust it, add the namespace to isthmus.trustedProxyNamespaces in MeshConfig",
    ))
}
