//! Checks a connection to another proxy when an answer is overdue, or a stream was cancelled (ADR 54).
//!
//! A proxy answers a ping itself, so that tells a silent peer from a slow application. An inner connection passes three
//! hops, and perhaps lanes, of which the gateways watch only the tunnel. A connection that answers in time sends no pings.

use std::fmt;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::OptionFuture;
use mesh::timers::{LONG_SILENCE, OVERDUE_MIN, TICK};
use mesh::transport::StallTimeouts;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::keep_alive::Liveness;
use super::meter::ConnectionMeter;
use crate::doubts::{DoubtTable, Subject};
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
    doubts: DoubtTable,
    /// What is doubted while a ping is overdue.
    subject: Subject,
    is_doubted: AtomicBool,
    overdue_after: Duration,
    requested: Notify,
    /// The first request since the peer last sent anything.
    question: Mutex<Option<Question>>,
    /// Notified when an inner connection through this peer misses an answer.
    asked: Notify,
    pub(super) inner: Option<InnerWatch>,
}

#[derive(Clone, Copy)]
struct Question {
    asked_at: Instant,
    /// The connection's count of reads at that time.
    reads: u64,
}

/// What the check of a connection to another cluster does besides.
pub(crate) struct InnerWatch {
    pub(super) timeouts: StallTimeouts,
    pub(super) all: Arc<WatchedConnections>,
    /// The check of the connection to the local gateway.
    gateway: Option<Arc<Watchdog>>,
    on_stall: Box<dyn Fn() + Send + Sync>,
    is_retired: AtomicBool,
}

impl fmt::Debug for Watchdog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Watchdog").field("subject", &self.subject).finish_non_exhaustive()
    }
}

impl Watchdog {
    /// For a connection to a proxy in the local cluster.
    pub(crate) fn local(doubts: DoubtTable, subject: Subject) -> Arc<Self> {
        Self::new(doubts, subject, None)
    }

    /// For any connection; one to another cluster has `inner`.
    pub(crate) fn new(doubts: DoubtTable, subject: Subject, inner: Option<InnerWatch>) -> Arc<Self> {
        Arc::new(Self {
            doubts,
            subject,
            is_doubted: AtomicBool::new(false),
            overdue_after: inner.as_ref().map_or(OVERDUE_MIN, |it| it.timeouts.overdue_after),
            requested: Notify::new(),
            question: Mutex::default(),
            asked: Notify::new(),
            inner,
        })
    }

    pub(super) fn note_request(&self, peer: &Liveness) {
        let reads = peer.reads();
        let mut question = self.question.lock();
        if question.is_none() {
            self.requested.notify_one();
        }
        if question.is_none_or(|it| it.reads != reads) {
            *question = Some(Question { asked_at: Instant::now(), reads });
        }
    }

    /// Whether a ping on this very connection is overdue.
    pub(super) fn is_doubted(&self) -> bool {
        self.is_doubted.load(Ordering::Acquire)
    }

    pub(super) fn is_retired(&self) -> bool {
        self.inner.as_ref().is_some_and(|it| it.is_retired.load(Ordering::Relaxed))
    }

    /// Resolves when the connection is to be closed.
    pub(super) async fn run(&self, peer: &Liveness, meter: &ConnectionMeter) {
        let Some(inner) = &self.inner else { return self.watch_answers(peer).await };
        tokio::select! {
            () = self.watch_answers(peer) => {}
            () = inner.watch_cancellations(peer, meter) => {}
        }
    }

    async fn watch_answers(&self, peer: &Liveness) {
        let mut alarm = self.inner.as_ref().map(|it| it.all.alarm.subscribe());
        loop {
            let is_first = tokio::select! {
                () = self.until_answer_is_overdue(peer) => true,
                () = self.asked.notified() => false,
                Some(_) = OptionFuture::from(alarm.as_mut().map(watch::Receiver::changed)) => false,
            };
            if let Some(gateway) = self.inner.as_ref().and_then(|it| it.gateway.as_ref()) {
                gateway.asked.notify_one();
            }

            let is_alive = self.ping(peer, is_first).await;
            self.is_doubted.store(false, Ordering::Release);
            if !is_alive {
                return;
            }
        }
    }

    /// Doubts the peer while the answer is overdue. The connection that `is_first` to notice alarms the others.
    async fn ping(&self, peer: &Liveness, mut is_first: bool) -> bool {
        let mut doubt = None;
        let is_dead = |silence| {
            let is_closing = peer.is_closing.load(Ordering::Relaxed);
            // Once the peer counts as silent, the connection gets no streams and only a dial can tell more.
            let is_overdue = silence >= self.overdue_after + self.doubts.patience();
            let is_doubted = is_overdue && !is_closing && !peer.was_silent();
            self.is_doubted.store(is_doubted, Ordering::Release);
            doubt = is_doubted.then(|| doubt.take().unwrap_or_else(|| self.doubts.raise(self.subject.clone())));

            let Some(inner) = self.inner.as_ref().filter(|_| !is_closing) else { return false };
            if is_doubted && std::mem::take(&mut is_first) {
                inner.all.raise_alarm();
            }
            inner.judge(peer, silence)
        };
        peer.answers(self.overdue_after, is_dead).await
    }

    async fn until_answer_is_overdue(&self, peer: &Liveness) {
        loop {
            let deadline = {
                let mut question = self.question.lock();
                question.take_if(|it| it.reads != peer.reads());
                if question.take_if(|it| it.asked_at.elapsed() >= self.overdue_after).is_some() {
                    return;
                }
                question.map(|it| it.asked_at + self.overdue_after)
            };
            match deadline {
                Some(deadline) => sleep_until(deadline).await,
                None => self.requested.notified().await,
            }
        }
    }
}

impl InnerWatch {
    pub(crate) fn new(
        round_trip: Duration,
        all: Arc<WatchedConnections>,
        gateway: Option<Arc<Watchdog>>,
        on_stall: impl Fn() + Send + Sync + 'static,
    ) -> Self {
        let timeouts = StallTimeouts::of(round_trip);
        Self { timeouts, all, gateway, on_stall: Box::new(on_stall), is_retired: AtomicBool::new(false) }
    }

    /// Retires a connection that has stalled. Returns whether it is dead.
    fn judge(&self, peer: &Liveness, silence: Duration) -> bool {
        // While memory is tight, this proxy may itself have stopped reading.
        if silence >= self.timeouts.stalled_after_ping() && !peer.was_silent() && !is_memory_tight() {
            self.retire();
            (self.on_stall)();
            peer.set_silent();
        }
        silence >= LONG_SILENCE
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

    fn retire(&self) {
        self.is_retired.store(true, Ordering::Relaxed);
        self.all.retired.notify_one();
    }
}

#[cfg(test)]
mod tests;
