//! Identifies a target across decisions.

use std::net::SocketAddr;

use mesh::model::ClusterName;
use mesh::request::{RouteDecision, Target};

use crate::transport::pool::dial::RemoteKey;

/// The key of an upstream's health.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum TargetKey {
    Local(SocketAddr),
    Named(String, u16),
    Remote(RemoteKey),
    /// All targets of sessions in a cluster, while it is unreachable.
    Cluster(ClusterName),
}

impl std::fmt::Display for TargetKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Local(address) => write!(f, "{address}"),
            Self::Named(host, port) => write!(f, "{host}:{port}"),
            Self::Remote(key) => {
                write!(f, "{}/{}", key.cluster, key.group.service_account)?;
                key.group.labels.iter().try_for_each(|(name, value)| write!(f, " {name}={value}"))?;
                key.pod.iter().try_for_each(|pod| write!(f, " {pod}"))
            }
            Self::Cluster(cluster) => write!(f, "{cluster}"),
        }
    }
}

impl TargetKey {
    pub(crate) fn remote(&self) -> Option<&RemoteKey> {
        if let Self::Remote(key) = self { Some(key) } else { None }
    }

    /// The upstream's cluster, unless it is the local one.
    pub(crate) fn cluster(&self) -> Option<&ClusterName> {
        match self {
            Self::Remote(RemoteKey { cluster, .. }) | Self::Cluster(cluster) => Some(cluster),
            Self::Local(_) | Self::Named(..) => None,
        }
    }

    pub(crate) fn is_pod_of(&self, group: &Self) -> bool {
        let both = self.remote().zip(group.remote());
        both.is_some_and(|(own, group)| own.pod.is_some() && own.cluster == group.cluster && own.group == group.group)
    }

    /// The key under which a session remembers that a target's cluster is unreachable. With a key for each pod, it would
    /// try them all before another cluster, and change its pod when their backoffs end at different times.
    pub(crate) fn of_cluster(decision: &RouteDecision, target: &Target) -> Option<Self> {
        target.cluster().filter(|_| decision.is_sticky()).cloned().map(Self::Cluster)
    }

    pub(crate) fn of(decision: &RouteDecision, target: &Target) -> Option<Self> {
        match target {
            Target::Local { address, .. } => Some(Self::Local(*address)),
            Target::Hostname { host, port, .. } => Some(Self::Named(host.clone(), *port)),
            Target::Remote { .. } => remote_key(decision, target).map(Self::Remote),
        }
    }
}

fn remote_key(decision: &RouteDecision, target: &Target) -> Option<RemoteKey> {
    let Target::Remote { cluster, group, pod, unmeshed, .. } = target else { return None };
    let cluster = cluster.clone();
    let group = group.clone();
    let pod = pod.clone();
    let unmeshed = *unmeshed;
    let service = decision.service.clone()?;
    let udp = decision.protocol.is_udp();
    Some(RemoteKey { cluster, service, port: decision.port, udp, group, pod, unmeshed })
}
