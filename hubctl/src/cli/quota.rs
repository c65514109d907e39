//! The arguments of `hubctl quota`.

use clap::{Args, Subcommand};
use mesh::model::ClusterName;

#[derive(Debug, Subcommand)]
pub(crate) enum QuotaCommand {
    /// What each cluster uses, and its limits
    List,
    /// Change limits of a cluster. Nothing is deleted if it uses more already
    Set {
        /// The cluster's name
        cluster: ClusterName,
        #[command(flatten)]
        limits: QuotaLimits,
    },
    /// Give a cluster the default limits again
    Reset {
        /// The cluster's name
        cluster: ClusterName,
    },
}

#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
pub(crate) struct QuotaLimits {
    /// Exports at one time
    #[arg(long, value_name = "COUNT")]
    pub(crate) exports: Option<u64>,
    /// The size of all that it publishes, such as 32Mi
    #[arg(long, value_name = "SIZE", value_parser = parse_size)]
    pub(crate) bytes: Option<u64>,
    /// Clusterset addresses that were allocated for it and are not released yet
    #[arg(long, value_name = "COUNT")]
    pub(crate) addresses: Option<u64>,
}

fn parse_size(text: &str) -> Result<u64, String> {
    let text = text.strip_suffix('B').unwrap_or(text);
    let mut units = [("Ki", 1 << 10), ("Mi", 1 << 20), ("Gi", 1 << 30), ("", 1)].into_iter();
    let size = units.find_map(|(unit, bytes)| text.strip_suffix(unit)?.trim().parse::<u64>().ok()?.checked_mul(bytes));
    size.ok_or_else(|| "write a whole number of bytes, Ki, Mi or Gi, for example 32Mi".to_owned())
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
