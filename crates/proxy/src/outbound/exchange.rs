//! One exchange with one target: a request is sent, the head of a response comes back.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use http::header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE};
use http::uri::{Authority, Scheme};
use http::{HeaderMap, HeaderName, HeaderValue, Request, Response, StatusCode, request};
use mesh::model::{Denial, Labels, Protocol, ServiceName, SpiffeId, View};
use mesh::request::{Failure, RouteDecision, Target, propagation_time};

use super::attempt::{Attempts, SelectedTarget};
use super::context::IngressKind;
use super::refusing_pods::AVOIDED_FOR_TCP;
use super::{Engine, TargetKey};
use crate::error::UpstreamError;
use crate::http::body::{Body, Replay, UploadWatch};
use crate::http::head_size;
use crate::http::headers;
use crate::http::reply;
use crate::http::timing::TimingRequest;
use crate::records::access::{self, AttemptedServer, GatewayPath, INTRODUCTION, Party, Server, WorkloadMetadata};
use crate::records::trace::OpenSpan;
use crate::transport::http2::Pings;
use crate::transport::pool::dial::{self, LocalKey, RemoteKey};
use crate::transport::pool::http::{ConnectionParts, HttpConnection};
use crate::transport::pool::origin::DialTarget;
use crate::transport::pool::plain::{ConnectionLease, UpstreamProtocol};
use crate::transport::pool::preconnect::PoolRequest;
use crate::transport::pool::{Lease, Policy};

/// Which attempt at a request this is, the first being 1.
const ATTEMPT_COUNT: HeaderName = HeaderName::from_static("x-envoy-attempt-count");

/// The head of a response, and everything that must outlive its body.
pub(super) struct Exchange {
    pub(super) response: Response<Body>,
    pub(super) server: Arc<Server>,
    pub(super) lease: ConnectionLease,
}

/// The label of a server without a sidecar, for access records.
pub(super) fn unmeshed_server_label(target: &Target, via: Option<&GatewayPath>) -> Option<Arc<str>> {
    let Target::Remote { cluster, unmeshed: true, .. } = target else { return None };
    let gateway = via.map(|via| via.gateway.as_str()).unwrap_or_default();
    Some(access::unmeshed(&format!("{cluster}/{gateway}")))
}

/// One request that may be sent more than once.
pub(super) struct OutgoingRequest<'a> {
    /// What it was decided on.
    pub(super) view: &'a Arc<View>,
    pub(super) head: &'a request::Parts,
    pub(super) authority: &'a Authority,
    pub(super) body: &'a Replay,
    pub(super) upload: &'a UploadWatch,
    pub(super) idempotent: bool,
    /// How it entered.
    pub(super) ingress: &'a IngressKind,
    /// The number of the attempt.
    pub(super) attempt: AtomicU32,
    pub(super) attempted: &'a AttemptedServer,
    /// Its span, if it is sampled.
    pub(super) span: Option<&'a OpenSpan>,
}

impl OutgoingRequest<'_> {
    fn request(&self, port: Option<u16>) -> Result<Request<Body>, UpstreamError> {
        let body =
            self.body.attempt().ok_or_else(|| UpstreamError::connect("the request body cannot be sent again"))?;
        let mut request = Request::from_parts(self.head.clone(), body);
        let attempt = match self.attempt.load(Ordering::Relaxed) {
            ..=1 => HeaderValue::from_static("1"),
            later => later.into(),
        };
        request.headers_mut().insert(ATTEMPT_COUNT, attempt);
        match self.ingress {
            // Operators' header rules must not set the client's identity either.
            IngressKind::Gateway(_) => {}
            _ => drop(request.headers_mut().remove(headers::XFCC)),
        }
        if let Some(port) = port {
            request.headers_mut().insert(headers::PORT, HeaderValue::from(port));
            if let Some(client) = self.ingress.outside_client() {
                request.headers_mut().insert(headers::CLIENT, client);
            }
        }
        Ok(request)
    }
}

/// Whether the server's sidecar said that its application is gone, or that it takes no more requests for this port.
pub(super) fn is_pod_ending(error: &UpstreamError) -> bool {
    error.denial.map_or(error.failure == Failure::Refused, |denial| {
        matches!(denial, Denial::EndpointUnreachable | Denial::NotExported | Denial::UnknownPort | Denial::Draining)
    })
}

impl Engine {
    /// Sends a request to one target and waits for the head of the response.
    pub(super) async fn exchange(
        &self,
        attempts: &Attempts<'_>,
        SelectedTarget { target, key, .. }: &SelectedTarget,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Exchange, UpstreamError> {
        let decision = attempts.decision;
        let unmeshed = |pod, address| {
            let make = || server_party(outgoing.view, decision, target, pod, None);
            attempts.destination.unmeshed_server(outgoing.view, (pod, address), make)
        };
        // The rarer ones are boxed, so that the future of each request has no room for them.
        let (endpoint, address, expected) = match target {
            Target::Local { endpoint, address, expected: Some(expected), .. } => (endpoint, address, expected),
            Target::Local { endpoint, address, expected: None, .. } => {
                let origin = Origin {
                    host: mesh::request::authority_host(outgoing.authority),
                    addresses: std::slice::from_ref(address),
                    server: &|address| unmeshed(endpoint, address),
                };
                return self.exchange_with_origin(decision, origin, outgoing).await;
            }
            Target::Hostname { host, port, one_address, .. } => {
                let exchange = async {
                    let addresses = self.addresses_of(decision, host, *port, *one_address).await?;
                    self.exchange_with_origin(
                        decision,
                        Origin { host, addresses: &addresses, server: &|address| unmeshed(host, address) },
                        outgoing,
                    )
                    .await
                };
                return Box::pin(exchange).await;
            }
            Target::Remote { expected, pods, .. } => {
                let TargetKey::Remote(key) = key else { return Err(UpstreamError::connect("no service")) };
                return Box::pin(self.exchange_with_remote(attempts, (target, key), (expected, *pods), outgoing)).await;
            }
        };
        let key = LocalKey::of(*address, expected);
        let policy = Policy::SHARED.within(&decision.policy.pool);
        let lease = self.local.get_with_policy(&key, policy, || self.dial_local(decision, &key, endpoint)).await?;
        let server = server_over(outgoing.view, decision, target, &lease, || key.address.to_string());
        self.exchange_with_sidecar(attempts, lease, address.port(), outgoing, server).await
    }

    async fn exchange_with_remote(
        &self,
        attempts: &Attempts<'_>,
        (target, key): (&Target, &RemoteKey),
        servers: (&BTreeSet<SpiffeId>, u32),
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Exchange, UpstreamError> {
        let decision = attempts.decision;
        let leasing = Box::pin(self.remote_lease(decision, key, servers, outgoing));
        let lease = attempts.within_upstream_wait(leasing).await?;
        let server =
            server_over(outgoing.view, decision, target, &lease, || format!("{} in {}", key.service, key.cluster));
        let pod = lease.endpoint.clone();
        let exchange = self.exchange_with_sidecar(attempts, lease, key.port, outgoing, server).await;
        if exchange.as_ref().is_err_and(is_pod_ending) {
            // The other gateway picks a pod only for a new connection, so a retry on a pooled one would fail alike.
            self.remote.evict(|known| known == key, |connection| connection.endpoint == pod);
            // Having no connections, the pod would be that gateway's first choice for the next one.
            self.refusing_pods.add(TargetKey::Remote(RemoteKey { pod: None, ..key.clone() }), pod, AVOIDED_FOR_TCP);
        }
        exchange
    }

    /// A connection to one of the `healthy` servers of a group in another cluster.
    async fn remote_lease(
        &self,
        decision: &RouteDecision,
        key: &RemoteKey,
        (expected, healthy): (&BTreeSet<SpiffeId>, u32),
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Lease<HttpConnection>, UpstreamError> {
        let pool = &decision.policy.pool;
        let of_tcp = || pool.keep_alive.as_ref().and_then(Pings::for_tcp_keep_alive);
        let (timeout, pings) = (decision.connect_timeout, pool.http2_keep_alive.map(Pings::from).or_else(of_tcp));
        let dial = |mut avoided_pods: Vec<String>| {
            avoided_pods.extend(self.refusing_pods.of(&TargetKey::Remote(key.clone())));
            let (remotes, key, expected) = (self.remote_dialer.clone(), key.clone(), expected.clone());
            async move { remotes.open_http(&key, &expected, &avoided_pods, timeout, pings).await }
        };
        let (policy, short_request) = match self.remote_dialer.gateways.is_near(&key.cluster) {
            true => (Policy::NEAR.within(pool), true),
            false => (Policy::REMOTE.within(pool), is_short_request(outgoing.head)),
        };
        let pool_request =
            PoolRequest { policy, short_request, pods: healthy as usize, ended: &self.config.life.ended };
        self.remote.get_preconnected(key, &pool_request, dial).await
    }

    /// One exchange on a connection to a sidecar.
    async fn exchange_with_sidecar(
        &self,
        attempts: &Attempts<'_>,
        lease: Lease<HttpConnection>,
        port: u16,
        outgoing: &OutgoingRequest<'_>,
        server: Arc<Server>,
    ) -> Result<Exchange, UpstreamError> {
        outgoing.attempted.set(&server);
        let upstream = &server.upstream;
        let mut introduces = false;
        let (sent, timing) = {
            let mut request = outgoing.request(Some(port))?;
            headers::to_http2(&mut request, Scheme::HTTP, outgoing.authority);
            crate::http::target::write_headers(&mut request);
            if !lease.is_introduced() {
                introduces = Self::introduce(outgoing.view, request.headers_mut());
            }
            let timing = outgoing.span.map(|span| (span, TimingRequest::add(request.headers_mut())));
            (lease.send(request, upstream), timing)
        };
        let mut response = tokio::select! {
            biased;
            response = sent => response?,
            error = path_down(attempts, &lease, outgoing) => return Err(error),
        };
        // HTTP/2 answers with 431 by itself, before the sidecar has seen the request.
        if introduces && response.status() != StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE {
            lease.set_introduced();
        }
        if let Some((span, timing)) = timing
            && let Some((waited, at_server)) = timing.take_answer(response.headers_mut())
        {
            span.server_timed(waited, at_server);
        }
        // A rejection that is not retriable is the response: its text is from the server's sidecar.
        let refusal = UpstreamError::from_response(response.status(), response.headers(), upstream);
        // An ingress or egress gateway answers with 403 for a port that no Gateway gives it.
        let is_stale = |denial| {
            response.status() != StatusCode::FORBIDDEN && propagation_time(denial, lease.via.is_some()).is_some()
        };
        if let Some(error) =
            refusal.filter(|error| error.denial.is_some_and(|denial| denial.is_retriable() || is_stale(denial)))
        {
            return Err(error);
        }
        Ok(Exchange { response, server, lease: ConnectionLease::Http2(lease) })
    }

    /// Adds the workload's introduction, in place of any that a header rule has set. Returns whether there is one.
    fn introduce(view: &View, headers: &mut HeaderMap) -> bool {
        headers.remove(INTRODUCTION);
        Self::introduction(view).map(|value| headers.insert(INTRODUCTION, value)).is_some()
    }

    /// One exchange with a server that has no sidecar, at the first of its addresses that accepts a connection.
    pub(super) async fn exchange_with_origin(
        &self,
        decision: &RouteDecision,
        origin: Origin<'_>,
        outgoing: &OutgoingRequest<'_>,
    ) -> Result<Exchange, UpstreamError> {
        let host = origin.host;
        let protocol = upstream_protocol(decision, outgoing);
        let view = outgoing.view;
        let mut failed = None;
        for &address in origin.addresses {
            let target = DialTarget {
                address,
                host,
                policy: &decision.policy,
                source: outgoing.ingress.source(),
                dialled: outgoing.ingress.dialled(view),
                timeout: decision.connect_timeout,
                alpn: &[],
            };
            let request = outgoing.request(None).map(|mut request| {
                if is_outside(decision) {
                    request.headers_mut().remove(headers::XFCC);
                }
                request
            })?;
            let server = (origin.server)(address);
            outgoing.attempted.set(&server);
            match self.direct.send(request, outgoing.authority, protocol, &target, view).await {
                Ok((response, _)) if !head_size::may_enter(response.headers()) => {
                    return Err(UpstreamError::response_head_too_large(address));
                }
                Ok((response, lease)) => return Ok(Exchange { response, server, lease }),
                // Nothing was sent, so the next address may be tried.
                Err(error) if error.failure == Failure::Connect => {
                    outgoing.attempted.set(&Arc::new(Server { is_unreached: true, ..Server::clone(&server) }));
                    failed.get_or_insert(error)
                }
                Err(error) => return Err(error),
            };
        }
        Err(failed.unwrap_or_else(|| UpstreamError::connect(format!("{host} has no address"))))
    }

    async fn dial_local(
        &self,
        decision: &RouteDecision,
        key: &LocalKey,
        endpoint: &str,
    ) -> Result<HttpConnection, UpstreamError> {
        let (pool, credentials) = (&decision.policy.pool, &self.config.credentials);
        let (io, peer) =
            dial::local(self.config.dialer, credentials, key, decision.connect_timeout, pool.keep_alive.as_ref())
                .await?;
        let pings = Some(pool.http2_keep_alive.map_or(Pings::REQUESTS, Pings::from));
        let is_removed = self.is_endpoint_removed(decision, key);
        let parts = ConnectionParts {
            peer: Some(peer),
            endpoint: endpoint.to_owned(),
            pings,
            is_removed,
            round_trip: io.round_trip(),
            ..ConnectionParts::from(io)
        };
        HttpConnection::handshake(parts, &self.config.credentials).await
    }
}

/// What is known about the server at the other end of a connection to a sidecar.
fn server_over(
    view: &Arc<View>,
    decision: &RouteDecision,
    target: &Target,
    connection: &HttpConnection,
    upstream: impl FnOnce() -> String,
) -> Arc<Server> {
    connection.server.get(view, &decision.service, || {
        let identity = connection.peer.as_ref().map(|peer| &peer.id);
        Arc::new(Server {
            party: server_party(view, decision, target, &connection.endpoint, identity),
            upstream: upstream().into(),
            via: connection.via.clone().map(Arc::new),
            mutual_tls: identity.is_some(),
            unmeshed: unmeshed_server_label(target, connection.via.as_ref()),
            is_unreached: false,
        })
    })
}

/// What is known about a server to which no connection could be made.
pub(super) fn unreached_server(view: &View, decision: &RouteDecision, target: &Target) -> Server {
    let (pod, upstream) = match target {
        Target::Local { endpoint, address, .. } => (endpoint.as_str(), address.to_string()),
        Target::Hostname { host, port, .. } => (host.as_str(), format!("{host}:{port}")),
        Target::Remote { pod, .. } => (pod.as_deref().unwrap_or_default(), String::new()),
    };
    let mut workload = (*server_party(view, decision, target, pod, None)).clone();
    if let Some(cluster) = target.cluster() {
        workload.cluster = cluster.to_string();
    }
    Server { party: workload.into(), upstream: upstream.into(), is_unreached: true, ..Server::default() }
}

/// The server, by the labels of a target and an authenticated identity.
pub(super) fn server_party(
    view: &View,
    decision: &RouteDecision,
    target: &Target,
    pod: &str,
    identity: Option<&SpiffeId>,
) -> Party {
    let service = decision.service.as_ref().and_then(|name| view.services.get(name));
    let labels = match target {
        Target::Local { endpoint, .. } => service
            .and_then(|service| service.endpoints.iter().find(|known| known.name == *endpoint))
            .map(|known| &known.labels),
        Target::Hostname { .. } => None,
        Target::Remote { group, .. } => Some(&group.labels),
    };
    let WorkloadMetadata { namespace, identity, cluster, .. } = match identity {
        Some(identity) => WorkloadMetadata::of_peer(view, identity),
        None => WorkloadMetadata {
            namespace: decision.service.as_ref().map(|service| service.namespace().to_string()).unwrap_or_default(),
            ..WorkloadMetadata::local(None, view.cluster(), None)
        },
    };
    WorkloadMetadata { namespace, identity, cluster, ..WorkloadMetadata::of_pod(pod, labels.unwrap_or(&Labels::new())) }
        .into()
}

/// Resolves when the path below a connection goes down, or its peer is silent, while its request can be repeated elsewhere.
async fn path_down(
    attempts: &Attempts<'_>,
    connection: &HttpConnection,
    outgoing: &OutgoingRequest<'_>,
) -> UpstreamError {
    if outgoing.idempotent {
        connection.lost().await;
        let error = UpstreamError::path_down(connection.via.as_ref().map_or(&connection.endpoint, |via| &via.path));
        // A stall may be a short pause of the server, which must not fail the request.
        if outgoing.body.is_replayable() && (!connection.has_stalled() || attempts.would_retry(&error)) {
            return error;
        }
    }
    std::future::pending().await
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

/// Whether the server is a host outside the mesh, which must learn nothing about the workloads inside.
fn is_outside(decision: &RouteDecision) -> bool {
    decision.service.as_ref().is_none_or(ServiceName::is_service_entry)
}

/// A server without a sidecar.
pub(super) struct Origin<'a> {
    pub(super) host: &'a str,
    /// Tried in order.
    pub(super) addresses: &'a [SocketAddr],
    /// What records say about the server at one of them.
    pub(super) server: &'a (dyn Fn(SocketAddr) -> Arc<Server> + Sync),
}

/// The HTTP version for a server without a sidecar: from its policy, else from the declaration of its port. For a port that
/// declares nothing, TLS that starts here negotiates it. Otherwise a sidecar uses the version that its workload chose for
/// this server. The clients of a gateway negotiate with the gateway and know nothing about the server, so as in Istio it
/// gets HTTP/1.1, except for gRPC, which needs HTTP/2.
pub(super) fn upstream_protocol(decision: &RouteDecision, outgoing: &OutgoingRequest<'_>) -> UpstreamProtocol {
    let (policy, head) = (&decision.policy, outgoing.head);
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
