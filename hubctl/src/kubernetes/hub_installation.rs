//! The record of the hub's nodes in one cluster.

use std::collections::BTreeMap;

use hub_client::Advertised;
use mesh::CollectTree as _;
use mesh::model::MeshId;
use serde::{Deserialize, Serialize};

use super::manifests::{API_PORT, JOIN_PORT, ServiceType, hub_pod_host};
use super::settings::{HubSettings, PlatformDefaults};
use crate::hub_nodes::membership::{Addresses, Membership, Node, Nodes};

/// How the hub was installed in one cluster. Together with the files beside it, it gives the same manifests again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct HubInstallation {
    /// The context of the cluster that the hub runs on.
    pub(crate) context: String,
    /// The UID of its namespace `kube-system`: a recreated cluster has a different one.
    pub(crate) cluster_uid: String,
    /// What the hub calls the cluster; `None` for the one in which it was first installed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) location: Option<String>,
    pub(crate) mesh_id: MeshId,
    pub(crate) image: String,
    pub(crate) service_type: ServiceType,
    /// The StorageClass of the voters' volumes, which cannot change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) storage_class: Option<String>,
    /// Where each voter is reached, in the order of their pods.
    pub(crate) voters: Vec<Address>,
    /// Node ids by the number of their pod. A pod that is not listed has its number as id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) node_ids: BTreeMap<u64, u64>,
    /// The members in other locations.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) other_nodes: Nodes,
    /// What the operator chose with `--values`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) settings: HubSettings,
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) defaults: PlatformDefaults,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl HubInstallation {
    /// The operator's settings with the defaults of the platform.
    pub(crate) fn effective_settings(&self) -> HubSettings {
        self.settings.clone().with(&self.defaults, self.service_type == ServiceType::LoadBalancer)
    }

    /// The ID of the hub node that runs in the pod `hub-<pod>`.
    pub(crate) fn node_id(&self, pod: u64) -> u64 {
        self.node_ids.get(&pod).copied().unwrap_or(pod)
    }

    /// Returns the IDs of this cluster's nodes, in the order of their pods.
    pub(crate) fn node_ids(&self) -> Vec<u64> {
        self.nodes().into_iter().map(|(id, _)| id).collect()
    }

    /// Returns this cluster's nodes with their IDs, in the order of their pods. All are marked as voters.
    pub(crate) fn nodes(&self) -> Vec<(u64, Node)> {
        let pods = (1..).zip(self.voters.clone());
        pods.map(|(pod, address)| (self.node_id(pod), self.pod(pod, Some(address)))).collect()
    }

    /// The voter in the pod `hub-<pod>`.
    pub(crate) fn pod(&self, pod: u64, advertised: Option<Address>) -> Node {
        let host = hub_pod_host(pod);
        Node {
            voter: true,
            addresses: Addresses { api: format!("{host}:{API_PORT}"), join: format!("{host}:{JOIN_PORT}") },
            advertised: advertised.map(|Address { api, join }| Addresses { api, join }),
            location: self.location.clone(),
        }
    }

    /// Whether the hub has a member in this pod.
    pub(crate) fn is_member(&self, pod: u64, membership: &Membership) -> bool {
        membership.at(&self.pod(pod, None)).is_some()
    }

    /// Returns true if one of this cluster's nodes is a member of the hub. The location and the advertised addresses
    /// are compared too, because a node of another hub can have the same ID.
    pub(crate) fn has_members(&self, membership: &Membership) -> bool {
        let is_same = |one: &Node, other: &Node| one.location == other.location && one.advertised == other.advertised;
        self.nodes().iter().any(|(id, node)| membership.nodes.get(id).is_some_and(|member| is_same(member, node)))
    }

    /// Keeps the first `pods` pods in the record, and drops the rest.
    pub(crate) fn truncate(&mut self, pods: u64) {
        self.voters.truncate(usize::try_from(pods).unwrap_or(usize::MAX));
        self.node_ids.retain(|pod, _| *pod <= pods);
    }
}

/// The addresses of one voter.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Address {
    pub(crate) api: String,
    pub(crate) join: String,
}

impl From<&Address> for Advertised {
    fn from(address: &Address) -> Self {
        Self { api: address.api.clone(), join: address.join.clone() }
    }
}

/// Returns the members outside a location. All are marked as voters, because no file stores their roles.
pub(crate) fn other_nodes(members: &Nodes, location: &Option<String>) -> Nodes {
    let others = members.iter().filter(|(_, node)| node.location != *location);
    others.map(|(id, node)| (*id, Node { voter: true, ..node.clone() })).collect_tree()
}
