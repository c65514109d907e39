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
use federation_crds::{Kind, Manifest};
use mesh::model::{ObjectRef, Telemetry, TelemetrySettings, Workload};

use crate::compile::compiled::Compiled;
use crate::finding::{Finding, codes};
use crate::mesh_config::MeshTelemetry;
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::policies::{Level, Selection};
use rule_reader::RuleReader;

/// One Telemetry object with its providers found and its expressions parsed.
struct Layer<'a> {
    origin: ObjectRef,
    selection: &'a Selection,
    tracing: Vec<tracing::Rule<'a>>,
    access_logs: Vec<access_logs::Rule>,
    metrics: Vec<metrics::Rule>,
}

/// Compiles them into `compiled`.
pub(crate) fn compile(resolved: &Resolved<'_>, compiled: &mut Compiled) {
    let layers = read(resolved, &mut compiled.findings);
    // Most workloads have the same objects, and share the result.
    let mut merged = BTreeMap::<Vec<usize>, Telemetry>::new();
    for (key, workload) in &resolved.local.workloads {
        let telemetry = merged.entry(applicable(&layers, key, workload, &mut compiled.findings));
        let telemetry = telemetry.or_insert_with_key(|indexes| {
            let own: Vec<_> = indexes.iter().map(|index| &layers[*index]).collect();
            let of_mode = |mode| merge(&resolved.mesh_config.telemetry, &own, mode);
            Telemetry { client: of_mode(WorkloadMode::Client), server: of_mode(WorkloadMode::Server) }
        });
        if !telemetry.is_default() {
            compiled.workloads.entry(key.clone()).or_default().telemetry = telemetry.clone();
        }
    }
}

/// Reads the objects, oldest first. Of those without a selector, only the oldest of each namespace is returned.
fn read<'a>(resolved: &'a Resolved<'_>, findings: &mut Vec<Finding>) -> Vec<Layer<'a>> {
    let mut layers = Vec::new();
    let mut without_selector = BTreeMap::new();
    let mut patterns_left = BTreeMap::new();
    for policy in resolved.policies.iter() {
        let Manifest::Telemetry(telemetry) = policy.manifest else { continue };
        let origin = object::reference(Kind::Telemetry, &telemetry.metadata);
        if policy.selection.level() != Level::Workload {
            let oldest = without_selector.entry(origin.namespace.clone()).or_insert_with(|| origin.name.clone());
            if *oldest != origin.name {
                let message = format!("{oldest} is older and also applies to all workloads in {}", origin.namespace);
                let finding = object::finding(&origin, "", codes::TELEMETRIES_WITHOUT_SELECTOR, message);
                findings.push(finding.hint("merge the two objects into one"));
                continue;
            }
        }
        let patterns_left = patterns_left.entry(origin.namespace.clone()).or_insert(rule_reader::PATTERNS_MAX);
        let reader = &mut RuleReader { origin: &origin, mesh_config: &resolved.mesh_config, findings, patterns_left };
        let tracing = tracing::read(&telemetry.spec.tracing, reader);
        let access_logs = access_logs::read(&telemetry.spec.access_logging, reader);
        let metrics = metrics::read(&telemetry.spec.metrics, reader);
        layers.push(Layer { origin, selection: &policy.selection, tracing, access_logs, metrics });
    }
    layers
}

/// The indexes of the layers that apply to a workload, the most general first.
fn applicable(layers: &[Layer<'_>], key: &str, workload: &Workload, findings: &mut Vec<Finding>) -> Vec<usize> {
    let mut by_level = BTreeMap::new();
    for (index, layer) in layers.iter().enumerate().filter(|(_, layer)| layer.selection.selects(key, workload)) {
        let oldest = *by_level.entry(layer.selection.level()).or_insert(index);
        if oldest != index {
            let message = format!("{} is older and selects some of the same workloads", layers[oldest].origin.name);
            let finding = object::finding(&layer.origin, "", codes::CONFLICTING_TELEMETRIES, message);
            findings.push(finding.hint("merge the two objects into one, or change a selector"));
        }
    }
    by_level.into_values().rev().collect()
}

fn merge(mesh: &MeshTelemetry, layers: &[&Layer<'_>], mode: WorkloadMode) -> Option<Arc<TelemetrySettings>> {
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
