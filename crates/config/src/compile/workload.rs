//! The configuration of one workload. Workloads with the same policies share all of it but their listeners.

use std::sync::Arc;

use incremental::Table;
use mesh::model::{GatewayConfig, ObjectRef, PlainPorts, WorkloadConfig};

use super::configured::{Output, Profile};
use super::istio::traffic::{self, sidecar};
use super::istio::{security, telemetry};
use super::responses;
use crate::finding::Finding;
use crate::object::by_age;
use crate::resolve::Resolved;
use crate::resolve::stage::Stage;

/// The listeners of each workload that runs a Gateway.
pub(crate) const LISTENERS: Table<str, GatewayConfig> = Table::declare();
const PROFILES: Table<str, Arc<Profile>> = Table::declare();
const SHARED: Table<Profile, Arc<WorkloadConfig>> = Table::declare();
/// The workloads that accept mTLS on no port.
pub(crate) const WITHOUT_MTLS: Table<(), String> = Table::declare();

/// What each workload needs of the shared configuration. Most edits of a policy leave it as it is.
#[derive(PartialEq)]
struct Summary {
    profile: Arc<Profile>,
    plain_ports: PlainPorts,
    /// The Sidecar that applies, and whether it has ingress listeners.
    sidecar: Option<(ObjectRef, bool)>,
}

/// The configuration of a workload without its listeners.
pub(crate) fn shared_by(resolved: &Resolved<'_>, key: &str) -> Option<Arc<WorkloadConfig>> {
    SHARED.get(&resolved.graph, &*PROFILES.get(&resolved.graph, key)?).map(Arc::unwrap_or_clone)
}

pub(super) fn compile(resolved: &Resolved<'_>, key: &str, findings: &mut Vec<Finding>) {
    let Some(workload) = resolved.workloads().get(key) else { return };
    let is_gateway = resolved.is_gateway(key);
    let profile = Profile {
        namespace: workload.namespace.clone(),
        is_gateway,
        selected_by: resolved.index_workload(key, workload),
    };
    let Summary { profile, plain_ports, sidecar } = &*resolved.memo(Stage::Parts, &profile, share);
    PROFILES.write(&resolved.graph, key, Arc::clone(profile));
    if let Some(applied) = sidecar {
        sidecar::note_workload(resolved, workload, applied, &profile.selected_by, findings);
    }
    if plain_ports.by_default && plain_ports.exceptions.is_empty() {
        WITHOUT_MTLS.write(&resolved.graph, &(), key.to_owned());
    }
    if !plain_ports.is_empty() {
        resolved.graph.output(Output::PlainPorts(key.to_owned(), plain_ports.clone()));
    }
    let Some(gateway) = LISTENERS.get(&resolved.graph, key) else {
        return resolved.graph.output(Output::Member(key.to_owned(), Arc::clone(profile)));
    };
    let mut own = WorkloadConfig::clone(&SHARED.get(&resolved.graph, profile).unwrap_or_default());
    if is_gateway {
        security::translate_ports(&mut own.inbound, &gateway, workload);
    }
    own.gateway = Some(Arc::unwrap_or_clone(gateway));
    resolved.graph.output(Output::Workload(key.to_owned(), Arc::new(own)));
}

fn share(resolved: &Resolved<'_>, profile: &Profile, findings: &mut Vec<Finding>) -> Summary {
    let config = Arc::new(shared(resolved, profile, findings));
    let profile = Arc::new(profile.clone());
    SHARED.write(&resolved.graph, &profile, Arc::clone(&config));
    if *config != WorkloadConfig::default() {
        resolved.graph.output(Output::Shared(Arc::clone(&profile), Arc::clone(&config)));
    }
    let plain_ports = security::plain_ports(config.inbound.mtls.as_ref(), &config.inbound.port_mtls);
    let sidecar = config.outbound.origin.clone().map(|it| (it, !config.inbound.listeners.is_empty()));
    Summary { profile, plain_ports, sidecar }
}

fn shared(resolved: &Resolved<'_>, profile: &Profile, findings: &mut Vec<Finding>) -> WorkloadConfig {
    let Profile { namespace, is_gateway, selected_by } = profile;
    let mut policies = Vec::from_iter(selected_by.iter().filter_map(|key| resolved.policy(key)));
    for scope in [Some(namespace.as_str()), None] {
        policies.extend_from_slice(&resolved.general_policies(scope));
    }
    policies.sort_by(|a, b| by_age(&a.manifest, &b.manifest));
    let mut config = WorkloadConfig {
        inbound: security::inbound(resolved, &policies, (namespace, *is_gateway), findings),
        telemetry: telemetry::of_workload(resolved, &policies, findings),
        default_retry: traffic::default_retry(resolved),
        paths: resolved.mesh_config.paths,
        istio_access_log: resolved.mesh_config.istio_access_log,
        cluster_domain: resolved.cluster_domain.clone(),
        ..WorkloadConfig::default()
    };
    config.outbound.unknown = resolved.mesh_config.unknown_hosts.clone();
    if *is_gateway {
        config.inbound.trusted_hops = resolved.mesh_config.trusted_hops;
        config.responses = responses::of_gateway(&policies, namespace);
    } else {
        sidecar::apply(resolved, &policies, namespace, &mut config);
    }
    config
}
