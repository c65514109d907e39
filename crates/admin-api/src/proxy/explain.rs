//! The explanation of a request that is not sent.

use serde::{Deserialize, Serialize};

use super::authorization::Authorization;
use super::decision::Decision;
use crate::answer::Answer;
use crate::lenient::present;
use crate::raw::Raw;
use crate::route::Route;

/// Where the proxy would send a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explain(pub RequestQuery);

impl Route for Explain {
    const PATH: &'static str = "/debug/explain";
    type Document = Answer<Explanation>;

    fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self {
        Self(RequestQuery::from_parameters(parameter))
    }

    fn parameters(&self) -> Vec<(&'static str, String)> {
        self.0.parameters()
    }
}

/// A request, connection or UDP flow. With a method, a path or headers it is an HTTP request on any port.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RequestQuery {
    /// The host that the client names.
    pub host: String,
    /// The port; `None` if the parameter is missing or invalid, which the proxy rejects.
    pub port: Option<u16>,
    /// The SPIFFE ID of the client; `None` for plain text.
    pub peer: Option<String>,
    /// The HTTP method.
    pub method: Option<String>,
    /// The HTTP path and query.
    pub path: Option<String>,
    /// The server name of a TLS connection.
    pub sni: Option<String>,
    /// The HTTP headers, one `name: value` a line.
    pub headers: Option<String>,
    /// The claims of a token as a JSON object, which are treated as verified.
    pub claims: Option<String>,
    /// Whether it is a UDP flow.
    pub udp: bool,
}

impl RequestQuery {
    pub(crate) fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self {
        let text = |name| parameter(name).map(str::to_owned);
        Self {
            host: text("host").unwrap_or_default(),
            port: parameter("port").and_then(|port| port.parse().ok()),
            peer: text("peer").filter(|peer| !peer.is_empty()),
            method: text("method"),
            path: text("path"),
            sni: text("sni").filter(|sni| !sni.is_empty()),
            headers: text("headers"),
            claims: text("claims"),
            udp: parameter("transport") == Some("udp"),
        }
    }

    pub(crate) fn parameters(&self) -> Vec<(&'static str, String)> {
        let Self { host, port, peer, method, path, sni, headers, claims, udp } = self.clone();
        let all = [
            ("host", Some(host)),
            ("port", port.map(|port| port.to_string())),
            ("peer", peer),
            ("method", method),
            ("path", path),
            ("sni", sni),
            ("headers", headers),
            ("claims", claims),
            ("transport", udp.then(|| "udp".to_owned())),
        ];
        all.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }
}

/// A routing decision and its reasons.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Explanation {
    /// The host of the query.
    pub host: String,
    /// The port of the query.
    pub port: u16,
    /// The time since the last contact with the agent; null while connected.
    pub age_ms: Option<u64>,
    /// The method and path, if it was decided as an HTTP request.
    pub request: Option<String>,
    /// The decision.
    pub decision: Raw<Decision>,
    /// The reasons, as sentences.
    pub because: Vec<String>,
    /// Null if all requests stay in the cluster. Only sidecars report it, and not for UDP.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    pub division: Option<Option<Division>>,
    /// The verdict of the proxy's own policies. Only gateways report it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub admission: Option<Raw<Authorization>>,
    /// The value of `x-isthmus-home` for servers in other clusters. Set if the proxy's own cluster has the Service too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub home: Option<String>,
}

/// How requests are divided between clusters right now.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Division {
    /// The share of the local cluster, 0 to 1; null where the order of clusters does not depend on its health.
    pub local_share: Option<f64>,
    /// The health of the local endpoints, as this proxy observes it.
    pub local: Option<LocalHealth>,
    /// Requests and connections in flight to other clusters.
    pub remote_under_way: u32,
    /// Set if requests have spilled over under load in the last 30 seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spill: Option<Spill>,
}

/// Requests that pods have declined and another cluster has taken.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Spill {
    /// Why the last one was declined: `overloaded` or `failing`.
    pub why: String,
    /// How many there were since the last pause of 30 seconds.
    pub requests: u64,
    /// The age of the last one.
    pub seconds_ago: u64,
}

/// Counts of the local endpoints of a service.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LocalHealth {
    /// The endpoints that accept requests.
    pub healthy: usize,
    /// All endpoints.
    pub known: usize,
}

impl From<mesh::request::LocalHealth> for LocalHealth {
    fn from(health: mesh::request::LocalHealth) -> Self {
        Self { healthy: health.healthy, known: health.known }
    }
}
