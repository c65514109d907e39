//! Addresses and their owners: what sidecars look up when a workload dials one.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use discovery::Kind;
use discovery::server::Snapshot;
use mesh::CollectTree as _;
use mesh::model::{AddressEntry, Endpoint, PlainPorts, Pod, Service, ServiceName, SpiffeId};

use super::sources::Inputs;

/// What each service says of each address, so that one service can be replaced.
#[derive(Debug, Default)]
pub(super) struct AddressIndex {
    /// The services that have an address, with the pod if it is that of an endpoint.
    owners: BTreeMap<IpAddr, Vec<(ServiceName, Option<Pod>)>>,
    by_service: BTreeMap<ServiceName, Vec<IpAddr>>,
    /// Addresses whose current owners are not yet in the snapshot.
    changed: BTreeSet<IpAddr>,
}

impl AddressIndex {
    /// Replaces or removes the addresses of a service.
    pub(super) fn set(&mut self, name: &ServiceName, service: Option<&Service>) {
        for address in self.by_service.remove(name).unwrap_or_default() {
            self.owners.entry(address).or_default().retain(|(owner, _)| owner != name);
            self.changed.insert(address);
        }
        let Some(service) = service else { return };
        let known = self.by_service.entry(name.clone()).or_default();
        let remote = service.imports.values().flat_map(|import| &import.pods).flat_map(|pod| &pod.addresses);
        let own = service.cluster_addresses.iter().chain(&service.clusterset_addresses).chain(remote);
        let endpoints = service.endpoints.iter().filter(|endpoint| endpoint.belongs_to(service.name.namespace()));
        let pods = endpoints.flat_map(|endpoint| {
            let (name, identity) = (endpoint.name.clone(), endpoint.identity.clone());
            let pod = Pod { name, identity, plain_ports: PlainPorts::default() };
            endpoint.addresses().map(move |address| (address, Some(pod.clone())))
        });
        let of_own_pods = service.endpoints.iter().flat_map(Endpoint::virtual_addresses);
        for (address, pod) in own.copied().chain(of_own_pods).map(|address| (address, None)).chain(pods) {
            // Nearly every address has one owner.
            self.owners.entry(address).or_insert_with(|| Vec::with_capacity(1)).push((service.name.clone(), pod));
            self.changed.insert(address);
            known.push(address);
        }
    }

    /// Notes addresses whose pod may have changed.
    pub(super) fn touch(&mut self, addresses: impl IntoIterator<Item = IpAddr>) {
        self.changed.extend(addresses);
    }

    /// Brings the snapshot up to date. A meshed pod speaks for its address. Otherwise, where services name different
    /// endpoints for an address, the first service by name counts.
    pub(super) fn put_changed(&mut self, snapshot: &mut Snapshot, inputs: &Inputs<'_>) {
        for address in std::mem::take(&mut self.changed) {
            let mut owners = self.owners.remove(&address).unwrap_or_default();
            owners.sort_by(|(one, _), (other, _)| one.cmp(other));
            let services: BTreeSet<_> = owners.iter().map(|(name, _)| name.clone()).collect_tree();
            let pod = meshed_pod(inputs, address).or_else(|| owners.iter().find_map(|(_, pod)| pod.clone()));
            // Sidecars call an unknown address in plain text, so a pod without an mTLS port needs no entry.
            let needs_mtls = |pod: &Pod| !pod.plain_ports.by_default || !pod.plain_ports.exceptions.is_empty();
            if services.is_empty() && !pod.as_ref().is_some_and(needs_mtls) {
                snapshot.remove(Kind::Address, &address.to_string());
                continue;
            }
            let entry = AddressEntry { address, services, pod };
            snapshot.insert(Kind::Address, address.to_string(), &api::discovery::Address::from(&entry));
            self.owners.extend((!owners.is_empty()).then_some((address, owners)));
        }
    }
}

fn meshed_pod(inputs: &Inputs<'_>, address: IpAddr) -> Option<Pod> {
    let local = &inputs.sources.content.local;
    let key = local.pod_addresses.meshed_pod(address)?;
    let workload = local.workloads.get(key)?;
    let (trust_domain, namespace) = (inputs.sources.mesh.trust_domain.clone(), workload.namespace.clone());
    Some(Pod {
        name: workload.name.clone(),
        identity: Some(SpiffeId::new(trust_domain, namespace, workload.service_account.as_str()).ok()?),
        plain_ports: inputs.configured.plain_ports.get(key).cloned().unwrap_or_default(),
    })
}
