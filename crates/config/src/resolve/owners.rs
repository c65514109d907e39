//! The endpoints of a backend to the namespaces that own them. Anyone can list any address or name as an endpoint.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use mesh::CollectTree as _;
use mesh::model::{CLUSTER_ZONE, Endpoint, Host, Namespace, ServiceName, canonical_host, is_node_local};

use crate::resolve::local::LocalCluster;

/// Whom an endpoint belongs to, if not to its own namespace or the world outside the cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    /// A pod or a Service of this namespace.
    Namespace(Namespace),
    /// The node of whoever connects to it.
    Node,
}

pub(crate) struct Owners<'a> {
    local: &'a LocalCluster,
    /// The cluster IPs. Most clusters never need them, because their endpoints are pods.
    services: OnceCell<BTreeMap<IpAddr, Namespace>>,
}

impl<'a> Owners<'a> {
    pub(crate) fn new(local: &'a LocalCluster) -> Self {
        Self { local, services: OnceCell::new() }
    }

    /// The other owners of the endpoints of an object in `own`. Only ready endpoints count: a slice can still list a pod
    /// that has ended when a new pod has its address.
    pub(crate) fn of_endpoints(&self, own: &Namespace, endpoints: &[Endpoint]) -> BTreeSet<Owner> {
        let owner = |endpoint: &Endpoint| match &endpoint.identity {
            Some(identity) if identity.namespace() != own => Some(Owner::Namespace(identity.namespace().clone())),
            _ => self.of_address(own, endpoint.address),
        };
        endpoints.iter().filter(|endpoint| endpoint.ready).filter_map(owner).collect_tree()
    }

    /// The other owner of a name that a pod in `resolver` looks up in DNS.
    pub(crate) fn of_name(&self, own: &Namespace, name: &str, resolver: &Namespace) -> Option<Owner> {
        let name = name.trim_end_matches('.');
        let domain = self.local.cluster_domain.as_deref();
        let short = name.strip_suffix(domain.unwrap_or(CLUSTER_ZONE)).unwrap_or(name).trim_end_matches('.');
        // Kubernetes answers `<address>.<namespace>.pod` with the address, whatever the namespace is.
        if let [address, _, "pod"] = short.split('.').collect::<Vec<_>>()[..] {
            let address = [".", ":"].into_iter().find_map(|separator| address.replace('-', separator).parse().ok())?;
            return self.of_address(own, address);
        }
        let host = Host::parse(&canonical_host(name, domain), resolver);
        let is_in_cluster =
            |it: &ServiceName| matches!(host, Host::Clusterset(_)) || self.local.services.contains_key(it);
        let service = host.service().filter(|it| it.namespace() != own && is_in_cluster(it))?;
        Some(Owner::Namespace(service.namespace().clone()))
    }

    fn of_address(&self, own: &Namespace, address: IpAddr) -> Option<Owner> {
        let address = address.to_canonical();
        let pods = &self.local.pod_addresses;
        let is_own_pod = pods.namespaces_at(address).any(|it| it == own.as_str());
        // Without Kubernetes, every endpoint of a slice counts as an unmeshed pod.
        if is_own_pod && pods.meshed_pod(address).is_some() {
            return None;
        }
        if is_node_local(address) {
            return Some(Owner::Node);
        }
        let namespace = match self.services().get(&address) {
            Some(namespace) => namespace.clone(),
            None if is_own_pod => return None,
            None => Namespace::new(pods.namespaces_at(address).next()?).ok()?,
        };
        (namespace != *own).then_some(Owner::Namespace(namespace))
    }

    fn services(&self) -> &BTreeMap<IpAddr, Namespace> {
        self.services.get_or_init(|| {
            let all = self.local.services.iter();
            all.flat_map(|(name, it)| it.addresses.iter().map(|address| (*address, name.namespace().clone())))
                .collect_tree()
        })
    }
}
