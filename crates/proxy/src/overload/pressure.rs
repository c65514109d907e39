//! What the memory guard tells all connections of the process.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicI64, AtomicU8, AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::sync::watch;

static IS_TIGHT: LazyLock<watch::Sender<bool>> = LazyLock::new(watch::Sender::default);
static MEMORY_LIMIT: AtomicU64 = AtomicU64::new(u64::MAX);
/// What the guard wants of readers: [`PAUSED`] and [`HAS_ALLOWANCE`]. They share a byte, so that a read checks only one.
static GATE: AtomicU8 = AtomicU8::new(0);
static PAUSED_READERS: Mutex<Vec<Waker>> = Mutex::new(Vec::new());
/// The bytes by which the process may grow before the guard must measure again.
static ALLOWANCE: AtomicI64 = AtomicI64::new(0);
/// Wakes the guard. Its lock is that of the paused readers.
static ALLOWANCE_SPENT: Condvar = Condvar::new();

/// Flows are being shed.
const PAUSED: u8 = 1;
/// Some of the [`ALLOWANCE`] is left, so reads and new flows must be subtracted from it.
const HAS_ALLOWANCE: u8 = 2;
/// The bytes that one read is taken to add. The largest fills a pipe.
const GROWTH_PER_READ: u64 = 1 << 20;
/// Bytes that can arrive for a flow although it reads nothing: the largest window, or a socket's buffer.
pub(super) const UNREAD_PER_FLOW: u64 = 32 << 20;

/// The memory limit of the process, in bytes.
pub(crate) fn memory_limit() -> u64 {
    MEMORY_LIMIT.load(Ordering::Relaxed)
}

pub(super) fn set_memory_limit(bytes: u64) {
    MEMORY_LIMIT.store(bytes, Ordering::Relaxed);
}

/// Whether connections should have only the windows that their readers need.
pub(crate) fn is_tight() -> watch::Receiver<bool> {
    IS_TIGHT.subscribe()
}

/// Whether the process should avoid using memory for optional work.
pub fn is_memory_tight() -> bool {
    *IS_TIGHT.borrow()
}

pub(super) fn set_tight(is_tight: bool) {
    IS_TIGHT.send_if_modified(|state| std::mem::replace(state, is_tight) != is_tight);
}

/// Pending while flows are being shed. Call it before reading from a peer: the tasks of those flows wait in the same queue as
/// thousands that would each fill another buffer first.
#[inline]
pub(crate) fn poll_may_read(cx: &Context<'_>) -> Poll<()> {
    if GATE.load(Ordering::Relaxed) == 0 { Poll::Ready(()) } else { pass_gate(cx) }
}

#[cold]
fn pass_gate(cx: &Context<'_>) -> Poll<()> {
    spend_allowance(GROWTH_PER_READ);

    // The pause may end before the lock is taken.
    let is_paused = || GATE.load(Ordering::Relaxed) & PAUSED != 0;
    let Some(mut readers) = is_paused().then(paused_readers).filter(|_| is_paused()) else { return Poll::Ready(()) };
    readers.push(cx.waker().clone());
    Poll::Pending
}

/// Tells the guard that the process may be about to use so many more bytes.
pub(super) fn spend_allowance(bytes: u64) {
    let bytes = i64::try_from(bytes).unwrap_or(i64::MAX);
    if GATE.load(Ordering::Relaxed) & HAS_ALLOWANCE != 0 && ALLOWANCE.fetch_sub(bytes, Ordering::Relaxed) <= bytes {
        let _locked = paused_readers();
        GATE.fetch_and(!HAS_ALLOWANCE, Ordering::Relaxed);
        ALLOWANCE_SPENT.notify_all();
    }
}

/// The guard's turn to sleep. It begins before a measurement, so that any read or new flow during that ends it.
pub(super) struct Rest(());

impl Rest {
    pub(super) fn begin() -> Self {
        ALLOWANCE.store(0, Ordering::Relaxed);
        GATE.fetch_or(HAS_ALLOWANCE, Ordering::Relaxed);
        Self(())
    }

    /// Blocks until reads and new flows may have used so many bytes, or until the timeout.
    pub(super) fn until_spent(self, bytes: u64, timeout: Duration) {
        ALLOWANCE.store(i64::try_from(bytes).unwrap_or(i64::MAX), Ordering::Relaxed);
        let has_allowance = |_: &mut _| GATE.load(Ordering::Relaxed) & HAS_ALLOWANCE != 0;
        ALLOWANCE_SPENT.wait_while_for(&mut paused_readers(), has_allowance, timeout);
    }
}

/// Pauses all reading until it is dropped.
pub(super) struct ReadPause(());

impl ReadPause {
    pub(super) fn begin() -> Self {
        GATE.fetch_or(PAUSED, Ordering::Relaxed);
        Self(())
    }
}

impl Drop for ReadPause {
    fn drop(&mut self) {
        let mut readers = paused_readers();
        GATE.fetch_and(!PAUSED, Ordering::Relaxed);
        let paused = std::mem::take(&mut *readers);
        drop(readers);
        paused.into_iter().for_each(Waker::wake);
    }
}

fn paused_readers() -> MutexGuard<'static, Vec<Waker>> {
    PAUSED_READERS.lock()
}
