//! Enters the result of an attempt into its destination's [`DistanceAccount`](mesh::request::DistanceAccount).

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use mesh::request::{Answer, Distance};

use crate::outbound::targets::destinations::Destination;

/// The entry of one attempt that had a choice between nearer and farther clusters.
pub(super) struct DistanceEntry {
    destination: Arc<Destination>,
    distance: Distance,
    /// Set for a request until its result is known. If it is dropped before, its client has given up.
    is_awaited: AtomicBool,
}

impl DistanceEntry {
    pub(super) fn new(destination: &Arc<Destination>, distance: Distance, is_request: bool) -> Self {
        Self { destination: Arc::clone(destination), distance, is_awaited: is_request.into() }
    }

    /// Notes the result of the attempt, and for a request that was served how long it took.
    pub(super) fn record(&self, answer: Answer, took: Option<Duration>) {
        self.is_awaited.store(false, Ordering::Relaxed);
        if answer == Answer::Void {
            return;
        }

        let now = Instant::now();
        let mut account = self.destination.spillover.distances();
        account.record_outcome(self.distance, answer, now);
        if let Some(took) = took.filter(|_| answer == Answer::Served) {
            account.record_latency(self.distance, took, now);
        }
    }
}

impl Drop for DistanceEntry {
    fn drop(&mut self) {
        if *self.is_awaited.get_mut() {
            self.record(Answer::Abandoned, None);
        }
    }
}
