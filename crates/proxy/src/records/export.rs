//! Sends spans or log records to collectors in bounded batches (ADR 21).
//!
//! A request only appends to a batch in memory, and never waits for a collector. Each collector has its own batch and its
//! own limit of exports in flight, so a stalled collector does not affect another one. A batch that is retried keeps
//! its place among the exports in flight, so retries need no more memory. Whatever does not fit or is not accepted is
//! dropped and counted.

mod delivery;
pub(crate) mod protobuf;
mod protocol;
mod response;
mod warnings;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use mesh::model::Collector;
use parking_lot::{Mutex, MutexGuard};
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::Instant;

use delivery::{Client, Pause};
pub use protocol::Signal;
use response::Accepted;
use warnings::{Warning, Warnings};

/// Minimum time between two exports to one collector, unless the batch is large.
const INTERVAL: Duration = Duration::from_secs(1);
/// A batch of this many bytes is sent without waiting for the interval.
const BATCH_READY: usize = 128 * 1024;
/// A batch of this many bytes takes no more items. gRPC servers accept messages of 4 MiB by default.
const BATCH_MAX: usize = 1024 * 1024;
/// Exports in flight to one collector, including those that wait for a retry.
const IN_FLIGHT_MAX: usize = 4;
/// Collectors with items that wait or are in flight. Several are in use while the configuration changes.
const COLLECTORS_MAX: usize = 8;

/// The labels of dropped spans and log records.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
pub struct DropLabels {
    /// `queue_full`: the collector is slower than the traffic. `unreachable`: the collector is not in the mesh, or the
    /// connection failed. `timeout`: the collector did not respond in time. `rejected`: the response was an error.
    reason: &'static str,
}

/// The batches of one signal; clones share them.
#[derive(Clone)]
pub struct Exporter(Arc<Shared>);

struct Shared {
    signal: Signal,
    state: Mutex<State>,
    /// Wakes the task that sends.
    changed: Notify,
    /// Notified when nothing waits or is in flight.
    emptied: Notify,
    exported: Counter,
    dropped: Family<DropLabels, Counter>,
    warnings: Warnings,
}

#[derive(Default)]
struct State {
    queues: Vec<Queue>,
    /// The process is about to exit, so batches do not wait for the interval.
    is_flushing: bool,
}

/// What is bound for one collector from one resource.
struct Queue {
    collector: Arc<Collector>,
    resource: Vec<u8>,
    /// The encoded items of the next batch.
    items: Vec<u8>,
    count: u64,
    /// Each export in flight holds a clone.
    pause: Arc<Pause>,
    /// When the next small batch may be sent. The first is sent at once, which also opens the connection.
    due: Instant,
}

impl Queue {
    fn exports_in_flight(&self) -> usize {
        Arc::strong_count(&self.pause) - 1
    }

    fn is_idle(&self) -> bool {
        self.count == 0 && self.exports_in_flight() == 0
    }
}

/// A batch on its way.
struct Export {
    collector: Arc<Collector>,
    /// The body of every attempt.
    payload: Bytes,
    count: u64,
    pause: Arc<Pause>,
}

impl Exporter {
    /// An exporter that counts items in these metrics. It sends nothing before `Outbound::export` is called.
    pub fn new(signal: Signal, exported: Counter, dropped: Family<DropLabels, Counter>) -> Self {
        let (state, changed, emptied, warnings) = Default::default();
        Self(Arc::new(Shared { signal, state, changed, emptied, exported, dropped, warnings }))
    }

    /// Adds the one item that `encode` appends, or drops it if there is no room. `resource` is an encoded OTLP `Resource`.
    pub(crate) fn push(&self, collector: &Collector, resource: &[u8], encode: impl FnOnce(&mut Vec<u8>)) {
        let mut state = self.state();
        let Some(queue) = state.queue(collector, resource).filter(|queue| queue.items.len() < BATCH_MAX) else {
            return self.count_dropped("queue_full", 1);
        };
        let before = queue.items.len();
        encode(&mut queue.items);
        queue.count += 1;
        if before == 0 || (before < BATCH_READY && queue.items.len() >= BATCH_READY) {
            self.0.changed.notify_one();
        }
    }

    /// Sends all items now, unless their collector is paused, and waits at most `limit` for the responses.
    pub async fn flush(&self, limit: Duration) {
        let emptied = self.0.emptied.notified();
        self.state().is_flushing = true;
        self.0.changed.notify_one();
        let _late = tokio::time::timeout(limit, emptied).await;
    }

    /// Sends batches as they become due; never returns.
    pub(crate) async fn run(self, client: Client) {
        let mut running = JoinSet::new();
        loop {
            let (exports, next) = self.take_due(Instant::now());
            for export in exports {
                running.spawn(self.clone().send(client.clone(), export));
            }
            tokio::select! {
                () = self.0.changed.notified() => {}
                Some(_) = running.join_next() => {}
                () = tokio::time::sleep_until(next.unwrap_or_else(Instant::now)), if next.is_some() => {}
            }
        }
    }

    /// The batches to send now, and when the next one is due.
    fn take_due(&self, now: Instant) -> (Vec<Export>, Option<Instant>) {
        let State { queues, is_flushing, .. } = &mut *self.state();
        if queues.iter().all(Queue::is_idle) {
            self.0.emptied.notify_waiters();
        }
        let (mut exports, mut next) = (Vec::new(), None::<Instant>);
        for queue in queues.iter_mut().filter(|queue| queue.count > 0 && queue.exports_in_flight() < IN_FLIGHT_MAX) {
            let is_urgent = queue.items.len() >= BATCH_READY || *is_flushing;
            let due = queue.pause.end(if is_urgent { now } else { queue.due });
            if now < due {
                next = Some(next.map_or(due, |next| next.min(due)));
                continue;
            }
            let payload = protocol::payload(&queue.collector.protocol, &queue.resource, &queue.items);
            let (collector, count) = (queue.collector.clone(), std::mem::take(&mut queue.count));
            exports.push(Export { collector, payload, count, pause: queue.pause.clone() });
            queue.items.clear();
            queue.items.shrink_to(2 * BATCH_READY);
            queue.due = now + INTERVAL;
        }
        (exports, next)
    }

    async fn send(self, client: Client, Export { collector, payload, count, pause }: Export) {
        let (signal, warnings) = (self.0.signal, &self.0.warnings);
        let attempt = || delivery::attempt(&client, &collector, protocol::request(&collector, signal, payload.clone()));
        let retrying = |error: &str| warnings.log(Warning::Retried, signal, &collector, error);
        match delivery::with_retries(&pause, attempt, retrying).await {
            Ok(Accepted { rejected, message }) => {
                let rejected = rejected.min(count);
                self.0.exported.inc_by(count - rejected);
                self.count_dropped("rejected", rejected);
                if rejected > 0 || !message.is_empty() {
                    let error = format!("{rejected} of {count} items were rejected: {message}");
                    warnings.log(Warning::Partial, signal, &collector, error.trim_end_matches([':', ' ']));
                }
            }
            Err(failure) => {
                self.count_dropped(failure.reason, count);
                warnings.log(Warning::Dropped, signal, &collector, &failure.error);
            }
        }
    }

    fn count_dropped(&self, reason: &'static str, count: u64) {
        if count > 0 {
            self.0.dropped.get_or_create(&DropLabels { reason }).inc_by(count);
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }
}

impl State {
    fn queue(&mut self, collector: &Collector, resource: &[u8]) -> Option<&mut Queue> {
        let known = self.queues.iter().position(|queue| *queue.collector == *collector && queue.resource == resource);
        if let Some(index) = known {
            return self.queues.get_mut(index);
        }
        if self.queues.len() == COLLECTORS_MAX {
            let idle = self.queues.iter().position(Queue::is_idle)?;
            self.queues.remove(idle);
        }
        self.queues.push(Queue {
            collector: Arc::new(collector.clone()),
            resource: resource.to_vec(),
            items: Vec::new(),
            count: 0,
            pause: Arc::default(),
            due: Instant::now(),
        });
        self.queues.last_mut()
    }
}

#[cfg(test)]
mod tests;
