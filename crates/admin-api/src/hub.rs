//! The routes of a hub node.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::route::route;

route! {
    /// The node's part in Raft.
    GetRaft, "/debug/raft", Raft
}
route! {
    /// The revisions of the node's copy of the mesh state.
    GetState, "/debug/state", State
}

/// The Raft state of one node.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Raft {
    /// The id of this node.
    pub node: u64,
    /// The id of the leader, if this node knows one.
    pub leader: Option<u64>,
    /// The current term.
    pub term: u64,
    /// `Leader`, `Follower`, `Candidate`, `Learner` or `Shutdown`.
    pub state: String,
    /// The index of the last log entry.
    pub last_log_index: Option<u64>,
    /// The index of the last entry that was applied to the state.
    pub applied_index: Option<u64>,
    /// The index of the last entry in the snapshot.
    pub snapshot_index: Option<u64>,
    /// The index of the last entry that was removed from the log.
    pub purged_index: Option<u64>,
    /// The API address of each node, by id.
    pub members: BTreeMap<String, String>,
}

/// The revisions of the mesh state, without its content.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct State {
    /// The revision of the last change.
    pub revision: u64,
    /// The revision of each resource, by key.
    pub resources: BTreeMap<String, u64>,
}
