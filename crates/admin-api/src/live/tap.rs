//! Tap: single requests and connections, as they end.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use super::edge::{Peer, Protocol};
use super::summary::Problem;

/// The most events per second that one tap gets from one proxy.
pub const TAP_RATE_MAX: u32 = 1000;
/// The longest tap, in seconds.
pub const TAP_SECONDS_MAX: u64 = 3600;

/// Which proxies to tap, and how. The default is every proxy and every request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TapRequest {
    /// Only proxies in this cluster.
    pub cluster: Option<String>,
    /// Only proxies in this namespace.
    pub namespace: Option<String>,
    /// Only the proxies of the workload, or of the pod, that has this name.
    pub workload: Option<String>,
    /// Only the proxy of this pod.
    pub pod: Option<String>,
    /// What each proxy is asked for.
    pub options: TapOptions,
}

/// What one proxy is asked for. A proxy rejects a field that it does not know, instead of showing too much.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TapOptions {
    /// Which events.
    pub filter: TapFilter,
    /// The most events per second, up to [`TAP_RATE_MAX`]. Additional events are counted as lost.
    pub rate: u32,
    /// When the tap ends, up to [`TAP_SECONDS_MAX`].
    pub seconds: u64,
}

impl Default for TapOptions {
    fn default() -> Self {
        Self { filter: TapFilter::default(), rate: 100, seconds: 600 }
    }
}

/// Conditions that an event must all meet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TapFilter {
    /// The service as `<namespace>/<name>` or `<name>`, or a host outside the mesh.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<String>,
    /// The HTTP method, in any case.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub method: Option<String>,
    /// A prefix of the path.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// The HTTP status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<StatusFilter>,
    /// Only what the proxy denied.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub denied: bool,
    /// Only the workload's outbound or inbound traffic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reporter: Option<Reporter>,
}

/// One HTTP status, such as `404`, or a class, such as `5xx`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum StatusFilter {
    /// This status.
    Exact(u16),
    /// Every status with this first digit.
    Class(u16),
}

impl StatusFilter {
    /// Whether a status is meant.
    pub fn matches(self, status: u16) -> bool {
        match self {
            Self::Exact(exact) => status == exact,
            Self::Class(class) => status / 100 == class,
        }
    }
}

impl FromStr for StatusFilter {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parsed = match text.to_ascii_lowercase().strip_suffix("xx") {
            Some(class) => class.parse().ok().filter(|class| (1..=5).contains(class)).map(Self::Class),
            None => text.parse().ok().filter(|status| (100..=599).contains(status)).map(Self::Exact),
        };
        parsed.ok_or_else(|| format!("invalid status {text:?}: expected a code such as 404, or a class such as 5xx"))
    }
}

impl fmt::Display for StatusFilter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exact(status) => write!(f, "{status}"),
            Self::Class(class) => write!(f, "{class}xx"),
        }
    }
}

impl TryFrom<String> for StatusFilter {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl From<StatusFilter> for String {
    fn from(filter: StatusFilter) -> Self {
        filter.to_string()
    }
}

/// Which end of a hop saw an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Reporter {
    /// The client's proxy.
    Source,
    /// The server's proxy.
    Destination,
}

/// A request or connection that has ended. It has no body, query string or header other than the authority.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TapEvent {
    /// When it started, in RFC 3339 format.
    pub time: String,
    /// The tapped pod, `<cluster>/<namespace>/<name>`. `hubctl` sets it.
    pub pod: String,
    /// Which end that pod is.
    pub reporter: Reporter,
    /// The client.
    pub source: Peer,
    /// The server.
    pub destination: Peer,
    /// `<namespace>/<name>`, a host outside the mesh, or empty.
    pub service: String,
    /// The protocol.
    pub protocol: Protocol,
    /// The HTTP method.
    pub method: Option<String>,
    /// The host that the client asked for.
    pub authority: String,
    /// The path, without the query string and without parameters after a semicolon.
    pub path: String,
    /// The HTTP status, if there was a response.
    pub status: Option<u16>,
    /// The gRPC status.
    pub grpc_status: Option<String>,
    /// The response flags, or `-`.
    pub flags: String,
    /// The time from the first byte to the last.
    pub duration_ms: f64,
    /// Bytes from the client.
    pub request_bytes: u64,
    /// Bytes to the client.
    pub response_bytes: u64,
    /// Whether both ends authenticated with mutual TLS.
    pub mtls: bool,
    /// Whether the client's proxy had no connection to a server, so that nothing was sent.
    #[serde(default)]
    pub unconnected: bool,
    /// Whether the client has no sidecar, and a gateway identified its pod by its address.
    #[serde(default)]
    pub claimed: bool,
    /// Why it left the client's cluster.
    pub reason: Option<String>,
    /// The rule by which the tapped proxy, or a gateway on its way to the server, denied it.
    pub denied_by: Option<String>,
    /// Why it failed, as in the access log.
    pub error: Option<String>,
    /// The id of its trace, where tracing is on.
    pub trace_id: Option<String>,
}

/// One item of a tap's stream.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum TapItem {
    /// A request or connection.
    Event {
        /// What happened.
        event: Box<TapEvent>,
    },
    /// Events that matched, but exceeded the rate or were not read in time.
    Lost {
        /// The tapped pod. `hubctl` sets it.
        pod: String,
        /// How many events were lost since the last such item.
        count: u64,
    },
    /// A proxy cannot be tapped, or no longer.
    Problem {
        /// Which proxy, and why.
        problem: Problem,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_status_filter_is_a_code_or_a_class() {
        let matches = |text: &str, status| text.parse::<StatusFilter>().unwrap().matches(status);
        assert!(matches("404", 404) && matches("5xx", 503) && matches("5XX", 500));
        assert!(!matches("404", 403) && !matches("5xx", 404) && !matches("5xx", 0));
        for invalid in ["", "xx", "6xx", "50x", "99", "ok"] {
            assert!(invalid.parse::<StatusFilter>().is_err(), "{invalid}");
        }
    }
}
