//! The flow-control window of a connection's streams. While memory is tight it follows what the connection's readers take,
//! so slow readers hold little and fast readers keep their speed.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use mesh::request::next_window;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep};

use crate::overload::pressure;

/// The time for which `next_window` expects the bytes that were read.
const INTERVAL: Duration = Duration::from_millis(500);
/// A connection with the smallest window needs no timer until its readers have taken this many bytes.
const WAKING_BYTES: u64 = 32 << 10;
/// HTTP/2 changes settings one at a time. A change is tried again after this time.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Counts the bytes that the readers of a connection's streams take; clones share the count.
#[derive(Debug, Clone, Default)]
pub(crate) struct ReadMeter(Arc<(AtomicU64, Notify)>);

impl ReadMeter {
    pub(super) fn add(&self, count: usize) {
        let (bytes, enough) = &*self.0;
        let before = bytes.fetch_add(count as u64, Ordering::Relaxed);
        if before < WAKING_BYTES && before + count as u64 >= WAKING_BYTES {
            enough.notify_one();
        }
    }
}

/// The window of the streams of one connection.
#[derive(Debug)]
pub(super) struct StreamWindow {
    full: u32,
    current: u32,
    /// Differs from `current` until the connection has taken the change.
    wanted: u32,
    is_tight: watch::Receiver<bool>,
    pub(super) reads: ReadMeter,
    measured_since: Instant,
}

impl StreamWindow {
    /// `full` is its size in bytes while memory is plentiful.
    pub(super) fn new(full: u32) -> Self {
        Self::following(full, pressure::is_tight())
    }

    fn following(full: u32, mut is_tight: watch::Receiver<bool>) -> Self {
        let current = if *is_tight.borrow_and_update() { next_window(full, 0, 0) } else { full };
        Self { full, current, wanted: current, is_tight, reads: ReadMeter::default(), measured_since: Instant::now() }
    }

    pub(super) fn current(&self) -> u32 {
        self.current
    }

    /// Resolves when [`StreamWindow::update`] is due.
    pub(super) fn changed(&self) -> impl Future<Output = ()> + use<> {
        let (mut is_tight, reads) = (self.is_tight.clone(), self.reads.clone());
        let (has_failed, is_smallest) = (self.wanted != self.current, self.current == next_window(self.full, 0, 0));
        async move {
            let is_measuring = *is_tight.borrow() && !has_failed;
            tokio::select! {
                // Boxed, because most connections never need it.
                () = async { Box::pin(sleep(if has_failed { RETRY_INTERVAL } else { INTERVAL })).await },
                    if has_failed || (is_measuring && !is_smallest) => {}
                () = reads.0.1.notified(), if is_measuring && is_smallest => {}
                // The sender is never dropped.
                _ = is_tight.changed() => {}
            }
        }
    }

    /// Tells the connection its new window, by `set`.
    pub(super) fn update(&mut self, set: impl FnOnce(u32) -> Result<(), h2::Error>) {
        if !*self.is_tight.borrow_and_update() {
            self.wanted = self.full;
        } else if self.wanted == self.current {
            let elapsed = std::mem::replace(&mut self.measured_since, Instant::now()).elapsed().max(INTERVAL);
            let read =
                u128::from(self.reads.0.0.swap(0, Ordering::Relaxed)) * INTERVAL.as_millis() / elapsed.as_millis();
            self.wanted = next_window(self.full, self.current, u64::try_from(read).unwrap_or(u64::MAX));
        }
        if self.wanted != self.current && set(self.wanted).is_ok() {
            self.current = self.wanted;
        }
    }

    /// Drives a client's connection to its end.
    pub(super) async fn drive<T>(mut self, connection: &mut h2::client::Connection<T>) -> Result<(), h2::Error>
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

    #[tokio::test(start_paused = true)]
    async fn while_memory_is_tight_only_connections_that_are_read_keep_their_windows() {
        const FULL: u32 = 4 << 20;
        let is_tight = watch::Sender::new(false);
        // The window in KiB after five seconds in which this many bytes are read every 100 ms.
        let after = async |window: &mut StreamWindow, bytes: usize| {
            let reads = window.reads.clone();
            let read = async {
                for _ in 0..50 {
                    reads.add(bytes);
                    sleep(Duration::from_millis(100)).await;
                }
            };
            let follow = async {
                loop {
                    window.changed().await;
                    window.update(|_| Ok(()));
                }
            };
            tokio::select! {
                () = read => {}
                () = follow => {}
            }
            window.current() >> 10
        };
        let mut old = StreamWindow::following(FULL, is_tight.subscribe());
        assert_eq!(after(&mut old, 0).await, 4096);
        is_tight.send_replace(true);
        assert_eq!((after(&mut old, 1 << 20).await, after(&mut old, 1000).await), (4096, 64));
        let mut new = StreamWindow::following(FULL, is_tight.subscribe());
        assert_eq!((new.current() >> 10, after(&mut new, 1 << 20).await), (64, 4096));
        is_tight.send_replace(false);
        assert_eq!(after(&mut old, 0).await, 4096);
    }
}
