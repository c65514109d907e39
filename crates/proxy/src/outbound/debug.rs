//! The debug pages that sidecars and gateways share: the decision on a request that is not sent. Nothing is verified or
//! counted: identity and claims are taken as given.

use std::net::Ipv4Addr;
use std::sync::Arc;

use admin_api::Failure;
use admin_api::proxy::{Authorization, Explanation, RequestQuery, TokenRule};
use http::{HeaderMap, HeaderName, HeaderValue};
use mesh::model::{PathNormalization, Protocol, Reason, RouteLimits, SpiffeId, View, Workload, WorkloadPort};
use mesh::request::{
    AccessRequest, Claims, ConnectionFacts, Doubts, FORWARDED_FOR, HomeReport, InboundPeer, PortScope, RouteDecision,
    RouteOutcome, UnmeshedClient,
};

use crate::http::peer_report::{PeerReport, home_value};
use crate::outbound::{ExplainRequest, Outbound};
use crate::records::access::ClientClaim;

/// A request as the parameters of a page describe it.
#[derive(Debug, Clone)]
pub struct DebugRequest {
    /// The request to explain.
    pub request: ExplainRequest,
    /// Method, path or headers were given: it is an HTTP request whatever the port's protocol is.
    pub http: bool,
    /// It is a flow of datagrams.
    pub udp: bool,
    /// The identity of the mTLS peer; none in plain text.
    pub peer: Option<SpiffeId>,
    /// The claims of its token, as if they had been verified.
    pub claims: Option<Claims>,
    /// The number of trusted proxies in `x-forwarded-for`.
    pub hops: u32,
    /// What the proxy could not know about such a request.
    pub doubts: Doubts,
}

impl DebugRequest {
    /// Validates a query. The path is normalised as that of a request would be.
    pub fn from_query(query: &RequestQuery, paths: PathNormalization) -> Result<Self, String> {
        let port = query.port.ok_or("port is required and must be a number")?;
        let peer = query.peer.as_deref().map(str::parse::<SpiffeId>).transpose();
        let claims = query.claims.as_deref().map(serde_json::from_str).transpose();
        let request = ExplainRequest {
            host: query.host.clone(),
            port,
            method: query.method.as_deref().unwrap_or("GET").to_owned(),
            path: path(query, paths)?,
            headers: headers(query)?,
            sni: query.sni.clone(),
        };
        Ok(Self {
            request,
            udp: query.udp,
            hops: 0,
            doubts: Doubts::default(),
            http: query.method.is_some() || query.path.is_some() || query.headers.is_some(),
            peer: peer.map_err(|error| format!("peer: {error}"))?,
            claims: claims.map_err(|error| format!("claims: {error}"))?.map(|all| Claims { all }),
        })
    }

    /// The request as a sidecar would see it at this port.
    fn at_sidecar(&self, view: &View, workload: &Workload, port: Option<&WorkloadPort>) -> Self {
        let ExplainRequest { host, headers, sni, .. } = &self.request;
        let PeerReport { forwarder, home, .. } = PeerReport::of_request(headers);
        let is_trusted = mesh::request::trusts_forwarder(view, self.peer.as_ref(), forwarder);
        let names = |port| mesh::request::server_names_at_sidecar(workload, port, host, sni.as_deref());
        let server_names = self.peer.as_ref().and(port).map(names);
        let home = home.map(|home| Arc::new(home.into()));
        let unmeshed_client = self.peer.as_ref().zip(port).and_then(|(peer, port)| {
            let claim = ClientClaim::read(view, peer, headers);
            UnmeshedClient::at_port(view, peer, claim.as_ref().map(|claim| &claim.identity), port)
        });
        let doubts =
            Doubts { forwarded_headers: !is_trusted, server_names, home, unmeshed_client, ..Doubts::default() };
        Self { hops: is_trusted.into(), doubts, ..self.clone() }
    }

    /// The client's address is known only if `x-forwarded-for` has it.
    fn connection(&self) -> ConnectionFacts<'_> {
        let headers = &self.request.headers;
        let is_reported = self.hops > 0 && headers.contains_key(FORWARDED_FOR);
        let remote_ip = is_reported.then(|| mesh::request::remote_ip(headers, Ipv4Addr::UNSPECIFIED.into(), self.hops));
        ConnectionFacts { remote_ip, sni: self.request.sni.as_deref(), ..ConnectionFacts::default() }
    }

    /// `GET /`.
    fn request_line(&self) -> String {
        format!("{} {}", self.request.method, self.request.path)
    }
}

/// The route. `http` tells whether it was decided as a request or as a connection, `age` (ms) is the time since the
/// last message of the agent, if it is disconnected.
pub async fn describe_route(
    outbound: &Outbound,
    debug_request: &DebugRequest,
    decision: &RouteDecision,
    http: bool,
    age: Option<u64>,
) -> Explanation {
    let ExplainRequest { host, port, .. } = &debug_request.request;
    let distances = outbound.distances(decision).await;
    Explanation {
        host: host.clone(),
        port: *port,
        age_ms: age,
        request: http.then(|| debug_request.request_line()),
        decision: decision.into(),
        because: [reason_texts(&decision.reasons), distances, outbound.troubles(decision)].concat(),
        division: None,
        admission: None,
        home: reported_home(&outbound.0.view(), decision),
    }
}

/// Returns the value of the `x-isthmus-home` header that the proxy would send to a server in another cluster. Returns
/// `None` if the decision has no target in another cluster, or the local cluster lacks the Service.
fn reported_home(view: &View, decision: &RouteDecision) -> Option<String> {
    let RouteOutcome::Forward { tiers } = &decision.outcome else { return None };
    tiers.iter().flat_map(|tier| &tier.targets).find_map(|target| target.cluster())?;

    let value = home_value(HomeReport::of_call(view, decision, None)?);
    Some(String::from_utf8_lossy(value.as_bytes()).into_owned())
}

/// What a sidecar would decide: the transport it requires, the verdict of the policies, the limits that apply.
pub fn describe_authorization(
    view: &View,
    debug_request: &DebugRequest,
    scope: PortScope,
) -> Result<Authorization, Failure> {
    let Some(workload) = view.workload.as_deref() else {
        return Err(Failure::new("the proxy has not received its configuration yet", ""));
    };

    let (peer, port) = (debug_request.peer.as_ref(), debug_request.request.port);
    let inbound_peer = peer.map_or(InboundPeer::Plain, InboundPeer::Mutual);
    let mut transport = match debug_request.udp {
        true => mesh::request::authorize_inbound_udp(view, inbound_peer, port, scope),
        false => mesh::request::authorize_inbound(view, inbound_peer, port, scope),
    };
    let own_port = transport.outcome.as_ref().map_or(port, |port| port.number);
    let opaque =
        |port: &WorkloadPort| matches!(port.protocol, Protocol::Tcp | Protocol::TcpServerFirst | Protocol::Udp);

    let debug_request = &debug_request.at_sidecar(view, workload, transport.outcome.as_ref().ok());
    if let Some(client) = &debug_request.doubts.unmeshed_client {
        transport.outcome = client.check(view, &mut transport.reasons).and(transport.outcome);
    }

    let scheme = mesh::request::client_scheme(&debug_request.request.headers, "http", debug_request.hops);
    let http = (!transport.outcome.as_ref().is_ok_and(opaque)).then_some(scheme);
    let answer = describe_policy(view, workload, debug_request, own_port, http, None);

    // That no policy forbids the transport adds nothing to the policies' reasons on the request.
    let of_transport = transport.reasons.iter().filter(|reason| **reason != Reason::AllowedByDefault).cloned();
    let mut because = reason_texts(&of_transport.collect::<Vec<_>>());
    if transport.outcome.is_ok() {
        because.extend(answer.because);
    }
    Ok(Authorization { because, transport: Some((&transport).into()), ..answer })
}

/// The verdict of a workload's policies on a port, once the connection is open: tokens, authorization, limits. Without
/// a scheme it is a connection.
pub fn describe_policy(
    view: &View,
    workload: &Workload,
    debug_request: &DebugRequest,
    port: u16,
    scheme: Option<&'static str>,
    route: Option<&RouteLimits>,
) -> Authorization {
    let http = scheme.map(|scheme| debug_request.request.http(scheme));
    let request = AccessRequest {
        peer: debug_request.peer.as_ref(),
        port,
        http: http.as_ref(),
        claims: debug_request.claims.as_ref(),
        connection: debug_request.connection(),
        certificate: None,
        doubts: Some(&debug_request.doubts),
    };
    let inbound = &*mesh::request::policy_for_peer(view, &workload.config.inbound, request.peer);
    let access = mesh::request::authorize(inbound, &request);

    // The last reason of a denial is the verdict, which stays last.
    let mut because = reason_texts(&access.reasons);
    let verdict = because.pop();
    because.extend(mesh::request::denying_conditions(inbound, &request).into_iter().chain(verdict));

    let counted = mesh::request::applicable_rate_limits(&inbound.rate_limits, &request);
    let counted = mesh::request::with_route_limits(&counted, route, &request);
    let counted = counted.iter().map(|applied| format!("{}: {}", applied.limit.origin, applied.limit));
    let tokens = inbound.tokens.iter();
    let tokens = tokens.map(|rule| TokenRule { rule: rule.origin.to_string(), issuer: rule.issuer.clone() });
    Authorization {
        workload: format!("{}/{}", workload.namespace, workload.name),
        revision: view.revision,
        because,
        authorization: (&access).into(),
        tokens: tokens.collect(),
        counted: counted.collect(),
        transport: None,
    }
}

fn reason_texts(reasons: &[Reason]) -> Vec<String> {
    reasons.iter().map(ToString::to_string).collect()
}

fn path(query: &RequestQuery, paths: PathNormalization) -> Result<String, String> {
    let path = match query.path.as_deref() {
        Some(path) if path.starts_with('/') || path == "*" => path.to_owned(),
        Some(path) => format!("/{path}"),
        None => "/".to_owned(),
    };
    let settled =
        mesh::request::normalize_target(&path, paths).ok_or_else(|| format!("{path:?} cannot be normalised"))?;
    Ok(settled.into_owned())
}

/// One `name: value` a line.
fn headers(query: &RequestQuery) -> Result<HeaderMap, String> {
    let mut headers = HeaderMap::new();
    for line in query.headers.as_deref().unwrap_or_default().lines().filter(|line| !line.trim().is_empty()) {
        let (name, value) =
            line.split_once(':').ok_or_else(|| format!("invalid header {line:?}: expected `name: value`"))?;
        let name: HeaderName = name.trim().parse().map_err(|_| format!("invalid header name {name:?}"))?;
        let value: HeaderValue = value.trim().parse().map_err(|_| format!("invalid header value {value:?}"))?;
        headers.append(name, value);
    }
    Ok(headers)
}
