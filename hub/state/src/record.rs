//! Records: replicated data that no watch shows. They exist from feature level 2 on.
//!
//! New data needs a variant at the end of both enums; `ApplyContext::put_record` sees to rows and rollback.

use serde::{Deserialize, Serialize};

use crate::feature_level::{FeatureLevel, HistoryId};

/// A change of the hub's own nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeChange {
    /// The node votes.
    AddVoter,
    /// The node replicates without a vote.
    AddLearner,
    /// The node is removed, and its id is never used again.
    Remove,
}

/// The name of a record.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum RecordKey {
    Version,
    Node(u64),
}

/// One record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Record {
    /// The feature level and the history of the state.
    Version { level: FeatureLevel, history_id: HistoryId },
    /// The last change of a node.
    Node { id: u64, change: NodeChange },
}

impl Record {
    pub(crate) fn key(&self) -> RecordKey {
        match self {
            Self::Version { .. } => RecordKey::Version,
            Self::Node { id, .. } => RecordKey::Node(*id),
        }
    }
}
