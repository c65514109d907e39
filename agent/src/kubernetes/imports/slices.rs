//! The EndpointSlices of a derived Service: where kube-proxy sends the connections of pods without a sidecar.
//!
//! A port leads to the gateways if policy allows unmeshed clients, and otherwise to the ready pods of this cluster.
//! `mesh::model::virtual_ports` applies the same rule in other network modes. A global Service without a ready pod also
//! gets slices that lead to the gateways. The slices of a headless service list its pods, for other software.
//!
//! The name of a slice begins with that of its Service, because ingress-nginx reads no other slices.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use k8s_openapi::api::discovery::v1::{Endpoint, EndpointPort, EndpointSlice};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, HostPod, HostPort, MergedExport, PortTransport, ServicePort};

use super::backend::{Backend, Pods};
use super::objects::{FIELD_MANAGER, SOURCE_CLUSTER, failover_prefix};
use super::services::{Clusterset, ClustersetService};

/// The label by which kube-proxy finds the slices of a Service.
pub(super) const KUBERNETES_SERVICE_NAME: &str = federation_crds::SERVICE_NAME_LABEL;
/// The label that tells Kubernetes' own controller to keep its hands off.
const SLICE_MANAGED_BY: &str = "endpointslice.kubernetes.io/managed-by";
/// The label that tells kube-proxy to skip a slice.
const HEADLESS: &str = "service.kubernetes.io/headless";
/// Endpoints of one slice (a limit of the API).
const MAX_ENDPOINTS: usize = 1000;

/// Addresses that serve the same ports at the same numbers.
struct Backends {
    ports: Vec<EndpointPort>,
    addresses: BTreeSet<Backend>,
}

/// What the slices of one Service and one source have in common.
struct Template {
    /// Their metadata, without a name.
    metadata: ObjectMeta,
    /// The beginning of their names.
    prefix: String,
}

/// The name of a port in the derived Service and its EndpointSlices. With several ports each needs one, and the union of
/// exports may contain one that has none.
pub(crate) fn port_name(merged: &MergedExport, name: &str, transport: &str, number: u16) -> String {
    match name.is_empty() && merged.ports.len() + merged.sctp_ports.len() > 1 {
        true => format!("{}-{number}", transport.to_ascii_lowercase()),
        false => name.to_owned(),
    }
}

/// `TCP` or `UDP`.
pub(crate) fn transport(port: &ServicePort) -> &'static str {
    if port.protocol.is_udp() { "UDP" } else { "TCP" }
}

/// The slices of a service: one at least for each cluster that exports it, so that one can see who does. `metadata` is
/// that of the derived Service, `ips` are its addresses.
pub(crate) fn slices(
    own: &ClusterName,
    Clusterset { gateways, pods, .. }: &Clusterset,
    service: &ClustersetService,
    ips: &[String],
    metadata: &ObjectMeta,
) -> Vec<EndpointSlice> {
    let by_gateways = |port: &ServicePort| {
        let listener = service.service.listeners.get(&port.number).filter(|_| !port.protocol.is_udp());
        listener.copied().filter(|_| !gateways.is_empty())
    };
    let mut backends: BTreeMap<&ClusterName, Vec<Backends>> = BTreeMap::new();
    for cluster in &service.clusters {
        let known = backends.entry(cluster).or_default();
        let Some(import) = service.service.imports.get(cluster) else { continue };
        let exported = |port: &&ServicePort| import.port_over(port.number, port.protocol.is_udp()).is_some();
        let ports = service.merged.ports.iter().filter(exported);
        let ports = ports.filter_map(|port| Some(endpoint_port(service, port, by_gateways(port)?)));
        let ports: Vec<EndpointPort> = ports.collect();
        if !ports.is_empty() {
            known.push(Backends { ports, addresses: gateways.clone() });
        }
    }
    let local = local_backends(service, pods, |port| by_gateways(port).is_none());
    if !local.is_empty() {
        backends.entry(own).or_default().extend(local);
    }

    let v6_only = !ips.is_empty() && ips.iter().all(|ip| ip.contains(':'));
    let slices = backends.into_iter().flat_map(|(cluster, backends)| {
        let template = Template::of_cluster(cluster, metadata);
        let mut slices = template.slices(&backends);
        if slices.is_empty() {
            let family = if v6_only { Family::IPv6 } else { Family::IPv4 };
            slices.push(template.slice((family, 0), Vec::new(), Vec::new()));
        }
        slices
    });
    slices.collect()
}

/// The slices that lead the cluster's own Service to the gateways, at the ports that [fail over](mesh::model::Service::failover_listener).
/// `metadata` is that of the derived Service, so the import owns them and they never count as local endpoints.
pub(crate) fn failover_slices(
    gateways: &BTreeSet<Backend>,
    ClustersetService { service, local_ports, .. }: &ClustersetService,
    metadata: &ObjectMeta,
) -> Vec<EndpointSlice> {
    let port = |port: &HostPort| {
        let listener = service.failover_listener(port.number).filter(|_| port.transport == PortTransport::Tcp)?;
        let name = Some(port.name.clone());
        let protocol = Some("TCP".to_owned());
        Some(EndpointPort { name, port: Some(listener.into()), protocol, ..EndpointPort::default() })
    };
    let ports: Vec<EndpointPort> = local_ports.iter().filter_map(port).collect();
    if ports.is_empty() {
        return Vec::new();
    }

    let labels = [(KUBERNETES_SERVICE_NAME, service.name.name())];
    let template = Template::new(failover_prefix(&service.name), metadata, &labels);
    let mut slices = template.slices(&[Backends { ports, addresses: gateways.clone() }]);

    // With `internalTrafficPolicy: Local`, kube-proxy would let the clients on a gateway's node leave the cluster.
    if service.config.node_local {
        let endpoints = slices.iter_mut().flat_map(|slice| slice.endpoints.iter_mut().flatten());
        endpoints.for_each(|endpoint| endpoint.node_name = None);
    }
    slices
}

/// The slices of a headless service: for each cluster that exports it, its pods with the addresses that DNS has for them.
pub(crate) fn headless_slices(service: &ClustersetService, metadata: &ObjectMeta) -> Vec<EndpointSlice> {
    let mut slices = Vec::new();
    for cluster in &service.clusters {
        let before = slices.len();
        let template = Template::of_cluster(cluster, metadata);
        let pods: Vec<&HostPod> = service.pods.iter().filter(|pod| pod.cluster == *cluster).collect();
        let ports: Vec<EndpointPort> =
            service.merged.ports.iter().map(|port| endpoint_port(service, port, port.number)).collect();
        for family in [Family::IPv4, Family::IPv6] {
            let of_pod = |pod: &&HostPod| {
                let address = pod.addresses.iter().find(|address| family.has(address))?;
                Some(Endpoint { hostname: pod.hostname.clone(), ..Backend::without_pod(*address).endpoint() })
            };
            let endpoints: Vec<Endpoint> = pods.iter().filter_map(of_pod).collect();
            for (number, endpoints) in endpoints.chunks(MAX_ENDPOINTS).enumerate() {
                slices.push(template.slice((family, number), ports.clone(), endpoints.to_vec()));
            }
        }
        if slices.len() == before {
            slices.push(template.slice((Family::IPv4, 0), Vec::new(), Vec::new()));
        }
    }

    for labels in slices.iter_mut().filter_map(|slice| slice.metadata.labels.as_mut()) {
        labels.remove(KUBERNETES_SERVICE_NAME);
        labels.insert(HEADLESS.to_owned(), String::new());
    }
    slices
}

/// The ready pods of this cluster, by the ports that they serve.
fn local_backends(service: &ClustersetService, pods: &Pods, wanted: impl Fn(&ServicePort) -> bool) -> Vec<Backends> {
    let wanted: Vec<&ServicePort> = service.merged.ports.iter().filter(|port| wanted(port)).collect();
    let namespace = service.service.name.namespace().as_str();
    let mut backends: BTreeMap<Vec<(usize, u16)>, BTreeSet<Backend>> = BTreeMap::new();
    for endpoint in service.service.clusterset_endpoints().iter().filter(|endpoint| endpoint.ready) {
        let served = |(index, port): (usize, &&ServicePort)| Some((index, *endpoint.ports.get(&port.number)?));
        let served: Vec<(usize, u16)> = wanted.iter().enumerate().filter_map(served).collect();
        if !served.is_empty() {
            let backend = |address| Backend::new(address, namespace, &endpoint.name, pods);
            backends.entry(served).or_default().extend(endpoint.addresses().map(backend));
        }
    }
    let backends = backends.into_iter().map(|(served, addresses)| {
        let ports = served
            .into_iter()
            .filter_map(|(index, number)| wanted.get(index).map(|port| endpoint_port(service, port, number)));
        Backends { ports: ports.collect(), addresses }
    });
    backends.collect()
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Family {
    IPv4,
    IPv6,
}

impl Family {
    fn has(self, address: &IpAddr) -> bool {
        address.is_ipv4() == (self == Self::IPv4)
    }
}

impl Template {
    /// `derived` is the metadata of the derived Service.
    fn new(prefix: String, derived: &ObjectMeta, labels: &[(&str, &str)]) -> Self {
        let own = labels.iter().chain(&[(SLICE_MANAGED_BY, FIELD_MANAGER)]);
        let own = own.map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
        let labels = derived.labels.clone().into_iter().flatten().chain(own).collect_tree();

        Self { metadata: ObjectMeta { name: None, labels: Some(labels), ..derived.clone() }, prefix }
    }

    /// For the slices of a derived Service that stand for one cluster.
    fn of_cluster(cluster: &ClusterName, derived: &ObjectMeta) -> Self {
        let service = derived.name.as_deref().unwrap_or_default();
        let labels = [(KUBERNETES_SERVICE_NAME, service), (SOURCE_CLUSTER, cluster.as_str())];
        Self::new(format!("{service}-{cluster}-"), derived, &labels)
    }

    fn slices(&self, backends: &[Backends]) -> Vec<EndpointSlice> {
        let mut slices = Vec::new();
        for family in [Family::IPv4, Family::IPv6] {
            let mut number = 0;
            for Backends { ports, addresses } in backends {
                let of_family = addresses.iter().filter(|it| family.has(&it.address));
                let endpoints: Vec<Endpoint> = of_family.map(Backend::endpoint).collect();
                for endpoints in endpoints.chunks(MAX_ENDPOINTS) {
                    slices.push(self.slice((family, number), ports.clone(), endpoints.to_vec()));
                    number += 1;
                }
            }
        }
        slices
    }

    /// One slice. Its name contains the family, which cannot be changed.
    fn slice(
        &self,
        (family, number): (Family, usize),
        ports: Vec<EndpointPort>,
        endpoints: Vec<Endpoint>,
    ) -> EndpointSlice {
        let address_type = if family == Family::IPv4 { "IPv4" } else { "IPv6" };
        let name = format!("{}{}-{number}", self.prefix, address_type.to_ascii_lowercase());

        EndpointSlice {
            metadata: ObjectMeta { name: Some(name), ..self.metadata.clone() },
            address_type: address_type.to_owned(),
            endpoints: Some(endpoints),
            ports: Some(ports),
        }
    }
}

fn endpoint_port(service: &ClustersetService, port: &ServicePort, number: u16) -> EndpointPort {
    EndpointPort {
        name: Some(port_name(&service.merged, &port.name, transport(port), port.number)),
        port: Some(number.into()),
        protocol: Some(transport(port).to_owned()),
        ..EndpointPort::default()
    }
}
