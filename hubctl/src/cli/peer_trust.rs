//! Revocation and SPIFFE federation, below `hubctl trust`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

#[derive(Debug, Subcommand)]
pub(crate) enum PeerTrustCommand {
    /// Cut off a cluster or a workload, on open connections too
    Revoke(Revoke),
    /// Trust a revoked cluster or workload again
    Unrevoke(RevocationTarget),
    /// List who is revoked, in each cluster
    Revocations(DataDirectories),
    /// Print a cluster's roots in the SPIFFE bundle format
    Bundle {
        /// The cluster
        cluster: String,
    },
    /// List the trust domains outside the mesh that clusters trust, and the clusters' own bundle endpoints
    Federation,
}

#[derive(Debug, Args)]
pub(crate) struct Revoke {
    #[command(flatten)]
    pub(crate) target: RevocationTarget,
    /// A note for `trust revocations`
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: Option<String>,
    /// Also remove the cluster from the hub at once, which reaches every member. To return it must join again
    #[arg(long)]
    pub(crate) evict: bool,
}

#[derive(Debug, Args)]
pub(crate) struct RevocationTarget {
    /// A cluster (`west`), a workload (`west/web`, with all that have its service account) or a SPIFFE id
    pub(crate) subject: String,
    #[command(flatten)]
    pub(crate) directories: DataDirectories,
}

#[derive(Debug, Args)]
pub(crate) struct DataDirectories {
    /// The data directory of an agent, without Kubernetes; may be repeated [default: every cluster of the installation]
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Vec<PathBuf>,
}
