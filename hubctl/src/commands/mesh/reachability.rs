//! Which other clusters the gateways of each cluster reach.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use ::mesh::model::{ClusterState, cluster_state};
use admin_api::gateway::{ClusterRow, GetClusters};
use futures_util::future::join_all;
use serde::Serialize;

use crate::context::Context;
use crate::installation::Cluster;

const ADMIN_TIMEOUT: Duration = Duration::from_secs(2);

/// By observing cluster: whether each other one can be reached from there.
pub(in crate::commands) type Observations = BTreeMap<String, BTreeMap<String, bool>>;

/// The state of a cluster, and who cannot reach it.
#[derive(Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(in crate::commands) struct ClusterReachability {
    pub(in crate::commands) state: ClusterState,
    pub(in crate::commands) unreachable_from: Vec<String>,
}

/// `live (unreachable from north)`.
impl fmt::Display for ClusterReachability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.state.is_used() && !self.unreachable_from.is_empty() {
            true => write!(f, "{} (unreachable from {})", self.state, self.unreachable_from.join(", ")),
            false => write!(f, "{}", self.state),
        }
    }
}

/// Queries every gateway; where none can be queried, only leases are known.
pub(super) async fn observations(context: &Context) -> Observations {
    let Ok(installation) = context.installation().await else { return Observations::new() };
    observe(&installation.clusters).await
}

/// Observes reachability for an already known set of clusters.
pub(in crate::commands) async fn observe(clusters: &[Cluster]) -> Observations {
    let mut observations = Observations::new();
    let (mut names, mut asked) = (Vec::new(), Vec::new());
    for cluster in clusters {
        for gateway in &cluster.gateways {
            names.push(cluster.name.clone());
            asked.push(gateway.admin.get_document(&GetClusters, ADMIN_TIMEOUT));
        }
    }
    let answers = join_all(asked).await;
    for (name, answer) in names.into_iter().zip(answers) {
        add(observations.entry(name).or_default(), &answer.unwrap_or_default());
    }
    observations
}

/// One gateway that reaches a cluster is enough.
fn add(clusters: &mut BTreeMap<String, bool>, rows: &[ClusterRow]) {
    for row in rows {
        if let Some(reachable) = row.reachable {
            *clusters.entry(row.cluster.clone()).or_default() |= reachable;
        }
    }
}

/// A cluster is reachable if any other one reaches it; those that do not are listed.
pub(in crate::commands) fn evaluate(
    cluster: &str,
    lease_live: bool,
    observations: &Observations,
) -> ClusterReachability {
    let reports = observations.iter().filter_map(|(from, observed)| Some((from, *observed.get(cluster)?)));
    let (reaching, not): (Vec<_>, Vec<_>) = reports.partition(|(_, reachable)| *reachable);
    let reachable = match (reaching.is_empty(), not.is_empty()) {
        (true, true) => None,
        (empty, _) => Some(!empty),
    };
    let unreachable_from = not.into_iter().map(|(from, _)| from.clone()).collect();
    ClusterReachability { state: cluster_state(lease_live, reachable), unreachable_from }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn clusters_that_disagree_are_listed() {
        let mut observations = Observations::new();
        for (from, reachable) in [("east", true), ("east", false), ("north", false)] {
            let answer: Vec<ClusterRow> = from_value(
                json!([{"cluster": "west", "reachable": reachable}, {"cluster": "south", "reachable": null}]),
            )
            .unwrap();
            add(observations.entry(from.to_owned()).or_default(), &answer);
        }
        assert_eq!(evaluate("west", true, &observations).to_string(), "live (unreachable from north)");
        assert_eq!(evaluate("west", false, &observations).to_string(), "stale (unreachable from north)");
        observations.remove("east");
        assert_eq!(evaluate("west", true, &observations).to_string(), "unreachable");
        assert_eq!(evaluate("west", false, &observations).to_string(), "dead");
        assert_eq!(evaluate("south", false, &observations).to_string(), "stale");
    }
}
