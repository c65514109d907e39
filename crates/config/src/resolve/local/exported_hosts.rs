//! Exported Services of type ExternalName. Gateways serve the host as they serve an unmeshed pod (ADR 49).
//!
//! A host is one endpoint and one workload, whichever addresses it has. Its policies, its identity and its open flows
//! therefore outlast every change in DNS. [`super::host_answers`] gives the endpoint its addresses.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use federation_crds::{Service, ServiceExport, UNMESHED_ACCOUNT_ANNOTATION};
use k8s_openapi::api::core::v1::ServicePort;
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use mesh::model::{Endpoint, Labels, MtlsMode, ServiceName, SpiffeId, TrustDomain, UnmeshedWorkload, Workload};

use super::cluster::{ExportedHost, HostStatus, InvalidExport, LocalCluster, Unmeshed};
use super::workload_entries::add_ports;
use crate::mesh_config::ExternalHosts;

/// The placeholder address of a host that DNS has given no address for. Gateways never dial it.
const NO_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::UNSPECIFIED);

/// The service account of a host whose export names none.
const DEFAULT_ACCOUNT: &str = "default";

/// The hosts that may be exported.
#[derive(Clone, Copy)]
pub(super) enum AllowedHosts<'a> {
    All,
    Listed(&'a ExternalHosts),
}

/// An export of a host that has passed all checks.
pub(super) struct HostExport {
    service: ServiceName,
    host: String,
    account: String,
    /// The Service's labels, by which policies select the host.
    labels: Arc<Labels>,
    /// Service port → port of the host.
    ports: BTreeMap<u16, u16>,
}

impl HostExport {
    /// Checks the export of the ExternalName Service `name`.
    pub(super) fn check(
        name: &ServiceName,
        service: &Service,
        export: &ServiceExport,
        allowed: AllowedHosts<'_>,
    ) -> Result<Self, InvalidExport> {
        let spec = service.spec.as_ref().filter(|_| federation_crds::allows_external(export));
        let spec = spec.ok_or(InvalidExport::InvalidServiceType)?;

        let host = spec.external_name.as_deref().unwrap_or_default().trim_end_matches('.').to_ascii_lowercase();
        if let AllowedHosts::Listed(listed) = allowed
            && !listed.get(name.namespace()).is_some_and(|hosts| hosts.contains(&host))
        {
            return Err(InvalidExport::HostNotAllowed);
        }

        let mut ports = BTreeMap::new();
        for port in spec.ports.as_ref().filter(|ports| !ports.is_empty()).ok_or(InvalidExport::HostPorts)? {
            let number = port_number(port.port).ok_or(InvalidExport::HostPorts)?;
            ports.insert(number, target_port(port).ok_or(InvalidExport::HostPorts)?);
        }

        let account = export.metadata.annotations.as_ref().and_then(|all| all.get(UNMESHED_ACCOUNT_ANNOTATION));
        let account = account.map_or(DEFAULT_ACCOUNT, String::as_str).to_owned();
        let labels = Arc::new(service.metadata.labels.clone().unwrap_or_default());
        Ok(Self { service: name.clone(), host, account, labels, ports })
    }

    /// How gateways serve the host.
    pub(super) fn unmeshed(&self) -> Unmeshed {
        Unmeshed::Allow(Some(self.account.clone()))
    }

    /// Makes the host the only endpoint of its service. The endpoint is not ready, because it has no address yet.
    pub(super) fn add(self, local: &mut LocalCluster, trust_domain: &TrustDomain) {
        let Some(service) = local.services.get_mut(&self.service) else { return };
        let namespace = self.service.namespace();
        let name = endpoint_name(&self.service);

        service.endpoints = vec![Endpoint {
            name: name.clone(),
            hostname: None,
            address: NO_ADDRESS,
            other_addresses: Vec::new(),
            ports: self.ports.clone(),
            identity: None,
            labels: Arc::clone(&self.labels),
            locality: String::new(),
            ready: false,
            pod_number: None,
            unmeshed_identity: SpiffeId::new(trust_domain.clone(), namespace.clone(), self.account.as_str()).ok(),
            plain_ports: BTreeSet::new(),
            weight: 1,
        }];

        let mut workload = Workload {
            namespace: namespace.clone(),
            name,
            service_account: self.account,
            labels: self.labels,
            ports: Vec::new(),
            mtls: MtlsMode::Permissive,
            global_number: None,
            locality: String::new(),
            config: Arc::default(),
        };
        add_ports(&mut workload, &self.service, &service.ports, &self.ports);
        let workload = UnmeshedWorkload { address: NO_ADDRESS, workload };
        local.unmeshed_workloads.insert(workload_key(&self.service), workload);

        local.exported_hosts.insert(self.service, ExportedHost { name: self.host, status: HostStatus::Pending });
    }
}

/// `<namespace>/<name>` of the workload that stands for a service's host.
pub(super) fn workload_key(service: &ServiceName) -> String {
    format!("{}/{}", service.namespace(), endpoint_name(service))
}

/// The name of a service's host as an endpoint. No pod has it, because Kubernetes allows no `_` in a name.
fn endpoint_name(service: &ServiceName) -> String {
    format!("{}_external", service.name())
}

/// Returns the host's port for a port of the Service. `None` if gateways cannot forward the port: they carry only TCP,
/// and a host has no port names.
fn target_port(port: &ServicePort) -> Option<u16> {
    let number = match &port.target_port {
        None | Some(IntOrString::Int(0)) => port.port,
        Some(IntOrString::Int(number)) => *number,
        Some(IntOrString::String(_)) => return None,
    };
    port_number(number).filter(|_| port.protocol.as_deref().is_none_or(|protocol| protocol == "TCP"))
}

fn port_number(number: i32) -> Option<u16> {
    u16::try_from(number).ok().filter(|number| *number > 0)
}
