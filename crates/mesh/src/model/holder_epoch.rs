//! The fencing token of a member's name (ADR 42).

use serde::Serialize;

/// The fencing token that a gateway presents to show that its instance holds the cluster's name. The greatest epoch
/// wins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(into = "Option<u64>")]
pub enum HolderEpoch {
    /// There is no epoch, because the hub does not track instances at its feature level.
    #[default]
    Untracked,
    /// The hub has not given the name to this instance, or the agent has not said so yet.
    Unconfirmed,
    /// The hub gave the name to this instance at this time, in Unix milliseconds. Each later holder gets a greater
    /// number.
    Since(u64),
}

impl HolderEpoch {
    /// Whether nothing is known about instances.
    pub fn is_untracked(&self) -> bool {
        *self == Self::Untracked
    }
}

/// Converts from the representation in protobuf messages.
impl From<Option<u64>> for HolderEpoch {
    fn from(number: Option<u64>) -> Self {
        match number {
            None => Self::Untracked,
            Some(0) => Self::Unconfirmed,
            Some(since_ms) => Self::Since(since_ms),
        }
    }
}

impl From<HolderEpoch> for Option<u64> {
    fn from(holder_epoch: HolderEpoch) -> Self {
        match holder_epoch {
            HolderEpoch::Untracked => None,
            HolderEpoch::Unconfirmed => Some(0),
            HolderEpoch::Since(since_ms) => Some(since_ms),
        }
    }
}
