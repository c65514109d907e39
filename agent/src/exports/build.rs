//! Builds the export of one service. Pure.

use std::collections::{BTreeMap, BTreeSet};

use api::trust::{Export, Group, Pod, Port, UnmeshedPod};
use config::local::{LocalExport, Unmeshed};
use config::{ExportedRouting, LocalService};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, Endpoint, GroupKey, HostHop, HostPort, PortTransport, ServiceConfig, ServiceName};

use super::{MAX_PODS, MAX_TARGET_PORTS, groups};

/// What an export is built from.
pub(super) struct ExportInputs<'a> {
    pub(super) cluster: &'a ClusterName,
    /// The labels that distinguish groups.
    pub(super) labels: &'a BTreeSet<String>,
    pub(super) network: Option<&'a String>,
    pub(super) name: &'a ServiceName,
    pub(super) service: &'a LocalService,
    pub(super) requested: &'a LocalExport,
    pub(super) config: &'a ServiceConfig,
    pub(super) routing: &'a ExportedRouting,
}

/// The export, without a serial, a creation time and positions of global addresses.
pub(super) fn export(inputs: ExportInputs<'_>) -> Export {
    let ExportInputs { cluster, labels, network, name, service, requested, config, routing } = inputs;
    let endpoints: Vec<_> = service.endpoints.iter().filter(|it| it.belongs_to(name.namespace())).collect();
    let groups = groups::groups(&endpoints, labels, routing);
    let network = network.filter(|_| service.headless && requested.unmeshed != Unmeshed::Deny);

    Export {
        cluster: cluster.to_string(),
        serial: 0,
        namespace: name.namespace().to_string(),
        name: name.name().to_owned(),
        ports: service.ports.iter().map(Port::from).collect(),
        pods: pods(name, service, &groups),
        groups,
        routes: routing.routes.iter().map(Into::into).collect(),
        to_clusters: requested.to_clusters.iter().map(ToString::to_string).collect(),
        created_at: 0,
        headless: service.headless,
        session_affinity_seconds: service.session_affinity.unwrap_or(0),
        labels: requested.labels.clone(),
        annotations: requested.annotations.clone(),
        node_local: service.node_local,
        identifies_clients: requested.identifies_clients,
        needs_free_name: requested.needs_free_name,
        traffic_distribution: service.traffic_distribution.clone().unwrap_or_default(),
        global_positions: BTreeMap::new(),
        sctp_ports: sctp_ports(service),
        tls_ports: tls_ports(name, service, config),
        target_ports: target_ports(service),
        network: network.cloned().unwrap_or_default(),
        unmeshed_pods: network.map(|_| unmeshed_pods(service)).unwrap_or_default(),
    }
}

/// The ports at which the gateways originate TLS to an exported host, or fail the call.
fn tls_ports(name: &ServiceName, service: &LocalService, config: &ServiceConfig) -> Vec<u32> {
    let hop = |port| HostHop::of(config, name.namespace(), port, &service.endpoints);
    let encrypted = service.ports.iter().filter(|port| hop(port).is_some_and(|hop| !hop.is_plain_text()));
    encrypted.map(|port| port.number.into()).collect()
}

/// The pods of a headless service that remote clients may address: ready, meshed, each with its group.
fn pods(name: &ServiceName, service: &LocalService, groups: &[Group]) -> Vec<Pod> {
    if !service.headless {
        return Vec::new();
    }
    let groups: Vec<_> = groups.iter().flat_map(mesh::model::Group::try_from).collect();
    let of_group = |endpoint: &Endpoint, group: &GroupKey| {
        let account = endpoint.identity.as_ref().map(|identity| identity.account());
        let is_in_locality = group.locality.is_empty() || endpoint.locality == group.locality;
        account == Some(group.service_account.as_str()) && group.selects(&endpoint.labels) && is_in_locality
    };
    let pod = |endpoint: &Endpoint| {
        let group = groups.iter().rposition(|group| group.meshed && of_group(endpoint, &group.key))?;
        let names = service.names.pods.get(&endpoint.name);
        let hostname = names.and_then(|names| names.hostname.clone()).unwrap_or_default();
        Some(Pod { name: endpoint.name.clone(), hostname, group: u32::try_from(group).ok()? })
    };
    let ready = service.endpoints.iter().filter(|endpoint| endpoint.ready && endpoint.belongs_to(name.namespace()));
    ready.filter_map(pod).take(MAX_PODS).collect()
}

/// The ready pods without a sidecar. No gateway leads to a single one, so only clusters of the same network can use them.
fn unmeshed_pods(service: &LocalService) -> Vec<UnmeshedPod> {
    let pod = |endpoint: &Endpoint| {
        let hostname = service.names.pods.get(&endpoint.name).and_then(|names| names.hostname.clone());
        let of_family = |is_ipv4| endpoint.addresses().find(|address| address.is_ipv4() == is_ipv4);
        let addresses = [true, false].into_iter().filter_map(of_family).map(|address| address.to_string());
        UnmeshedPod { hostname: hostname.unwrap_or_default(), addresses: addresses.collect() }
    };
    let ready = service.endpoints.iter().filter(|endpoint| endpoint.ready && endpoint.identity.is_none());
    ready.map(pod).take(MAX_PODS).collect()
}

/// Nothing translates ports for a headless Service, so its clients dial the ports of the pods. A number that is also a
/// service port for itself needs no entry.
fn target_ports(service: &LocalService) -> BTreeMap<u32, u32> {
    let endpoints = service.endpoints.iter().filter(|_| service.headless);
    let pairs: BTreeSet<(u16, u16)> =
        endpoints.flat_map(|it| &it.ports).map(|(port, own)| (*own, *port)).collect_tree();
    let translated = pairs.iter().filter(|(own, _)| !pairs.contains(&(*own, *own)));
    translated.take(MAX_TARGET_PORTS).map(|(own, port)| ((*own).into(), (*port).into())).collect_tree()
}

fn sctp_ports(service: &LocalService) -> Vec<Port> {
    let port = |port: &HostPort| Port { name: port.name.clone(), number: port.number.into(), protocol: String::new() };
    service.names.ports.iter().filter(|port| port.transport == PortTransport::Sctp).map(port).collect()
}
