//! When the flows of a connection last sent something, so that its monitor knows when an answer is due.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use tokio::sync::Notify;

/// A time that tasks share without a lock.
#[derive(Debug)]
pub(crate) struct SharedTime {
    epoch: Instant,
    /// Nanoseconds since `epoch`; zero until it is set.
    nanos: AtomicU64,
}

impl Default for SharedTime {
    fn default() -> Self {
        Self { epoch: Instant::now(), nanos: AtomicU64::new(0) }
    }
}

impl SharedTime {
    pub(crate) fn set(&self, time: Instant) {
        let nanos = time.saturating_duration_since(self.epoch).as_nanos();
        self.nanos.store(nanos.try_into().unwrap_or(u64::MAX), Ordering::SeqCst);
    }

    pub(crate) fn get(&self) -> Option<Instant> {
        let nanos = self.nanos.load(Ordering::SeqCst);
        (nanos > 0).then(|| self.epoch + Duration::from_nanos(nanos))
    }
}

/// The writes on one connection. Only the first after a rest wakes the monitor, which then keeps a deadline.
#[derive(Debug, Default)]
pub(crate) struct Writes {
    last: SharedTime,
    is_monitor_resting: AtomicBool,
    pub(crate) wake_monitor: Notify,
}

impl Writes {
    pub(crate) fn record(&self, now: Instant) {
        self.last.set(now);
        if self.is_monitor_resting.load(Ordering::SeqCst) {
            self.set_resting(false);
            self.wake_monitor.notify_one();
        }
    }

    /// The monitor rests before it reads this, so that it misses no write.
    pub(crate) fn last(&self) -> Option<Instant> {
        self.last.get()
    }

    pub(crate) fn set_resting(&self, is_resting: bool) {
        self.is_monitor_resting.store(is_resting, Ordering::SeqCst);
    }
}
