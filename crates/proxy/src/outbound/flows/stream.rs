//! One stream of the workload or at a gateway: HTTP is proxied by request, everything else is relayed unchanged.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use mesh::model::View;
use mesh::request::{FlowEnd, RouteDecision};

use super::connect::{Connected, EarlyData, Established};
use crate::error::UpstreamError;
use crate::http::serve::Http1ParseError;
use crate::io::copy::{CopyReports, Side, copy_reporting};
use crate::io::detect::Rewind;
use crate::io::stream::{AbortableStream, BoxedStream};
use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::overload::{Share, Source};
use crate::policy::open_flow::UntilDenied;
use crate::records::access::{ClosedBy, Record, Reporter};

/// A connection without traffic for this long is closed (Envoy's default for TCP).
const IDLE: Duration = Duration::from_secs(3600);

/// A flow whose server was connected to, or could not be.
pub(crate) struct OpaqueFlow {
    pub(crate) established: Result<Established, UpstreamError>,
    /// What the server has sent already.
    pub(crate) of_server: Bytes,
    pub(crate) record: Record,
    pub(super) decision: RouteDecision,
    share: Share,
}

/// The server's side of a flow that is being relayed.
struct RelayedFlow<'a> {
    connected: Connected,
    of_server: Bytes,
    decision: &'a RouteDecision,
    share: &'a Share,
    /// Callback that runs when the server's first bytes have arrived.
    on_answer: &'a mut (dyn FnMut() + Send),
}

impl Engine {
    /// Records bytes that are not a request. They name no host, so the record has the destination that was dialled.
    pub(super) async fn record_malformed_stream(&self, ingress: &IngressKind, why: Http1ParseError) {
        let (mut view, host, port) = (self.view(), ingress.host(), ingress.port());
        let decision = self.decide_connection(&mut view, &host, port, ingress).await;
        let mut record = Record::begin(Reporter::Source, "http", authority_of(&host, port));
        ingress.record_decision(&mut record, &decision);
        self.set_source(&mut record, &view, ingress.peer());
        record.set_telemetry(&view, || ingress.downstream());
        record.set_downstream_address(ingress.source(), None);
        let service =
            decision.service.as_ref().and_then(|name| view.services.get(name).or(view.service_entries.get(name)));
        if let Some((service, port)) = service.and_then(|service| Some((service, service.port(decision.port)?)))
            && port.protocol.is_http()
        {
            record.error = why.port_hint(&service.name.to_string(), port.number, &port.name);
        }
        self.config.recorder.http1_parse_error(record, why);
    }

    pub(super) async fn decide_and_open_flow(
        &self,
        io: &mut Rewind<BoxedStream>,
        source: Source,
        ingress: IngressKind,
    ) -> Box<OpaqueFlow> {
        let mut view = self.view();
        let decision = self.decide_connection(&mut view, &ingress.host(), ingress.port(), &ingress).await;
        self.open_flow(view, decision, (&ingress, source), EarlyData::of(&mut || io.peek_now())).await
    }

    /// Connects to a target of the decision, which was made on `view`.
    pub(crate) async fn open_flow(
        &self,
        view: Arc<View>,
        decision: RouteDecision,
        (ingress, source): (&IngressKind, Source),
        mut early: EarlyData<'_>,
    ) -> Box<OpaqueFlow> {
        let host = ingress.host();
        let mut record = Record::begin(Reporter::Source, "tcp", authority_of(&host, ingress.port()));
        ingress.record_decision(&mut record, &decision);
        self.set_source(&mut record, &view, ingress.peer());
        record.set_telemetry(&view, || ingress.downstream());
        record.set_downstream_address(ingress.source(), ingress.remote_ip());
        let share = Share::default();
        let established =
            self.establish_within((&share, source), (&view, &decision), ingress, &mut early, &mut record).await;
        record.retriable = established.is_err() && !early.is_in_doubt;
        Box::new(OpaqueFlow { established, of_server: Bytes::new(), record, decision, share })
    }

    /// Records that a flow could not be opened.
    pub(crate) fn record_connect_failure(&self, error: &UpstreamError, mut record: Record) {
        record.set_flow_error(error);
        self.config.recorder.connection_opened(&record);
        self.config.recorder.connection_closed(record);
    }

    /// Relays bytes both ways.
    pub(crate) async fn relay_flow(&self, io: Rewind<BoxedStream>, flow: OpaqueFlow, denied: UntilDenied) {
        let OpaqueFlow { established, of_server, mut record, decision, share } = flow;
        let Established { connected, mut chosen, permit, attempts } = match established {
            Ok(established) => established,
            Err(error) => {
                io.abort();
                drop(io);
                return self.record_connect_failure(&error, record);
            }
        };
        record.attempts = attempts;

        let opened_at = Instant::now();
        chosen.iter_mut().for_each(|chosen| chosen.record_request(opened_at));
        let mut answered_at = None;
        let on_answer = &mut || {
            let now = *answered_at.insert(Instant::now());
            chosen.iter().for_each(|chosen| chosen.record_answer(now));
        };
        let relayed = RelayedFlow { connected, of_server, decision: &decision, share: &share, on_answer };
        let closed_by = self.relay(io, relayed, record, denied).await;

        if let Some(chosen) = &chosen {
            chosen.record_flow_end(FlowEnd { is_closed_by_server: closed_by == Side::B, opened_at, answered_at });
        }
        // The target counted as busy until this point.
        drop((chosen, permit));
    }

    async fn relay(
        &self,
        mut io: Rewind<BoxedStream>,
        RelayedFlow { connected, of_server, decision, share, on_answer }: RelayedFlow<'_>,
        mut record: Record,
        denied: UntilDenied,
    ) -> Side {
        let Connected { upstream, server, hold, .. } = connected;
        let mut upstream = Rewind::new(of_server, upstream);
        record.set_server(&server);
        self.config.recorder.connection_opened(&record);

        let progress = |moved| self.config.recorder.connection_progress(&mut record, moved);
        let pool = &decision.policy.pool;
        let idle = idle_timeout(decision);
        let reports = CopyReports { progress, on_answer: Some(on_answer) };
        let copy = copy_reporting(&mut io, &mut upstream, share, idle, reports, denied);
        let outcome = match pool.max_connection_duration {
            None => Some(copy.await),
            Some(most) => tokio::time::timeout(most, copy).await.ok(),
        };

        if outcome.as_ref().is_none_or(|(outcome, _)| outcome.error.is_some()) {
            upstream.abort();
            io.abort();
        }
        drop((io, upstream, hold));

        let closed_by = outcome.as_ref().map_or(Side::Us, |(outcome, _)| outcome.closed_by);
        match outcome {
            Some((outcome, denied)) => {
                record.note_copy(&outcome, share);
                if let Some(denied) = denied {
                    denied.record(&mut record);
                }
            }
            None => {
                record.closed_by = ClosedBy::Us;
                record.error = Some("the connection reached the maximum duration that its policy allows".to_owned());
            }
        }
        self.config.recorder.connection_closed(record);
        closed_by
    }
}

/// How long a flow may be quiet; a policy switches the limit off with zero.
pub(crate) fn idle_timeout(decision: &RouteDecision) -> Option<Duration> {
    Some(decision.policy.pool.tcp_idle_timeout.unwrap_or(IDLE)).filter(|idle| !idle.is_zero())
}

/// As in a URL: an IPv6 address needs brackets.
pub(crate) fn authority_of(host: &str, port: u16) -> String {
    host.parse().map_or_else(|_| format!("{host}:{port}"), |ip| SocketAddr::new(ip, port).to_string())
}
