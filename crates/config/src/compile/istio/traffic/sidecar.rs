//! Sidecar: the hosts that each workload may reach, and circuit breaking towards its application.

mod egress;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::Manifest;
use federation_crds::istio::{Sidecar, sidecar as crd};
use mesh::CollectTree as _;
use mesh::model::{InboundListener, Namespace, OutboundPolicy, Protocol, UnknownHosts, Workload};

use super::destination::{RuleContext, destination};
use super::objects::{Notes, Object};
use super::pool::{UpstreamKind, pool};
use crate::compile::compiled::Compiled;
use crate::finding::codes;
use crate::mesh_config::MeshConfig;
use crate::resolve::Resolved;
use crate::resolve::hosts::Hosts;
use crate::resolve::policies::{Level, Selection};
use egress::egress_hosts;

/// One compiled Sidecar.
struct CompiledSidecar<'a> {
    object: Object,
    selection: &'a Selection,
    egress: &'a [crd::EgressListener],
    /// For the workloads in the Sidecar's own namespace.
    outbound: OutboundPolicy,
    pool: Option<mesh::model::ConnectionPool>,
    listeners: BTreeMap<u16, InboundListener>,
}

impl CompiledSidecar<'_> {
    fn outbound_in(&self, namespace: &Namespace, known: &Hosts<'_>) -> OutboundPolicy {
        if *namespace == self.object.namespace || self.egress.is_empty() {
            return self.outbound.clone();
        }
        // The findings are the same in every namespace, and have been reported.
        let mut notes = Notes { object: Arc::clone(&self.object.reference), findings: &mut Vec::new() };
        OutboundPolicy { hosts: Some(egress_hosts(self.egress, namespace, known, &mut notes)), ..self.outbound.clone() }
    }
}

pub(super) fn compile(resolved: &Resolved<'_>, compiled: &mut Compiled) {
    let Resolved { mesh_config, hosts, .. } = resolved;
    let mut sidecars: Vec<CompiledSidecar<'_>> = Vec::new();
    for policy in resolved.policies.iter() {
        let Manifest::Sidecar(sidecar) = policy.manifest else { continue };
        let Some(object) = Object::of(policy.manifest.kind(), &sidecar.metadata) else { continue };
        let mut notes = Notes { object: Arc::clone(&object.reference), findings: &mut compiled.findings };
        sidecars.push(compile_one((object, &policy.selection), sidecar, mesh_config, hosts, &mut notes));
    }
    note_unselective(&sidecars, compiled);
    let mut selected: BTreeMap<usize, Vec<&Workload>> = BTreeMap::new();
    for (key, workload) in &resolved.local.workloads {
        // A Sidecar does not apply to gateways in its namespace.
        let found = if resolved.gateways.is_gateway(key) { None } else { select(&sidecars, key, workload, compiled) };
        if let Some(index) = found {
            selected.entry(index).or_default().push(workload);
        }
        let unknown = mesh_config.unknown_hosts.clone();
        let outbound = found.map_or(OutboundPolicy { unknown, ..Default::default() }, |index| {
            sidecars[index].outbound_in(&workload.namespace, hosts)
        });
        let inbound = found.map(|index| (sidecars[index].pool.clone(), sidecars[index].listeners.clone()));
        let (pool, listeners) = inbound.unwrap_or_default();
        if outbound == OutboundPolicy::default() && pool.is_none() && listeners.is_empty() {
            continue;
        }
        let config = compiled.workloads.entry(key.clone()).or_default();
        config.outbound = outbound;
        config.inbound.pool = pool;
        config.inbound.listeners = listeners;
    }
    for (index, workloads) in selected {
        note_unknown_ports(&sidecars[index], &workloads, compiled);
    }
}

/// The Sidecar of a workload: one that selects it, else that of its namespace, else that of the root namespace; the oldest
/// of several.
fn select(sidecars: &[CompiledSidecar<'_>], key: &str, workload: &Workload, compiled: &mut Compiled) -> Option<usize> {
    let matching = || sidecars.iter().enumerate().filter(|(_, it)| it.selection.selects(key, workload));
    let (index, first) = matching().min_by_key(|(_, it)| it.selection.level())?;
    for (_, newer) in matching().filter(|(_, it)| it.selection.level() == Level::Workload).skip(1) {
        let object = Arc::clone(&newer.object.reference);
        let mut notes = Notes { object, findings: &mut compiled.findings };
        let message = format!("{} is older and already selects workload {}", first.object.reference, workload.name);
        let hint = "make sure that only one Sidecar selects each workload";
        notes.add(codes::CONFLICTING_SIDECARS, "spec.workloadSelector", message, hint);
    }
    Some(index)
}

fn note_unselective(sidecars: &[CompiledSidecar<'_>], compiled: &mut Compiled) {
    let mut seen: BTreeSet<&Namespace> = BTreeSet::new();
    for sidecar in sidecars.iter().filter(|sidecar| sidecar.selection.level() != Level::Workload) {
        if seen.insert(&sidecar.object.namespace) {
            continue;
        }
        let mut notes = Notes { object: Arc::clone(&sidecar.object.reference), findings: &mut compiled.findings };
        let message = "an older Sidecar in the namespace also has no workloadSelector";
        let hint = "keep only one of the Sidecars, or add a workloadSelector";
        notes.add(codes::SIDECARS_WITHOUT_SELECTOR, "spec.workloadSelector", message, hint);
    }
}

fn compile_one<'a>(
    (object, selection): (Object, &'a Selection),
    sidecar: &'a Sidecar,
    mesh_config: &MeshConfig,
    hosts: &Hosts<'_>,
    notes: &mut Notes<'_>,
) -> CompiledSidecar<'a> {
    let spec = &sidecar.spec;
    let listeners = listeners(&spec.ingress, notes);
    let egress = (!spec.egress.is_empty()).then(|| egress_hosts(&spec.egress, &object.namespace, hosts, notes));
    let unknown = match &spec.outbound_traffic_policy {
        None => mesh_config.unknown_hosts.clone(),
        Some(policy) => unknown_hosts(policy, &object.namespace, hosts, notes),
    };
    let outbound = OutboundPolicy { origin: Some(object.reference.as_ref().clone()), hosts: egress, unknown };
    let pool = spec
        .inbound_connection_pool
        .as_ref()
        .map(|it| pool(it, "spec.inboundConnectionPool", UpstreamKind::Application, notes));
    CompiledSidecar { object, selection, egress: &spec.egress, outbound, pool, listeners }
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
fn note_unknown_ports(sidecar: &CompiledSidecar<'_>, workloads: &[&Workload], compiled: &mut Compiled) {
    let known: BTreeSet<u16> =
        workloads.iter().flat_map(|workload| &workload.ports).map(|port| port.number).collect_tree();
    for number in sidecar.listeners.keys().filter(|number| !known.contains(*number)) {
        let object = Arc::clone(&sidecar.object.reference);
        let mut notes = Notes { object, findings: &mut compiled.findings };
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
