//! Sidecar: the hosts that each workload may reach, and circuit breaking towards its application.

mod egress;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::istio::sidecar as crd;
use federation_crds::{Kind, Manifest, ManifestKey};
use incremental::Table;
use mesh::CollectTree as _;
use mesh::model::{
    InboundListener, Namespace, ObjectRef, OutboundPolicy, Protocol, UnknownHosts, Workload, WorkloadConfig,
};

use super::destination::{RuleContext, destination};
use super::objects::{Notes, Object};
use super::pool::{UpstreamKind, pool};
use crate::finding::{Finding, codes};
use crate::object::reference_of;
use crate::resolve::Resolved;
use crate::resolve::hosts::Hosts;
use crate::resolve::policy_index::Policy;
use crate::resolve::stage::Stage;
use egress::egress_hosts;

/// One compiled Sidecar.
#[derive(Clone, PartialEq)]
struct CompiledSidecar {
    outbound: OutboundPolicy,
    pool: Option<mesh::model::ConnectionPool>,
    listeners: BTreeMap<u16, InboundListener>,
}

/// For each Sidecar with ingress listeners, the ports of each workload that it applies to.
const PORTS: Table<ObjectRef, BTreeSet<u16>> = Table::declare();

/// Applies the Sidecar among a workload's policies: one that selects it, else that of its namespace, else that of the root
/// namespace. The policies come oldest first, and the oldest of several wins.
pub(crate) fn apply(
    resolved: &Resolved<'_>,
    policies: &[Arc<Policy>],
    namespace: &Namespace,
    config: &mut WorkloadConfig,
) {
    let own = policies.iter().filter(|it| it.manifest.kind() == Kind::Sidecar).min_by_key(|it| it.selection.level());
    let Some(sidecar) = own.and_then(|it| compiled(resolved, it.manifest.key(), namespace.clone())) else { return };
    config.outbound = sidecar.outbound;
    config.inbound.pool = sidecar.pool;
    config.inbound.listeners = sidecar.listeners;
}

/// Reports the Sidecars that select a workload in vain, and notes its ports for the one that applies.
pub(crate) fn note_workload(
    resolved: &Resolved<'_>,
    workload: &Workload,
    (applied, has_listeners): &(ObjectRef, bool),
    selected_by: &BTreeSet<ManifestKey>,
    findings: &mut Vec<Finding>,
) {
    if *has_listeners {
        PORTS.write(&resolved.graph, applied, workload.ports.iter().map(|port| port.number).collect_tree());
    }
    let sidecars = selected_by.iter().filter(|key| key.kind == Kind::Sidecar).cloned().map(reference_of);
    for newer in sidecars.filter(|it| it != applied) {
        let message = format!("{applied} is older and already selects workload {}", workload.name);
        let hint = "make sure that only one Sidecar selects each workload";
        Notes { object: Arc::new(newer), findings }.add(
            codes::CONFLICTING_SIDECARS,
            "spec.workloadSelector",
            message,
            hint,
        );
    }
}

pub(super) fn report(resolved: &Resolved<'_>, key: &ManifestKey, notes: &mut Notes<'_>) {
    if resolved.policy(key).is_some_and(|it| resolved.older_general_policy(&it).is_some()) {
        let message = "an older Sidecar in the namespace also has no workloadSelector";
        let hint = "keep only one of the Sidecars, or add a workloadSelector";
        notes.add(codes::SIDECARS_WITHOUT_SELECTOR, "spec.workloadSelector", message, hint);
    }
    if let Some(sidecar) = key.namespace.parse().ok().and_then(|own| compiled(resolved, key.clone(), own)) {
        note_unknown_ports(&sidecar, &PORTS.all(&resolved.graph, &notes.object), notes);
    }
}

/// A Sidecar for the workloads of a namespace.
fn compiled(resolved: &Resolved<'_>, key: ManifestKey, namespace: Namespace) -> Option<CompiledSidecar> {
    Arc::unwrap_or_clone(resolved.memo(Stage::Merges, &(key, namespace), compile))
}

fn compile(
    resolved: &Resolved<'_>,
    (key, namespace): &(ManifestKey, Namespace),
    findings: &mut Vec<Finding>,
) -> Option<CompiledSidecar> {
    let Manifest::Sidecar(sidecar) = resolved.object(key)? else { return None };
    let object = Object::of(key.kind, &sidecar.metadata)?;
    let notes = &mut Notes { object: Arc::clone(&object.reference), findings };
    let spec = &sidecar.spec;
    let hosts = &resolved.hosts;
    let listeners = listeners(&spec.ingress, notes);
    let egress = (!spec.egress.is_empty()).then(|| egress_hosts(&spec.egress, namespace, hosts, notes));
    let unknown = match &spec.outbound_traffic_policy {
        None => resolved.mesh_config.unknown_hosts.clone(),
        Some(policy) => unknown_hosts(policy, &object.namespace, hosts, notes),
    };
    let outbound = OutboundPolicy { origin: Some(object.reference.as_ref().clone()), hosts: egress, unknown };
    let pool = spec
        .inbound_connection_pool
        .as_ref()
        .map(|it| pool(it, "spec.inboundConnectionPool", UpstreamKind::Application, notes));
    Some(CompiledSidecar { outbound, pool, listeners })
}

/// `ingress`: the application's address for a port, its protocol, and the port's circuit breaking.
fn listeners(listeners: &[crd::IngressListener], notes: &mut Notes<'_>) -> BTreeMap<u16, InboundListener> {
    let mut compiled = BTreeMap::new();
    for (index, listener) in listeners.iter().enumerate() {
        let path = format!("spec.ingress[{index}]");
        note_listener(listener, &path, notes);
        let Some(port) = &listener.port else { continue };
        let Ok(number) = u16::try_from(port.number) else { continue };
        let declared = Some(port.protocol.as_str()).filter(|protocol| !protocol.is_empty());
        let pool = listener
            .connection_pool
            .as_ref()
            .map(|it| pool(it, &format!("{path}.connectionPool"), UpstreamKind::Application, notes));
        let protocol = Protocol::declared(Some(&port.name), declared);
        let endpoint = listener.default_endpoint.read().ok().flatten();
        compiled.insert(number, InboundListener { protocol, endpoint, pool });
    }
    compiled
}

fn note_listener(listener: &crd::IngressListener, path: &str, notes: &mut Notes<'_>) {
    let mut note = |field: &str, hint: &str| {
        notes.add(codes::WITHOUT_EFFECT, format!("{path}.{field}"), "has no effect in Isthmus", hint);
    };
    if !listener.bind.is_empty() {
        note("bind", "remove the field: the sidecar receives the traffic that is sent to the workload's own address");
    }
    if listener.capture_mode == crd::CaptureMode::None {
        note("captureMode", "remove the field: traffic to the workload's ports is always captured");
    }
    if listener.default_endpoint.starts_with("unix:") {
        note(
            "defaultEndpoint",
            "make the application listen on 127.0.0.1 and specify that port: Unix sockets are not supported",
        );
    }
    if listener.tls.is_some() {
        note("tls", "use a Gateway for clients outside the mesh, or PeerAuthentication for clients inside it");
    }
}

/// Reports listeners of ports that no Service maps to: they get no traffic.
fn note_unknown_ports(sidecar: &CompiledSidecar, of_workloads: &[Arc<BTreeSet<u16>>], notes: &mut Notes<'_>) {
    let is_unknown = |number: &&u16| !of_workloads.is_empty() && of_workloads.iter().all(|it| !it.contains(number));
    for number in sidecar.listeners.keys().filter(is_unknown) {
        let message =
            format!("no Service maps to port {number} of the selected workloads, so the port receives no traffic");
        let hint = "set the targetPort of a Service to this port";
        notes.add(codes::WITHOUT_EFFECT, "spec.ingress", message, hint);
    }
}

fn unknown_hosts(
    policy: &crd::OutboundTrafficPolicy,
    namespace: &Namespace,
    hosts: &Hosts<'_>,
    notes: &mut Notes<'_>,
) -> UnknownHosts {
    if policy.mode == crd::OutboundMode::RegistryOnly {
        return UnknownHosts::Refuse;
    }
    let Some(proxy) = &policy.egress_proxy else { return UnknownHosts::Allow };
    let mut scope = RuleContext { hosts, namespace, notes };
    let found = destination(proxy, "spec.outboundTrafficPolicy.egressProxy", &mut scope);
    found.map_or(UnknownHosts::Refuse, UnknownHosts::Through)
}
