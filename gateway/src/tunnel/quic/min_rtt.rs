//! The minimum RTT of a gateway's connections, recorded by congestion controllers and read by sockets.

use std::sync::Arc;
use std::time::{Duration, Instant};

use mesh::transport::MinRttFilter;
use parking_lot::Mutex;

/// The minimum RTT filter of one gateway; clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedMinRtt(Arc<Mutex<MinRttFilter>>);

impl SharedMinRtt {
    /// Records the RTT of a connection.
    pub(super) fn record(&self, now: Instant, rtt: Duration) {
        self.0.lock().record(now, rtt);
    }

    /// The recent minimum; `None`: none was measured.
    pub(super) fn get(&self, now: Instant) -> Option<Duration> {
        self.0.lock().get(now)
    }
}
