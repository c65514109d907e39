//! The fields of a proxy's [`mesh::model::View`] that clients read. Configuration that this version cannot read is
//! replaced by its default.

use std::collections::BTreeMap;

use mesh::model::{GatewayConfig, InboundPolicy, OutboundPolicy, ResponseRules, ServiceConfig};
use serde::{Deserialize, Serialize};

use crate::lenient::or_default;
use crate::ordered_map::OrderedMap;
use crate::raw::Raw;

/// The configuration of one proxy.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct View {
    /// The agent's revision that the view reflects.
    pub revision: u64,
    /// `None` before the first contact with the agent.
    pub mesh: Option<MeshIdentity>,
    /// The services that the proxy has requested, by `<namespace>/<name>`.
    pub services: OrderedMap<Service>,
    /// The hosts of ServiceEntries.
    #[serde(rename = "entries")]
    pub service_entries: OrderedMap<Service>,
    /// The proxy's own workload.
    pub workload: Option<Workload>,
}

impl From<&mesh::model::View> for Raw<View> {
    fn from(view: &mesh::model::View) -> Self {
        Self::of_model(view)
    }
}

impl View {
    /// The services, then the hosts of ServiceEntries.
    pub fn destinations(&self) -> impl Iterator<Item = (&str, &Service)> {
        self.services.iter().chain(self.service_entries.iter())
    }
}

/// Which cluster of which mesh a process belongs to.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MeshIdentity {
    /// The id of the mesh.
    pub mesh_id: String,
    /// The name of the cluster.
    pub cluster: String,
    /// The trust domain of the cluster.
    pub trust_domain: String,
}

/// A service with its local and remote endpoints.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Service {
    /// Its ports.
    pub ports: Vec<Port>,
    /// The local endpoints.
    pub endpoints: Vec<Endpoint>,
    /// What each other cluster exports, by cluster.
    pub imports: BTreeMap<String, Import>,
    /// The routes and traffic policies.
    #[serde(deserialize_with = "or_default")]
    pub config: ServiceConfig,
}

/// A port of a service.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Port {
    /// The number that clients connect to.
    pub number: u16,
    /// The protocol, such as `http`.
    pub protocol: String,
}

/// A local endpoint.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Endpoint {
    /// The name of the pod.
    pub name: String,
    /// Its IP address.
    pub address: String,
    /// The pod's port for each service port.
    pub ports: BTreeMap<u16, u16>,
    /// Whether it accepts requests.
    pub ready: bool,
    /// The labels of the pod.
    pub labels: BTreeMap<String, String>,
    /// The identity under which gateways serve the pod, if it has no sidecar.
    #[serde(rename = "stand_in")]
    pub unmeshed_identity: Option<String>,
}

/// One cluster's export of a service.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Import {
    /// Its groups of endpoints.
    pub groups: Vec<Group>,
}

/// Remote endpoints that have the same key.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Group {
    /// What the endpoints have in common.
    pub key: GroupKey,
    /// The number of healthy endpoints.
    pub healthy: u32,
}

/// What the endpoints of a group have in common.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct GroupKey {
    /// Their service account.
    pub service_account: String,
    /// Their exported labels.
    pub labels: BTreeMap<String, String>,
}

/// The workload of a sidecar, or of an ingress or egress gateway.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct Workload {
    /// Its namespace.
    pub namespace: String,
    /// Its service account.
    pub service_account: String,
    /// Its labels.
    pub labels: BTreeMap<String, String>,
    /// Its mTLS mode, such as `permissive`.
    pub mtls: Option<String>,
    /// Its policies.
    pub config: Raw<WorkloadConfig>,
}

/// The policies of a workload.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default)]
pub struct WorkloadConfig {
    /// The requirements for its clients.
    #[serde(deserialize_with = "or_default")]
    pub inbound: InboundPolicy,
    /// What it may reach.
    #[serde(deserialize_with = "or_default")]
    pub outbound: OutboundPolicy,
    /// The listeners of an ingress or egress gateway.
    #[serde(deserialize_with = "or_default")]
    pub gateway: Option<GatewayConfig>,
    /// What a gateway does to all of its responses.
    #[serde(deserialize_with = "or_default")]
    pub responses: Option<ResponseRules>,
}
