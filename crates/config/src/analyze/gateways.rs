//! What goes wrong at gateways: shared certificates, claims that nobody verifies, subsets that are bypassed.

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::Manifest;
use federation_crds::istio::gateway::{Server, TlsMode};
use federation_crds::istio::virtual_service::VirtualServiceSpec;
use mesh::model::MESH_GATEWAY;

use super::excerpt::Gaps;
use super::findings::{FindingDetails, Findings};
use crate::compile::compiled::Compiled;
use crate::finding::codes;
use crate::object::has_labels;
use crate::resolve::Resolved;
use crate::resolve::gateways::ResolvedGateway;

pub(super) fn check(resolved: &Resolved<'_>, gaps: &Gaps, compiled: &Compiled, findings: &mut Findings) {
    shared_certificates(resolved, findings);
    unverified_claims(resolved, gaps, compiled, findings);
    bypassed_subsets(resolved, findings);
}

/// A browser reuses a connection for every host of its certificate, but the SNI has chosen one server's routes.
fn shared_certificates(resolved: &Resolved<'_>, findings: &mut Findings) {
    let mut users: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for gateway in resolved.gateways.iter() {
        for (index, server) in gateway.gateway.spec.servers.iter().enumerate() {
            for certificate in certificates(server) {
                users.entry((server.port.number, certificate)).or_default().push((gateway, index));
            }
        }
    }
    let same_workload = |a: &ResolvedGateway<'_>, b: &ResolvedGateway<'_>| {
        let one = &a.gateway.spec.selector;
        let other = &b.gateway.spec.selector;
        has_labels(one, other) || has_labels(other, one) || !a.pods.is_disjoint(&b.pods)
    };
    for ((_, certificate), users) in &users {
        for (own, index) in users {
            let others = users.iter().filter(|(other, _)| other.name != own.name && same_workload(own, other));
            let Some(other) = others.map(|(other, _)| &other.name).min() else { continue };
            let details = FindingDetails {
                path: &format!("spec.servers[{index}].tls"),
                message: format!(
                    "Gateway {other} also presents {certificate}; a client that reuses its connection finds no route"
                ),
                hint: "list all hosts of the certificate in one server, or give each server its own certificate",
            };
            findings.add_for(own.manifest, codes::DUPLICATE_CERTIFICATE, details);
        }
    }
}

fn certificates(server: &Server) -> impl Iterator<Item = &String> {
    let ended = server.tls.iter().filter(|tls| !matches!(tls.mode, TlsMode::Passthrough | TlsMode::AutoPassthrough));
    ended.flat_map(|tls| tls.credential_name.iter().chain(&tls.credential_names).chain(&tls.server_certificate))
}

fn unverified_claims(resolved: &Resolved<'_>, gaps: &Gaps, compiled: &Compiled, findings: &mut Findings) {
    for (pod, config) in compiled.workloads.iter().filter(|(_, config)| config.inbound.tokens.is_empty()) {
        let Some(gateway) = config.gateway.as_ref().filter(|_| !may_verify(resolved, gaps, pod)) else { continue };
        for server in gateway.listeners.iter().flat_map(|listener| &listener.servers) {
            for rule in server.routes.iter().flat_map(|host| &host.routes.http) {
                let mut here =
                    rule.matches.iter().filter(|it| it.gateways.is_empty() || it.gateways.contains(&server.gateway));
                if here.any(|it| !it.claims.is_empty() || !it.without_claims.is_empty()) {
                    let details = FindingDetails {
                        path: &format!("{}.match", rule.origin.path),
                        message: format!("Gateway {} does not verify tokens, so no request has claims", server.gateway),
                        hint: "add a RequestAuthentication that selects the gateway's pods",
                    };
                    findings.add(rule.origin.object.as_ref().clone(), codes::CLAIM_ROUTING, details);
                }
            }
        }
    }
}

/// Whether a RequestAuthentication may select a pod by labels that are not known.
fn may_verify(resolved: &Resolved<'_>, gaps: &Gaps, pod: &str) -> bool {
    let workload = resolved.local.workloads.get(pod).filter(|_| gaps.partly_known.contains(pod));
    let Some(workload) = workload else { return false };
    resolved.manifests.iter().any(|manifest| {
        let Manifest::RequestAuthentication(policy) = manifest else { return false };
        manifest.key().namespace == workload.namespace.as_str()
            && policy.spec.selector.iter().any(|it| gaps.may_have(pod, &workload.labels, &it.match_labels))
    })
}

/// A gateway routes once: the VirtualService of a destination is not applied after its own.
fn bypassed_subsets(resolved: &Resolved<'_>, findings: &mut Findings) {
    let qualified =
        |host: &str, own: &str| own.parse().map(|own| resolved.hosts.full_name(host, &own)).unwrap_or_default();
    let objects = resolved.manifests.iter().filter_map(|manifest| match manifest {
        Manifest::VirtualService(object) => Some((manifest, manifest.key(), &object.spec)),
        _ => None,
    });
    let for_gateways = |spec: &VirtualServiceSpec| spec.gateways.iter().any(|name| name != MESH_GATEWAY);
    let mut divided: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (_, key, spec) in objects.clone().filter(|(.., spec)| !for_gateways(spec) && !spec.hosts.is_empty()) {
        let destinations = spec.http.iter().flat_map(|rule| &rule.route).flat_map(|route| &route.destination);
        for destination in destinations.filter(|destination| !destination.subset.is_empty()) {
            divided.entry(qualified(&destination.host, &key.namespace)).or_default().insert(key.to_string());
        }
    }
    for (manifest, key, spec) in objects.filter(|(.., spec)| for_gateways(spec)) {
        for (index, rule) in spec.http.iter().enumerate() {
            for (number, route) in rule.route.iter().enumerate() {
                let Some(destination) = route.destination.as_ref().filter(|it| it.subset.is_empty()) else { continue };
                let Some(other) = divided.get(&qualified(&destination.host, &key.namespace)).and_then(BTreeSet::first)
                else {
                    continue;
                };
                let details = FindingDetails {
                    path: &format!("spec.http[{index}].route[{number}].destination"),
                    message: format!(
                        "{other} selects subsets of {}, but not for requests through a gateway",
                        destination.host
                    ),
                    hint: "specify the subsets in this VirtualService too",
                };
                findings.add_for(manifest, codes::SUBSETS_BYPASSED, details);
            }
        }
    }
}
