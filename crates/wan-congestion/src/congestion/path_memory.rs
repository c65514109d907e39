//! What the connections of one path have learnt, so that none of them starts cold while another is warm.

use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};

/// The factor by which two round-trip times must differ to count as different routes. An estimate applies only to
/// connections on the same route.
const SAME_ROUTE_FACTOR: u32 = 2;
/// The number of round trips for which a connection counts as busy after it has reported so. A busy connection reports
/// once in each round trip.
const BUSY_ROUNDS: u32 = 2;

/// The newest estimate of the connections that send to one site; clones share it.
///
/// A connection that begins a transfer starts with this estimate, whether it is higher or lower than the connection's
/// own.
#[derive(Debug, Clone, Default)]
pub struct PathMemory(Arc<Mutex<Option<PathEstimate>>>);

/// Refers to a [`PathMemory`] without keeping it, so that a table of paths does not outlive their connections.
#[derive(Debug, Clone, Default)]
pub struct WeakPathMemory(Weak<Mutex<Option<PathEstimate>>>);

/// What one connection has measured.
#[derive(Debug, Clone, Copy)]
pub(super) struct PathEstimate {
    pub(super) capacity: Capacity,
    pub(super) round_trip: Duration,
    pub(super) measured_at: Instant,
    /// Whether the measuring connection was still using its window.
    pub(super) is_busy: bool,
    /// The seed of the measuring connection, which identifies it.
    pub(super) author: u64,
}

/// How much a link carries.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Capacity {
    /// No transfer has filled the link yet. `window` is the next window to try, in bytes.
    Unknown { window: u64 },
    /// A transfer has filled the link at this many bytes per second.
    Known { rate: f64 },
}

/// A connection's link to its [`PathMemory`]. It is set after the handshake has identified the peer, and clones share it.
#[derive(Debug, Clone, Default)]
pub(super) struct PathSlot(Arc<OnceLock<PathMemory>>);

impl PathMemory {
    /// Returns a weak reference, which does not keep the memory alive.
    pub fn downgrade(&self) -> WeakPathMemory {
        WeakPathMemory(Arc::downgrade(&self.0))
    }

    fn lock(&self) -> MutexGuard<'_, Option<PathEstimate>> {
        self.0.lock()
    }
}

impl WeakPathMemory {
    /// Returns the memory, if a connection still uses it.
    pub fn upgrade(&self) -> Option<PathMemory> {
        self.0.upgrade().map(PathMemory)
    }
}

impl PathSlot {
    /// Links the connection to the memory of its path. Later calls are ignored.
    pub(super) fn set(&self, memory: PathMemory) {
        self.0.get_or_init(|| memory);
    }

    pub(super) fn publish(&self, estimate: PathEstimate) {
        if let Some(memory) = self.0.get() {
            *memory.lock() = Some(estimate);
        }
    }

    /// The estimate stays, but no longer counts as busy if it is that of this connection.
    pub(super) fn note_rest(&self, connection: u64) {
        if let Some(memory) = self.0.get()
            && let Some(estimate) = memory.lock().as_mut().filter(|it| it.author == connection)
        {
            estimate.is_busy = false;
        }
    }

    pub(super) fn newest(&self) -> Option<PathEstimate> {
        *self.0.get()?.lock()
    }
}

impl PathEstimate {
    /// Returns the capacity that another connection may assume: half of the link while the measuring connection is
    /// still sending. `None` for the measuring connection itself, and for a connection on another route.
    pub(super) fn capacity_for(&self, connection: u64, round_trip: Duration, now: Instant) -> Option<Capacity> {
        let is_same_route = round_trip.max(self.round_trip) < round_trip.min(self.round_trip) * SAME_ROUTE_FACTOR;
        if self.author == connection || !is_same_route {
            return None;
        }

        let is_shared = self.is_busy && now < self.measured_at + self.round_trip * BUSY_ROUNDS;
        Some(match self.capacity {
            Capacity::Unknown { window } if is_shared => Capacity::Unknown { window: window / 2 },
            Capacity::Known { rate } if is_shared => Capacity::Known { rate: rate / 2.0 },
            whole => whole,
        })
    }
}
