//! What a peer's proxy says about one of its requests or flows, for the server's policies.

use std::sync::Arc;

use http::HeaderMap;
use mesh::request::Forwarder;

use super::headers::{CLIENT, GATEWAY, SNI};

/// Read it only from the head of a peer's own stream: a request inside a flow is written by the peer's application.
#[derive(Debug, Clone, Default)]
pub struct PeerReport {
    /// What kind of proxy the peer is.
    pub forwarder: Forwarder,
    /// The SNI that Istio would send, in lower case.
    pub sni: Option<Arc<str>>,
}

impl PeerReport {
    /// Reads the head of a request.
    pub fn of_request(headers: &HeaderMap) -> Self {
        Self::read(headers, Forwarder::HttpGateway)
    }

    /// Reads the head of a CONNECT.
    pub fn of_flow(headers: &HeaderMap) -> Self {
        Self::read(headers, Forwarder::TcpGateway)
    }

    fn read(headers: &HeaderMap, unmarked_gateway: Forwarder) -> Self {
        let forwarder = match headers.get(GATEWAY) {
            Some(kind) if kind == "http" => Forwarder::HttpGateway,
            Some(_) => Forwarder::TcpGateway,
            None if headers.contains_key(CLIENT) => unmarked_gateway,
            None => Forwarder::Sidecar,
        };
        let sni = headers.get(SNI).map(|name| String::from_utf8_lossy(name.as_bytes()).to_ascii_lowercase().into());
        Self { forwarder, sni }
    }
}
