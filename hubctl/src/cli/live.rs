//! The options of the commands that show live traffic.

use admin_api::live::{HISTORY_SECONDS, StatusFilter, TAP_RATE_MAX, TAP_SECONDS_MAX};
use clap::{Args, ValueEnum};

use super::duration::parse_duration;

/// What a row of `stat` and `top` is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Grouping {
    /// The traffic that each workload receives
    #[value(alias = "workloads")]
    Workload,
    /// The traffic to each service, in all clusters together
    #[value(alias = "services")]
    Service,
    /// The traffic that each cluster receives
    #[value(alias = "clusters")]
    Cluster,
    /// The traffic from each workload to each other workload
    #[value(alias = "edges")]
    Edge,
}

/// Selects the traffic that is counted.
#[derive(Debug, Default, Args)]
pub(crate) struct TrafficFilter {
    /// Count only traffic to this cluster
    #[arg(long)]
    pub(crate) cluster: Option<String>,
    /// Count only traffic to this namespace
    #[arg(short, long)]
    pub(crate) namespace: Option<String>,
    /// Count only traffic to this service: `<name>`, `<namespace>/<name>`, or a host outside the mesh
    #[arg(long)]
    pub(crate) service: Option<String>,
    /// Count only traffic from `<cluster>`, `<cluster>/<workload>` or `<cluster>/<namespace>/<workload>`; `*` matches
    /// any name
    #[arg(long, value_name = "WORKLOAD", value_parser = parse_selector)]
    pub(crate) from: Option<Selector>,
    /// Count only traffic to these workloads, written as for --from
    #[arg(long, value_name = "WORKLOAD", value_parser = parse_selector)]
    pub(crate) to: Option<Selector>,
}

#[derive(Debug, Args)]
pub(crate) struct Stat {
    /// What each row shows
    #[arg(value_enum, default_value = "workload")]
    pub(crate) by: Grouping,
    #[command(flatten)]
    pub(crate) filter: TrafficFilter,
    /// Period to summarize, up to 15m
    #[arg(long, default_value = "1m", value_parser = parse_window)]
    pub(crate) window: u64,
}

#[derive(Debug, Args)]
pub(crate) struct Top {
    /// What each row shows
    #[arg(value_enum, default_value = "edge")]
    pub(crate) by: Grouping,
    #[command(flatten)]
    pub(crate) filter: TrafficFilter,
    /// Period to summarize, up to 15m
    #[arg(long, default_value = "10s", value_parser = parse_window)]
    pub(crate) window: u64,
    /// What comes first
    #[arg(long, value_enum, default_value = "rate")]
    pub(crate) sort: Order,
    /// Time between updates
    #[arg(long, default_value = "2s", value_parser = parse_duration)]
    pub(crate) interval: u64,
    /// Exit after this many updates [default: 1 if the output is not a terminal]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) count: Option<u64>,
}

/// The order of the rows of `top`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Order {
    /// The most requests per second
    Rate,
    /// The most failures and denials
    Errors,
    /// The highest 99th percentile
    Latency,
    /// The most bytes per second
    Bytes,
}

#[derive(Debug, Args)]
pub(crate) struct Links {
    /// Show only links from or to this cluster
    pub(crate) cluster: Option<String>,
    /// Show each pair of gateways, with its MTU and congestion window
    #[arg(long)]
    pub(crate) paths: bool,
    /// Period over which loss and throughput are measured, up to 15m
    #[arg(long, default_value = "1m", value_parser = parse_window)]
    pub(crate) window: u64,
}

#[derive(Debug, Args)]
pub(crate) struct Tap {
    /// Proxies to tap: `<cluster>`, `<cluster>/<workload or pod>` or `<cluster>/<namespace>/<workload or pod>`; `*`
    /// matches any name [default: all]
    #[arg(value_parser = parse_selector)]
    pub(crate) workload: Option<Selector>,
    /// Tap only proxies in this namespace
    #[arg(short, long)]
    pub(crate) namespace: Option<String>,
    /// Show only traffic to this service: `<name>`, `<namespace>/<name>`, or a host outside the mesh
    #[arg(long)]
    pub(crate) service: Option<String>,
    /// Show only requests with this method
    #[arg(long)]
    pub(crate) method: Option<String>,
    /// Show only requests whose path starts with this prefix
    #[arg(long, value_name = "PREFIX")]
    pub(crate) path: Option<String>,
    /// Show only responses with this status, such as 404 or 5xx
    #[arg(long)]
    pub(crate) status: Option<StatusFilter>,
    /// Show only what the tapped proxies denied
    #[arg(long)]
    pub(crate) denied: bool,
    /// Show only traffic that the tapped workloads receive
    #[arg(long, conflicts_with = "outbound")]
    pub(crate) inbound: bool,
    /// Show only traffic that the tapped workloads send
    #[arg(long)]
    pub(crate) outbound: bool,
    /// Maximum events per second from each proxy, up to 1000
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=i64::from(TAP_RATE_MAX)))]
    pub(crate) max_rps: u32,
    /// Exit after this time, up to 1h
    #[arg(long, default_value = "10m", value_parser = |text: &str| parse_at_most(text, TAP_SECONDS_MAX))]
    pub(crate) duration: u64,
    /// Exit after this many events
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) count: Option<u64>,
}

#[derive(Debug, Args)]
pub(crate) struct LogLevel {
    /// Processes: `<cluster>`, `<cluster>/<workload or pod>` or `<cluster>/<namespace>/<workload or pod>`; `*` matches
    /// any name. The workloads `agent`, `gateway` and `dns` are the components of Isthmus
    #[arg(value_parser = parse_selector)]
    pub(crate) workload: Selector,
    /// New level: off, error, warn, info, debug or trace, optionally by module, such as `info,proxy=debug`; omit it to
    /// show the current level
    pub(crate) level: Option<String>,
    /// Return to the initial level after this time, such as 10m
    #[arg(long, requires = "level", value_parser = parse_duration)]
    pub(crate) duration: Option<u64>,
    /// Return to the level that the process started with
    #[arg(long, conflicts_with = "level")]
    pub(crate) reset: bool,
}

/// Some workloads. `None` matches any name.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Selector {
    pub(crate) cluster: Option<String>,
    pub(crate) namespace: Option<String>,
    pub(crate) name: Option<String>,
}

impl Selector {
    pub(crate) fn matches(&self, cluster: &str, namespace: &str, name: &str) -> bool {
        let is = |wanted: &Option<String>, own: &str| wanted.as_deref().is_none_or(|wanted| wanted == own);
        is(&self.cluster, cluster) && is(&self.namespace, namespace) && is(&self.name, name)
    }
}

fn parse_selector(text: &str) -> Result<Selector, String> {
    let parts = match text.split('/').collect::<Vec<_>>()[..] {
        [cluster] => [cluster, "*", "*"],
        [cluster, name] => [cluster, "*", name],
        [cluster, namespace, name] => [cluster, namespace, name],
        _ => [""; 3],
    };
    if parts.contains(&"") {
        return Err("expected <cluster>, <cluster>/<workload> or <cluster>/<namespace>/<workload>".to_owned());
    }
    let [cluster, namespace, name] = parts.map(|part| (part != "*").then(|| part.to_owned()));
    Ok(Selector { cluster, namespace, name })
}

fn parse_window(text: &str) -> Result<u64, String> {
    parse_at_most(text, HISTORY_SECONDS)
}

fn parse_at_most(text: &str, most: u64) -> Result<u64, String> {
    let limit = humantime::format_duration(std::time::Duration::from_secs(most));
    Some(parse_duration(text)?).filter(|seconds| *seconds <= most).ok_or_else(|| format!("the maximum is {limit}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_selector_has_up_to_three_names_or_wildcards() {
        let selects = |text| parse_selector(text).unwrap().matches("east", "shop", "web");
        assert!(["east", "*", "east/web", "*/web", "east/shop/web", "*/shop/*"].into_iter().all(selects));
        assert!(!["west", "east/shop", "east/blog/web"].into_iter().any(selects));
        assert!(["", "east/", "a/b/c/d"].into_iter().all(|text| parse_selector(text).is_err()));
    }
}
