//! A Sidecar's settings for single ports of its workload.

use serde::{Deserialize, Serialize};

use super::ConnectionPool;
use crate::model::Protocol;

/// One `ingress` listener of a Sidecar.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InboundListener {
    /// The application's protocol; [`Protocol::Auto`]: as the Service declares.
    pub protocol: Protocol,
    /// Where the application listens; `None`: on the port itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<AppEndpoint>,
    /// Limits of this port instead of [`InboundPolicy::pool`](super::InboundPolicy::pool).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<ConnectionPool>,
}

/// A `defaultEndpoint`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AppEndpoint {
    /// `127.0.0.1:<port>`: on the workload's loopback.
    Loopback(u16),
    /// `0.0.0.0:<port>`: on the workload's own address.
    Instance(u16),
}
