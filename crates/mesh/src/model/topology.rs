//! Topology labels. Users do not set them: the mesh derives them for every endpoint, group and client.

use crate::model::{ClusterName, Labels};

/// The topology label whose value is the name of a cluster.
pub const CLUSTER_LABEL: &str = "topology.istio.io/cluster";

/// An endpoint, a group or a client: its own labels, and its location.
#[derive(Debug, Clone, Copy)]
pub struct TopologyLabels<'a> {
    /// Its own labels.
    pub labels: &'a Labels,
    /// `region/zone/subzone`, or empty.
    pub locality: &'a str,
    /// Its cluster, if that is known.
    pub cluster: Option<&'a ClusterName>,
}

impl<'a> TopologyLabels<'a> {
    /// The value of a label. A topology label overrides an own label of the same key (istiod's `AugmentLabels` does the
    /// same); where the mesh does not know it, the own label applies.
    pub fn label(&self, key: &str) -> Option<&'a str> {
        self.topology_label(key).or_else(|| self.labels.get(key).map(String::as_str))
    }

    /// Whether it has all of these labels.
    pub fn has(&self, wanted: &Labels) -> bool {
        wanted.iter().all(|(key, value)| self.label(key) == Some(value))
    }

    fn topology_label(&self, key: &str) -> Option<&'a str> {
        let [region, zone, subzone] = locality_parts(self.locality);
        let part = match key {
            "topology.kubernetes.io/region" => region,
            "topology.kubernetes.io/zone" => zone,
            "topology.istio.io/subzone" => subzone,
            CLUSTER_LABEL => return self.cluster.map(ClusterName::as_str),
            _ => return None,
        };
        Some(part).filter(|part| !part.is_empty())
    }
}

/// Region, zone and subzone; empty where the locality has none.
pub(crate) fn locality_parts(locality: &str) -> [&str; 3] {
    let mut parts = locality.splitn(3, '/');
    std::array::from_fn(|_| parts.next().unwrap_or_default())
}
