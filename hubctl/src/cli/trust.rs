//! Which CAs of other clusters a cluster trusts.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::duration::parse_duration;

#[derive(Debug, Subcommand)]
pub(crate) enum TrustCommand {
    /// Show a cluster's CA, its expiry, and what a rotation in progress is waiting for
    Status(OwnCluster),
    /// Rotate a cluster's CA without downtime, or follow a rotation in progress
    Rotate(RotateCa),
    /// Print the fingerprint of a cluster's CA, for the operators of other clusters
    Fingerprint(OwnCluster),
    /// Trust another cluster's CA, replacing the CA currently known for that cluster name
    Accept(Accept),
    #[command(flatten)]
    Peers(super::peer_trust::PeerTrustCommand),
}

#[derive(Debug, Args)]
pub(crate) struct Accept {
    /// Name of the other cluster
    pub(crate) name: String,
    /// Output of `trust fingerprint` in the other cluster, `sha256:…`
    #[arg(long, required_unless_present = "scope")]
    pub(crate) fingerprint: Option<String>,
    /// Accept a wider scope of the other cluster instead, by the digest that `hubctl check` shows
    #[arg(long, value_name = "DIGEST", conflicts_with = "fingerprint")]
    pub(crate) scope: Option<String>,
    /// Accept the fingerprint even if the other cluster does not offer that CA yet
    #[arg(long, conflicts_with = "scope")]
    pub(crate) force: bool,
    #[command(flatten)]
    pub(crate) own: OwnCluster,
}

#[derive(Debug, Args)]
pub(crate) struct OwnCluster {
    /// Name of your cluster, in the fleet or among the clusters joined from this machine
    #[arg(long, value_name = "NAME", conflicts_with_all = ["context", "data"])]
    pub(crate) cluster: Option<String>,
    /// Kubeconfig context of your cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: Option<String>,
    /// Data directory of your cluster's agent, outside Kubernetes
    #[arg(long, value_name = "DIR", conflicts_with = "context")]
    pub(crate) data: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct RotateCa {
    /// Use your own CA instead of a generated one: a directory with ca-cert.pem and ca-key.pem, or tls.crt and tls.key
    #[arg(long, value_name = "DIR")]
    pub(crate) ca: Option<PathBuf>,
    /// Minimum time that the new root is trusted before the switch, and the old root after it [default: 5m]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub(crate) overlap: Option<u64>,
    /// Do not wait for clusters that do not acknowledge the new root
    #[arg(long)]
    pub(crate) force: bool,
    /// Return as soon as the agent has started the rotation
    #[arg(long)]
    pub(crate) no_wait: bool,
    /// How long to wait; the rotation continues after the timeout
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = parse_duration)]
    pub(crate) timeout: u64,
    #[command(flatten)]
    pub(crate) own: OwnCluster,
}
