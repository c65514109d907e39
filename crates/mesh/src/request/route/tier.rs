//! Targets, and the tables with which a request finds one without visiting the others.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use serde::Serialize;

use crate::model::{ClusterName, GroupKey, SpiffeId};
use crate::request::balance::hash::{HashRing, hash_of};
use crate::request::balance::weights::Weights;

/// Targets of equal preference. The view keeps its tiers, and each table is built at its first use.
#[derive(Debug, Clone, Serialize)]
pub struct Tier {
    /// At least one. They must not change, because the tables describe them.
    pub targets: Vec<Target>,
    #[serde(skip)]
    weights: OnceLock<Weights>,
    #[serde(skip)]
    endpoints: usize,
    #[serde(skip)]
    ring: OnceLock<Option<Arc<HashRing>>>,
    #[serde(skip)]
    by_session_id: OnceLock<BTreeMap<u64, usize>>,
}

impl PartialEq for Tier {
    fn eq(&self, other: &Self) -> bool {
        self.targets == other.targets
    }
}

impl Tier {
    /// A tier of these targets.
    pub fn new(targets: Vec<Target>) -> Self {
        // The group of a listed pod is in a later tier.
        let endpoints = targets.iter().filter(|it| !it.is_remote_pod()).map(Target::pods).sum();
        Self { targets, endpoints, weights: OnceLock::new(), ring: OnceLock::new(), by_session_id: OnceLock::new() }
    }

    /// How many pods and hosts it adds to a destination.
    pub fn endpoints(&self) -> usize {
        self.endpoints
    }

    pub(crate) fn weights(&self) -> &Weights {
        self.weights.get_or_init(|| self.targets.iter().map(|target| u64::from(target.weight())).collect())
    }

    pub(crate) fn ring(&self, build: impl FnOnce() -> Option<Arc<HashRing>>) -> Option<&HashRing> {
        self.ring.get_or_init(build).as_deref()
    }

    pub(super) fn with_session_id(&self, id: u64) -> Option<&Target> {
        let all = self.by_session_id.get_or_init(|| self.targets.iter().map(Target::session_id).zip(0..).collect());
        self.targets.get(*all.get(&id)?)
    }
}

/// One endpoint or group to send to.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case", tag = "target")]
pub enum Target {
    /// An endpoint of the local cluster.
    Local {
        /// The name of the pod that receives the request.
        endpoint: String,
        /// Pod address and the port that serves the service port.
        address: SocketAddr,
        /// The identity expected of its sidecar on [`crate::model::MTLS_PORT`]; `None`: dial `address` itself.
        expected: Option<SpiffeId>,
        /// Share of the traffic of the tier.
        weight: u32,
    },
    /// A host outside the mesh, resolved by DNS.
    #[serde(rename = "named")]
    Hostname {
        /// The name to resolve.
        host: String,
        /// The port to dial.
        port: u16,
        /// Share of the traffic of the tier.
        weight: u32,
        /// One address at a time, resolved again for new connections (`DNS_ROUND_ROBIN`).
        one_address: bool,
    },
    /// A group of endpoints in another cluster, reached through the local gateways.
    Remote {
        /// The cluster that receives the request.
        cluster: ClusterName,
        /// The group of endpoints in that cluster.
        group: Arc<GroupKey>,
        /// Only this pod of the group.
        #[serde(skip_serializing_if = "Option::is_none")]
        pod: Option<String>,
        /// The server must authenticate as one of these identities.
        expected: BTreeSet<SpiffeId>,
        /// Its servers are unmeshed: a gateway there authenticates for them, and the last hop is plain text.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        unmeshed: bool,
        /// The number of healthy pods that it leads to.
        #[serde(skip)]
        pods: u32,
        /// Share of the traffic of the tier.
        weight: u32,
    },
}

impl Target {
    /// The cluster that a target is in; `None` = the local one.
    pub fn cluster(&self) -> Option<&ClusterName> {
        match self {
            Self::Local { .. } | Self::Hostname { .. } => None,
            Self::Remote { cluster, .. } => Some(cluster),
        }
    }

    /// Its share of the traffic of its tier.
    pub fn weight(&self) -> u32 {
        match self {
            Self::Local { weight, .. } | Self::Hostname { weight, .. } | Self::Remote { weight, .. } => *weight,
        }
    }

    /// The number of pods or hosts that it leads to.
    pub fn pods(&self) -> usize {
        if let Self::Remote { pods, .. } = self { *pods as usize } else { 1 }
    }

    /// Whether it is one named pod of another cluster.
    pub fn is_remote_pod(&self) -> bool {
        matches!(self, Self::Remote { pod: Some(_), .. })
    }

    /// Identifies it on a hash ring, in every proxy alike. A different name would move sessions during an upgrade.
    pub(crate) fn hash_name(&self) -> String {
        match self {
            Self::Local { address, .. } => address.to_string(),
            Self::Hostname { host, port, .. } => format!("{host}:{port}"),
            Self::Remote { cluster, pod: Some(pod), .. } => format!("{cluster}/{pod}"),
            Self::Remote { cluster, group, unmeshed: false, .. } => format!("{cluster}/{group:?}"),
            Self::Remote { cluster, group, .. } => format!("{cluster}/{group:?}/unmeshed"),
        }
    }

    /// Identifies it in the token of a session. A remote pod has the number of its group.
    pub(super) fn session_id(&self) -> u64 {
        match self {
            Self::Local { endpoint, .. } => hash_of(endpoint, 0),
            _ => hash_of(&self.with_pod(None).hash_name(), 1),
        }
    }

    /// A remote target that leads to this pod of its group, or to any.
    pub(super) fn with_pod(&self, name: Option<&str>) -> Self {
        let mut target = self.clone();
        if let Self::Remote { pod, pods, .. } = &mut target {
            *pod = name.map(str::to_owned);
            *pods = if name.is_some() { 1 } else { *pods };
        }
        target
    }

    /// Whether both lead to the same servers, whatever their weights and numbers of pods.
    pub(super) fn is_same_as(&self, other: &Self) -> bool {
        let mut same = self.clone();
        same.set_weight(other.weight());
        if let (Self::Remote { pods, .. }, Self::Remote { pods: others, .. }) = (&mut same, other) {
            *pods = *others;
        }
        same == *other
    }

    pub(super) fn set_weight(&mut self, new: u32) {
        match self {
            Self::Local { weight, .. } | Self::Hostname { weight, .. } | Self::Remote { weight, .. } => *weight = new,
        }
    }
}
