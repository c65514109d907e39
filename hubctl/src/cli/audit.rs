//! The arguments of `hubctl audit`.

use clap::Args;
use mesh::model::ClusterName;

use super::duration::parse_duration;

#[derive(Debug, Args)]
pub(crate) struct Audit {
    /// Only entries about this cluster
    #[arg(long, value_name = "NAME")]
    pub(crate) cluster: Option<ClusterName>,
    /// Only entries whose actor contains this text, such as operator
    #[arg(long, value_name = "TEXT")]
    pub(crate) actor: Option<String>,
    /// Only entries whose action contains this text, such as token
    #[arg(long, value_name = "TEXT")]
    pub(crate) action: Option<String>,
    /// Only entries that are younger than this, such as 24h
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    pub(crate) since: Option<u64>,
    /// At most this many entries; 0 = all
    #[arg(long, value_name = "COUNT", default_value_t = 100)]
    pub(crate) limit: usize,
}
