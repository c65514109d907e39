//! What an edge gateway knows about a client's connection.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use http::HeaderValue;
use identity::PeerIdentity;
use mesh::model::{ServerHost, ServerProtocol, ServerTls, SpiffeId, View};
use mesh::request::{ClientCertificate, Doubts};
use proxy::outbound::{PolicyVerdict, RequestContext};
use proxy::policy::enforcer::DownstreamInfo;
use proxy::tls::ClientCheck;
use tokio_rustls::rustls::pki_types::CertificateDer;

/// The properties of a connection.
#[derive(Clone)]
pub(super) struct ConnectionInfo {
    /// The port, as in Gateways.
    pub(super) port: u16,
    /// The client: the peer, or the address that the peer reported with the PROXY protocol.
    pub(super) source: SocketAddr,
    /// The peer, if it reported the client.
    pub(super) load_balancer: Option<SocketAddr>,
    pub(super) destination_ip: Option<IpAddr>,
    pub(super) sni: Option<Arc<str>>,
    pub(super) scheme: &'static str,
    /// Authenticated by mesh mTLS.
    pub(super) peer: Option<Arc<PeerIdentity>>,
    /// The header value for a client certificate from outside the mesh.
    pub(super) certificate: Option<HeaderValue>,
    /// The same certificate, for policies and external authorizers.
    pub(super) certificate_parts: Option<Arc<ClientCertificate>>,
    /// The same with its issuers, to verify it again when the roots change.
    pub(super) verified: Option<Arc<VerifiedChain>>,
    /// The gateway's identity, on a connection with mesh mTLS.
    pub(super) local_identity: Option<SpiffeId>,
    /// The SNI that a mesh peer would have sent in Istio.
    pub(super) reported_sni: Option<Arc<str>>,
    /// What policies must not take for granted.
    pub(super) doubts: Doubts,
    /// The server that terminated TLS, as configured then.
    pub(super) server: Option<Arc<HandshakeServer>>,
}

/// What a connection keeps of its server. The server itself would keep old routes in memory while the connection is open.
pub(super) struct HandshakeServer {
    pub(super) protocol: ServerProtocol,
    pub(super) tls: ServerTls,
}

/// The hosts and roots of each server that asks for client certificates.
pub(super) type ClientRoots = Vec<(Vec<ServerHost>, ClientCheck)>;

/// The certificates of a client from outside the mesh.
pub(super) struct VerifiedChain {
    pub(super) chain: Vec<CertificateDer<'static>>,
    /// Taken before the handshake, so that no change during it is missed.
    pub(super) roots: Option<ClientCheck>,
}

impl ConnectionInfo {
    /// A client of which only the addresses are known.
    pub(super) fn new(port: u16, source: SocketAddr, destination_ip: Option<IpAddr>) -> Self {
        Self {
            port,
            source,
            load_balancer: None,
            destination_ip,
            sni: None,
            scheme: "http",
            peer: None,
            certificate: None,
            certificate_parts: None,
            verified: None,
            local_identity: None,
            reported_sni: None,
            doubts: Doubts::default(),
            server: None,
        }
    }

    /// The number of trusted proxies in front of the gateway. A mesh peer is none of them.
    pub(super) fn trusted_hops(&self, view: &View) -> u32 {
        view.workload
            .as_ref()
            .filter(|_| self.peer.is_none())
            .map_or(0, |workload| workload.config.inbound.trusted_hops)
    }

    /// The name or the address that the client connected to.
    pub(super) fn dialled_host(&self) -> Option<String> {
        let address = || Some(SocketAddr::new(self.destination_ip?.to_canonical(), self.port).to_string());
        self.sni.as_deref().map(str::to_owned).or_else(address)
    }

    pub(super) fn request_context(&self, remote_ip: Option<IpAddr>, policy_verdict: PolicyVerdict) -> RequestContext {
        RequestContext {
            port: self.port,
            source: self.source,
            remote_ip,
            destination_ip: self.destination_ip,
            sni: self.sni.clone(),
            scheme: self.scheme,
            connection_scheme: self.scheme,
            peer: self.peer.clone(),
            certificate: self.certificate_parts.clone(),
            policy_verdict,
            claims: None,
            udp: false,
        }
    }

    pub(super) fn facts(&self, remote_ip: Option<IpAddr>) -> DownstreamInfo {
        DownstreamInfo {
            peer: self.peer.clone(),
            certificate: self.certificate_parts.clone(),
            local_identity: self.local_identity.clone(),
            port: self.port,
            // As in Istio, `ipBlocks` match the peer and `remoteIpBlocks` the client that it reports.
            source: Some(self.load_balancer.unwrap_or(self.source)),
            remote_ip: remote_ip.or(self.load_balancer.map(|_| self.source.ip())),
            destination_ip: self.destination_ip,
            sni: self.sni.clone(),
            scheme: self.scheme,
            doubts: self.doubts.clone(),
        }
    }
}
