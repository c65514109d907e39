//! The computations of each subject. They run when the subject comes, and again when something changes that they have read.

use std::mem::take;
use std::sync::Arc;

use federation_crds::{Kind, ManifestKey};
use incremental::Table;
use mesh::model::{ServiceConfig, ServiceName};

use super::compiled::{Compiled, Entries};
use super::configured::{Output, output_secrets_and_findings};
use super::istio::gateways::{self, Bindings, Party};
use super::istio::{security, telemetry, traffic};
use super::size_limit::{self, RuleSizes};
use super::{gateway_api, pod_listeners, workload};
use crate::finding::Finding;
use crate::resolve::gateways::Gateways;
use crate::resolve::hosts::Hosts;
use crate::resolve::stage::{Stage, Subject};
use crate::resolve::store::Store;
use crate::resolve::{Resolved, not_discovered, too_costly};

/// The results, for analysis.
pub(crate) const SERVICES: Table<ServiceName, Arc<ServiceConfig>> = Table::declare();
pub(crate) const ENTRIES: Table<(), Arc<Entries>> = Table::declare();

/// Starts the computations of a subject that has come, or ends those of one that has gone.
pub(super) fn follow(store: &Store, subject: &Subject, sizes: &RuleSizes) {
    let stages: &[Stage] = match subject {
        Subject::Object(key) => match key.kind {
            Kind::Service | Kind::Secret | Kind::ConfigMap | Kind::Namespace => &[],
            Kind::ServiceEntry => &[Stage::Names, Stage::Reports],
            _ => &[Stage::Objects, Stage::Reports],
        },
        Subject::Service(_) => &[Stage::Names, Stage::Results],
        Subject::Workload(_) => &[Stage::Results],
        Subject::Entries => &[Stage::Merges, Stage::Results],
        Subject::Gateways => &[Stage::Names, Stage::Listeners],
        Subject::Mesh => &[Stage::Merges],
    };
    for &stage in stages {
        let sizes = sizes.clone();
        store.follow(stage, subject, move |store, subject| run(&Resolved::new(store), subject, stage, &sizes));
    }
}

fn run(resolved: &Resolved<'_>, subject: &Subject, stage: Stage, sizes: &RuleSizes) {
    let findings = &mut Vec::new();
    match (subject, stage) {
        (Subject::Object(_), Stage::Names) => Hosts::index_entry(resolved, subject),
        (Subject::Object(key), Stage::Objects) => {
            resolved.policy(key);
            traffic::index(resolved, key, findings);
            gateway_api::index_route(resolved, key);
            gateway_api::index_route_limits(resolved, key, findings);
        }
        (Subject::Object(key), _) => report_object(resolved, key, findings),
        (Subject::Service(name), Stage::Names) => resolved.owners.index_service(name),
        (Subject::Service(name), _) => service(resolved, name, sizes, findings),
        (Subject::Workload(key), _) => workload::compile(resolved, key, findings),
        (Subject::Entries, Stage::Merges) => _ = traffic::registry(resolved),
        (Subject::Entries, _) => entries(resolved, sizes, findings),
        (Subject::Gateways, Stage::Names) => _ = Gateways::of(resolved),
        (Subject::Gateways, _) => listeners(resolved, sizes),
        (Subject::Mesh, _) => {
            findings.extend(resolved.mesh_config_findings());
            traffic::index_cluster_policies(resolved, findings);
            // Their findings do not depend on whether there is a workload.
            traffic::default_retry(resolved);
            telemetry::with_collectors(resolved);
        }
    }
    resolved.report(take(findings));
}

/// An object is compiled, and has findings, even if it applies to no service or workload.
fn report_object(resolved: &Resolved<'_>, key: &ManifestKey, findings: &mut Vec<Finding>) {
    let Some(manifest) = resolved.object(key) else { return findings.push(not_discovered(key)) };
    findings.extend(too_costly(manifest));
    traffic::report(resolved, manifest, findings);
    gateway_api::report_route(resolved, manifest, findings);
    security::report(resolved, key, findings);
    if key.kind == Kind::Telemetry {
        telemetry::report(resolved, key);
    }
}

fn service(resolved: &Resolved<'_>, name: &ServiceName, sizes: &RuleSizes, findings: &mut Vec<Finding>) {
    let mut config = traffic::of_service(resolved, name);
    config.attached = gateway_api::routes_of_service(resolved, name, &config, findings);
    if config == ServiceConfig::default() {
        return;
    }
    findings.extend(size_limit::limit_service(name, &mut config, sizes));
    let config = Arc::new(config);
    SERVICES.write(&resolved.graph, name, Arc::clone(&config));
    resolved.graph.output(Output::Service(name.clone(), config));
}

fn entries(resolved: &Resolved<'_>, sizes: &RuleSizes, findings: &mut Vec<Finding>) {
    let mut entries = traffic::entries(resolved, findings);
    for (name, entry) in &mut entries.services {
        findings.extend(size_limit::limit_service(name, Arc::make_mut(&mut entry.config), sizes));
    }
    let entries = Arc::new(entries);
    ENTRIES.write(&resolved.graph, &(), Arc::clone(&entries));
    resolved.graph.output(Output::Entries(entries));
}

/// Earlier servers win a conflict, so that no other namespace can displace those of a pod's owners.
fn listeners(resolved: &Resolved<'_>, sizes: &RuleSizes) {
    let mut compiled = Compiled::default();
    let routes = traffic::routes_of_gateways(resolved);
    let bindings = Bindings::new(&routes);
    gateways::compile(resolved, &bindings, Party::Owners, &mut compiled);
    let placeholders = gateway_api::compile(resolved, &mut compiled);
    gateways::compile(resolved, &bindings, Party::Guests, &mut compiled);
    for config in compiled.workloads.values_mut().flat_map(|it| &mut it.gateway) {
        pod_listeners::finish(config, &placeholders);
    }
    for (route, gateway) in size_limit::limit_gateways(sizes, &mut compiled) {
        gateway_api::OVERSIZED.write(&resolved.graph, &route, gateway);
    }

    for (pod, gateway) in take(&mut compiled.workloads).into_iter().filter_map(|(pod, it)| Some((pod, it.gateway?))) {
        workload::LISTENERS.write(&resolved.graph, &pod, gateway);
    }
    output_secrets_and_findings(resolved, compiled);
}
