//! What decisions look up in a view, computed once for each view instead of for every request: a service may have a
//! thousand endpoints, and a gateway a thousand services.
//!
//! A published view never changes, so each part is built at its first use and then read without a lock. A cloned view,
//! which may be changed, starts with an empty index.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};

use super::clusters::ClusterDraw;
use super::decision::CrossClusterRouting;
use super::tier::Tier;
use crate::model::{BackendScope, Endpoint, Reason, Service, View};

/// The most combinations of port, policy and draws whose targets are kept for one service; others are computed each time.
const VARIANTS_MAX: usize = 256;

/// The [`Derived`](crate::model::Derived) value of a view.
#[derive(Default)]
struct ViewIndex {
    /// Sorted by address, then by the service's name.
    by_address: OnceLock<Vec<(IpAddr, Arc<Service>)>>,
    /// ServiceEntries, sorted by host, then by namespace.
    by_host: OnceLock<Vec<Arc<Service>>>,
    /// Sorted by the memory address of the service.
    targets: OnceLock<Vec<(usize, Variants)>>,
}

/// Whether a service of the view has the address, or a local pod that serves the service at this port.
pub fn has_address(view: &View, address: IpAddr, port: u16) -> bool {
    services_at(view, address).any(|service| {
        let own = service.cluster_addresses.contains(&address) || service.clusterset_addresses.contains(&address);
        let mut pods = service.endpoints.iter().filter(|endpoint| is_own_pod_at(service, endpoint, address));
        own || pods.any(|endpoint| endpoint.ports.values().any(|own| *own == port))
    })
}

/// Whether an endpoint of a service has the address and is in the service's namespace. The rules of a service that only
/// lists a pod of another namespace must not apply to clients that dial the pod.
pub(super) fn is_own_pod_at(service: &Service, endpoint: &Endpoint, address: IpAddr) -> bool {
    endpoint.has_address(address) && endpoint.belongs_to(service.name.namespace()) && !service.is_exported_host()
}

/// The services that have the address themselves or at a pod in any cluster, in the order of their names.
pub(super) fn services_at(view: &View, address: IpAddr) -> impl Iterator<Item = &Service> {
    let all =
        view.derived.get::<ViewIndex>().map_or(&[][..], |index| index.by_address.get_or_init(|| by_address(view)));
    let from = &all[all.partition_point(|(known, _)| *known < address)..];
    from.iter().take_while(move |(known, _)| *known == address).map(|(_, service)| &**service)
}

fn by_address(view: &View) -> Vec<(IpAddr, Arc<Service>)> {
    let mut all = Vec::new();
    for service in view.services.values() {
        let own = service.cluster_addresses.iter().chain(&service.clusterset_addresses);
        let remote = service.imports.values().flat_map(|import| &import.pods).flat_map(|pod| &pod.addresses);
        let local = service.endpoints.iter().flat_map(|it| it.addresses().chain(it.virtual_addresses()));
        all.extend(own.chain(remote).copied().chain(local).map(|address| (address, Arc::clone(service))));
    }
    all.sort_by_key(|(address, _)| *address);
    all.dedup_by(|one, other| one.0 == other.0 && Arc::ptr_eq(&one.1, &other.1));
    all
}

/// The ServiceEntries for exactly this host, then those with any wildcard.
pub(super) fn entries_for<'a>(view: &'a View, host: &str) -> impl Iterator<Item = &'a Service> {
    entries_by_host(view, host).flatten().map(Arc::as_ref)
}

/// The same, with those for one host or wildcard in one group.
pub(super) fn entries_by_host<'a>(view: &'a View, host: &str) -> impl Iterator<Item = &'a [Arc<Service>]> {
    let sorted = || {
        let mut all: Vec<_> = view.service_entries.values().cloned().collect();
        all.sort_by(|one, other| one.name.name().cmp(other.name.name()));
        all
    };
    let all = view.derived.get::<ViewIndex>().map_or(&[][..], |index| index.by_host.get_or_init(sorted));
    let from = |host: &str| {
        let rest = &all[all.partition_point(|entry| entry.name.name() < host)..];
        rest.chunk_by(|one, other| one.name.name() == other.name.name())
    };
    let exact = from(host).next().filter(|same| same[0].name.name() == host);
    exact.into_iter().chain(from("*").take_while(|same| same[0].name.name().starts_with('*')))
}

/// What determines the targets of a service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Variant {
    /// The memory address of the subset's labels, which belong to the view.
    pub(super) labels: usize,
    /// The memory address of the DestinationRule's policy, which belongs to the view.
    pub(super) policy: Option<usize>,
    pub(super) port: u16,
    pub(super) udp: bool,
    pub(super) clusterset: bool,
    pub(super) has_backend_tls: bool,
    pub(super) needs_tls: bool,
    pub(super) is_hashed: bool,
    pub(super) is_rollout: bool,
    /// See [`SplitDraw::variant`](super::splits::SplitDraw::variant).
    pub(super) splits: usize,
    pub(super) scope: Option<Arc<BackendScope>>,
    pub(super) clusters: ClusterDraw,
}

/// The targets of a service, and the reasons for them.
#[derive(Debug)]
pub(super) struct KeptTargets {
    pub(super) tiers: Arc<[Tier]>,
    pub(super) reasons: Vec<Reason>,
    pub(super) cross_cluster: Option<CrossClusterRouting>,
}

/// A list that only grows.
#[derive(Default)]
struct Variants(OnceLock<Box<(Variant, OnceLock<KeptTargets>, Variants)>>);

/// Where the targets of a service of the view are kept; `None` if there is no room.
pub(super) fn targets<'a>(view: &'a View, service: &Service, variant: &Variant) -> Option<&'a OnceLock<KeptTargets>> {
    let all = view.derived.get::<ViewIndex>()?.targets.get_or_init(|| {
        let services = view.services.values().chain(view.service_entries.values());
        let mut all: Vec<_> = services.map(|service| (Arc::as_ptr(service).addr(), Variants::default())).collect();
        all.sort_unstable_by_key(|(address, _)| *address);
        all
    });
    let at = all.binary_search_by_key(&std::ptr::from_ref(service).addr(), |(address, _)| *address).ok()?;
    let mut list = &all[at].1;
    for _ in 0..VARIANTS_MAX {
        let (known, kept, rest) =
            &**list.0.get_or_init(|| Box::new((variant.clone(), OnceLock::new(), Variants::default())));
        if known == variant {
            return Some(kept);
        }
        list = rest;
    }
    None
}
