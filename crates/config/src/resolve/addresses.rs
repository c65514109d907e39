//! Address to pod. Anyone can write any address into an EndpointSlice or a WorkloadEntry, so whether an endpoint needs
//! mTLS, and its identity, come from the pod that has the address.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::net::IpAddr;

use imbl::OrdMap;
use k8s_openapi::api::discovery::v1::{Endpoint, EndpointSlice};
use mesh::CollectTree as _;
use mesh::model::{Namespace, changed_shared_keys};

use crate::inventory::Pod;
use crate::inventory::slices::named_pod;
use crate::object::{namespace, namespace_of_key};

/// The label of the slices that Kubernetes writes for a Service with a selector.
const OF_CONTROLLER: (&str, &str) = ("endpointslice.kubernetes.io/managed-by", "endpointslice-controller.k8s.io");

/// The pod that has each address. Clones share the map.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PodAddresses {
    claims: OrdMap<IpAddr, Vec<Claim>>,
    /// The addresses of nodes, each with the number of pods that use the node's network.
    of_nodes: OrdMap<IpAddr, usize>,
    /// The number of pods on each node that report no address yet. Such a pod may already have an address.
    starting: OrdMap<String, usize>,
    /// The number of unmeshed pods that report no address yet, by the Unix second of their creation.
    starting_unmeshed: OrdMap<i64, usize>,
}

/// A pod that reports an address. A pod that is being removed may still report an address that a new pod has, so the
/// newest pod sorts first and owns the address.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Claim {
    created_at: Reverse<i64>,
    meshed: Reverse<bool>,
    pod: String,
}

/// What an endpoint of a slice refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EndpointTarget<'a> {
    /// A pod, by `<namespace>/<name>`. It may be in another namespace than the slice.
    Pod(&'a str),
    /// An address that no meshed pod has.
    Address,
    /// Kubernetes wrote the endpoint for a pod that is not known yet, or that no longer has the address.
    Stale,
}

impl PodAddresses {
    /// Indexes pods, given by `<namespace>/<name>`.
    pub(crate) fn of(pods: &OrdMap<String, Pod>) -> Self {
        let mut index = Self::default();
        pods.iter().for_each(|(key, pod)| index.insert(key, pod));
        index
    }

    /// The index of `after`, if this is the index of `before`.
    pub(crate) fn updated(&self, before: &OrdMap<String, Pod>, after: &OrdMap<String, Pod>) -> Self {
        let mut index = self.clone();
        for key in changed_shared_keys(before, after) {
            before.get(key).into_iter().for_each(|pod| index.remove(key, pod));
            after.get(key).into_iter().for_each(|pod| index.insert(key, pod));
        }
        index
    }

    /// `<namespace>/<name>` of the pod that has an address, if the pod is meshed.
    pub fn meshed_pod(&self, address: IpAddr) -> Option<&str> {
        let owner = self.claims.get(&address)?.first()?;
        owner.meshed.0.then_some(&owner.pod)
    }

    /// The namespaces of the pods that report an address, that of the newest pod first.
    pub(crate) fn namespaces_at(&self, address: IpAddr) -> impl Iterator<Item = &str> {
        self.pods_at(address).map(namespace_of_key)
    }

    /// `<namespace>/<name>` of the pods that report an address, the newest first.
    pub(crate) fn pods_at(&self, address: IpAddr) -> impl Iterator<Item = &str> {
        self.claims.get(&address).into_iter().flatten().map(|claim| claim.pod.as_str())
    }

    /// Whether an address is known to be a node's.
    pub(crate) fn is_of_node(&self, address: IpAddr) -> bool {
        self.of_nodes.contains_key(&address)
    }

    /// Whether a node has a pod that reports no address yet.
    pub(crate) fn has_starting_pod(&self, node: &str) -> bool {
        self.starting.contains_key(node)
    }

    /// Returns when the newest unmeshed pod that reports no address yet was created, in Unix seconds.
    pub(crate) fn newest_starting_unmeshed_pod(&self) -> Option<i64> {
        self.starting_unmeshed.get_max().map(|(created_at, _)| *created_at)
    }

    /// The addresses whose pods differ between two indexes.
    pub fn changed_since(&self, before: &Self) -> BTreeSet<IpAddr> {
        changed_shared_keys(&before.claims, &self.claims).into_iter().copied().collect_tree()
    }

    /// Resolves an endpoint of a slice. `targetRef` is believed unless another meshed pod has the address.
    pub(crate) fn target_of<'a>(
        &'a self,
        pods: &'a OrdMap<String, Pod>,
        slice: &EndpointSlice,
        (endpoint, address): (&Endpoint, IpAddr),
    ) -> EndpointTarget<'a> {
        let namespace = namespace(&slice.metadata);
        let name = named_pod(endpoint, namespace);
        let named = name.and_then(|name| pods.get_key_value(&format!("{namespace}/{name}")));
        let label = slice.metadata.labels.as_ref().and_then(|labels| labels.get(OF_CONTROLLER.0));
        match (named, self.meshed_pod(address)) {
            (Some((key, pod)), owner) if owner.is_none() || pod.addresses.contains(&address) => {
                EndpointTarget::Pod(key)
            }
            _ if name.is_some() && label.is_some_and(|label| label == OF_CONTROLLER.1) => EndpointTarget::Stale,
            (_, Some(owner)) => EndpointTarget::Pod(owner),
            (_, None) => EndpointTarget::Address,
        }
    }

    fn insert(&mut self, key: &str, pod: &Pod) {
        self.count(pod, 1);
        for address in pod.own_addresses() {
            let claims = self.claims.entry(*address).or_insert_with(|| Vec::with_capacity(1));
            claims.push(Claim {
                created_at: Reverse(pod.created_at),
                meshed: Reverse(pod.meshed),
                pod: key.to_owned(),
            });
            claims.sort();
        }
    }

    /// Adds `change` to the count that includes a pod without an address of its own: `of_nodes` if the pod uses its
    /// node's network, or `starting` and, without a sidecar, `starting_unmeshed` if it reports no address yet.
    fn count(&mut self, pod: &Pod, change: isize) {
        if pod.host_network {
            pod.addresses.iter().for_each(|address| add_to_count(&mut self.of_nodes, *address, change));
        } else if let Some(node) = pod.node.as_ref().filter(|_| pod.addresses.is_empty()) {
            add_to_count(&mut self.starting, node.clone(), change);
            if !pod.meshed {
                add_to_count(&mut self.starting_unmeshed, pod.created_at, change);
            }
        }
    }

    fn remove(&mut self, key: &str, pod: &Pod) {
        self.count(pod, -1);
        for address in pod.own_addresses() {
            let mut claims = self.claims.remove(address).unwrap_or_default();
            claims.retain(|claim| claim.pod != key);
            self.claims.extend((!claims.is_empty()).then_some((*address, claims)));
        }
    }
}

/// Changes a count, and keeps no entry for zero.
fn add_to_count<K: Ord + Clone>(counts: &mut OrdMap<K, usize>, key: K, change: isize) {
    let count = counts.remove(&key).unwrap_or_default().saturating_add_signed(change);
    counts.extend((count > 0).then_some((key, count)));
}

/// The name of a pod (`<namespace>/<name>`) as an endpoint of a Service in `namespace`. A pod of another namespace keeps
/// its prefix, so that it is never mistaken for a local pod of the same name.
pub(crate) fn endpoint_name<'a>(pod: &'a str, namespace: &str) -> &'a str {
    pod.strip_prefix(namespace).and_then(|rest| rest.strip_prefix('/')).unwrap_or(pod)
}

/// `<namespace>/<name>` of the workload behind an endpoint of a Service in `namespace`, wherever the workload is.
pub fn workload_key(namespace: &Namespace, endpoint: &mesh::model::Endpoint) -> String {
    own_workload_key(namespace, endpoint).unwrap_or_else(|| endpoint.name.clone())
}

/// The key of an endpoint's workload, if the workload is in the Service's namespace. A Service configures and exports
/// no other workload.
pub fn own_workload_key(namespace: &Namespace, endpoint: &mesh::model::Endpoint) -> Option<String> {
    endpoint.belongs_to(namespace).then(|| format!("{namespace}/{}", endpoint.name))
}
