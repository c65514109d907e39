//! The name of a destination in another cluster.

use std::sync::Arc;

use mesh::model::{ClusterName, GroupKey, ServiceName};

/// A group of servers in another cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RemoteKey {
    /// The cluster that receives the request.
    pub cluster: ClusterName,
    /// The exported service that is called.
    pub service: ServiceName,
    /// The service port.
    pub port: u16,
    /// Whether it is a UDP port.
    pub udp: bool,
    /// The group of endpoints in that cluster.
    pub group: Arc<GroupKey>,
    /// Only this pod of it.
    pub pod: Option<String>,
    /// Its servers have no sidecars: a gateway there serves on their behalf.
    pub unmeshed: bool,
}

impl RemoteKey {
    /// The key of one pod of the group.
    pub(crate) fn of_pod(&self, name: &str) -> Self {
        Self { pod: Some(name.to_owned()), ..self.clone() }
    }

    pub(crate) fn authority(&self) -> String {
        format!("{}:{}", self.service.clusterset_host(), self.port)
    }
}
