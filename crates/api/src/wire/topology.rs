//! The mesh, its clusters and gateways, workloads and host names.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::{
    AddressEntry, Connectivity, ExportPolicy, LocalGateway, MeshId, MeshInfo, MtlsMode, Peering, PlainPorts, Pod,
    PodNumber, Reach, RemoteCluster, RemoteGateway, Secret, TrustDomain, UnmeshedWorkload, Workload, WorkloadConfig,
    WorkloadPort,
};

use super::{WireError, document, error, parse, parse_all, port_number, protocol, to_document};
use crate::{discovery, trust};

impl TryFrom<&discovery::Mesh> for MeshInfo {
    type Error = WireError;
    fn try_from(mesh: &discovery::Mesh) -> Result<Self, WireError> {
        let host_name = |(name, service): (&String, &String)| Ok((name.clone(), parse("host_names", service)?));
        Ok(Self {
            mesh_id: parse::<MeshId>("mesh_id", &mesh.mesh_id)?,
            cluster: parse("cluster", &mesh.cluster)?,
            trust_domain: parse("trust_domain", &mesh.trust_domain)?,
            roots: mesh.roots.clone(),
            bundle_serial: mesh.bundle_serial,
            evacuation: mesh.evacuation,
            holder_epoch: mesh.tenure.into(),
            host_names: mesh.host_names.iter().map(host_name).collect::<Result<_, WireError>>()?,
        })
    }
}

impl From<&MeshInfo> for discovery::Mesh {
    fn from(mesh: &MeshInfo) -> Self {
        Self {
            mesh_id: mesh.mesh_id.to_string(),
            cluster: mesh.cluster.to_string(),
            trust_domain: mesh.trust_domain.to_string(),
            roots: mesh.roots.clone(),
            bundle_serial: mesh.bundle_serial,
            evacuation: mesh.evacuation,
            tenure: mesh.holder_epoch.into(),
            host_names: mesh.host_names.iter().map(|(name, service)| (name.clone(), service.to_string())).collect(),
        }
    }
}

impl From<&trust::Gateway> for RemoteGateway {
    fn from(gateway: &trust::Gateway) -> Self {
        let tcp_address = Some(gateway.tcp_address.clone()).filter(|address| !address.is_empty());
        Self { name: gateway.name.clone(), quic_address: gateway.quic_address.clone(), tcp_address }
    }
}

impl trust::GatewaySet {
    /// Its gateways. Those of an outbound-only cluster have no address.
    pub fn all_gateways(&self) -> Vec<trust::Gateway> {
        let named = |name: &String| trust::Gateway { name: name.clone(), ..trust::Gateway::default() };
        if self.outbound_only { self.outbound_gateways.iter().map(named).collect() } else { self.gateways.clone() }
    }
}

impl From<&trust::GatewaySet> for Connectivity {
    fn from(set: &trust::GatewaySet) -> Self {
        Self {
            outbound_only: set.outbound_only,
            accepts_reverse: set.accepts_reverse && !set.outbound_only,
            relays: set.relays.iter().flat_map(|name| name.parse()).collect(),
            relay_for: set.relay_for.iter().cloned().collect(),
        }
    }
}

impl TryFrom<&discovery::Peering> for Peering {
    type Error = WireError;
    fn try_from(peering: &discovery::Peering) -> Result<Self, WireError> {
        let reach = match (peering.needs_relay, peering.is_reverse) {
            (true, _) if peering.relays.is_empty() => Reach::NoRelay,
            (true, _) => Reach::Relayed(parse_all("relays", &peering.relays)?),
            (false, true) => Reach::Reverse,
            (false, false) => Reach::Direct,
        };
        let discovery::Peering { awaits_reverse, is_relay, is_relay_client, .. } = *peering;
        Ok(Self { reach, awaits_reverse, is_relay, is_relay_client })
    }
}

impl From<&Peering> for discovery::Peering {
    fn from(peering: &Peering) -> Self {
        Self {
            is_reverse: peering.reach == Reach::Reverse,
            needs_relay: matches!(peering.reach, Reach::Relayed(_) | Reach::NoRelay),
            relays: peering.reach.relays().iter().map(ToString::to_string).collect(),
            awaits_reverse: peering.awaits_reverse,
            is_relay: peering.is_relay,
            is_relay_client: peering.is_relay_client,
        }
    }
}

impl TryFrom<&discovery::Cluster> for RemoteCluster {
    type Error = WireError;
    fn try_from(cluster: &discovery::Cluster) -> Result<Self, WireError> {
        Ok(Self {
            name: parse("name", &cluster.name)?,
            trust_domain: parse::<TrustDomain>("trust_domain", &cluster.trust_domain)?,
            roots: cluster.roots.clone(),
            bundle_serial: cluster.bundle_serial,
            gateways: cluster.gateways.iter().map(Into::into).collect(),
            imported: cluster.imported,
            stale_since_ms: (cluster.stale_since_ms > 0).then_some(cluster.stale_since_ms),
            share_percent: 100_u32.saturating_sub(cluster.drained_percent),
            peering: cluster.peering.as_ref().map(Peering::try_from).transpose()?.unwrap_or_default(),
            scope: cluster.scope.as_ref().map(trust::Scope::rights),
        })
    }
}

impl From<&RemoteCluster> for discovery::Cluster {
    fn from(cluster: &RemoteCluster) -> Self {
        let gateway = |gateway: &RemoteGateway| trust::Gateway {
            name: gateway.name.clone(),
            quic_address: gateway.quic_address.clone(),
            tcp_address: gateway.tcp_address.clone().unwrap_or_default(),
        };
        Self {
            name: cluster.name.to_string(),
            trust_domain: cluster.trust_domain.to_string(),
            roots: cluster.roots.clone(),
            bundle_serial: cluster.bundle_serial,
            gateways: cluster.gateways.iter().map(gateway).collect(),
            imported: cluster.imported,
            stale_since_ms: cluster.stale_since_ms.unwrap_or(0),
            drained_percent: 100_u32.saturating_sub(cluster.share_percent),
            peering: (!cluster.peering.is_symmetric()).then(|| (&cluster.peering).into()),
            scope: cluster.scope.as_ref().map(Into::into),
        }
    }
}

impl TryFrom<&discovery::LocalGateway> for LocalGateway {
    type Error = WireError;
    fn try_from(gateway: &discovery::LocalGateway) -> Result<Self, WireError> {
        Ok(Self {
            name: gateway.name.clone(),
            hbone_address: parse("hbone_address", &gateway.hbone_address)?,
            identity: parse("identity", &gateway.identity)?,
        })
    }
}

impl From<&LocalGateway> for discovery::LocalGateway {
    fn from(gateway: &LocalGateway) -> Self {
        Self {
            name: gateway.name.clone(),
            hbone_address: gateway.hbone_address.to_string(),
            identity: gateway.identity.to_string(),
        }
    }
}

impl TryFrom<&discovery::Workload> for Workload {
    type Error = WireError;
    fn try_from(workload: &discovery::Workload) -> Result<Self, WireError> {
        let port = |port: &discovery::WorkloadPort| {
            let service_ports = port.service_ports.iter().map(|number| port_number("service_ports", *number));
            let exports = port
                .exports
                .iter()
                .map(|(number, policy)| Ok((port_number("exports", *number)?, ExportPolicy::try_from(policy)?)));
            Ok(WorkloadPort {
                number: port_number("number", port.number)?,
                name: port.name.clone(),
                protocol: protocol(&port.protocol)?,
                service_ports: service_ports.collect::<Result<BTreeSet<u16>, WireError>>()?,
                exports: exports.collect::<Result<BTreeMap<u16, ExportPolicy>, WireError>>()?,
                services: port.services.iter().map(|name| parse("services", name)).collect::<Result<_, _>>()?,
                identifies_clients: port.identifies_clients.as_ref().map(ExportPolicy::try_from).transpose()?,
            })
        };
        let mtls = match workload.mtls.as_str() {
            "" | "permissive" => MtlsMode::Permissive,
            "strict" => MtlsMode::Strict,
            "disable" => MtlsMode::Disable,
            other => return Err(error("mtls", format!("unknown value {other:?}"))),
        };
        Ok(Self {
            namespace: parse("namespace", &workload.namespace)?,
            name: workload.name.clone(),
            service_account: workload.service_account.clone(),
            labels: workload.labels.clone().into(),
            ports: workload.ports.iter().map(port).collect::<Result<_, WireError>>()?,
            mtls,
            global_number: PodNumber::new(workload.global_number),
            locality: workload.locality.clone(),
            config: document("config", &workload.config, |config: &mut WorkloadConfig| &mut config.not_understood)?,
        })
    }
}

impl From<&Workload> for discovery::Workload {
    fn from(workload: &Workload) -> Self {
        let port = |port: &WorkloadPort| discovery::WorkloadPort {
            number: port.number.into(),
            protocol: port.protocol.as_str().into(),
            service_ports: port.service_ports.iter().map(|number| (*number).into()).collect(),
            name: port.name.clone(),
            exports: port.exports.iter().map(|(number, policy)| ((*number).into(), policy.into())).collect(),
            services: port.services.iter().map(ToString::to_string).collect(),
            identifies_clients: port.identifies_clients.as_ref().map(Into::into),
        };
        let mtls = match workload.mtls {
            MtlsMode::Permissive => "permissive",
            MtlsMode::Strict => "strict",
            MtlsMode::Disable => "disable",
        };
        Self {
            namespace: workload.namespace.to_string(),
            name: workload.name.clone(),
            service_account: workload.service_account.clone(),
            labels: workload.labels.as_ref().clone(),
            ports: workload.ports.iter().map(port).collect(),
            mtls: mtls.into(),
            global_number: workload.global_number.map_or(0, PodNumber::get),
            config: to_document(&*workload.config),
            locality: workload.locality.clone(),
        }
    }
}

impl TryFrom<&discovery::StandIn> for UnmeshedWorkload {
    type Error = WireError;
    fn try_from(unmeshed: &discovery::StandIn) -> Result<Self, WireError> {
        let workload = unmeshed.workload.as_ref().ok_or_else(|| error("workload", "it must be set"))?;
        Ok(Self { address: parse("address", &unmeshed.address)?, workload: workload.try_into()? })
    }
}

impl From<&UnmeshedWorkload> for discovery::StandIn {
    fn from(unmeshed: &UnmeshedWorkload) -> Self {
        Self { address: unmeshed.address.to_string(), workload: Some((&unmeshed.workload).into()) }
    }
}

impl From<&discovery::Secret> for Secret {
    fn from(secret: &discovery::Secret) -> Self {
        let discovery::Secret { name, certificate, private_key, ca, crl } = secret.clone();
        Self { name, certificate, private_key, ca, crl }
    }
}

impl From<&Secret> for discovery::Secret {
    fn from(secret: &Secret) -> Self {
        let Secret { name, certificate, private_key, ca, crl } = secret.clone();
        Self { name, certificate, private_key, ca, crl }
    }
}

impl TryFrom<&discovery::Address> for AddressEntry {
    type Error = WireError;
    fn try_from(entry: &discovery::Address) -> Result<Self, WireError> {
        let identity = (!entry.identity.is_empty()).then(|| parse("identity", &entry.identity)).transpose()?;
        let exceptions = entry.plain_exceptions.iter().map(|number| port_number("plain_exceptions", *number));
        let plain_ports =
            PlainPorts { by_default: entry.plain_by_default, exceptions: exceptions.collect::<Result<_, _>>()? };
        Ok(Self {
            address: parse("address", &entry.address)?,
            services: parse_all("services", &entry.services)?.into_iter().collect(),
            pod: (!entry.pod.is_empty()).then(|| Pod { name: entry.pod.clone(), identity, plain_ports }),
        })
    }
}

impl From<&AddressEntry> for discovery::Address {
    fn from(entry: &AddressEntry) -> Self {
        let identity = entry.pod.as_ref().and_then(|pod| pod.identity.as_ref());
        let plain = entry.pod.as_ref().map(|pod| &pod.plain_ports);
        Self {
            address: entry.address.to_string(),
            services: entry.services.iter().map(ToString::to_string).collect(),
            pod: entry.pod.as_ref().map(|pod| pod.name.clone()).unwrap_or_default(),
            identity: identity.map(ToString::to_string).unwrap_or_default(),
            plain_by_default: plain.is_some_and(|plain| plain.by_default),
            plain_exceptions: plain.iter().flat_map(|plain| &plain.exceptions).map(|port| (*port).into()).collect(),
        }
    }
}
