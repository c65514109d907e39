//! The request or connection to authorize.

use super::doubts::Doubts;
use crate::model::SpiffeId;
use crate::request::{Claims, ClientCertificate, ConnectionFacts, HttpRequest};

/// The input of [`authorize`](super::authorize).
#[derive(Debug, Clone, Copy, Default)]
pub struct AccessRequest<'a> {
    /// The client's identity by mTLS, across clusters that of the workload itself; `None`: not authenticated.
    pub peer: Option<&'a SpiffeId>,
    /// The port of the workload (for a gateway: of the listener).
    pub port: u16,
    /// The request; `None` for a connection whose bytes are opaque.
    pub http: Option<&'a HttpRequest<'a>>,
    /// The claims of a verified token.
    pub claims: Option<&'a Claims>,
    /// What is known about the connection that carries the request.
    pub connection: ConnectionFacts<'a>,
    /// The verified certificate of a gateway's client from outside the mesh.
    pub certificate: Option<&'a ClientCertificate>,
    /// What is uncertain about the client; `None` if nothing is.
    pub doubts: Option<&'a Doubts>,
}
