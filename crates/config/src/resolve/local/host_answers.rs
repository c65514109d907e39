//! Gives exported hosts the addresses that DNS has for them. The answers are an input, like EndpointSlices.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{ServiceName, may_gateways_dial};

use super::cluster::{AddressOwner, HostStatus, LocalCluster};
use super::exported_hosts::workload_key;
use crate::auto_addresses::AddressRange;

/// Maximum number of addresses that gateways use for one host.
const ADDRESSES_MAX: usize = 16;

/// The DNS answer for each exported host, by host name.
pub type HostAnswers = BTreeMap<String, HostAnswer>;

/// The DNS answer for one host.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct HostAnswer {
    /// The addresses in the newest response.
    pub addresses: BTreeSet<IpAddr>,
    /// The error of the newest query, if that query got no usable response.
    pub failure: Option<String>,
}

/// The addresses of a cluster that its [`LocalCluster`] does not contain.
#[derive(Debug, Clone, Copy)]
pub struct MeshAddresses<'a> {
    /// The addresses of the east-west gateways.
    pub gateways: &'a [IpAddr],
    /// The clusterset addresses that Kubernetes has allocated.
    pub imports: &'a OrdMap<ServiceName, Vec<IpAddr>>,
}

/// Returns a copy of the cluster in which the exported hosts have the addresses from `answers`. `declared` is the
/// result of [`super::build`].
pub fn with_host_answers(declared: &LocalCluster, answers: &HostAnswers, mesh: MeshAddresses<'_>) -> LocalCluster {
    let answered: BTreeSet<&IpAddr> = answers.values().flat_map(|answer| &answer.addresses).collect_tree();
    let of_services = declared.services.values().map(|service| &service.addresses).chain(mesh.imports.values());
    let of_services = of_services.flatten().filter(|address| answered.contains(address)).copied().collect_tree();
    let owners = Owners { declared, gateways: mesh.gateways, of_services };

    let mut local = declared.clone();
    for (service, host) in &declared.exported_hosts {
        let Some(answer) = answers.get(&host.name) else { continue };
        let status = status(answer, &owners);
        if matches!(status, HostStatus::Resolved | HostStatus::Stale(_)) {
            set_addresses(&mut local, service, &dialled_addresses(answer, mesh.gateways));
        }
        local.exported_hosts[service].status = status;
    }
    local
}

fn status(answer: &HostAnswer, owners: &Owners<'_>) -> HostStatus {
    if let Some((address, owner)) = answer.addresses.iter().find_map(|address| Some((*address, owners.of(*address)?))) {
        return HostStatus::Rejected(address, owner);
    }

    match (answer.addresses.is_empty(), answer.failure.clone()) {
        (false, None) => HostStatus::Resolved,
        (false, Some(error)) => HostStatus::Stale(error),
        (true, None) => HostStatus::NotFound,
        (true, Some(error)) => HostStatus::Failed(error),
    }
}

/// The addresses in the gateways' IP family; all addresses if the host has none in that family.
fn dialled_addresses(answer: &HostAnswer, gateways: &[IpAddr]) -> Vec<IpAddr> {
    let wants_ipv4 = gateways.first().is_none_or(IpAddr::is_ipv4);
    let is_wanted = |address: &IpAddr| address.is_ipv4() == wants_ipv4;
    let has_wanted = answer.addresses.iter().any(is_wanted);
    answer.addresses.iter().copied().filter(|address| is_wanted(address) || !has_wanted).take(ADDRESSES_MAX).collect()
}

fn set_addresses(local: &mut LocalCluster, service: &ServiceName, addresses: &[IpAddr]) {
    let Some((first, others)) = addresses.split_first() else { return };
    for endpoint in local.services.get_mut(service).into_iter().flat_map(|service| &mut service.endpoints) {
        endpoint.address = *first;
        endpoint.other_addresses = others.to_vec();
        endpoint.ready = true;
    }
    if let Some(workload) = local.unmeshed_workloads.get_mut(&workload_key(service)) {
        workload.address = *first;
    }
}

/// Finds the owners of addresses inside the cluster. A host that resolves to such an address would let its export
/// bypass the owner's policies.
struct Owners<'a> {
    declared: &'a LocalCluster,
    gateways: &'a [IpAddr],
    /// The addresses in the DNS answers that belong to Services.
    of_services: BTreeSet<IpAddr>,
}

impl Owners<'_> {
    fn of(&self, address: IpAddr) -> Option<AddressOwner> {
        let is_loopback_without_gateways = address.is_loopback() && self.gateways.is_empty();
        if is_loopback_without_gateways || !may_gateways_dial(self.gateways.iter().copied(), address) {
            return Some(AddressOwner::Gateway);
        }
        if self.declared.pod_addresses.namespaces_at(address).next().is_some() {
            return Some(AddressOwner::Pod);
        }

        (is_virtual(address) || self.of_services.contains(&address)).then_some(AddressOwner::Service)
    }
}

/// Whether an address is in a range from which the mesh allocates. The rest of 240.0.0.0/4 can have real hosts, because
/// Google Cloud allows subnets there.
fn is_virtual(address: IpAddr) -> bool {
    mesh::model::is_in_clusterset_range(address)
        || [AddressRange::Entries, AddressRange::Services].iter().any(|range| range.contains(address))
}
