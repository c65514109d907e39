//! WorkloadEntries that a Service selects: its endpoints outside of Kubernetes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use federation_crds::Service;
use federation_crds::istio::WorkloadEntry;
use federation_crds::istio::workload_entry::WorkloadEntrySpec;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use mesh::CollectTree as _;
use mesh::model::{
    Endpoint, Labels, MtlsMode, Namespace, ServiceName, ServicePort, SpiffeId, TrustDomain, UnmeshedWorkload, Workload,
    WorkloadPort,
};

use super::cluster::LocalCluster;
use super::names::PodNames;
use super::pods::Pods;
use super::protocol::is_supported_protocol;
use crate::object::service_name;

/// The label that declares whether a workload uses the mesh's mTLS, `istio` or `disabled`.
const TLS_MODE: &str = "security.istio.io/tlsMode";

/// Adds a WorkloadEntry to the services of its namespace whose selector matches its labels.
pub(super) fn add(local: &mut LocalCluster, services: &[&Service], entry: &WorkloadEntry, pods: &Pods<'_>) {
    let trust_domain = pods.trust_domain;
    let Ok(namespace) = Namespace::new(entry.metadata.namespace.as_deref().unwrap_or("default")) else { return };
    let own_name = entry.metadata.name.clone().unwrap_or_default();
    let workload_name = canonical_labels::workload_of(&own_name);
    for service in services {
        if service.metadata.namespace.as_deref().unwrap_or("default") != namespace.as_str() || !selects(service, entry)
        {
            continue;
        }
        let Some(name) = service_name(&service.metadata.namespace, &service.metadata.name) else { continue };
        let Some(known) = local.services.get_mut(&name) else { continue };
        let Ok(address) = entry.spec.address.parse::<IpAddr>() else {
            let text = format!(
                "WorkloadEntry {own_name}: {:?} is not an IP address, so the entry is not an endpoint of any \
                     Service",
                entry.spec.address
            );
            return local.problems.push(text);
        };
        let ports = ports(service, &entry.spec);
        let identity = identity(&entry.spec, &namespace, trust_domain);
        // An entry may describe a meshed machine of its own namespace. Of any other meshed pod it only lists the address.
        let pod =
            pods.meshed_at(address).filter(|(_, pod)| identity.is_none() || *pod.account.namespace() != namespace);
        let is_of_pod = pod.is_some();
        let (own_name, identity) = match pod {
            Some((key, pod)) if *pod.account.namespace() != namespace => (key.to_owned(), Some(pod.account)),
            Some((_, pod)) => (own_name.clone(), Some(pod.account)),
            None => (own_name.clone(), identity),
        };
        let labels = match identity {
            Some(_) => canonical_labels::completed(&entry.spec.labels, workload_name),
            None => entry.spec.labels.clone(),
        };
        let names = PodNames { hostname: None, addresses: vec![address], ports: Vec::new(), ready: true };
        known.names.pods.insert(own_name.clone(), names);
        known.endpoints.push(Endpoint {
            name: own_name.clone(),
            address,
            ports: ports.clone(),
            identity: identity.clone(),
            labels: labels.clone().into(),
            locality: entry.spec.locality.clone(),
            ready: true,
            other_addresses: Vec::new(),
            plain_ports: BTreeSet::new(),
            pod_number: None,
            // Until the export is read.
            unmeshed_identity: identity
                .is_none()
                .then(|| account_identity(&entry.spec, &namespace, trust_domain))
                .flatten(),
            weight: weight(&entry.spec),
            hostname: None,
        });
        if is_of_pod {
            continue;
        }
        let key = format!("{namespace}/{own_name}");
        let fresh = || workload(&entry.spec, namespace.clone(), own_name.clone(), labels.clone());
        let workload = if identity.is_some() {
            local.workloads.entry(key).or_insert_with(fresh)
        } else {
            let unmeshed = || UnmeshedWorkload { address, workload: fresh() };
            &mut local.unmeshed_workloads.entry(key).or_insert_with(unmeshed).workload
        };
        add_ports(workload, &name, &known.ports, &ports);
    }
}

/// The workload as its sidecar, or the gateway that serves it, sees it.
fn workload(entry: &WorkloadEntrySpec, namespace: Namespace, name: String, labels: Labels) -> Workload {
    Workload {
        namespace,
        name,
        service_account: account(entry).to_owned(),
        labels: labels.into(),
        ports: Vec::new(),
        mtls: MtlsMode::Permissive,
        global_number: None,
        locality: entry.locality.clone(),
        config: Default::default(),
    }
}

/// Adds the ports that serve a service.
pub(super) fn add_ports(
    workload: &mut Workload,
    name: &ServiceName,
    service: &[ServicePort],
    ports: &BTreeMap<u16, u16>,
) {
    for port in service {
        let Some(number) = ports.get(&port.number).copied() else { continue };
        let same =
            |known: &&mut WorkloadPort| known.number == number && known.protocol.is_udp() == port.protocol.is_udp();
        match workload.ports.iter_mut().find(same) {
            Some(known) => {
                known.service_ports.insert(port.number);
                known.services.insert(name.clone());
            }
            None => workload.ports.push(WorkloadPort {
                number,
                name: port.name.clone(),
                protocol: port.protocol,
                service_ports: BTreeSet::from([port.number]),
                exports: BTreeMap::new(),
                identifies_clients: None,
                services: BTreeSet::from([name.clone()]),
            }),
        }
    }
    workload.ports.sort_by_key(|port| (port.number, port.protocol.is_udp()));
}

/// The identity that the endpoint authenticates with: that of its service account, or `None` if it does not use mTLS.
pub(crate) fn identity(
    entry: &WorkloadEntrySpec,
    namespace: &Namespace,
    trust_domain: &TrustDomain,
) -> Option<SpiffeId> {
    let meshed = match entry.labels.get(TLS_MODE) {
        Some(mode) => mode == "istio",
        None => !entry.service_account.is_empty(),
    };
    meshed.then(|| account_identity(entry, namespace, trust_domain)).flatten()
}

/// The identity of its service account, meshed or not.
fn account_identity(entry: &WorkloadEntrySpec, namespace: &Namespace, trust_domain: &TrustDomain) -> Option<SpiffeId> {
    SpiffeId::new(trust_domain.clone(), namespace.clone(), account(entry)).ok()
}

fn account(entry: &WorkloadEntrySpec) -> &str {
    if entry.service_account.is_empty() { "default" } else { &entry.service_account }
}

/// Its load-balancing weight; 1 by default.
pub(crate) fn weight(entry: &WorkloadEntrySpec) -> u32 {
    u32::try_from(entry.weight).unwrap_or(1).max(1)
}

fn selects(service: &Service, entry: &WorkloadEntry) -> bool {
    let selector = service.spec.as_ref().and_then(|spec| spec.selector.as_ref());
    selector.is_some_and(|selector| {
        !selector.is_empty() && selector.iter().all(|(key, value)| entry.spec.labels.get(key) == Some(value))
    })
}

/// Service port → port of the endpoint: the entry's port of that name, else the target port, else the same number.
fn ports(service: &Service, entry: &WorkloadEntrySpec) -> BTreeMap<u16, u16> {
    let ports = service.spec.iter().flat_map(|spec| spec.ports.iter().flatten());
    let pair = |port: &k8s_openapi::api::core::v1::ServicePort| {
        let by_name = |name: &str| entry.ports.get(name).and_then(|port| u16::try_from(*port).ok());
        let own = port.name.as_deref().and_then(by_name);
        let number = u16::try_from(port.port).ok()?;
        let target = match &port.target_port {
            Some(IntOrString::Int(target)) => u16::try_from(*target).ok(),
            Some(IntOrString::String(name)) => by_name(name),
            None => None,
        };
        Some((number, own.or(target).unwrap_or(number)))
    };
    ports.filter(|port| is_supported_protocol(port.protocol.as_deref())).filter_map(pair).collect_tree()
}
