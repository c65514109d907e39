//! What is compiled: the manifests of a cluster and the services that others export to it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::Manifest;
use imbl::OrdMap;
use mesh::model::{ClusterName, Labels, MeshInfo, ServiceName, TopologyLabels};

use crate::inventory::Configuration;
use crate::resolve::local::LocalCluster;

/// The input of compilation.
#[derive(Debug, Clone, Copy)]
pub struct Input<'a> {
    /// Every object of the cluster.
    pub manifests: &'a [Manifest],
    /// The services, endpoints and workloads among them.
    pub local: &'a LocalCluster,
    /// The local mesh, cluster and trust domain.
    pub mesh: &'a MeshInfo,
    /// Services that remote clusters export to this one.
    pub imported: &'a BTreeMap<ServiceName, ImportedService>,
}

/// The same as [`Input`], for a cluster that changes. Two versions are compared in the time that their difference takes.
#[derive(Debug, Clone)]
pub struct SharedInput {
    /// Every object of the cluster.
    pub manifests: Configuration,
    /// The services, endpoints and workloads among them.
    pub local: Arc<LocalCluster>,
    /// The local mesh, cluster and trust domain.
    pub mesh: MeshInfo,
    /// Services that remote clusters export to this one.
    pub imported: OrdMap<ServiceName, ImportedService>,
}

impl From<&Input<'_>> for SharedInput {
    fn from(input: &Input<'_>) -> Self {
        Self {
            manifests: Configuration::default().followed_by(input.manifests),
            local: Arc::new(input.local.clone()),
            mesh: input.mesh.clone(),
            imported: input.imported.clone().into(),
        }
    }
}

/// The exports of remote clusters under one name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ImportedService {
    /// The union of their service ports.
    pub ports: BTreeSet<u16>,
    /// The groups that subsets select from.
    pub groups: BTreeSet<ImportedGroup>,
    /// Whether the oldest of them has a `trafficDistribution` that prefers the nearest locality.
    pub nearest_first: bool,
}

/// A group of endpoints in a remote cluster, or a single endpoint if only that cluster's manifests are known.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ImportedGroup {
    /// The exporting cluster.
    pub cluster: ClusterName,
    /// Labels of the endpoints in the group.
    pub labels: Labels,
    /// `region/zone/subzone`, or empty.
    pub locality: String,
}

impl ImportedGroup {
    /// Its labels with topology labels.
    pub fn topology_labels(&self) -> TopologyLabels<'_> {
        TopologyLabels { labels: &self.labels, locality: &self.locality, cluster: Some(&self.cluster) }
    }
}
