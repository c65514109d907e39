//! A queue of datagrams between two tasks that never blocks: when it is full, the oldest is dropped.

use std::collections::VecDeque;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

/// Maximum of waiting bytes, whoever sends them: a burst of 1,000 log lines.
const BYTES_MAX: usize = 512 * 1024;

/// The queue; one task takes from it.
#[derive(Debug)]
pub struct DropOldestQueue {
    capacity: usize,
    state: Mutex<State>,
    wake: Notify,
}

#[derive(Debug, Default)]
struct State {
    queue: VecDeque<Bytes>,
    /// The size of all datagrams in the queue.
    bytes: usize,
    closed: bool,
}

impl DropOldestQueue {
    /// With capacity for this many datagrams, and for [`BYTES_MAX`] bytes of them.
    pub fn new(capacity: usize) -> Self {
        Self { capacity: capacity.max(1), state: Mutex::default(), wake: Notify::new() }
    }

    /// Adds a datagram; `false` when an older one was dropped for it, or when the queue is closed.
    pub fn put(&self, datagram: Bytes) -> bool {
        let mut state = self.state();
        if state.closed {
            return false;
        }
        let before = state.queue.len();
        state.bytes += datagram.len();
        state.queue.push_back(datagram);
        while state.queue.len() > self.capacity || (state.bytes > BYTES_MAX && state.queue.len() > 1) {
            state.next();
        }
        let dropped = state.queue.len() <= before;
        drop(state);
        self.wake.notify_one();
        !dropped
    }

    /// The oldest; `None` when it is closed and empty.
    pub async fn take(&self) -> Option<Bytes> {
        loop {
            {
                let mut state = self.state();
                if let Some(datagram) = state.next() {
                    return Some(datagram);
                }
                if state.closed {
                    return None;
                }
            }
            self.wake.notified().await;
        }
    }

    /// The oldest, if there is one.
    pub fn try_take(&self) -> Option<Bytes> {
        self.state().next()
    }

    /// Accepts no more datagrams.
    pub fn close(&self) {
        self.state().closed = true;
        self.wake.notify_one();
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    fn next(&mut self) -> Option<Bytes> {
        let datagram = self.queue.pop_front()?;
        self.bytes -= datagram.len();
        Some(datagram)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_oldest_is_dropped_and_the_rest_is_taken_after_the_end() {
        let queue = DropOldestQueue::new(2);
        let fits: Vec<bool> = [b"a", b"b", b"c"].map(|one| queue.put(Bytes::from_static(one))).into();
        assert_eq!(fits, [true, true, false]);
        queue.close();
        assert!(!queue.put(Bytes::from_static(b"d")));
        let taken = [queue.take().await, queue.take().await, queue.take().await];
        let long = DropOldestQueue::new(64);
        for _ in 0..20 {
            long.put(vec![0; 65_000].into());
        }
        assert_eq!(std::iter::from_fn(|| long.try_take()).count(), BYTES_MAX / 65_000, "bytes are bounded, too");
        assert_eq!(taken.map(|one| one.map(|one| one.to_vec())), [Some(b"b".to_vec()), Some(b"c".to_vec()), None]);
    }
}
