//! The host entries for DNS.

use std::net::IpAddr;

use config::local::names::PodNames;
use mesh::model::{
    ClusterLocalHost, ClusterName, Group, HostEntry, HostPod, HostPort, Import, ImportPod, PortTransport, Service,
    ServiceName, ServicePort,
};

use super::sources::Inputs;
use crate::facts::pods;
use config::LocalService;

/// The names of a service; `None` if it has none.
pub(super) fn entry(inputs: &Inputs<'_>, service: &Service) -> Option<HostEntry> {
    let cluster = &inputs.sources.mesh.cluster;
    let known = inputs.sources.content.local.services.get(&service.name);
    let shared = service.export.is_some() || !service.imports.is_empty();
    let mut found = Vec::new();
    if shared && service.headless {
        found.extend(
            known.filter(|_| service.export.is_some()).map(|known| own_pods(known, cluster)).unwrap_or_default(),
        );
        found.extend(service.imports.iter().flat_map(|(cluster, import)| {
            let ports = pod_ports(import);
            import.pods.iter().map(move |pod| HostPod {
                cluster: cluster.clone(),
                hostname: pod.hostname.clone(),
                addresses: pod.addresses.clone(),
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

/// The pods that another cluster exports, with their local addresses.
pub(super) fn remote_pods(
    inputs: &Inputs<'_>,
    cluster: &ClusterName,
    service: &ServiceName,
    export: &api::trust::Export,
) -> Vec<ImportPod> {
    let pod = |pod: &api::trust::Pod| {
        let number = inputs.sources.pods.get(&pods::key(cluster, service, &pod.name))?;
        let group = export.groups.get(usize::try_from(pod.group).ok()?)?;
        Some(ImportPod {
            name: pod.name.clone(),
            hostname: Some(pod.hostname.clone()).filter(|name| !name.is_empty()),
            addresses: pods::addresses(*number),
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
    let pod = |(_, pod): (&String, &PodNames)| HostPod {
        cluster: cluster.clone(),
        hostname: pod.hostname.clone(),
        addresses: pod.addresses.clone(),
        ports: pod.ports.clone(),
    };
    known.names.named().map(pod).collect()
}

fn port(port: &ServicePort) -> HostPort {
    let transport = if port.protocol.is_udp() { PortTransport::Udp } else { PortTransport::Tcp };
    HostPort { name: port.name.clone(), number: port.number, transport }
}
