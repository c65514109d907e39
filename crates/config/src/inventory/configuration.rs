//! The objects of a cluster, apart from its pods and EndpointSlices.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use federation_crds::{Kind, Manifest, ManifestKey};
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::changed_shared_keys;

use crate::mesh_config::{MeshConfig, ROOT_NAMESPACE};
use crate::object::key;

/// Whether objects of a kind are routes.
pub fn is_route(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::VirtualService | Kind::HttpRoute | Kind::GrpcRoute | Kind::TlsRoute | Kind::TcpRoute | Kind::UdpRoute
    )
}

/// Manifests by key. Clones share what they do not change.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Configuration {
    objects: OrdMap<ManifestKey, Manifest>,
    settings: Arc<MeshConfig>,
    /// The WorkloadEntries that have each address.
    entry_addresses: OrdMap<IpAddr, BTreeSet<ManifestKey>>,
}

impl Configuration {
    /// Exactly these manifests, without EndpointSlices. Of two with the same key, the first one counts.
    #[must_use]
    pub fn followed_by(&self, manifests: &[Manifest]) -> Self {
        let wanted = manifests.iter().rev().filter(|it| it.kind() != Kind::EndpointSlice);
        let wanted: BTreeMap<_, _> = wanted.map(|it| (it.key(), it)).collect_tree();
        let mut next = self.clone();
        for key in self.objects.keys().filter(|key| !wanted.contains_key(key)) {
            next.set(key, None);
        }
        for (key, manifest) in wanted {
            next.set(&key, Some(manifest));
        }
        next
    }

    /// Adds, replaces or removes an object.
    pub fn set(&mut self, key: &ManifestKey, manifest: Option<&Manifest>) {
        if self.get(key) == manifest {
            return;
        }
        let replaced = match manifest {
            Some(manifest) => self.objects.insert(key.clone(), manifest.clone()),
            None => self.objects.remove(key),
        };
        if *key == self::key(Kind::ConfigMap, ROOT_NAMESPACE, "istio") {
            self.settings = Arc::new(MeshConfig::read(self.mesh_config(), &mut Vec::new()));
        }
        if let Some(address) = replaced.as_ref().and_then(entry_address) {
            let mut others = self.entry_addresses.remove(&address).unwrap_or_default();
            others.remove(key);
            self.entry_addresses.extend((!others.is_empty()).then_some((address, others)));
        }
        if let Some(address) = manifest.and_then(entry_address) {
            self.entry_addresses.entry(address).or_default().insert(key.clone());
        }
    }

    /// One object.
    pub fn get(&self, key: &ManifestKey) -> Option<&Manifest> {
        self.objects.get(key)
    }

    /// All objects, in the order of their keys.
    pub fn iter(&self) -> impl Iterator<Item = &Manifest> {
        self.objects.values()
    }

    /// The objects of one kind.
    pub fn of_kind(&self, kind: Kind) -> impl Iterator<Item = &Manifest> {
        self.starting_at(kind, "")
    }

    pub(crate) fn in_namespace(&self, kind: Kind, namespace: &str) -> impl Iterator<Item = &Manifest> {
        self.starting_at(kind, namespace).take_while(move |it| it.namespace() == namespace)
    }

    /// The keys of the objects that came, went or changed.
    pub fn changed_since<'a>(&'a self, before: &'a Self) -> Vec<&'a ManifestKey> {
        changed_shared_keys(&before.objects, &self.objects)
    }

    /// The ConfigMap with MeshConfig, if there is one.
    pub fn mesh_config(&self) -> &[Manifest] {
        self.get(&key(Kind::ConfigMap, ROOT_NAMESPACE, "istio")).map_or(&[], std::slice::from_ref)
    }

    /// What that ConfigMap says.
    pub fn settings(&self) -> &Arc<MeshConfig> {
        &self.settings
    }

    /// Whether a WorkloadEntry has an address.
    pub(crate) fn has_entry_at(&self, address: IpAddr) -> bool {
        self.entry_addresses.contains_key(&address)
    }

    pub(crate) fn has_entries_in(&self, namespace: &str) -> bool {
        self.in_namespace(Kind::WorkloadEntry, namespace).next().is_some()
    }

    /// The objects from which some services (namespace and name) and the workloads of some namespaces are built.
    pub(crate) fn needed_for<'a>(
        &self,
        services: &BTreeSet<(&'a str, &'a str)>,
        namespaces: impl Iterator<Item = &'a str>,
    ) -> Vec<&Manifest> {
        let mut needed = Vec::new();
        for (namespace, name) in services {
            needed.extend(
                [Kind::Service, Kind::ServiceExport].iter().filter_map(|kind| self.get(&key(*kind, namespace, name))),
            );
        }
        let namespaces: BTreeSet<&str> = namespaces.chain(services.iter().map(|key| key.0)).collect_tree();
        for namespace in namespaces {
            needed.extend(self.get(&key(Kind::Namespace, "", namespace)));
            let own = |kind| self.in_namespace(kind, namespace);
            // Any Service of its namespace may select a WorkloadEntry.
            if self.has_entries_in(namespace) {
                needed.extend([Kind::Service, Kind::ServiceExport, Kind::WorkloadEntry].into_iter().flat_map(own));
            }
        }
        needed.sort_by_cached_key(|it| it.key());
        needed.dedup();
        needed
    }

    fn starting_at(&self, kind: Kind, namespace: &str) -> impl Iterator<Item = &Manifest> + use<'_> {
        self.objects.range(key(kind, namespace, "")..).map(|(_, it)| it).take_while(move |it| it.kind() == kind)
    }
}

fn entry_address(manifest: &Manifest) -> Option<IpAddr> {
    let Manifest::WorkloadEntry(entry) = manifest else { return None };
    entry.spec.address.parse().ok().map(|address: IpAddr| address.to_canonical())
}
