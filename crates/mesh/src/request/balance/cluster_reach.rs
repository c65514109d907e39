//! `cluster_reach()`: the verdict on another cluster, from what the local gateways report (ADR 54).

use crate::transport::BestPath;

/// Whether calls can get to a cluster, from the best to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ClusterReach {
    /// A gateway has a usable path.
    Reachable,
    /// Only a call can find out.
    Unknown,
    /// Answers are overdue on all usable paths.
    InDoubt,
    /// No gateway has a usable path.
    NoPath,
    /// The same, for [`LOST_AFTER`](crate::timers::LOST_AFTER). Calls stop waiting for it, and DNS omits its pods.
    Lost,
}

/// What one local gateway reports about a cluster.
#[derive(Debug, Clone, Copy)]
pub struct GatewayReport {
    /// Its best path.
    pub best_path: BestPath,
    /// Whether it counts the cluster as lost. `None` if it is not connected or its reports have ended.
    pub is_lost: Option<bool>,
}

/// Judges a cluster. The gateways must agree, because a single one may have a broken link.
///
/// A path that `is_relayed` connects only when a flow needs it, so it can be down while the cluster is reachable.
pub fn cluster_reach(reports: &[GatewayReport], is_relayed: bool) -> ClusterReach {
    if reports.iter().filter_map(|it| it.is_lost).min() == Some(true) {
        return ClusterReach::Lost;
    }

    match reports.iter().map(|it| it.best_path).min() {
        Some(BestPath::Good | BestPath::Lossy) => ClusterReach::Reachable,
        Some(BestPath::InDoubt) => ClusterReach::InDoubt,
        Some(BestPath::Down) if !is_relayed => ClusterReach::NoPath,
        Some(BestPath::Down) | None => ClusterReach::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const UP: GatewayReport = GatewayReport { best_path: BestPath::Good, is_lost: Some(false) };
    const DOWN: GatewayReport = GatewayReport { best_path: BestPath::Down, is_lost: Some(false) };
    const LOST: GatewayReport = GatewayReport { is_lost: Some(true), ..DOWN };
    const SILENT: GatewayReport = GatewayReport { is_lost: None, ..UP };

    #[test]
    fn the_gateways_must_agree_and_a_silent_one_hides_no_loss() {
        for (reports, expected) in [
            (&[][..], ClusterReach::Unknown),
            (&[UP, LOST], ClusterReach::Reachable),
            (&[DOWN, GatewayReport { best_path: BestPath::InDoubt, ..UP }], ClusterReach::InDoubt),
            (&[DOWN, LOST], ClusterReach::NoPath),
            (&[LOST, LOST], ClusterReach::Lost),
            (&[SILENT, LOST], ClusterReach::Lost),
        ] {
            assert_eq!(cluster_reach(reports, false), expected, "{reports:?}");
        }
    }

    #[test]
    fn only_a_flow_would_connect_a_relayed_path() {
        assert_eq!([DOWN, LOST].map(|it| cluster_reach(&[it], true)), [ClusterReach::Unknown, ClusterReach::Lost]);
    }
}
