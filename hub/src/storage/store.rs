//! The one interface to an engine: an ordered key-value store, changed by atomic batches.

use std::ops::Range;

/// A failure of an engine.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    /// The engine reported an error.
    #[error("{engine} cannot {act}")]
    Engine {
        /// `redb` or `sled`.
        engine: &'static str,
        /// What was attempted.
        act: &'static str,
        /// The engine's error.
        #[source]
        source: Box<dyn std::error::Error + Send + Sync>,
    },
    /// The engine panicked. sled does on some damaged files.
    #[error("{engine} panicked while trying to {act}")]
    Panicked {
        /// `redb` or `sled`.
        engine: &'static str,
        /// What was attempted.
        act: &'static str,
    },
    /// Stored bytes do not match their checksum or do not decode.
    #[error("{what} is damaged")]
    Damaged {
        /// What was read.
        what: String,
    },
    /// Stored bytes match their checksum, but are in a form that this build does not know.
    #[error("{what} cannot be read by this version; hint: run the version that wrote it, or a later one")]
    Unreadable {
        /// What was read.
        what: String,
        /// The reason why the data cannot be read.
        #[source]
        source: hub_state::format::FormatError,
    },
    /// The file system reported an error.
    #[error(transparent)]
    Io(#[from] std::io::Error),
    /// Another process uses the store.
    #[error("another process holds it")]
    Locked,
    /// The store was closed because the node stops, or after a write failed.
    #[error("the store is closed because the node is stopping or a write failed; hint: check whether the disk is full")]
    Closed,
}

/// When a batch must be on disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Durability {
    /// The batch is on disk before the call returns.
    Immediate,
    /// With the next immediate batch, or never if the machine stops before.
    Eventual,
}

/// Changes that happen together or not at all. Removals of ranges come first.
#[derive(Debug, Default)]
pub(crate) struct WriteBatch {
    /// Ranges of keys to remove.
    pub remove: Vec<Range<Vec<u8>>>,
    /// Single keys: `None` removes.
    pub write: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

impl WriteBatch {
    /// Adds a put.
    pub(crate) fn put(&mut self, key: impl Into<Vec<u8>>, value: impl Into<Vec<u8>>) {
        self.write.push((key.into(), Some(value.into())));
    }
}

/// A key and its value.
pub(crate) type Pair = (Vec<u8>, Vec<u8>);

/// An engine that keeps ordered keys. Calls block; a [`Worker`](super::worker::Worker) keeps them off the runtime.
pub(crate) trait Store: Send + 'static {
    /// Applies the batch atomically.
    fn commit(&mut self, batch: WriteBatch, durability: Durability) -> Result<(), StoreError>;

    /// Hands earlier batches to the disk, if the engine would keep them in memory. It promises no durability.
    fn flush(&mut self) -> Result<(), StoreError> {
        Ok(())
    }

    /// The value of a key.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError>;

    /// Pairs of a range in key order until `accept` returns false; the pair it rejects is not included.
    fn scan(&self, range: Range<Vec<u8>>, accept: &mut dyn FnMut(&Pair) -> bool) -> Result<Vec<Pair>, StoreError>;

    /// The last pair of a range.
    fn last(&self, range: Range<Vec<u8>>) -> Result<Option<Pair>, StoreError>;
}
