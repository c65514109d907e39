//! What is recorded of a request or connection.

use std::borrow::Cow;
use std::cell::RefCell;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use http::Method;
use http::header::{HeaderName, USER_AGENT};
use mesh::model::{Reason, ServiceName};
use mesh::request::{RouteDecision, RouteOutcome};
use serde::{Serialize, Serializer};

use super::move_count::MoveCount;
use super::party::Party;
use super::record_telemetry::RecordTelemetry;
use crate::error::flag;
use crate::io::copy::{CopyOutcome, Side};
use crate::overload::{SHED, Share};
use crate::records::trace::context::TraceId;
use crate::records::trace::open_span::OpenSpan;

/// Which end of the mesh hop reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reporter {
    /// The client's proxy.
    Source,
    /// The server's proxy.
    Destination,
}

impl Reporter {
    /// The value of Istio's `reporter` label.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Source => "source",
            Self::Destination => "destination",
        }
    }
}

/// Who ended a request or connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClosedBy {
    /// The server, or a proxy on the server's side.
    Upstream,
    /// The client, or a proxy on the client's side.
    Downstream,
    /// This proxy.
    Us,
}

impl ClosedBy {
    /// For a copy whose first stream is the client's.
    pub fn of_copy(side: Side) -> Self {
        match side {
            Side::A => Self::Downstream,
            Side::B => Self::Upstream,
            Side::Us => Self::Us,
        }
    }
}

/// The path between clusters.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct GatewayPath {
    /// The east-west gateway in the client's cluster.
    pub source_gateway: String,
    /// The east-west gateway in the server's cluster.
    pub gateway: String,
    /// The connection between the two gateways, such as `gateway-1/west/gateway-2#quic-1`.
    pub path: String,
    /// How often the connection [moved to other gateways](../concepts/gateway-rollouts.md). The fields above name its first.
    #[serde(skip_serializing_if = "MoveCount::is_zero")]
    pub moves: MoveCount,
}

/// How records mark an unmeshed end that a gateway (`<cluster>/<name>`) serves.
pub fn unmeshed(gateway: &str) -> Arc<str> {
    format!("unmeshed (gateway {gateway})").into()
}

/// The server of a request or connection.
#[derive(Debug, Clone, Default)]
pub(crate) struct Server {
    pub(crate) party: Party,
    pub(crate) upstream: Arc<str>,
    pub(crate) via: Option<Arc<GatewayPath>>,
    pub(crate) mutual_tls: bool,
    /// Set where a gateway serves on behalf of the server.
    pub(crate) unmeshed: Option<Arc<str>>,
    /// No connection to it could be made.
    pub(crate) is_unreached: bool,
}

impl Server {
    /// A server without a sidecar.
    pub(crate) fn at(address: SocketAddr, party: Party) -> Arc<Self> {
        Arc::new(Self { party, upstream: address.to_string().into(), ..Self::default() })
    }
}

/// A time since the Unix epoch, written as RFC 3339 in UTC.
#[derive(Debug, Clone, Copy)]
pub struct Timestamp(Duration);

impl Timestamp {
    pub(crate) fn since_epoch(self) -> Duration {
        self.0
    }

    pub(crate) fn ascii(self) -> [u8; 24] {
        mesh::request::rfc3339_ascii(self.0)
    }
}

impl Serialize for Timestamp {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&mesh::request::rfc3339(self.0))
    }
}

/// Everything that is recorded of one request or connection.
#[derive(Debug, Clone, Serialize)]
pub struct Record {
    /// Start time of the request or connection, in RFC 3339 format and UTC.
    pub time: Timestamp,
    /// The proxy that wrote the line.
    pub reporter: Reporter,
    /// `http`, `grpc` or `tcp`, as in Istio's `request_protocol`, or `udp` for UDP flows.
    pub protocol: &'static str,
    /// HTTP method.
    #[serde(skip_serializing_if = "Option::is_none", serialize_with = "as_text")]
    pub method: Option<Method>,
    /// The `host` or `:authority` of the request. For a connection, the destination that the client asked for.
    pub authority: String,
    /// Request path. The query string is omitted because it may contain secrets.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub path: String,
    /// HTTP status code; 0 for connections and for requests that got no response.
    pub status: u16,
    /// gRPC status code.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grpc_status: Option<String>,
    /// The [response flags](#response-flags).
    pub flags: &'static str,
    /// What produced the response and why, as in Envoy, such as `via_upstream` or `route_not_found`.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub response_code_details: Cow<'static, str>,
    /// `ip:port` of the client. This is the peer's address, or the address that trusted proxies report, with port 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub downstream_remote_address: Option<SocketAddr>,
    /// The `x-forwarded-for` request header.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub x_forwarded_for: String,
    /// The `user-agent` request header.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub user_agent: String,
    /// Milliseconds from the first byte to the last.
    pub duration_ms: u64,
    /// Bytes sent to the client.
    pub bytes_sent: u64,
    /// Bytes received from the client.
    pub bytes_received: u64,
    /// The `x-request-id` header, which is the same at every proxy that handles the request.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub request_id: String,
    /// The id of the request's trace, if [tracing](../observability/tracing.md) is on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trace_id: Option<TraceId>,
    /// `true` if the proxy reports a span of the request.
    #[serde(rename = "trace_sampled", skip_serializing_if = "Option::is_none", serialize_with = "as_flag")]
    pub span: Option<Arc<OpenSpan>>,
    /// The client's workload, as far as it is known. For a client outside the mesh, an ingress gateway names itself.
    pub source: Party,
    /// The server's workload. It has the same fields as `source`.
    pub destination: Party,
    /// The service, such as `default/reviews`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service: Option<ServiceName>,
    /// The rule that matched, such as `VirtualService default/reviews spec.http[0]`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub route: String,
    /// Istio's cluster name for the destination, such as `outbound|9080|v1|reviews.default.svc.cluster.local`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub upstream_cluster: String,
    /// The endpoint that the proxy connected to.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub upstream: Arc<str>,
    /// The east-west gateways, if the server is in another cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gateways: Option<Arc<GatewayPath>>,
    /// `unmeshed (gateway east/gateway-1)` if the client has no sidecar and that gateway serves it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "client")]
    pub unmeshed_client: Option<Arc<str>>,
    /// `unmeshed (gateway west/gateway-1)` if the server has no sidecar. The connection from that gateway to it is plain
    /// text.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "server")]
    pub unmeshed_server: Option<Arc<str>>,
    /// Number of attempts to reach an endpoint, including retries.
    pub attempts: u32,
    /// Whether client and server authenticated with mutual TLS. It is `false` for a client with a `claimed_identity`, whose
    /// connection to its gateway is plain text.
    pub mutual_tls: bool,
    /// Revision of the proxy's configuration.
    pub revision: u64,
    /// The [reasons](#reasons) for the decision, in order.
    pub reasons: Vec<Reason>,
    /// `true` if an AuthorizationPolicy with action `AUDIT` matched.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub audit: bool,
    /// The side that closed the request or connection.
    pub closed_by: ClosedBy,
    /// The response is missing or incomplete because the client did not deliver the request's body.
    #[serde(skip)]
    pub has_failed_upload: bool,
    /// Whether a client can safely retry a failed request.
    pub retriable: bool,
    /// The error message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// The ingress or egress gateway that reports, if `source` is its client in the mesh.
    #[serde(skip)]
    pub(crate) gateway: Option<Party>,
    /// HTTP version of the request; `None` for connections.
    #[serde(skip)]
    pub(super) http_version: Option<http::Version>,
    #[serde(skip)]
    pub(super) started: Instant,
    /// The bytes sent and received that the metrics have counted already, while the connection ran.
    #[serde(skip)]
    pub(super) counted: [u64; 2],
    /// Set if the workload has access log or metric settings.
    #[serde(skip)]
    pub(crate) telemetry: Option<Box<RecordTelemetry>>,
    /// The bytes received and sent that the live counts include already.
    #[serde(skip)]
    pub(crate) tallied: [u64; 2],
    /// No connection to `destination` could be made.
    #[serde(skip)]
    pub(crate) is_server_unreached: bool,
    /// A policy at an east-west gateway denied the call before it reached a server.
    #[serde(skip)]
    pub(crate) is_denied_by_gateway: bool,
    /// The servers of the attempts that failed and were repeated.
    #[serde(skip)]
    pub(crate) retried: Vec<Arc<Server>>,
}

fn as_text<S: Serializer>(method: &Option<Method>, serializer: S) -> Result<S::Ok, S::Error> {
    method.as_ref().map(Method::as_str).serialize(serializer)
}

fn as_flag<S: Serializer>(span: &Option<Arc<OpenSpan>>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bool(span.is_some())
}

/// How many finished records a thread keeps.
const SPARE_MAX: usize = 64;

thread_local! {
    #[expect(clippy::vec_box, reason = "the boxes are what is used again")]
    static SPARE: RefCell<Vec<Box<Record>>> = const { RefCell::new(Vec::new()) };
}

fn emptied(text: &mut String) -> String {
    text.clear();
    std::mem::take(text)
}

impl Record {
    /// Adds the outcome of a copy between client (first) and server (second).
    pub(crate) fn note_copy(&mut self, outcome: &CopyOutcome, share: &Share) {
        self.bytes_received = outcome.a_to_b;
        self.bytes_sent = outcome.b_to_a;
        self.closed_by = ClosedBy::of_copy(outcome.closed_by);
        if share.is_shed() && outcome.error.is_some() {
            self.set_overloaded(SHED.to_owned());
        } else if let Some(error) = &outcome.error {
            self.error = Some(error.to_string());
            self.flags = match self.closed_by {
                ClosedBy::Downstream => flag::DOWNSTREAM_CONNECTION_TERMINATION,
                ClosedBy::Upstream => flag::UPSTREAM_CONNECTION_TERMINATION,
                ClosedBy::Us => flag::UPSTREAM_REQUEST_TIMEOUT,
            };
        }
    }

    /// Begins the record of a request, in the memory of a finished one if this thread has any.
    pub(crate) fn begin_request(reporter: Reporter, authority: &str) -> Box<Self> {
        let Some(mut spare) = SPARE.with_borrow_mut(Vec::pop) else {
            return Box::new(Self::begin(reporter, "http", authority.to_owned()));
        };
        spare.reasons.clear();
        *spare = Self {
            path: emptied(&mut spare.path),
            x_forwarded_for: emptied(&mut spare.x_forwarded_for),
            user_agent: emptied(&mut spare.user_agent),
            request_id: emptied(&mut spare.request_id),
            route: emptied(&mut spare.route),
            upstream_cluster: emptied(&mut spare.upstream_cluster),
            reasons: std::mem::take(&mut spare.reasons),
            ..Self::begin(reporter, "http", emptied(&mut spare.authority) + authority)
        };
        spare
    }

    /// Leaves the memory of a finished record to [`Record::begin_request`].
    pub(super) fn recycle(self: Box<Self>) {
        // A runtime drops its tasks while its thread ends.
        let _ended = SPARE.try_with(|spare| {
            let mut spare = spare.borrow_mut();
            if spare.len() < SPARE_MAX {
                spare.push(self);
            }
        });
    }

    /// Begins a record.
    pub fn begin(reporter: Reporter, protocol: &'static str, authority: String) -> Self {
        Self {
            time: Timestamp(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default()),
            reporter,
            protocol,
            method: None,
            authority,
            path: String::new(),
            status: 0,
            grpc_status: None,
            flags: "-",
            response_code_details: Cow::Borrowed(""),
            downstream_remote_address: None,
            x_forwarded_for: String::new(),
            user_agent: String::new(),
            duration_ms: 0,
            bytes_sent: 0,
            bytes_received: 0,
            request_id: String::new(),
            trace_id: None,
            span: None,
            source: Party::default(),
            destination: Party::default(),
            service: None,
            route: String::new(),
            upstream_cluster: String::new(),
            upstream: Arc::default(),
            gateways: None,
            unmeshed_client: None,
            unmeshed_server: None,
            attempts: 0,
            mutual_tls: false,
            revision: 0,
            reasons: Vec::new(),
            audit: false,
            closed_by: ClosedBy::Upstream,
            has_failed_upload: false,
            retriable: false,
            error: None,
            gateway: None,
            http_version: None,
            started: Instant::now(),
            counted: [0; 2],
            telemetry: None,
            tallied: [0; 2],
            is_server_unreached: false,
            is_denied_by_gateway: false,
            retried: Vec::new(),
        }
    }

    /// The source in metrics and live traffic. A gateway names itself, as in Istio: its client reports the hop before.
    pub(crate) fn reported_source(&self) -> &Party {
        self.gateway.as_ref().unwrap_or(&self.source)
    }

    /// Copies the decision's fields.
    pub fn set_decision(&mut self, decision: &RouteDecision) {
        self.revision = decision.revision;
        self.reasons.clone_from(&decision.reasons);
        self.service = decision.service.clone();
        self.route.clear();
        if let Some(rule) = &decision.rule {
            let _infallible = rule.origin.write_to(&mut self.route);
        }
        self.upstream_cluster.clear();
        write_upstream_cluster(decision, &mut self.upstream_cluster);
        if let Some(span) = &self.span {
            span.set_port(decision.port);
        }
    }

    /// Copies fields of the request's head.
    pub fn set_request<B>(&mut self, request: &http::Request<B>) {
        self.http_version = Some(request.version());
        self.method = Some(request.method().clone());
        // The client controls the path, so limit its length in the log.
        cut(request.uri().path(), 1024).clone_into(&mut self.path);
        let content_type = request.headers().get(http::header::CONTENT_TYPE);
        if content_type.is_some_and(|value| value.as_bytes().starts_with(b"application/grpc")) {
            self.protocol = "grpc";
        }
        self.set_forwarded_for(request);
        copy_header(request, &USER_AGENT, &mut self.user_agent);
    }

    /// Copies `x-forwarded-for`; again after a gateway has added its client.
    pub fn set_forwarded_for<B>(&mut self, request: &http::Request<B>) {
        copy_header(request, &FORWARDED_FOR, &mut self.x_forwarded_for);
    }

    /// Sets the client's address: `remote` if trusted hops report another one, else `source`.
    pub fn set_downstream_address(&mut self, source: Option<SocketAddr>, remote: Option<IpAddr>) {
        let dialled = source.map(|source| SocketAddr::new(source.ip().to_canonical(), source.port()));
        let other = remote.filter(|remote| dialled.is_none_or(|dialled| dialled.ip() != *remote));
        // The port of a reported client is unknown.
        self.downstream_remote_address = other.map(|remote| SocketAddr::new(remote, 0)).or(dialled);
    }

    /// Whether `source` is a pod without a sidecar that a gateway has named.
    pub(crate) fn has_claimed_source(&self) -> bool {
        !self.source.claimed_identity.is_empty()
    }

    /// Copies what is known about the server.
    pub(crate) fn set_server(&mut self, server: &Server) {
        self.destination.clone_from(&server.party);
        self.upstream.clone_from(&server.upstream);
        self.gateways.clone_from(&server.via);
        self.unmeshed_server.clone_from(&server.unmeshed);
        self.mutual_tls = server.mutual_tls && !self.has_claimed_source();
        self.is_server_unreached = server.is_unreached;
    }

    /// The proxy rejects the client's request for this reason.
    pub(crate) fn set_protocol_error(&mut self, status: u16, reason: &'static str) {
        self.status = status;
        self.set_response_flag(flag::DOWNSTREAM_PROTOCOL_ERROR);
        self.response_code_details = Cow::Borrowed(reason);
        self.closed_by = ClosedBy::Us;
    }

    /// A connection or UDP flow could not be opened. As in Istio, a denial by policy has no flag, and a destination outside
    /// the registry (BlackHoleCluster) has UH.
    pub(crate) fn set_flow_error(&mut self, error: &crate::error::UpstreamError) {
        self.flags = error.flag;
        self.is_denied_by_gateway = error.is_denied_by_gateway();
        match error.denial {
            Some(denial) if error.flag == flag::NONE => self.response_code_details = denial.as_str().into(),
            None if error.flag == flag::NONE => self.flags = flag::NO_HEALTHY_UPSTREAM,
            _ => {}
        }
        self.error = Some(error.message.clone());
        self.closed_by = ClosedBy::Us;
    }

    /// Sets the response flag, and keeps that of an injected delay.
    pub fn set_response_flag(&mut self, flag: &'static str) {
        self.flags =
            if self.flags.split(',').any(|one| one == flag::DELAY_INJECTED) { flag::with_delay(flag) } else { flag };
    }

    /// The bytes sent and received since the last call.
    pub(crate) fn take_uncounted_bytes(&mut self) -> [u64; 2] {
        let total = [self.bytes_sent, self.bytes_received];
        let counted = std::mem::replace(&mut self.counted, total);
        [total[0].saturating_sub(counted[0]), total[1].saturating_sub(counted[1])]
    }

    /// The HTTP version as Envoy writes it; `None` for connections.
    pub(crate) fn http_protocol(&self) -> Option<&'static str> {
        self.http_version.map(|version| match version {
            http::Version::HTTP_10 => "HTTP/1.0",
            http::Version::HTTP_2 => "HTTP/2",
            _ => "HTTP/1.1",
        })
    }

    /// How long after its start something happened.
    pub(crate) fn offset_of(&self, moment: Instant) -> Duration {
        moment.saturating_duration_since(self.started)
    }

    /// How long it has taken so far.
    pub fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }
}

/// Istio's cluster name for connections to undeclared ports of the workload.
pub(crate) const INBOUND_PASSTHROUGH: &str = "InboundPassthroughCluster";

/// Istio's name for the cluster of a record without a service, if it has one.
pub(crate) fn unrouted_cluster(record: &Record) -> Option<&'static str> {
    ["PassthroughCluster", "BlackHoleCluster", INBOUND_PASSTHROUGH]
        .into_iter()
        .find(|name| *name == record.upstream_cluster)
}

static FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");

/// A request header, cut because the client controls it.
fn copy_header<B>(request: &http::Request<B>, name: &HeaderName, text: &mut String) {
    let bytes = request.headers().get(name).map(http::HeaderValue::as_bytes).unwrap_or_default();
    // Only the strict conversion checks whole words at a time.
    let value = str::from_utf8(bytes).map_or_else(|_| String::from_utf8_lossy(bytes), Cow::Borrowed);
    cut(&value, 512).clone_into(text);
}

/// The first so many characters.
pub(crate) fn cut(text: &str, most: usize) -> &str {
    if text.len() <= most { text } else { text.char_indices().nth(most).map_or(text, |(end, _)| &text[..end]) }
}

/// Istio's name for the cluster that a decision selects.
fn write_upstream_cluster(decision: &RouteDecision, text: &mut String) {
    match (&decision.outcome, &decision.service) {
        (RouteOutcome::Passthrough, _) | (RouteOutcome::Forward { .. }, None) => text.push_str("PassthroughCluster"),
        (RouteOutcome::Refuse, _) if decision.reasons.contains(&Reason::NotInMesh) => text.push_str("BlackHoleCluster"),
        (RouteOutcome::Forward { .. }, Some(service)) => {
            let subset = decision.subset.as_deref().unwrap_or_default();
            text.extend(["outbound|", itoa::Buffer::new().format(decision.port), "|", subset, "|"]);
            text.extend(host_parts(service));
        }
        _ => {}
    }
}

/// The host name of a service in metrics and logs.
pub(crate) fn host_of(service: &ServiceName) -> String {
    host_parts(service).concat()
}

fn host_parts(service: &ServiceName) -> [&str; 4] {
    if service.is_service_entry() {
        [service.name(), "", "", ""]
    } else {
        [service.name(), ".", service.namespace().as_str(), ".svc.cluster.local"]
    }
}
