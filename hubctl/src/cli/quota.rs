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
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    pub(crate) bytes: Option<u64>,
    /// Maximum number of clusterset addresses allocated for the cluster and not yet released
    #[arg(long, value_name = "COUNT")]
    pub(crate) addresses: Option<u64>,
}

fn parse_size(text: &str) -> Result<u64, String> {
    let text = text.strip_suffix('B').unwrap_or(text);
    let mut units = [("Ki", 1 << 10), ("Mi", 1 << 20), ("Gi", 1 << 30), ("", 1)].into_iter();
    let size = units.find_map(|(unit, bytes)| text.strip_suffix(unit)?.trim().parse::<u64>().ok()?.checked_mul(bytes));
    size.ok_or_else(|| "expected a whole number of bytes, Ki, Mi or Gi, such as 32Mi".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_binary_units() {
        assert_eq!(["7", "2Ki", "16 MiB"].map(parse_size), [Ok(7), Ok(2048), Ok(16 << 20)]);
        for refused in ["", "Mi", "1MB", "-1", "1.5Gi", "99999999999999Gi"] {
            assert!(parse_size(refused).is_err(), "{refused}");
        }
    }
}
