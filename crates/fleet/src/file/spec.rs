//! The content of a validated fleet file: clusters, workloads and ports.

use std::collections::BTreeMap;

use mesh::model::{ClusterName, Connectivity, MeshId, Namespace};
use serde::{Deserialize, Serialize};
use settings::hub::Hub;
use settings::{ClusterConfig, InvalidField, Overrides};
use wan::WanSpec;

use super::edge::EdgeSpec;
use crate::network_mode::NetworkMode;

/// The most gateways per cluster: `.2` to `.8` of the cluster's addresses.
pub const GATEWAYS_MAX: u64 = 7;

/// The most pods per cluster: `.20` to `.250`.
pub const PODS_MAX: usize = 230;

/// A file for `--values`, which `hubctl` checks when it installs.
pub type Values = serde_json::Map<String, serde_json::Value>;

/// A validated fleet file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FleetFile {
    /// The fleet's name; also names its directory by default.
    pub name: String,
    /// The mesh id.
    pub mesh: MeshId,
    /// The network mode, unless `fleet up --ground` overrides it; default `loopback`.
    pub ground: NetworkMode,
    /// Voters of the hub: 1, 3 or 5.
    pub hub_nodes: u64,
    /// Keys for the configuration files of the hub's nodes.
    #[serde(default, skip_serializing_if = "Overrides::is_empty")]
    pub hub_config: Overrides<Hub>,
    /// The hub's values, on kind.
    #[serde(default, skip_serializing_if = "Values::is_empty")]
    pub hub_values: Values,
    /// The member clusters.
    pub clusters: Vec<ClusterSpec>,
    /// Emulated links, each between two clusters or a cluster and `hub`; all others are direct. Not on `loopback`.
    pub wan: Vec<WanSpec>,
}

/// One member cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterSpec {
    /// Its name, unique in the mesh.
    pub name: ClusterName,
    /// East-west gateways, at least one.
    pub gateways: u64,
    /// Clusters with which busy flows may move to lanes between the gateways, if they allow it too. `*` stands for all.
    #[serde(default)]
    pub splice_with: Vec<String>,
    /// Whether busy flows may move to lanes between sidecars and the gateways; `None`: the gateways' default.
    #[serde(default)]
    pub sidecar_lanes: Option<bool>,
    /// Who dials, and who relays.
    #[serde(flatten)]
    pub dialling: Dialling,
    /// Keys for the configuration files of its components.
    #[serde(default, skip_serializing_if = "ClusterConfig::is_empty")]
    pub config: ClusterConfig,
    /// Its values, on kind.
    #[serde(default, skip_serializing_if = "Values::is_empty")]
    pub values: Values,
    /// Ingress and egress gateways.
    pub edges: Vec<EdgeSpec>,
    /// The workloads that run in the cluster.
    pub workloads: Vec<WorkloadSpec>,
}

/// The agent's keys for outbound-only clusters and their relays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Dialling {
    /// The cluster accepts no connections.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub outbound_only: bool,
    /// The clusters that it uses as relays.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub relays: Vec<String>,
    /// The clusters that may use it as a relay.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub relay_for: Vec<String>,
}

impl Dialling {
    /// The checked settings.
    pub fn connectivity(&self) -> Result<Connectivity, InvalidField> {
        settings::agent::connectivity(self.outbound_only, ("relays", &self.relays), ("relayFor", &self.relay_for))
    }
}

/// One workload: `replicas` identical pods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkloadSpec {
    /// Its name, unique in the cluster; pods are `<name>-1`, `<name>-2`, …
    pub name: String,
    /// Kubernetes namespace; default `default`.
    pub namespace: Namespace,
    /// Service account, which becomes the identity; default the workload's name.
    pub service_account: String,
    /// Pod labels; default `app: <name>`.
    pub labels: BTreeMap<String, String>,
    /// Pod annotations: those of Istio that configure traffic capture. Not on `loopback`.
    pub annotations: BTreeMap<String, String>,
    /// Its locality, `region/zone/subzone` or a prefix of it; default none.
    pub locality: String,
    /// How many pods; default 1.
    pub replicas: u64,
    /// Whether each pod has a sidecar; default true.
    pub mesh: bool,
    /// The ports that the application serves.
    pub ports: Vec<PortSpec>,
    /// The application; default the built-in echo server. `{port}`, `{port:<name>}`, `{host}` and `{pod}` are replaced.
    pub command: Option<Vec<String>>,
    /// The name of its Service; default the workload's name. Workloads may share one.
    pub service: String,
    /// Who may use the Service from other clusters.
    pub export: Export,
    /// The kind of the workload, which determines how its pods are reached. The default is a Deployment.
    #[serde(default, skip_serializing_if = "WorkloadKind::is_deployment")]
    pub kind: WorkloadKind,
}

/// How a workload's pods are reached.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum WorkloadKind {
    /// Pods that are reached through the address of their Service.
    #[default]
    Deployment,
    /// Pods that are reached by their hostnames in a headless Service, even before they are ready.
    StatefulSet {
        /// Whether the export gives each pod one address in all clusters.
        has_global_addresses: bool,
    },
    /// Machines in the cluster's network that the cluster does not know. They are reached only by their addresses.
    Host,
}

impl WorkloadKind {
    /// Returns true for a Deployment, which is the default kind.
    pub fn is_deployment(&self) -> bool {
        *self == Self::Deployment
    }
}

/// One port of a workload and of its Service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PortSpec {
    /// Port name, unique in the workload.
    pub name: String,
    /// Port number that peers connect to.
    pub port: u16,
    /// The protocol that the application serves on the port.
    pub protocol: PortProtocol,
}

/// The protocol of a port.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PortProtocol {
    /// HTTP/1.1 (and HTTP/2 by prior knowledge).
    Http,
    /// HTTP/2 by prior knowledge.
    Http2,
    /// gRPC.
    Grpc,
    /// TCP; the client sends first.
    Tcp,
    /// TCP; the server sends first.
    TcpServerFirst,
    /// UDP.
    Udp,
}

impl PortProtocol {
    /// Every protocol, in the order that messages list them.
    pub const ALL: [Self; 6] = [Self::Http, Self::Http2, Self::Grpc, Self::Tcp, Self::TcpServerFirst, Self::Udp];

    /// The name used in files, protocols and metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Http2 => "http2",
            Self::Grpc => "grpc",
            Self::Tcp => "tcp",
            Self::TcpServerFirst => "tcp-server-first",
            Self::Udp => "udp",
        }
    }

    /// Sets `protocol` and `appProtocol` of a Kubernetes port.
    pub(crate) fn declare(self, port: &mut serde_json::Value) {
        if self == Self::Udp {
            port["protocol"] = "UDP".into();
        } else {
            port["protocol"] = "TCP".into();
            port["appProtocol"] = self.as_str().into();
        }
    }

    /// The protocol of a name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|protocol| protocol.as_str() == name)
    }
}

/// Who may use a Service from other clusters.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Export {
    /// No other cluster.
    No,
    /// Every member.
    All,
    /// Only these members.
    To(Vec<ClusterName>),
}

impl Export {
    /// Whether `cluster` may use a Service with this export.
    pub fn reaches(&self, cluster: &ClusterName) -> bool {
        match self {
            Self::No => false,
            Self::All => true,
            Self::To(names) => names.contains(cluster),
        }
    }
}
