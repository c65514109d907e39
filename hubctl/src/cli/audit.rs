//! The arguments of `hubctl audit`.

use clap::Args;
use mesh::model::ClusterName;

use super::duration::parse_duration;

#[derive(Debug, Args)]
pub(crate) struct Audit {
    /// Show only entries about this cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) cluster: Option<ClusterName>,
    /// Show only entries whose actor contains this text, such as operator
    #[arg(long, value_name = "TEXT")]
    pub(crate) actor: Option<String>,
    /// Show only entries whose action contains this text, such as token
    #[arg(long, value_name = "TEXT")]
    pub(crate) action: Option<String>,
    /// Show only entries newer than this, such as 24h
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub(crate) since: Option<u64>,
    /// Maximum number of entries; 0 shows all
    #[arg(long, value_name = "COUNT", default_value_t = 100)]
    pub(crate) limit: usize,
}
