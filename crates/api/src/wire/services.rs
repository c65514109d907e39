//! Services and their parts.

use std::collections::BTreeMap;

use mesh::model::{
    ClusterExport, ClusterName, Endpoint, ExportPolicy, Group, HostPort, Import, ImportPod, PodNumber, PortTransport,
    Service, ServiceConfig, SpiffeId,
};

use super::{WireError, convert_all, document, error, parse, parse_all, port_number, service_name, texts, to_document};
use crate::{discovery, trust};

impl TryFrom<&trust::Export> for ClusterExport {
    type Error = WireError;
    fn try_from(export: &trust::Export) -> Result<Self, WireError> {
        Ok(Self {
            cluster: parse("cluster", &export.cluster)?,
            created_at: export.created_at,
            headless: export.headless,
            ports: convert_all(&export.ports)?,
            sctp_ports: export.sctp_ports.iter().map(sctp_port).collect::<Result<_, _>>()?,
            node_local: export.node_local,
            traffic_distribution: Some(export.traffic_distribution.clone()).filter(|name| !name.is_empty()),
            session_affinity: Some(export.session_affinity_seconds).filter(|seconds| *seconds > 0),
            labels: export.labels.clone(),
            annotations: export.annotations.clone(),
        })
    }
}

impl trust::Export {
    /// Port of the pods of a headless service → service port.
    pub fn valid_target_ports(&self) -> BTreeMap<u16, u16> {
        target_ports(&self.target_ports)
    }
}

/// Leaves out what is not a pair of ports.
fn target_ports(numbers: &BTreeMap<u32, u32>) -> BTreeMap<u16, u16> {
    numbers.iter().filter_map(|(own, port)| u16::try_from(*own).ok().zip(u16::try_from(*port).ok())).collect()
}

fn sctp_port(port: &trust::Port) -> Result<HostPort, WireError> {
    let number = port_number("sctp_ports", port.number)?;
    Ok(HostPort { name: port.name.clone(), number, transport: PortTransport::Sctp })
}

impl TryFrom<&discovery::Endpoint> for Endpoint {
    type Error = WireError;
    fn try_from(endpoint: &discovery::Endpoint) -> Result<Self, WireError> {
        let ports =
            endpoint.ports.iter().map(|(from, to)| Ok((port_number("ports", *from)?, port_number("ports", *to)?)));
        let identity = match endpoint.identity.as_str() {
            "" => None,
            identity => Some(parse::<SpiffeId>("identity", identity)?),
        };
        let unmeshed_identity = match endpoint.stand_in.as_str() {
            "" => None,
            identity => Some(parse::<SpiffeId>("stand_in", identity)?),
        };
        let plain_ports = endpoint.plain_ports.iter().map(|number| port_number("plain_ports", *number));
        Ok(Self {
            name: endpoint.name.clone(),
            hostname: Some(endpoint.hostname.clone()).filter(|name| !name.is_empty()),
            address: parse("address", &endpoint.address)?,
            other_addresses: parse_all("other_addresses", &endpoint.other_addresses)?,
            ports: ports.collect::<Result<_, WireError>>()?,
            identity,
            labels: endpoint.labels.clone().into(),
            locality: endpoint.locality.clone(),
            ready: endpoint.ready,
            plain_ports: plain_ports.collect::<Result<_, WireError>>()?,
            unmeshed_identity,
            weight: endpoint.weight.max(1),
            pod_number: PodNumber::new(endpoint.pod_number),
        })
    }
}

impl From<&Endpoint> for discovery::Endpoint {
    fn from(endpoint: &Endpoint) -> Self {
        Self {
            name: endpoint.name.clone(),
            hostname: endpoint.hostname.clone().unwrap_or_default(),
            address: endpoint.address.to_string(),
            other_addresses: endpoint.other_addresses.iter().map(ToString::to_string).collect(),
            ports: endpoint.ports.iter().map(|(from, to)| ((*from).into(), (*to).into())).collect(),
            identity: endpoint.identity.as_ref().map(ToString::to_string).unwrap_or_default(),
            labels: endpoint.labels.as_ref().clone(),
            locality: endpoint.locality.clone(),
            ready: endpoint.ready,
            plain_ports: endpoint.plain_ports.iter().map(|number| (*number).into()).collect(),
            weight: endpoint.weight,
            pod_number: endpoint.pod_number.map_or(0, PodNumber::get),
            stand_in: endpoint.unmeshed_identity.as_ref().map(ToString::to_string).unwrap_or_default(),
        }
    }
}

impl TryFrom<&discovery::ImportPod> for ImportPod {
    type Error = WireError;
    fn try_from(pod: &discovery::ImportPod) -> Result<Self, WireError> {
        let group = pod.group.as_ref().ok_or_else(|| error("pods.group", "it is missing"))?;
        Ok(Self {
            name: pod.name.clone(),
            hostname: Some(pod.hostname.clone()).filter(|name| !name.is_empty()),
            addresses: parse_all("pods.addresses", &pod.addresses)?,
            group: Group::try_from(group)?.key,
        })
    }
}

impl From<&ImportPod> for discovery::ImportPod {
    fn from(pod: &ImportPod) -> Self {
        let group = Group { key: pod.group.clone(), meshed: true, healthy: 1, hashed_pods: Vec::new() };
        Self {
            name: pod.name.clone(),
            hostname: pod.hostname.clone().unwrap_or_default(),
            addresses: texts(&pod.addresses),
            group: Some((&group).into()),
        }
    }
}

impl TryFrom<&discovery::ExportPolicy> for ExportPolicy {
    type Error = WireError;
    fn try_from(policy: &discovery::ExportPolicy) -> Result<Self, WireError> {
        if policy.to_clusters.is_empty() {
            return Ok(Self::Everyone);
        }
        let clusters: Vec<ClusterName> = parse_all("to_clusters", &policy.to_clusters)?;
        Ok(Self::Only(clusters.into_iter().collect()))
    }
}

impl From<&ExportPolicy> for discovery::ExportPolicy {
    fn from(policy: &ExportPolicy) -> Self {
        let to_clusters = match policy {
            ExportPolicy::Everyone => Vec::new(),
            ExportPolicy::Only(clusters) => clusters.iter().map(ToString::to_string).collect(),
        };
        Self { to_clusters }
    }
}

impl TryFrom<&discovery::Service> for Service {
    type Error = WireError;
    fn try_from(service: &discovery::Service) -> Result<Self, WireError> {
        let listener =
            |(port, own): (&u32, &u32)| Ok((port_number("listeners", *port)?, port_number("listeners", *own)?));
        Ok(Self {
            name: service_name(&service.namespace, &service.name)?,
            global: service.global,
            headless: service.headless,
            clusterset_addresses: parse_all("clusterset_addresses", &service.clusterset_addresses)?,
            listeners: service
                .listeners
                .iter()
                .chain(&service.filtered_listeners)
                .map(listener)
                .collect::<Result<_, WireError>>()?,
            cluster_addresses: parse_all("cluster_addresses", &service.cluster_addresses)?,
            is_defined_locally: service.defined_locally,
            ports: convert_all(&service.ports)?,
            endpoints: convert_all(&service.endpoints)?,
            export: service.export.as_ref().map(ExportPolicy::try_from).transpose()?,
            imports: imports(&service.imports)?,
            config: document("config", &service.config, |config: &mut ServiceConfig| &mut config.not_understood)?,
        })
    }
}

impl discovery::Endpoints {
    /// The service with these endpoints and imports. It shares its configuration with `service`.
    pub fn replace_in(&self, service: &Service) -> Result<Service, WireError> {
        Ok(Service { endpoints: convert_all(&self.endpoints)?, imports: imports(&self.imports)?, ..service.clone() })
    }
}

fn imports(imports: &[discovery::Import]) -> Result<BTreeMap<ClusterName, Import>, WireError> {
    let import = |import: &discovery::Import| {
        let cluster: ClusterName = parse("imports.cluster", &import.cluster)?;
        let ports = convert_all(&import.ports)?;
        let (groups, pods) = (convert_all(&import.groups)?, convert_all(&import.pods)?);
        let target_ports = target_ports(&import.target_ports);
        let routes = import.routes.iter().map(Into::into).collect();
        let tls_ports = import.tls_ports.iter().filter_map(|port| u16::try_from(*port).ok()).collect();
        Ok((cluster, Import { serial: import.serial, ports, groups, pods, target_ports, routes, tls_ports }))
    };
    imports.iter().map(import).collect()
}

impl TryFrom<&discovery::Entry> for Service {
    type Error = WireError;
    fn try_from(entry: &discovery::Entry) -> Result<Self, WireError> {
        entry.service.as_ref().ok_or_else(|| error("service", "it is missing"))?.try_into()
    }
}

impl From<&Service> for discovery::Service {
    fn from(service: &Service) -> Self {
        let import = |(cluster, import): (&ClusterName, &Import)| discovery::Import {
            cluster: cluster.to_string(),
            serial: import.serial,
            ports: import.ports.iter().map(Into::into).collect(),
            groups: import.groups.iter().map(Into::into).collect(),
            routes: import.routes.iter().map(Into::into).collect(),
            tls_ports: import.tls_ports.iter().map(|port| (*port).into()).collect(),
            pods: import.pods.iter().map(Into::into).collect(),
            target_ports: import.target_ports.iter().map(|(own, port)| ((*own).into(), (*port).into())).collect(),
        };
        let ports = service.listeners.iter().map(|(port, own)| ((*port).into(), (*own).into())).collect();
        let (listeners, filtered_listeners) = match service.unmeshed_clients_from() {
            None => (ports, BTreeMap::new()),
            Some(_) => (BTreeMap::new(), ports),
        };

        Self {
            namespace: service.name.namespace().to_string(),
            name: service.name.name().to_owned(),
            global: service.global,
            clusterset_addresses: texts(&service.clusterset_addresses),
            cluster_addresses: texts(&service.cluster_addresses),
            defined_locally: service.is_defined_locally,
            ports: service.ports.iter().map(Into::into).collect(),
            endpoints: service.endpoints.iter().map(Into::into).collect(),
            export: service.export.as_ref().map(Into::into),
            imports: service.imports.iter().map(import).collect(),
            headless: service.headless,
            config: to_document(&*service.config),
            listeners,
            filtered_listeners,
        }
    }
}
