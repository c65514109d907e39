//! The routes that sidecars and ingress and egress gateways share.

mod authorization;
mod decision;
mod explain;

use serde::{Deserialize, Serialize};

use crate::lenient::present;
use crate::live::{Observer, Peer};
use crate::raw::Raw;
use crate::route::route;
use crate::view::View;
pub use authorization::{Authorization, Authorizer, TokenRule, Verdict, VerdictOutcome};
pub use decision::{
    Affinity, CrossCluster, Decision, InjectedFault, LocalTarget, NamedTarget, Outcome, Reason, RemoteTarget, Retry,
    Target, Tier,
};
pub use explain::{Division, Explain, Explanation, LocalHealth, RequestQuery, Spill};

route! {
    /// The proxy's configuration.
    GetView, "/debug/view", ProxyView
}
route! {
    /// The endpoints that are busy, ejected or in backoff, or were ejected earlier.
    GetEndpoints, "/debug/endpoints", Vec<EndpointRow>
}
route! {
    /// The open outbound connections.
    GetPools, "/debug/pools", Vec<PoolEntry>
}
route! {
    /// The WebSockets, gRPC calls and streamed responses that are open.
    GetStreams, "/debug/streams", Vec<StreamRow>
}

/// A proxy's configuration and its age.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProxyView {
    /// The time since the last contact with the agent; null while connected. Only sidecars report it.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub age_ms: Option<Option<u64>>,
    /// The configuration.
    pub view: Raw<View>,
}

/// One endpoint or remote group in use.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct EndpointRow {
    /// The service, with its subset and port: `default/reviews v1 9080`.
    pub service: String,
    /// The endpoint's address, or its cluster and group.
    pub endpoint: String,
    /// Requests and connections in flight.
    pub active: u32,
    /// Whether outlier detection has ejected it.
    pub ejected: bool,
    /// How often it was ejected.
    pub ejections: u32,
    /// Whether calls avoid it, for example because connecting to it failed.
    #[serde(rename = "aside")]
    pub backing_off: bool,
    /// What is wrong with it, apart from an ejection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub condition: Option<String>,
}

/// One open connection.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PoolEntry {
    /// `local`, `opaque`, `remote`, `gateway` or `direct` (HTTP/2 to a server without a sidecar).
    pub kind: String,
    /// The destination of the connection.
    pub to: String,
    /// The path between gateways.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub path: String,
    /// Requests and flows in flight on it.
    pub active: usize,
}

/// The open streams from one workload to another. Live traffic counts a stream only when it ends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamRow {
    /// The end of the streams at which the reporting proxy runs.
    pub observer: Observer,
    /// The client.
    pub source: Peer,
    /// The server.
    pub destination: Peer,
    /// The service that the streams call, as `<namespace>/<name>`; empty if they call no service.
    pub service: String,
    /// Whether client and server have authenticated with mutual TLS.
    pub mtls: bool,
    /// The number of open streams.
    pub open: u64,
    /// The number of requests, other than streams, that the application is serving. Only a server's proxy reports them.
    pub requests: u64,
    /// The time since any of the streams last carried data, or 0 if other requests are in progress. A WebSocket reports
    /// its data up to 10 seconds late.
    pub idle_seconds: u64,
}
