//! One flow's part of a capacity, and the capacity that flows share.

use std::fmt;
use std::future::poll_fn;
use std::os::fd::RawFd;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, LazyLock, OnceLock, Weak};
use std::task::{Context, Poll};
use std::time::{Duration, Instant};

use atomic_waker::AtomicWaker;
use mesh::request::{FlowMemory, Source};
use parking_lot::{Mutex, MutexGuard};

use super::ledger::{Entry, Ledger, WHOLE};
use super::pressure::{UNREAD_PER_FLOW, spend_allowance};
use super::report::{OverShare, OverloadReport, Resource};
use super::send_queue;

/// The error in the record of a flow that was shed.
pub const SHED: &str = "the proxy is overloaded, and the client is over its share";

/// What may wait for a blocked reader besides the flow-control window: a chunk, a send buffer and a socket's buffer.
const BLOCKED_BYTES: u64 = 512 << 10;

/// What an idle flow takes, or what a capacity has. `docs/development/benchmarks.md` has the measurements.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cost {
    /// Memory.
    pub bytes: u64,
    /// File descriptors, or the streams of a link.
    pub handles: u64,
}

impl Cost {
    /// A connection that a listener has accepted.
    pub const CONNECTION: Self = Self { bytes: 16 << 10, handles: 1 };
    /// A connection with mutual TLS and HTTP/2.
    pub const PEER_CONNECTION: Self = Self { bytes: 64 << 10, handles: 1 };
    /// A request, a WebSocket, or a TCP or UDP flow, with its socket to the server.
    pub const FLOW: Self = Self { bytes: 12 << 10, handles: 1 };
    /// A flow on a connection to another proxy that it shares with other flows.
    pub const MULTIPLEXED_FLOW: Self = Self { handles: 0, ..Self::FLOW };
    /// A flow with a TLS and an HTTP/2 connection of its own to another cluster.
    pub const DEDICATED_FLOW: Self = Self { bytes: Self::PEER_CONNECTION.bytes + Self::FLOW.bytes, handles: 0 };
    /// A stream between two gateways.
    pub const TUNNEL: Self = Self { bytes: 24 << 10, handles: 1 };
    /// The TCP connection of a busy flow, with the bytes that the kernel has not sent yet.
    pub const LANE: Self = Self { bytes: 256 << 10, handles: 1 };
}

/// The way that bytes take through a flow.
#[derive(Debug, Clone, Copy)]
pub enum Direction {
    /// Requests and uploads.
    ToServer,
    /// Responses and downloads.
    ToClient,
}

/// One connection, request or flow; clones are the same one. Its charge ends with the last clone.
#[derive(Clone, Default)]
pub struct Share(Arc<Flow>);

#[derive(Default)]
pub(super) struct Flow {
    /// The account that charges it, and its index there.
    place: OnceLock<(Arc<Account>, usize)>,
    is_admitted: AtomicBool,
    is_shed: AtomicBool,
    has_client_closed: AtomicBool,
    /// Of the task that can end the flow.
    waker: AtomicWaker,
    /// By [`Direction`]: since when bytes wait for a reader, as [`now`]; 0 if none wait.
    blocked_since: [AtomicU64; 2],
    /// By [`Direction`]: bytes of a flow-control window that is larger than usual.
    windows: [AtomicU32; 2],
    /// The socket of a client's connection. It stays open while this is locked.
    socket: Mutex<Option<RawFd>>,
}

/// Milliseconds of the process's life, from 1.
fn now() -> u64 {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    u64::try_from(START.elapsed().as_millis()).unwrap_or(u64::MAX).saturating_add(1)
}

impl fmt::Debug for Share {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Share").field("is_shed", &self.is_shed()).finish()
    }
}

impl Share {
    /// Whether the flow counts for a source. A request that was rejected before that, or refused, does not.
    pub(crate) fn is_admitted(&self) -> bool {
        self.0.is_admitted.load(Ordering::Relaxed)
    }

    /// Whether the flow must end.
    pub fn is_shed(&self) -> bool {
        self.0.is_shed.load(Ordering::Acquire)
    }

    /// Ready when the flow must end. Only the task that called it last is woken.
    pub fn poll_shed(&self, cx: &Context<'_>) -> Poll<()> {
        self.0.waker.register(cx.waker());
        if self.is_shed() { Poll::Ready(()) } else { Poll::Pending }
    }

    /// Resolves when the flow must end.
    pub fn shed(&self) -> impl Future<Output = ()> {
        poll_fn(|cx| self.poll_shed(cx))
    }

    /// Runs `work` until it ends or the flow is shed. It is polled first, so it can end in its own way.
    pub fn unless_shed<F: Future + Unpin>(&self, mut work: F) -> impl Future<Output = Option<F::Output>> {
        poll_fn(move |cx| match Pin::new(&mut work).poll(cx) {
            Poll::Ready(output) => Poll::Ready(Some(output)),
            Poll::Pending => self.poll_shed(cx).map(|()| None),
        })
    }

    /// Notes whether bytes wait for a reader. The time runs from the first call that says so.
    pub(crate) fn set_blocked(&self, direction: Direction, is_blocked: bool) {
        let since = &self.0.blocked_since[direction as usize];
        if !is_blocked {
            since.store(0, Ordering::Relaxed);
        } else if since.load(Ordering::Relaxed) == 0 {
            since.store(now(), Ordering::Relaxed);
        }
    }

    /// Notes that an HTTP/1 client has closed its side of the connection. Its request continues for a moment.
    pub(crate) fn set_client_closed(&self) {
        self.0.has_client_closed.store(true, Ordering::Relaxed);
    }

    /// Whether an HTTP/1 client has closed its side of the connection, and so has probably given up.
    pub(crate) fn has_client_closed(&self) -> bool {
        self.0.has_client_closed.load(Ordering::Relaxed)
    }

    /// Notes that a peer may send this many bytes that nobody has read.
    pub fn set_window(&self, direction: Direction, bytes: u32) {
        self.0.windows[direction as usize].store(bytes, Ordering::Relaxed);
    }

    /// Names the socket whose send queue counts as unread data. Its owner must take it back before closing it.
    pub(crate) fn set_socket(&self, socket: Option<RawFd>) {
        *self.0.socket() = socket;
    }

    /// Corrects the cost of an admitted flow.
    pub(crate) fn set_cost(&self, cost: Cost) {
        let Some((account, index)) = self.0.place.get() else { return };
        let mut ledger = account.ledger();
        if ledger.release(*index).map(|entry| entry.value.bytes = cost.bytes).is_some() {
            ledger.charge(*index, account.parts(cost));
        }
    }
}

impl Flow {
    fn socket(&self) -> MutexGuard<'_, Option<RawFd>> {
        self.socket.lock()
    }

    /// Adds what the kernel holds for the client. A whole response can wait there while its connection looks idle.
    pub(super) fn add_send_queue(&self, estimate: &mut FlowMemory) {
        let open = self.socket();
        let Some(socket) = *open else { return };
        let bytes @ 1.. = send_queue::unacknowledged(socket) else { return };
        estimate.buffered += bytes;
        estimate.blocked_for = estimate.blocked_for.max(send_queue::stalled_for(socket));
    }
}

impl Drop for Flow {
    fn drop(&mut self) {
        if let Some((account, index)) = self.place.get() {
            account.ledger().remove(*index);
        }
    }
}

/// A capacity; clones share it. The default has no limit.
#[derive(Clone, Default)]
pub struct Shares(pub(super) Option<Arc<Account>>);

pub(super) struct Account {
    /// The parts of [`WHOLE`] that one byte takes.
    parts_per_byte: AtomicU64,
    /// The parts of [`WHOLE`] that one handle takes.
    parts_per_handle: u64,
    resource: Resource,
    report: OverloadReport,
    /// A [`Flow`] locks it when it is dropped, so no strong reference to one may be dropped under this lock.
    ledger: Mutex<Ledger<Charged>>,
}

pub(super) struct Charged {
    flow: Weak<Flow>,
    bytes: u64,
}

impl fmt::Debug for Shares {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Shares").field("is_limited", &self.0.is_some()).finish()
    }
}

impl Shares {
    /// A capacity that is reported as `resource`.
    pub fn new(capacity: Cost, resource: Resource, report: OverloadReport) -> Self {
        let parts_per_byte = AtomicU64::new(WHOLE / capacity.bytes.max(1));
        let parts_per_handle = WHOLE / capacity.handles.max(1);
        Self(Some(Arc::new(Account { parts_per_byte, parts_per_handle, resource, report, ledger: Mutex::default() })))
    }

    /// A separate capacity for the streams of one link, with the same report.
    pub fn for_link(&self, streams: usize) -> Self {
        let report = self.0.as_ref().map(|account| account.report.clone()).unwrap_or_default();
        Self::new(Cost { bytes: u64::MAX, handles: streams as u64 }, Resource::Streams, report)
    }

    /// Whether a flow is charged to this capacity, or a clone of this value exists.
    pub fn is_in_use(&self) -> bool {
        self.0.as_ref().is_some_and(|account| Arc::strong_count(account) > 1)
    }

    /// Charges a new flow to its source.
    pub fn open(&self, source: Source, cost: Cost) -> Result<Share, OverShare> {
        let share = Share::default();
        self.admit(&share, source, cost).map(|()| share)
    }

    /// Charges a flow to its source, in place of any earlier charge in this capacity. The caller ends a refused flow.
    pub fn admit(&self, share: &Share, source: Source, cost: Cost) -> Result<(), OverShare> {
        let admitted = self.charge(share, source, cost);
        share.0.is_admitted.store(admitted.is_ok(), Ordering::Relaxed);
        admitted
    }

    fn charge(&self, share: &Share, source: Source, cost: Cost) -> Result<(), OverShare> {
        let Some(account) = &self.0 else { return Ok(()) };
        spend_allowance(UNREAD_PER_FLOW);

        let (mut ledger, mut displaced) = (account.ledger(), Vec::new());
        let index = match share.0.place.get() {
            None => {
                let charged = Charged { flow: Arc::downgrade(&share.0), bytes: cost.bytes };
                let index = ledger.insert(source.clone(), charged);
                share.0.place.get_or_init(|| (Arc::clone(account), index)).1
            }
            Some((_, index)) => {
                if let Some(entry) = ledger.release(*index) {
                    (entry.source, entry.value.bytes) = (source.clone(), cost.bytes);
                }
                *index
            }
        };
        let is_admitted = ledger.admit(index, account.parts(cost), |entry| {
            displaced.push((entry.source.clone(), Weak::clone(&entry.value.flow)));
        });
        drop(ledger);
        displaced.iter().for_each(|(source, flow)| account.shed(flow, source, account.resource));
        if is_admitted { Ok(()) } else { Err(account.report.refused(source, account.resource)) }
    }
}

impl Account {
    pub(super) fn ledger(&self) -> MutexGuard<'_, Ledger<Charged>> {
        self.ledger.lock()
    }

    /// A flow counts with the resource of which it takes the larger part, so one sum keeps both within their limits.
    fn parts(&self, cost: Cost) -> u64 {
        let of_memory = cost.bytes.saturating_mul(self.parts_per_byte.load(Ordering::Relaxed));
        of_memory.max(cost.handles.saturating_mul(self.parts_per_handle)).clamp(1, WHOLE)
    }

    /// Changes the memory of the capacity. Open flows keep the parts that they were charged.
    pub(super) fn set_memory(&self, bytes: u64) {
        self.parts_per_byte.store(WHOLE / bytes.max(1), Ordering::Relaxed);
    }

    /// The estimated memory of each open flow, and the flows in the same order.
    pub(super) fn estimates(&self) -> (Vec<FlowMemory>, Vec<Weak<Flow>>) {
        let of_idle = |entry: &Entry<Charged>| {
            let (source, fixed, sequence) = (entry.source.clone(), entry.value.bytes, entry.sequence);
            let memory = FlowMemory { source, fixed, buffered: 0, blocked_for: Duration::ZERO, sequence };
            (memory, Weak::clone(&entry.value.flow))
        };
        let (mut estimates, flows): (Vec<_>, Vec<_>) = self.ledger().charged().map(of_idle).unzip();
        let now = now();
        for (estimate, flow) in estimates.iter_mut().zip(&flows) {
            let Some(flow) = flow.upgrade() else { continue };
            for (since, window) in flow.blocked_since.iter().zip(&flow.windows) {
                let since @ 1.. = since.load(Ordering::Relaxed) else { continue };
                estimate.buffered += BLOCKED_BYTES + u64::from(window.load(Ordering::Relaxed));
                estimate.blocked_for = estimate.blocked_for.max(Duration::from_millis(now.saturating_sub(since)));
            }
        }
        (estimates, flows)
    }

    /// Tells a flow to end. Its room is free from now on.
    pub(super) fn shed(&self, flow: &Weak<Flow>, source: &Source, resource: Resource) {
        let Some(flow) = flow.upgrade() else { return };
        flow.place.get().inspect(|(_, index)| _ = self.ledger().release(*index));
        flow.is_shed.store(true, Ordering::Release);
        flow.waker.wake();
        self.report.shed(source, resource);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shares(capacity: Cost) -> Shares {
        Shares::new(capacity, Resource::Flows, OverloadReport::default())
    }

    fn flood(shares: &Shares, source: &Source, cost: Cost) -> Vec<Share> {
        std::iter::from_fn(|| shares.open(source.clone(), cost).ok()).collect()
    }

    #[test]
    fn the_scarcer_of_memory_and_descriptors_limits_a_source_until_its_flows_end() {
        let shares = shares(Cost { bytes: 1600 * Cost::FLOW.bytes, handles: 160 });
        for _ in 0..2 {
            assert_eq!(flood(&shares, &Source::Own, Cost::FLOW).len(), 150);
            assert_eq!(flood(&shares, &Source::Own, Cost::MULTIPLEXED_FLOW).len(), 1500);
        }
        let held = flood(&shares, &Source::Own, Cost::FLOW);
        let refused = shares.open(Source::Own, Cost::FLOW).unwrap_err();
        assert_eq!(refused.to_string(), "the local application is over its share of the proxy's flows");
        held.iter().for_each(|share| share.set_cost(Cost::MULTIPLEXED_FLOW));
        assert_eq!(flood(&shares, &Source::Own, Cost::FLOW).len(), 135);
    }

    #[tokio::test]
    async fn a_displaced_flow_is_woken_and_a_transferred_one_counts_for_its_new_source() {
        let shares = shares(Cost { bytes: u64::MAX, handles: 1000 });
        let address = |last: u8| Source::Address([192, 0, 2, last].into());
        let first = flood(&shares, &address(1), Cost::FLOW);
        let newest = first.last().unwrap().clone();
        let waiting = telemetry::spawn(async move { newest.shed().await });
        tokio::task::yield_now().await;
        let _others = [2, 3].map(|last| flood(&shares, &address(last), Cost::FLOW));
        waiting.await.unwrap();
        assert!(!first[0].is_shed() && shares.open(address(1), Cost::FLOW).is_err());
        first.iter().take(500).for_each(|share| shares.admit(share, Source::Own, Cost::FLOW).unwrap());
        assert!(shares.open(address(1), Cost::FLOW).is_ok());
    }

    #[test]
    fn more_memory_admits_more_flows() {
        let shares = shares(Cost { bytes: 160 * Cost::FLOW.bytes, handles: u64::MAX });
        shares.0.as_ref().unwrap().set_memory(1600 * Cost::FLOW.bytes);
        assert_eq!(flood(&shares, &Source::Own, Cost::FLOW).len(), 1500);
    }

    #[tokio::test]
    async fn bytes_that_wait_in_the_kernel_are_unread_data_of_their_connection() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let socket = dial::Dialer::unmarked().connect(listener.local_addr().unwrap()).await.unwrap();
        let shares = shares(Cost { bytes: u64::MAX, handles: 100 });
        let share = shares.open(Source::Own, Cost::CONNECTION).unwrap();
        share.set_socket(Some(std::os::fd::AsRawFd::as_raw_fd(&socket)));
        let unread = || {
            let mut estimate = shares.0.as_ref().unwrap().estimates().0.remove(0);
            share.0.add_send_queue(&mut estimate);
            estimate.buffered
        };
        assert_eq!(unread(), 0);
        while socket.try_write(&[0; 16 << 10]).is_ok() {}
        assert!(unread() > 16 << 10);
    }
}
