//! Checks an inner connection from end to end, when an answer is late or a stream was cancelled.
//!
//! The connection passes three hops, and perhaps lanes, of which the gateways watch only the tunnel. A ping shows whether one
//! of them has stalled, and whether cancelled bytes wait on the way. A connection in neither doubt sends no pings.

use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use mesh::timers::{LONG_SILENCE, TICK};
use mesh::transport::StallTimeouts;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, timeout};

use super::keep_alive::Liveness;
use super::meter::ConnectionMeter;
use crate::overload::pressure::is_memory_tight;

/// The least time between two checks of all connections.
const ALARM_INTERVAL: Duration = Duration::from_secs(1);

/// The inner connections of one proxy.
#[derive(Debug, Default)]
pub(crate) struct WatchedConnections {
    /// When one last failed or did not answer. Others use the same hops, and each would cost a request to find out.
    alarm: watch::Sender<Option<Instant>>,
    /// A retired connection frees the link only when its pool drops it.
    pub(crate) retired: Notify,
}

impl WatchedConnections {
    /// Makes all connections check themselves.
    pub(crate) fn raise_alarm(&self) {
        self.alarm.send_if_modified(|last| {
            let is_due = last.is_none_or(|last| last.elapsed() >= ALARM_INTERVAL);
            if is_due {
                *last = Some(Instant::now());
            }
            is_due
        });
    }
}

/// The check of one connection.
pub struct Watchdog {
    pub(super) timeouts: StallTimeouts,
    is_retired: AtomicBool,
    pub(super) all: Arc<WatchedConnections>,
    on_stall: Box<dyn Fn() + Send + Sync>,
    requested: Notify,
    /// The connection's count of reads at its last request.
    reads_at_request: AtomicU64,
}

impl fmt::Debug for Watchdog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Watchdog").field("timeouts", &self.timeouts).finish_non_exhaustive()
    }
}

impl Watchdog {
    pub(crate) fn new(
        round_trip: Duration,
        all: Arc<WatchedConnections>,
        on_stall: impl Fn() + Send + Sync + 'static,
    ) -> Arc<Self> {
        Arc::new(Self {
            timeouts: StallTimeouts::of(round_trip),
            is_retired: AtomicBool::new(false),
            all,
            on_stall: Box::new(on_stall),
            requested: Notify::new(),
            reads_at_request: AtomicU64::new(0),
        })
    }

    pub(super) fn note_request(&self, peer: &Liveness) {
        self.reads_at_request.store(peer.reads(), Ordering::Relaxed);
        self.requested.notify_one();
    }

    /// Resolves when the connection is to be closed.
    pub(super) async fn run(&self, peer: &Liveness, meter: &ConnectionMeter) {
        tokio::select! {
            () = self.watch_answers(peer) => {}
            () = self.watch_cancellations(peer, meter) => {}
        }
    }

    async fn watch_answers(&self, peer: &Liveness) {
        let mut alarm = self.all.alarm.subscribe();
        loop {
            let mut may_raise_alarm = tokio::select! {
                () = self.until_answer_is_late(peer) => true,
                _ = alarm.changed() => false,
            };
            let is_dead = |silence| {
                if peer.is_closing.load(Ordering::Relaxed) {
                    return false;
                }
                if silence >= self.timeouts.late_after && std::mem::take(&mut may_raise_alarm) {
                    self.all.raise_alarm();
                }
                // While memory is tight, this proxy may itself have stopped reading.
                if silence >= self.timeouts.stalled_after && !peer.was_silent() && !is_memory_tight() {
                    self.retire();
                    (self.on_stall)();
                    peer.set_silent();
                }
                silence >= LONG_SILENCE
            };
            if !peer.answers(TICK, is_dead).await {
                return;
            }
        }
    }

    async fn until_answer_is_late(&self, peer: &Liveness) {
        loop {
            self.requested.notified().await;
            let reads = self.reads_at_request.load(Ordering::Relaxed);
            sleep(self.timeouts.late_after).await;
            if peer.reads() == reads {
                return;
            }
        }
    }

    /// Never resolves.
    async fn watch_cancellations(&self, peer: &Liveness, meter: &ConnectionMeter) {
        loop {
            meter.cancelled().await;
            if self.timeouts.assumes_backlog && meter.has_cancelled_transfer() {
                self.retire();
            }
            // A ping would overtake the reset of the stream.
            sleep(TICK).await;
            let mut answer = pin!(peer.ping());
            if timeout(self.timeouts.late_after, &mut answer).await.is_err() {
                self.retire();
                answer.await;
            }
        }
    }

    pub(super) fn is_retired(&self) -> bool {
        self.is_retired.load(Ordering::Relaxed)
    }

    fn retire(&self) {
        self.is_retired.store(true, Ordering::Relaxed);
        self.all.retired.notify_one();
    }
}

#[cfg(test)]
mod tests;
