//! How often a connection has moved, as of the time at which a record is written.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use serde::{Serialize, Serializer};

/// Clones share the count.
#[derive(Debug, Clone, Default)]
pub struct MoveCount(Arc<AtomicU64>);

impl MoveCount {
    pub(crate) fn add(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    pub(crate) fn get(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    pub(super) fn is_zero(&self) -> bool {
        self.get() == 0
    }
}

impl PartialEq for MoveCount {
    fn eq(&self, other: &Self) -> bool {
        self.get() == other.get()
    }
}

impl Eq for MoveCount {}

impl Serialize for MoveCount {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u64(self.get())
    }
}
