//! One flow of UDP datagrams: a local end on one side, capsules on a stream on the other.
//!
//! Between sidecars the stream is a CONNECT-UDP stream (RFC 9298) inside their mutual TLS. Datagrams that do not fit into
//! a bounded queue are dropped and counted, as a network would: nothing waits for a slow reader, and nothing grows.

use std::cell::RefCell;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::UdpSocket;
use tokio::sync::{Notify, mpsc};
use tokio::time::{Instant, sleep_until};

use crate::udp::capsule::{CapsuleDecoder, put_datagram};
use crate::udp::datagram_protection::{Decryptor, Encryptor};
use crate::udp::drop_oldest::DropOldestQueue;
use crate::udp::side_channel::DatagramChannel;

/// A flow without datagrams for this long ends; later ones begin another flow. NATs forget UDP flows after 30 s to 2 min.
pub const IDLE: Duration = Duration::from_secs(60);
/// Datagrams of one flow that wait in a proxy: a burst that a workload sends while the flow is being opened.
pub const QUEUE_CAPACITY: usize = 2048;
/// Bytes of capsules that are written at once.
const BATCH: usize = 16 * 1024;
/// Bytes of capsules that are read at once until a read fills them. Many flows carry one short query.
const FIRST_READ: usize = 512;
/// How often a flow reports its progress.
const REPORT_INTERVAL: Duration = Duration::from_secs(10);

/// How long a flow stays open after its server refused a datagram. It bounds how often a sender opens a new flow.
const REFUSED_FLOW_LINGERS: Duration = Duration::from_secs(1);
/// How long the end of a stream may wait for a peer that does not read.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// Where datagrams for the workload go; `false` when one was dropped. Never waits.
pub type Deliver = Box<dyn Fn(&[u8]) -> bool + Send + Sync>;

/// The local end of a flow.
pub enum LocalEndpoint {
    /// A connected socket.
    Socket(UdpSocket),
    /// A queue of at most [`QUEUE_CAPACITY`] datagrams, whose closing ends the flow, and where the other direction goes.
    Queue(mpsc::Receiver<Bytes>, Deliver),
}

/// What a flow has relayed.
#[derive(Debug, Default)]
pub struct DatagramCounters {
    /// Datagrams and bytes from the local end.
    sent: [AtomicU64; 2],
    /// Datagrams and bytes to the local end.
    received: [AtomicU64; 2],
    dropped: AtomicU64,
    /// Notified when the kernel reports that nothing listens at the other end of the local socket.
    refused: Notify,
}

impl DatagramCounters {
    /// Datagrams from the local end.
    pub fn sent(&self) -> u64 {
        self.sent[0].load(Ordering::Relaxed)
    }

    /// Total bytes of the datagrams sent.
    pub fn sent_bytes(&self) -> u64 {
        self.sent[1].load(Ordering::Relaxed)
    }

    /// Datagrams to the local end.
    pub fn received(&self) -> u64 {
        self.received[0].load(Ordering::Relaxed)
    }

    /// Total bytes of the datagrams received.
    pub fn received_bytes(&self) -> u64 {
        self.received[1].load(Ordering::Relaxed)
    }

    /// Datagrams from the stream that the local end did not take.
    pub fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }

    /// Resolves shortly after the server of the local socket has refused a datagram.
    pub(crate) async fn until_refused(&self) {
        self.refused.notified().await;
        tokio::time::sleep(REFUSED_FLOW_LINGERS).await;
    }

    fn note_error(&self, error: &io::Error) {
        if error.kind() == io::ErrorKind::ConnectionRefused {
            self.refused.notify_one();
        }
    }

    fn add(counter: &[AtomicU64; 2], bytes: usize) {
        counter[0].fetch_add(1, Ordering::Relaxed);
        counter[1].fetch_add(bytes as u64, Ordering::Relaxed);
    }

    fn moved(&self) -> u64 {
        self.sent() + self.received()
    }
}

/// Who ended a flow.
#[derive(Debug)]
pub enum FlowEnd {
    /// The local end closed the flow or failed.
    Local(Option<io::Error>),
    /// The stream closed or failed.
    Stream(Option<io::Error>),
    /// Nobody: no datagram moved for the idle time.
    Idle,
}

/// Relays datagrams both ways until one end ends or nothing moves for `idle`; reports its progress now and then. The end of
/// the flow is the end of the stream.
pub async fn relay<S>(
    local: &mut LocalEndpoint,
    stream: S,
    idle: Duration,
    counts: &DatagramCounters,
    mut report: impl FnMut(&DatagramCounters),
) -> FlowEnd
where
    S: AsyncRead + AsyncWrite,
{
    let (reader, mut writer) = tokio::io::split(stream);
    let (source, sink) = local.split(counts);
    let both = async {
        tokio::select! {
            end = outgoing(source, &mut writer, counts) => end,
            end = incoming(reader, sink, counts) => end,
        }
    };
    let end = until_idle(both, idle, counts, &mut report).await;
    close(&mut writer).await;
    end
}

/// Like `relay`, but with protected datagrams on the side channel. The stream is then empty: its end is the flow's.
pub async fn relay_protected<S>(
    local: &mut LocalEndpoint,
    (stream, datagrams): (S, &mut DatagramChannel),
    idle: Duration,
    counts: &DatagramCounters,
    mut report: impl FnMut(&DatagramCounters),
) -> FlowEnd
where
    S: AsyncRead + AsyncWrite,
{
    let (reader, mut writer) = tokio::io::split(stream);
    let (source, sink) = local.split(counts);
    let DatagramChannel { sealer, opener, outgoing, incoming } = datagrams;
    let mut opened = DecryptingSink { opener, sink, counts };
    let all = async {
        tokio::select! {
            end = opened.run(incoming) => end,
            end = send_protected(source, sealer, outgoing, counts) => end,
            end = wait_for_end(reader) => end,
        }
    };
    let end = until_idle(all, idle, counts, &mut report).await;
    // Datagrams that came before the end of the stream are delivered, whichever of the two was polled first.
    if matches!(end, FlowEnd::Stream(_)) {
        while let Some(sealed) = incoming.try_take() {
            opened.deliver(&sealed);
        }
    }
    close(&mut writer).await;
    end
}

/// Ends the stream of a flow cleanly.
pub(crate) async fn close(stream: &mut (impl AsyncWrite + Unpin)) {
    let _ = tokio::time::timeout(CLOSE_TIMEOUT, stream.shutdown()).await;
}

async fn until_idle(
    relaying: impl Future<Output = FlowEnd>,
    idle: Duration,
    counts: &DatagramCounters,
    report: &mut impl FnMut(&DatagramCounters),
) -> FlowEnd {
    tokio::pin!(relaying);
    let (mut moved, mut quiet_since) = (counts.moved(), Instant::now());
    loop {
        let wake = (Instant::now() + REPORT_INTERVAL).min(quiet_since + idle);
        tokio::select! {
            end = relaying.as_mut() => {
                // Both sides time the same silence, up to one interval apart.
                let is_idle = counts.moved() == moved && quiet_since.elapsed() + REPORT_INTERVAL * 2 >= idle;
                return if is_idle && matches!(end, FlowEnd::Stream(None)) { FlowEnd::Idle } else { end };
            }
            () = sleep_until(wake) => {
                if counts.moved() != moved {
                    (moved, quiet_since) = (counts.moved(), Instant::now());
                    report(counts);
                } else if quiet_since + idle <= Instant::now() {
                    return FlowEnd::Idle;
                }
            }
        }
    }
}

async fn send_protected(
    mut source: Source<'_>,
    sealer: &mut Encryptor,
    outgoing: &DropOldestQueue,
    counts: &DatagramCounters,
) -> FlowEnd {
    loop {
        let payload = match source.next().await {
            Ok(Some(payload)) => payload,
            Ok(None) => return FlowEnd::Local(None),
            Err(error) => return FlowEnd::Local(Some(error)),
        };
        let Some(sealed) = sealer.seal(&payload) else {
            return FlowEnd::Stream(Some(io::Error::other("the datagram key has reached its usage limit")));
        };
        outgoing.put(sealed);
        DatagramCounters::add(&counts.sent, payload.len());
    }
}

/// Decrypts datagrams and delivers them.
struct DecryptingSink<'a> {
    opener: &'a mut Decryptor,
    sink: Sink<'a>,
    counts: &'a DatagramCounters,
}

impl DecryptingSink<'_> {
    async fn run(&mut self, incoming: &DropOldestQueue) -> FlowEnd {
        while let Some(sealed) = incoming.take().await {
            self.deliver(&sealed);
        }
        // The stream ends too, and tells a clean end from a broken path.
        std::future::pending().await
    }

    fn deliver(&mut self, sealed: &[u8]) {
        match self.opener.open(sealed) {
            Some(payload) if self.sink.take(&payload) => DatagramCounters::add(&self.counts.received, payload.len()),
            _ => _ = self.counts.dropped.fetch_add(1, Ordering::Relaxed),
        }
    }
}

/// Waits for the end of a stream without data.
async fn wait_for_end(mut reader: impl AsyncRead + Unpin) -> FlowEnd {
    let mut ignored = [0; 64];
    loop {
        match reader.read(&mut ignored).await {
            Ok(0) => return FlowEnd::Stream(None),
            Ok(_) => {}
            Err(error) => return FlowEnd::Stream(Some(error)),
        }
    }
}

async fn outgoing(
    mut source: Source<'_>,
    writer: &mut (impl AsyncWrite + Unpin),
    counts: &DatagramCounters,
) -> FlowEnd {
    let mut capsules = BytesMut::new();
    loop {
        match source.next().await {
            Ok(Some(payload)) => append_datagram(&payload, &mut capsules, counts),
            Ok(None) => return FlowEnd::Local(None),
            Err(error) => return FlowEnd::Local(Some(error)),
        }
        while capsules.len() < BATCH
            && let Some(payload) = source.ready()
        {
            append_datagram(&payload, &mut capsules, counts);
        }
        if let Err(error) = writer.write_all(&capsules).await {
            // Writes also fail after the peer's clean end, which says that its pod refuses. Only the reader can tell.
            tokio::time::sleep(CLOSE_TIMEOUT).await;
            return FlowEnd::Stream(Some(error));
        }
        capsules.clear();
    }
}

fn append_datagram(payload: &[u8], capsules: &mut BytesMut, counts: &DatagramCounters) {
    if put_datagram(payload, capsules) {
        DatagramCounters::add(&counts.sent, payload.len());
    }
}

async fn incoming(mut reader: impl AsyncRead + Unpin, sink: Sink<'_>, counts: &DatagramCounters) -> FlowEnd {
    let (mut capsules, mut chunk) = (CapsuleDecoder::default(), BytesMut::with_capacity(FIRST_READ));
    loop {
        let has_filled = chunk.len() == chunk.capacity();
        chunk.clear();
        chunk.reserve(if has_filled { BATCH } else { 0 });
        match reader.read_buf(&mut chunk).await {
            Ok(0) => return FlowEnd::Stream(None),
            Ok(_) => capsules.push(&chunk),
            Err(error) => return FlowEnd::Stream(Some(error)),
        }
        loop {
            match capsules.next_datagram() {
                Ok(Some(payload)) if sink.take(&payload) => DatagramCounters::add(&counts.received, payload.len()),
                Ok(Some(_)) => _ = counts.dropped.fetch_add(1, Ordering::Relaxed),
                Ok(None) => break,
                Err(error) => return FlowEnd::Stream(Some(io::Error::new(io::ErrorKind::InvalidData, error))),
            }
        }
    }
}

impl LocalEndpoint {
    fn split<'a>(&'a mut self, counts: &'a DatagramCounters) -> (Source<'a>, Sink<'a>) {
        match self {
            Self::Socket(socket) => (Source::Socket(socket, counts), Sink::Socket(socket, counts)),
            Self::Queue(from, to) => (Source::Queue(from), Sink::Queue(to)),
        }
    }
}

enum Source<'a> {
    Socket(&'a UdpSocket, &'a DatagramCounters),
    Queue(&'a mut mpsc::Receiver<Bytes>),
}

impl Source<'_> {
    /// The next datagram; `None` at the end.
    async fn next(&mut self) -> io::Result<Option<Bytes>> {
        match self {
            Self::Queue(queue) => Ok(queue.recv().await),
            Self::Socket(socket, counts) => loop {
                socket.readable().await?;
                match receive(socket) {
                    Err(error) if is_transient(&error) => counts.note_error(&error),
                    other => return other.map(Some),
                }
            },
        }
    }

    /// A datagram that is there already.
    fn ready(&mut self) -> Option<Bytes> {
        match self {
            Self::Queue(queue) => queue.try_recv().ok(),
            Self::Socket(socket, _) => receive(socket).ok(),
        }
    }
}

enum Sink<'a> {
    Socket(&'a UdpSocket, &'a DatagramCounters),
    Queue(&'a Deliver),
}

impl Sink<'_> {
    /// Whether the datagram was taken.
    fn take(&self, payload: &[u8]) -> bool {
        match self {
            // The error may be about an earlier datagram that nobody received; then this one has not been sent yet.
            Self::Socket(socket, counts) => socket
                .try_send(payload)
                .inspect_err(|error| counts.note_error(error))
                .or_else(|_| socket.try_send(payload))
                .is_ok(),
            Self::Queue(deliver) => deliver(payload),
        }
    }
}

thread_local! {
    /// Where datagrams are received before their length is known.
    static SCRATCH: RefCell<Vec<u8>> = RefCell::new(vec![0; 65_536]);
}

fn receive(socket: &UdpSocket) -> io::Result<Bytes> {
    SCRATCH.with_borrow_mut(|scratch| {
        let length = socket.try_recv(scratch)?;
        Ok(Bytes::copy_from_slice(&scratch[..length]))
    })
}

fn is_transient(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::ConnectionRefused)
}

#[cfg(test)]
mod tests;
