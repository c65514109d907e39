//! The routes of an ingress or egress gateway, in addition to those in [`crate::proxy`].

use mesh::model::ServerTlsMode;
use serde::{Deserialize, Serialize};

use crate::lenient::or_default;
use crate::route::route;

route! {
    /// The ports that Gateway objects open.
    GetListeners, "/debug/listeners", Vec<ListenerRow>
}

/// One port of the gateway.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ListenerRow {
    /// The port that Gateway objects name.
    pub port: u16,
    /// It is a UDP port.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub udp: bool,
    /// The address that is bound.
    pub address: String,
    /// `open` or `failed`.
    pub state: String,
    /// Why the port could not be bound.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The servers on this port.
    pub servers: Vec<ServerRow>,
}

/// One server of a listener.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerRow {
    /// The Gateway object that defines it.
    pub gateway: String,
    /// The hosts that it accepts.
    pub hosts: Vec<String>,
    /// Its TLS mode, if it uses TLS.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "or_default")]
    pub tls: Option<ServerTlsMode>,
    /// The hosts that have routes.
    pub routes: Vec<String>,
}
