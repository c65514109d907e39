//! When a gateway gives up waiting for another cluster (ADR 45).

use std::collections::BTreeMap;
use std::time::Duration;

use crate::model::{ClusterName, ClusterState};
use crate::timers::LOST_AFTER;

/// The lost clusters, each [`ClusterState::Unreachable`] or [`ClusterState::Dead`].
pub type LostClusters = BTreeMap<ClusterName, ClusterState>;

/// Tracks for how long a gateway has had no path to each cluster.
#[derive(Debug, Default)]
pub struct Outages(BTreeMap<ClusterName, Duration>);

impl Outages {
    /// Records the states of all clusters, and returns the lost clusters.
    ///
    /// `period` is the planned time since the previous call. The clock is not used, so that a pause of the gateway does
    /// not make clusters count as lost.
    pub fn observe(&mut self, states: &[(ClusterName, ClusterState)], period: Duration) -> LostClusters {
        let before = std::mem::take(&mut self.0);
        let mut lost = LostClusters::new();

        for (cluster, state) in states.iter().filter(|(_, state)| !state.is_used()) {
            let duration = before.get(cluster).map_or(Duration::ZERO, |it| *it + period);
            self.0.insert(cluster.clone(), duration);
            if duration >= LOST_AFTER {
                lost.insert(cluster.clone(), *state);
            }
        }

        lost
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::cluster;

    #[test]
    fn only_an_unbroken_outage_loses_a_cluster_and_one_path_ends_it() {
        let mut outages = Outages::default();
        let mut after = |seconds, state| {
            let mut observe = || outages.observe(&[(cluster("west"), state)], Duration::from_secs(1));
            (0..seconds).map(|_| observe().into_values().next()).last().unwrap()
        };

        assert_eq!(after(60, ClusterState::Stale), None, "an expired lease alone is no loss");
        assert_eq!(after(10, ClusterState::Unreachable), None);
        assert_eq!(after(1, ClusterState::Live), None);
        assert_eq!(after(10, ClusterState::Unreachable), None);
        assert_eq!(after(1, ClusterState::Unreachable), Some(ClusterState::Unreachable));
        assert_eq!(after(1, ClusterState::Dead), Some(ClusterState::Dead));
        assert_eq!(after(1, ClusterState::Stale), None);
    }
}
