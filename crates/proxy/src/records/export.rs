//! Sends spans or log records to collectors in bounded batches (ADR 21).
//!
//! A request only appends to a batch in memory, and never waits for a collector. Each collector has its own batch and its
//! own limit of exports in flight, so a stalled collector does not affect another one. Nothing is sent twice: whatever does
//! not fit or is not accepted is dropped and counted.

pub(crate) mod protobuf;
mod protocol;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use http::{Request, Response};
use mesh::model::Collector;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::Instant;

pub use protocol::Signal;

use crate::error::UpstreamError;
use crate::http::body::Body;
use crate::io::stream::BoxFuture;

/// Minimum time between two exports to one collector, unless the batch is large.
const INTERVAL: Duration = Duration::from_secs(1);
/// A batch of this many bytes is sent without waiting for the interval.
const BATCH_READY: usize = 128 * 1024;
/// A batch of this many bytes takes no more items. gRPC servers accept messages of 4 MiB by default.
const BATCH_MAX: usize = 1024 * 1024;
/// Exports in flight to one collector.
const IN_FLIGHT_MAX: usize = 4;
/// Collectors with items that wait or are in flight. Several are in use while the configuration changes.
const COLLECTORS_MAX: usize = 8;
/// Minimum time between two warnings about failed exports.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// Sends one request to a collector.
pub(crate) type Client = Arc<
    dyn Fn(Arc<Collector>, Request<Body>) -> BoxFuture<'static, Result<Response<Body>, UpstreamError>> + Send + Sync,
>;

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
}

#[derive(Default)]
struct State {
    queues: Vec<Queue>,
    /// The process is about to exit, so batches do not wait for the interval.
    is_flushing: bool,
    last_warning: Option<Instant>,
}

/// What is bound for one collector from one resource.
struct Queue {
    collector: Arc<Collector>,
    resource: Vec<u8>,
    /// The encoded items of the next batch.
    items: Vec<u8>,
    count: u64,
    /// Each export in flight holds a clone.
    in_flight: Arc<()>,
    /// When the next small batch may be sent. The first is sent at once, which also opens the connection.
    due: Instant,
}

impl Queue {
    fn exports_in_flight(&self) -> usize {
        Arc::strong_count(&self.in_flight) - 1
    }

    fn is_idle(&self) -> bool {
        self.count == 0 && self.exports_in_flight() == 0
    }
}

/// A batch on its way.
struct Export {
    collector: Arc<Collector>,
    request: Result<Request<Body>, http::Error>,
    count: u64,
    _in_flight: Arc<()>,
}

impl Exporter {
    /// An exporter that counts items in these metrics. It sends nothing before `Outbound::export` is called.
    pub fn new(signal: Signal, exported: Counter, dropped: Family<DropLabels, Counter>) -> Self {
        let (changed, emptied) = (Notify::new(), Notify::new());
        Self(Arc::new(Shared { signal, state: Mutex::default(), changed, emptied, exported, dropped }))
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

    /// Sends all items now, and waits at most `limit` for the responses.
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
            if now < queue.due && queue.items.len() < BATCH_READY && !*is_flushing {
                next = Some(next.map_or(queue.due, |next| next.min(queue.due)));
                continue;
            }
            let request = protocol::request(&queue.collector, self.0.signal, &queue.resource, &queue.items);
            let (collector, count) = (queue.collector.clone(), std::mem::take(&mut queue.count));
            exports.push(Export { collector, request, count, _in_flight: queue.in_flight.clone() });
            queue.items.clear();
            queue.items.shrink_to(2 * BATCH_READY);
            queue.due = now + INTERVAL;
        }
        (exports, next)
    }

    async fn send(self, client: Client, Export { collector, request, count, _in_flight }: Export) {
        let exchange = async {
            let request = request.map_err(|error| ("unreachable", format!("invalid path or header: {error}")))?;
            let response = client(collector.clone(), request).await.map_err(|error| ("unreachable", error.message))?;
            protocol::read_response(&collector.protocol, response).await.map_err(|error| ("rejected", error))
        };
        let late = |_| Err(("timeout", format!("no response within {} ms", collector.timeout.as_millis())));
        match tokio::time::timeout(collector.timeout, exchange).await.unwrap_or_else(late) {
            Ok(rejected) => {
                let rejected = rejected.min(count);
                self.0.exported.inc_by(count - rejected);
                self.count_dropped("rejected", rejected);
            }
            Err((reason, error)) => {
                self.count_dropped(reason, count);
                self.warn(&collector, &error);
            }
        }
    }

    fn count_dropped(&self, reason: &'static str, count: u64) {
        if count > 0 {
            self.0.dropped.get_or_create(&DropLabels { reason }).inc_by(count);
        }
    }

    fn warn(&self, collector: &Collector, error: &str) {
        {
            let last = &mut self.state().last_warning;
            if last.is_some_and(|last| last.elapsed() < WARNING_INTERVAL) {
                return;
            }
            *last = Some(Instant::now());
        }
        tracing::warn!(
            signal = ?self.0.signal,
            collector = collector.destination.host.text(),
            port = collector.destination.port,
            error,
            "an export failed and its batch was dropped; hint: check the provider in MeshConfig's extensionProviders"
        );
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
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
            in_flight: Arc::default(),
            due: Instant::now(),
        });
        self.queues.last_mut()
    }
}

#[cfg(test)]
mod tests;
