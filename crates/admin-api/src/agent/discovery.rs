//! What the agent serves to proxies.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};

pub use mesh::VERSION_MIN;
use serde::{Deserialize, Serialize};

use crate::ordered_map::OrderedMap;

/// The discovery level of [`VERSION_MIN`]. Every earlier version has a lower one.
pub const DISCOVERY_LEVEL_MIN: u32 = 7;

/// The proxies that are connected to one agent.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Clients {
    /// The agent's discovery level.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub level: Option<u32>,
    /// One entry for each stream.
    pub clients: Vec<Client>,
    /// The node ids of the proxies that the agent has rejected in the last minute, because they are older than
    /// [`VERSION_MIN`].
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub outdated: Vec<String>,
}

impl Clients {
    /// The proxy with a node name.
    pub fn find(&self, node: &str) -> Option<&Client> {
        self.clients.iter().find(|client| client.node == node)
    }
}

/// A connected proxy.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Client {
    /// `<role>~<namespace>/<workload>`.
    pub node: String,
    /// The SPIFFE ID that TLS authenticated.
    pub identity: String,
    /// The proxy's discovery level.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub level: Option<u32>,
    /// The lowest acknowledged revision of all kinds.
    pub acked_revision: Option<u64>,
    /// The progress of each kind of resource that it has requested.
    pub kinds: OrderedMap<Progress>,
}

/// What a proxy has of one kind of resource.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Progress {
    /// The revision of the last acknowledged response.
    pub acked_revision: u64,
    /// The number of resources that it has.
    pub resources: usize,
    /// Why it rejected the last response.
    pub refused: Option<String>,
    /// What it does not fully understand because it is older than the agent.
    pub not_understood: Option<String>,
}

/// The newest compiled configuration. Before the first one, only `revision` is present, and it is null.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Snapshot {
    /// The revision of the snapshot.
    pub revision: Option<u64>,
    /// The version of each resource, by kind and name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<OrderedMap<BTreeMap<String, String>>>,
    /// The services that are exported or imported, which gateways receive.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shared: Option<BTreeSet<String>>,
}

/// What kube-proxy would have.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Addresses {
    /// The revision of the snapshot; null before the first one.
    pub revision: Option<u64>,
    /// Each address and port of each service.
    pub ports: Vec<VirtualPort>,
}

/// One address and TCP port of a service, and its backends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VirtualPort {
    /// The address that clients connect to.
    pub address: IpAddr,
    /// The port that clients connect to.
    pub port: u16,
    /// Where connections are forwarded; without any they are refused.
    pub backends: BTreeSet<SocketAddr>,
}

impl From<mesh::model::VirtualPort> for VirtualPort {
    fn from(port: mesh::model::VirtualPort) -> Self {
        Self { address: port.address, port: port.port, backends: port.backends }
    }
}
