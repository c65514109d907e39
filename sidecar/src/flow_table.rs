//! The open UDP flows of a workload, with either kind of capture.

use std::collections::HashMap;
use std::hash::Hash;
use std::time::Duration;

use bytes::Bytes;
use proxy::outbound::{OriginalDestination, Outbound};
use proxy::udp::flow::{Deliver, QUEUE_CAPACITY};
use tokio::sync::mpsc::{self, error::TrySendError};
use tokio::task::JoinSet;
use tokio::time::Instant;

/// How long flows may take to end after their owner.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// The destination of a flow, and where its responses go.
pub(crate) struct NewFlow {
    pub(crate) original_destination: OriginalDestination,
    pub(crate) deliver: Deliver,
}

/// A limited number of flows by key `K`. One more ends the one whose workload was idle for longest.
pub(crate) struct FlowTable<K> {
    outbound: Outbound,
    max_flows: usize,
    open: HashMap<K, Flow>,
    tasks: JoinSet<()>,
}

struct Flow {
    queue: mpsc::Sender<Bytes>,
    /// When the workload last sent.
    last_sent: Instant,
}

impl<K: Eq + Hash + Clone> FlowTable<K> {
    pub(crate) fn new(outbound: Outbound, max_flows: usize) -> Self {
        Self { outbound, max_flows, open: HashMap::new(), tasks: JoinSet::new() }
    }

    /// Queues a datagram for its flow, which begins if there is none. Never blocks: a datagram for a full queue is
    /// dropped.
    pub(crate) fn send(&mut self, key: &K, payload: &[u8], begin: impl FnOnce() -> Option<NewFlow>) {
        let payload = Bytes::copy_from_slice(payload);
        let sent = self.open.get_mut(key).map(|flow| {
            flow.last_sent = Instant::now();
            flow.queue.try_send(payload.clone())
        });
        match sent {
            Some(Ok(())) => return,
            Some(Err(TrySendError::Full(_))) => return self.outbound.count_dropped_datagram(),
            // It ended, or there was none.
            Some(Err(TrySendError::Closed(_))) | None => {}
        }
        let Some(NewFlow { original_destination, deliver }) = begin() else {
            return self.outbound.count_dropped_datagram();
        };
        self.make_room();
        let (queue, from) = mpsc::channel(QUEUE_CAPACITY);
        // The queue has capacity for the first.
        let _ = queue.try_send(payload);
        let outbound = self.outbound.clone();
        self.tasks.spawn(async move { outbound.datagrams(from, deliver, original_destination).await });
        self.open.insert(key.clone(), Flow { queue, last_sent: Instant::now() });
    }

    /// Counts a datagram that belongs to no flow.
    pub(crate) fn dropped(&self) {
        self.outbound.count_dropped_datagram();
    }

    /// Waits until a flow has ended; `None` at once while there is none.
    pub(crate) async fn ended(&mut self) -> Option<()> {
        self.tasks.join_next().await.map(drop)
    }

    /// Ends all; each writes its record.
    pub(crate) async fn end(mut self) {
        self.open.clear();
        let _ = tokio::time::timeout(DRAIN_TIMEOUT, async { while self.ended().await.is_some() {} }).await;
    }

    fn make_room(&mut self) {
        if self.open.len() < self.max_flows {
            return;
        }
        self.open.retain(|_, flow| !flow.queue.is_closed());
        if self.open.len() >= self.max_flows
            && let Some(oldest) = self.open.iter().min_by_key(|(_, flow)| flow.last_sent).map(|(key, _)| key.clone())
        {
            self.open.remove(&oldest);
        }
    }
}
