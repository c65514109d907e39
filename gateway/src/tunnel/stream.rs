//! One stream of a tunnel as a byte stream, over either transport, with its measurements.
//!
//! [`ConnectionFlows`] tracks the streams of one connection: how many are bulk, and whose readers are slow.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use bytes::{Buf, Bytes};
use mesh::transport::{
    BULK_BYTES, DecayingByteCount, FlowClass, PacketCounts, StalledFlow, Transport, stalled_to_reset,
};
use parking_lot::Mutex;
use proxy::hbone::H2Io;
use proxy::io::copy::ChunkStream;
use proxy::io::stream::BoxFuture;
use proxy::transport::lane::LaneStream;
use quinn::{RecvStream, SendStream, VarInt};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_util::sync::CancellationToken;

use super::writes::Writes;
use crate::records::flow_bytes::FlowBytes;
use crate::tunnel::quic::Windows;
use crate::tunnel::quic::send_reserve::SendReserve;
use crate::tunnel::quic::side_channel::{DatagramDemux, FlowDatagrams};

/// The application error code of a stream that was reset.
const RESET: VarInt = VarInt::from_u32(1);
/// The application error code of a stream whose reader was too slow.
const SLOW_READER: VarInt = VarInt::from_u32(4);
/// How long the last bytes of a stream may take to be acknowledged before the flow counts as done.
const ACK_TIMEOUT: Duration = Duration::from_secs(5);

/// Both directions of a stream. Shutdown is the end of a direction; dropping it before is a reset of both.
pub(crate) struct TunnelIo {
    wire: TransportStream,
    meter: FlowMeter,
    /// Set once the stream carries the payload of a flow.
    payload: Option<FlowBytes>,
    /// Set if the connection owes an answer to what is written.
    writes: Option<Arc<Writes>>,
}

enum TransportStream {
    Quic {
        send: SendStream,
        recv: RecvStream,
        finished: bool,
        /// Resolves when the stream takes no more bytes; set once a lane carries them.
        stopped: Option<BoxFuture<'static, ()>>,
    },
    /// Boxed: it is much larger, and rare.
    Tcp(Box<H2Io>),
}

impl TunnelIo {
    pub(crate) fn quic(send: SendStream, recv: RecvStream, flows: &ConnectionFlows) -> Self {
        let meter = flows.register();
        // Fails only on a stream that has ended.
        let _ = send.set_priority(meter.priority);
        Self {
            wire: TransportStream::Quic { send, recv, finished: false, stopped: None },
            meter,
            payload: None,
            writes: None,
        }
    }

    pub(crate) fn tcp(io: H2Io, flows: &ConnectionFlows) -> Self {
        Self { wire: TransportStream::Tcp(Box::new(io)), meter: flows.register(), payload: None, writes: None }
    }

    /// Counts all that is read and written from now on.
    pub(crate) fn count_in(&mut self, bytes: FlowBytes) {
        self.payload = Some(bytes);
    }

    /// Notes all later writes and datagrams there.
    pub(crate) fn note_writes_in(&mut self, writes: Arc<Writes>) {
        self.writes = Some(writes);
    }

    /// The transport that carries this stream.
    pub(crate) fn transport(&self) -> Transport {
        match self.wire {
            TransportStream::Quic { .. } => Transport::Quic,
            TransportStream::Tcp(_) => Transport::Tcp,
        }
    }

    /// The streams of its connection.
    pub(crate) fn flows(&self) -> &ConnectionFlows {
        &self.meter.flows
    }

    /// The stream's side channel for datagrams; none over TCP.
    pub(crate) fn datagrams(&self) -> Option<FlowDatagrams> {
        let TransportStream::Quic { send, .. } = &self.wire else { return None };
        self.meter
            .flows
            .0
            .quic
            .as_ref()
            .map(|quic| quic.datagrams.register(send.id().index()).noting(self.writes.clone()))
    }

    /// Cancelled when the flow is to be reset because its reader is too slow.
    pub(crate) fn too_slow(&self) -> CancellationToken {
        self.meter.state.reset.clone()
    }

    /// Waits until the peer has acknowledged everything, so that closing the connection loses nothing. Over TCP the
    /// connection itself ends only after its streams.
    pub(crate) fn wait_until_acked(&self) -> impl Future<Output = ()> + use<> {
        let stopped = match &self.wire {
            TransportStream::Quic { send, .. } => Some(send.stopped()),
            TransportStream::Tcp(_) => None,
        };
        async move {
            if let Some(stopped) = stopped {
                let _ = tokio::time::timeout(ACK_TIMEOUT, stopped).await;
            }
        }
    }
}

/// Whether an error of a stream says that the peer reset it, and not that the connection failed.
pub(crate) fn is_reset(error: &io::Error) -> bool {
    let Some(source) = error.get_ref() else { return false };
    let read =
        source.downcast_ref::<quinn::ReadError>().is_some_and(|error| matches!(error, quinn::ReadError::Reset(_)));
    let write = || {
        source.downcast_ref::<quinn::WriteError>().is_some_and(|error| matches!(error, quinn::WriteError::Stopped(_)))
    };
    let http2 = || source.downcast_ref::<h2::Error>().is_some_and(|error| error.is_reset() && error.is_remote());
    read || write() || http2()
}

impl AsyncRead for TunnelIo {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let this = &mut *self;
        this.meter.clear_stalled();
        let before = buffer.filled().len();
        ready!(match &mut this.wire {
            TransportStream::Quic { recv, .. } => AsyncRead::poll_read(Pin::new(recv), cx, buffer),
            TransportStream::Tcp(io) => Pin::new(io).poll_read(cx, buffer),
        })?;
        let count = buffer.filled().len() - before;
        if count > 0 {
            this.meter.mark_stalled();
            this.record_bytes(count);
            if let Some(payload) = &this.payload {
                payload.from_tunnel.add(count);
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for TunnelIo {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let this = &mut *self;
        let count = ready!(match &mut this.wire {
            TransportStream::Quic { send, .. } => match AsyncWrite::poll_write(Pin::new(&mut *send), cx, bytes) {
                Poll::Pending => this.meter.write_to_reserve(send, cx, bytes).map(Ok),
                done @ Poll::Ready(_) => done,
            },
            TransportStream::Tcp(io) => Pin::new(io).poll_write(cx, bytes),
        })?;
        this.record_written(count);
        Poll::Ready(Ok(count))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.wire {
            TransportStream::Quic { .. } => Poll::Ready(Ok(())),
            TransportStream::Tcp(io) => Pin::new(io).poll_flush(cx),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match &mut self.wire {
            TransportStream::Quic { send, finished, .. } => {
                *finished = true;
                // Fails only when it was ended before.
                let _ = send.finish();
                Poll::Ready(Ok(()))
            }
            TransportStream::Tcp(io) => Pin::new(io).poll_shutdown(cx),
        }
    }
}

/// Chunks are read by copying: those of QUIC are as small as its packets.
impl ChunkStream for TunnelIo {
    fn poll_write_chunk(&mut self, cx: &mut Context<'_>, chunk: &mut Bytes) -> Poll<io::Result<()>> {
        let before = chunk.len();
        match &mut self.wire {
            // It keeps no state of its own, and leaves in the chunk what was not written.
            TransportStream::Quic { send, .. } => {
                let written = pin!(send.write_chunks(std::slice::from_mut(chunk))).poll(cx)?;
                if written.is_pending() {
                    let count = ready!(self.meter.write_to_reserve(send, cx, chunk));
                    chunk.advance(count);
                }
            }
            TransportStream::Tcp(io) => ready!(io.poll_write_chunk(cx, chunk))?,
        }
        self.record_written(before - chunk.len());
        Poll::Ready(Ok(()))
    }
}

impl LaneStream for TunnelIo {
    fn poll_broken(&mut self, cx: &mut Context<'_>) -> Poll<io::Error> {
        if self.meter.class == FlowClass::Bulk {
            // No bytes pass the stream any more, so nothing else would let it stop counting as bulk.
            self.record_bytes(0);
        }
        match &mut self.wire {
            TransportStream::Quic { send, stopped, .. } => {
                let waiting = stopped.get_or_insert_with(|| {
                    let stopped = send.stopped();
                    Box::pin(async move { drop(stopped.await) })
                });
                ready!(waiting.as_mut().poll(cx));
                *stopped = None;
                Poll::Ready(io::Error::new(io::ErrorKind::ConnectionReset, "the stream between the gateways was reset"))
            }
            TransportStream::Tcp(io) => io.poll_broken(cx),
        }
    }
}

impl TunnelIo {
    fn record_written(&mut self, bytes: usize) {
        self.record_bytes(bytes);
        if let Some(writes) = &self.writes {
            writes.record(self.meter.recent_bytes.added_at());
        }
        if let Some(payload) = &self.payload {
            payload.to_tunnel.add(bytes);
        }
    }

    fn record_bytes(&mut self, bytes: usize) {
        let Some(priority) = self.meter.record_bytes(bytes) else { return };
        if let TransportStream::Quic { send, .. } = &self.wire {
            // Fails only on a stream that has ended.
            let _ = send.set_priority(priority);
        }
    }
}

impl Drop for TunnelIo {
    fn drop(&mut self) {
        let slow = self.meter.state.reset.is_cancelled();
        match &mut self.wire {
            TransportStream::Quic { send, recv, finished, .. } => {
                let code = if slow { SLOW_READER } else { RESET };
                if !*finished || slow {
                    // quinn would send FIN, which would make a reset flow look complete.
                    let _ = send.reset(code);
                }
                if slow {
                    let _ = recv.stop(code);
                }
            }
            TransportStream::Tcp(_) => {}
        }
    }
}

/// What is measured on one stream.
#[derive(Debug)]
struct FlowMeter {
    flows: ConnectionFlows,
    id: u64,
    state: Arc<FlowState>,
    recent_bytes: DecayingByteCount,
    class: FlowClass,
    priority: i32,
    /// What it has borrowed from the send reserve.
    debt: DecayingByteCount,
}

/// The shared state of one stream.
#[derive(Debug, Default)]
struct FlowState {
    /// When bytes were returned by the last read, in milliseconds since the connection's begin, plus one; 0: another
    /// read has begun since.
    stalled: AtomicU64,
    reset: CancellationToken,
}

impl FlowMeter {
    fn clear_stalled(&self) {
        self.state.stalled.store(0, Ordering::Relaxed);
    }

    fn mark_stalled(&self) {
        let ms = u64::try_from(self.flows.0.begun.elapsed().as_millis()).unwrap_or(u64::MAX - 1);
        self.state.stalled.store(ms + 1, Ordering::Relaxed);
        self.flows.0.last_read.store(ms, Ordering::Relaxed);
    }

    /// Repeats a blocked write, unless the flow is bulk.
    fn write_to_reserve(&mut self, send: &mut SendStream, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<usize> {
        let is_small = self.recent_bytes.class(Instant::now()) == FlowClass::Small;
        let reserve = self.flows.0.quic.as_ref().map(|quic| &quic.reserve).filter(|_| is_small);
        // The blocked write has registered the waker, so an error shows at the next one.
        let write = |bytes: &[u8]| match AsyncWrite::poll_write(Pin::new(send), cx, bytes) {
            Poll::Ready(Ok(count)) => Some(count),
            Poll::Ready(Err(_)) | Poll::Pending => None,
        };
        reserve.and_then(|reserve| reserve.write(&mut self.debt, bytes, write)).map_or(Poll::Pending, Poll::Ready)
    }

    /// Counts bytes; the new priority, if it has changed.
    fn record_bytes(&mut self, bytes: usize) -> Option<i32> {
        let now = Instant::now();
        self.recent_bytes.add(now, bytes);
        let class = self.recent_bytes.class(now);
        let priority = self.recent_bytes.priority(now);
        if class != self.class {
            self.class = class;
            self.flows.update_bulk_count(class);
        }
        (std::mem::replace(&mut self.priority, priority) != priority).then_some(priority)
    }
}

impl Drop for FlowMeter {
    fn drop(&mut self) {
        if self.class == FlowClass::Bulk {
            self.flows.update_bulk_count(FlowClass::Small);
        }
        self.flows.open().remove(&self.id);
    }
}

/// The streams of one connection; clones share them.
#[derive(Debug, Clone)]
pub(crate) struct ConnectionFlows(Arc<ConnectionFlowsInner>);

#[derive(Debug)]
struct ConnectionFlowsInner {
    begun: Instant,
    /// When any stream last returned bytes, in milliseconds since `begun`.
    last_read: AtomicU64,
    bulk: AtomicUsize,
    next: AtomicU64,
    /// Never held across an await.
    open: Mutex<BTreeMap<u64, Arc<FlowState>>>,
    quic: Option<QuicParts>,
}

/// What only a connection over QUIC has.
#[derive(Debug)]
struct QuicParts {
    connection: quinn::Connection,
    /// The peer's address in the handshake.
    first_address: SocketAddr,
    windows: Windows,
    datagrams: Arc<DatagramDemux>,
    reserve: SendReserve,
}

impl ConnectionFlows {
    /// Of a connection over TCP.
    pub(crate) fn new() -> Self {
        Self::new_inner(None)
    }

    /// Of a connection over QUIC, which has datagrams too. Gives it these windows.
    pub(crate) fn over_quic(connection: &quinn::Connection, windows: Windows) -> Self {
        windows.apply(connection);
        let datagrams = DatagramDemux::spawn(connection.clone());
        let reserve = SendReserve::new(connection.clone(), windows.send);
        let first_address = connection.remote_address();
        Self::new_inner(Some(QuicParts { connection: connection.clone(), first_address, windows, datagrams, reserve }))
    }

    fn new_inner(quic: Option<QuicParts>) -> Self {
        let (last_read, bulk, next, open) = Default::default();
        Self(Arc::new(ConnectionFlowsInner { begun: Instant::now(), last_read, bulk, next, open, quic }))
    }

    /// The packets that this end has sent on the connection; none over TCP.
    pub(crate) fn packet_counts(&self) -> PacketCounts {
        let path = self.0.quic.as_ref().map(|quic| quic.connection.stats().path).unwrap_or_default();
        PacketCounts { sent: path.sent_packets, lost: path.lost_packets }
    }

    /// Bytes per second that the path carries from this end, if a transfer has filled it.
    pub(crate) fn link_rate(&self) -> Option<u64> {
        let connection = &self.0.quic.as_ref()?.connection;
        let bits_per_second = connection.congestion_state().metrics().pacing_rate?;
        // A few lost packets can end the controller's search too.
        (connection.stats().udp_tx.bytes >= BULK_BYTES).then_some(bits_per_second / 8)
    }

    /// Whether the peer of a QUIC connection has another address than at first, as after a change at a NAT.
    pub(crate) fn has_migrated(&self) -> bool {
        self.0.quic.as_ref().is_some_and(|quic| quic.connection.remote_address() != quic.first_address)
    }

    /// The address at which this end receives the packets of a QUIC connection.
    pub(crate) fn local_ip(&self) -> Option<IpAddr> {
        self.0.quic.as_ref()?.connection.local_ip()
    }

    /// The number of open streams, whether they are flows or not.
    pub(crate) fn streams(&self) -> usize {
        self.open().len()
    }

    /// The number of bulk streams.
    pub(crate) fn bulk(&self) -> usize {
        self.0.bulk.load(Ordering::Relaxed)
    }

    /// Resets the flows of slow readers that use more of the connection's window than they may; returns how many.
    pub(crate) fn reset_slow_readers(&self, now: Instant) -> usize {
        let open = self.open();
        let stalled = open.iter().filter_map(|(id, state)| match state.stalled.load(Ordering::Relaxed) {
            0 => None,
            ms => Some(StalledFlow { id: *id, since: self.0.begun + Duration::from_millis(ms - 1) }),
        });
        let last_read = self.0.begun + Duration::from_millis(self.0.last_read.load(Ordering::Relaxed));
        let Windows { stream, receive, .. } = self.0.quic.as_ref().map_or(Windows::OVER_TCP, |quic| quic.windows);
        let to_reset = stalled_to_reset(stalled.collect(), last_read, now, stream, receive);
        to_reset.iter().filter_map(|id| open.get(id)).for_each(|state| state.reset.cancel());
        to_reset.len()
    }

    fn register(&self) -> FlowMeter {
        let id = self.0.next.fetch_add(1, Ordering::Relaxed);
        let state = Arc::new(FlowState::default());
        self.open().insert(id, Arc::clone(&state));
        let now = Instant::now();
        let recent_bytes = DecayingByteCount::new(now);
        let priority = recent_bytes.priority(now);
        FlowMeter {
            flows: self.clone(),
            id,
            state,
            recent_bytes,
            class: FlowClass::Small,
            priority,
            debt: DecayingByteCount::new(now),
        }
    }

    fn update_bulk_count(&self, class: FlowClass) {
        match class {
            FlowClass::Bulk => self.0.bulk.fetch_add(1, Ordering::Relaxed),
            FlowClass::Small => self.0.bulk.fetch_sub(1, Ordering::Relaxed),
        };
    }

    fn open(&self) -> parking_lot::MutexGuard<'_, BTreeMap<u64, Arc<FlowState>>> {
        self.0.open.lock()
    }
}
