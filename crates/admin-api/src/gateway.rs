//! The routes of an east-west gateway.

mod unmeshed;

use mesh::model::ClusterState;
use mesh::transport::Transport;
use serde::{Deserialize, Serialize};

use crate::open::{Enumeration, Open};
use crate::raw::Raw;
use crate::route::route;
use crate::view::View;
pub use unmeshed::{AuthorizeUnmeshed, ClientExplanation, ExplainClient, UnidentifiedRow};

/// The paths to the gateways of other clusters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct GetPaths {
    /// Connects the idle relayed paths first, which shows whether their other end is up. It can take three seconds.
    pub probe: bool,
}

impl crate::route::Route for GetPaths {
    const PATH: &'static str = "/debug/paths";
    type Document = Vec<PathRow>;

    fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self {
        Self { probe: parameter("probe") == Some("true") }
    }

    fn parameters(&self) -> Vec<(&'static str, String)> {
        Vec::from_iter(self.probe.then(|| ("probe", "true".to_owned())))
    }
}

route! {
    /// The connections that an outbound-only gateway dials for the flows of other clusters.
    GetReverseConnections, "/debug/reverse-connections", Vec<ReverseRow>
}
route! {
    /// The clusters between which this gateway relays a tunnel now.
    GetRelayedTunnels, "/debug/relayed-tunnels", Vec<RelayedRow>
}
route! {
    /// Connects to the exported hosts, which can take two seconds.
    GetExportedHosts, "/debug/exported-hosts", Vec<HostRow>
}
route! {
    /// The state of each other cluster.
    GetClusters, "/debug/clusters", Vec<ClusterRow>
}
route! {
    /// The ports for unmeshed clients.
    GetListeners, "/debug/listeners", Vec<ListenerRow>
}
route! {
    /// The gateway's configuration.
    GetView, "/debug/view", Raw<View>
}

/// The path to one gateway of another cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PathRow {
    /// The id of the path.
    pub path: String,
    /// The remote cluster.
    pub cluster: String,
    /// The name of the remote gateway.
    pub remote_gateway: String,
    /// The address that the remote gateway announces.
    pub address: String,
    /// Whether the remote gateway dials, because its cluster is outbound-only.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub reverse: bool,
    /// The clusters that can relay the path, if both ends are outbound-only.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub relays: Vec<String>,
    /// Whether the gateway that dials uses an HTTP proxy.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub proxied: bool,
    /// Whether it is relayed and connects with its next flow. It counts as usable while a relay is reachable.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub idle: bool,
    /// Whether any connection takes new flows.
    pub usable: bool,
    /// Whether it loses so many packets that flows avoid it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lossy: bool,
    /// The services with pods that the remote gateway cannot reach although another gateway can.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unreachable_services: Vec<String>,
    /// The transport of new flows.
    pub transport: Open<Transport>,
    /// The round-trip time of the preferred connection.
    pub rtt_ms: Option<f64>,
    /// The number of open flows on all connections.
    pub streams: usize,
    /// The last error of a QUIC connection, or of a TCP connection if the path cannot use QUIC.
    pub last_error: Option<String>,
    /// The time since the preferred connection last received anything.
    pub silent_ms: u64,
    /// The connections, without TCP connections that were never needed.
    pub connections: Vec<ConnectionRow>,
}

/// The reverse connection to one gateway of another cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReverseRow {
    /// The remote cluster.
    pub cluster: String,
    /// The name of the remote gateway.
    pub remote_gateway: String,
    /// The transport on which heartbeats are answered; null if there is none.
    pub transport: Option<Open<Transport>>,
    /// Why there is none.
    pub last_error: Option<String>,
}

/// Two outbound-only clusters with an open tunnel through this gateway. A relay cannot see the flows in a tunnel.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct RelayedRow {
    /// The cluster of the clients.
    pub from: String,
    /// The cluster of the servers.
    pub to: String,
}

/// One connection of a path.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConnectionRow {
    /// The id of the path, the transport and a number.
    pub id: String,
    /// The transport of this connection.
    pub transport: Open<Transport>,
    /// Whether it takes new flows.
    pub usable: bool,
    /// Whether it is short and loses few packets, so that sidecars share inner connections on it.
    pub near: bool,
    /// Whether the connection loses so few packets that requests share inner connections on it, whatever its round-trip
    /// time.
    pub clean: bool,
    /// Whether both gateways allow lanes between them. Busy flows move to lanes only while the connection is near.
    pub splicing: bool,
    /// The number of open flows that have moved to lanes.
    pub lanes: usize,
    /// The round-trip time, while it is connected.
    pub rtt_ms: Option<f64>,
    /// The number of open flows.
    pub streams: usize,
    /// The number of open flows that are classified as bulk transfers.
    pub bulk: usize,
    /// The time since it last received anything.
    pub silent_ms: u64,
    /// Bytes that may be in flight; QUIC only.
    pub congestion_window: Option<u64>,
    /// Packets lost since it connected; QUIC only.
    pub lost_packets: Option<u64>,
    /// What it has carried since it connected; QUIC only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub carried: Option<Carried>,
    /// How often the peer's window for the whole connection was used up; QUIC only.
    pub blocked: Option<u64>,
    /// The largest UDP payload, in bytes; QUIC only.
    pub mtu: Option<u16>,
    /// Why it last failed.
    pub last_error: Option<String>,
}

/// The totals of a QUIC connection, with retransmissions and acknowledgements.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Carried {
    /// Packets sent.
    pub sent_packets: u64,
    /// Bytes of UDP payload sent, and bytes sent on the lanes of its flows.
    pub sent_bytes: u64,
    /// Bytes of UDP payload received, and bytes received on the lanes of its flows.
    pub received_bytes: u64,
}

/// Another cluster, as this gateway sees it.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterRow {
    /// The name of the cluster.
    pub cluster: String,
    /// Its state, from its lease and this gateway's paths.
    pub state: Open<ClusterState>,
    /// Whether any path takes flows; null when nothing is imported from it.
    pub reachable: Option<bool>,
    /// Whether it is unreachable because both clusters are outbound-only and have no common relay.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lacks_relay: bool,
    /// For how long its announcements have been stale.
    pub stale_ms: Option<u64>,
    /// What is left of its share, in percent, while it drains.
    pub share_percent: u32,
}

/// A port at which unmeshed clients reach a service of another cluster.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ListenerRow {
    /// `<namespace>/<name>`.
    pub service: String,
    /// The port of the service.
    pub port: u16,
    /// Where unmeshed clients reach it.
    pub address: String,
    /// `open` or `failed`.
    pub state: String,
    /// Why the port could not be bound.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The last client whose pod was not found, if access to the service depends on the pod.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unidentified: Option<UnidentifiedRow>,
}

/// An attempt to connect to an exported host.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct HostRow {
    /// `<namespace>/<name>` of the Service of type ExternalName.
    pub service: String,
    /// One address and port of the host.
    pub address: String,
    /// Why the connection failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

impl Enumeration for Transport {
    const VALUES: &'static [Self] = &[Self::Quic, Self::Tcp];
    /// Gateways that do not report a transport support only QUIC.
    const WHEN_MISSING: Option<Self> = Some(Self::Quic);

    fn name(self) -> &'static str {
        self.as_str()
    }
}

impl Enumeration for ClusterState {
    const VALUES: &'static [Self] = &Self::ALL;

    fn name(self) -> &'static str {
        self.as_str()
    }
}
