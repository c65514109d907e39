//! The QUIC datagrams of one connection, as a side channel for each of its streams. [`crate::flows::datagrams`] describes the
//! wire format and relays UDP flows over these channels.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use bytes::{Bytes, BytesMut};
use parking_lot::{Mutex, MutexGuard};
use proxy::udp::capsule::{put_varint, take_varint};
use proxy::udp::drop_oldest::DropOldestQueue;
use proxy::udp::flow::QUEUE_CAPACITY;
use tokio_util::task::AbortOnDropHandle;

use crate::tunnel::quic::{DATAGRAMS_UNSENT, congestion_window};
use crate::tunnel::writes::Writes;

/// How long a datagram may wait for its connection to send it; a packet of a voice call is useless later.
const MAX_QUEUE_DELAY: Duration = Duration::from_millis(200);
/// Bytes that may wait however slow the connection is.
const MIN_QUEUED_BYTES: u64 = 4096;

/// How long a new flow may use its stream for datagrams that would be dropped. Those that a workload sent while the flow was
/// being opened come all at once, before the congestion window has grown.
const FIRST_BURST: Duration = Duration::from_secs(1);

/// The datagrams of one QUIC connection, by the stream that they belong to.
#[derive(Debug)]
pub(crate) struct DatagramDemux {
    connection: quinn::Connection,
    /// Never held across an await.
    flows: Mutex<BTreeMap<u64, Arc<DropOldestQueue>>>,
    /// Aborted on drop, because it keeps the connection open.
    _receiving: AbortOnDropHandle<()>,
}

impl DatagramDemux {
    /// Dispatches the datagrams of a connection, until it ends or the last reference is dropped.
    pub(crate) fn spawn(connection: quinn::Connection) -> Arc<Self> {
        Arc::new_cyclic(|own: &Weak<Self>| {
            let own = own.clone();
            let from = connection.clone();
            let receiving = telemetry::spawn(async move {
                while let Ok(datagram) = from.read_datagram().await {
                    let Some(own) = own.upgrade() else { return };
                    own.dispatch(datagram);
                }
            });
            Self { connection, flows: Mutex::default(), _receiving: AbortOnDropHandle::new(receiving) }
        })
    }

    /// The datagrams of one flow, until the guard is dropped.
    pub(crate) fn register(self: &Arc<Self>, stream: u64) -> FlowDatagrams {
        let queue = Arc::new(DropOldestQueue::new(QUEUE_CAPACITY));
        self.flows().insert(stream, Arc::clone(&queue));
        FlowDatagrams {
            demux: Arc::clone(self),
            stream,
            queue,
            opened: Instant::now(),
            is_bursting: AtomicBool::new(false),
            writes: None,
        }
    }

    /// Drops datagrams of unknown streams.
    fn dispatch(&self, mut datagram: Bytes) {
        let queue = take_varint(&mut datagram).and_then(|stream| self.flows().get(&stream).cloned());
        if let Some(queue) = queue {
            queue.put(datagram);
        }
    }

    fn flows(&self) -> MutexGuard<'_, BTreeMap<u64, Arc<DropOldestQueue>>> {
        self.flows.lock()
    }
}

/// The datagrams of one flow.
#[derive(Debug)]
pub(crate) struct FlowDatagrams {
    demux: Arc<DatagramDemux>,
    stream: u64,
    queue: Arc<DropOldestQueue>,
    opened: Instant,
    /// The rest of the first burst goes on the stream too, so that it stays in order.
    is_bursting: AtomicBool,
    writes: Option<Arc<Writes>>,
}

impl FlowDatagrams {
    /// Notes the datagrams that it sends as writes.
    pub(crate) fn noting(mut self, writes: Option<Arc<Writes>>) -> Self {
        self.writes = writes;
        self
    }

    /// The datagrams that have arrived for this flow.
    pub(crate) fn received(&self) -> &DropOldestQueue {
        &self.queue
    }

    /// Sends a datagram on the side channel, if it fits.
    pub(crate) fn send(&self, payload: &[u8]) -> SendOutcome {
        let is_new = || self.opened.elapsed() < FIRST_BURST;
        if self.is_bursting.load(Ordering::Relaxed) && is_new() {
            return SendOutcome::UseStream;
        }
        let connection = &self.demux.connection;
        let Some(most) = connection.max_datagram_size() else { return SendOutcome::UseStream };
        let mut datagram = BytesMut::with_capacity(payload.len() + 8);
        put_varint(self.stream, &mut datagram);
        datagram.extend_from_slice(payload);
        if datagram.len() > most {
            return SendOutcome::UseStream;
        }
        let waiting = DATAGRAMS_UNSENT.saturating_sub(connection.datagram_send_buffer_space()) as u64;
        let most_waiting = || {
            let window = congestion_window(connection);
            let rtt = connection.rtt();
            mesh::transport::max_queued_datagram_bytes(window, rtt, MAX_QUEUE_DELAY, MIN_QUEUED_BYTES)
        };
        // The first test saves the connection's locks in the second.
        if waiting > MIN_QUEUED_BYTES && is_new() {
            self.is_bursting.store(true, Ordering::Relaxed);
            return SendOutcome::UseStream;
        }
        if waiting > MIN_QUEUED_BYTES && waiting > most_waiting() {
            return SendOutcome::Dropped;
        }
        self.writes.iter().for_each(|writes| writes.record(Instant::now()));
        match connection.send_datagram(datagram.freeze()) {
            Ok(()) => SendOutcome::Sent,
            Err(_) => SendOutcome::UseStream,
        }
    }
}

impl Drop for FlowDatagrams {
    fn drop(&mut self) {
        self.demux.flows().remove(&self.stream);
    }
}

/// The result of sending a datagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SendOutcome {
    /// It was sent.
    Sent,
    /// The queue is so long that it would arrive too late.
    Dropped,
    /// It is too long for the path, the peer accepts none, or it is part of a new flow's first burst.
    UseStream,
}
