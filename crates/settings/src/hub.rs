//! The configuration file of a hub node.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::invalid_field::{InvalidField, check_range};
use crate::joins::{JoinEntry, listed_clusters};
use crate::overrides::Component;

/// The default of `lease_ttl_ms`.
pub const LEASE_TTL_DEFAULT_MS: u64 = 10_000;
/// With less, a short pause of the leader would expire every lease.
const LEASE_TTL_MIN_MS: u64 = 500;
/// The default of `snapshot_every`.
pub const SNAPSHOT_EVERY: u64 = 5000;
/// The default of `heartbeat_interval_ms`.
pub const HEARTBEAT_INTERVAL_MS: u64 = 150;
const ELECTION_TIMEOUT_MAX_MS: u64 = 20_000;
/// The hub's latest feature level. A test of the hub keeps it current.
pub const FEATURE_LEVEL_MAX: u32 = 6;

/// The whole file.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// ID of this node.
    #[schemars(range(min = 1))]
    pub node_id: u64,
    /// Mesh ID, as passed to `hubctl hub init`.
    pub mesh_id: String,
    /// Directory that `hubctl hub init` created for this node. The node stores its log, state and snapshots there.
    pub data_dir: PathBuf,
    /// Addresses of the listeners.
    pub listen: Listen,
    /// Initial nodes of a new hub. Use the same list on every node. A node that is added later asks these nodes to
    /// confirm that its ID is new. After that, each node reads only its own `advertised` addresses from the list.
    pub members: Vec<MemberEntry>,
    /// Time after which a cluster's lease expires unless its agent renews it, in milliseconds. The exports of a cluster
    /// with an expired lease are stale.
    #[schemars(range(min = LEASE_TTL_MIN_MS), extend("default" = LEASE_TTL_DEFAULT_MS))]
    pub lease_ttl_ms: Option<u64>,
    /// Number of Raft log entries between snapshots.
    #[schemars(range(min = 1), extend("default" = SNAPSHOT_EVERY))]
    pub snapshot_every: Option<u64>,
    /// Interval between the leader's heartbeats, in milliseconds. Use the same value on all nodes.
    #[schemars(range(min = 10, max = 2500), extend("default" = HEARTBEAT_INTERVAL_MS))]
    pub heartbeat_interval_ms: Option<u64>,
    /// Time without a leader before a node starts an election, in milliseconds. Must be at least four heartbeat
    /// intervals. Defaults to eight heartbeat intervals, or eight round trips to the farthest voter if that is longer.
    #[schemars(range(max = ELECTION_TIMEOUT_MAX_MS))]
    pub election_timeout_ms: Option<u64>,
    /// Feature level of a new hub. Defaults to the highest level. Any lower value selects the level of the previous release, to allow its nodes and a downgrade.
    #[schemars(range(min = 1, max = FEATURE_LEVEL_MAX))]
    pub initial_feature_level: Option<u32>,
    /// Clusters that may join without a secret, by proving their service account. Use the same list on every node.
    /// At feature level 6 the hub imports the list once, and only `hubctl mesh apply` changes it afterwards.
    #[serde(default)]
    pub joins: Vec<JoinEntry>,
}

/// The section `listen`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Listen {
    /// `ip:port` for operators, agents and the other nodes (gRPC with mutual TLS).
    pub api: String,
    /// `ip:port` for clusters that join with a token (gRPC with TLS).
    pub join: String,
    /// `ip:port` that serves health checks, metrics and debug pages (HTTP).
    pub admin: String,
    /// IP addresses of other machines that may read the debug pages of `listen.admin`, without TLS. These pages list the
    /// members and their exports.
    #[serde(default)]
    pub debug_from: Vec<String>,
}

/// An element of `members`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberEntry {
    /// The node's `node_id`.
    pub id: u64,
    /// `host:port` at which others reach the node's `listen.api`.
    pub api: String,
    /// `host:port` at which others reach the node's `listen.join`.
    pub join: String,
    /// Addresses for agents, `hubctl` and join tokens, for use when clients cannot reach `api` and `join`. Nodes behind
    /// one load balancer can share these addresses.
    pub advertised: Option<AdvertisedEntry>,
    /// The cluster or machine in which the node runs, if the hub has nodes in several networks. Nodes in different locations
    /// reach each other at their advertised addresses. `hubctl hub add` sets it.
    pub location: Option<String>,
}

/// The section `advertised` of a member.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct AdvertisedEntry {
    /// `host:port` that forwards to the node's `listen.api`.
    pub api: String,
    /// `host:port` that forwards to the node's `listen.join`.
    pub join: String,
}

/// A node of the hub.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Hub;

impl Component for Hub {
    type File = File;

    fn reserved() -> Value {
        json!({
            "node_id": 1, "mesh_id": "", "data_dir": "/", "listen": {"api": "", "join": "", "admin": ""}, "members": [],
        })
    }

    fn check(file: &File) -> Result<(), InvalidField> {
        let heartbeat = file.heartbeat_interval_ms.unwrap_or(HEARTBEAT_INTERVAL_MS);
        check_range("heartbeat_interval_ms", heartbeat, 10..=2500)?;
        let allowed = 4 * heartbeat..=ELECTION_TIMEOUT_MAX_MS;
        if let Some(timeout) = file.election_timeout_ms.filter(|timeout| !allowed.contains(timeout)) {
            let why = format!("{timeout} is not between {} (four heartbeats) and {}", allowed.start(), allowed.end());
            let hint = "remove the field, so that the timeout adapts to the round-trip times";
            return Err(InvalidField::new("election_timeout_ms", why, hint));
        }
        if let Some(ttl) = file.lease_ttl_ms.filter(|ttl| *ttl < LEASE_TTL_MIN_MS) {
            return Err(InvalidField::new("lease_ttl_ms", format!("{ttl} is too short"), "use at least 500"));
        }
        if file.snapshot_every == Some(0) {
            let hint = "remove the field to use the default";
            return Err(InvalidField::new("snapshot_every", "0 is not a valid interval", hint));
        }
        listed_clusters(&file.joins)?;
        check_range("initial_feature_level", file.initial_feature_level.unwrap_or(1), 1..=FEATURE_LEVEL_MAX)
    }
}
