//! The state of every other cluster as this gateway sees it: the lease that the agent reports, and its own paths.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use admin_api::Open;
use admin_api::gateway::{ClusterRow, PathRow};
use mesh::model::{ClusterName, ClusterState, Reach, View, cluster_state};
use mesh::transport::Outages;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use telemetry::Registry;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::paths::Paths;

/// How often the states of the other clusters are updated.
const PERIOD: Duration = Duration::from_secs(1);

/// The state of every cluster of the view. `now_ms` is in Unix milliseconds.
pub(crate) fn rows(view: &View, paths: &[PathRow], now_ms: u64) -> Vec<ClusterRow> {
    let usable: BTreeSet<&str> = paths.iter().filter(|path| path.usable).map(|path| path.cluster.as_str()).collect();
    let row = |cluster: &Arc<mesh::model::RemoteCluster>| {
        let reachable = cluster.imported.then(|| usable.contains(cluster.name.as_str()));
        ClusterRow {
            cluster: cluster.name.to_string(),
            state: cluster_state(cluster.stale_since_ms.is_none(), reachable).into(),
            reachable,
            lacks_relay: cluster.peering.reach == Reach::NoRelay,
            stale_ms: cluster.stale_since_ms.map(|since| now_ms.saturating_sub(since)),
            share_percent: cluster.share_percent,
        }
    };
    view.clusters.values().map(row).collect()
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct StateLabels {
    /// The remote cluster.
    cluster: String,
    /// `live`, `stale`, `unreachable` or `dead`.
    state: &'static str,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ClusterLabels {
    /// The remote cluster.
    cluster: String,
}

/// Gauges of clusters.
#[derive(Debug, Clone, Default)]
struct Gauges {
    state: Family<StateLabels, Gauge>,
    stale: Family<ClusterLabels, Gauge>,
    share: Family<ClusterLabels, Gauge>,
}

impl Gauges {
    fn register(registry: &Registry) -> Self {
        Self {
            state: registry.make("isthmus_cluster_state", "1 for the current state of the cluster"),
            stale: registry
                .make("isthmus_cluster_stale_seconds", "Seconds since a cluster's lease expired; 0 while it is live"),
            share: registry.make(
                "isthmus_cluster_share_percent",
                "Percentage of its usual share of requests that a cluster gets; less than 100 during a drain",
            ),
        }
    }

    fn set(&self, rows: &[ClusterRow], known: &mut BTreeMap<String, Open<ClusterState>>) {
        let present: BTreeSet<_> = rows.iter().map(|row| &row.cluster).collect();
        let gone: Vec<String> = known.keys().filter(|name| !present.contains(name)).cloned().collect();
        for cluster in gone {
            known.remove(&cluster);
            for state in ClusterState::ALL {
                self.state.remove(&StateLabels { cluster: cluster.clone(), state: state.as_str() });
            }
            self.stale.remove(&ClusterLabels { cluster: cluster.clone() });
            self.share.remove(&ClusterLabels { cluster });
        }
        for row in rows {
            for state in ClusterState::ALL {
                let labels = StateLabels { cluster: row.cluster.clone(), state: state.as_str() };
                self.state.get_or_create(&labels).set(i64::from(row.state == state));
            }
            let labels = ClusterLabels { cluster: row.cluster.clone() };
            let seconds = i64::try_from(row.stale_ms.unwrap_or(0) / 1000).unwrap_or(i64::MAX);
            self.stale.get_or_create(&labels).set(seconds);
            self.share.get_or_create(&labels).set(row.share_percent.into());
            if known.insert(row.cluster.clone(), row.state.clone()).as_ref() != Some(&row.state) {
                tracing::info!(cluster = row.cluster, state = %row.state, "cluster state changed");
            }
        }
    }
}

/// Reports which clusters are lost.
fn report_outages(outages: &mut Outages, rows: &[ClusterRow], paths: &Paths) {
    let state = |row: &ClusterRow| {
        Some((ClusterName::new(&row.cluster).ok()?, cluster_state(row.stale_ms.is_none(), row.reachable)))
    };
    let states: Vec<_> = rows.iter().filter_map(state).collect();

    // Keep the relayed paths to dead clusters in demand. An idle relayed path would count as usable again, without any
    // evidence.
    for (cluster, _) in states.iter().filter(|(_, state)| *state == ClusterState::Dead) {
        paths.demand_relayed(cluster, std::time::Instant::now());
    }

    paths.context().reports.publish_lost(outages.observe(&states, PERIOD));
}

/// Updates the gauges and the lost clusters until `ended`.
pub(crate) async fn follow(
    registry: Registry,
    view: watch::Receiver<Arc<View>>,
    paths: Arc<Paths>,
    ended: CancellationToken,
) {
    let gauges = Gauges::register(&registry);
    let mut known = BTreeMap::new();
    let mut outages = Outages::default();
    loop {
        let rows = rows(&view.borrow().clone(), &paths.rows(), identity::now_ms());
        gauges.set(&rows, &mut known);
        report_outages(&mut outages, &rows, &paths);
        if ended.run_until_cancelled(telemetry::next_tick(PERIOD)).await.is_none() {
            return;
        }
    }
}
