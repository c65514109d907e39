//! `hub.yaml`: parsed, then validated into a [`Config`].

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use hub_client::{Advertised, is_host_port};
use hub_state::FeatureLevel;
use mesh::model::MeshId;
use schemars::JsonSchema;
use serde::Deserialize;
use settings::{ConfigError, InvalidField, address};

use crate::consensus::Settings;
use crate::raft_types::HubNode;
use crate::timing::TimingConfig;

const LEASE_TTL_DEFAULT_MS: u64 = 10_000;
/// With less, a short pause of the leader would expire every lease.
const LEASE_TTL_MIN_MS: u64 = 500;
const ELECTION_TIMEOUT_MAX_MS: u64 = 20_000;

/// A node's configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// This node's id, one of the members.
    pub node_id: u64,
    /// The mesh; the hub's trust domain is `hub.<mesh-id>`.
    pub mesh_id: MeshId,
    /// The data directory.
    pub data_dir: PathBuf,
    /// The API listener.
    pub listen_api: SocketAddr,
    /// The join listener.
    pub listen_join: SocketAddr,
    /// The admin listener.
    pub listen_admin: SocketAddr,
    /// The initial members of the hub.
    pub members: BTreeMap<u64, Member>,
    /// How long a lease lasts without renewal; then the cluster's announcements are stale.
    pub lease_ttl: Duration,
    /// Log entries between two snapshots.
    pub snapshot_every: u64,
    /// Heartbeats and elections.
    pub timing: TimingConfig,
    /// The feature level at which a new hub begins.
    pub initial_feature_level: FeatureLevel,
}

/// Where a member is reached.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// `host:port` at which the other nodes reach its API listener.
    pub api: String,
    /// `host:port` of its join listener, reached from where the other nodes are.
    pub join: String,
    /// Where agents, operators and joining clusters reach the node, if not at `api` and `join`.
    pub advertised: Option<Advertised>,
}

impl From<&Member> for HubNode {
    fn from(member: &Member) -> Self {
        Self { api: member.api.clone(), join: member.join.clone(), advertised: member.advertised.clone() }
    }
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Raw {
    /// ID of this node.
    #[schemars(range(min = 1))]
    node_id: u64,
    /// Mesh ID, as passed to `hubctl hub init`.
    mesh_id: String,
    /// Directory that `hubctl hub init` created for this node. The node stores its log, state and snapshots there.
    data_dir: PathBuf,
    /// Addresses of the listeners.
    listen: RawListen,
    /// Initial nodes of a new hub. Use the same list on every node. A node that is added later asks these nodes to
    /// confirm that its ID is new. After that, each node reads only its own `advertised` addresses from the list.
    members: Vec<RawMember>,
    /// Time after which a cluster's lease expires unless its agent renews it, in milliseconds. The exports of a cluster
    /// with an expired lease are stale.
    #[schemars(range(min = LEASE_TTL_MIN_MS), extend("default" = LEASE_TTL_DEFAULT_MS))]
    lease_ttl_ms: Option<u64>,
    /// Number of Raft log entries between snapshots.
    #[schemars(range(min = 1), extend("default" = Config::SNAPSHOT_EVERY))]
    snapshot_every: Option<u64>,
    /// Interval between the leader's heartbeats, in milliseconds. Use the same value on all nodes.
    #[schemars(range(min = 10, max = 2500), extend("default" = 150))]
    heartbeat_interval_ms: Option<u64>,
    /// Time without a leader before a node starts an election, in milliseconds. Must be at least four heartbeat
    /// intervals. Defaults to eight heartbeat intervals, or eight round trips to the farthest voter if that is longer.
    #[schemars(range(max = ELECTION_TIMEOUT_MAX_MS))]
    election_timeout_ms: Option<u64>,
    /// Feature level of a new hub. Defaults to the highest level. Set it to 1 to allow nodes that support only level 1.
    initial_feature_level: Option<u32>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawListen {
    /// `ip:port` for operators, agents and the other nodes (gRPC with mutual TLS).
    api: String,
    /// `ip:port` for clusters that join with a token (gRPC with TLS).
    join: String,
    /// `ip:port` that serves health checks, metrics and debug pages (HTTP).
    admin: String,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawMember {
    /// The node's `node_id`.
    id: u64,
    /// `host:port` at which others reach the node's `listen.api`.
    api: String,
    /// `host:port` at which others reach the node's `listen.join`.
    join: String,
    /// Addresses for agents, `hubctl` and join tokens, for use when clients cannot reach `api` and `join`. Nodes behind
    /// one load balancer can share these addresses.
    advertised: Option<RawAdvertised>,
}

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RawAdvertised {
    /// `host:port` that forwards to the node's `listen.api`.
    api: String,
    /// `host:port` that forwards to the node's `listen.join`.
    join: String,
}

impl Config {
    /// Log entries between two snapshots, by default.
    pub const SNAPSHOT_EVERY: u64 = 5000;

    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<Raw>()
    }

    /// Reads and checks a file.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        settings::load(path, Self::check)
    }

    pub(crate) fn consensus(&self) -> Settings {
        Settings {
            id: self.node_id,
            members: self.members.iter().map(|(id, member)| (*id, member.into())).collect(),
            timing: self.timing,
            lease_ttl: self.lease_ttl,
            snapshot_every: self.snapshot_every,
            initial_feature_level: self.initial_feature_level,
        }
    }

    fn check(raw: Raw) -> Result<Self, InvalidField> {
        let timing = timing(&raw)?;
        let initial_feature_level = raw.initial_feature_level.map_or(FeatureLevel::LATEST, FeatureLevel::new);
        if !(FeatureLevel::INITIAL..=FeatureLevel::LATEST).contains(&initial_feature_level) {
            let what = format!("{initial_feature_level} is not between 1 and {}", FeatureLevel::LATEST);
            return Err(InvalidField::new("initial_feature_level", what, "remove the field to use the default"));
        }
        let lease_ttl_ms = raw.lease_ttl_ms.unwrap_or(LEASE_TTL_DEFAULT_MS);
        if lease_ttl_ms < LEASE_TTL_MIN_MS {
            return Err(InvalidField::new("lease_ttl_ms", format!("{lease_ttl_ms} is too short"), "use at least 500"));
        }
        let snapshot_every = raw.snapshot_every.unwrap_or(Self::SNAPSHOT_EVERY);
        if snapshot_every == 0 {
            return Err(InvalidField::new(
                "snapshot_every",
                "0 is not a valid interval",
                "remove the field to use the default",
            ));
        }
        let mesh_id = MeshId::new(raw.mesh_id).map_err(|error| {
            InvalidField::new("mesh_id", error.to_string(), "use the mesh ID that you passed to `hubctl hub init`")
        })?;
        Ok(Self {
            node_id: raw.node_id,
            mesh_id,
            data_dir: raw.data_dir,
            listen_api: address("listen.api", &raw.listen.api)?,
            listen_join: address("listen.join", &raw.listen.join)?,
            listen_admin: address("listen.admin", &raw.listen.admin)?,
            members: members(raw.node_id, raw.members)?,
            lease_ttl: Duration::from_millis(lease_ttl_ms),
            snapshot_every,
            timing,
            initial_feature_level,
        })
    }
}

fn timing(raw: &Raw) -> Result<TimingConfig, InvalidField> {
    let default = TimingConfig::default().heartbeat_interval;
    let heartbeat_interval = raw.heartbeat_interval_ms.map_or(default, Duration::from_millis);
    let heartbeat_ms = heartbeat_interval.as_millis();
    if !(10..=2500).contains(&heartbeat_ms) {
        let what = format!("{heartbeat_ms} is not between 10 and 2500");
        return Err(InvalidField::new(
            "heartbeat_interval_ms",
            what,
            "remove the field to use the default, which also suits distant nodes",
        ));
    }
    let allowed = 4 * heartbeat_ms..=ELECTION_TIMEOUT_MAX_MS.into();
    if let Some(timeout) = raw.election_timeout_ms.filter(|timeout| !allowed.contains(&u128::from(*timeout))) {
        let what = format!("{timeout} is not between {} (four heartbeats) and {}", allowed.start(), allowed.end());
        return Err(InvalidField::new(
            "election_timeout_ms",
            what,
            "remove the field, so that the timeout adapts to the round-trip times",
        ));
    }
    Ok(TimingConfig { heartbeat_interval, election_timeout: raw.election_timeout_ms.map(Duration::from_millis) })
}

fn members(node_id: u64, raw: Vec<RawMember>) -> Result<BTreeMap<u64, Member>, InvalidField> {
    let mut members = BTreeMap::new();
    let mut addresses = BTreeSet::new();
    for RawMember { id, api, join, advertised } in raw {
        let advertised = advertised.map(|RawAdvertised { api, join }| Advertised { api, join });
        if let Some(Advertised { api, join }) = &advertised {
            check_host_port("members[].advertised", api)?;
            check_host_port("members[].advertised", join)?;
            if api == join {
                let what = format!("node {id} advertises {api} for both listeners");
                return Err(InvalidField::new(
                    "members[].advertised",
                    what,
                    "use a different address for each listener",
                ));
            }
        }
        for address in [&api, &join] {
            check_host_port("members", address)?;
            if !addresses.insert(address.clone()) {
                return Err(InvalidField::new(
                    "members",
                    format!("{address} is listed twice"),
                    "use a different address for each listener",
                ));
            }
        }
        if members.insert(id, Member { api, join, advertised }).is_some() {
            return Err(InvalidField::new("members", format!("id {id} is listed twice"), "give each node a unique ID"));
        }
    }
    // A node that is added to a running hub is not among the initial members.
    if members.is_empty() || node_id == 0 {
        return Err(InvalidField::new(
            "members",
            "the list is empty, or node_id is 0",
            "list at least one member, and use IDs of 1 or greater",
        ));
    }
    Ok(members)
}

fn check_host_port(field: &'static str, address: &str) -> Result<(), InvalidField> {
    if is_host_port(address) {
        return Ok(());
    }
    Err(InvalidField::new(field, format!("{address:?} is not host:port"), "use the form host:port"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = "
node_id: 1
mesh_id: demo
data_dir: /tmp/hub-1
listen: {api: '127.9.0.1:7443', join: '127.9.0.1:7444', admin: '127.9.0.1:15020'}
members:
- {id: 1, api: '127.9.0.1:7443', join: '127.9.0.1:7444'}
- {id: 2, api: '127.9.0.2:7443', join: '127.9.0.2:7444'}
";

    fn parse(text: &str) -> Result<Config, ConfigError> {
        settings::parse(text, Path::new("hub.yaml"), Config::check)
    }

    #[test]
    fn a_good_file_is_read_with_defaults() {
        let config = parse(GOOD).unwrap();
        assert_eq!(config.lease_ttl, Duration::from_secs(10));
        assert_eq!(config.members.len(), 2);
    }

    #[test]
    fn an_error_names_the_field() {
        let check = |from: &str, to: &str, expect: &str| {
            let error = parse(&GOOD.replace(from, to)).expect_err("it is wrong").to_string();
            assert!(error.contains(expect), "{error}");
        };
        check("mesh_id: demo", "mesh_id: Demo", "mesh_id: mesh id \"Demo\"");
        check(
            "api: '127.9.0.1:7443', join: '127.9.0.1:7444', admin",
            "api: nowhere, join: '127.9.0.1:7444', admin",
            "listen.api",
        );
        check("id: 2", "id: 1", "members: id 1 is listed twice");
        check("node_id: 1", "node_id: 1\nnode_name: x", "node_name");
        check("node_id: 1", "node_id: 1\nlease_ttl_ms: 1", "lease_ttl_ms: 1 is too short");
        check("node_id: 1", "node_id: 1\nheartbeat_interval_ms: 0", "heartbeat_interval_ms: 0 is not between");
        check("node_id: 1", "node_id: 1\nelection_timeout_ms: 200", "election_timeout_ms: 200 is not between 600");
        check("node_id: 1", "node_id: 1\ninitial_feature_level: 99", "initial_feature_level: 99");
        check("node_id: 1\n", "", "node_id");
        let second = "join: '127.9.0.2:7444'";
        let advertised = |api: &str| format!("{second}, advertised: {{api: {api}, join: 'lb:7444'}}");
        check(second, &advertised("lb"), "members[].advertised: \"lb\" is not host:port");
        check(second, &advertised("'lb:7444'"), "node 2 advertises lb:7444 for both listeners");
    }

    #[test]
    fn nodes_may_advertise_one_load_balancer() {
        let advertised = "7444', advertised: {api: 'lb:7443', join: 'lb:7444'}}";
        let config = parse(&GOOD.replace("7444'}\n", &format!("{advertised}\n"))).unwrap();
        let expected = Some(Advertised { api: "lb:7443".to_owned(), join: "lb:7444".to_owned() });
        assert!(config.members.values().all(|member| member.advertised == expected), "{config:?}");
    }
}
