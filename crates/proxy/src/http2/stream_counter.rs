//! Counts the open streams of a connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Counts the streams of a connection; each holds one [`StreamGuard`].
#[derive(Debug, Clone, Default)]
pub(crate) struct StreamCounter(Arc<AtomicUsize>);

impl StreamCounter {
    /// How many streams are open.
    pub(crate) fn count(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }

    /// Counts one stream until the guard is dropped.
    pub(crate) fn enter(&self) -> StreamGuard {
        self.0.fetch_add(1, Ordering::Relaxed);
        StreamGuard(self.clone())
    }
}

/// One open stream.
#[derive(Debug)]
pub(crate) struct StreamGuard(StreamCounter);

impl Drop for StreamGuard {
    fn drop(&mut self) {
        self.0.0.fetch_sub(1, Ordering::Relaxed);
    }
}
