//! The options of the commands that change, save and restore the hub's nodes.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, value_parser};
use hint::Hint;
use hub_client::{Member, is_host_port};
use hub_state::backup::Addresses;
use mesh::model::ClusterName;

use super::duration::parse_duration;
use super::kubernetes::PlatformOptions;
use crate::consent::Consent;
use crate::kubernetes::manifests::{API_PORT, ServiceType};
use crate::kubernetes::values::Patch;

const ADDRESS: &str = "HOST[:PORT[,HOST:PORT]]";

#[derive(Debug, Args)]
pub(crate) struct IssueNode {
    #[command(flatten)]
    pub(crate) address: NodeAddress,
    #[command(flatten)]
    pub(crate) directories: NodeDirectories,
}

#[derive(Debug, Args)]
pub(crate) struct AddNode {
    /// ID of a node created by `hub issue`, or of a node whose addition was interrupted [default: a new node]
    #[arg(conflicts_with_all = ["address", "advertise"], value_parser = value_parser!(u64).range(1..))]
    pub(crate) id: Option<u64>,
    /// Add the node as a learner, which replicates the state but does not vote, so it can be far away
    #[arg(long)]
    pub(crate) learner: bool,
    /// Kubeconfig context of the cluster that gets the node [default: the only cluster with nodes]
    #[arg(long, value_name = "CONTEXT", conflicts_with_all = ["id", "address", "dir", "data_dir"])]
    pub(crate) on: Option<String>,
    #[command(flatten)]
    pub(crate) address: NodeAddress,
    #[command(flatten)]
    pub(crate) directories: NodeDirectories,
    #[command(flatten)]
    pub(crate) timeout: Timeout,
    #[command(flatten)]
    pub(crate) consent: Consent,
    #[command(flatten)]
    pub(crate) cluster: NewCluster,
}

/// How the hub is installed in a cluster that gets its first node.
#[derive(Debug, Default, Args)]
#[command(next_help_heading = "Options for the first node in a cluster")]
pub(crate) struct NewCluster {
    /// Isthmus container image [default: that of the other nodes]
    #[arg(long, requires = "on")]
    pub(crate) image: Option<String>,
    /// Type of the node's Service [default: load-balancer on known clouds, otherwise node-port]
    #[arg(long, value_enum, requires = "on")]
    pub(crate) service_type: Option<ServiceType>,
    /// StorageClass for the node's volume [default: the cluster's default]
    #[arg(long, value_name = "NAME", requires = "on")]
    pub(crate) storage_class: Option<String>,
    #[command(flatten)]
    pub(crate) platform: PlatformOptions,
    /// Continue even if the preflight check finds an error
    #[arg(long, requires = "on")]
    pub(crate) skip_preflight: bool,
}

impl NewCluster {
    /// The flags as a patch to the values.
    pub(crate) fn patch(&self) -> Patch {
        Patch::of_flags(serde_json::json!({
            "image": self.image,
            "serviceType": self.service_type,
            "storageClass": self.storage_class,
            "imagePullSecrets": self.platform.image_pull_secrets,
        }))
    }

    /// Fails if any of these options is given. Call this for a `place` that already has nodes, where the options would
    /// be ignored.
    pub(crate) fn check_absent(&self, place: &str) -> anyhow::Result<()> {
        let given = [
            ("--image", self.image.is_some()),
            ("--service-type", self.service_type.is_some()),
            ("--storage-class", self.storage_class.is_some()),
            ("--values and --image-pull-secret", self.platform.is_given()),
        ];
        given.iter().find(|(_, is_given)| *is_given).map_or(Ok(()), |(option, _)| {
            Err(Hint::error(
                format!("{option}: only for the first node in a cluster, and {place} has nodes"),
                "omit the option; `hubctl install hub --context CONTEXT` changes the nodes of a cluster",
            ))
        })
    }
}

#[derive(Debug, Args)]
pub(crate) struct Recover {
    /// Kubeconfig context of the cluster whose nodes become the hub
    #[arg(long, value_name = "CONTEXT")]
    pub(crate) on: String,
    #[command(flatten)]
    pub(crate) later: LaterDecisions,
    #[command(flatten)]
    pub(crate) consent: Consent,
    #[command(flatten)]
    pub(crate) timeout: Timeout,
}

#[derive(Debug, Args)]
pub(crate) struct NamedNode {
    /// Node ID, as shown by `hub status`
    #[arg(value_parser = value_parser!(u64).range(1..))]
    pub(crate) id: u64,
    #[command(flatten)]
    pub(crate) timeout: Timeout,
}

#[derive(Debug, Args)]
pub(crate) struct PromoteNode {
    #[command(flatten)]
    pub(crate) node: NamedNode,
    /// Show what would change, and change nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
}

#[derive(Debug, Args)]
pub(crate) struct RemoveNode {
    #[command(flatten)]
    pub(crate) node: NamedNode,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, Args)]
pub(crate) struct ReplaceNode {
    #[command(flatten)]
    pub(crate) node: NamedNode,
    #[command(flatten)]
    pub(crate) consent: Consent,
    #[command(flatten)]
    pub(crate) address: NodeAddress,
    #[command(flatten)]
    pub(crate) directories: NodeDirectories,
}

#[derive(Debug, Args)]
pub(crate) struct TakeBackup {
    /// Backup file to write
    #[arg(value_parser = super::output_file)]
    pub(crate) file: PathBuf,
    /// Back up the most up-to-date node without requiring quorum; the latest writes may be missing
    #[arg(long)]
    pub(crate) stale: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Restore {
    /// Backup file written by `hub backup`
    pub(crate) file: PathBuf,
    /// Number of voters in the restored hub [default: as in the backup]
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=7))]
    pub(crate) voters: Option<u8>,
    /// Node of a manually started hub, as `<id>=<api host:port>,<join host:port>` [default: the voters in the backup]
    #[arg(long = "member", conflicts_with = "voters")]
    pub(crate) members: Vec<Member>,
    /// Kubeconfig context of the cluster that gets the restored hub [default: the only cluster with nodes]
    #[arg(long, value_name = "CONTEXT", conflicts_with_all = ["members", "dir", "data_dir"])]
    pub(crate) on: Option<String>,
    #[command(flatten)]
    pub(crate) later: LaterDecisions,
    #[command(flatten)]
    pub(crate) directories: NodeDirectories,
    #[command(flatten)]
    pub(crate) timeout: Timeout,
    #[command(flatten)]
    pub(crate) consent: Consent,
    #[command(flatten)]
    pub(crate) cluster: NewCluster,
}

/// What a restored hub does with the decisions that its members have kept.
#[derive(Debug, Clone, Copy, Args)]
pub(crate) struct LaterDecisions {
    /// Take back no join and no wider scope from after the backup, as after a compromise; removals and revocations return
    #[arg(long)]
    pub(crate) decline_joins: bool,
    /// Stay at feature level 5, for nodes of 0.6.0; you must then repeat every later removal, scope and revocation
    #[arg(long, conflicts_with = "decline_joins")]
    pub(crate) keep_feature_level: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Decisions {
    /// Let the waiting or declined join or scope of this member take effect; repeat it for more members
    #[arg(long, value_name = "MEMBER")]
    pub(crate) accept: Vec<ClusterName>,
    /// Drop the waiting join or scope of this member for good, as for one that you had removed
    #[arg(long, value_name = "MEMBER", conflicts_with = "accept")]
    pub(crate) reject: Vec<ClusterName>,
    /// Confirm that no later decision exists, if no member without a scope can
    #[arg(long, conflicts_with_all = ["accept", "reject"])]
    pub(crate) confirm: bool,
}

impl Decisions {
    pub(crate) fn is_change(&self) -> bool {
        self.confirm || !self.accept.is_empty() || !self.reject.is_empty()
    }
}

#[derive(Debug, Args)]
pub(crate) struct Verify {
    /// Backup file written by `hub backup`
    pub(crate) file: Option<PathBuf>,
    /// How long to wait for a lagging node
    #[arg(long, default_value = "30s", value_parser = parse_timeout, conflicts_with = "file")]
    pub(crate) timeout: Duration,
}

#[derive(Debug, Default, Args)]
pub(crate) struct NodeAddress {
    /// For a node on a machine: address at which the other nodes reach the new node's API (port 7443) and join
    /// listener (the next port)
    #[arg(long, value_name = ADDRESS, value_parser = parse_addresses)]
    pub(crate) address: Option<Addresses>,
    /// Address at which agents, operators and nodes in other clusters reach the node, if it differs from --address
    #[arg(long, value_name = ADDRESS, value_parser = parse_addresses)]
    pub(crate) advertise: Option<Addresses>,
}

#[derive(Debug, Default, Args)]
pub(crate) struct NodeDirectories {
    /// For a node on a machine: where to write the `hub-<id>` directory [default: next to the operator's credential]
    #[arg(long)]
    pub(crate) dir: Option<PathBuf>,
    /// For a node on a machine: path of the `hub-<id>` directory on the node's machine [default: the same path]
    #[arg(long, value_name = "DIR")]
    pub(crate) data_dir: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct Timeout {
    /// How long to wait for a node, such as 30s [default: 5m]
    #[arg(long, value_parser = parse_timeout)]
    timeout: Option<Duration>,
}

impl Timeout {
    pub(crate) const DEFAULT: Duration = Duration::from_secs(300);

    pub(crate) fn duration(&self) -> Duration {
        self.timeout.unwrap_or(Self::DEFAULT)
    }
}

fn parse_timeout(text: &str) -> Result<Duration, String> {
    // A longer duration would overflow a deadline.
    parse_duration(text).map(|seconds| Duration::from_secs(seconds.min(u32::MAX.into())))
}

fn parse_addresses(text: &str) -> Result<Addresses, &'static str> {
    let with_next_port = |api: String| {
        let (host, port) = api.rsplit_once(':')?;
        Some(Addresses { join: format!("{host}:{}", port.parse::<u16>().ok()?.checked_add(1)?), api })
    };
    let parsed = match text.split_once(',') {
        Some((api, join)) => Some(Addresses { api: api.to_owned(), join: join.to_owned() }),
        None if is_host_port(text) => with_next_port(text.to_owned()),
        None => with_next_port(format!("{text}:{API_PORT}")),
    };
    let valid = parsed.filter(|Addresses { api, join }| is_host_port(api) && is_host_port(join) && api != join);
    valid.ok_or(
        "expected HOST, HOST:PORT, or two different HOST:PORT values for the API and the join listener; put IPv6 \
         addresses in brackets",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_have_defaults() {
        let parse = |text| parse_addresses(text).ok().map(|Addresses { api, join }| format!("{api} {join}"));
        assert_eq!(parse("a").unwrap(), "a:7443 a:7444");
        assert_eq!(parse("[::1]").unwrap(), "[::1]:7443 [::1]:7444");
        assert_eq!(parse("a:1").unwrap(), "a:1 a:2");
        assert_eq!(parse("a:1,b:9").unwrap(), "a:1 b:9");
        for wrong in ["", "a:0", "a:65535", "a:1,a:1", "a,b", "::1", "https://a", "a:1,a:2,a:3"] {
            assert_eq!(parse(wrong), None, "{wrong}");
        }
    }
}
