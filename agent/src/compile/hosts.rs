//! The host entries for DNS.

use std::net::IpAddr;

use config::local::names::PodNames;
use mesh::model::{
    ClusterLocalHost, ClusterName, Group, HostEntry, HostPod, HostPort, Import, ImportPod, PodNumber, PortTransport,
    Service, ServiceName, ServicePort,
};

use super::pod_numbers::GlobalAddress;
use super::sources::Inputs;
use crate::facts::pods;
use crate::ip_families::IpFamilies;
use config::LocalService;

/// Number of addresses that a pod number stands for: one in each IP family.
const ADDRESSES_PER_NUMBER: usize = 2;

/// The names of a service; `None` if it has none.
pub(super) fn entry(inputs: &Inputs<'_>, service: &Service) -> Option<HostEntry> {
    let cluster = &inputs.sources.mesh.cluster;
    let known = inputs.sources.content.local.services.get(&service.name);
    let shared = service.export.is_some() || !service.imports.is_empty();

    let mut found = Vec::new();
    if shared && service.headless {
        let exported = known.filter(|_| service.export.is_some());
        found.extend(exported.into_iter().flat_map(|known| exported_pods(inputs, &service.name, known)));
        found.extend(service.imports.iter().flat_map(|(cluster, import)| {
            let ports = pod_ports(import);
            import.pods.iter().map(move |pod| HostPod {
                cluster: cluster.clone(),
                hostname: pod.hostname.clone(),
                addresses: pod.addresses.iter().take(ADDRESSES_PER_NUMBER).copied().collect(),
                ports: ports.clone(),
            })
        }));
        found.extend(service.imports.keys().flat_map(|cluster| unmeshed_pods(inputs, cluster, &service.name)));
    }

    // A shared service without an address yet has no clusterset name: an answer without addresses would be cached.
    let clusterset = shared && (service.headless || !service.clusterset_addresses.is_empty());
    if known.is_none() && !clusterset {
        return None;
    }

    Some(HostEntry {
        name: service.name.clone(),
        addresses: if service.headless { Vec::new() } else { service.clusterset_addresses.clone() },
        ports: service.ports.iter().map(port).collect(),
        clusterset,
        headless: service.headless,
        pods: found,
        local: known.map(|known| local(known, cluster)),
        global: service.global,
    })
}

/// Removes from a host entry the clusterset addresses that the cluster's pods have no route to.
pub(super) fn in_families(mut host: HostEntry, families: IpFamilies) -> HostEntry {
    families.retain(&mut host.addresses);
    host.pods.iter_mut().for_each(|pod| families.retain(&mut pod.addresses));
    host
}

/// The ports of another cluster's pods that differ from those of the service, so that SRV records agree in all clusters.
/// A port whose number varies between the pods keeps the service's number, which leads to each of them.
fn pod_ports(import: &Import) -> Vec<HostPort> {
    let of_pods = |offered: &ServicePort| {
        let mut numbers = import.target_ports.iter().filter(|(_, number)| **number == offered.number);
        let (own, _) = numbers.next().filter(|_| numbers.next().is_none())?;
        Some(HostPort { number: *own, ..port(offered) })
    };
    import.ports.iter().filter_map(of_pods).collect()
}

/// Returns the pods that another cluster exports. If a pod has global addresses, they come first. The addresses that
/// this cluster has chosen for the pod follow, so that they keep working.
pub(super) fn remote_pods(
    inputs: &Inputs<'_>,
    cluster: &ClusterName,
    service: &ServiceName,
    export: &api::trust::Export,
) -> Vec<ImportPod> {
    let pod = |pod: &api::trust::Pod| {
        let chosen = *inputs.sources.pods.get(&pods::key(cluster, service, &pod.name))?;
        let global = pods::global_number(inputs.sources.pod_ranges.get(cluster), export, &pod.hostname);
        let group = export.groups.get(usize::try_from(pod.group).ok()?)?;
        Some(ImportPod {
            name: pod.name.clone(),
            hostname: Some(pod.hostname.clone()).filter(|name| !name.is_empty()),
            addresses: global.into_iter().chain([chosen]).flat_map(PodNumber::addresses).collect(),
            group: Group::try_from(group).ok()?.key,
        })
    };
    export.pods.iter().filter_map(pod).collect()
}

/// The pods without a sidecar that a cluster of the same network exports, at their own addresses.
fn unmeshed_pods(inputs: &Inputs<'_>, cluster: &ClusterName, service: &ServiceName) -> Vec<HostPod> {
    let export = inputs.sources.accepted.members.get(cluster).and_then(|member| member.exports.get(service));
    let network = inputs.sources.content.local.network.as_ref();
    let Some(export) = export.map(|fact| &fact.value).filter(|export| network == Some(&export.network)) else {
        return Vec::new();
    };
    let pod = |pod: &api::trust::UnmeshedPod| HostPod {
        cluster: cluster.clone(),
        hostname: Some(pod.hostname.clone()).filter(|name| !name.is_empty()),
        addresses: pod.addresses.iter().filter_map(|address| address.parse().ok()).filter(is_of_other_host).collect(),
        ports: Vec::new(),
    };
    export.unmeshed_pods.iter().map(pod).filter(|pod| !pod.addresses.is_empty()).collect()
}

/// Another cluster must not point clients at their own pod, or at a service of their node's link.
fn is_of_other_host(address: &IpAddr) -> bool {
    let address = address.to_canonical();
    let is_link_local = match address {
        IpAddr::V4(address) => address.is_link_local(),
        IpAddr::V6(address) => address.is_unicast_link_local(),
    };
    !(is_link_local || address.is_loopback() || address.is_unspecified() || address.is_multicast())
}

fn local(known: &LocalService, cluster: &ClusterName) -> ClusterLocalHost {
    ClusterLocalHost {
        addresses: known.addresses.clone(),
        ports: known.names.ports.clone(),
        headless: known.headless,
        external_name: known.names.external_name.clone(),
        pods: if known.headless { own_pods(known, cluster) } else { Vec::new() },
    }
}

fn own_pods(known: &LocalService, cluster: &ClusterName) -> Vec<HostPod> {
    known.names.named().map(|(_, pod)| own_pod(pod, cluster)).collect()
}

/// Returns the cluster's own pods for their clusterset names. A pod's name resolves to its global addresses if it has
/// any, and a pod whose global address is pending is left out.
fn exported_pods(inputs: &Inputs<'_>, name: &ServiceName, known: &LocalService) -> Vec<HostPod> {
    let sources = inputs.sources;
    let pod = |(pod_name, names): (&String, &PodNames)| {
        let pod = own_pod(names, &sources.mesh.cluster);
        let endpoint = known.endpoints.binary_search_by(|it| it.name.cmp(pod_name)).map(|at| &known.endpoints[at]);
        match endpoint.map_or(GlobalAddress::None, |endpoint| GlobalAddress::of(sources, name, known, endpoint)) {
            GlobalAddress::Assigned(number) => Some(HostPod { addresses: number.addresses().into(), ..pod }),
            GlobalAddress::Pending => None,
            GlobalAddress::None => Some(pod),
        }
    };

    known.names.named().filter_map(pod).collect()
}

fn own_pod(pod: &PodNames, cluster: &ClusterName) -> HostPod {
    HostPod {
        cluster: cluster.clone(),
        hostname: pod.hostname.clone(),
        addresses: pod.addresses.clone(),
        ports: pod.ports.clone(),
    }
}

fn port(port: &ServicePort) -> HostPort {
    let transport = if port.protocol.is_udp() { PortTransport::Udp } else { PortTransport::Tcp };
    HostPort { name: port.name.clone(), number: port.number, transport }
}
