//! Makes up for a receive buffer that the kernel keeps small, which a pod cannot change.
//!
//! Such a buffer overflows whenever the runtime is busy for a few milliseconds, and the sender takes that for congestion.
//! While packets arrive fast, a thread therefore moves what waits in the socket to a queue in memory.

use std::collections::VecDeque;
use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker, ready};
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use quinn::udp::{RecvMeta, Transmit, UdpSocketState};
use quinn::{AsyncUdpSocket, UdpPoller};

/// The time between two visits of the thread. 1 Gbit/s fills half of a default buffer in it.
const TICK: Duration = Duration::from_millis(1);
/// Packets arrive fast if so many bytes take less than [`FAST_WITHIN`] (about 100 Mbit/s).
const FAST_BYTES: usize = 256 << 10;
const FAST_WITHIN: Duration = Duration::from_millis(20);
/// How often the thread visits after packets last arrived fast.
const VISITS: u32 = 250;
/// The most that one receive returns, with offload.
const MESSAGE_MAX: usize = 64 << 10;
/// What a queued message costs beside its bytes.
const MESSAGE_OVERHEAD: usize = 128;

#[derive(Debug)]
pub(super) struct SpillingSocket {
    inner: Arc<dyn AsyncUdpSocket>,
    /// Held during every receive, which keeps packets in order.
    queue: Mutex<Queue>,
    arrives_fast: SyncSender<()>,
}

#[derive(Debug)]
struct Queue {
    /// A duplicate of the inner socket.
    socket: UdpSocket,
    state: UdpSocketState,
    messages: VecDeque<(RecvMeta, Vec<u8>)>,
    bytes: usize,
    capacity: usize,
    receiver: Waker,
    received: usize,
    received_since: Instant,
}

impl SpillingSocket {
    /// `socket` is a duplicate of `inner`. The queue holds `capacity` bytes.
    pub(super) fn new(inner: Arc<dyn AsyncUdpSocket>, socket: UdpSocket, capacity: usize) -> io::Result<Arc<Self>> {
        let queue = Mutex::new(Queue {
            state: UdpSocketState::new((&socket).into())?,
            socket,
            messages: VecDeque::new(),
            bytes: 0,
            capacity,
            receiver: Waker::noop().clone(),
            received: 0,
            received_since: Instant::now(),
        });
        let (arrives_fast, calls) = sync_channel(1);
        let socket = Arc::new(Self { inner, queue, arrives_fast });
        let watched = Arc::downgrade(&socket);
        std::thread::Builder::new().name("udp-spill".into()).spawn(move || visit_on_call(&watched, &calls))?;
        Ok(socket)
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock()
    }
}

/// Returns when the socket is dropped.
#[expect(clippy::disallowed_methods, reason = "this thread must run while the runtime is busy")]
fn visit_on_call(socket: &Weak<SpillingSocket>, calls: &Receiver<()>) {
    let mut space = vec![0; MESSAGE_MAX];
    for () in calls {
        for _ in 0..VISITS {
            std::thread::sleep(TICK);
            let Some(socket) = socket.upgrade() else { return };
            let receiver = socket.queue().fill(&mut space);
            receiver.into_iter().for_each(Waker::wake);
        }
    }
}

impl Queue {
    /// Takes what waits in the socket. Returns the receiver, if there is something for it.
    fn fill(&mut self, space: &mut [u8]) -> Option<Waker> {
        let mut meta = [RecvMeta::default()];
        while self.bytes < self.capacity
            && self.state.recv((&self.socket).into(), &mut [IoSliceMut::new(space)], &mut meta).is_ok()
        {
            self.bytes += meta[0].len + MESSAGE_OVERHEAD;
            self.messages.push_back((meta[0], space[..meta[0].len].to_vec()));
        }
        (!self.messages.is_empty()).then(|| self.receiver.clone())
    }

    /// Truncates a message that is longer than its buffer, as the kernel does.
    fn take(&mut self, buffers: &mut [IoSliceMut<'_>], meta: &mut [RecvMeta]) -> usize {
        let count = self.messages.len().min(buffers.len()).min(meta.len());
        for (index, (described, bytes)) in self.messages.drain(..count).enumerate() {
            let length = bytes.len().min(buffers[index].len());
            buffers[index][..length].copy_from_slice(&bytes[..length]);
            meta[index] = described;
            meta[index].len = length;
            self.bytes -= bytes.len() + MESSAGE_OVERHEAD;
        }
        count
    }

    /// Returns whether these bytes complete an amount that has arrived fast.
    fn count(&mut self, bytes: usize) -> bool {
        self.received += bytes;
        if self.received < FAST_BYTES {
            return false;
        }
        self.received = 0;
        std::mem::replace(&mut self.received_since, Instant::now()).elapsed() < FAST_WITHIN
    }
}

impl AsyncUdpSocket for SpillingSocket {
    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        buffers: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        let mut queue = self.queue();
        queue.receiver.clone_from(cx.waker());
        let count = match queue.take(buffers, meta) {
            0 => ready!(self.inner.poll_recv(cx, buffers, meta))?,
            count => count,
        };
        if queue.count(meta[..count].iter().map(|it| it.len).sum()) {
            // If the channel is full, the thread has been called already.
            let _ = self.arrives_fast.try_send(());
        }
        Poll::Ready(Ok(count))
    }

    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        Arc::clone(&self.inner).create_io_poller()
    }

    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        self.inner.try_send(transmit)
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.inner.local_addr()
    }

    fn max_transmit_segments(&self) -> usize {
        self.inner.max_transmit_segments()
    }

    fn max_receive_segments(&self) -> usize {
        self.inner.max_receive_segments()
    }

    fn may_fragment(&self) -> bool {
        self.inner.may_fragment()
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use quinn::{Runtime, TokioRuntime};

    use super::*;

    #[tokio::test]
    async fn more_packets_than_the_socket_holds_arrive_in_order_and_the_queue_has_a_limit() {
        let plain = UdpSocket::bind("127.0.0.1:0").unwrap();
        socket2::SockRef::from(&plain).set_recv_buffer_size(32 << 10).unwrap();
        let inner = TokioRuntime.wrap_udp_socket(plain.try_clone().unwrap()).unwrap();
        let socket = SpillingSocket::new(inner, plain, 195 * (1000 + MESSAGE_OVERHEAD)).unwrap();
        let peer = UdpSocket::bind("127.0.0.1:0").unwrap();
        let mut space = vec![0; MESSAGE_MAX];
        for number in 0..200 {
            peer.send_to(&[number; 1000], socket.local_addr().unwrap()).unwrap();
            socket.queue().fill(&mut space);
        }
        assert_eq!(socket.queue().messages.len(), 195);
        for number in 0..200 {
            let mut meta = [RecvMeta::default()];
            let receive = poll_fn(|cx| socket.poll_recv(cx, &mut [IoSliceMut::new(&mut space)], &mut meta));
            tokio::time::timeout(Duration::from_secs(5), receive).await.unwrap().unwrap();
            assert_eq!(space[..meta[0].len], [number; 1000]);
        }
        assert_eq!(socket.queue().bytes, 0);
    }
}
