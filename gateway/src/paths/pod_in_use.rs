//! The pods that gateways report to each other.

use api::tunnel::Pod;
use mesh::model::{ClusterName, GroupKey, Namespace, ServiceName};

/// A pod at one end of flows between this cluster and another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PodInUse {
    /// The other cluster.
    pub(crate) cluster: ClusterName,
    pub(crate) service: ServiceName,
    pub(crate) name: String,
    /// The group for which the pod was picked. Only a gateway in the pod's own cluster tracks the group.
    pub(crate) group: Option<GroupKey>,
}

impl PodInUse {
    /// The pod that a gateway of `cluster` has reported. It can report only its own.
    pub(crate) fn reported_by(cluster: &ClusterName, pod: Pod) -> Option<Self> {
        let service = ServiceName::new(Namespace::new(pod.namespace).ok()?, pod.service).ok()?;
        Some(Self { cluster: cluster.clone(), service, name: pod.name, group: None })
    }

    pub(crate) fn to_message(&self, cluster: &str) -> Pod {
        let namespace = self.service.namespace().to_string();
        let service = self.service.name().to_owned();
        Pod { cluster: cluster.to_owned(), namespace, service, name: self.name.clone(), departure: None }
    }
}
