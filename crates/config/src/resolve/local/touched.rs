//! The services and workloads that a change of pods, EndpointSlices, Services and exports touches, and what they are built from.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::net::IpAddr;

use federation_crds::{EndpointSlice, Kind};
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{ServiceName, changed_shared_keys};

use super::cluster::{LocalCluster, LocalService};
use super::exported_hosts;
use crate::auto_addresses::{AddressRange, FirstChoice};
use crate::inventory::slices::{Mention, address_of, as_slice, named_pod, service_of};
use crate::inventory::{Inventory, Pod, SharedInventory};
use crate::object::namespace;
use crate::resolve::addresses::{PodAddresses, endpoint_name};

/// Each Service with an automatic address is compared with all others. With more of them, a whole build is faster.
const REDEFINED_MAX: usize = 32;

/// Namespace and name of a service.
type ServiceKey<'a> = (&'a str, &'a str);
/// Namespace and name of a pod; for an endpoint without one, its address.
type WorkloadKey<'a> = (&'a str, Cow<'a, str>);
/// The cluster before and after a change.
type Versions<'a> = [(&'a SharedInventory, &'a PodAddresses); 2];

/// What may be different after a change.
pub(super) struct Touched<'a> {
    services: BTreeSet<ServiceKey<'a>>,
    workloads: BTreeSet<WorkloadKey<'a>>,
    /// Also the other services of these workloads: a workload has the ports of all.
    needed: BTreeSet<ServiceKey<'a>>,
    /// The services whose Service came, went or changed.
    redefined: BTreeSet<ServiceKey<'a>>,
}

impl<'a> Touched<'a> {
    /// `None` if the change can concern any service.
    pub(super) fn between(versions: Versions<'a>) -> Option<Self> {
        let [before, after] = versions.map(|it| it.0);
        let owners = versions.map(|it| it.1);
        if before.manifests.mesh_config() != after.manifests.mesh_config() || before.problems != after.problems {
            return None;
        }
        let mut services: BTreeSet<_> = after.slices.changed_since(&before.slices).map(service_of).collect_tree();
        let objects = after.manifests.changed_since(&before.manifests);
        let redefined = objects.iter().filter(|key| key.kind == Kind::Service);
        let redefined = redefined.map(|key| (key.namespace.as_str(), key.name.as_str())).collect_tree();
        for key in objects {
            match key.kind {
                Kind::Service | Kind::ServiceExport if !after.manifests.has_entries_in(&key.namespace) => {
                    _ = services.insert((&key.namespace, &key.name))
                }
                Kind::Service | Kind::ServiceExport | Kind::Namespace | Kind::WorkloadEntry => return None,
                _ => {}
            }
        }
        let pods = changed_shared_keys(&before.pods, &after.pods);
        let addresses: Vec<IpAddr> = pods.iter().flat_map(|key| addresses_of(key, versions)).collect();
        if addresses.iter().any(|address| after.manifests.has_entry_at(*address)) {
            return None;
        }
        // A slice of any namespace may list the address of a pod.
        let listing = after.slices.mentioning(addresses.into_iter().map(Mention::Address));
        services.extend(listing.into_iter().filter_map(as_slice).map(service_of));
        let pods = pods.into_iter().map(|key| key.split_once('/'));
        let mut workloads =
            pods.map(|key| key.map(|(namespace, name)| (namespace, name.into()))).collect::<Option<BTreeSet<_>>>()?;
        services.extend(served_by(&workloads, versions));
        for version in [before, after] {
            let own = version.slices.mentioning(services.iter().copied().map(Mention::service));
            workloads.extend(own.into_iter().filter_map(as_slice).flat_map(|slice| workloads_of(slice, owners)));
        }
        let needed = &services | &served_by(&workloads, versions);
        Some(Self { services, workloads, needed, redefined })
    }

    /// The objects from which what is touched is built as from the whole.
    pub(super) fn part_of(&self, whole: &SharedInventory) -> Inventory {
        let objects = whole.manifests.needed_for(&self.needed, self.workloads.iter().map(|key| key.0));
        let slices = whole.slices.mentioning(self.needed.iter().copied().map(Mention::service));
        let part = Inventory {
            manifests: objects.into_iter().chain(slices).cloned().collect(),
            cluster_domain: whole.cluster_domain.clone(),
            allows_all_external_hosts: whole.allows_all_external_hosts,
            ..Inventory::default()
        };
        let keys = self.workloads.iter().map(text);
        let pods = keys.filter_map(|key| whole.pods.get(&key).map(|pod| (key, pod.clone()))).collect();
        Inventory { pods, ..part }
    }

    /// Replaces what is touched by what was built from [`Self::part_of`], before and after the change. `None` if the
    /// automatic address of another service may change.
    pub(super) fn replace(&self, mut whole: LocalCluster, [old, mut new]: [LocalCluster; 2]) -> Option<LocalCluster> {
        if self.redefined.len() > REDEFINED_MAX
            && [&old, &new].iter().any(|it| it.services.values().any(has_automatic_address))
        {
            return None;
        }

        for key @ (namespace, name) in &self.services {
            let Ok(name) = format!("{namespace}/{name}").parse() else { continue };
            let mut service = new.services.remove(&name);
            if self.redefined.contains(key) {
                keeps_other_addresses(&whole, &name, service.as_ref()).then_some(())?;
            } else if let Some((service, known)) = service.as_mut().zip(whole.services.get(&name)) {
                service.addresses.clone_from(&known.addresses);
            }
            whole.invalid_exports.remove(&name);
            whole.invalid_exports.extend(new.invalid_exports.remove_entry(&name));
            let host = exported_hosts::workload_key(&name);
            set(&mut whole.unmeshed_workloads, host.clone(), new.unmeshed_workloads.get(&host).cloned());
            set(&mut whole.exported_hosts, name.clone(), new.exported_hosts.remove(&name));
            set(&mut whole.services, name, service);
        }
        for key in self.workloads.iter().map(text) {
            set(&mut whole.workloads, key.clone(), new.workloads.remove(&key));
            set(&mut whole.unmeshed_workloads, key.clone(), new.unmeshed_workloads.remove(&key));
        }
        whole.problems.extend(new.problems);
        for problem in old.problems {
            whole.problems.remove(whole.problems.iter().rposition(|it| *it == problem)?);
        }
        Some(whole)
    }
}

fn has_automatic_address(service: &LocalService) -> bool {
    service.addresses.iter().any(|address| AddressRange::Services.contains(*address))
}

/// Whether a service can come, go or change, and every service has the automatic addresses that a whole build gives it.
fn keeps_other_addresses(whole: &LocalCluster, name: &ServiceName, next: Option<&LocalService>) -> bool {
    let known = whole.services.get(name);
    if !known.into_iter().chain(next).any(has_automatic_address) {
        return true;
    }

    let choice = FirstChoice::of(AddressRange::Services, &name.to_string());
    let mut in_use = whole.services.values().flat_map(|service| &service.addresses);
    match (known, next) {
        (None, Some(new)) => new.addresses == choice.own && !in_use.any(|it| choice.own.contains(it)),
        (Some(old), None) => old.addresses == choice.own && !in_use.any(|it| choice.following.contains(it)),
        _ => false,
    }
}

/// The services with one of these workloads among their endpoints after the change.
fn served_by<'a>(workloads: &BTreeSet<WorkloadKey<'a>>, versions: Versions<'a>) -> BTreeSet<ServiceKey<'a>> {
    let mut mentions = Vec::new();
    for key @ (namespace, name) in workloads {
        mentions.push(Mention::pod((namespace, name)));
        // The name can also be an address, or the key of a pod in another namespace.
        mentions.extend(name.parse().ok().map(Mention::Address));
        for pod in [text(key).as_str(), &**name] {
            mentions.extend(addresses_of(pod, versions).map(Mention::Address));
        }
    }
    let [_, (after, _)] = versions;
    let owners = versions.map(|it| it.1);
    let near = after.slices.mentioning(mentions).into_iter().filter_map(as_slice);
    near.filter(|slice| workloads_of(slice, owners).any(|key| workloads.contains(&key))).map(service_of).collect_tree()
}

/// The addresses that a pod (`<namespace>/<name>`) has before or after the change.
fn addresses_of<'a>(pod: &str, versions: Versions<'a>) -> impl Iterator<Item = IpAddr> + use<'a> {
    versions.map(|(inventory, _)| inventory.pods.get(pod)).into_iter().flatten().flat_map(Pod::own_addresses).copied()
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

/// Leaves an equal entry alone, so that the versions of the map go on sharing it.
fn set<K: Ord + Clone, V: Clone + PartialEq>(map: &mut OrdMap<K, V>, key: K, value: Option<V>) {
    if map.get(&key) != value.as_ref() {
        *map = map.alter(|_| value, key);
    }
}
