//! Connections to the application: CONNECT flows of peers, and plain text on the workload's own ports.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use http::{HeaderMap, HeaderValue, StatusCode};
use mesh::model::{Denial, Protocol, Reason, View};
use mesh::request::InboundDecision;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::downstream::{add_home_of_flow, add_server_names};
use super::{AdmittedPort, Caller, CallerIdentity, Engine};
use crate::error::flag;
use crate::hbone::Incoming;
use crate::http::headers::DENIAL;
use crate::http::peer_report::PeerReport;
use crate::http::serve;
use crate::http2::WAN_STREAM_WINDOW;
use crate::io::copy::copy_reporting;
use crate::io::detect::{DetectedProtocol, PROTOCOL_DETECTION_TIMEOUT, Rewind, sniff};
use crate::io::listen::AcceptedConnection;
use crate::io::stream::{AbortableStream, BoxedStream};
use crate::io::when_woken::when_woken;
use crate::overload::{Cost, Direction, Share, Source};
use crate::policy::circuit_breaker::Permit;
use crate::policy::enforcer::{DownstreamInfo, EVADES_AUTHORIZER, FlowContent, evades_authorizer};
use crate::policy::open_flow::{GRACE, UntilDenied};
use crate::records::access::{ClosedBy, Record};

/// What is known about a connection before its bytes are relayed.
pub(super) struct InboundConnection {
    pub(super) caller: Arc<Caller>,
    pub(super) admitted: AdmittedPort,
    pub(super) downstream: Box<DownstreamInfo>,
    report: PeerReport,
    pub(super) record: Record,
    pub(super) view: Arc<View>,
    pub(super) share: Share,
    /// Who the connection and its requests count for.
    pub(super) source: Source,
}

impl Engine {
    /// Describes a flow. `head` is that of a peer's CONNECT, and empty for plain text.
    pub(super) fn connection(
        &self,
        caller: Arc<Caller>,
        admitted: AdmittedPort,
        record: Record,
        view: Arc<View>,
        head: &HeaderMap,
    ) -> InboundConnection {
        let (report, source) = (PeerReport::of_flow(head), caller.share_source(head));
        let mut downstream = Box::new(caller.downstream_info(&self.ends(&view, &caller), &admitted));
        add_server_names(&mut downstream, &view, &admitted, &record.authority, &report);
        add_home_of_flow(&mut downstream, &view, &admitted, &report);
        InboundConnection { caller, admitted, downstream, report, record, view, share: Share::default(), source }
    }

    /// A CONNECT of a peer.
    pub(super) async fn serve_connect(self: Arc<Self>, incoming: Incoming, caller: Arc<Caller>) {
        let authority = incoming.request.uri().authority().cloned();
        let Some((authority, port)) = authority.and_then(|authority| Some((authority.clone(), authority.port_u16()?)))
        else {
            return incoming.refuse(StatusCode::BAD_REQUEST, Vec::new());
        };

        let view = self.config.directory.view();
        let caller = caller.of_flow(&view, incoming.request.headers());
        let (decision, admitted) = self.authorize_port(&view, &caller, port, false);
        let record = self.begin_flow(authority.to_string(), &view, &caller, (port, decision));
        let admitted = match admitted {
            Ok(admitted) => admitted,
            Err(denial) => {
                refuse_connect(incoming, denial);
                return self.record_refused(record, denial, flag::NONE);
            }
        };

        let connection = self.connection(caller, admitted, record, view, incoming.request.headers());
        let share = connection.share.clone();
        let Some(connection) = self.admit_flow(connection) else { return refuse_connect(incoming, Denial::Overloaded) };

        match connection.admitted.protocol {
            Protocol::Tcp | Protocol::TcpServerFirst => Box::pin(self.serve_opaque_connect(incoming, connection)).await,
            _ => match incoming.accept(Vec::new()) {
                Ok(io) => _ = share.unless_shed(Box::pin(self.serve_connection(Box::new(io), connection))).await,
                Err(error) => tracing::debug!(%error, "a peer disconnected before its flow was accepted"),
            },
        }
    }

    /// A CONNECT to an opaque port: everything is decided before it is accepted, so that its peer gets the reason of a rejection.
    async fn serve_opaque_connect(&self, incoming: Incoming, mut connection: InboundConnection) {
        let permit = match self.enforce_policy(&mut connection).await {
            Ok(pass) => pass,
            Err((denial, flag)) => {
                refuse_connect(incoming, denial);
                return self.record_refused(connection.record, denial, flag);
            }
        };
        match self.dial(&connection.admitted).await {
            Ok(app) => match incoming.accept(Vec::new()) {
                Ok(io) => self.relay(Box::new(io), app, connection, permit).await,
                Err(error) => tracing::debug!(%error, "a peer disconnected before its flow was accepted"),
            },
            Err(error) => {
                refuse_connect(incoming, Denial::EndpointUnreachable);
                self.record_unreachable(connection.record, &error);
            }
        }
    }

    /// A connection in plain text to one of the workload's own ports.
    pub(super) async fn serve_plain_connection(
        self: Arc<Self>,
        accepted: AcceptedConnection,
        local: Option<SocketAddr>,
        number: u16,
    ) {
        let AcceptedConnection { stream, peer: source, .. } = accepted;
        let view = self.config.directory.view();
        let caller = Caller::new(CallerIdentity::Plain, source, local.map(|address| address.ip()));
        let (decision, admitted) = self.authorize_port(&view, &caller, number, false);
        let named = local.map(|address| address.to_string()).unwrap_or_default();
        let record = self.begin_flow(named, &view, &caller, (number, decision));
        match admitted {
            Ok(admitted) => {
                let _open = self.plain_text_clients.open(source.ip(), number);
                let connection = self.connection(caller, admitted, record, view, &HeaderMap::new());
                let share = connection.share.clone();
                let Some(mut connection) = self.admit_flow(connection) else { return stream.abort() };
                let serving = async {
                    let InboundConnection { view, admitted, downstream, .. } = &mut connection;
                    match self.read_sni(Box::new(stream), view, admitted.protocol, downstream).await {
                        Ok(io) => Arc::clone(&self).serve_connection(io, connection).await,
                        Err(error) => tracing::debug!(%error, "a connection failed"),
                    }
                };
                share.unless_shed(Box::pin(serving)).await;
            }
            Err(denial) => {
                stream.abort();
                drop(stream);
                self.record_refused(record, denial, flag::NONE);
            }
        }
    }

    /// Charges a flow to its source, or records that it is refused.
    pub(super) fn admit_flow(&self, mut connection: InboundConnection) -> Option<InboundConnection> {
        let InboundConnection { share, source, record, view, caller, .. } = &mut connection;
        let Err(error) = self.config.life.shares.admit(share, source.clone(), Cost::FLOW) else {
            if self.ends(view, caller).is_remote() {
                share.set_window(Direction::ToServer, WAN_STREAM_WINDOW);
            }
            return Some(connection);
        };
        record.set_overloaded(error.to_string());
        record.retriable = true;
        self.config.recorder.connection_opened(record);
        self.config.recorder.connection_closed(connection.record);
        None
    }

    fn begin_flow(
        &self,
        authority: String,
        view: &Arc<View>,
        caller: &Caller,
        (port, decision): (u16, InboundDecision),
    ) -> Record {
        let mut record = self.begin_record("tcp", authority, view, caller);
        Self::apply_decision(&mut record, view, port, &decision);
        record
    }

    /// Serves an accepted connection by its port's protocol.
    async fn serve_connection(self: Arc<Self>, mut io: BoxedStream, connection: InboundConnection) {
        match connection.admitted.protocol {
            protocol if protocol.is_http() => self.serve_http(io, connection).await,
            Protocol::Auto => match sniff(&mut io, PROTOCOL_DETECTION_TIMEOUT).await {
                Ok(sniffed) if sniffed.protocol != DetectedProtocol::Opaque => {
                    self.serve_http(Rewind::boxed(sniffed.first, io), connection).await;
                }
                Ok(sniffed) if sniffed.first.is_empty() && !sniffed.closed => {
                    self.serve_silent_client(io, connection).await
                }
                Ok(sniffed) => self.serve_opaque(Rewind::boxed(sniffed.first, io), connection).await,
                Err(error) => tracing::debug!(%error, "a connection failed"),
            },
            _ => self.serve_opaque(io, connection).await,
        }
    }

    /// A client of an undeclared port that sends nothing: connect to the application; the first byte from either side decides.
    async fn serve_silent_client(self: Arc<Self>, mut io: BoxedStream, mut connection: InboundConnection) {
        let permit = match self.enforce_policy(&mut connection).await {
            Ok(permit) => permit,
            Err((denial, flag)) => return self.serve_silent_client_http_only(io, connection, denial, flag).await,
        };
        let mut app = match self.dial(&connection.admitted).await {
            Ok(app) => app,
            Err(error) => {
                io.abort();
                return self.record_unreachable(connection.record, &error);
            }
        };
        let (mut client_bytes, mut app_bytes) = (BytesMut::with_capacity(1024), BytesMut::with_capacity(1024));
        let idle = self.idle_timeout(&connection.caller).unwrap_or(Duration::MAX);
        let denied = self.until_opaque_denied(&connection);
        let client_spoke = tokio::select! {
            biased;
            denied = denied => {
                app.abort();
                drop((app, permit));
                let denial = denied.denial;
                (connection.record.revision, connection.record.reasons) = (denied.revision, denied.reasons);
                if matches!(denial, Denial::Policy | Denial::Unidentified) {
                    return self.serve_silent_client_http_only(io, connection, denial, flag::NONE).await;
                }
                io.abort();
                return self.record_refused(connection.record, denial, flag::NONE);
            }
            read = io.read_buf(&mut client_bytes) => read.map(|_| true),
            read = app.read_buf(&mut app_bytes) => read.map(|_| false),
            () = tokio::time::sleep(idle) => Err(std::io::ErrorKind::TimedOut.into()),
        };
        let client_bytes = client_bytes.freeze();
        match client_spoke {
            Err(error) => {
                io.abort();
                app.abort();
                tracing::debug!(%error, "a connection failed before its first byte");
            }
            Ok(true) if !client_bytes.is_empty() => {
                let mut io = Rewind::boxed(client_bytes, io);
                match sniff(&mut io, PROTOCOL_DETECTION_TIMEOUT).await {
                    Ok(sniffed) if sniffed.protocol != DetectedProtocol::Opaque => {
                        // Requests use pooled connections; this one is closed unused.
                        let _ = app.shutdown().await;
                        drop((app, permit));
                        self.serve_http(Rewind::boxed(sniffed.first, io), connection).await;
                    }
                    Ok(sniffed) => self.relay(Rewind::boxed(sniffed.first, io), app, connection, permit).await,
                    Err(error) => tracing::debug!(%error, "a connection failed"),
                }
            }
            // The application sent first, or one of the two closed: relay it as opaque.
            Ok(_) => self.relay(io, Rewind::boxed(app_bytes.freeze(), app), connection, permit).await,
        }
    }

    /// Policies reject opaque bytes, so the application is not connected to; the client may still send a request.
    async fn serve_silent_client_http_only(
        self: Arc<Self>,
        mut io: BoxedStream,
        connection: InboundConnection,
        denial: Denial,
        flag: &'static str,
    ) {
        let mut first = BytesMut::with_capacity(1024);
        let spoke = tokio::time::timeout(self.config.limits.header_timeout, io.read_buf(&mut first)).await;
        if matches!(spoke, Ok(Ok(read)) if read > 0) {
            let mut io = Rewind::boxed(first.freeze(), io);
            return match sniff(&mut io, PROTOCOL_DETECTION_TIMEOUT).await {
                Ok(sniffed) if sniffed.protocol != DetectedProtocol::Opaque => {
                    self.serve_http(Rewind::boxed(sniffed.first, io), connection).await;
                }
                _ => {
                    io.abort();
                    self.record_refused(connection.record, denial, flag);
                }
            };
        }
        io.abort();
        self.record_refused(connection.record, denial, flag);
    }

    async fn serve_http(self: Arc<Self>, io: BoxedStream, connection: InboundConnection) {
        let denied = self.until_denied(&connection, FlowContent::Requests);
        let InboundConnection { caller, admitted, view, mut record, source, report, .. } = connection;
        // Each request is authorized as the flow was: an export covers the service port, not the port of the pod.
        let (engine, number, client) = (self.clone(), admitted.requested, caller.clone());
        let handle = move |request, share| {
            engine.serve_request(request, (share, source.clone()), &client, Some((number, &report)))
        };
        let served = serve::serve(io, &self.config.limits, &self.config.life, Box::new(handle));
        // New requests are denied meanwhile.
        let denied = async {
            let denied = denied.await;
            tokio::time::sleep(GRACE).await;
            denied
        };
        tokio::select! {
            biased;
            denied = when_woken(denied) => {
                denied.record(&mut record);
                self.config.recorder.connection_opened(&record);
                self.config.recorder.connection_closed(record);
            }
            malformed = served => if let Some(why) = malformed {
                let Record { authority, service, .. } = record;
                let mut record = self.begin_record("http", authority, &view, &caller);
                record.service = service;
                if admitted.protocol.is_http() {
                    record.error = why.port_hint("this workload", admitted.port.number, &admitted.port.name);
                }
                self.config.recorder.http1_parse_error(record, why);
            },
        }
    }

    async fn serve_opaque(&self, io: BoxedStream, mut connection: InboundConnection) {
        let permit = match self.enforce_policy(&mut connection).await {
            Ok(pass) => pass,
            Err((denial, flag)) => {
                io.abort();
                drop(io);
                return self.record_refused(connection.record, denial, flag);
            }
        };
        match self.dial(&connection.admitted).await {
            Ok(app) => self.relay(io, app, connection, permit).await,
            Err(error) => {
                io.abort();
                drop(io);
                self.record_unreachable(connection.record, &error);
            }
        }
    }

    /// Applies policies and connection limits to an opaque connection; the record gets the reason of a rejection.
    pub(super) async fn enforce_policy(
        &self,
        connection: &mut InboundConnection,
    ) -> Result<Option<Permit>, (Denial, &'static str)> {
        let Some(workload) = &connection.view.workload else { return Err((Denial::Draining, flag::NONE)) };
        let downstream = &*connection.downstream;
        let peer = downstream.peer.as_ref().map(|peer| &peer.id);
        let policy = &*mesh::request::policy_for_peer(&connection.view, &workload.config.inbound, peer);
        let record = &mut connection.record;
        if connection.admitted.protocol == Protocol::Auto && evades_authorizer(policy, downstream) {
            record.reasons.push(Reason::Note { text: EVADES_AUTHORIZER.into() });
            return Err((Denial::Policy, flag::NONE));
        }
        match self.config.policy_enforcer.admit_connection(policy, downstream).await {
            Ok(admission) => {
                record.reasons.extend(admission.reasons);
                record.audit = admission.audit;
            }
            Err(refusal) => {
                record.reasons.extend(refusal.reasons);
                record.audit = refusal.audit;
                return Err((refusal.denial, refusal.flag));
            }
        }
        let pool = policy.pool_of(connection.admitted.port.number);
        let permit = pool.map(|(pool, port)| self.circuit_breaker(port).admit_connection(pool)).transpose();
        permit.map_err(|_| (Denial::Overloaded, flag::UPSTREAM_OVERFLOW))
    }

    pub(super) async fn dial(&self, admitted: &AdmittedPort) -> std::io::Result<BoxedStream> {
        let pool = self.apps.of(admitted.requested);
        match self.remote_pod.get() {
            Some(pod) => Box::pin(pod.watch_connect(admitted.app.address, pool.connect(admitted.app))).await,
            None => pool.connect(admitted.app).await,
        }
    }

    /// How long an opaque connection may be quiet. For a peer its own proxy decides, by the destination's `idleTimeout`, and
    /// pings find out when that proxy is gone.
    fn idle_timeout(&self, caller: &Caller) -> Option<Duration> {
        caller.peer.authenticated().is_none().then_some(self.config.limits.idle_timeout)
    }

    /// Resolves when the workload's policies deny the flow.
    pub(super) fn until_denied(&self, connection: &InboundConnection, content: FlowContent) -> UntilDenied {
        let flow = connection.admitted.open_flow(DownstreamInfo::clone(&connection.downstream), content);
        self.reauthorizer.until_denied(&connection.view, flow)
    }

    fn until_opaque_denied(&self, connection: &InboundConnection) -> UntilDenied {
        let is_undeclared = connection.admitted.protocol == Protocol::Auto;
        self.until_denied(connection, if is_undeclared { FlowContent::Undeclared } else { FlowContent::Opaque })
    }

    async fn relay(
        &self,
        mut io: BoxedStream,
        mut app: BoxedStream,
        connection: InboundConnection,
        permit: Option<Permit>,
    ) {
        let denied = self.until_opaque_denied(&connection);
        let idle = self.idle_timeout(&connection.caller);
        let InboundConnection { mut record, view, share, .. } = connection;
        // The connection may stay open for days.
        drop(view);
        self.config.recorder.connection_opened(&record);
        let report = |moved| self.config.recorder.connection_progress(&mut record, moved);
        let (outcome, denied) = copy_reporting(&mut *io, &mut *app, &share, idle, report.into(), denied).await;
        if outcome.error.is_some() {
            io.abort();
            app.abort();
        }
        drop((io, app, permit));
        record.note_copy(&outcome, &share);
        if let Some(denied) = denied {
            denied.record(&mut record);
        }
        self.config.recorder.connection_closed(record);
    }

    pub(super) fn record_refused(&self, mut record: Record, denial: Denial, flag: &'static str) {
        record.flags = flag;
        record.error = Some(denial.to_string());
        record.closed_by = ClosedBy::Us;
        record.retriable = denial.is_retriable();
        self.config.recorder.connection_opened(&record);
        self.config.recorder.connection_closed(record);
    }

    pub(super) fn record_unreachable(&self, mut record: Record, error: &std::io::Error) {
        record.flags = flag::UPSTREAM_CONNECTION_FAILURE;
        record.error = Some(format!("the application cannot be reached: {error}"));
        record.closed_by = ClosedBy::Us;
        record.retriable = true;
        self.config.recorder.connection_opened(&record);
        self.config.recorder.connection_closed(record);
    }
}

/// Rejects a CONNECT; the peer reads the reason from the header.
pub(super) fn refuse_connect(incoming: Incoming, denial: Denial) {
    let status = if denial.is_retriable() { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::FORBIDDEN };
    incoming.refuse(status, vec![(DENIAL, HeaderValue::from_static(denial.as_str()))]);
}
