//! The UDP socket of tunnels: bulk that arrives on it is received in batches ([`mesh::transport::Batching`]).
//!
//! During a receive pause it is not registered for readiness: packets wake no task, and are received together after the
//! pause. As long as bulk continues, it pauses again and again, and is never registered.

use std::fmt;
use std::future::Future;
use std::io::{self, IoSliceMut};
use std::net::{SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Weak};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use mesh::transport::Batching;
use parking_lot::{Mutex, MutexGuard};
use prometheus_client::metrics::counter::Counter;
use quinn::udp::{RecvMeta, Transmit, UdpSocketState};
use quinn::{AsyncTimer, AsyncUdpSocket, Runtime, TokioRuntime, UdpPoller};
use tokio::io::Interest;
use tokio::time::{Sleep, sleep};

use super::min_rtt::SharedMinRtt;

/// What all sockets of the process have received during fast transfers.
pub(crate) static FAST_ARRIVALS: LazyLock<FastArrivals> = LazyLock::new(FastArrivals::default);

/// Counts the packets and buffers that arrive during fast transfers, to show whether the node merges packets before it
/// forwards them. At lower rates, packets arrive too far apart to be merged.
#[derive(Debug, Default)]
pub(crate) struct FastArrivals {
    packets: Counter,
    /// The number of buffers in which the kernel has delivered those packets.
    buffers: Counter,
}

impl FastArrivals {
    pub(crate) fn register(&self, registry: &telemetry::Registry) {
        let help = "UDP packets that were received during transfers above 320 Mbit/s";
        registry.register("isthmus_gateway_udp_fast_packets", help, self.packets.clone());

        let help = "Buffers in which the kernel handed over those packets; as many as packets if the node merges none";
        registry.register("isthmus_gateway_udp_fast_buffers", help, self.buffers.clone());
    }
}

/// Tokio, with such sockets, which read the RTT to the peers.
#[derive(Debug)]
pub(super) struct BatchingRuntime(pub(super) SharedMinRtt);

impl Runtime for BatchingRuntime {
    fn new_timer(&self, at: Instant) -> Pin<Box<dyn AsyncTimer>> {
        TokioRuntime.new_timer(at)
    }

    fn spawn(&self, future: Pin<Box<dyn Future<Output = ()> + Send>>) {
        TokioRuntime.spawn(future);
    }

    fn wrap_udp_socket(&self, socket: UdpSocket) -> io::Result<Arc<dyn AsyncUdpSocket>> {
        // Makes it non-blocking, too.
        let state = UdpSocketState::new((&socket).into())?;
        let incoming = ReceiveHalf::new(socket.try_clone()?, self.0.clone());
        Ok(Arc::new(Socket {
            socket,
            state,
            receive_half: Mutex::new(incoming),
            send_blocked: AtomicBool::new(false),
            writable: Mutex::default(),
        }))
    }

    fn now(&self) -> Instant {
        TokioRuntime.now()
    }
}

/// The retry delay after the kernel has rejected a packet, if the socket cannot be registered.
const SEND_RETRY_DELAY: Duration = Duration::from_millis(1);

/// A duplicate of the socket, registered with tokio: its events wake the process as long as it exists.
type TokioSocket = tokio::net::UdpSocket;

#[derive(Debug)]
struct Socket {
    socket: UdpSocket,
    state: UdpSocketState,
    /// Used by the one task that receives; never contended.
    receive_half: Mutex<ReceiveHalf>,
    /// The kernel has rejected a packet, and the socket was not seen writable since.
    send_blocked: AtomicBool,
    /// The registration for writability, while a task waits for it.
    writable: Mutex<Weak<TokioSocket>>,
}

/// The receiving half.
#[derive(Debug)]
struct ReceiveHalf {
    batching: Batching,
    min_rtt: SharedMinRtt,
    /// The socket as registered with the runtime for receiving; `None` during a pause.
    registered: Option<TokioSocket>,
    /// For the next registration; kept so that it never fails for lack of file descriptors.
    unregistered: Option<UdpSocket>,
    paused: bool,
    /// The end of the pause.
    pause_timer: Pin<Box<Sleep>>,
}

impl ReceiveHalf {
    fn new(again: UdpSocket, min_rtt: SharedMinRtt) -> Self {
        let batching = Batching::new(TokioRuntime.now());
        let pause_timer = Box::pin(sleep(Duration::ZERO));
        Self { batching, min_rtt, registered: None, unregistered: Some(again), paused: false, pause_timer }
    }

    /// Receives available packets with `receive`, or is woken when there may be some.
    fn poll(
        &mut self,
        cx: &mut Context<'_>,
        socket: &UdpSocket,
        mut receive: impl FnMut() -> io::Result<usize>,
    ) -> Poll<io::Result<usize>> {
        if self.paused {
            ready!(Future::poll(self.pause_timer.as_mut(), cx));
            self.paused = false;
        }
        loop {
            let received = match &self.registered {
                Some(watch) => {
                    ready!(watch.poll_recv_ready(cx))?;
                    watch.try_io(Interest::READABLE, &mut receive)
                }
                // After a pause there likely are packets, so it receives before it registers.
                None => receive(),
            };
            match received {
                Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                    if self.registered.is_none() {
                        let again = self.unregistered.take().map_or_else(|| socket.try_clone(), Ok)?;
                        self.registered = Some(TokioSocket::from_std(again)?);
                    }
                }
                received => return Poll::Ready(received),
            }
        }
    }

    /// Records received packets, and pauses receiving if batching calls for it. `is_drained` is true if no more packets
    /// are available.
    fn received(&mut self, meta: &[RecvMeta], is_drained: bool) {
        let packets = meta.iter().map(|it| it.len.div_ceil(it.stride.max(1))).sum();
        let bytes = meta.iter().map(|it| it.len).sum();
        let now = TokioRuntime.now();
        let pause = self.batching.received(now, packets, bytes, self.min_rtt.get(now));
        if self.batching.is_fast() {
            FAST_ARRIVALS.packets.inc_by(packets as u64);
            FAST_ARRIVALS.buffers.inc_by(meta.len() as u64);
        }

        if let Some(pause) = pause.filter(|_| is_drained) {
            if let Some(watch) = self.registered.take() {
                self.unregistered = watch.into_std().ok();
            }
            self.paused = true;
            self.pause_timer.as_mut().reset((now + pause).into());
        }
    }
}

impl Socket {
    /// Waits until the kernel accepts packets again.
    async fn until_writable(&self) -> io::Result<()> {
        match self.register_for_writable() {
            Ok(watch) => watch.writable().await?,
            // Such as too many open files. An error would end the connection.
            Err(_) => sleep(SEND_RETRY_DELAY).await,
        }
        self.send_blocked.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// Shared by all that wait, and dropped with the last of them.
    fn register_for_writable(&self) -> io::Result<Arc<TokioSocket>> {
        let mut shared = self.writable();
        if let Some(watch) = shared.upgrade() {
            return Ok(watch);
        }
        let watch = Arc::new(TokioSocket::from_std(self.socket.try_clone()?)?);
        *shared = Arc::downgrade(&watch);
        Ok(watch)
    }

    fn writable(&self) -> MutexGuard<'_, Weak<TokioSocket>> {
        self.writable.lock()
    }
}

impl AsyncUdpSocket for Socket {
    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        Box::pin(WritablePoller { socket: self, waiting: None })
    }

    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        let send = || self.state.send((&self.socket).into(), transmit);
        let watch = self.writable().upgrade();
        let sent = match watch {
            // So that a rejection clears the readiness for those that wait.
            Some(watch) => watch.try_io(Interest::WRITABLE, send),
            None => send(),
        };
        if sent.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock) {
            self.send_blocked.store(true, Ordering::Relaxed);
        }
        sent
    }

    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        buffers: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        let mut incoming = self.receive_half.lock();
        let receive = || self.state.recv((&self.socket).into(), buffers, meta);
        let count = ready!(incoming.poll(cx, &self.socket, receive))?;
        incoming.received(&meta[..count], count < buffers.len());
        Poll::Ready(Ok(count))
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.socket.local_addr()
    }

    fn max_transmit_segments(&self) -> usize {
        self.state.max_gso_segments()
    }

    fn max_receive_segments(&self) -> usize {
        self.state.gro_segments()
    }

    fn may_fragment(&self) -> bool {
        self.state.may_fragment()
    }
}

/// Lets one connection wait until the kernel accepts its packets.
struct WritablePoller {
    socket: Arc<Socket>,
    waiting: Option<Pin<Box<dyn Future<Output = io::Result<()>> + Send + Sync>>>,
}

impl UdpPoller for WritablePoller {
    fn poll_writable(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let this = &mut *self;
        if this.waiting.is_none() && !this.socket.send_blocked.load(Ordering::Relaxed) {
            return Poll::Ready(Ok(()));
        }
        let waiting = this.waiting.get_or_insert_with(|| {
            let socket = Arc::clone(&this.socket);
            Box::pin(async move { socket.until_writable().await })
        });
        let writable = ready!(waiting.as_mut().poll(cx));
        this.waiting = None;
        Poll::Ready(writable)
    }
}

impl fmt::Debug for WritablePoller {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("WritablePoller").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// The size of the available packets, or of the next ones.
    async fn receive(socket: &dyn AsyncUdpSocket) -> usize {
        let mut space = vec![0; 32 * 1500];
        let mut meta = [RecvMeta::default(); 32];
        let mut buffers: Vec<_> = space.chunks_mut(1500).map(IoSliceMut::new).collect();
        let count = poll_fn(|cx| socket.poll_recv(cx, &mut buffers, &mut meta)).await.unwrap();
        meta[..count].iter().map(|it| it.len).sum()
    }

    /// Five packets a millisecond (56 Mbit/s) for a tenth of a second, from peers with this RTT: in how many of these
    /// milliseconds the packets waited. All arrive.
    async fn waits(round_trip: Option<Duration>) -> usize {
        let min_rtt = SharedMinRtt::default();
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let address = socket.local_addr().unwrap();
        let socket = BatchingRuntime(min_rtt.clone()).wrap_udp_socket(socket).unwrap();
        let peer = UdpSocket::bind("127.0.0.1:0").unwrap();
        let mut sent = 0;
        let mut received = 0;
        let mut waits = 0;
        for _ in 0..100 {
            if let Some(rtt) = round_trip {
                min_rtt.record(TokioRuntime.now(), rtt);
            }
            for _ in 0..5 {
                sent += peer.send_to(&[1; 1400], address).unwrap();
            }
            let begun = TokioRuntime.now();
            while received < sent {
                received += receive(&*socket).await;
            }
            waits += usize::from(TokioRuntime.now() > begun);
            tokio::time::advance(MS).await;
        }
        assert_eq!(received, sent);
        waits
    }

    #[tokio::test(start_paused = true)]
    async fn bulk_with_a_long_rtt_is_received_in_batches_and_all_of_it_arrives() {
        let waits = waits(Some(80 * MS)).await;
        assert!(waits > 30, "{waits} of 100");
    }

    #[tokio::test(start_paused = true)]
    async fn nothing_with_a_short_rtt_waits() {
        assert_eq!(waits(Some(2 * MS)).await, 0);
        assert_eq!(waits(None).await, 0);
    }

    #[tokio::test]
    async fn after_a_refusal_it_is_registered_for_writability_as_long_as_a_task_waits() {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        let state = UdpSocketState::new((&socket).into()).unwrap();
        let receive_half = Mutex::new(ReceiveHalf::new(socket.try_clone().unwrap(), SharedMinRtt::default()));
        let send_blocked = AtomicBool::new(true);
        let socket = Arc::new(Socket { socket, state, receive_half, send_blocked, writable: Mutex::default() });
        let mut pollers = [Arc::clone(&socket).create_io_poller(), Arc::clone(&socket).create_io_poller()];
        for poller in &mut pollers {
            poll_fn(|cx| poller.as_mut().poll_writable(cx)).await.unwrap();
        }
        assert!(!socket.send_blocked.load(Ordering::Relaxed));
        assert!(socket.writable().upgrade().is_none());
    }
}
