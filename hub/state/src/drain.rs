//! The record of a member that drains or leaves.

use serde::{Deserialize, Serialize};

/// A request that a cluster's share falls, until it serves only what no other cluster can.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainRecord {
    /// Unix milliseconds of the request, on the leader.
    pub started_at_ms: u64,
    /// The time in which its share falls to zero, in milliseconds.
    pub over_ms: u64,
    /// It is about to leave: its exports are withdrawn, and it publishes no more.
    pub leaving: bool,
}

/// What a drain can do since feature level 4.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainOptions {
    /// An evacuation: the cluster's own callers and visitors move too.
    pub all: bool,
    /// A drill, which ends so many milliseconds after its start.
    pub for_ms: Option<u64>,
}

impl DrainOptions {
    /// Whether a drain with these options has ended by itself.
    pub fn is_over(self, record: &DrainRecord, now_ms: u64) -> bool {
        self.for_ms.is_some_and(|for_ms| now_ms >= record.started_at_ms.saturating_add(for_ms))
    }
}
