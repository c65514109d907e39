//! The endpoints of a backend to the namespaces that own them. Anyone can list any address or name as an endpoint.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use incremental::Table;
use mesh::CollectTree as _;
use mesh::model::{CLUSTER_ZONE, Endpoint, Host, Namespace, ServiceName, canonical_host, is_node_local};

use super::stage::Stage;
use super::store::Store;

/// Whom an endpoint belongs to, if not to its own namespace or the world outside the cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    /// A pod or a Service of this namespace.
    Namespace(Namespace),
    /// The node of whoever connects to it.
    Node,
}

/// The Services that have each cluster IP.
const SERVICES: Table<IpAddr, ServiceName> = Table::declare();

pub(crate) struct Owners<'a> {
    pub(super) store: &'a Store,
}

impl Owners<'_> {
    /// Makes the addresses of a service known.
    pub(crate) fn index_service(&self, name: &ServiceName) {
        for address in self.store.services().get(name).into_iter().flat_map(|it| &it.addresses) {
            SERVICES.write(&self.store.graph, address, name.clone());
        }
    }

    pub(crate) fn service_at(&self, address: IpAddr) -> Option<ServiceName> {
        SERVICES.all(&self.store.graph, &address).into_iter().next().map(Arc::unwrap_or_clone)
    }

    /// The other owners of the endpoints of a local service.
    pub(crate) fn of_service(&self, name: &ServiceName) -> BTreeSet<Owner> {
        Arc::unwrap_or_clone(self.store.memo(Stage::Merges, name, |store, name| {
            Owners { store }.of_endpoints(name.namespace(), store.endpoints(name))
        }))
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
        let domain = self.store.cluster_domain.as_deref();
        let short = name.strip_suffix(domain.unwrap_or(CLUSTER_ZONE)).unwrap_or(name).trim_end_matches('.');
        // Kubernetes answers `<address>.<namespace>.pod` with the address, whatever the namespace is.
        if let [address, _, "pod"] = short.split('.').collect::<Vec<_>>()[..] {
            let address = [".", ":"].into_iter().find_map(|separator| address.replace('-', separator).parse().ok())?;
            return self.of_address(own, address);
        }
        let host = Host::parse(&canonical_host(name, domain), resolver);
        let is_in_cluster =
            |it: &ServiceName| matches!(host, Host::Clusterset(_)) || self.store.services().contains_key(it);
        let service = host.service().filter(|it| it.namespace() != own && is_in_cluster(it))?;
        Some(Owner::Namespace(service.namespace().clone()))
    }

    fn of_address(&self, own: &Namespace, address: IpAddr) -> Option<Owner> {
        let address = address.to_canonical();
        let (namespaces, is_meshed) = self.store.pods_at(address);
        let is_own_pod = namespaces.contains(&own.as_str());
        // Without Kubernetes, every endpoint of a slice counts as an unmeshed pod.
        if is_own_pod && is_meshed {
            return None;
        }
        if is_node_local(address) {
            return Some(Owner::Node);
        }
        let services = SERVICES.all(&self.store.graph, &address);
        let namespace = match services.iter().find(|it| it.namespace() != own).or(services.first()) {
            Some(service) => service.namespace().clone(),
            None if is_own_pod => return None,
            None => Namespace::new(*namespaces.first()?).ok()?,
        };
        (namespace != *own).then_some(Owner::Namespace(namespace))
    }
}
