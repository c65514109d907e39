//! The command line.

mod audit;
mod certificates;
mod credential;
mod dashboard;
mod duration;
mod examples;
mod explain;
mod fleets;
mod help;
mod hub;
mod hub_nodes;
mod inject;
mod kubernetes;
pub(crate) mod live;
mod machine;
mod members;
mod mesh_file;
mod patches;
mod peer_trust;
mod quota;
mod register;
mod trust;

use std::path::PathBuf;

use clap::{Args, CommandFactory as _, Parser, Subcommand};

use crate::context::options::GlobalOptions;

pub(crate) use audit::Audit;
pub(crate) use certificates::*;
pub(crate) use credential::{CreateCredential, CredentialCommand};
pub(crate) use dashboard::{Addon, Dashboard};
use duration::parse_duration;
#[cfg(test)]
pub(crate) use examples::EXAMPLES;
pub(crate) use explain::Explain;
pub(crate) use fleets::*;
pub(crate) use hub::*;
pub(crate) use hub_nodes::*;
pub(crate) use inject::Inject;
pub(crate) use kubernetes::*;
pub(crate) use machine::*;
pub(crate) use members::{BackUpCluster, Handover, ScopeArgs, SetScope};
pub(crate) use mesh_file::{ApplyMesh, MeshCommand, MeshFile};
pub(crate) use peer_trust::{DataDirectories, PeerTrustCommand, RevocationTarget, Revoke};
pub(crate) use quota::{QuotaCommand, QuotaLimits};
pub(crate) use register::Register;
pub(crate) use trust::*;

/// Operate an Isthmus mesh, or try one on this machine.
#[derive(Debug, Parser)]
#[command(name = "hubctl", version, arg_required_else_help = true)]
pub struct Cli {
    #[command(flatten)]
    pub(crate) options: GlobalOptions,
    #[command(subcommand)]
    pub(crate) command: Command,
}

/// A file to write, for a command whose standard output has other data.
fn output_file(text: &str) -> Result<PathBuf, &'static str> {
    if text == "-" {
        Err("this command cannot write it to standard output\nhint: name a file")
    } else {
        Ok(text.into())
    }
}

impl Cli {
    /// The command line with its whole help.
    pub(crate) fn with_help() -> clap::Command {
        help::complete(Self::command())
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a demo with two clusters, cross-cluster traffic and failures under load (Linux only)
    Demo(Demo),
    /// Run and manage a fleet: a complete mesh on this machine (Linux only)
    #[command(subcommand)]
    Fleet(FleetCommand),
    /// Print a sample fleet file or sample manifests, or list the samples
    Sample {
        /// Name of the sample; omit it to list all samples
        name: Option<String>,
    },
    /// Detect the platform of a Kubernetes cluster, and list what would keep Isthmus from working there
    Preflight(Preflight),
    /// Install or update Isthmus on a Kubernetes cluster after showing a diff, or install the hub
    Install(Install),
    /// Uninstall Isthmus from a Kubernetes cluster
    Uninstall(Uninstall),
    /// Verify that all components on a Kubernetes cluster are ready, and that pods get sidecars and resolve names
    VerifyInstall(VerifyInstall),
    /// Collect logs and diagnostics from a Kubernetes cluster into an archive
    BugReport(BugReport),
    /// Manage hub nodes, backups and certificates
    #[command(subcommand)]
    Hub(HubCommand),
    /// Manage who may join, the members, and their scopes and quotas, as one file
    #[command(subcommand)]
    Mesh(MeshCommand),
    /// Create, list and revoke the credentials of operators
    #[command(subcommand)]
    Credential(CredentialCommand),
    /// Show the hub's audit log, newest entry first
    Audit(Audit),
    /// Manage how much each cluster may store in the hub
    #[command(subcommand)]
    Quota(QuotaCommand),
    /// Create, list and revoke join tokens
    #[command(subcommand)]
    Token(TokenCommand),
    /// Join a cluster to the mesh, using the command line printed by `token create`
    JoinCluster(JoinCluster),
    /// Make this Linux machine a member, and export or import ports
    Machine(Machine),
    /// Register a proxy outside Kubernetes with the local agent, and print the proxy's secret credential (Linux only)
    Register(Register),
    /// List member clusters and their leases
    Clusters,
    /// Manage a cluster's membership
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Manage cluster CAs and revocations
    #[command(subcommand)]
    Trust(TrustCommand),
    /// Gradually move traffic away from a cluster without failing requests; its outbound requests continue
    Drain(Drain),
    /// Stop draining a cluster and restore its traffic immediately
    Undrain(Undrain),
    /// Show whether each proxy is connected to its agent and has the latest configuration
    ProxyStatus(ProxyStatus),
    /// List the services in the mesh with their addresses, ports and exporting clusters
    Services,
    /// List the exported services of each cluster
    Exports,
    /// List the east-west gateways of each cluster
    Gateways {
        /// List the gateway ports through which clients without a sidecar reach services in other clusters
        #[arg(long)]
        listeners: bool,
    },
    /// Show recent request rates, success rates, latencies and bytes by workload, service or cluster
    Stat(live::Stat),
    /// Show the busiest traffic in a view that refreshes
    Top(live::Top),
    /// Show the links between clusters: transport, round-trip time, loss, throughput and services
    Links(live::Links),
    /// Stream requests and connections as proxies complete them, including denials
    Tap(live::Tap),
    /// Open the web console, or an add-on such as Grafana
    Dashboard(Dashboard),
    /// Show or change the log level of running proxies, agents and DNS shims
    LogLevel(live::LogLevel),
    /// Probe every hop from both ends and report which hop fails
    Check {
        /// Also check the settings that a mesh in production should have
        #[arg(long)]
        production: bool,
    },
    /// Analyze configuration for problems: in files, in clusters, or in clusters with files applied on top
    Analyze(Analyze),
    /// Explain where a request would be routed, whether it would be allowed, and why
    Explain(Explain),
    /// List a proxy's routes: hosts, rules and destinations
    Routes(Proxy),
    /// List a proxy's policies: mTLS, JWT, authorization, limits, and the hosts that its workload may reach
    Policies(Proxy),
    /// List clients that connect without mTLS and would be rejected in STRICT mode
    PlainText(PlainText),
    /// List a proxy's endpoints with their load and ejection state
    Endpoints(Proxy),
    /// Print manifests with the sidecar injected, for namespaces without automatic injection
    Inject(Inject),
    /// Show the versions of hubctl and of each cluster's agents and proxies
    Version {
        /// Show only the version of hubctl
        #[arg(long)]
        client: bool,
    },
    /// Print a shell completion script: `source <(hubctl completions bash)`
    Completions {
        /// Shell to generate completions for
        shell: clap_complete::Shell,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Remove a cluster from the mesh, withdrawing its exports first; the cluster's name stays reserved for its CA
    Leave(Leave),
    /// Show or change what a member may export and call
    Scope(SetScope),
    /// Save a Kubernetes cluster's CA, trusted members, revocations and settings for `join-cluster --from-backup`
    Backup(BackUpCluster),
    /// List the installations that have used a member's name
    Instances {
        /// Cluster name
        name: mesh::model::ClusterName,
    },
    /// Give a member's name to a copy that runs beside it, and fence the instance that has it
    Handover(Handover),
}

#[derive(Debug, Args)]
pub(crate) struct Leave {
    /// Cluster name
    pub(crate) name: String,
    /// Leave even if services would disappear from the mesh
    #[arg(long)]
    pub(crate) force: bool,
    #[command(flatten)]
    pub(crate) credential: CredentialArgs,
}

/// Selects the credential that the command authenticates with.
#[derive(Debug, Args)]
pub(crate) struct CredentialArgs {
    /// Authenticate as the cluster instead of as an operator, using the credential in this agent data directory
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct Drain {
    /// Cluster name
    pub(crate) name: String,
    /// Time over which the cluster's share of traffic falls to zero, such as 60s or 5m
    #[arg(long, default_value = "60s", value_parser = parse_duration)]
    pub(crate) over: u64,
    /// Evacuate the cluster: also move its own callers and the visitors of its ingress gateways
    #[arg(long)]
    pub(crate) all: bool,
    /// Evacuate even if the other clusters lack AuthorizationPolicies of this one, or all other clusters with ingress gateways are evacuated
    #[arg(long, requires = "all")]
    pub(crate) force: bool,
    /// Change nothing, and show which services would fail if the cluster were switched off; exit with status 1 if any would
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// End the drain this long after its start, such as 10m, even if the hub is unavailable then
    #[arg(long = "for", value_name = "TIME", value_parser = parse_duration)]
    pub(crate) drill: Option<u64>,
    /// Show the progress until the traffic has left. If it does not, name the remaining callers and exit with status 1
    #[arg(long)]
    pub(crate) wait: bool,
    /// How long --wait continues after the time of --over
    #[arg(long, default_value = "60s", value_parser = parse_duration, requires = "wait")]
    pub(crate) timeout: u64,
    #[command(flatten)]
    pub(crate) credential: CredentialArgs,
}

#[derive(Debug, Args)]
pub(crate) struct Undrain {
    /// Cluster name
    pub(crate) name: String,
    #[command(flatten)]
    pub(crate) credential: CredentialArgs,
}

#[derive(Debug, Args)]
pub(crate) struct PlainText {
    /// Show only workloads in this cluster
    pub(crate) cluster: Option<String>,
    /// Show only workloads in this namespace
    #[arg(short, long)]
    pub(crate) namespace: Option<String>,
    /// Show only clients that were connected within this period, such as 10m
    #[arg(long, value_parser = parse_duration)]
    pub(crate) since: Option<u64>,
}

#[derive(Debug, Args)]
pub(crate) struct ProxyStatus {
    /// Show only this cluster
    pub(crate) cluster: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Demo {
    /// Leave the fleet running after the demo
    #[arg(long)]
    pub(crate) keep: bool,
    /// Instead of the failure tests, send traffic and serve the web console until Ctrl-C
    #[arg(long)]
    pub(crate) console: bool,
    /// Write the measurements to this file as JSON
    #[arg(long, value_name = "FILE", value_parser = output_file)]
    pub(crate) json: Option<PathBuf>,
    /// Requests per second during the failure tests
    #[arg(long, default_value_t = 200)]
    pub(crate) rate: u32,
    /// Stop after the first cross-cluster responses, skipping the failure tests
    #[arg(long)]
    pub(crate) no_failures: bool,
    /// Network mode
    #[arg(long, value_enum, default_value = "auto")]
    pub(crate) ground: DemoNetworkMode,
    /// Measurements so far, passed to the part of the demo that runs inside the fleet's network
    #[arg(long, hide = true)]
    pub(crate) inside: Option<String>,
    /// Directory of the fleet, passed to the process that sends the traffic of --console
    #[arg(long, hide = true)]
    pub(crate) traffic: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum DemoNetworkMode {
    /// Use netns if this machine allows it, otherwise loopback
    Auto,
    /// Loopback addresses and explicit proxies
    Loopback,
    /// Network namespaces and transparent capture
    Netns,
}

#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Create a single-use join token and print the `join-cluster` command that uses it
    Create(CreateToken),
    /// List all tokens, without their secrets
    List,
    /// Revoke a token
    Revoke {
        /// Token ID, as shown by `token list`
        id: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct CreateToken {
    /// Name of the cluster that will join
    #[arg(long)]
    pub(crate) cluster: String,
    /// Trust domain of the cluster [default: `<cluster>.<mesh>`]
    #[arg(long)]
    pub(crate) trust_domain: Option<String>,
    /// How long the token is valid, such as 15m
    #[arg(long, default_value = "15m", value_parser = parse_duration)]
    pub(crate) ttl: u64,
    /// Allow a new CA to take over the name or trust domain of a cluster that left, including access to everything
    /// exported to that cluster
    #[arg(long)]
    pub(crate) reuse_name: bool,
    /// Print the command for a single Linux machine instead; needs a scope or --unrestricted
    #[arg(long)]
    pub(crate) machine: bool,
    /// Give the machine all rights, as a cluster has
    #[arg(long, requires = "machine", conflicts_with = "ScopeArgs")]
    pub(crate) unrestricted: bool,
    #[command(flatten)]
    pub(crate) scope: ScopeArgs,
}

#[derive(Debug, Args)]
pub(crate) struct JoinCluster {
    /// Cluster name; must match the token
    pub(crate) name: String,
    /// Addresses of the hub's join listeners
    #[arg(long, value_delimiter = ',', required = true)]
    pub(crate) hub: Vec<String>,
    /// Join token
    #[arg(long)]
    pub(crate) token: String,
    /// Hash of the hub's root certificate, `sha256:…`
    #[arg(long)]
    pub(crate) ca_hash: String,
    /// Trust domain, if the token was created for one other than `<cluster>.<mesh>`
    #[arg(long)]
    pub(crate) trust_domain: Option<String>,
    /// Join without Kubernetes, using this directory as the agent's data directory
    #[arg(long, required_unless_present = "context", value_name = "DIR")]
    #[arg(conflicts_with_all = ["context", "GatewayOptions", "secrets_in", "no_dns", "keep_on_failure", "from_backup", "allow_unaccepted", "PlatformOptions", "skip_preflight", "image", "dry_run", "skip_confirmation", "helm_values", "timeout"])]
    pub(crate) data: Option<PathBuf>,
    /// Kubeconfig context of the cluster on which to install the agent, gateways and DNS shim
    #[arg(long, value_name = "NAME", overrides_with = "context")]
    pub(crate) context: Option<String>,
    #[command(flatten)]
    pub(crate) gateways: GatewayOptions,
    /// Additional namespaces in which the agent may read Secrets referenced by Gateways and DestinationRules
    #[arg(long, value_name = "NAMESPACE", value_delimiter = ',')]
    pub(crate) secrets_in: Vec<mesh::model::Namespace>,
    /// Do not change the cluster's DNS configuration [default: the installed setting, otherwise false]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(crate) no_dns: Option<bool>,
    /// If a first join fails, keep what was installed, for example to read the logs
    #[arg(long)]
    pub(crate) keep_on_failure: bool,
    /// Join with the CA, trusted members, revocations and settings in a file of `cluster backup`; other options override
    /// its settings
    #[arg(long, value_name = "FILE")]
    pub(crate) from_backup: Option<PathBuf>,
    /// Succeed even if a restored cluster and another member do not accept each other
    #[arg(long)]
    pub(crate) allow_unaccepted: bool,
    #[command(flatten)]
    pub(crate) install: InstallOptions,
}

#[derive(Debug, Args)]
pub(crate) struct Analyze {
    /// YAML files to analyze; `-` reads standard input
    pub(crate) files: Vec<PathBuf>,
    /// Analyze this cluster, with the files applied on top
    #[arg(long, value_name = "NAME")]
    pub(crate) cluster: Option<String>,
    /// Analyze every cluster, including inconsistencies between clusters
    #[arg(long, conflicts_with = "cluster")]
    pub(crate) all_clusters: bool,
    /// Report which namespaces can move from Istio, in the cluster of --context or the current context; changes nothing
    #[arg(long, conflicts_with_all = ["files", "cluster", "all_clusters"])]
    pub(crate) from_istio: bool,
    /// With --from-istio, report only this namespace
    #[arg(short, long, value_name = "NAME", requires = "from_istio", conflicts_with_all = ["files", "cluster", "all_clusters"])]
    pub(crate) namespace: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Proxy {
    /// `<cluster>/<workload>`, `<cluster>/<pod>` or `<cluster>/<gateway>`
    pub(crate) workload: String,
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
            Cli::try_parse_from(["hubctl"].into_iter().chain(line.split(' ').map(|word| word.trim_matches('\''))))
                .expect(line);
        }
    }

    #[test]
    fn every_command_that_the_console_offers_is_a_command_line() {
        let lines = include_str!("../console/test/commands.txt");
        assert!(lines.lines().count() > 10);
        for line in lines.lines() {
            let script = format!("hubctl() {{ printf '%s\\0' hubctl \"$@\"; }}; {line}");
            let words = std::process::Command::new("bash").args(["-c", &script]).output().unwrap().stdout;
            let words = String::from_utf8(words).unwrap();
            let parsed = Cli::try_parse_from(words.split_terminator('\0'));
            assert!(parsed.is_ok(), "{line}: {}", parsed.unwrap_err());
        }
    }

    #[test]
    fn options_of_kubernetes_are_refused_without_it() {
        let line = "hubctl join-cluster a --hub h:1 --token t --ca-hash h --data d --gateways 3";
        assert_eq!(Cli::try_parse_from(line.split(' ')).unwrap_err().kind(), clap::error::ErrorKind::ArgumentConflict);
    }
}
