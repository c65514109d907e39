//! Counts what one hop of a flow carries, on its stream and on its lane.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};

use mesh::transport::Carrier;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::gauge::Gauge;
use proxy::transport::lane::LaneObserver;

use crate::records::flow_bytes::FlowBytes;
use crate::records::metrics::{HopLabels, LaneLabels, LaneMetrics};

/// The lanes of the flows of one connection between gateways.
#[derive(Debug, Default)]
pub(crate) struct ConnectionLanes {
    pub(crate) open: AtomicUsize,
    pub(crate) sent_bytes: AtomicU64,
    pub(crate) received_bytes: AtomicU64,
}

/// The observer of one hop.
pub(crate) struct LaneMeter {
    metrics: LaneMetrics,
    labels: HopLabels,
    /// For the access log.
    has_moved: Arc<AtomicBool>,
    /// The series of open lanes and of their bytes, from the move on.
    series: Option<(Gauge, Counter)>,
    /// Set on the hop between the gateways, where the bytes of a flow are counted.
    flow: Option<FlowBytes>,
    /// Set on the same hop, at the source gateway.
    connection: Option<Arc<ConnectionLanes>>,
}

impl LaneMeter {
    /// `hop` is `sidecar` or `gateway`: who is at the other end.
    pub(crate) fn new(metrics: &LaneMetrics, hop: &'static str, has_moved: Arc<AtomicBool>) -> Self {
        Self {
            metrics: metrics.clone(),
            labels: HopLabels { hop },
            has_moved,
            series: None,
            flow: None,
            connection: None,
        }
    }

    /// Also counts for the flow, and for the connection of its stream.
    pub(crate) fn of_tunnel(mut self, flow: FlowBytes, connection: Option<Arc<ConnectionLanes>>) -> Self {
        (self.flow, self.connection) = (Some(flow), connection);
        self
    }

    fn count_attempt(&self, result: &'static str) {
        self.metrics.attempts.get_or_create(&LaneLabels { hop: self.labels.hop, result }).inc();
    }

    fn count_on_lane(&self, bytes: usize, of_connection: fn(&ConnectionLanes) -> &AtomicU64) {
        self.series.iter().for_each(|(_, series)| _ = series.inc_by(bytes as u64));
        self.connection.iter().for_each(|lanes| _ = of_connection(lanes).fetch_add(bytes as u64, Ordering::Relaxed));
    }
}

impl LaneObserver for LaneMeter {
    fn moved(&mut self) {
        self.count_attempt("moved");
        self.has_moved.store(true, Ordering::Relaxed);
        let open = self.metrics.open.get_or_create_owned(&self.labels);
        open.inc();
        self.series = Some((open, self.metrics.bytes.get_or_create_owned(&self.labels)));
        self.connection.iter().for_each(|lanes| _ = lanes.open.fetch_add(1, Ordering::Relaxed));
    }

    fn cannot_connect(&mut self) {
        self.count_attempt("failed");
    }

    fn sent(&mut self, carrier: Carrier, bytes: usize) {
        self.flow.iter().for_each(|flow| flow.to_tunnel.add(bytes));
        if carrier == Carrier::Lane {
            self.count_on_lane(bytes, |lanes| &lanes.sent_bytes);
        }
    }

    fn received(&mut self, carrier: Carrier, bytes: usize) {
        self.flow.iter().for_each(|flow| flow.from_tunnel.add(bytes));
        if carrier == Carrier::Lane {
            self.count_on_lane(bytes, |lanes| &lanes.received_bytes);
        }
    }
}

impl Drop for LaneMeter {
    fn drop(&mut self) {
        if let Some((open, _)) = &self.series {
            open.dec();
            self.connection.iter().for_each(|lanes| _ = lanes.open.fetch_sub(1, Ordering::Relaxed));
        }
    }
}
