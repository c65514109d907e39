//! `hubctl fleet`: meshes on this machine.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use probe::call::CallProtocol;

#[derive(Debug, Subcommand)]
pub(crate) enum FleetCommand {
    /// Start a fleet
    Up(Up),
    /// Stop all processes of a fleet and remove its directory
    Down {
        /// Fleet directory [default: --fleet, or the only fleet]
        directory: Option<PathBuf>,
    },
    /// List the current user's fleets
    List,
    /// Show whether each process is running and ready
    Status,
    /// Send a signal to a process
    Kill {
        /// Process name, as shown by `fleet status`
        process: String,
        /// Signal to send: KILL, TERM, STOP, CONT, …
        #[arg(long, default_value = "KILL")]
        signal: String,
    },
    /// Restart a process that was killed, and wait until it is ready
    Start {
        /// Process name, as shown by `fleet status`
        process: String,
    },
    /// Print the log of a process
    Logs {
        /// Process name, as shown by `fleet status`
        process: String,
        /// Keep printing new log lines
        #[arg(short, long)]
        follow: bool,
    },
    /// Apply manifests to a cluster, all or none, and wait until its proxies have the new configuration
    Apply(Apply),
    /// Delete the objects listed in manifests from a cluster
    Delete(Manifests),
    /// Run a command as a workload: in its network namespace, or with proxy variables that point to its sidecar
    Exec {
        /// `<cluster>/<workload>` or `<cluster>/<pod>`; in netns mode also any other network namespace, such as `node`
        workload: String,
        /// Command to run
        #[arg(required = true, trailing_var_arg = true, allow_hyphen_values = true)]
        command: Vec<String>,
    },
    /// Call a service from a workload
    Call(Call),
    /// Forward a local port to a service, connecting as a workload
    Forward {
        /// `<cluster>/<workload>` or `<cluster>/<pod>`
        workload: String,
        /// `<service>.<namespace>:<port>`
        target: String,
        /// Local address to listen on
        #[arg(long, default_value = "127.0.0.1:0")]
        local: SocketAddr,
    },
    /// Inspect and change the emulated WAN links between clusters
    #[command(subcommand)]
    Wan(WanCommand),
    /// Run the second half of `fleet up` inside the management namespace
    #[command(hide = true)]
    Finish {
        /// Timeout of each step, in seconds
        #[arg(long = "patience")]
        step_timeout: u64,
    },
    /// Route Service addresses to endpoints for pods without a sidecar, in netns mode
    #[command(hide = true)]
    KubeProxy {
        /// Cluster name
        cluster: String,
    },
    /// Run the echo server, the default application of workloads
    #[command(hide = true)]
    Echo {
        /// `name=protocol:address`
        #[arg(long = "port", required = true)]
        ports: Vec<String>,
    },
}

#[derive(Debug, Subcommand)]
pub(crate) enum WanCommand {
    /// Show the settings and counters of a link
    Show {
        /// Cluster at one end of the link, or `hub` [default: all links]
        #[arg(requires = "right")]
        left: Option<String>,
        /// Cluster at the other end of the link
        right: Option<String>,
    },
    /// Change a link: `delay=40ms loss=1%` for both directions, `east-to-west rate=20mbit` for one; `<condition>=off`
    /// restores the default
    Set {
        /// Cluster at one end of the link, or `hub`
        left: String,
        /// Cluster at the other end of the link
        right: String,
        /// Link conditions, as listed by `isthmus-wan set --help`
        #[arg(required = true)]
        words: Vec<String>,
    },
    /// Simulate NAT rebinding: give translated flows a new source port or address
    Rebind {
        /// Cluster at one end of the link, or `hub`
        left: String,
        /// Cluster at the other end of the link
        right: String,
        /// What to change: `port` or `address`
        what: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Up {
    /// Path to the fleet file, or `-` for standard input
    #[arg(short, long)]
    pub(crate) file: PathBuf,
    /// Network mode
    ///
    /// [default: `ground` in the fleet file, otherwise loopback]
    #[arg(long, value_enum)]
    pub(crate) ground: Option<NetworkModeArg>,
    /// Fleet directory, which must be new or empty [default: a directory named after the fleet, under the temporary
    /// directory]
    #[arg(long)]
    pub(crate) dir: Option<PathBuf>,
    /// Do not clean up if the fleet fails to start
    #[arg(long)]
    pub(crate) keep_on_failure: bool,
    /// Node image, in kind mode [default: kind's default image]
    #[arg(long, value_name = "IMAGE", env = "ISTHMUS_KIND_NODE_IMAGE", hide_env_values = true)]
    pub(crate) node_image: Option<String>,
    /// Give all clusters the same pod and Service CIDRs, in kind mode
    #[arg(long)]
    pub(crate) equal_cidrs: bool,
    /// Only create the clusters and load the image, so that you can install manually, in kind mode
    #[arg(long)]
    pub(crate) no_install: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum NetworkModeArg {
    /// Loopback addresses and explicit proxies; needs no privileges, and does not isolate local users from each other
    Loopback,
    /// A network namespace per pod, gateway, agent, hub node and DNS shim; needs root, or user namespaces
    Netns,
    /// Kubernetes clusters; needs a Docker Engine, kind and kubectl
    Kind,
}

#[cfg(fleets)]
impl From<NetworkModeArg> for fleet::NetworkMode {
    fn from(ground: NetworkModeArg) -> Self {
        match ground {
            NetworkModeArg::Loopback => Self::Loopback,
            NetworkModeArg::Netns => Self::Netns,
            NetworkModeArg::Kind => Self::Kind,
        }
    }
}

#[derive(Debug, Args)]
pub(crate) struct Manifests {
    /// Cluster name
    pub(crate) cluster: String,
    /// YAML file; `-` reads standard input
    #[arg(short, long, required = true)]
    pub(crate) file: Vec<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct Apply {
    #[command(flatten)]
    pub(crate) manifests: Manifests,
    /// Apply nothing if analysis finds an error
    #[arg(long)]
    pub(crate) strict: bool,
    /// Do not wait for the agent and its proxies to apply the change
    #[arg(long)]
    pub(crate) no_wait: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Call {
    /// `<cluster>/<workload>` or `<cluster>/<pod>`
    pub(crate) workload: String,
    /// URL to call
    pub(crate) url: String,
    /// HTTP method
    #[arg(short = 'X', long = "request")]
    pub(crate) method: Option<String>,
    /// Request header `name: value`
    #[arg(short = 'H', long = "header")]
    pub(crate) headers: Vec<String>,
    /// Request body; `@file` reads it from a file
    #[arg(short, long)]
    pub(crate) data: Option<String>,
    /// Protocol: http1, h2, grpc or tcp
    #[arg(long, default_value = "http1")]
    pub(crate) protocol: CallProtocol,
    /// Also print the response status and headers
    #[arg(short, long)]
    pub(crate) include: bool,
    /// Timeout of the call, in seconds
    #[arg(long, default_value_t = 30)]
    pub(crate) timeout: u64,
}
