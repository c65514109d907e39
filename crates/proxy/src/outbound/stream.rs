//! One captured stream of the workload: HTTP is proxied by request, everything else is relayed unchanged.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use mesh::model::{Protocol, Reason};
use mesh::request::{RouteDecision, RouteOutcome};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite};
use tokio::net::TcpStream;

use super::connect::{Connected, Established};
use super::context::{IngressKind, OriginalDestination, RequestContext};
use super::{Engine, Outbound};
use crate::access::{self, ClosedBy, Record, Reporter};
use crate::body;
use crate::copy::{CopyOutcome, abort_tcp, copy_reporting};
use crate::detect::{DetectedProtocol, PROTOCOL_DETECTION_TIMEOUT, Rewind, sniff};
use crate::error::{UpstreamError, flag};
use crate::hbone::H2Io;
use crate::serve::{self, Http1ParseError};
use crate::sni::{self, SniResult};

/// A connection without traffic for this long is closed (Envoy's default for TCP).
const IDLE: Duration = Duration::from_secs(3600);

/// A stream that can be reset instead of ended cleanly, so that a reset on one side becomes one on the other.
pub trait AbortableStream: AsyncRead + AsyncWrite + Unpin + Send + 'static {
    /// Makes a later drop reset the stream.
    fn abort(&self);
}

impl AbortableStream for TcpStream {
    fn abort(&self) {
        abort_tcp(self);
    }
}

impl<T: AbortableStream> AbortableStream for Rewind<T> {
    fn abort(&self) {
        self.get_ref().abort();
    }
}

/// Dropping an HTTP/2 stream before its end always resets it.
impl AbortableStream for H2Io {
    fn abort(&self) {}
}

impl Outbound {
    /// Proxies one stream to its original destination, by the port's declared protocol.
    pub async fn stream<T: AbortableStream>(&self, mut io: T, original_dst: OriginalDestination) {
        let original_dst = Arc::new(original_dst);
        let ingress = IngressKind::Captured(original_dst.clone());
        let decision = self.0.decide_connection(&original_dst.host, original_dst.port, &ingress).await;
        let in_mesh = !matches!(decision.outcome, RouteOutcome::Passthrough);
        let by_host = is_unknown_address(&decision, &original_dst) && self.0.has_http(original_dst.port);
        let ingress = if by_host || original_dst.transparent {
            IngressKind::CapturedByHost(original_dst.clone())
        } else {
            ingress
        };
        match decision.protocol {
            protocol if protocol.is_http() && original_dst.transparent => {
                Box::pin(self.declared_http(io, ingress, decision, original_dst)).await;
            }
            protocol if protocol.is_http() => Box::pin(self.http(io, ingress)).await,
            Protocol::Auto if in_mesh || by_host => match sniff(&mut io, PROTOCOL_DETECTION_TIMEOUT).await {
                Ok(sniffed)
                    if sniffed.protocol != DetectedProtocol::Opaque
                        && !is_connect_request(&original_dst, &sniffed.first) =>
                {
                    Box::pin(self.http(Rewind::new(sniffed.first, io), ingress)).await;
                }
                Ok(sniffed) if sniffed.first.is_empty() && !sniffed.closed => {
                    Box::pin(self.wait_for_first_byte(io, ingress, decision, original_dst)).await;
                }
                Ok(sniffed) => Box::pin(self.relay_by_sni(sniffed.first, io, decision, original_dst)).await,
                Err(error) => tracing::debug!(%error, "a captured connection failed"),
            },
            _ => Box::pin(self.relay_by_sni(Bytes::new(), io, decision, original_dst)).await,
        }
    }

    /// Proxies a port that is declared as HTTP; a CONNECT on it is for a proxy of the application's own choice.
    async fn declared_http<T: AbortableStream>(
        &self,
        mut io: T,
        ingress: IngressKind,
        decision: RouteDecision,
        original_dst: Arc<OriginalDestination>,
    ) {
        match sniff(&mut io, self.0.limits.header_timeout).await {
            Ok(sniffed) if is_connect_request(&original_dst, &sniffed.first) => {
                Box::pin(self.relay_by_sni(sniffed.first, io, decision, original_dst)).await;
            }
            Ok(sniffed) => Box::pin(self.http(Rewind::new(sniffed.first, io), ingress)).await,
            Err(error) => tracing::debug!(%error, "a captured connection failed"),
        }
    }

    /// For a port without a declared protocol: connects to the destination, and the first byte from either side decides.
    async fn wait_for_first_byte<T: AbortableStream>(
        &self,
        mut io: T,
        ingress: IngressKind,
        decision: RouteDecision,
        original_dst: Arc<OriginalDestination>,
    ) {
        let captured = IngressKind::Captured(original_dst.clone());
        let record = self.0.begin_flow(&decision, &captured);
        let mut established = match self.0.establish(&decision, &captured.host(), &captured).await {
            Ok(established) => established,
            Err(error) => return self.0.record_connect_failure(io, &error, record),
        };
        let (mut of_client, mut of_server) = (BytesMut::with_capacity(1024), BytesMut::with_capacity(1024));
        let client_spoke = async {
            tokio::select! {
                read = io.read_buf(&mut of_client) => read.map(|_| true),
                read = established.connected.upstream.read_buf(&mut of_server) => read.map(|_| false),
            }
        };
        let client_spoke = tokio::time::timeout(idle_timeout(&decision).unwrap_or(Duration::MAX), client_spoke).await;
        let (of_client, of_server) = (of_client.freeze(), of_server.freeze());
        match client_spoke.unwrap_or_else(|elapsed| Err(elapsed.into())) {
            Err(error) => {
                established.connected.upstream.abort();
                io.abort();
                tracing::debug!(%error, "a captured connection failed before its first byte");
            }
            Ok(true) if !of_client.is_empty() => {
                let mut io = Rewind::new(of_client, io);
                match sniff(&mut io, PROTOCOL_DETECTION_TIMEOUT).await {
                    Ok(sniffed)
                        if sniffed.protocol != DetectedProtocol::Opaque
                            && !is_connect_request(&original_dst, &sniffed.first) =>
                    {
                        // Requests use pooled connections; the one that was opened here is not needed.
                        drop(established);
                        Box::pin(self.http(Rewind::new(sniffed.first, io), ingress)).await;
                    }
                    Ok(sniffed) if self.0.needs_sni(&decision, &original_dst) => {
                        drop(established);
                        Box::pin(self.relay_by_sni(sniffed.first, io, decision, original_dst)).await;
                    }
                    Ok(sniffed) => {
                        let io = Rewind::new(sniffed.first, io);
                        self.0.relay_established(io, established, Bytes::new(), (record, &decision)).await;
                    }
                    Err(error) => tracing::debug!(%error, "a captured connection failed"),
                }
            }
            // The server spoke first, or one of the two ended: relay unchanged.
            Ok(_) => self.0.relay_established(io, established, of_server, (record, &decision)).await,
        }
    }

    /// Relays a captured stream that is not HTTP. If rules match the SNI, the ClientHello is read first.
    async fn relay_by_sni<T: AbortableStream>(
        &self,
        first: Bytes,
        io: T,
        decision: RouteDecision,
        original_dst: Arc<OriginalDestination>,
    ) {
        let ingress = IngressKind::Captured(original_dst.clone());
        let mut io = Rewind::new(first, io);
        if !self.0.needs_sni(&decision, &original_dst) {
            return Box::pin(self.0.relay_opaque(io, &decision, &ingress)).await;
        }
        let (hello, first) = match sni::read(&mut io, PROTOCOL_DETECTION_TIMEOUT).await {
            Ok(read) => read,
            Err(error) => return tracing::debug!(%error, "a captured connection failed"),
        };
        let io = Rewind::new(first, io);
        let SniResult::ServerName(name) = hello else {
            return Box::pin(self.0.relay_opaque(io, &decision, &ingress)).await;
        };
        // For an unknown address the SNI names the server.
        let unknown = decision.reasons.contains(&Reason::NotInMesh);
        let host = if unknown { name.clone() } else { original_dst.host.clone() };
        let ingress = IngressKind::CapturedWithSni(original_dst.clone(), name.into());
        let named = self.0.decide_connection(&host, original_dst.port, &ingress).await;
        Box::pin(self.0.relay_opaque(io, &named, &ingress)).await;
    }

    /// Relays one opaque stream that arrived at a gateway, by its SNI if it has one.
    pub async fn gateway_stream<T: AbortableStream>(&self, io: T, context: RequestContext) {
        let ingress = IngressKind::Gateway(Arc::new(context));
        let decision = self.0.decide_connection(&ingress.host(), ingress.port(), &ingress).await;
        Box::pin(self.0.relay_opaque(io, &decision, &ingress)).await;
    }

    /// Records a malformed request of the workload, after the error response.
    pub fn record_malformed_request(&self, source: Option<SocketAddr>, why: Http1ParseError) {
        let mut record = Record::begin(Reporter::Source, "http", String::new());
        record.source = self.0.source(&self.0.view(), &IngressKind::ExplicitHost(source));
        record.set_downstream_address(source, None);
        self.0.config.recorder.http1_parse_error(record, why);
    }

    /// Relays one connection of an unmeshed client as opaque bytes, whatever the protocol of its port, under the identity of
    /// this gateway (`<cluster>/<name>`). It goes to its original destination and nowhere else: no byte of it is inspected.
    pub async fn unmeshed_stream<T: AbortableStream>(&self, io: T, original_dst: OriginalDestination, gateway: &str) {
        let ingress = IngressKind::Captured(Arc::new(original_dst));
        let decision = self.0.decide_connection(&ingress.host(), ingress.port(), &ingress).await;
        Box::pin(self.0.relay_opaque_from(io, &decision, &ingress, Some(access::unmeshed(gateway)))).await;
    }

    async fn http<T: AbortableStream>(&self, io: T, ingress: IngressKind) {
        let (outbound, source) = (self.clone(), ingress.source());
        let served = serve::serve(io, &self.0.limits, &self.0.config.life, move |request| {
            outbound.proxy_request(request.map(body::incoming), ingress.clone())
        });
        if let Some(why) = served.await {
            self.record_malformed_request(source, why);
        }
    }
}

impl Engine {
    /// Whether a ClientHello may decide where a flow goes: the host has TLS rules, or the destination is an unknown address
    /// while there are hosts that only names tell apart.
    fn needs_sni(&self, decision: &RouteDecision, original_dst: &OriginalDestination) -> bool {
        let view = self.view();
        let service = decision.service.as_ref();
        let service = service.and_then(|name| view.services.get(name).or_else(|| view.service_entries.get(name)));
        let by_rule = service.is_some_and(|service| {
            let routes = service.config.routes.iter().chain(service.config.clusterset_routes.iter().flatten());
            routes.into_iter().any(|routes| !routes.tls.is_empty())
        });
        by_rule || (is_unknown_address(decision, original_dst) && !view.service_entries.is_empty())
    }

    /// Whether a known service or ServiceEntry may use HTTP on this port. Elsewhere an unknown address may belong to a server
    /// that speaks first, and bytes are relayed unchanged.
    fn has_http(&self, port: u16) -> bool {
        let view = self.view();
        let may_speak = |protocol: Protocol| protocol.is_http() || protocol == Protocol::Auto;
        let mut known = view.services.values().chain(view.service_entries.values());
        known.any(|service| service.port(port).is_some_and(|port| may_speak(port.protocol)))
    }

    /// Relays bytes both ways. Another target is tried only before the first byte was delivered.
    async fn relay_opaque<T: AbortableStream>(&self, io: T, decision: &RouteDecision, ingress: &IngressKind) {
        self.relay_opaque_from(io, decision, ingress, None).await;
    }

    /// The same; `client` names a client without a sidecar in records.
    async fn relay_opaque_from<T: AbortableStream>(
        &self,
        io: T,
        decision: &RouteDecision,
        ingress: &IngressKind,
        client: Option<Arc<str>>,
    ) {
        let mut record = self.begin_flow(decision, ingress);
        record.unmeshed_client = client;
        match self.establish(decision, &ingress.host(), ingress).await {
            Ok(established) => self.relay_established(io, established, Bytes::new(), (record, decision)).await,
            Err(error) => self.record_connect_failure(io, &error, record),
        }
    }

    fn begin_flow(&self, decision: &RouteDecision, ingress: &IngressKind) -> Record {
        let mut record = Record::begin(Reporter::Source, "tcp", authority_of(&ingress.host(), ingress.port()));
        ingress.record_decision(&mut record, decision);
        record.source = self.source(&self.view(), ingress);
        record.set_downstream_address(ingress.source(), ingress.remote_ip());
        record
    }

    /// Records that no connection could be opened for a stream, and resets it.
    fn record_connect_failure<T: AbortableStream>(&self, io: T, error: &UpstreamError, mut record: Record) {
        record.flags = if error.flag == flag::NONE { flag::NO_HEALTHY_UPSTREAM } else { error.flag };
        record.error = Some(error.message.clone());
        record.closed_by = ClosedBy::Us;
        record.retriable = true;
        io.abort();
        drop(io);
        self.config.recorder.connection_opened(&record);
        self.config.recorder.connection_closed(record);
    }

    /// Relays a stream; `first` is what the server has sent already.
    async fn relay_established<T: AbortableStream>(
        &self,
        io: T,
        established: Established,
        first: Bytes,
        (mut record, decision): (Record, &RouteDecision),
    ) {
        let Established { connected, chosen, permit, attempts } = established;
        record.attempts = attempts;
        self.relay(io, (connected, first), record, decision).await;
        // Until here the target counted as busy.
        drop((chosen, permit));
    }

    async fn relay<T: AbortableStream>(
        &self,
        mut io: T,
        (connected, first): (Connected, Bytes),
        mut record: Record,
        decision: &RouteDecision,
    ) {
        let Connected { upstream, server, hold } = connected;
        let mut upstream = Rewind::new(first, upstream);
        record.set_server(&server);
        self.config.recorder.connection_opened(&record);
        let report = |moved| self.config.recorder.connection_progress(&mut record, moved);
        let pool = &decision.policy.pool;
        let idle = idle_timeout(decision);
        let copy = copy_reporting(&mut io, &mut upstream, idle, report);
        let outcome = match pool.max_connection_duration {
            None => Some(copy.await),
            Some(most) => tokio::time::timeout(most, copy).await.ok(),
        };
        if outcome.as_ref().is_none_or(|outcome| outcome.error.is_some()) {
            upstream.get_ref().abort();
            io.abort();
        }
        drop((io, upstream, hold));
        match &outcome {
            Some(outcome) => note_copy(&mut record, outcome),
            None => {
                record.closed_by = ClosedBy::Us;
                record.error = Some("the connection was open for as long as its policy allows".to_owned());
            }
        }
        self.config.recorder.connection_closed(record);
    }
}

/// How long a flow may be quiet; a policy switches the limit off with zero.
fn idle_timeout(decision: &RouteDecision) -> Option<Duration> {
    Some(decision.policy.pool.tcp_idle_timeout.unwrap_or(IDLE)).filter(|idle| !idle.is_zero())
}

/// Whether a client that does not know this proxy sends CONNECT to another one, which must receive it.
fn is_connect_request(original_dst: &OriginalDestination, first: &[u8]) -> bool {
    original_dst.transparent && first.trim_ascii_start().starts_with(b"CONNECT ")
}

/// Whether the original destination is an unknown address.
fn is_unknown_address(decision: &RouteDecision, original_dst: &OriginalDestination) -> bool {
    original_dst.host.parse::<std::net::IpAddr>().is_ok() && decision.reasons.contains(&Reason::NotInMesh)
}

/// As in a URL: an IPv6 address needs brackets.
pub(super) fn authority_of(host: &str, port: u16) -> String {
    host.parse().map_or_else(|_| format!("{host}:{port}"), |ip| SocketAddr::new(ip, port).to_string())
}

/// Adds the outcome of a copy between client (first) and server (second) to a record.
pub(crate) fn note_copy(record: &mut Record, outcome: &CopyOutcome) {
    record.bytes_received = outcome.a_to_b;
    record.bytes_sent = outcome.b_to_a;
    record.closed_by = ClosedBy::of_copy(outcome.closed_by);
    if let Some(error) = &outcome.error {
        record.error = Some(error.to_string());
        record.flags = match record.closed_by {
            ClosedBy::Downstream => flag::DOWNSTREAM_CONNECTION_TERMINATION,
            ClosedBy::Upstream => flag::UPSTREAM_CONNECTION_TERMINATION,
            ClosedBy::Us => flag::UPSTREAM_REQUEST_TIMEOUT,
        };
    }
}
