//! One Linux machine as a member.

use std::ffi::OsString;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use clap::{Args, Subcommand};
use machine::{Server, ServicePort};
use mesh::model::{ClusterName, Protocol, ServiceName, TrustDomain};

const TARGET: &str = "SERVICE.NAMESPACE:PORT";

#[derive(Debug, Args)]
pub(crate) struct Machine {
    /// Directory with the machine's keys and settings [default: ~/.local/state/isthmus/machine, or that of the systemd unit]
    #[arg(long, global = true, env = Machine::DIR_VARIABLE, value_name = "DIR")]
    pub(crate) dir: Option<PathBuf>,
    #[command(subcommand)]
    pub(crate) command: MachineCommand,
}

impl Machine {
    pub(crate) const DIR_VARIABLE: &str = "ISTHMUS_MACHINE_DIR";
}

#[derive(Debug, Subcommand)]
pub(crate) enum MachineCommand {
    /// Join this machine as an outbound-only cluster and run it, using the command line printed by `token create --machine`, or a credential for sites
    Join(JoinMachine),
    /// Run a machine that has joined, in the foreground
    Run,
    /// Let other clusters call a server on this machine. For a port that is exported already, omitted options keep their values
    Export {
        /// Name and port of the service in the mesh
        #[arg(value_name = TARGET)]
        target: ServicePort,
        /// Where the server listens: an IP address, or a full host name whose address may change [default: the same port at 127.0.0.1]
        #[arg(long, value_name = "[HOST:]PORT")]
        local: Option<Server>,
        /// tcp, tcp-server-first, http, http2, grpc or udp [default: tcp]
        #[arg(long, value_parser = parse_protocol)]
        protocol: Option<Protocol>,
        /// Clusters that may call the service [default: those that may already; a new service needs this or --to-all]
        #[arg(long, value_name = "CLUSTER", value_delimiter = ',')]
        to: Option<Vec<ClusterName>>,
        /// Let all clusters call the service
        #[arg(long, conflicts_with = "to")]
        to_all: bool,
        /// Export the name even if another member exports it, and divide its connections between them
        #[arg(long)]
        shared: bool,
    },
    /// Make a service of the mesh available on a TCP port of this machine. For a port that is imported already, omitted options keep their values
    Import {
        /// Name and port of the service in the mesh
        #[arg(value_name = TARGET)]
        target: ServicePort,
        /// Where to listen. Everyone who can connect there gets the identity of --as [default: the same port at 127.0.0.1]
        #[arg(long, value_name = "[IP:]PORT", value_parser = parse_local)]
        local: Option<SocketAddr>,
        /// Identity with which the service is called [default: default/machine]
        #[arg(long = "as", value_name = "NAMESPACE/SERVICE-ACCOUNT")]
        identity: Option<ServiceName>,
    },
    /// Remove an export or an import
    Remove {
        /// Name and port of the service in the mesh
        #[arg(value_name = TARGET)]
        target: ServicePort,
    },
    /// Show the machine's connections, exports and imports; the exit code is 1 if any does not work
    Status,
    /// Leave the mesh, stop the machine's processes, and delete its keys
    Leave {
        /// Do not tell the hub, for a machine that cannot reach it or that an operator has removed already
        #[arg(long)]
        offline: bool,
    },
    /// Run a program that ends with its parent
    #[command(hide = true)]
    Child {
        program: PathBuf,
        #[arg(last = true)]
        arguments: Vec<OsString>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct JoinMachine {
    /// Cluster name; must match the token or credential. A machine that has joined needs no token, and only changes its relays, HTTP proxy and hub addresses
    pub(crate) name: ClusterName,
    /// Addresses of the hub's join listeners
    #[arg(long, value_delimiter = ',')]
    pub(crate) hub: Vec<String>,
    /// Addresses of the hub's API, for a machine that cannot reach the hub since it moved
    #[arg(long = "hub-address", value_name = "HOST:PORT", value_delimiter = ',', conflicts_with = "token")]
    pub(crate) hub_addresses: Vec<String>,
    /// Join token
    #[arg(long, requires_all = ["hub", "ca_hash"])]
    pub(crate) token: Option<String>,
    /// File with a credential for sites, in place of a token; a machine that has joined does not read it
    #[arg(long, value_name = "FILE", conflicts_with_all = ["token", "hub", "ca_hash", "trust_domain"])]
    pub(crate) credential: Option<PathBuf>,
    /// Delete that file once the machine has joined with it
    #[arg(long, requires = "credential")]
    pub(crate) delete_credential: bool,
    /// Hash of the hub's root certificate, `sha256:…`
    #[arg(long)]
    pub(crate) ca_hash: Option<String>,
    /// Trust domain, if the token was created for one other than `<cluster>.<mesh>`
    #[arg(long)]
    pub(crate) trust_domain: Option<TrustDomain>,
    /// Cluster through which this machine reaches other outbound-only clusters
    #[arg(long = "relay", value_name = "CLUSTER", value_delimiter = ',')]
    pub(crate) relays: Vec<ClusterName>,
    /// Run as the systemd unit of the package `isthmus`, also after a reboot, instead of in the foreground; needs root
    #[arg(long)]
    pub(crate) systemd: bool,
}

fn parse_local(text: &str) -> Result<SocketAddr, &'static str> {
    let port = text.strip_prefix("localhost:").unwrap_or(text).parse::<u16>();
    let address = port.map(|port| (Ipv4Addr::LOCALHOST, port).into()).or_else(|_| text.parse::<SocketAddr>());
    address.ok().filter(|it| it.port() > 0).ok_or("invalid address\nhint: use a port such as 5432, or 127.0.0.1:5432")
}

fn parse_protocol(text: &str) -> Result<Protocol, &'static str> {
    let protocol = Protocol::from_wire(text).filter(|protocol| *protocol != Protocol::Auto);
    protocol.ok_or("unknown protocol\nhint: use tcp, tcp-server-first, http, http2, grpc or udp")
}
