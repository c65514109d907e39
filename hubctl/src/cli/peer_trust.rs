//! Revocation and SPIFFE federation, below `hubctl trust`.

use std::path::PathBuf;

use clap::{Args, Subcommand};

#[derive(Debug, Subcommand)]
pub(crate) enum PeerTrustCommand {
    /// Revoke trust in a cluster or workload, which also closes its open connections. A cluster is then evicted from
    /// the hub
    Revoke(Revoke),
    /// Restore trust in a revoked cluster or workload
    Unrevoke(RevocationTarget),
    /// List the revocations in each cluster
    Revocations(DataDirectories),
    /// Print a cluster's root certificates in the SPIFFE bundle format
    Bundle {
        /// Cluster name
        cluster: String,
    },
    /// List the external trust domains that clusters trust, and the clusters' own bundle endpoints
    Federation,
}

#[derive(Debug, Args)]
pub(crate) struct Revoke {
    #[command(flatten)]
    pub(crate) target: RevocationTarget,
    /// Reason to show in `trust revocations`
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: Option<String>,
    /// Leave the cluster a member of the hub, as for a drill. Members that join later trust it
    #[arg(long, conflicts_with = "evict")]
    pub(crate) keep_member: bool,
    /// Remove the cluster from the hub, which is the default. The cluster must join again to return
    #[arg(long)]
    pub(crate) evict: bool,
}

#[derive(Debug, Args)]
pub(crate) struct RevocationTarget {
    /// A cluster (`west`), a workload (`west/web`, including all workloads with the same service account) or a SPIFFE
    /// ID
    pub(crate) subject: String,
    #[command(flatten)]
    pub(crate) directories: DataDirectories,
}

#[derive(Debug, Args)]
pub(crate) struct DataDirectories {
    /// Agent data directory, outside Kubernetes; may be repeated [default: every cluster of the installation]
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Vec<PathBuf>,
}
