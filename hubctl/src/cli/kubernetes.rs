//! Installing on Kubernetes.

use clap::{Args, Subcommand};
use injection::Revision;

use super::duration::parse_duration;
use crate::kubernetes::manifests::{Gateways, ServiceType};

/// The image that holds all programs of this version.
pub(crate) const IMAGE: &str = concat!("isthmus:", env!("CARGO_PKG_VERSION"));

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct Install {
    #[command(subcommand)]
    pub(crate) command: Option<InstallCommand>,
    #[command(flatten)]
    pub(crate) profile: InstallProfile,
}

#[derive(Debug, Args)]
pub(crate) struct InstallProfile {
    /// A file with Istio's IstioOperator; `-` is standard input. Later files lie over earlier ones
    #[arg(short = 'f', long = "filename", value_name = "FILE")]
    pub(crate) files: Vec<std::path::PathBuf>,
    /// One field of its spec, over the files, such as profile=demo. The profiles are minimal, default and demo
    #[arg(short = 's', long = "set", value_name = "PATH=VALUE", value_parser = parse_pair)]
    pub(crate) settings: Vec<(String, String)>,
    /// The image with all programs. Without -f and --set, a member keeps its profile [default: the one that is installed, else that of this version]
    #[arg(long)]
    pub(crate) image: Option<String>,
    /// Only add or replace agents with --image beside the others, for the sidecars of namespaces with this istio.io/rev
    #[arg(short, long, value_name = "NAME", value_parser = parse_revision)]
    #[arg(requires = "image", conflicts_with_all = ["files", "settings"])]
    pub(crate) revision: Option<Revision>,
    /// Show what differs, and change nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Do not ask on a terminal
    #[arg(short = 'y', long)]
    pub(crate) skip_confirmation: bool,
    /// How long to wait until everything is ready, such as 5m
    #[arg(long, default_value = "5m", value_parser = parse_duration)]
    pub(crate) timeout: u64,
}

#[derive(Debug, Subcommand)]
pub(crate) enum InstallCommand {
    /// Install the hub of a new mesh
    Hub(InstallHub),
    /// Let the cluster's DNS forward clusterset.local to the DNS shim: the last step after Helm
    Dns(InstallDns),
}

#[derive(Debug, Args)]
pub(crate) struct InstallDns {
    /// The context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    /// How long to wait until its DNS answers, such as 5m
    #[arg(long, default_value = "5m", value_parser = parse_duration)]
    pub(crate) timeout: u64,
}

#[derive(Debug, Args)]
pub(crate) struct InstallHub {
    /// The context of the cluster, as `kubectl config get-contexts` lists it
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    /// Id of the mesh
    #[arg(long, default_value = InstallHub::MESH_ID)]
    pub(crate) mesh_id: String,
    /// Nodes of the hub: with 3, one may be lost, with 5 two [default: 1, or as many as are installed]
    #[arg(long, value_parser = ["1", "3", "5"])]
    pub(crate) voters: Option<String>,
    /// Where other clusters and operators reach the hub, once or once for each voter [default: a load balancer of the cloud, or
    /// ports 30443 and up of the nodes]
    #[arg(long = "address", value_name = "HOST[:PORT]", value_delimiter = ',')]
    pub(crate) addresses: Vec<String>,
    /// The kind of Service that leads to each voter [default: load-balancer on known clouds, else node-port]
    #[arg(long, value_enum)]
    pub(crate) service_type: Option<ServiceType>,
    /// The StorageClass of the voters' volumes [default: the cluster's]
    #[arg(long, value_name = "NAME")]
    pub(crate) storage_class: Option<String>,
    #[command(flatten)]
    pub(crate) install: InstallOptions,
}

impl InstallHub {
    /// Unless the operator names one.
    pub(crate) const MESH_ID: &str = "mesh";
}

#[derive(Debug, Args)]
pub(crate) struct GatewayOptions {
    /// East-west gateways, each with an address of its own
    #[arg(long = "gateways", value_name = "N", default_value_t = GatewayOptions::default().replicas)]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=64))]
    pub(crate) replicas: u16,
    /// The kind of Service that leads to each gateway [default: load-balancer on known clouds, else node-port, from 31443 on]
    #[arg(long = "gateway-service-type", value_name = "TYPE", value_enum)]
    pub(crate) service_type: Option<ServiceType>,
    /// Where other clusters reach the gateways, once or once for each [default: the addresses of their Services]
    #[arg(long = "gateway-address", value_name = "HOST[:PORT]", value_delimiter = ',')]
    pub(crate) addresses: Vec<String>,
    /// An annotation for the Services of the gateways, such as one that chooses the kind of load balancer
    #[arg(long = "gateway-annotation", value_name = "KEY=VALUE", value_parser = parse_pair)]
    pub(crate) annotations: Vec<(String, String)>,
}

impl Default for GatewayOptions {
    fn default() -> Self {
        Self {
            replicas: Gateways::default().replicas,
            service_type: None,
            addresses: Vec::new(),
            annotations: Vec::new(),
        }
    }
}

fn parse_revision(text: &str) -> Result<Revision, &'static str> {
    text.parse().map_err(|_| Revision::HINT)
}

pub(super) fn parse_pair(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text.split_once('=').filter(|(key, _)| !key.is_empty()).ok_or("write KEY=VALUE")?;
    Ok((key.to_owned(), value.to_owned()))
}

#[derive(Debug, Args)]
pub(crate) struct InstallOptions {
    /// The image with all programs
    #[arg(long, default_value = IMAGE)]
    pub(crate) image: String,
    /// Print the manifests instead of applying them; `kubectl apply -f -` takes them
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Print the values of the Helm chart instead of installing. Of a hub, only the namespace and the keys are applied
    #[arg(long, conflicts_with = "dry_run")]
    pub(crate) helm_values: bool,
    /// How long to wait until everything is ready, such as 5m
    #[arg(long, default_value = "5m", value_parser = parse_duration)]
    pub(crate) timeout: u64,
}

impl InstallOptions {
    /// Whether the image is that of this version.
    pub(crate) fn is_default_image(image: &str) -> bool {
        image == IMAGE
    }
}

#[derive(Debug, Args)]
pub(crate) struct Uninstall {
    /// The context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    /// Also the hub with all its data, if it runs on this cluster
    #[arg(long)]
    pub(crate) hub: bool,
    /// Also the CRDs that were installed, and with them every object of these kinds
    #[arg(long)]
    pub(crate) crds: bool,
    /// Only the agents of this revision, once no namespace and no pod uses them
    #[arg(short, long, value_name = "NAME", value_parser = parse_revision, conflicts_with_all = ["hub", "crds"])]
    pub(crate) revision: Option<Revision>,
}

#[derive(Debug, Args)]
pub(crate) struct VerifyInstall {
    /// The context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
}

#[derive(Debug, Args)]
pub(crate) struct BugReport {
    /// The context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    /// The archive [default: isthmus-<context>.tar.gz]
    #[arg(long, value_name = "FILE")]
    pub(crate) file: Option<std::path::PathBuf>,
}
