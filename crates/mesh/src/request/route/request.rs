//! The input of a routing decision.

use serde::Serialize;

use crate::model::Host;
use crate::request::{Claims, ConnectionFacts, HttpRequest, Session};

/// The request or connection to route.
#[derive(Debug, Clone, Copy)]
pub struct RouteRequest<'a> {
    /// The host that the client named.
    pub host: &'a Host,
    /// The port that it named.
    pub port: u16,
    /// The request; `None` for a connection whose bytes are opaque.
    pub http: Option<&'a HttpRequest<'a>>,
    /// The connection that it arrived on.
    pub connection: ConnectionFacts<'a>,
    /// The claims of a verified token; `None` without one, and wherever tokens are verified after routing.
    pub claims: Option<&'a Claims>,
    /// The persistent session that the request has a valid token for.
    pub session: Option<&'a Session>,
    /// Where it entered the mesh.
    pub entry_point: EntryPoint,
    /// The only randomness: for weights, faults and mirrors.
    pub entropy: u64,
}

impl<'a> RouteRequest<'a> {
    /// A connection of the local workload, with unknown content.
    pub fn to(host: &'a Host, port: u16) -> Self {
        let http = None;
        let connection = ConnectionFacts::default();
        Self {
            host,
            port,
            http,
            connection,
            claims: None,
            session: None,
            entry_point: EntryPoint::Workload,
            entropy: 0,
        }
    }
}

/// Where a request entered the mesh.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum EntryPoint {
    /// From the sidecar's own workload (gateway `mesh`).
    Workload,
    /// At the listener of an ingress or egress gateway that has this service port.
    Gateway(u16),
}
