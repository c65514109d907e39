//! Leases: an expired lease marks a cluster's announcements as stale and deletes nothing.

use serde::{Deserialize, Serialize};

/// Whether a cluster's announcements are fresh.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseRecord {
    /// False once the lease ran out, until the cluster returns.
    pub live: bool,
    /// Unix milliseconds of the last change of `live`.
    pub changed_at_ms: u64,
    /// Counts the changes of `live`, so that an expiry decided on an older state is rejected.
    pub epoch: u64,
}
