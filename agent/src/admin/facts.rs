//! The documents about signed facts: this cluster's exports, and the facts of other clusters.

use admin_api::agent::{
    Condition, Export, ExportContent, ExportedWeights, Exports, Gateway, GatewaySet, Group, ImportedBundle,
    ImportedCluster, ImportedExport, ImportedGateways, Imports, RefusedFact, SplitWeight,
};
use config::LocalCluster;
use mesh::CollectTree as _;

use crate::config::Acceptance;
use crate::exports::conditions::{self, ConditionState};
use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
use crate::imports::Reason;

pub(super) fn exports(signed: &SignedExports, facts: &RemoteFacts, local: &LocalCluster) -> Exports {
    let signed_exports = signed.exports();
    let has_pod_range = facts.hub_facts.pod_ranges.contains_key(signed.cluster());
    let valid = signed_exports.iter().map(|(name, export)| Export {
        service: format!("{}/{}", export.namespace, export.name),
        content: Some(content(export)),
        conditions: conditions::conditions(signed, name, export, &facts.accepted, local, has_pod_range)
            .into_iter()
            .map(condition)
            .collect(),
    });
    let invalid = local.invalid_exports.iter().map(|(name, why)| Export {
        service: name.to_string(),
        content: None,
        conditions: conditions::invalid(*why).into_iter().map(condition).collect(),
    });
    Exports {
        exports: valid.chain(invalid).collect(),
        gateways: signed
            .gateways()
            .map(|set| GatewaySet { serial: set.serial, gateways: gateways(&set.all_gateways()) }),
    }
}

pub(super) fn imports(facts: &RemoteFacts, acceptance: Acceptance) -> Imports {
    let clusters = facts.accepted.members.iter().map(|(cluster, member)| {
        let exports = member.exports.iter().map(|(name, fact)| ImportedExport {
            service: name.to_string(),
            serial: fact.value.serial,
            present: fact.present,
            protocols: protocols(&fact.value.ports),
            groups: fact.value.groups.iter().map(group).collect(),
            weights: weights(&fact.value),
        });
        ImportedCluster {
            cluster: cluster.to_string(),
            trust_domain: member.trust.trust_domain().to_string(),
            bundle: ImportedBundle {
                serial: member.bundle.value.serial,
                present: member.bundle.present,
                roots: member.trust.roots().iter().map(|root| identity::root_hash(root)).collect(),
            },
            gateways: member.gateways.as_ref().map(|fact| ImportedGateways {
                serial: fact.value.serial,
                present: fact.present,
                gateways: gateways(&fact.value.all_gateways()),
            }),
            exports: exports.collect(),
            stale_since_ms: facts.hub_facts.stale.get(cluster).copied(),
            share_percent: facts
                .hub_facts
                .draining
                .get(cluster)
                .and_then(|it| it.share(false, identity::now_ms()))
                .unwrap_or(100),
        }
    });
    let refused = facts.refused.iter().map(|refused| RefusedFact {
        kind: refused.refusal.kind.as_str().to_owned(),
        cluster: refused.refusal.cluster.clone(),
        name: refused.refusal.name.clone(),
        reason: refused.refusal.reason.as_str().to_owned(),
        message: refused.refusal.to_string(),
        fingerprints: match &refused.refusal.reason {
            Reason::NotAccepted(offered) => offered.split(' ').map(str::to_owned).collect(),
            _ => Vec::new(),
        },
        revision: refused.revision,
    });
    let awaited = facts.history.awaited.iter().map(|(cluster, awaited)| (cluster.to_string(), awaited.describe()));
    Imports {
        hub_revision: facts.hub_revision,
        clusters: clusters.collect(),
        refused: refused.collect(),
        addresses: facts.hub_facts.addresses.clone().into_iter().collect(),
        awaited: awaited.collect_tree(),
        manual_acceptance: Some(acceptance == Acceptance::Manual),
    }
}

fn content(export: &api::trust::Export) -> ExportContent {
    ExportContent {
        serial: export.serial,
        to_clusters: export.to_clusters.clone(),
        ports: export.ports.iter().map(|port| port.number).collect(),
        protocols: protocols(&export.ports),
        groups: export.groups.iter().map(group).collect(),
        weights: weights(export),
        headless: export.headless,
        identifies_clients: export.identifies_clients,
        session_affinity_seconds: export.session_affinity_seconds,
        labels: export.labels.clone(),
        annotations: export.annotations.clone(),
    }
}

fn condition(state: ConditionState) -> Condition {
    let status = state.status().to_owned();
    Condition { kind: state.kind.to_owned(), status, reason: state.reason, message: state.message }
}

/// `<port>/<protocol>` of each port: TCP and UDP can have the same number.
fn protocols(ports: &[api::trust::Port]) -> Vec<String> {
    ports.iter().map(|port| format!("{}/{}", port.number, port.protocol)).collect()
}

fn group(group: &api::trust::Group) -> Group {
    let api::trust::Group { service_account, labels, locality, meshed, healthy, .. } = group.clone();
    Group { service_account, labels, locality, meshed, healthy }
}

fn weights(export: &api::trust::Export) -> Vec<ExportedWeights> {
    export.routes.iter().filter(|route| !route.splits.is_empty()).map(weights_of_route).collect()
}

fn weights_of_route(route: &api::trust::ExportedRoute) -> ExportedWeights {
    let splits = route.splits.iter().map(|split| SplitWeight { name: split.name.clone(), weight: split.weight });
    ExportedWeights { ports: route.ports.clone(), rule: route.rule.clone(), splits: splits.collect() }
}

fn gateways(gateways: &[api::trust::Gateway]) -> Vec<Gateway> {
    gateways.iter().map(|gateway| Gateway { name: gateway.name.clone(), quic: gateway.quic_address.clone() }).collect()
}
