//! Counts the bytes of a flow as they pass, for its line of the access log and for the metrics.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use prometheus_client::metrics::counter::Counter;

/// One direction of a flow; clones share the count.
#[derive(Debug, Clone)]
pub(crate) struct ByteCount {
    of_flow: Arc<AtomicU64>,
    /// The series of `isthmus_gateway_bytes_total`. It is looked up once, so counting takes no lock.
    series: Counter,
}

impl ByteCount {
    pub(crate) fn new(series: Counter) -> Self {
        Self { of_flow: Arc::default(), series }
    }

    pub(crate) fn add(&self, bytes: usize) {
        self.of_flow.fetch_add(bytes as u64, Ordering::Relaxed);
        self.series.inc_by(bytes as u64);
    }

    /// The bytes of this flow so far.
    pub(crate) fn get(&self) -> u64 {
        self.of_flow.load(Ordering::Relaxed)
    }
}

/// Both directions of a flow, as seen from one end of its tunnel.
#[derive(Debug, Clone)]
pub(crate) struct FlowBytes {
    pub(crate) to_tunnel: ByteCount,
    pub(crate) from_tunnel: ByteCount,
}
