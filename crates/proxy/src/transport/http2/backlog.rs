//! The memory budget for bytes that were received and not read. Beyond it, all streams of the process get small windows.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use tokio::sync::watch;

/// In bytes.
const BUDGET: usize = 128 << 20;
/// The window of a stream beyond the budget.
const SMALL_WINDOW: u32 = 64 << 10;
/// HTTP/2 changes settings one at a time. A change is tried again after this time.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

static BYTES: AtomicUsize = AtomicUsize::new(0);
static IS_EXCEEDED: LazyLock<watch::Sender<bool>> = LazyLock::new(watch::Sender::default);

/// Windows grow again well below the budget, so that they do not change with every read.
fn is_exceeded(was_exceeded: bool, bytes: usize) -> bool {
    bytes > if was_exceeded { BUDGET / 4 * 3 } else { BUDGET }
}

/// The unread bytes of one stream, counted against the budget until they are read or dropped.
#[derive(Debug, Default)]
pub(super) struct Backlog(usize);

impl Backlog {
    pub(super) fn add(&mut self, bytes: usize) {
        self.0 += bytes;
        BYTES.fetch_add(bytes, Ordering::Relaxed);
        publish();
    }

    pub(super) fn remove(&mut self, bytes: usize) {
        self.0 -= bytes;
        BYTES.fetch_sub(bytes, Ordering::Relaxed);
        publish();
    }
}

impl Drop for Backlog {
    fn drop(&mut self) {
        if self.0 > 0 {
            self.remove(self.0);
        }
    }
}

fn publish() {
    IS_EXCEEDED.send_if_modified(|state| {
        let bytes = BYTES.load(Ordering::Relaxed);
        let has_changed = is_exceeded(*state, bytes) != *state;
        if has_changed {
            *state = !*state;
            match *state {
                true => tracing::warn!(
                    bytes,
                    "applications are not reading buffered data; reducing the flow-control windows of all flows"
                ),
                false => tracing::info!(bytes, "restored the full flow-control windows of all flows"),
            }
        }
        has_changed
    });
}

/// The window of the streams of one connection.
#[derive(Debug)]
pub(crate) struct StreamWindow {
    full: u32,
    current: u32,
    is_exceeded: watch::Receiver<bool>,
    has_failed: bool,
}

impl StreamWindow {
    /// `full` is its size in bytes within the budget.
    pub(crate) fn new(full: u32) -> Self {
        let mut window = Self { full, current: full, is_exceeded: IS_EXCEEDED.subscribe(), has_failed: false };
        window.current = window.wanted();
        window
    }

    pub(super) fn current(&self) -> u32 {
        self.current
    }

    fn wanted(&mut self) -> u32 {
        if *self.is_exceeded.borrow_and_update() { self.full.min(SMALL_WINDOW) } else { self.full }
    }

    /// Resolves when [`StreamWindow::update`] is due.
    pub(crate) fn changed(&self) -> impl Future<Output = ()> + use<> {
        let (mut is_exceeded, has_failed) = (self.is_exceeded.clone(), self.has_failed);
        async move {
            match has_failed {
                true => tokio::time::sleep(RETRY_INTERVAL).await,
                // The sender is never dropped.
                false => drop(is_exceeded.changed().await),
            }
        }
    }

    /// Tells the connection its new window, by `set`.
    pub(crate) fn update(&mut self, set: impl FnOnce(u32) -> Result<(), h2::Error>) {
        let wanted = self.wanted();
        self.has_failed = wanted != self.current && set(wanted).is_err();
        if !self.has_failed {
            self.current = wanted;
        }
    }

    /// Drives a client's connection to its end.
    pub(crate) async fn drive<T>(mut self, connection: &mut h2::client::Connection<T>) -> Result<(), h2::Error>
    where
        T: tokio::io::AsyncRead + tokio::io::AsyncWrite + Unpin,
    {
        loop {
            tokio::select! {
                result = &mut *connection => return result,
                () = crate::io::when_woken::when_woken(self.changed()) => {}
            }
            self.update(|window| connection.set_initial_window_size(window));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_shrink_beyond_the_budget_and_grow_well_below_it() {
        let mut state = false;
        let states = [100, 128, 129, 100, 96, 100].map(|mebibytes| {
            state = is_exceeded(state, mebibytes << 20);
            state
        });
        assert_eq!(states, [false, false, true, true, false, false]);
    }
}
