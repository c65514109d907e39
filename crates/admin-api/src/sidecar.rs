//! The routes of a sidecar, in addition to those in [`crate::proxy`].

use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::answer::Answer;
use crate::proxy::{Authorization, RequestQuery};
use crate::route::{Route, route};

route! {
    /// The clients that connected without mTLS.
    GetPlainText, "/debug/plain-text", PlainTextReport
}
route! {
    /// The state of DNS capture. Only sidecars that capture DNS have this route.
    GetDnsCapture, "/debug/dns", DnsCapture
}

/// What the sidecar would decide on an inbound request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authorize(pub RequestQuery);

impl Route for Authorize {
    const PATH: &'static str = "/debug/authorize";
    type Document = Answer<Authorization>;

    fn from_parameters<'a>(parameter: impl Fn(&str) -> Option<&'a str>) -> Self {
        Self(RequestQuery::from_parameters(parameter))
    }

    fn parameters(&self) -> Vec<(&'static str, String)> {
        self.0.parameters()
    }
}

/// The clients that STRICT would reject. No field has a default: an empty report would say that STRICT is safe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlainTextReport {
    /// How long the sidecar has been recording plain-text clients, in seconds.
    pub observed_seconds: u64,
    /// The recorded clients; at most 1,024.
    pub clients: Vec<PlainTextClient>,
}

/// One client at one port.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlainTextClient {
    /// Where it connects from.
    pub address: IpAddr,
    /// The workload's port.
    pub port: u16,
    /// The number of its connections that are open now.
    pub open: u64,
    /// The number of its connections that were accepted.
    pub connections: u64,
    /// The time since the last connection ended; 0 while one is open.
    pub idle_seconds: u64,
}

/// The state of DNS capture.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct DnsCapture {
    /// Whether the DNS shim answers this sidecar.
    pub reaches_shim: bool,
}
