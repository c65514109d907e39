//! What goes wrong at gateways: shared certificates, claims that nobody verifies, subsets that are bypassed.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::istio::gateway::{Server, TlsMode};
use federation_crds::{Kind, Manifest, ManifestKey};
use incremental::Table;
use mesh::model::{GatewayConfig, MESH_GATEWAY};

use super::excerpt::Gaps;
use super::findings::Findings;
use crate::compile::workload::shared_by;
use crate::finding::codes;
use crate::object::has_labels;
use crate::resolve::Resolved;
use crate::resolve::gateways::{Gateways, ResolvedGateway};
use crate::resolve::routes::{Backend, Route};
use crate::resolve::stage::Stage;
use crate::resolve::store::Store;

/// For each host, the VirtualServices for sidecars that select its subsets.
const DIVIDED: Table<str, ManifestKey> = Table::declare();

/// A browser reuses a connection for every host of its certificate, but the SNI has chosen one server's routes.
pub(super) fn shared_certificates(gateways: &Gateways, findings: &mut Findings) {
    let mut users: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for gateway in gateways.iter() {
        for (index, server) in gateway.gateway.spec.servers.iter().enumerate() {
            for certificate in certificates(server) {
                users.entry((server.port.number, certificate)).or_default().push((gateway, index));
            }
        }
    }
    let same_workload = |a: &ResolvedGateway, b: &ResolvedGateway| {
        let one = &a.gateway.spec.selector;
        let other = &b.gateway.spec.selector;
        has_labels(one, other) || has_labels(other, one) || !a.pods.is_disjoint(&b.pods)
    };
    for ((_, certificate), users) in &users {
        for (own, index) in users {
            let others = users.iter().filter(|(other, _)| other.name != own.name && same_workload(own, other));
            let Some(other) = others.map(|(other, _)| &other.name).min() else { continue };
            let path = &format!("spec.servers[{index}].tls");
            let message = format!(
                "Gateway {other} also presents {certificate}; a client that reuses its connection finds no route"
            );
            let hint = "list all hosts of the certificate in one server, or give each server its own certificate";
            findings.add_for(&own.manifest, codes::DUPLICATE_CERTIFICATE, path, message, hint);
        }
    }
}

fn certificates(server: &Server) -> impl Iterator<Item = &String> {
    let ended = server.tls.iter().filter(|tls| !matches!(tls.mode, TlsMode::Passthrough | TlsMode::AutoPassthrough));
    ended.flat_map(|tls| tls.credential_name.iter().chain(&tls.credential_names).chain(&tls.server_certificate))
}

pub(super) fn unverified_claims(
    resolved: &Resolved<'_>,
    gaps: &Gaps,
    (pod, gateway): (&str, &GatewayConfig),
    findings: &mut Findings,
) {
    if shared_by(resolved, pod).is_some_and(|it| !it.inbound.tokens.is_empty()) || may_verify(resolved, gaps, pod) {
        return;
    }
    for server in gateway.listeners.iter().flat_map(|listener| &listener.servers) {
        for rule in server.routes.iter().flat_map(|host| &host.routes.http) {
            let mut here =
                rule.matches.iter().filter(|it| it.gateways.is_empty() || it.gateways.contains(&server.gateway));
            if here.any(|it| !it.claims.is_empty() || !it.without_claims.is_empty()) {
                let path = &format!("{}.match", rule.origin.path);
                let message = format!("Gateway {} does not verify tokens, so no request has claims", server.gateway);
                let hint = "add a RequestAuthentication that selects the gateway's pods";
                findings.add(rule.origin.object.as_ref().clone(), codes::CLAIM_ROUTING, path, message, hint);
            }
        }
    }
}

/// Whether a RequestAuthentication may select a pod by labels that are not known.
fn may_verify(resolved: &Resolved<'_>, gaps: &Gaps, pod: &str) -> bool {
    let workload = resolved.workloads().get(pod).filter(|_| gaps.partly_known.contains(pod));
    let Some(workload) = workload else { return false };
    resolved.objects(&[Kind::RequestAuthentication]).iter().any(|manifest| {
        let Manifest::RequestAuthentication(policy) = manifest else { return false };
        manifest.key().namespace == workload.namespace.as_str()
            && policy.spec.selector.iter().any(|it| gaps.may_have(pod, &workload.labels, &it.match_labels))
    })
}

/// A gateway routes once: the VirtualService of a destination is not applied after its own.
pub(super) fn bypassed_subsets(resolved: &Resolved<'_>, route: &Route<'_>, findings: &mut Findings) {
    let Route { manifest, object, namespace, backends, .. } = route;
    let is_for_gateways = object.spec.gateways.iter().any(|name| name != MESH_GATEWAY);
    let of_requests = backends.iter().filter(|it| it.path.starts_with("spec.http") && it.path.contains(".route["));
    for Backend { path, destination, .. } in of_requests {
        let host = resolved.hosts.full_name(&destination.host, namespace);
        let has_subset = !destination.subset.is_empty();
        if has_subset && !is_for_gateways && !object.spec.hosts.is_empty() {
            DIVIDED.write(&resolved.graph, &host, manifest.key());
        } else if is_for_gateways
            && !has_subset
            && let Some(other) = &*first_dividing(resolved, &host)
        {
            let message =
                format!("{other} selects subsets of {}, but not for requests through a gateway", destination.host);
            let hint = "specify the subsets in this VirtualService too";
            findings.add_for(manifest, codes::SUBSETS_BYPASSED, path, message, hint);
        }
    }
}

fn first_dividing(store: &Store, host: &String) -> Arc<Option<Arc<ManifestKey>>> {
    store.memo(Stage::Analysis, host, |store, host| DIVIDED.unsorted(&store.graph, host).into_iter().min())
}
