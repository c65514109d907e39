//! An inventory whose versions share what did not change.

use std::collections::BTreeMap;

use federation_crds::{Manifest, ManifestKey};
use imbl::OrdMap;

use super::configuration::Configuration;
use super::slices::Slices;
use super::{Inventory, LostObject, Pod, Unread};

/// An [`Inventory`] for a cluster that changes. Pods and EndpointSlices change all the time, so they are kept apart from
/// the other objects: changing one of them, and finding that change between two versions, reads no other object.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct SharedInventory {
    /// Every object in effect, except EndpointSlices.
    pub manifests: Configuration,
    /// The EndpointSlices.
    pub slices: Slices,
    /// The pods, by `<namespace>/<name>`.
    pub pods: OrdMap<String, Pod>,
    /// What the source could not use, with the reason.
    pub problems: Vec<String>,
    /// What was in effect and cannot be read any more.
    pub lost: Vec<LostObject>,
    /// The cluster's DNS domain, if the source knows it and it is not `cluster.local`.
    pub cluster_domain: Option<String>,
    /// Whether hosts may be exported without `isthmus.externalHosts`, because only the operator writes these objects.
    pub allows_all_external_hosts: bool,
    /// The named Secrets and ConfigMaps of which the agent does not know whether they exist.
    pub unread: BTreeMap<ManifestKey, Unread>,
}

impl SharedInventory {
    /// The next version, for a source that reads all objects again. It shares the objects that are unchanged.
    #[must_use]
    pub fn followed_by(&self, inventory: Inventory) -> Self {
        let Inventory { manifests, pods, problems, lost, cluster_domain, allows_all_external_hosts, unread } =
            inventory;

        let (slices, others): (Vec<_>, Vec<_>) =
            manifests.into_iter().partition(|manifest| matches!(manifest, Manifest::EndpointSlice(_)));
        let manifests = self.manifests.followed_by(&others);
        let slices = self.slices.followed_by(slices);

        Self { manifests, slices, pods, problems, lost, cluster_domain, allows_all_external_hosts, unread }
    }

    /// Whether the objects of both differ in pods and EndpointSlices at most.
    pub fn is_configured_like(&self, other: &Self) -> bool {
        self.lost == other.lost && self.unread == other.unread && self.manifests == other.manifests
    }

    /// Every object in effect. EndpointSlices come last.
    pub fn all_manifests(&self) -> impl Iterator<Item = &Manifest> {
        self.manifests.iter().chain(self.slices.iter())
    }

    /// The same objects in one list. This takes time in proportion to the cluster.
    pub fn to_inventory(&self) -> Inventory {
        Inventory {
            manifests: self.all_manifests().cloned().collect(),
            pods: self.pods.clone(),
            problems: self.problems.clone(),
            unread: self.unread.clone(),
            lost: self.lost.clone(),
            cluster_domain: self.cluster_domain.clone(),
            allows_all_external_hosts: self.allows_all_external_hosts,
        }
    }
}

impl From<Inventory> for SharedInventory {
    fn from(inventory: Inventory) -> Self {
        Self::default().followed_by(inventory)
    }
}
