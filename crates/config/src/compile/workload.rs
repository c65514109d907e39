//! The configuration of one workload. Workloads with the same policies share all of it but their listeners.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::ManifestKey;
use incremental::Table;
use mesh::model::{GatewayConfig, Namespace, WorkloadConfig};

use super::configured::Output;
use super::istio::traffic::{self, sidecar};
use super::istio::{security, telemetry};
use super::responses;
use crate::finding::Finding;
use crate::object::by_age;
use crate::resolve::Resolved;
use crate::resolve::stage::Stage;

/// The listeners of each workload that runs a Gateway.
pub(crate) const LISTENERS: Table<str, GatewayConfig> = Table::declare();
/// The configuration of each workload without its listeners, for analysis.
pub(crate) const WORKLOADS: Table<str, Arc<WorkloadConfig>> = Table::declare();
/// The workloads that accept mTLS on no port.
pub(crate) const WITHOUT_MTLS: Table<(), String> = Table::declare();

/// All that the shared configuration knows of a workload.
#[derive(Clone, Hash)]
struct Profile {
    namespace: Namespace,
    is_gateway: bool,
    /// The policies that select it by its labels or by a target.
    selected_by: BTreeSet<ManifestKey>,
}

pub(super) fn compile(resolved: &Resolved<'_>, key: &str, findings: &mut Vec<Finding>) {
    let Some(workload) = resolved.workloads().get(key) else { return };
    let is_gateway = resolved.is_gateway(key);
    let profile = Profile {
        namespace: workload.namespace.clone(),
        is_gateway,
        selected_by: resolved.index_workload(key, workload),
    };
    let mut config = resolved.memo(Stage::Parts, &profile, shared);
    WORKLOADS.write(&resolved.graph, key, Arc::clone(&config));
    if !is_gateway {
        sidecar::note_workload(resolved, (workload, &config), &profile.selected_by, findings);
    }
    if let Some(gateway) = LISTENERS.get(&resolved.graph, key) {
        let own = Arc::make_mut(&mut config);
        if is_gateway {
            security::translate_ports(&mut own.inbound, &gateway, workload);
        }
        own.gateway = Some(Arc::unwrap_or_clone(gateway));
    }
    let plain_ports = security::plain_ports(config.inbound.mtls.as_ref(), &config.inbound.port_mtls);
    if plain_ports.by_default && plain_ports.exceptions.is_empty() {
        WITHOUT_MTLS.write(&resolved.graph, &(), key.to_owned());
    }
    if !plain_ports.is_empty() {
        resolved.graph.output(Output::PlainPorts(key.to_owned(), plain_ports));
    }
    if *config != WorkloadConfig::default() {
        resolved.graph.output(Output::Workload(key.to_owned(), config));
    }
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
