//! What nodes say to each other besides Raft's own messages. The enums grow at their ends only.

use std::collections::{BTreeMap, BTreeSet};

use hub_state::{Action, Checkpoint, Claim, FeatureLevel, HistoryId, Outcome, Reach, Refusal, Retired, Standing};
use mesh::model::ClusterName;
use serde::{Deserialize, Serialize};

use crate::consensus::UnansweredProbes;
use crate::raft_types::{HubNode, LogId, NodeId, SnapshotMeta, Vote};

/// What only the leader can do.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum NodeRequest {
    /// Put a command into the log.
    Propose {
        /// The authenticated caller.
        actor: String,
        /// The requested action.
        action: Box<Action>,
    },
    /// The log index that a linearizable read must wait for.
    ReadIndex,
    /// Renew a cluster's lease.
    RenewLease {
        /// The cluster that holds the lease.
        cluster: ClusterName,
    },
    /// Add a voter, or change the advertised addresses of one.
    AddMember {
        /// The node's ID.
        id: NodeId,
        /// The node's addresses.
        node: HubNode,
    },
    /// Remove a member.
    RemoveMember {
        /// The node's ID.
        id: NodeId,
    },
    /// Whether the node belongs to an initialised hub. Any node answers it.
    IsInitialised,
    /// The node's [`NodeStatus`]. Any node answers it.
    Probe,
    /// Add a node that does not vote, or change the advertised addresses of a member.
    AddLearner {
        /// The node's ID.
        id: NodeId,
        /// The node's addresses.
        node: HubNode,
    },
    /// Renew a cluster's lease if the instance has its name, or can get it. Since feature level 4.
    Claim(Box<NameClaim>),
}

/// An agent's claim to its member's name, with which it renews the lease.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct NameClaim {
    pub(crate) cluster: ClusterName,
    pub(crate) claim: Claim,
    /// The members that the instance's gateways reach.
    pub(crate) reach: Reach,
    pub(crate) retired_number: Retired<u64>,
    /// The checkpoint in the instance's stored state.
    pub(crate) checkpoint: Checkpoint,
    pub(crate) retired_process: Retired<AgentProcess>,
}

/// The encoding of a retired description of the process of an agent.
type AgentProcess = (u64, bool, u64, bool, bool, Vec<u32>);

/// The answer to a [`NodeRequest`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) enum NodeResponse {
    /// The response to `Propose`.
    Proposed(Result<Outcome, Refusal>),
    /// The response to `ReadIndex`.
    ReadIndex(u64),
    /// The response to all other requests.
    Done,
    /// The request is rejected, whichever node leads.
    Refused(String),
    /// The response to `IsInitialised`.
    Initialised(bool),
    /// Retry, perhaps at another node.
    TryAgain(String),
    /// The leader has no space to write.
    DiskFull(String),
    /// The response to `Claim`.
    Claimed { standing: Standing, holder_epoch: u64, retired: Retired<(bool, bool)> },
    /// The response to a claim whose checkpoint is older than the one that the hub has recorded.
    Outdated,
}

impl NodeResponse {
    pub(crate) fn claimed(standing: Standing, holder_epoch: u64) -> Self {
        Self::Claimed { standing, holder_epoch, retired: Retired::default() }
    }
}

/// Precedes the data of a snapshot.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct SnapshotHeader {
    pub(crate) vote: Vote,
    pub(crate) meta: SnapshotMeta,
}

/// What a node says of itself. It travels as JSON, with optional fields: this is how versions learn of each other.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct NodeStatus {
    pub(crate) version: String,
    pub(crate) max_feature_level: FeatureLevel,
    pub(crate) history_id: Option<HistoryId>,
    /// It takes part in Raft.
    pub(crate) admitted: bool,
    /// The nodes that it has seen take part.
    pub(crate) witnessed: BTreeSet<NodeId>,
    /// It leads, and a quorum follows.
    pub(crate) leads: bool,
    /// It is content with the present leader, and would vote for no other.
    pub(crate) hears_leader: bool,
    pub(crate) disk_full: bool,
    pub(crate) last_log_id: Option<LogId>,
    pub(crate) applied_index: u64,
    pub(crate) revision: u64,
    pub(crate) location: Option<String>,
    /// The API addresses of voters and learners, as seen from this node's location.
    pub(crate) members: BTreeMap<NodeId, String>,
    /// The API addresses of voters and learners, as seen from any other location.
    pub(crate) advertised: BTreeMap<NodeId, String>,
    pub(crate) voters: BTreeSet<NodeId>,
    /// Shows which members it cannot dial.
    pub(crate) unanswered_probes: UnansweredProbes,
}

impl NodeStatus {
    /// Whether the node is older than [`mesh::VERSION_MIN`]. Such a node is only probed.
    pub(crate) fn is_outdated(&self) -> bool {
        self.max_feature_level < FeatureLevel::FLOOR
    }
}
