//! What a proxy cannot know about a client, or knows differently than Istio's proxies would.

use std::sync::Arc;

use super::home::Home;
use super::unmeshed_client::UnmeshedClient;
use crate::model::{InboundPolicy, Listener, ServerTlsMode, SpiffeId, View};
use crate::request::ClientCertificate;

/// The uncertain facts of a request. Policies must allow it whichever way they are read.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Doubts {
    /// The caller itself may have written `x-forwarded-for`, `x-forwarded-proto` and `x-envoy-external-address`.
    pub forwarded_headers: bool,
    /// Istio would not know the peer's identity ([`is_anonymous_in_istio`]).
    pub peer_identity: bool,
    /// The client's certificate has the trust domain of a cluster, but is from another CA ([`imitates_member`]).
    pub certificate: bool,
    /// The values that `connection.sni` may have, in place of the connection's. If it is empty, any value is possible.
    pub server_names: Option<Arc<[String]>>,
    /// What a server in the caller's own cluster would have known. Set if the request has moved here from a cluster
    /// that has the Service too.
    pub home: Option<Arc<Home>>,
    /// The client without a sidecar for which the peer calls. Set only if the peer is an east-west gateway.
    pub unmeshed_client: Option<UnmeshedClient>,
}

/// What a peer's proxy says about itself.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Forwarder {
    /// A sidecar, whose application wrote the headers.
    #[default]
    Sidecar,
    /// A gateway that has described its client in the headers.
    HttpGateway,
    /// A gateway that relays bytes, so its client wrote the headers.
    TcpGateway,
}

/// Whether a sidecar believes what a peer's headers say about the client. Any namespace can run a gateway, so a gateway counts
/// only in the root namespace or the workload's own. As in `namespaces`, these names mean the same in all clusters.
pub fn trusts_forwarder(view: &View, peer: Option<&SpiffeId>, forwarder: Forwarder) -> bool {
    let Some((peer, workload)) = peer.zip(view.workload.as_deref()) else { return false };
    let InboundPolicy { root_namespace, trusted_proxy_namespaces, .. } = &workload.config.inbound;
    let namespace = peer.namespace().as_str();
    let is_listed = trusted_proxy_namespaces.contains(namespace);
    let owners = [root_namespace.as_deref().unwrap_or("istio-system"), workload.namespace.as_str()];
    let is_trusted = match forwarder {
        Forwarder::Sidecar => is_listed,
        Forwarder::HttpGateway => is_listed || owners.contains(&namespace),
        Forwarder::TcpGateway => false,
    };
    is_trusted && !view.is_federated(peer)
}

/// Whether Istio would not know the identity of a mesh peer at a gateway's listener. Istio uses mesh mTLS only at a port
/// with an `ISTIO_MUTUAL` server.
pub fn is_anonymous_in_istio(listener: &Listener) -> bool {
    listener.servers.iter().flat_map(|server| &server.tls).all(|tls| tls.mode != ServerTlsMode::IstioMutual)
}

/// Whether a certificate that a Gateway's own roots verified has a name in the trust domain of another cluster.
pub fn imitates_member(view: &View, certificate: &ClientCertificate) -> bool {
    let mut domains = certificate.uris.iter().filter_map(|uri| uri.strip_prefix("spiffe://")?.split('/').next());
    domains.any(|domain| view.clusters.values().any(|cluster| cluster.trust_domain.as_str() == domain))
}
