//! The fencing token of a member's name (ADR 42).

use serde::Serialize;

/// What a gateway presents to show that its instance holds the cluster's name. The greatest wins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(into = "Option<u64>")]
pub enum Tenure {
    /// The hub or the gateway is too old to know of instances.
    #[default]
    Untracked,
    /// The hub has not given the name to this instance, or the agent has not said so yet.
    Unconfirmed,
    /// The hub gave it the name at this time, in Unix milliseconds. Each later holder gets a greater number.
    Since(u64),
}

impl Tenure {
    /// Whether nothing is known about instances.
    pub fn is_untracked(&self) -> bool {
        *self == Self::Untracked
    }
}

/// Reads the form that protobuf messages have.
impl From<Option<u64>> for Tenure {
    fn from(number: Option<u64>) -> Self {
        match number {
            None => Self::Untracked,
            Some(0) => Self::Unconfirmed,
            Some(since_ms) => Self::Since(since_ms),
        }
    }
}

impl From<Tenure> for Option<u64> {
    fn from(tenure: Tenure) -> Self {
        match tenure {
            Tenure::Untracked => None,
            Tenure::Unconfirmed => Some(0),
            Tenure::Since(since_ms) => Some(since_ms),
        }
    }
}
