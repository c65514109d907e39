//! The command line.

mod audit;
mod certificates;
mod duration;
mod examples;
mod fleets;
mod help;
mod hub;
mod hub_nodes;
mod inject;
mod kubernetes;
mod peer_trust;
mod quota;
mod register;
mod trust;

use std::path::PathBuf;

use clap::{Args, CommandFactory as _, Parser, Subcommand};

use crate::context::Context;

pub(crate) use audit::Audit;
pub(crate) use certificates::*;
use duration::parse_duration;
pub(crate) use fleets::*;
pub(crate) use hub::*;
pub(crate) use hub_nodes::*;
pub(crate) use inject::Inject;
pub(crate) use kubernetes::*;
pub(crate) use peer_trust::{DataDirectories, PeerTrustCommand, RevocationTarget, Revoke};
pub(crate) use quota::{QuotaCommand, QuotaLimits};
pub(crate) use register::Register;
pub(crate) use trust::*;

/// Operates an Isthmus mesh, and plays with one on this machine.
#[derive(Debug, Parser)]
#[command(name = "hubctl", version, arg_required_else_help = true)]
pub struct Cli {
    #[command(flatten)]
    pub(crate) context: Context,
    #[command(subcommand)]
    pub(crate) command: Command,
}

impl Cli {
    /// The command line with its whole help.
    pub(crate) fn with_help() -> clap::Command {
        help::complete(Self::command())
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Show everything once: two clusters, traffic between them, failures under load
    Demo(Demo),
    /// A whole mesh as processes on this machine
    #[command(subcommand)]
    Fleet(FleetCommand),
    /// Bring a Kubernetes cluster to a profile, showing first what differs; or put the hub on one
    Install(Install),
    /// Take Isthmus off a Kubernetes cluster
    Uninstall(Uninstall),
    /// Check that everything on a Kubernetes cluster is in place and ready
    VerifyInstall(VerifyInstall),
    /// Collect what helps to understand a failure on a Kubernetes cluster in one archive, without secrets
    BugReport(BugReport),
    /// The hub itself
    #[command(subcommand)]
    Hub(HubCommand),
    /// Who changed what at the hub, newest first
    Audit(Audit),
    /// How much each cluster may store at the hub
    #[command(subcommand)]
    Quota(QuotaCommand),
    /// Join tokens
    #[command(subcommand)]
    Token(TokenCommand),
    /// Make a cluster a member, with the line that `token create` printed
    JoinCluster(JoinCluster),
    /// Outside Kubernetes: register a proxy with the agent of this machine, and print its secret credential
    Register(Register),
    /// Member clusters and their leases
    Clusters,
    /// One cluster's membership
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// The CAs of clusters
    #[command(subcommand)]
    Trust(TrustCommand),
    /// Let a cluster's share as a destination fall to zero, without a failed request; its own requests go on
    Drain(Drain),
    /// End a drain: the cluster gets its share again, at once
    Undrain(Undrain),
    /// Every proxy: whether it is connected to its agent, and whether it runs the newest configuration
    ProxyStatus(ProxyStatus),
    /// Services of the mesh: addresses, ports, who exports them
    Services,
    /// Exports, cluster by cluster
    Exports,
    /// East-west gateways, cluster by cluster
    Gateways {
        /// Ports of the gateways at which clients without a sidecar reach services of other clusters
        #[arg(long)]
        listeners: bool,
    },
    /// Send real probes over every hop, from both ends, and name the one that fails
    Check,
    /// Find what is wrong with configuration as a whole: in files, or in the clusters with files on top
    Analyze(Analyze),
    /// Tell where a request would go and whether it would be let in, and why
    Explain(Explain),
    /// Routes that a proxy runs: hosts, rules, destinations
    Routes(Proxy),
    /// What a proxy asks of clients: mTLS, tokens, authorization, limits; and what its workload may reach
    Policies(Proxy),
    /// Who reaches workloads without mTLS, and would be refused by STRICT
    PlainText(PlainText),
    /// Endpoints that a proxy knows, with load and ejection
    Endpoints(Proxy),
    /// Print manifests with sidecars added to their pods, for namespaces where the webhook does not add them
    Inject(Inject),
    /// The versions of hubctl, and of the agents and proxies of each cluster
    Version {
        /// Only that of hubctl
        #[arg(long)]
        client: bool,
    },
    /// Print the completion script of a shell: `source <(hubctl completions bash)`
    Completions {
        /// Which shell
        shell: clap_complete::Shell,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Leave the mesh: exports first, so that nobody uses them any more, then everything else; the name stays reserved for its CA
    Leave(Leave),
}

#[derive(Debug, Args)]
pub(crate) struct Leave {
    /// The cluster's name
    pub(crate) name: String,
    /// Also if services are gone with it
    #[arg(long)]
    pub(crate) force: bool,
    #[command(flatten)]
    pub(crate) credential: CredentialArgs,
}

/// Who speaks.
#[derive(Debug, Args)]
pub(crate) struct CredentialArgs {
    /// Speak as the cluster itself, with what its agent has in this data directory, and not as an operator
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct Drain {
    /// The cluster's name
    pub(crate) name: String,
    /// The time in which its share falls to zero, such as 60s or 5m
    #[arg(long, default_value = "60s", value_parser = parse_duration)]
    pub(crate) over: u64,
    #[command(flatten)]
    pub(crate) credential: CredentialArgs,
}

#[derive(Debug, Args)]
pub(crate) struct Undrain {
    /// The cluster's name
    pub(crate) name: String,
    #[command(flatten)]
    pub(crate) credential: CredentialArgs,
}

#[derive(Debug, Args)]
pub(crate) struct PlainText {
    /// Only the workloads of this cluster
    pub(crate) cluster: Option<String>,
    /// Only the workloads of this namespace
    #[arg(short, long)]
    pub(crate) namespace: Option<String>,
    /// Leave out clients whose last connection ended longer ago, such as 10m
    #[arg(long, value_parser = parse_duration)]
    pub(crate) since: Option<u64>,
}

#[derive(Debug, Args)]
pub(crate) struct ProxyStatus {
    /// Only those of this cluster
    pub(crate) cluster: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Demo {
    /// Leave the fleet running
    #[arg(long)]
    pub(crate) keep: bool,
    /// Write the figures to this file
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
    /// Requests per second while things fail
    #[arg(long, default_value_t = 200)]
    pub(crate) rate: u32,
    /// Stop after the first cross-cluster answers
    #[arg(long)]
    pub(crate) no_failures: bool,
    /// What the fleet stands on
    #[arg(long, value_enum, default_value = "auto")]
    pub(crate) ground: DemoNetworkMode,
    /// What was measured so far, for the half that runs inside the fleet's network
    #[arg(long, hide = true)]
    pub(crate) inside: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum DemoNetworkMode {
    /// The best one that this machine allows
    Auto,
    /// Loopback addresses and explicit proxies
    Loopback,
    /// Network namespaces and transparent capture
    Netns,
}

#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Make a single-use token and print the line that joins the cluster
    Create {
        /// The cluster's name
        #[arg(long)]
        cluster: String,
        /// Its trust domain [default: `<cluster>.<mesh>`]
        #[arg(long)]
        trust_domain: Option<String>,
        /// How long it can be used, such as 15m
        #[arg(long, default_value = "15m", value_parser = parse_duration)]
        ttl: u64,
        /// Let a new CA take the name or trust domain of a cluster that left, and with it all that is exported to it
        #[arg(long)]
        reuse_name: bool,
    },
    /// All tokens, without their secrets
    List,
    /// Make a token unusable
    Revoke {
        /// Its id, as `token list` shows it
        id: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct JoinCluster {
    /// The cluster's name, as in the token
    pub(crate) name: String,
    /// Join listeners of the hub
    #[arg(long, value_delimiter = ',', required = true)]
    pub(crate) hub: Vec<String>,
    /// The token
    #[arg(long)]
    pub(crate) token: String,
    /// The hash of the hub's root, `sha256:…`
    #[arg(long)]
    pub(crate) ca_hash: String,
    /// The trust domain, if the token is for another than `<cluster>.<mesh>`
    #[arg(long)]
    pub(crate) trust_domain: Option<String>,
    /// The agent's data directory: the cluster joins without Kubernetes
    #[arg(long, required_unless_present = "context", value_name = "DIR")]
    #[arg(conflicts_with_all = ["context", "GatewayOptions", "secrets_in", "no_dns", "image", "dry_run", "helm_values", "timeout"])]
    pub(crate) data: Option<PathBuf>,
    /// The context of the cluster: agent, gateways and DNS shim are installed there, and join
    #[arg(long, value_name = "NAME")]
    pub(crate) context: Option<String>,
    #[command(flatten)]
    pub(crate) gateways: GatewayOptions,
    /// Namespaces in which the agent may read the Secrets that Gateways and DestinationRules name
    #[arg(long, value_name = "NAMESPACE", value_delimiter = ',')]
    pub(crate) secrets_in: Vec<mesh::model::Namespace>,
    /// Leave the cluster's DNS as it is
    #[arg(long)]
    pub(crate) no_dns: bool,
    #[command(flatten)]
    pub(crate) install: InstallOptions,
}

#[derive(Debug, Args)]
pub(crate) struct Analyze {
    /// Files of YAML documents; `-` is standard input
    pub(crate) files: Vec<PathBuf>,
    /// The cluster that the files are for
    #[arg(long, value_name = "NAME")]
    pub(crate) cluster: Option<String>,
    /// Every cluster, and what does not fit between them
    #[arg(long, conflicts_with = "cluster")]
    pub(crate) all_clusters: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Proxy {
    /// `<cluster>/<workload>`, `<cluster>/<pod>` or `<cluster>/<gateway>`
    pub(crate) workload: String,
}

#[derive(Debug, Args)]
pub(crate) struct Explain {
    /// `<cluster>/<workload>`, `<cluster>/<pod>` or `<cluster>/<ingress or egress gateway>`
    #[arg(long, required_unless_present = "name")]
    pub(crate) from: Option<String>,
    /// A URL or `<host>:<port>`, as the workload or the gateway's client would name it; `udp://<host>:<port>` is a port of
    /// UDP. Only `<service>.<namespace>:<port>` without a scheme is short for `<service>.<namespace>.svc.clusterset.local`,
    /// the service of all clusters
    #[arg(long, required_unless_present = "name")]
    pub(crate) to: Option<String>,
    /// A name in DNS: what the shim of the cluster answers, of every cluster without `--from`
    #[arg(long, value_name = "NAME", conflicts_with_all = ["to", "method", "path", "headers", "sni"])]
    pub(crate) name: Option<String>,
    /// The type of record to ask for: A, AAAA, SRV, TXT, CNAME, PTR, SOA or ANY
    #[arg(long = "type", value_name = "TYPE", default_value = "A", requires = "name")]
    pub(crate) kind: String,
    /// HTTP method
    #[arg(short = 'X', long = "request", value_name = "METHOD")]
    pub(crate) method: Option<String>,
    /// Path with its query
    #[arg(long)]
    pub(crate) path: Option<String>,
    /// Request header `name: value`
    #[arg(short = 'H', long = "header")]
    pub(crate) headers: Vec<String>,
    /// The name in the ClientHello: a connection that speaks TLS, which the proxy does not read
    #[arg(long, value_name = "NAME", conflicts_with_all = ["method", "path", "headers"])]
    pub(crate) sni: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_consistent() {
        Cli::with_help().debug_assert();
    }

    #[test]
    fn every_example_is_a_command_line() {
        for line in examples::EXAMPLES {
            Cli::try_parse_from(["hubctl"].into_iter().chain(line.split(' '))).expect(line);
        }
    }

    #[test]
    fn options_of_kubernetes_are_refused_without_it() {
        let line = "hubctl join-cluster a --hub h:1 --token t --ca-hash h --data d --gateways 3";
        assert_eq!(Cli::try_parse_from(line.split(' ')).unwrap_err().kind(), clap::error::ErrorKind::ArgumentConflict);
    }
}
