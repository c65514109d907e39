//! The options of the commands that change, save and restore the hub's nodes.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, value_parser};
use hub_client::{Member, is_host_port};
use hub_state::backup::Addresses;

use super::duration::parse_duration;
use crate::kubernetes::manifests::API_PORT;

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
    /// A node that `hub issue` wrote, or whose addition was interrupted [default: a new one]
    #[arg(conflicts_with_all = ["address", "advertise"], value_parser = value_parser!(u64).range(1..))]
    pub(crate) id: Option<u64>,
    /// It gets a copy of the state and no vote, so it may be far away
    #[arg(long)]
    pub(crate) learner: bool,
    #[command(flatten)]
    pub(crate) address: NodeAddress,
    #[command(flatten)]
    pub(crate) directories: NodeDirectories,
    #[command(flatten)]
    pub(crate) timeout: Timeout,
}

#[derive(Debug, Args)]
pub(crate) struct NamedNode {
    /// The node, as `hub status` shows it
    #[arg(value_parser = value_parser!(u64).range(1..))]
    pub(crate) id: u64,
    #[command(flatten)]
    pub(crate) timeout: Timeout,
}

#[derive(Debug, Args)]
pub(crate) struct ReplaceNode {
    #[command(flatten)]
    pub(crate) node: NamedNode,
    #[command(flatten)]
    pub(crate) address: NodeAddress,
    #[command(flatten)]
    pub(crate) directories: NodeDirectories,
}

#[derive(Debug, Args)]
pub(crate) struct TakeBackup {
    /// The file to write
    pub(crate) file: PathBuf,
    /// Without a quorum: what the most advanced node has, which may lack the last writes
    #[arg(long)]
    pub(crate) stale: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Restore {
    /// What `hub backup` wrote
    pub(crate) file: PathBuf,
    /// How many voters the new hub has [default: as before]
    #[arg(long, value_name = "N", value_parser = value_parser!(u8).range(1..=7))]
    pub(crate) voters: Option<u8>,
    /// On machines: `<id>=<api host:port>,<join host:port>` [default: the voters of the backup]
    #[arg(long = "member", conflicts_with = "voters")]
    pub(crate) members: Vec<Member>,
    #[command(flatten)]
    pub(crate) directories: NodeDirectories,
    #[command(flatten)]
    pub(crate) timeout: Timeout,
}

#[derive(Debug, Args)]
pub(crate) struct Verify {
    /// What `hub backup` wrote
    pub(crate) file: Option<PathBuf>,
    /// How long to wait for a node that lags
    #[arg(long, default_value = "30s", value_parser = parse_timeout, conflicts_with = "file")]
    pub(crate) timeout: Duration,
}

#[derive(Debug, Default, Args)]
pub(crate) struct NodeAddress {
    /// On machines: where the other nodes reach the new one's API (port 7443) and join listener (the next port)
    #[arg(long, value_name = ADDRESS, value_parser = parse_addresses)]
    pub(crate) address: Option<Addresses>,
    /// Where agents and operators reach it, if not there
    #[arg(long, value_name = ADDRESS, value_parser = parse_addresses)]
    pub(crate) advertise: Option<Addresses>,
}

#[derive(Debug, Default, Args)]
pub(crate) struct NodeDirectories {
    /// On machines: where the directory `hub-<id>` is written [default: beside the operator's credential]
    #[arg(long)]
    pub(crate) dir: Option<PathBuf>,
    /// On machines: the path that this directory will have on the node's machine [default: the same]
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
    // More would overflow a deadline.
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
    valid.ok_or("write HOST, HOST:PORT, or two different HOST:PORT for the API and the join listener; IPv6 in brackets")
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
