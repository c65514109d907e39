//! The memory budget for bytes that were received and not read. Beyond it, all streams of the process get small windows.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::sync::watch;

/// In bytes.
const BUDGET: usize = 128 << 20;

static BYTES: AtomicUsize = AtomicUsize::new(0);
pub(super) static IS_EXCEEDED: LazyLock<watch::Sender<bool>> = LazyLock::new(watch::Sender::default);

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
