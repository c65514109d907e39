//! Hands the kernel up to 64 KiB of packets in one call. quinn stops at ten packets, and the kernel's work for a call, on
//! both machines, hardly depends on its size.
//!
//! Each task of quinn owns a batch. The socket adds to it while the task is polled, and it is sent before the poll returns, so
//! no packet waits for a timer or for another task.

use std::cell::RefCell;
use std::io::{self, IoSliceMut};
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Instant;

use quinn::udp::{EcnCodepoint, RecvMeta, Transmit};
use quinn::{AsyncTimer, AsyncUdpSocket, Runtime, UdpPoller};

/// The packets that quinn sends in one call while it has more.
const QUINN_SEGMENTS: usize = 10;
/// The bytes of one call: what an IP packet holds besides its headers.
const BATCH_BYTES: usize = 65_000;

thread_local! {
    /// The batch of the task that is being polled; `None` outside of such a poll.
    static OF_TASK: RefCell<Option<Option<Batch>>> = const { RefCell::new(None) };
}

/// A runtime whose tasks and sockets join sends.
#[derive(Debug)]
pub(super) struct JoiningRuntime(pub(super) Arc<dyn Runtime>);

impl Runtime for JoiningRuntime {
    fn new_timer(&self, at: Instant) -> Pin<Box<dyn AsyncTimer>> {
        self.0.new_timer(at)
    }

    fn spawn(&self, future: Pin<Box<dyn Future<Output = ()> + Send>>) {
        self.0.spawn(Box::pin(JoiningTask { future, batch: None, writable: None }));
    }

    fn wrap_udp_socket(&self, socket: UdpSocket) -> io::Result<Arc<dyn AsyncUdpSocket>> {
        Ok(Arc::new(JoiningSocket(self.0.wrap_udp_socket(socket)?)))
    }

    fn now(&self) -> Instant {
        self.0.now()
    }
}

/// What the packets of one call have in common.
type Envelope = (SocketAddr, Option<EcnCodepoint>, Option<IpAddr>);

fn envelope(transmit: &Transmit<'_>) -> Envelope {
    (transmit.destination, transmit.ecn, transmit.src_ip)
}

/// Packets for one call. All but the last have the same size.
struct Batch {
    socket: Arc<dyn AsyncUdpSocket>,
    envelope: Envelope,
    segment_size: usize,
    contents: Vec<u8>,
}

impl Batch {
    /// `None` if these packets are better sent without a copy: no more follow them, or no more fit.
    fn begin(socket: &Arc<dyn AsyncUdpSocket>, transmit: &Transmit<'_>) -> Option<Self> {
        let length = transmit.contents.len();
        let segment_size =
            transmit.segment_size.filter(|size| length == QUINN_SEGMENTS * size && 2 * length <= BATCH_BYTES)?;
        let mut contents = Vec::with_capacity(BATCH_BYTES);
        contents.extend_from_slice(transmit.contents);
        Some(Self { socket: Arc::clone(socket), envelope: envelope(transmit), segment_size, contents })
    }

    fn has_room(&self, bytes: usize) -> bool {
        let most = BATCH_BYTES.min(self.socket.max_transmit_segments() * self.segment_size);
        self.contents.len().is_multiple_of(self.segment_size) && self.contents.len() + bytes <= most
    }

    /// Whether the packets were added.
    fn add(&mut self, socket: &Arc<dyn AsyncUdpSocket>, transmit: &Transmit<'_>) -> bool {
        let length = transmit.contents.len();
        let has_size = transmit.segment_size.map_or(length <= self.segment_size, |size| size == self.segment_size);
        let fits = has_size
            && self.has_room(length)
            && self.envelope == envelope(transmit)
            && Arc::ptr_eq(&self.socket, socket);
        if fits {
            self.contents.extend_from_slice(transmit.contents);
        }
        fits
    }

    fn send(&self) -> io::Result<()> {
        let (destination, ecn, src_ip) = self.envelope;
        let segment_size = Some(self.segment_size);
        self.socket.try_send(&Transmit { destination, ecn, contents: &self.contents, segment_size, src_ip })
    }
}

struct JoiningTask {
    future: Pin<Box<dyn Future<Output = ()> + Send>>,
    /// Between polls, packets that the kernel had no room for.
    batch: Option<Batch>,
    /// Set while they wait.
    writable: Option<Pin<Box<dyn UdpPoller>>>,
}

impl JoiningTask {
    fn poll_joining(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        OF_TASK.set(Some(self.batch.take()));
        let polled = self.future.as_mut().poll(cx);
        self.batch = OF_TASK.take().flatten();
        polled
    }

    /// Any error but a full buffer loses the packets, which QUIC then repeats.
    fn poll_send(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let Some(batch) = &self.batch else { return Poll::Ready(()) };
        while batch.send().is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock) {
            let writable = self.writable.get_or_insert_with(|| Arc::clone(&batch.socket).create_io_poller());
            if ready!(writable.as_mut().poll_writable(cx)).is_err() {
                break;
            }
        }
        (self.batch, self.writable) = (None, None);
        Poll::Ready(())
    }
}

impl Future for JoiningTask {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        ready!(self.poll_send(cx));
        let mut polled = self.poll_joining(cx);
        // quinn ends a poll after two calls.
        let has_room = |batch: &Batch| batch.has_room(2 * QUINN_SEGMENTS * batch.segment_size);
        if polled.is_pending() && self.batch.as_ref().is_some_and(has_room) {
            polled = self.poll_joining(cx);
        }
        // A connection that has ended needs no more packets sent.
        let _blocked = self.poll_send(cx);
        polled
    }
}

#[derive(Debug)]
struct JoiningSocket(Arc<dyn AsyncUdpSocket>);

impl AsyncUdpSocket for JoiningSocket {
    fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
        OF_TASK.with_borrow_mut(|of_task| {
            let Some(batch) = of_task else { return self.0.try_send(transmit) };
            if let Some(open) = batch {
                if open.add(&self.0, transmit) {
                    return Ok(());
                }
                open.send()?;
            }
            *batch = Batch::begin(&self.0, transmit);
            if batch.is_some() { Ok(()) } else { self.0.try_send(transmit) }
        })
    }

    fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
        Arc::clone(&self.0).create_io_poller()
    }

    fn poll_recv(
        &self,
        cx: &mut Context<'_>,
        buffers: &mut [IoSliceMut<'_>],
        meta: &mut [RecvMeta],
    ) -> Poll<io::Result<usize>> {
        self.0.poll_recv(cx, buffers, meta)
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()
    }

    fn max_transmit_segments(&self) -> usize {
        self.0.max_transmit_segments()
    }

    fn max_receive_segments(&self) -> usize {
        self.0.max_receive_segments()
    }

    fn may_fragment(&self) -> bool {
        self.0.may_fragment()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;
    use std::future::poll_fn;
    use std::task::Waker;

    use identity::{DUMMY_SERVER_NAME, PeerPolicy};
    use parking_lot::Mutex;
    use quinn::congestion::CubicConfig;
    use quinn::{ClientConfig, Endpoint, EndpointConfig, ServerConfig, TokioRuntime, TransportConfig};

    use super::*;
    use crate::tests::world::Trust;

    /// Records the packets of each call, after it has refused some calls.
    #[derive(Debug, Default)]
    struct Kernel {
        /// Where the packets go on to.
        real: Option<Arc<dyn AsyncUdpSocket>>,
        refusals: Mutex<usize>,
        calls: Mutex<Vec<Vec<Vec<u8>>>>,
    }

    #[derive(Debug)]
    struct NeverWritable;

    impl UdpPoller for NeverWritable {
        fn poll_writable(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
            Poll::Pending
        }
    }

    impl AsyncUdpSocket for Kernel {
        fn try_send(&self, transmit: &Transmit<'_>) -> io::Result<()> {
            let mut refusals = self.refusals.lock();
            if *refusals > 0 {
                *refusals -= 1;
                return Err(io::ErrorKind::WouldBlock.into());
            }
            let packets = transmit.contents.chunks(transmit.segment_size.unwrap_or(usize::MAX));
            self.calls.lock().push(packets.map(<[u8]>::to_vec).collect());
            self.real.as_ref().map_or(Ok(()), |real| real.try_send(transmit))
        }

        fn create_io_poller(self: Arc<Self>) -> Pin<Box<dyn UdpPoller>> {
            self.real.clone().map_or(Box::pin(NeverWritable), AsyncUdpSocket::create_io_poller)
        }

        fn poll_recv(
            &self,
            cx: &mut Context<'_>,
            buffers: &mut [IoSliceMut<'_>],
            meta: &mut [RecvMeta],
        ) -> Poll<io::Result<usize>> {
            self.real.as_ref().unwrap().poll_recv(cx, buffers, meta)
        }

        fn local_addr(&self) -> io::Result<SocketAddr> {
            self.real.as_ref().unwrap().local_addr()
        }

        fn max_receive_segments(&self) -> usize {
            64
        }

        fn max_transmit_segments(&self) -> usize {
            64
        }
    }

    /// The packets in each call to the kernel, for a task that makes two sends in a poll, as quinn does. A send has a number
    /// of packets, their size, and a port. All packets must arrive unchanged and in order.
    fn calls(sends: &[(usize, usize, u16)], refusals: usize) -> Vec<usize> {
        let kernel = Arc::new(Kernel { refusals: refusals.into(), ..Kernel::default() });
        let socket = JoiningSocket(kernel.clone());
        let numbered =
            sends.iter().zip(0..).map(|((count, size, port), number)| (vec![vec![number; *size]; *count], *port));
        let mut left: VecDeque<(Vec<Vec<u8>>, u16)> = numbered.collect();
        let expected: Vec<Vec<u8>> = left.iter().flat_map(|(packets, _)| packets.clone()).collect();
        let future = Box::pin(poll_fn(move |_| {
            for _ in 0..2 {
                let Some((packets, port)) = left.front() else { break };
                let destination = ([127, 0, 0, 1], *port).into();
                let segment_size = (packets.len() > 1).then(|| packets[0].len());
                let transmit =
                    Transmit { destination, ecn: None, contents: &packets.concat(), segment_size, src_ip: None };
                if socket.try_send(&transmit).is_ok() {
                    left.pop_front();
                }
            }
            Poll::Pending
        }));
        let mut task = JoiningTask { future, batch: None, writable: None };
        for _ in 0..sends.len() + refusals {
            assert!(Pin::new(&mut task).poll(&mut Context::from_waker(Waker::noop())).is_pending());
        }
        let calls = kernel.calls.lock();
        assert!(calls.concat() == expected);
        calls.iter().map(Vec::len).collect()
    }

    const FULL: (usize, usize, u16) = (10, 1452, 1);

    #[test]
    fn full_sends_are_joined_up_to_the_size_of_a_call() {
        assert_eq!(calls(&[FULL; 9], 0), [40, 40, 10]);
        assert_eq!(calls(&[FULL, (3, 1452, 1), (1, 50, 1), (1, 50, 1)], 0), [14, 1]);
        assert_eq!(calls(&[(10, 6500, 1); 2], 0), [10, 10]);
    }

    #[test]
    fn packets_of_another_size_or_for_another_peer_get_their_own_call() {
        assert_eq!(calls(&[FULL, (10, 1200, 1), (10, 1200, 2), (1, 1452, 2)], 0), [10, 10, 10, 1]);
    }

    #[test]
    fn a_full_socket_buffer_loses_nothing() {
        assert_eq!(calls(&[FULL; 5], 3), [40, 10]);
        assert_eq!(calls(&[FULL, (1, 50, 2), FULL], 3), [10, 1, 10]);
    }

    /// The other tests imitate how quinn sends. This one fails if a new version of quinn sends differently.
    #[tokio::test]
    async fn the_sends_of_quinn_are_joined() {
        let trust = Trust::new();
        let crypto = trust.west_gateway().quic_server_config(PeerPolicy::AnyKnown, &[api::TUNNEL_ALPN]).unwrap();
        let server = Endpoint::server(ServerConfig::with_crypto(crypto), ([127, 0, 0, 1], 0).into()).unwrap();
        let socket = TokioRuntime.wrap_udp_socket(UdpSocket::bind("127.0.0.1:0").unwrap()).unwrap();
        let kernel = Arc::new(Kernel { real: Some(socket), ..Kernel::default() });
        let socket = Arc::new(JoiningSocket(kernel.clone()));
        let runtime = Arc::new(JoiningRuntime(Arc::new(TokioRuntime)));
        let client = Endpoint::new_with_abstract_socket(EndpointConfig::default(), None, socket, runtime).unwrap();
        let crypto = trust.east_gateway().quic_client_config(PeerPolicy::AnyKnown, &[api::TUNNEL_ALPN]).unwrap();
        let mut congestion = CubicConfig::default();
        congestion.initial_window(4 << 20);
        let mut transport = TransportConfig::default();
        transport.congestion_controller_factory(Arc::new(congestion));
        let mut config = ClientConfig::new(crypto);
        config.transport_config(Arc::new(transport));
        let sent: Vec<u8> = (0..251).cycle().take(2 << 20).collect();
        let send = async {
            let connecting = client.connect_with(config, server.local_addr().unwrap(), DUMMY_SERVER_NAME).unwrap();
            let connection = connecting.await.unwrap();
            connection.open_uni().await.unwrap().write_all(&sent).await.unwrap();
            connection
        };
        let receive = async {
            let connection = server.accept().await.unwrap().await.unwrap();
            connection.accept_uni().await.unwrap().read_to_end(sent.len()).await.unwrap()
        };
        let (_open, received) = tokio::join!(send, receive);
        assert!(received == sent);
        let largest = kernel.calls.lock().iter().map(Vec::len).max().unwrap();
        assert!(largest > 2 * QUINN_SEGMENTS, "at most {largest} packets were sent in one call");
    }
}
