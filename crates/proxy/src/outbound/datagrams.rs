//! One UDP flow of the workload: routed once, then relayed to a sidecar as CONNECT-UDP, through a local gateway if it is in
//! another cluster, or unchanged to a server without a sidecar.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use mesh::request::RouteDecision;
use tokio::sync::mpsc;

use super::connect::{Connected, EarlyData, Established};
use super::context::{IngressKind, OriginalDestination};
use super::exchange::Origin;
use super::stream::authority_of;
use super::{Engine, Outbound};
use crate::error::UpstreamError;
use crate::io::copy::CopyProgress;
use crate::io::stream::BoxFuture;
use crate::records::access::{ClosedBy, Record, Reporter, Server};
use crate::udp::flow::{self, DatagramCounters, Deliver, FlowEnd, LocalEndpoint};

/// How long datagrams to a rejected destination are dropped before the next attempt, so that a flood of them causes no flood
/// of attempts.
const REFUSED_FOR: Duration = Duration::from_secs(1);

impl Outbound {
    /// Relays the datagrams of one flow until `from` closes, the server ends it, or none is relayed for [`flow::IDLE`]. When
    /// it returns, `from` is closed: a later datagram begins another flow.
    pub fn datagrams(
        &self,
        from: mpsc::Receiver<Bytes>,
        to: Deliver,
        original_dst: OriginalDestination,
    ) -> BoxFuture<'_, ()> {
        Box::pin(self.relay_datagrams(from, to, original_dst))
    }

    async fn relay_datagrams(&self, from: mpsc::Receiver<Bytes>, to: Deliver, original_dst: OriginalDestination) {
        let ingress = IngressKind::Captured(Arc::new(OriginalDestination { udp: true, ..original_dst }));
        let host = ingress.host();
        let mut view = self.0.view();
        let decision = self.0.decide_connection(&mut view, &host, ingress.port(), &ingress).await;
        let mut record = Record::begin(Reporter::Source, "udp", authority_of(&host, ingress.port()));
        ingress.record_decision(&mut record, &decision);
        self.0.set_source(&mut record, &view, ingress.peer());
        record.set_telemetry(&view, || ingress.downstream());
        record.set_downstream_address(ingress.source(), None);
        let mut local = LocalEndpoint::Queue(from, to);
        let established =
            Box::pin(self.0.establish((&view, &decision), &host, &ingress, &mut EarlyData::default())).await;
        drop(view);
        match established {
            Ok(Established { connected, chosen, permit, attempts }) => {
                record.attempts = attempts;
                self.0.exchange_datagrams(&mut local, connected, record).await;
                drop((chosen, permit));
            }
            Err(error) => {
                record.retriable = true;
                self.0.record_connect_failure(&error, record);
                tokio::time::sleep(REFUSED_FOR).await;
            }
        }
    }
}

impl Engine {
    async fn exchange_datagrams(&self, local: &mut LocalEndpoint, connected: Connected, mut record: Record) {
        let Connected { upstream, datagrams, server, hold } = connected;
        record.set_server(&server);
        self.config.recorder.connection_opened(&record);
        let counts = DatagramCounters::default();
        let report = |counts: &DatagramCounters| {
            let moved = CopyProgress { a_to_b: counts.sent_bytes(), b_to_a: counts.received_bytes() };
            self.config.recorder.connection_progress(&mut record, moved);
        };
        let end = match datagrams {
            Some(mut datagrams) => {
                flow::relay_protected(local, (upstream, &mut datagrams), flow::IDLE, &counts, report).await
            }
            None => flow::relay(local, upstream, flow::IDLE, &counts, report).await,
        };
        drop(hold);
        record.bytes_received = counts.sent_bytes();
        record.bytes_sent = counts.received_bytes();
        let (closed_by, error) = match end {
            FlowEnd::Local(error) => (ClosedBy::Downstream, error),
            FlowEnd::Stream(error) => (ClosedBy::Upstream, error),
            FlowEnd::Idle => (ClosedBy::Us, None),
        };
        record.closed_by = closed_by;
        record.error = error.map(|error| error.to_string());
        self.config.recorder.count_datagrams(&record, &counts);
        self.config.recorder.connection_closed(record);
    }

    /// Connects to a server without a sidecar. UDP does not tell whether anything listens there.
    pub(super) async fn connect_udp_origin(
        &self,
        decision: &RouteDecision,
        origin: Origin<'_>,
    ) -> Result<Connected, UpstreamError> {
        let Origin { host, addresses, party } = origin;
        let address = addresses.first().ok_or_else(|| UpstreamError::connect(format!("{host} has no address")))?;
        let socket = self
            .config
            .dialer
            .connect_udp(*address)
            .await
            .map_err(|error| UpstreamError::connect(format!("{address}: {error}")))?;
        let (local, remote) = tokio::io::duplex(64 * 1024);
        let relaying = tokio::spawn(async move {
            flow::relay(&mut LocalEndpoint::Socket(socket), remote, flow::IDLE, &DatagramCounters::default(), |_| {})
                .await;
        });
        let hold = tokio_util::task::AbortOnDropHandle::new(relaying);
        tracing::debug!(revision = decision.revision, %address, "datagrams go to a server without a sidecar");
        let server = Server { party, upstream: address.to_string().into(), ..Server::default() };
        Ok(Connected { upstream: Box::new(local), datagrams: None, server, hold: Box::new(hold) })
    }
}
