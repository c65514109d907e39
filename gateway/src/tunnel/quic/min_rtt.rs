//! The minimum RTT of a gateway's connections, recorded by congestion controllers and read by sockets.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use mesh::transport::MinRttFilter;

/// The minimum RTT filter of one gateway; clones share it.
#[derive(Debug, Clone, Default)]
pub(crate) struct SharedMinRtt(Arc<Mutex<MinRttFilter>>);

impl SharedMinRtt {
    /// Records the RTT of a connection.
    pub(super) fn record(&self, now: Instant, rtt: Duration) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).record(now, rtt);
    }

    /// The recent minimum; `None`: none was measured.
    pub(super) fn get(&self, now: Instant) -> Option<Duration> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(now)
    }
}
