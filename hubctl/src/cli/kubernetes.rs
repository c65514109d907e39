//! Installing on Kubernetes.

use clap::{Args, Subcommand};
use injection::Revision;
use mesh::model::Namespace;

use super::duration::parse_duration;
use crate::consent::Consent;
use crate::kubernetes::manifests::ServiceType;
use crate::kubernetes::values::{Installer, Patch};
use crate::manifests;

/// The default container image, which has all binaries of this version. `deploy/release.sh` sets the variable.
pub(crate) const IMAGE: &str = match option_env!("ISTHMUS_DEFAULT_IMAGE") {
    Some(image) => image,
    None => concat!("isthmus:", env!("CARGO_PKG_VERSION")),
};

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
    /// Istio IstioOperator file; `-` reads standard input. Later files override earlier files, and what they omit stays as installed
    #[arg(short = 'f', long = "filename", value_name = "FILE")]
    pub(crate) files: Vec<std::path::PathBuf>,
    /// Set one IstioOperator spec field, overriding the files, such as profile=demo. The profiles are minimal, default
    /// and demo
    #[arg(short = 's', long = "set", value_name = "PATH=VALUE", value_parser = parse_pair)]
    pub(crate) settings: Vec<(String, String)>,
    /// Isthmus container image [default: the installed image, otherwise the image of this version]
    #[arg(long)]
    pub(crate) image: Option<String>,
    /// Only install or update the agents of this revision, using --image. They run alongside the other agents and serve
    /// namespaces with this istio.io/rev label
    #[arg(short, long, value_name = "NAME", value_parser = parse_revision)]
    #[arg(requires = "image", conflicts_with_all = ["files", "settings", "PlatformOptions"])]
    pub(crate) revision: Option<Revision>,
    /// Addresses of the hub's API, for a cluster that cannot reach the hub since it moved
    #[arg(long = "hub-address", value_name = "HOST:PORT", value_delimiter = ',', conflicts_with = "revision")]
    pub(crate) hub_addresses: Vec<String>,
    /// Let the agent deploy pods and a Service for each Gateway of the Gateway API in every namespace; see docs/install/gateway-api.md
    /// [default: the installed setting, otherwise false]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    #[arg(conflicts_with = "revision")]
    pub(crate) managed_gateways: Option<bool>,
    /// Like --managed-gateways, but the agent gets permissions only in these namespaces. The list replaces the installed list
    #[arg(long, value_name = "NAMESPACE", value_delimiter = ',', conflicts_with_all = ["revision", "managed_gateways"])]
    pub(crate) managed_gateways_in: Vec<Namespace>,
    #[command(flatten)]
    pub(crate) platform: PlatformOptions,
    /// Continue even if the preflight check finds an error
    #[arg(long)]
    pub(crate) skip_preflight: bool,
    /// Print the values as for the Helm chart, instead of installing
    #[arg(long, conflicts_with_all = ["dry_run", "revision"])]
    pub(crate) helm_values: bool,
    #[command(flatten)]
    pub(crate) consent: Consent,
    /// How long to wait until everything is ready, such as 5m. The time in which new pods wait for load balancers does not count
    #[arg(long, default_value = "5m", value_parser = parse_duration)]
    pub(crate) timeout: u64,
}

#[derive(Debug, Subcommand)]
pub(crate) enum InstallCommand {
    /// Install the hub of a new mesh
    Hub(Box<InstallHub>),
    /// Configure the cluster's DNS to forward clusterset.local and all hostNames to the DNS shim; the last step of a Helm installation
    Dns(InstallDns),
}

#[derive(Debug, Args)]
pub(crate) struct InstallDns {
    /// Kubeconfig context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    /// Show what would change, and change nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// How long to wait for the cluster's DNS to answer, such as 5m
    #[arg(long, default_value = "5m", value_parser = parse_duration)]
    pub(crate) timeout: u64,
}

#[derive(Debug, Args)]
pub(crate) struct InstallHub {
    /// Kubeconfig context of the cluster, as listed by `kubectl config get-contexts`
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    /// Mesh ID [default: the installed ID, otherwise mesh]
    #[arg(long)]
    pub(crate) mesh_id: Option<String>,
    /// Number of voting hub nodes: 3 tolerate one failure, 5 tolerate two [default: 1, or the number already installed]
    #[arg(long, value_parser = ["1", "3", "5"])]
    pub(crate) voters: Option<String>,
    /// Address at which other clusters and operators reach the hub; give it once, or once per voter. On an installed hub, it
    /// changes the address; `auto` finds the default again [default: a cloud load balancer, or node ports from 30443]
    #[arg(long = "address", value_name = "HOST[:PORT]", value_delimiter = ',')]
    pub(crate) addresses: Vec<String>,
    /// Address at which clusters join, once per voter, for example another host name at port 443 [default: the port after
    /// that of --address]
    #[arg(long = "join-address", value_name = "HOST:PORT", value_delimiter = ',', requires = "addresses")]
    pub(crate) join_addresses: Vec<String>,
    /// Type of each voter's Service [default: load-balancer on known clouds, otherwise node-port]
    #[arg(long, value_enum)]
    pub(crate) service_type: Option<ServiceType>,
    /// StorageClass for the voters' volumes [default: the cluster's default]
    #[arg(long, value_name = "NAME")]
    pub(crate) storage_class: Option<String>,
    #[command(flatten)]
    pub(crate) install: InstallOptions,
}

impl InstallHub {
    /// The default mesh ID.
    pub(crate) const MESH_ID: &str = "mesh";
}

#[derive(Debug, Default, Args)]
pub(crate) struct GatewayOptions {
    /// Number of east-west gateways; each has a dedicated address [default: the installed number, otherwise 2]
    #[arg(long = "gateways", value_name = "N")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=64))]
    pub(crate) replicas: Option<u16>,
    /// Type of each gateway's Service [default: load-balancer on known clouds, otherwise node-port with ports from
    /// 31443]
    #[arg(long = "gateway-service-type", value_name = "TYPE", value_enum)]
    pub(crate) service_type: Option<ServiceType>,
    /// Address at which other clusters reach the gateways; give it once, or once per gateway [default: the addresses of
    /// the gateways' Services]
    #[arg(long = "gateway-address", value_name = "HOST[:PORT]", value_delimiter = ',')]
    pub(crate) addresses: Vec<String>,
    /// Port of the gateways' load balancers, such as 443 for clusters behind an HTTP proxy [default: 15443]
    #[arg(long = "gateway-port", value_name = "PORT", value_parser = clap::value_parser!(u16).range(1..))]
    pub(crate) port: Option<u16>,
    /// Open no port and create no load balancer; the gateways dial the clusters that call this one [default: the installed
    /// setting, otherwise false]
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(crate) outbound_only: Option<bool>,
    /// Cluster through which this outbound-only cluster reaches other outbound-only clusters [default: the installed list]
    #[arg(long = "relay", value_name = "CLUSTER", value_delimiter = ',')]
    pub(crate) relays: Vec<String>,
    /// Outbound-only cluster that may use this cluster as its relay, or `*` for all [default: the installed list]
    #[arg(long, value_name = "CLUSTER", value_delimiter = ',')]
    pub(crate) relay_for: Vec<String>,
    /// Annotation for the gateways' Services, for example to select the type of load balancer
    #[arg(long = "gateway-annotation", value_name = "KEY=VALUE", value_parser = parse_pair)]
    pub(crate) annotations: Vec<(String, String)>,
    /// How long flows survive a failure of the link to another cluster, from 5 to 120 [default: 90]
    #[arg(long = "gateway-idle-timeout-seconds", value_name = "SECONDS")]
    #[arg(value_parser = clap::value_parser!(u8).range(5..=120))]
    pub(crate) idle_timeout_seconds: Option<u8>,
    /// Cluster with which busy flows may move to lanes between the gateways, or `*` for all near clusters. Both clusters must allow it
    #[arg(long = "gateway-splice-with", value_name = "CLUSTER", value_delimiter = ',')]
    #[arg(value_parser = |entry: &str| settings::gateway::SplicedClusters::parse(&[entry]).map(|_| entry.to_owned()))]
    pub(crate) splice_with: Vec<String>,
    /// Whether busy flows may move to lanes between sidecars and the gateways [default: true]
    #[arg(long = "gateway-sidecar-lanes", value_name = "BOOL")]
    pub(crate) sidecar_lanes: Option<bool>,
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
    /// Isthmus container image [default: the installed image if you chose it, otherwise the image of this version]
    #[arg(long, overrides_with = "image")]
    pub(crate) image: Option<String>,
    #[command(flatten)]
    pub(crate) platform: PlatformOptions,
    /// Continue even if the preflight check finds an error
    #[arg(long)]
    pub(crate) skip_preflight: bool,
    /// Show what would change, and print the manifests for `kubectl apply -f -` instead of applying them
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Do not ask before something is removed or exposed; needed for that without a terminal
    #[arg(short = 'y', long)]
    pub(crate) skip_confirmation: bool,
    /// Print Helm chart values instead of installing. For a hub, the namespace and the keys are still applied
    #[arg(long, conflicts_with = "dry_run")]
    pub(crate) helm_values: bool,
    /// How long to wait until everything is ready, such as 5m. The time in which new pods wait for load balancers does not count
    #[arg(long, default_value = "5m", value_parser = parse_duration)]
    pub(crate) timeout: u64,
}

#[derive(Debug, Default, Args)]
pub(crate) struct PlatformOptions {
    /// File with values, as for the Helm chart; see docs/install/settings.md. What it omits stays as installed, and `null`
    /// removes a key. Later files override earlier files
    #[arg(long, value_name = "FILE")]
    pub(crate) values: Vec<std::path::PathBuf>,
    /// Begin from the defaults instead of the installed values; `install` without --values resets only the profile
    #[arg(long)]
    pub(crate) reset_values: bool,
    /// Secret with which to pull the image, also for sidecars. It must exist in each namespace that runs the image
    #[arg(long = "image-pull-secret", value_name = "NAME", value_delimiter = ',')]
    pub(crate) image_pull_secrets: Vec<String>,
}

impl PlatformOptions {
    /// The files of `--values`.
    pub(crate) fn read(&self) -> anyhow::Result<Vec<Patch>> {
        self.values.iter().map(|path| Patch::of_file(&manifests::read_one(path)?)).collect()
    }

    /// Whether any of the flags is present.
    pub(crate) fn is_given(&self) -> bool {
        !self.values.is_empty() || self.reset_values || !self.image_pull_secrets.is_empty()
    }
}

#[derive(Debug, Args)]
pub(crate) struct Preflight {
    /// Kubeconfig context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    #[command(flatten)]
    pub(crate) platform: PlatformOptions,
}

impl InstallOptions {
    pub(crate) fn consent(&self) -> Consent {
        Consent { dry_run: self.dry_run, skip_confirmation: self.skip_confirmation }
    }

    pub(crate) fn installer(&self) -> Installer {
        if self.helm_values { Installer::Helm } else { Installer::Hubctl }
    }

    /// Whether obstacles are only warnings. Manifests that are printed may be applied later, or by somebody else.
    pub(crate) fn skips_preflight(&self) -> bool {
        self.skip_preflight || self.dry_run || self.helm_values
    }

    /// Returns the image that replaces `installed`. Without `--image`, a release's default image is replaced by this
    /// version's image, and any other image is kept.
    pub(crate) fn image_after(&self, installed: &str) -> String {
        let repository = IMAGE.rsplit_once(':').map_or(IMAGE, |(repository, _)| repository);
        let tag = installed.strip_prefix(repository).and_then(|rest| rest.strip_prefix(':'));
        let is_release = tag.is_some_and(|tag| tag.split('.').map(|it| it.parse::<u32>().is_ok()).eq([true; 3]));

        self.image.clone().unwrap_or_else(|| if is_release { IMAGE } else { installed }.to_owned())
    }

    /// Whether `image` is the default image of this version.
    pub(crate) fn is_default_image(image: &str) -> bool {
        image == IMAGE
    }
}

#[derive(Debug, Args)]
pub(crate) struct Uninstall {
    /// Kubeconfig context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    /// Also remove the hub and all its data, if the hub runs on this cluster
    #[arg(long)]
    pub(crate) hub: bool,
    /// Also remove the CRDs that Isthmus installed, which deletes every object of those kinds
    #[arg(long)]
    pub(crate) crds: bool,
    /// Remove only the agents of this revision; no namespace or pod may still use it
    #[arg(short, long, value_name = "NAME", value_parser = parse_revision, conflicts_with_all = ["hub", "crds"])]
    pub(crate) revision: Option<Revision>,
    /// Uninstall without asking, even if the cluster is still a member or the hub still has members
    #[arg(long, conflicts_with = "revision")]
    pub(crate) force: bool,
    #[command(flatten)]
    pub(crate) consent: Consent,
}

#[derive(Debug, Args)]
pub(crate) struct VerifyInstall {
    /// Kubeconfig context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
}

#[derive(Debug, Args)]
pub(crate) struct BugReport {
    /// Kubeconfig context of the cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: String,
    /// Archive to write [default: isthmus-<context>.tar.gz]
    #[arg(long, value_name = "FILE", value_parser = super::output_file)]
    pub(crate) file: Option<std::path::PathBuf>,
    /// Also collect the logs and metrics of the sidecars in this namespace, or of one pod
    #[arg(long, value_name = "NAMESPACE[/POD]", value_delimiter = ',')]
    pub(crate) sidecars: Vec<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_installation_keeps_an_image_that_was_chosen() {
        let options = |image: Option<&str>| InstallOptions {
            image: image.map(str::to_owned),
            platform: PlatformOptions::default(),
            skip_preflight: false,
            dry_run: false,
            skip_confirmation: false,
            helm_values: false,
            timeout: 1,
        };
        let repository = IMAGE.rsplit_once(':').unwrap().0;

        assert_eq!(options(None).image_after(&format!("{repository}:0.6.0")), IMAGE);
        for chosen in [&format!("{repository}:trial"), "registry.example/isthmus:0.6.0"] {
            assert_eq!(options(None).image_after(chosen), chosen);
            assert_eq!(options(Some(IMAGE)).image_after(chosen), IMAGE);
        }
    }
}
