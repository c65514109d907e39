//! AuthorizationPolicies that match other requests than in Istio, or than their author probably expects.

use std::collections::BTreeSet;

use federation_crds::Manifest;
use federation_crds::istio::authorization_policy::PolicyRule;
use mesh::model::{GatewayConfig, ServerTlsMode};

use super::findings::{FindingDetails, Findings};
use crate::compile::compiled::Compiled;
use crate::finding::{Code, codes};
use crate::object::namespace_of_key;
use crate::resolve::Resolved;
use crate::resolve::policies::Policy;

/// The code, the message and the hint of a finding about a rule.
type Note = (Code, String, &'static str);

pub(super) fn check(resolved: &Resolved<'_>, compiled: &Compiled, findings: &mut Findings) {
    let gateways = compiled.workloads.iter().filter(|(pod, _)| resolved.gateways.is_gateway(pod));
    let gateways: Vec<_> = gateways.filter_map(|(pod, config)| Some((pod, config.gateway.as_ref()?))).collect();
    let mut untrusted = BTreeSet::new();
    untrusted.extend(gateways.iter().map(|(pod, _)| namespace_of_key(pod)).filter(|namespace| {
        let settings = &resolved.mesh_config;
        *namespace != settings.root_namespace && !settings.trusted_proxy_namespaces.contains(*namespace)
    }));
    for Policy { manifest, selection } in resolved.policies.iter() {
        let Manifest::AuthorizationPolicy(policy) = manifest else { continue };
        if policy.spec.target_ref.iter().chain(&policy.spec.target_refs).any(|target| target.kind == "Service") {
            let details = FindingDetails {
                path: "spec.targetRefs",
                message: "applies to all ports of the Service's pods, while Istio's sidecars ignore it".to_owned(),
                hint: "select the pods with spec.selector instead",
            };
            findings.add_for(manifest, codes::DIFFERS_FROM_ISTIO, details);
        }
        let is_selected = |pod: &str| resolved.local.workloads.get(pod).is_some_and(|it| selection.selects(pod, it));
        let selected: Vec<_> = gateways.iter().filter(|(pod, _)| is_selected(pod)).map(|(_, it)| *it).collect();
        let untrusted = untrusted.iter().find(|namespace| selected.is_empty() && **namespace != manifest.namespace());
        for (index, rule) in policy.spec.rules.iter().enumerate() {
            let notes = [
                ineffective_principal(rule, resolved),
                untrusted.and_then(|namespace| untrusted_gateway(rule, namespace)),
                selected.iter().find_map(|gateway| service_port(rule, gateway)),
                selected.iter().find_map(|gateway| identity_without_mesh_tls(rule, gateway)),
            ];
            for (code, message, hint) in notes.into_iter().flatten() {
                findings.add_for(
                    manifest,
                    code,
                    FindingDetails { path: &format!("spec.rules[{index}]"), message, hint },
                );
            }
        }
    }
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

fn service_port(rule: &PolicyRule, gateway: &GatewayConfig) -> Option<Note> {
    let operations = rule.to.iter().flat_map(|to| &to.operation);
    let ports = operations.flat_map(|it| it.ports.iter().chain(&it.not_ports)).map(|port| &**port);
    let ports = ports.chain(condition_values(rule, "destination.port"));
    let of_service = |port: u16| gateway.listeners.iter().find(|it| it.port == port && it.target_port != port);
    let listener = ports.filter_map(|port| port.parse().ok()).find_map(of_service)?;
    let message =
        format!("port {} can match at the gateway, where Istio matches only {}", listener.port, listener.target_port);
    Some((
        codes::DIFFERS_FROM_ISTIO,
        message,
        "use the port of the gateway's pod; another grants access only with isthmus.gatewayPolicies: isthmus",
    ))
}

fn identity_without_mesh_tls(rule: &PolicyRule, gateway: &GatewayConfig) -> Option<Note> {
    let fields = [
        ("principals", "source.principal"),
        ("namespaces", "source.namespace"),
        ("serviceAccounts", "source.serviceAccount"),
        ("trustDomains", "source.trustDomain"),
    ];
    fields.into_iter().flat_map(|(field, key)| values(rule, field, key)).next()?;
    let listener = gateway.listeners.iter().find(|listener| {
        listener.servers.iter().flat_map(|server| &server.tls).all(|tls| tls.mode != ServerTlsMode::IstioMutual)
    })?;
    let message = format!("identities match differently than in Istio on port {} of the gateway", listener.port);
    let hint = "use a server with tls.mode ISTIO_MUTUAL for mesh callers, and name the trust domain of other clients; \
        identities grant more than in Istio only with isthmus.gatewayPolicies: isthmus";
    Some((codes::DIFFERS_FROM_ISTIO, message, hint))
}
