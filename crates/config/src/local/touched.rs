//! The services and workloads that a change of pods and EndpointSlices touches, and what they are built from.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use federation_crds::{EndpointSlice, Manifest, SERVICE_NAME_LABEL};
use mesh::model::{changed_keys, changed_shared_keys};

use super::cluster::{LocalCluster, LocalService};
use crate::inventory::Inventory;
use crate::object::namespace;
use crate::resolve::addresses::{PodAddresses, address_of, endpoint_name, named_pod};

/// Namespace and name of a service.
type ServiceKey<'a> = (&'a str, &'a str);
/// Namespace and name of a pod; for an endpoint without one, its address.
type WorkloadKey<'a> = (&'a str, Cow<'a, str>);

/// What may be different after a change.
pub(super) struct Touched<'a> {
    services: BTreeSet<ServiceKey<'a>>,
    workloads: BTreeSet<WorkloadKey<'a>>,
    /// Also the other services of these workloads: a workload has the ports of all.
    needed: BTreeSet<ServiceKey<'a>>,
}

impl<'a> Touched<'a> {
    /// `None` if more than pods and EndpointSlices changed.
    pub(super) fn between(versions: [(&'a Inventory, &'a PodAddresses); 2]) -> Option<Self> {
        let ([before, after], owners) = (versions.map(|it| it.0), versions.map(|it| it.1));
        if !before.is_configured_like(after) || before.problems != after.problems {
            return None;
        }
        let [old, new] = [before, after].map(slices_by_service);
        let mut services: BTreeSet<_> = changed_keys(&old, &new).into_iter().copied().collect();
        // Where services disagree about a port of a workload, the first slice decides.
        let order = |inventory| slices(inventory).map(service_of).filter(|service| !services.contains(service));
        if !order(before).eq(order(after)) {
            return None;
        }
        let pods = changed_shared_keys(&before.pods, &after.pods);
        let changed = pods.iter().flat_map(|key| before.pods.get(*key).into_iter().chain(after.pods.get(*key)));
        services.extend(listing(&changed.flat_map(|pod| pod.own_addresses()).copied().collect(), after)?);
        let pods = pods.into_iter().map(|key| key.split_once('/'));
        let mut workloads =
            pods.map(|key| key.map(|(namespace, name)| (namespace, name.into()))).collect::<Option<BTreeSet<_>>>()?;
        services.extend(served_by(&workloads, after, owners));
        let own = services.iter().flat_map(|service| old.get(service).into_iter().chain(new.get(service))).flatten();
        workloads.extend(own.copied().filter_map(as_slice).flat_map(|slice| workloads_of(slice, owners)));
        let needed = &services | &served_by(&workloads, after, owners);
        Some(Self { services, workloads, needed })
    }

    /// The objects from which what is touched is built as from the whole.
    pub(super) fn part_of(&self, whole: &Inventory) -> Inventory {
        let entries = whole.manifests.iter().filter(|manifest| matches!(manifest, Manifest::WorkloadEntry(_)));
        let mut with_entries: BTreeSet<&str> = entries.map(|entry| namespace(entry.metadata())).collect();
        let touched = || self.needed.iter().map(|key| key.0).chain(self.workloads.iter().map(|key| key.0));
        with_entries.retain(|namespace| touched().any(|other| other == *namespace));
        let is_needed = |manifest: &&Manifest| match manifest {
            Manifest::EndpointSlice(slice) => self.needed.contains(&service_of(slice)),
            // Any Service of its namespace may select a WorkloadEntry.
            Manifest::Service(_) | Manifest::ServiceExport(_) | Manifest::WorkloadEntry(_) => {
                let key = (namespace(manifest.metadata()), manifest.metadata().name.as_deref().unwrap_or_default());
                self.needed.contains(&key) || with_entries.contains(key.0)
            }
            Manifest::ConfigMap(_) | Manifest::Namespace(_) => true,
            _ => false,
        };
        let part = Inventory {
            manifests: whole.manifests.iter().filter(is_needed).cloned().collect(),
            cluster_domain: whole.cluster_domain.clone(),
            ..Inventory::default()
        };
        let keys = self.workloads.iter().map(text);
        let pods = keys.filter_map(|key| whole.pods.get(&key).map(|pod| (key, pod.clone()))).collect();
        Inventory { pods, ..part }
    }

    /// Replaces what is touched by what was built from [`Self::part_of`].
    pub(super) fn replace(&self, mut whole: LocalCluster, mut part: LocalCluster) -> LocalCluster {
        for (name, service) in part.services {
            if self.services.contains(&(name.namespace().as_str(), name.name()))
                && let Some(known) = whole.services.get_mut(&name)
            {
                // Automatic addresses depend on all services.
                *known = LocalService { addresses: std::mem::take(&mut known.addresses), ..service };
            }
        }
        for key in self.workloads.iter().map(text) {
            whole.workloads.remove(&key);
            whole.workloads.extend(part.workloads.remove_with_key(&key));
            whole.unmeshed_workloads.remove(&key);
            whole.unmeshed_workloads.extend(part.unmeshed_workloads.remove_with_key(&key));
        }
        whole
    }
}

fn slices(inventory: &Inventory) -> impl Iterator<Item = &EndpointSlice> {
    inventory.manifests.iter().filter_map(as_slice)
}

fn as_slice(manifest: &Manifest) -> Option<&EndpointSlice> {
    match manifest {
        Manifest::EndpointSlice(slice) => Some(slice),
        _ => None,
    }
}

fn slices_by_service(inventory: &Inventory) -> BTreeMap<ServiceKey<'_>, Vec<&Manifest>> {
    let mut all: BTreeMap<_, Vec<_>> = BTreeMap::new();
    // As manifests they are compared by address first.
    for manifest in &inventory.manifests {
        as_slice(manifest).into_iter().for_each(|slice| all.entry(service_of(slice)).or_default().push(manifest));
    }
    all
}

/// The services with one of these workloads among their endpoints.
fn served_by<'a>(
    workloads: &BTreeSet<WorkloadKey<'a>>,
    inventory: &'a Inventory,
    owners: [&'a PodAddresses; 2],
) -> BTreeSet<ServiceKey<'a>> {
    let namespaces: BTreeSet<&str> = workloads.iter().map(|key| key.0).collect();
    let near = slices(inventory).filter(|slice| namespaces.contains(namespace(&slice.metadata)));
    near.filter(|slice| workloads_of(slice, owners).any(|key| workloads.contains(&key))).map(service_of).collect()
}

/// The services of any namespace whose slices list one of these addresses. `None` if a WorkloadEntry has one.
fn listing<'a>(addresses: &BTreeSet<IpAddr>, inventory: &'a Inventory) -> Option<Vec<ServiceKey<'a>>> {
    let mut services = Vec::new();
    let is_listed = |address: Option<IpAddr>| address.is_some_and(|address| addresses.contains(&address));
    for manifest in inventory.manifests.iter().take_while(|_| !addresses.is_empty()) {
        match manifest {
            Manifest::WorkloadEntry(entry) if is_listed(entry.spec.address.parse().ok()) => return None,
            Manifest::EndpointSlice(slice) if slice.endpoints.iter().flatten().map(address_of).any(is_listed) => {
                services.push(service_of(slice));
            }
            _ => {}
        }
    }
    Some(services)
}

fn service_of(slice: &EndpointSlice) -> ServiceKey<'_> {
    let name = slice.metadata.labels.as_ref().and_then(|labels| labels.get(SERVICE_NAME_LABEL));
    (namespace(&slice.metadata), name.map_or("", String::as_str))
}

/// The workloads that a slice may give ports to, before or after the change.
fn workloads_of<'a>(slice: &'a EndpointSlice, owners: [&'a PodAddresses; 2]) -> impl Iterator<Item = WorkloadKey<'a>> {
    let namespace = namespace(&slice.metadata);
    slice.endpoints.iter().flatten().flat_map(move |endpoint| {
        let address = address_of(endpoint);
        let named = named_pod(endpoint, namespace).map(Cow::from).or_else(|| Some(address?.to_string().into()));
        let owners = owners.into_iter().filter_map(move |owners| owners.meshed_pod(address?));
        let owners = owners.map(move |key| Cow::from(endpoint_name(key, namespace)));
        named.into_iter().chain(owners).map(move |name| (namespace, name))
    })
}

fn text((namespace, name): &WorkloadKey<'_>) -> String {
    format!("{namespace}/{name}")
}
