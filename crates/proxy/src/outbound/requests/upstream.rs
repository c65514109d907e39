//! Gets the connection for an HTTP request from the pool that its target belongs to.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use http::header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE};
use http::{HeaderName, HeaderValue, request};
use mesh::model::{Protocol, SpiffeId};
use mesh::request::{Failure, RouteDecision, Target};
use mesh::transport::{Demand, PodChoice, Traffic};

use super::outgoing::OutgoingRequest;
use crate::error::UpstreamError;
use crate::http::reply;
use crate::http2::Pings;
use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::outbound::local_dial::LocalPod;
use crate::outbound::remote::dialer::RemoteServers;
use crate::outbound::targets::attempt::{Attempts, SelectedTarget};
use crate::outbound::targets::servers::{server_over, server_party};
use crate::records::access::Server;
use crate::transport::pool::connection::{Connection, UpstreamProtocol};
use crate::transport::pool::direct::Negotiation;
use crate::transport::pool::local::LocalKey;
use crate::transport::pool::origin::DialTarget;
use crate::transport::pool::peer::PeerConnection;
use crate::transport::pool::{Lease, PoolRequest};

/// A connection on which one request may be sent.
pub(crate) enum Upstream {
    /// To a sidecar in any cluster, which must be told the port.
    Sidecar {
        lease: Lease<PeerConnection>,
        port: u16,
        server: Arc<Server>,
    },
    Unmeshed(Unmeshed),
}

/// A connection to a server without a sidecar.
pub(crate) struct Unmeshed {
    pub(crate) connection: Connection,
    pub(crate) server: Arc<Server>,
    pub(crate) negotiation: Option<Negotiation>,
}

impl Engine {
    /// The rarer targets are boxed, so that the future of each request has no room for them.
    pub(crate) async fn upstream(
        &self,
        attempts: &Attempts<'_>,
        chosen: &SelectedTarget,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Upstream, UpstreamError> {
        let decision = attempts.decision;
        let target = &chosen.target;
        let unmeshed = |pod, address| {
            let make = || server_party(outgoing.view, decision, target, pod, None);
            attempts.destination.unmeshed_server(outgoing.view, (pod, address), make)
        };
        match target {
            Target::Local { endpoint, address, expected: Some(expected), .. } => {
                let key = LocalKey::of(*address, expected);
                let pod = LocalPod { name: endpoint, address: *address, key: &key };
                let limits = &decision.policy.pool;
                let pings = Some(limits.http2_keep_alive.map_or(Pings::REQUESTS, Pings::from));

                let dial = |_| self.dial_local(decision, pod, PeerConnection::request_settings(pings));
                let request = PoolRequest::local(Some(limits), pings);
                let lease = attempts.unless_outdone(chosen, self.local.get(&key, &request, dial)).await?;
                let server = server_over(outgoing.view, decision, target, &lease, || key.address.to_string());
                Ok(Upstream::Sidecar { lease, port: address.port(), server })
            }
            Target::Local { endpoint, address, expected: None, .. } => {
                let origin = Origin {
                    host: mesh::request::authority_host(outgoing.authority),
                    addresses: std::slice::from_ref(address),
                    server: &|address| unmeshed(endpoint, address),
                };
                self.unmeshed(decision, &origin, outgoing).await.map(Upstream::Unmeshed)
            }
            Target::Hostname { host, port, one_address, .. } => {
                let addresses = Box::pin(self.addresses_of(decision, host, *port, *one_address)).await?;
                let origin = Origin { host, addresses: &addresses, server: &|address| unmeshed(host, address) };
                self.unmeshed(decision, &origin, outgoing).await.map(Upstream::Unmeshed)
            }
            Target::Remote { expected, .. } => {
                let (key, _) = chosen.remote()?;
                let leasing = Box::pin(self.remote_lease(attempts, chosen, expected, outgoing));
                let lease = attempts.within_upstream_wait(attempts.unless_outdone(chosen, leasing)).await?;
                chosen.bind(&lease.endpoint);
                let name = || format!("{} in {}", key.service, key.cluster);
                let server = server_over(outgoing.view, decision, target, &lease, name);
                Ok(Upstream::Sidecar { lease, port: key.port, server })
            }
        }
    }

    /// A connection to the first address of a server that accepts one.
    pub(crate) async fn unmeshed(
        &self,
        decision: &RouteDecision,
        origin: &Origin<'_>,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Unmeshed, UpstreamError> {
        let protocol = upstream_protocol(decision, outgoing);
        let mut failed = None;
        for &address in origin.addresses {
            let target = origin.target(address, outgoing.view, decision, outgoing.ingress);
            let server = (origin.server)(address);
            outgoing.attempted.set(&server);
            match self.direct.get(outgoing.head, protocol, &target, outgoing.view).await {
                Ok((connection, negotiation)) => return Ok(Unmeshed { connection, server, negotiation }),
                Err(error) if error.failure == Failure::Connect => {
                    outgoing.attempted.set(&Arc::new(Server { is_unreached: true, ..Server::clone(&server) }));
                    failed.get_or_insert(error)
                }
                Err(error) => return Err(error),
            };
        }
        Err(failed.unwrap_or_else(|| UpstreamError::connect(format!("{} has no address", origin.host))))
    }

    /// A connection to one of the pods of a group in another cluster.
    async fn remote_lease(
        &self,
        attempts: &Attempts<'_>,
        chosen: &SelectedTarget,
        expected: &BTreeSet<SpiffeId>,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Lease<PeerConnection>, UpstreamError> {
        let decision = attempts.decision;
        let (key, group) = chosen.remote()?;
        let limits = &decision.policy.pool;
        let pings = Pings::of_remote_requests(limits);
        let traffic = if is_short_request(outgoing.head) { Traffic::ShortRequest } else { Traffic::Request };
        let demand = Demand::Remote(self.remote_dialer.gateways.demand(&key.cluster, traffic, chosen.target.pods()));

        let shunned = &attempts.shunned_pods(chosen);
        let pick = attempts.pod_picker(group);
        let pods = PodChoice { count: chosen.target.pods(), shunned, pick: Some(&pick) };
        let servers = RemoteServers { key, group, expected, pods, timeout: decision.connect_timeout };
        let dial = |order| self.remote_dialer.open(&servers, order, PeerConnection::request_settings(pings));
        let request = PoolRequest { demand, limits: Some(limits), pings, subset: decision.subset.as_deref(), pods };
        self.remote.get(key, &request, dial).await
    }
}

/// Whether a request is likely short, judging by its head.
fn is_short_request(head: &request::Parts) -> bool {
    let of = |name: HeaderName| head.headers.get(name).map(HeaderValue::as_bytes);
    mesh::request::is_short_request(&mesh::request::ShortRequestHead {
        method: head.method.as_str(),
        content_length: of(CONTENT_LENGTH),
        content_type: of(CONTENT_TYPE),
        accept: of(ACCEPT),
    })
}

/// A server without a sidecar.
pub(crate) struct Origin<'a> {
    pub(crate) host: &'a str,
    /// Tried in order.
    pub(crate) addresses: &'a [SocketAddr],
    /// What records say about the server at one of them.
    pub(crate) server: &'a (dyn Fn(SocketAddr) -> Arc<Server> + Sync),
}

impl Origin<'_> {
    /// How to connect to one of its addresses.
    pub(crate) fn target<'a>(
        &'a self,
        address: SocketAddr,
        view: &mesh::model::View,
        decision: &'a RouteDecision,
        ingress: &IngressKind,
    ) -> DialTarget<'a> {
        DialTarget {
            address,
            host: self.host,
            policy: &decision.policy,
            source: ingress.source(),
            dialled: ingress.dialled(view),
            timeout: decision.connect_timeout,
            alpn: &[],
        }
    }
}

/// The HTTP version for a server without a sidecar: from its policy, else from the declaration of its port. For a port that
/// declares nothing, TLS that starts here negotiates it. Otherwise a sidecar uses the version that its workload chose for
/// this server. The clients of a gateway negotiate with the gateway and know nothing about the server, so as in Istio it
/// gets HTTP/1.1, except for gRPC, which needs HTTP/2.
pub(crate) fn upstream_protocol(decision: &RouteDecision, outgoing: &OutgoingRequest<'_>) -> UpstreamProtocol {
    let policy = &decision.policy;
    let head = outgoing.head;
    let of_client =
        if head.version == http::Version::HTTP_2 { UpstreamProtocol::Http2 } else { UpstreamProtocol::Http1 };
    if policy.pool.use_client_protocol {
        return of_client;
    }
    let for_http =
        if policy.pool.upgrade_to_http2 == Some(true) { UpstreamProtocol::Http2 } else { UpstreamProtocol::Http1 };
    match decision.protocol {
        Protocol::Http2 | Protocol::Grpc => UpstreamProtocol::Http2,
        Protocol::Http => for_http,
        _ if matches!(policy.tls, mesh::model::ClientTls::Originate(_)) => UpstreamProtocol::Negotiated,
        _ if matches!(outgoing.ingress, IngressKind::Gateway(_)) && !reply::is_grpc(&head.headers) => for_http,
        _ => of_client,
    }
}
