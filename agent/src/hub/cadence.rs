//! How often an agent calls the hub while nothing changes.

use std::time::Duration;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Cadence {
    Normal,
    /// For outbound-only clusters and machines, whose links are often metered.
    Sparing,
}

impl Cadence {
    /// The pause after a renewal of the lease. The rest of the lease is for retries.
    pub(super) fn renewal(self, ttl: Duration) -> Duration {
        match self {
            Self::Normal => ttl / 3,
            Self::Sparing => ttl * 2 / 5,
        }
    }

    /// The pause after a report, outside a rotation and while the summary does not change. The hub forgets the stored roots
    /// after a minute, and a rotation waits a minute by default.
    pub(super) fn root_sync(self) -> Duration {
        match self {
            Self::Normal => Duration::from_secs(5),
            Self::Sparing => Duration::from_secs(30),
        }
    }
}
