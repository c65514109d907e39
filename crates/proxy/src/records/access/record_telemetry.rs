//! What a record keeps for the workload's telemetry settings. Without settings that read it, nothing is kept.

use std::net::IpAddr;
use std::sync::Arc;

use http::HeaderName;
use mesh::model::{MeshInfo, TelemetrySettings};

/// The settings in effect when a request or connection began, and the facts that only they read.
#[derive(Debug, Clone)]
pub(crate) struct RecordTelemetry {
    pub(crate) settings: Arc<TelemetrySettings>,
    pub(crate) mesh: Option<Arc<MeshInfo>>,
    pub(crate) downstream: Downstream,
    pub(crate) query: Option<String>,
    pub(crate) request_headers: KeptHeaders,
    pub(crate) response_headers: KeptHeaders,
}

/// The client's connection to the proxy.
#[derive(Debug, Clone, Default)]
pub struct Downstream {
    /// The address that the client connected to, if it is known.
    pub ip: Option<IpAddr>,
    /// The port that the client connected to, if it is known.
    pub port: Option<u16>,
    /// The server name in the client's TLS handshake.
    pub server_name: Option<String>,
    /// Whether the client authenticated with the mesh's mutual TLS.
    pub mutual_tls: bool,
}

/// Copies of some headers. Holding the originals would keep the connection's read buffer alive.
#[derive(Debug, Clone, Default)]
pub(crate) struct KeptHeaders(Vec<(HeaderName, String)>);

impl KeptHeaders {
    pub(crate) fn get(&self, name: &HeaderName) -> Option<&str> {
        self.0.iter().find(|(own, _)| own == name).map(|(_, value)| value.as_str())
    }

    pub(crate) fn set(&mut self, name: &HeaderName, value: &str) {
        match self.0.iter_mut().find(|(own, _)| own == name) {
            Some((_, kept)) => value.clone_into(kept),
            None => self.0.push((name.clone(), value.to_owned())),
        }
    }
}
