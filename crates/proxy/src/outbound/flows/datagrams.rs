//! One UDP flow of the workload or of a gateway's client: relayed to a sidecar as CONNECT-UDP, through a local gateway if it is in another cluster,
//! or unchanged to a server without a sidecar.
//!
//! A sender gets no error and may keep its socket for ever. So a flow ends when its destination changes or fails, and the
//! next datagram is routed again.

mod route;

use std::sync::Arc;
use std::time::Duration;

use mesh::model::Reason;
use mesh::request::{RouteDecision, RouteOutcome};
use mesh::timers::AVOIDED_FOR_UDP;

use super::connect::{Connected, EarlyData, Established, RemoteDatagrams};
use super::stream::authority_of;
use crate::error::UpstreamError;
use crate::io::copy::CopyProgress;
use crate::io::when_woken::when_woken;
use crate::outbound::Engine;
use crate::outbound::context::IngressKind;
use crate::outbound::requests::upstream::Origin;
use crate::overload::{Cost, SHED, Share};
use crate::policy::open_flow::UntilDenied;
use crate::records::access::{ClosedBy, Record, Reporter};
use crate::udp::flow::{self, DatagramCounters, FlowEnd, LocalEndpoint};
use route::FlowRoute;

/// How long datagrams to a rejected destination are dropped before the next attempt, so that a flood of them causes no flood
/// of attempts.
pub const REFUSED_FOR: Duration = Duration::from_secs(1);

impl Engine {
    pub(super) async fn relay_datagrams(&self, local: LocalEndpoint, ingress: IngressKind, denied: UntilDenied) {
        let host = ingress.host();
        let mut view = self.view();
        let route = FlowRoute::new(self, &view, &ingress);
        let decision = route.decide(&mut view).await;
        let mut record = Record::begin(Reporter::Source, "udp", authority_of(&host, ingress.port()));
        ingress.record_decision(&mut record, &decision);
        self.set_source(&mut record, &view, ingress.peer());
        record.set_telemetry(&view, || ingress.downstream());
        record.set_downstream_address(ingress.source(), None);
        let (share, early) = (Share::default(), &mut EarlyData::default());
        let source = ingress.share_source();
        let established =
            self.establish_within((&share, source), (&view, &decision), &ingress, early, &mut record).await;
        drop(view);
        match established {
            Ok(Established { connected, chosen, permit, attempts }) => {
                record.attempts = attempts;
                let changed = Box::pin(async {
                    tokio::select! {
                        () = route.until_changed(decision, chosen.as_ref().map(|it| &it.target)) => "its destination changed",
                        _ = denied => "a policy now denies it",
                    }
                });
                let is_refused = Box::pin(self.exchange_datagrams(local, connected, record, changed, &share)).await;
                if let Some(chosen) = chosen.filter(|_| is_refused) {
                    chosen.record_refusal(AVOIDED_FOR_UDP);
                }
                drop(permit);
            }
            Err(error) => {
                record.retriable = true;
                self.record_connect_failure(&error, record);
                tokio::time::sleep(REFUSED_FOR).await;
            }
        }
    }

    /// Relays datagrams until the flow ends or must be routed again. Returns whether the server ended it.
    async fn exchange_datagrams(
        &self,
        mut local: LocalEndpoint,
        connected: Connected,
        mut record: Record,
        route_changed: impl Future<Output = &'static str>,
        share: &Share,
    ) -> bool {
        let Connected { mut upstream, mut datagrams, server, hold, .. } = connected;
        record.set_server(&server);
        self.config.recorder.connection_opened(&record);
        let counts = DatagramCounters::default();
        let report = |counts: &DatagramCounters| {
            let moved = CopyProgress { a_to_b: counts.sent_bytes(), b_to_a: counts.received_bytes() };
            self.config.recorder.connection_progress(&mut record, moved);
        };
        let relay = async {
            let Some(RemoteDatagrams { channel, pod_unready, path_down }) = datagrams.as_deref_mut() else {
                return Ok(flow::relay(&mut local, &mut upstream, flow::IDLE, &counts, report).await);
            };
            let relay = async {
                match channel {
                    Some(channel) => {
                        flow::relay_protected(&mut local, (&mut upstream, channel), flow::IDLE, &counts, report).await
                    }
                    None => flow::relay(&mut local, &mut upstream, flow::IDLE, &counts, report).await,
                }
            };
            tokio::select! {
                biased;
                () = when_woken(pod_unready.cancelled()) => Err("its pod is no longer a ready endpoint"),
                () = when_woken(path_down.cancelled()) => Err("its path between the gateways went down"),
                end = relay => Ok(end),
            }
        };
        let end = tokio::select! {
            biased;
            why = when_woken(route_changed) => Err(why),
            () = share.shed() => Ok(FlowEnd::Idle),
            end = relay => end,
        };
        // From here on the workload's next datagram begins a new flow.
        drop(local);
        let is_refused = matches!(end, Ok(FlowEnd::Stream(None)));
        let (closed_by, error) = match end {
            Ok(FlowEnd::Local(error)) => (ClosedBy::Downstream, error),
            Ok(FlowEnd::Stream(error)) => (ClosedBy::Upstream, error),
            Ok(FlowEnd::Idle) => (ClosedBy::Us, None),
            Err(why) => {
                record.reasons.push(Reason::Note { text: format!("the flow is routed again, because {why}") });
                flow::close(&mut upstream).await;
                (ClosedBy::Us, None)
            }
        };
        drop((upstream, hold));
        record.bytes_received = counts.sent_bytes();
        record.bytes_sent = counts.received_bytes();
        record.closed_by = closed_by;
        record.error = error.map(|error| error.to_string());
        if share.is_shed() {
            record.set_overloaded(SHED.to_owned());
        }
        self.config.recorder.count_datagrams(&record, &counts);
        self.config.recorder.connection_closed(record);
        is_refused
    }

    /// Connects to a server without a sidecar. UDP does not tell whether anything listens there.
    pub(crate) async fn connect_udp_origin(
        &self,
        decision: &RouteDecision,
        origin: Origin<'_>,
    ) -> Result<Connected, UpstreamError> {
        let Origin { host, addresses, server } = origin;
        let address = addresses.first().ok_or_else(|| UpstreamError::connect(format!("{host} has no address")))?;
        let socket = self
            .config
            .dialer
            .connect_udp(*address)
            .await
            .map_err(|error| UpstreamError::connect(format!("{address}: {error}")))?;
        let (local, remote) = tokio::io::duplex(64 * 1024);
        // A flow that is passed through has no other server, and its peer may depend on its source port.
        let has_alternatives = decision.outcome != RouteOutcome::Passthrough;
        let relaying = tokio::spawn(async move {
            let (mut socket, counts) = (LocalEndpoint::Socket(socket), DatagramCounters::default());
            tokio::select! {
                _ = flow::relay(&mut socket, remote, flow::IDLE, &counts, |_| {}) => {}
                () = counts.until_refused(), if has_alternatives => {}
            }
        });
        let hold = tokio_util::task::AbortOnDropHandle::new(relaying);
        tracing::debug!(revision = decision.revision, %address, "datagrams go to a server without a sidecar");
        let server = Arc::unwrap_or_clone(server(*address));
        Ok(Connected { upstream: Box::new(local), datagrams: None, server, cost: Cost::FLOW, hold: Box::new(hold) })
    }
}
