//! How much a pool uses one pod of another cluster.

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

/// The requests of one pool to one pod.
#[derive(Debug, Default)]
pub(super) struct PodUsage {
    active: AtomicUsize,
    last_turn: AtomicU64,
}

impl PodUsage {
    pub(super) fn begin_request(&self) {
        static TURN: AtomicU64 = AtomicU64::new(1);
        self.active.fetch_add(1, Ordering::Relaxed);
        self.last_turn.store(TURN.fetch_add(1, Ordering::Relaxed), Ordering::Relaxed);
    }

    pub(super) fn end_request(&self) {
        self.active.fetch_sub(1, Ordering::Relaxed);
    }

    /// Lowest for the pod with the fewest requests, and among equals for the one that has waited longest.
    pub(super) fn rank(&self) -> (usize, u64) {
        (self.active.load(Ordering::Relaxed), self.last_turn.load(Ordering::Relaxed))
    }
}
