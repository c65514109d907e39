//! The traffic of all clusters, as `hubctl` and the console show it.

use serde::{Deserialize, Serialize};

use super::counts::Latency;
use super::edge::{Observer, Peer, Protocol};
use super::outcomes::Outcomes;

/// The figures of some traffic during a window.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Rates {
    /// Completed requests per second.
    pub requests_per_second: f64,
    /// Completed requests.
    pub requests: u64,
    /// Requests and connections that ended well. With `client_errors`, `denied` and `failures`, these are all of them.
    pub succeeded: u64,
    /// Requests with a 4xx status or its gRPC equivalent, other than denials.
    pub client_errors: u64,
    /// Requests and connections that failed.
    pub failures: u64,
    /// Requests and connections that a policy denied.
    pub denied: u64,
    /// Attempts that failed and that the client's proxy repeated.
    pub retried: u64,
    /// Attempts, repeated or not, that could not connect to the pod that the client's proxy chose.
    pub unreached: u64,
    /// The share of requests and connections that did not fail, from 0 to 1. Denials and client errors are not failures.
    pub success_rate: Option<f64>,
    /// The median duration of requests.
    pub p50_ms: Option<f64>,
    /// The 95th percentile.
    pub p95_ms: Option<f64>,
    /// The 99th percentile.
    pub p99_ms: Option<f64>,
    /// Opened TCP connections and UDP flows.
    pub connections: u64,
    /// Bytes per second from clients.
    pub request_bytes_per_second: f64,
    /// Bytes per second to clients.
    pub response_bytes_per_second: f64,
    /// Bytes from clients.
    pub request_bytes: u64,
    /// Bytes to clients.
    pub response_bytes: u64,
    /// Requests and connections with mutual TLS.
    pub mtls: u64,
    /// Requests and connections that reached a server without mutual TLS.
    pub plaintext: u64,
    /// The number of plain-text requests and connections whose client has no sidecar and was identified by its address.
    /// `plaintext` includes them.
    pub claimed: u64,
    /// The share of `mtls` among `mtls` and `plaintext`, from 0 to 1.
    pub mtls_share: Option<f64>,
    /// The statuses and response flags.
    pub outcomes: Outcomes,
    /// The durations of the requests, where the reader adds up rates.
    #[serde(skip_serializing_if = "Latency::is_empty")]
    pub latency: Latency,
}

/// A part that did not answer. The rest is still shown.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Problem {
    /// The cluster of the part.
    pub cluster: String,
    /// What is missing, and why.
    pub message: String,
}

/// The traffic from one workload to another one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Edge {
    /// The client.
    pub source: Peer,
    /// The server.
    pub destination: Peer,
    /// `<namespace>/<name>`, a host outside the mesh, or empty.
    pub service: String,
    /// The protocol.
    pub protocol: Protocol,
    /// Why the traffic left the client's cluster.
    pub reason: Option<String>,
    /// The figures.
    pub rates: Rates,
    /// Whose figures these are: the client's, unless it completed nothing on this edge.
    pub reported_by: Observer,
    /// The server's figures, if `rates` are the client's.
    pub server: Option<Rates>,
    /// Whether this is retried or mirrored traffic, which the client's other edges to the service count already.
    pub extra: bool,
}

/// What one version of a workload received for one service.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WorkloadTraffic {
    /// The workload.
    pub workload: Peer,
    /// `<namespace>/<name>`, a host outside the mesh, or empty.
    pub service: String,
    /// Empty if the workload has no version label.
    pub version: String,
    /// The figures of its own proxies.
    pub server: Option<Rates>,
    /// The figures of its clients.
    pub clients: Option<Rates>,
}

/// All traffic during a window.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Traffic {
    /// The length of the window.
    pub window_seconds: u64,
    /// The edges. Each request counts once among those that are not `extra`.
    pub edges: Vec<Edge>,
    /// The same traffic, by the workload that received it.
    pub workloads: Vec<WorkloadTraffic>,
    /// What is missing.
    pub problems: Vec<Problem>,
}

/// The last 15 minutes of one service, or of all traffic.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct History {
    /// The time between two points.
    pub step_seconds: u64,
    /// The points, oldest first.
    pub points: Vec<Point>,
    /// What is missing.
    pub problems: Vec<Problem>,
}

/// One step of a [`History`].
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Point {
    /// The end of the step, in Unix seconds.
    pub time: u64,
    /// The figures of the step.
    pub rates: Rates,
}

/// The health of a link or a path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LinkState {
    /// Every path is usable.
    Up,
    /// Some paths are usable.
    Degraded,
    /// No path is usable.
    Down,
}

/// What carries new flows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LinkTransport {
    /// QUIC.
    Quic,
    /// The TCP fallback.
    Tcp,
    /// Some paths of a link use QUIC, and others TCP.
    Mixed,
}

/// Whether busy flows between two clusters move to lanes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Splicing {
    /// At least one of the clusters does not allow it.
    #[default]
    Off,
    /// It is off, but the link is short, clean and busy.
    Suggested,
    /// Both clusters allow it, but the link is too long or loses packets.
    Paused,
    /// Busy flows move to lanes.
    On,
}

/// The connections from one east-west gateway to one in another cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Path {
    /// The gateway of the clients.
    pub gateway: String,
    /// The gateway in the other cluster.
    pub remote_gateway: String,
    /// Degraded if it is usable, but is lossy or has unreachable services.
    pub state: LinkState,
    /// Whether it loses so many packets that flows avoid it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lossy: bool,
    /// The services with pods that the remote gateway cannot reach although another gateway can.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable_services: Vec<String>,
    /// Whether the remote gateway dials, because its cluster is outbound-only.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reverse: bool,
    /// The relays that both gateways dial, if both clusters are outbound-only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub relays: Vec<String>,
    /// Why the path is down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_error: Option<String>,
    /// `None` while the path is down.
    pub transport: Option<LinkTransport>,
    /// Whether busy flows move to lanes.
    #[serde(default)]
    pub splicing: Splicing,
    /// The round-trip time.
    pub rtt_ms: Option<f64>,
    /// The share of QUIC packets sent during the window that were lost.
    pub loss_share: Option<f64>,
    /// The smallest MTU of its QUIC connections.
    pub mtu: Option<u16>,
    /// The sum of the congestion windows of its QUIC connections.
    pub congestion_window_bytes: Option<u64>,
}

/// All paths from the gateways of one cluster to those of another one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Link {
    /// The cluster of the clients.
    pub from: String,
    /// The cluster of the servers.
    pub to: String,
    /// The health of its paths.
    pub state: LinkState,
    /// `None` while the link is down.
    pub transport: Option<LinkTransport>,
    /// Whether busy flows move to lanes.
    #[serde(default)]
    pub splicing: Splicing,
    /// The mean round-trip time of the usable paths.
    pub rtt_ms: Option<f64>,
    /// The share of QUIC packets sent during the window that were lost.
    pub loss_share: Option<f64>,
    /// Bytes per second to the servers' cluster.
    pub sent_bytes_per_second: f64,
    /// Bytes per second from the servers' cluster.
    pub received_bytes_per_second: f64,
    /// The paths.
    pub paths: Vec<Path>,
    /// The services that were called over the link, busiest first.
    pub services: Vec<LinkService>,
}

/// The traffic of one service on a link.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LinkService {
    /// `<namespace>/<name>`.
    pub service: String,
    /// The figures.
    pub rates: Rates,
}

/// The links between all clusters.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Links {
    /// One link for each direction.
    pub links: Vec<Link>,
    /// What is missing.
    pub problems: Vec<Problem>,
}
