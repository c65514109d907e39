//! The open UDP flows of one socket: those of a workload, or those of a gateway's clients.

use std::collections::HashMap;
use std::hash::Hash;
use std::io;
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use mesh::request::udp_flows_to_evict;
use nix::sys::socket::{setsockopt, sockopt};
use tokio::sync::mpsc::{self, error::TrySendError};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::flow::QUEUE_CAPACITY;

/// How long flows may take to end after their owner.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// A datagram is dropped if its flow's queue would exceed this many bytes with datagrams of its size.
const QUEUED_BYTES_MAX: usize = 1 << 20;
/// Bytes that may wait in the long queues of all flows together.
const BURST_BYTES_MAX: usize = 16 << 20;
/// Datagrams that a flow can queue whatever the other flows have queued.
const SHORT_QUEUE: usize = 4;
/// Requested size of a socket's receive buffer, in bytes. The kernel counts about 1 KiB for a small datagram.
const RECEIVE_BUFFER: usize = 2 << 20;

/// Makes room for a burst on a socket that receives the datagrams of many flows.
pub fn enlarge_receive_buffer(socket: &impl AsFd) -> io::Result<()> {
    // Without `CAP_NET_ADMIN`, the kernel grants at most `net.core.rmem_max`.
    let forced = setsockopt(socket, sockopt::RcvBufForce, &RECEIVE_BUFFER);
    Ok(forced.or_else(|_| setsockopt(socket, sockopt::RcvBuf, &RECEIVE_BUFFER))?)
}

/// A limited number of flows by key `K`. One more ends the idlest flows of the client that has the most.
pub struct FlowTable<K> {
    count_dropped: Box<dyn Fn() + Send + Sync>,
    max_flows: usize,
    open: HashMap<K, Flow>,
    tasks: JoinSet<()>,
    burst_bytes: Arc<Semaphore>,
}

/// A datagram in a long queue.
struct BurstDatagram {
    payload: Vec<u8>,
    _bytes: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for BurstDatagram {
    fn as_ref(&self) -> &[u8] {
        &self.payload
    }
}

/// A copy of a datagram for a queue that holds `waiting` others; `None` if it must be dropped.
fn queued(payload: &[u8], waiting: usize, burst_bytes: &Arc<Semaphore>) -> Option<Bytes> {
    if waiting < SHORT_QUEUE {
        return Some(Bytes::copy_from_slice(payload));
    }
    // An empty datagram takes memory too.
    let size = Some(payload.len() + 128).filter(|size| waiting * size <= QUEUED_BYTES_MAX)?;
    let _bytes = Arc::clone(burst_bytes).try_acquire_many_owned(size.try_into().ok()?).ok()?;
    Some(Bytes::from_owner(BurstDatagram { payload: payload.to_vec(), _bytes }))
}

struct Flow {
    queue: mpsc::Sender<Bytes>,
    client: IpAddr,
    /// When the client last sent.
    last_sent: Instant,
}

impl<K: Eq + Hash + Clone> FlowTable<K> {
    /// `count_dropped` is called for each datagram that is dropped.
    pub fn new(max_flows: usize, count_dropped: impl Fn() + Send + Sync + 'static) -> Self {
        Self {
            count_dropped: Box::new(count_dropped),
            max_flows,
            open: HashMap::new(),
            tasks: JoinSet::new(),
            burst_bytes: Arc::new(Semaphore::new(BURST_BYTES_MAX)),
        }
    }

    /// Queues a datagram for its flow, which begins if there is none. Never blocks: a datagram for a full queue is
    /// dropped. `begin` returns the task that reads the queue of a new flow.
    pub fn send<F: Future<Output = ()> + Send + 'static>(
        &mut self,
        (key, client): (&K, IpAddr),
        payload: &[u8],
        begin: impl FnOnce(mpsc::Receiver<Bytes>) -> Option<F>,
    ) {
        let sent = self.open.get_mut(key).map(|flow| {
            flow.last_sent = Instant::now();
            let waiting = QUEUE_CAPACITY - flow.queue.capacity();
            let place = flow.queue.try_reserve()?;
            queued(payload, waiting, &self.burst_bytes)
                .map(|datagram| place.send(datagram))
                .ok_or(TrySendError::Full(()))
        });
        match sent {
            Some(Ok(())) => return,
            Some(Err(TrySendError::Full(_))) => return self.dropped(),
            // It ended, or there was none.
            Some(Err(TrySendError::Closed(_))) | None => {}
        }
        let (queue, from) = mpsc::channel(QUEUE_CAPACITY);
        let Some(task) = begin(from) else { return self.dropped() };
        self.make_room();
        // The queue has capacity for the first.
        let _ = queue.try_send(Bytes::copy_from_slice(payload));
        self.tasks.spawn(task);
        self.open.insert(key.clone(), Flow { queue, client, last_sent: Instant::now() });
    }

    /// Counts a datagram that belongs to no flow.
    pub fn dropped(&self) {
        (self.count_dropped)();
    }

    /// Waits until a flow has ended; `None` at once while there is none.
    pub async fn ended(&mut self) -> Option<()> {
        self.tasks.join_next().await.map(drop)
    }

    /// Ends all; each writes its record.
    pub async fn end(mut self) {
        self.open.clear();
        let _ = tokio::time::timeout(DRAIN_TIMEOUT, async { while self.ended().await.is_some() {} }).await;
    }

    fn make_room(&mut self) {
        if self.open.len() < self.max_flows {
            return;
        }
        self.open.retain(|_, flow| !flow.queue.is_closed());
        let flows = self.open.iter().map(|(key, flow)| (flow.client, flow.last_sent.into_std(), key.clone())).collect();
        udp_flows_to_evict(flows, self.max_flows).for_each(|key| drop(self.open.remove(&key)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_queue_takes_a_burst_of_small_datagrams_and_all_queues_together_are_bounded() {
        let burst_bytes = Arc::new(Semaphore::new(BURST_BYTES_MAX));
        let fill = |size: usize| -> Vec<Bytes> {
            (0..QUEUE_CAPACITY).map_while(|waiting| queued(&vec![0; size], waiting, &burst_bytes)).collect()
        };
        assert_eq!([100, 900, 65_000].map(|size| fill(size).len()), [2048, 1021, 17]);
        let stalled: Vec<_> = (0..40).map(|_| fill(65_000)).collect();
        assert_eq!(stalled[39].len(), SHORT_QUEUE);
        drop(stalled);
        assert_eq!(fill(100).len(), 2048);
    }
}
