//! The types that openraft is instantiated with. Nothing outside `storage`, `peer` and `consensus` names openraft.

use std::fmt;

use hub_state::{Action, Command, FeatureLevel, Outcome, Refusal};
use serde::{Deserialize, Serialize};

pub(crate) use crate::hub_node::HubNode;

/// Identifies a hub node permanently; a node that lost its disk gets a new id.
pub(crate) type NodeId = u64;

/// In place of a leader's id in what a hub begins with; the ids of nodes begin at 1.
pub(crate) const NO_LEADER: NodeId = 0;

openraft::declare_raft_types!(
    /// The instantiation of openraft.
    pub(crate) TypeConfig:
        D = Batch,
        R = BatchResults,
        NodeId = NodeId,
        Node = HubNode,
        SnapshotData = SnapshotBytes,
        AsyncRuntime = crate::raft_runtime::Runtime,
);

/// One log entry: commands that waited together share one write to disk (openraft 0.9 does not group commits).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Batch {
    /// The commands, in the order in which they are applied.
    pub commands: Vec<Command>,
}

/// The feature level that an entry raises the hub to, or the lowest. The entry is written and sent in the format of that
/// level already, so that a node that does not support it never acknowledges it.
pub(crate) fn level_raised_by(entry: &Entry) -> FeatureLevel {
    let openraft::EntryPayload::Normal(batch) = &entry.payload else { return FeatureLevel::INITIAL };
    let levels = batch.commands.iter().filter_map(|command| match command.action {
        Action::RaiseFeatureLevel { level, .. } => Some(level),
        _ => None,
    });
    levels.max().unwrap_or(FeatureLevel::INITIAL)
}

/// Whether the nodes for which `counts` holds are a majority of the voters; during a change, of the old and of the new.
pub(crate) fn is_quorum(membership: &Membership, counts: impl Fn(NodeId) -> bool) -> bool {
    let sets = membership.get_joint_config();
    !sets.is_empty() && sets.iter().all(|voters| voters.iter().filter(|id| counts(**id)).count() * 2 > voters.len())
}

/// One result per command of the batch.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BatchResults {
    /// The results, in the order of the commands.
    pub results: Vec<Result<Outcome, Refusal>>,
}

/// The body of a snapshot: the rows of the state, postcard.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct SnapshotBytes(pub Vec<u8>);

/// Snapshots are long; only the length is logged.
impl fmt::Debug for SnapshotBytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SnapshotBytes({} bytes)", self.0.len())
    }
}

pub(crate) type LogId = openraft::LogId<NodeId>;
pub(crate) type Vote = openraft::Vote<NodeId>;
pub(crate) type Entry = openraft::Entry<TypeConfig>;
pub(crate) type Membership = openraft::Membership<NodeId, HubNode>;
pub(crate) type StoredMembership = openraft::StoredMembership<NodeId, HubNode>;
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<NodeId, HubNode>;
pub(crate) type Snapshot = openraft::Snapshot<TypeConfig>;
pub(crate) type StorageError = openraft::StorageError<NodeId>;
pub(crate) type StorageIOError = openraft::StorageIOError<NodeId>;
pub(crate) type Raft = openraft::Raft<TypeConfig>;
