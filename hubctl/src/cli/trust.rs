//! Which CAs of other clusters a cluster trusts.

use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::duration::parse_duration;

#[derive(Debug, Subcommand)]
pub(crate) enum TrustCommand {
    /// Show a cluster's own CA, when it ends, and whom its rotation waits for
    Status(OwnCluster),
    /// Replace a cluster's own CA without an interruption, or follow the rotation that is under way
    Rotate(RotateCa),
    /// Print the fingerprint of a cluster's own CA, for the operators of the others
    Fingerprint(OwnCluster),
    /// Trust the CA of another cluster, in place of the one that is known under its name
    Accept {
        /// The other cluster
        name: String,
        /// What `trust fingerprint` prints there, `sha256:…`
        #[arg(long)]
        fingerprint: String,
        #[command(flatten)]
        own: OwnCluster,
    },
    #[command(flatten)]
    Peers(super::peer_trust::PeerTrustCommand),
}

#[derive(Debug, Args)]
pub(crate) struct OwnCluster {
    /// The context of your cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) context: Option<String>,
    /// The data directory of your cluster's agent, without Kubernetes
    #[arg(long, value_name = "DIR", conflicts_with = "context")]
    pub(crate) data: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(crate) struct RotateCa {
    /// Your own CA instead of a generated one: a directory with ca-cert.pem and ca-key.pem, or tls.crt and tls.key
    #[arg(long, value_name = "DIR")]
    pub(crate) ca: Option<PathBuf>,
    /// How long the new root is known before it is used, and the old one afterwards, at least [default: 5m]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub(crate) overlap: Option<u64>,
    /// Do not wait for clusters that do not acknowledge the new root
    #[arg(long)]
    pub(crate) force: bool,
    /// Return as soon as the agent has begun
    #[arg(long)]
    pub(crate) no_wait: bool,
    /// How long to wait; the rotation goes on afterwards
    #[arg(long, value_name = "DURATION", default_value = "30m", value_parser = parse_duration)]
    pub(crate) timeout: u64,
    #[command(flatten)]
    pub(crate) own: OwnCluster,
}
