//! Compiles Telemetry objects and MeshConfig into each workload's tracing, access logs and metric overrides.
//!
//! At most three objects apply to a workload: the mesh's, its namespace's, and one that selects it. They are applied in
//! that order, on top of MeshConfig.

mod access_logs;
mod metrics;
mod rule_reader;
mod tracing;

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::istio::telemetry::WorkloadMode;
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::model::{Telemetry, TelemetrySettings};

use crate::finding::{Finding, codes};
use crate::mesh_config::{MeshConfig, MeshTelemetry};
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::calls::resolve_collectors;
use crate::resolve::policies::Level;
use crate::resolve::policy_index::Policy;
use crate::resolve::stage::Stage;
use rule_reader::RuleReader;

/// One Telemetry object with its providers found and its expressions parsed.
#[derive(PartialEq)]
struct Layer {
    tracing: Vec<tracing::Rule>,
    access_logs: Vec<access_logs::Rule>,
    metrics: Vec<metrics::Rule>,
}

/// MeshConfig with its collectors resolved.
pub(crate) fn with_collectors(resolved: &Resolved<'_>) -> Arc<MeshConfig> {
    resolved.memo(Stage::Merges, &(), |resolved, (), findings| {
        let mut config = MeshConfig::clone(&resolved.mesh_config);
        resolve_collectors(&mut config, resolved.calls(), findings);
        config
    })
}

/// Compiles an object for its findings, whether or not it selects a workload.
pub(crate) fn report(resolved: &Resolved<'_>, key: &ManifestKey) {
    resolved.memo(Stage::Merges, &key.namespace, layers);
}

/// The settings of a workload. Its policies come oldest first.
pub(crate) fn of_workload(resolved: &Resolved<'_>, policies: &[Arc<Policy>], findings: &mut Vec<Finding>) -> Telemetry {
    Arc::unwrap_or_clone(resolved.memo(Stage::Parts, &applicable(policies, findings), |resolved, keys, _| {
        let layer = |key: &ManifestKey| resolved.memo(Stage::Merges, &key.namespace, layers).get(&key.name).cloned();
        let own = Vec::from_iter(keys.iter().filter_map(layer));
        let of_mode = |mode| merge(&with_collectors(resolved).telemetry, &own, mode);
        Telemetry { client: of_mode(WorkloadMode::Client), server: of_mode(WorkloadMode::Server) }
    }))
}

/// The objects of a namespace by name. They share a budget of patterns, and only the oldest without a selector counts.
fn layers(resolved: &Resolved<'_>, namespace: &String, findings: &mut Vec<Finding>) -> BTreeMap<String, Arc<Layer>> {
    let mesh_config = &with_collectors(resolved);
    let mut patterns_left = rule_reader::PATTERNS_MAX;
    let mut objects = resolved.objects_in(Kind::Telemetry, namespace);
    objects.sort_by(|a, b| object::by_age(a, b));
    let mut layers = BTreeMap::new();
    for manifest in objects {
        let Manifest::Telemetry(telemetry) = manifest else { continue };
        let origin = object::reference_of(manifest.key());
        if let Some(oldest) = resolved.policy(&manifest.key()).and_then(|it| resolved.older_general_policy(&it)) {
            let message = format!("{oldest} is older and also applies to all workloads in {namespace}");
            let finding = object::finding(&origin, "", codes::TELEMETRIES_WITHOUT_SELECTOR, message);
            findings.push(finding.hint("merge the two objects into one"));
            continue;
        }
        let reader = &mut RuleReader { origin: &origin, mesh_config, findings, patterns_left: &mut patterns_left };
        let tracing = tracing::read(&telemetry.spec.tracing, reader);
        let access_logs = access_logs::read(&telemetry.spec.access_logging, reader);
        let metrics = metrics::read(&telemetry.spec.metrics, reader);
        layers.insert(origin.name, Arc::new(Layer { tracing, access_logs, metrics }));
    }
    layers
}

/// The objects that apply to a workload, the most general first.
fn applicable(policies: &[Arc<Policy>], findings: &mut Vec<Finding>) -> Vec<ManifestKey> {
    let mut by_level = BTreeMap::new();
    for policy in policies.iter().filter(|it| it.manifest.kind() == Kind::Telemetry) {
        let key = policy.manifest.key();
        let level = policy.selection.level();
        let oldest = by_level.entry(level).or_insert_with(|| key.clone());
        if *oldest != key && level == Level::Workload {
            let message = format!("{} is older and selects some of the same workloads", oldest.name);
            let finding = object::finding(&object::reference_of(key), "", codes::CONFLICTING_TELEMETRIES, message);
            findings.push(finding.hint("merge the two objects into one, or change a selector"));
        }
    }
    by_level.into_values().rev().collect()
}

fn merge(mesh: &MeshTelemetry, layers: &[Arc<Layer>], mode: WorkloadMode) -> Option<Arc<TelemetrySettings>> {
    let logs: Vec<_> = layers.iter().map(|layer| layer.access_logs.as_slice()).collect();
    let settings = TelemetrySettings {
        tracing: tracing::merge(mesh, layers.iter().flat_map(|layer| &layer.tracing), mode).map(Arc::new),
        access_logs: access_logs::merge(mesh, &logs, mode),
        metrics: metrics::merge(layers.iter().flat_map(|layer| &layer.metrics), mode),
        ..TelemetrySettings::default()
    };
    (settings != TelemetrySettings::default()).then(|| Arc::new(settings))
}

#[cfg(test)]
mod tests;
