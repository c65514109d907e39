//! What the memory guard tells all connections of the process.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU8, AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use parking_lot::{Condvar, Mutex, MutexGuard};
use tokio::sync::watch;

static IS_TIGHT: LazyLock<watch::Sender<bool>> = LazyLock::new(watch::Sender::default);
static MEMORY_LIMIT: AtomicU64 = AtomicU64::new(u64::MAX);
/// What the guard wants of readers: [`PAUSED`] and [`AWAITS_ACTIVITY`]. They share a byte, so that a read checks only one.
static GATE: AtomicU8 = AtomicU8::new(0);
static PAUSED_READERS: Mutex<Vec<Waker>> = Mutex::new(Vec::new());
/// Wakes the guard. Its lock is that of the paused readers.
static ACTIVITY: Condvar = Condvar::new();

/// Flows are being shed.
const PAUSED: u8 = 1;
/// Nothing was read, and no flow has begun, since [`forget_activity`].
const AWAITS_ACTIVITY: u8 = 2;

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
    note_activity();
    let mut readers = paused_readers();
    if GATE.load(Ordering::Relaxed) & PAUSED == 0 {
        return Poll::Ready(());
    }
    readers.push(cx.waker().clone());
    Poll::Pending
}

/// Tells the guard that the process may be about to use more memory.
pub(super) fn note_activity() {
    if GATE.load(Ordering::Relaxed) & AWAITS_ACTIVITY != 0 {
        let _locked = paused_readers();
        GATE.fetch_and(!AWAITS_ACTIVITY, Ordering::Relaxed);
        ACTIVITY.notify_all();
    }
}

/// See [`wait_for_activity`].
pub(super) fn forget_activity() {
    GATE.fetch_or(AWAITS_ACTIVITY, Ordering::Relaxed);
}

/// Blocks until something was read or a flow has begun since [`forget_activity`], or until the timeout.
pub(super) fn wait_for_activity(timeout: Duration) {
    ACTIVITY.wait_while_for(&mut paused_readers(), |_| GATE.load(Ordering::Relaxed) & AWAITS_ACTIVITY != 0, timeout);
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
