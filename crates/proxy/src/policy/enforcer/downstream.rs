//! The connection on which a request or flow arrived.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use http::{HeaderMap, Request};
use identity::PeerIdentity;
use mesh::model::{InboundPolicy, SpiffeId};
use mesh::request::{AccessRequest, Claims, ClientCertificate, ConnectionFacts, Doubts, HttpRequest};

use crate::http::headers;

/// What is known about the downstream connection of a request or flow.
#[derive(Debug, Clone)]
pub struct DownstreamInfo {
    /// The client's identity by mTLS; for callers of other clusters the inner, end-to-end identity.
    pub peer: Option<Arc<PeerIdentity>>,
    /// The verified certificate of a client outside the mesh.
    pub certificate: Option<Arc<ClientCertificate>>,
    /// The identity that the proxy presented to [`Self::peer`].
    pub local_identity: Option<SpiffeId>,
    /// The port of the workload, or of the gateway's listener, as configuration names it.
    pub port: u16,
    /// The peer's address.
    pub source: Option<SocketAddr>,
    /// The client's address behind trusted hops (`mesh::request::remote_ip`); `None`: it is the peer's.
    pub remote_ip: Option<IpAddr>,
    /// The original destination.
    pub destination_ip: Option<IpAddr>,
    /// The server name in the ClientHello.
    pub sni: Option<Arc<str>>,
    /// `http` or `https`, as the client used.
    pub scheme: &'static str,
    /// What is uncertain about the client.
    pub doubts: Doubts,
}

impl DownstreamInfo {
    /// Adds the client's address, if trusted hops report it and it is not known yet.
    pub(super) fn with_remote_ip(&self, policy: &InboundPolicy, headers: &HeaderMap) -> Self {
        let mut downstream = self.clone();
        if let (None, Some(source)) = (downstream.remote_ip, downstream.source) {
            downstream.remote_ip = Some(mesh::request::remote_ip(headers, source.ip(), policy.trusted_hops));
        }
        downstream
    }

    /// The scheme that the first client used, which a proxy in front of this one reports if it terminated TLS.
    pub(super) fn original_scheme(&self, headers: &HeaderMap) -> &'static str {
        let reported = headers.get("x-forwarded-proto").map(http::HeaderValue::as_bytes).unwrap_or_default();
        let is_reported = |scheme: &&str| reported.eq_ignore_ascii_case(scheme.as_bytes());
        ["http", "https"].into_iter().find(is_reported).unwrap_or(self.scheme)
    }

    /// The client's certificate.
    pub(super) fn client_certificate(&self) -> Option<Arc<ClientCertificate>> {
        self.peer.as_deref().map(certificate_of_peer).or_else(|| self.certificate.clone())
    }
}

/// Of a mesh peer's certificate, only the identity and the fingerprint are known.
pub(crate) fn certificate_of_peer(peer: &PeerIdentity) -> Arc<ClientCertificate> {
    let (uris, fingerprint) = (vec![peer.id.to_string()], identity::hex(&peer.fingerprint));
    Arc::new(ClientCertificate { uris, fingerprint, ..ClientCertificate::default() })
}

/// Builds the request attributes, for a request or for a connection without one.
pub(crate) fn with_access_request<B, T>(
    downstream: &DownstreamInfo,
    request: Option<&Request<B>>,
    claims: Option<&Claims>,
    decide: impl FnOnce(&AccessRequest<'_>) -> T,
) -> T {
    let authority = request.and_then(headers::authority);
    let http = request.map(|request| HttpRequest {
        method: request.method().as_str(),
        scheme: downstream.scheme,
        authority: authority.as_ref().map_or("", |authority| authority.as_str()),
        path_and_query: request.uri().path_and_query().map_or("/", |target| target.as_str()),
        headers: request.headers(),
    });
    decide(&AccessRequest {
        peer: downstream.peer.as_ref().map(|peer| &peer.id),
        port: downstream.port,
        http: http.as_ref(),
        claims,
        certificate: downstream.certificate.as_deref(),
        doubts: Some(&downstream.doubts),
        connection: ConnectionFacts {
            source_ip: downstream.source.map(|source| source.ip()),
            remote_ip: downstream.remote_ip,
            destination_ip: downstream.destination_ip,
            sni: downstream.sni.as_deref(),
            scheme: None,
            udp: false,
        },
    })
}
