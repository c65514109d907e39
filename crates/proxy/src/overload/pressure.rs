//! What the memory guard tells all connections of the process.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll, Waker};

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::watch;

static IS_TIGHT: LazyLock<watch::Sender<bool>> = LazyLock::new(watch::Sender::default);
static MEMORY_LIMIT: AtomicU64 = AtomicU64::new(u64::MAX);
static IS_PAUSED: AtomicBool = AtomicBool::new(false);
static PAUSED_READERS: Mutex<Vec<Waker>> = Mutex::new(Vec::new());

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
    if IS_PAUSED.load(Ordering::Relaxed) { wait_for_pause(cx) } else { Poll::Ready(()) }
}

#[cold]
fn wait_for_pause(cx: &Context<'_>) -> Poll<()> {
    let mut readers = paused_readers();
    if !IS_PAUSED.load(Ordering::Relaxed) {
        return Poll::Ready(());
    }
    readers.push(cx.waker().clone());
    Poll::Pending
}

/// Pauses all reading until it is dropped.
pub(super) struct ReadPause(());

impl ReadPause {
    pub(super) fn begin() -> Self {
        IS_PAUSED.store(true, Ordering::Relaxed);
        Self(())
    }
}

impl Drop for ReadPause {
    fn drop(&mut self) {
        let mut readers = paused_readers();
        IS_PAUSED.store(false, Ordering::Relaxed);
        let paused = std::mem::take(&mut *readers);
        drop(readers);
        paused.into_iter().for_each(Waker::wake);
    }
}

fn paused_readers() -> MutexGuard<'static, Vec<Waker>> {
    PAUSED_READERS.lock()
}
