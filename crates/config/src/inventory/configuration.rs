//! The objects of a cluster that change rarely, with an index of those from which a service is built.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Deref;
use std::sync::Arc;

use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;

use crate::object::namespace;

/// Whether objects of a kind are routes, whose changes are compiled apart from the other objects.
pub fn is_route(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::VirtualService | Kind::HttpRoute | Kind::GrpcRoute | Kind::TlsRoute | Kind::TcpRoute | Kind::UdpRoute
    )
}

/// A list of manifests. Clones share it, and are compared by address.
#[derive(Debug, Clone, Default)]
pub struct Configuration(Arc<Indexed>);

/// The numbers are positions in `manifests`.
#[derive(Debug, Default)]
struct Indexed {
    manifests: Vec<Manifest>,
    config_maps: Vec<usize>,
    has_api_gateways: bool,
    namespaces: BTreeMap<String, OfNamespace>,
    /// The addresses of all WorkloadEntries, and of the endpoints of ServiceEntries.
    entry_addresses: BTreeSet<IpAddr>,
}

#[derive(Debug, Default)]
struct OfNamespace {
    /// The Namespace object.
    declared: Vec<usize>,
    /// Services and ServiceExports, by name.
    services: BTreeMap<String, Vec<usize>>,
    /// WorkloadEntries.
    entries: Vec<usize>,
}

impl Configuration {
    /// A list with these manifests. It is a clone of this list if they are the same.
    #[must_use]
    pub fn followed_by(&self, manifests: Vec<Manifest>) -> Self {
        if self.0.manifests == manifests { self.clone() } else { Self(Arc::new(Indexed::new(manifests))) }
    }

    /// Whether both lists have the same objects, apart from [routes](is_route).
    pub(crate) fn equals_except_routes(&self, other: &Self) -> bool {
        let [own, others] = [self, other].map(|list| list.iter().filter(|manifest| !is_route(manifest.kind())));
        Arc::ptr_eq(&self.0, &other.0) || own.eq(others)
    }

    /// Whether it has a Gateway of the Gateway API.
    pub(crate) fn has_api_gateways(&self) -> bool {
        self.0.has_api_gateways
    }

    /// Whether a WorkloadEntry or an endpoint of a ServiceEntry has an address.
    pub(crate) fn has_entry_at(&self, address: IpAddr) -> bool {
        self.0.entry_addresses.contains(&address)
    }

    /// The objects from which some services (namespace and name) and the workloads of some namespaces are built, in the
    /// order of the list.
    pub(crate) fn needed_for<'a>(
        &self,
        services: &BTreeSet<(&'a str, &'a str)>,
        namespaces: impl Iterator<Item = &'a str>,
    ) -> impl Iterator<Item = &Manifest> {
        let Indexed { manifests, config_maps, namespaces: known, .. } = &*self.0;
        let mut needed: BTreeSet<usize> = config_maps.iter().copied().collect_tree();
        let named = services.iter().filter_map(|(namespace, name)| known.get(*namespace)?.services.get(*name));
        needed.extend(named.flatten());
        let namespaces: BTreeSet<&str> = namespaces.chain(services.iter().map(|key| key.0)).collect_tree();
        for objects in namespaces.into_iter().filter_map(|namespace| known.get(namespace)) {
            needed.extend(&objects.declared);
            // Any Service of its namespace may select a WorkloadEntry.
            if !objects.entries.is_empty() {
                needed.extend(objects.services.values().flatten().chain(&objects.entries));
            }
        }
        needed.into_iter().filter_map(move |position| manifests.get(position))
    }
}

impl Indexed {
    fn new(manifests: Vec<Manifest>) -> Self {
        let mut index = Self::default();
        for (position, manifest) in manifests.iter().enumerate() {
            let metadata = manifest.metadata();
            let (namespace, name) = (namespace(metadata), metadata.name.as_deref().unwrap_or_default());
            match manifest {
                Manifest::ConfigMap(_) => index.config_maps.push(position),
                Manifest::Namespace(_) => index.of_namespace(name).declared.push(position),
                Manifest::Service(_) | Manifest::ServiceExport(_) => {
                    index.of_namespace(namespace).services.entry(name.to_owned()).or_default().push(position);
                }
                Manifest::WorkloadEntry(entry) => {
                    index.of_namespace(namespace).entries.push(position);
                    index.add_address(&entry.spec.address);
                }
                Manifest::ServiceEntry(entry) => {
                    entry.spec.endpoints.iter().for_each(|it| index.add_address(&it.address))
                }
                Manifest::ApiGateway(_) => index.has_api_gateways = true,
                _ => {}
            }
        }
        Self { manifests, ..index }
    }

    fn add_address(&mut self, text: &str) {
        self.entry_addresses.extend(text.parse().map(|address: IpAddr| address.to_canonical()));
    }

    fn of_namespace(&mut self, name: &str) -> &mut OfNamespace {
        self.namespaces.entry(name.to_owned()).or_default()
    }
}

impl Deref for Configuration {
    type Target = [Manifest];

    fn deref(&self) -> &[Manifest] {
        &self.0.manifests
    }
}

impl PartialEq for Configuration {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0) || self.0.manifests == other.0.manifests
    }
}
