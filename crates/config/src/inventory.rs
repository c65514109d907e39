//! What a cluster consists of, as a source hands it over.

mod annotations;
mod configuration;
mod declared;
mod kubernetes;
mod lost;
mod shared;
pub(crate) mod slices;
mod substitute;

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use federation_crds::{Manifest, ManifestKey};
use imbl::OrdMap;
use mesh::model::{Labels, MtlsMode};

pub use configuration::{Configuration, is_route};
pub use declared::DeclaredSlices;
pub use lost::{LostObject, Outline};
pub use shared::SharedInventory;
pub use slices::Slices;
pub use substitute::{Substitute, is_substitute};

/// Istio's annotation with the settings of one pod's proxy.
pub(crate) const PROXY_CONFIG_ANNOTATION: &str = "proxy.istio.io/config";

/// The objects of one cluster. A directory of manifests and the Kubernetes API both come down to it.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Inventory {
    /// Every object in effect, in the order in which it counts if two are alike.
    pub manifests: Vec<Manifest>,
    /// The pods, by `<namespace>/<name>`. EndpointSlices name them in `endpoints[].targetRef`.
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

/// Why a named object was not read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unread {
    /// The agent is not allowed to read it.
    Forbidden,
    /// The API server has not answered yet.
    Pending,
}

/// What the mesh needs to know of a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pod {
    /// Its service account.
    pub service_account: String,
    /// Labels of the pod.
    pub labels: Arc<Labels>,
    /// Its addresses, the preferred one first.
    pub addresses: Vec<IpAddr>,
    /// Whether it uses the network of its node. Its addresses are then the node's.
    pub host_network: bool,
    /// Unix seconds of its creation; 0 if unknown.
    pub created_at: i64,
    /// Whether the pod is being deleted, in which case it may have given up its addresses. This is known only on
    /// Kubernetes.
    pub is_terminating: bool,
    /// Whether it belongs to a Job, and so gives up its address without being deleted.
    pub is_of_job: bool,
    /// Whether it has a proxy of the mesh: a sidecar, or an ingress or egress gateway.
    pub meshed: bool,
    /// Whether that proxy is known to be a sidecar. Only Kubernetes tells.
    pub has_sidecar: bool,
    /// What its sidecar accepts, unless a PeerAuthentication decides.
    pub mtls: MtlsMode,
    /// `region/zone/subzone` of its node; empty if unknown.
    pub locality: String,
    /// The name of its node. Only Kubernetes tells.
    pub node: Option<String>,
    /// The annotation `proxy.istio.io/config` of an ingress or egress gateway. Only Kubernetes tells.
    pub proxy_config: Option<String>,
}

impl Pod {
    /// The addresses that belong to this pod alone.
    pub fn own_addresses(&self) -> &[IpAddr] {
        if self.host_network { &[] } else { &self.addresses }
    }
}

impl Default for Pod {
    /// A pod of which nothing is known.
    fn default() -> Self {
        Self {
            service_account: "default".to_owned(),
            labels: Default::default(),
            addresses: Vec::new(),
            host_network: false,
            created_at: 0,
            is_terminating: false,
            is_of_job: false,
            meshed: false,
            has_sidecar: false,
            mtls: MtlsMode::Permissive,
            locality: String::new(),
            node: None,
            proxy_config: None,
        }
    }
}

#[cfg(test)]
mod tests;
