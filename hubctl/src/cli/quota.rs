//! The arguments of `hubctl quota`.

use clap::{Args, Subcommand};
use mesh::model::ClusterName;

#[derive(Debug, Subcommand)]
pub(crate) enum QuotaCommand {
    /// List each cluster's usage and limits
    List,
    /// Set a cluster's limits. Nothing is deleted if the cluster already exceeds them
    Set {
        /// Cluster name
        cluster: ClusterName,
        #[command(flatten)]
        limits: QuotaLimits,
    },
    /// Reset a cluster to the default limits
    Reset {
        /// Cluster name
        cluster: ClusterName,
    },
}

#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
pub(crate) struct QuotaLimits {
    /// Maximum number of exports
    #[arg(long, value_name = "COUNT")]
    pub(crate) exports: Option<u64>,
    /// Maximum total size of the data that the cluster publishes, such as 32Mi
    #[arg(long, value_name = "SIZE", value_parser = settings::size)]
    pub(crate) bytes: Option<u64>,
    /// Maximum number of clusterset addresses allocated for the cluster and not yet released
    #[arg(long, value_name = "COUNT")]
    pub(crate) addresses: Option<u64>,
}
