//! What an east-west gateway reports about workloads without a sidecar.

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::answer::Answer;
use crate::proxy::{Authorization, Explanation, RequestQuery};
use crate::route::Route;

/// What the gateway would do with a connection of an unmeshed client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExplainClient {
    /// The client's address; `None` if the parameter is missing or invalid, which the gateway rejects.
    pub source: Option<IpAddr>,
    /// The host and the port that the client calls.
    pub request: RequestQuery,
}

impl Route for ExplainClient {
    const PATH: &'static str = "/debug/explain-client";
    type Document = Answer<ClientExplanation>;

    fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self {
        let source = parameter("source").and_then(|source| source.parse().ok());
        Self { source, request: RequestQuery::from_parameters(parameter) }
    }

    fn parameters(&self) -> Vec<(&'static str, String)> {
        self.source.map(|source| ("source", source.to_string())).into_iter().chain(self.request.parameters()).collect()
    }
}

/// The gateway's decisions on a connection of an unmeshed client.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClientExplanation {
    /// Whether connections to the destination bypass the gateways. If so, the other fields do not apply.
    pub bypasses_gateways: bool,
    /// The SPIFFE ID of the pod that has the client's address.
    pub identity: Option<String>,
    /// The value of the header `x-isthmus-client-pod`, in which the gateway names the client's pod to a server.
    pub claim: Option<String>,
    /// Why the gateway could not identify the client's pod.
    pub unidentified: Option<String>,
    /// Why the gateway would deny the connection.
    pub denied: Option<String>,
    /// Where the connection would go if it is not denied.
    pub route: Explanation,
}

/// What the policies of an unmeshed server would decide on a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuthorizeUnmeshed {
    /// The server, as `<namespace>/<name>`.
    pub pod: String,
    /// The request or connection.
    pub request: RequestQuery,
}

impl Route for AuthorizeUnmeshed {
    const PATH: &'static str = "/debug/authorize-unmeshed";
    type Document = Answer<Authorization>;

    fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self {
        Self { pod: parameter("pod").unwrap_or_default().to_owned(), request: RequestQuery::from_parameters(parameter) }
    }

    fn parameters(&self) -> Vec<(&'static str, String)> {
        [("pod", self.pod.clone())].into_iter().chain(self.request.parameters()).collect()
    }
}

/// A connection for which the gateway found no pod.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UnidentifiedRow {
    /// The address that the connection came from.
    pub address: String,
    /// Why the gateway could not identify the pod, such as `node-address`.
    pub reason: String,
    /// The age of the connection.
    pub seconds_ago: u64,
}
