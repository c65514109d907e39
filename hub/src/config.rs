//! `hub.yaml`: parsed, then validated into a [`Config`].

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use hub_client::{Advertised, is_host_port};
use hub_state::FeatureLevel;
use mesh::CollectTree as _;
use mesh::model::MeshId;
use settings::hub::{AdvertisedEntry, File, HEARTBEAT_INTERVAL_MS, Hub, LEASE_TTL_DEFAULT_MS, MemberEntry};
use settings::joins::{ListedCluster, listed_clusters};
use settings::{Component as _, ConfigError, InvalidField, address};

use crate::consensus::Settings;
use crate::hub_node::{HubNode, is_location};
use crate::timing::TimingConfig;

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
    /// The other machines that may read debug pages.
    pub debug_from: Vec<IpAddr>,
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
    /// The clusters that may join without a secret, until the state has its own list.
    pub joins: Vec<ListedCluster>,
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
    /// The cluster or machine within which `api` is valid; `None` for the location in which the hub was first
    /// installed.
    pub location: Option<String>,
}

impl From<&Member> for HubNode {
    fn from(member: &Member) -> Self {
        let Member { api, join, advertised, location } = member.clone();
        Self { api, join, advertised, location }
    }
}

impl Config {
    /// Log entries between two snapshots, by default.
    pub const SNAPSHOT_EVERY: u64 = settings::hub::SNAPSHOT_EVERY;

    /// The keys of the file.
    pub fn reference() -> Vec<settings::Key> {
        settings::reference::<File>()
    }

    /// Reads and checks a file.
    pub fn load(path: &Path) -> Result<Self, ConfigError> {
        settings::load(path, Self::check)
    }

    /// The location of this node.
    pub(crate) fn location(&self) -> Option<String> {
        self.members.get(&self.node_id)?.location.clone()
    }

    pub(crate) fn consensus(&self) -> Settings {
        Settings {
            id: self.node_id,
            members: self.members.iter().map(|(id, member)| (*id, member.into())).collect_tree(),
            timing: self.timing,
            lease_ttl: self.lease_ttl,
            snapshot_every: self.snapshot_every,
            initial_feature_level: self.initial_feature_level,
        }
    }

    fn check(raw: File) -> Result<Self, InvalidField> {
        Hub::check(&raw)?;
        let timing = TimingConfig {
            heartbeat_interval: Duration::from_millis(raw.heartbeat_interval_ms.unwrap_or(HEARTBEAT_INTERVAL_MS)),
            election_timeout: raw.election_timeout_ms.map(Duration::from_millis),
        };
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
            debug_from: settings::debug_clients(&raw.listen.debug_from)?,
            members: members(raw.node_id, raw.members)?,
            lease_ttl: Duration::from_millis(raw.lease_ttl_ms.unwrap_or(LEASE_TTL_DEFAULT_MS)),
            snapshot_every: raw.snapshot_every.unwrap_or(Self::SNAPSHOT_EVERY),
            timing,
            initial_feature_level: raw
                .initial_feature_level
                .map_or(FeatureLevel::LATEST, FeatureLevel::new)
                .max(FeatureLevel::FLOOR),
            joins: listed_clusters(&raw.joins)?,
        })
    }
}

fn members(node_id: u64, raw: Vec<MemberEntry>) -> Result<BTreeMap<u64, Member>, InvalidField> {
    let mut members = BTreeMap::new();
    let mut addresses = BTreeSet::new();
    for MemberEntry { id, api, join, advertised, location } in raw {
        if let Some(invalid) = location.as_ref().filter(|it| !is_location(it)) {
            let what = format!("{invalid:?} is not the name of a location");
            return Err(InvalidField::new("members[].location", what, "use the name that `hubctl hub status` shows"));
        }

        let advertised = advertised.map(|AdvertisedEntry { api, join }| Advertised { api, join });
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
            if !addresses.insert((location.clone(), address.clone())) {
                return Err(InvalidField::new(
                    "members",
                    format!("{address} is listed twice"),
                    "use a different address for each listener",
                ));
            }
        }
        if members.insert(id, Member { api, join, advertised, location }).is_some() {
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
        check("node_id: 1", "node_id: 1\nheartbeat_interval_ms: 0", "heartbeat_interval_ms: 0 is out of range");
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

    #[test]
    fn nodes_in_different_locations_may_have_the_same_name() {
        let same = GOOD.replace("127.9.0.2", "127.9.0.1");
        assert!(parse(&same).is_err());
        assert!(parse(&same.replace("id: 2,", "id: 2, location: west,")).is_ok());
        assert!(parse(&same.replace("id: 2,", "id: 2, location: '',")).unwrap_err().to_string().contains("location"));
    }

    #[test]
    fn the_file_allows_the_latest_feature_level() {
        assert_eq!(FeatureLevel::new(settings::hub::FEATURE_LEVEL_MAX), FeatureLevel::LATEST);
    }
}
