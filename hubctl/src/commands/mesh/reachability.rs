//! Which other clusters each cluster reaches, and which it has revoked.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use ::mesh::model::{ClusterState, cluster_state};
use admin_api::agent::GetRevocations;
use admin_api::gateway::{ClusterRow, GetClusters};
use futures_util::future::join_all;
use serde::Serialize;

use crate::installation::Cluster;

const ADMIN_TIMEOUT: Duration = Duration::from_secs(2);

/// By observing cluster.
pub(in crate::commands) type Observations = BTreeMap<String, Observed>;

/// What one cluster says about the others.
#[derive(Debug, Clone, Default)]
pub(in crate::commands) struct Observed {
    /// Whether its gateways reach each of them.
    pub(in crate::commands) reachable: BTreeMap<String, bool>,
    /// Those that are outbound-only like itself, and have no relay in common with it.
    pub(in crate::commands) lacking_relay: BTreeSet<String>,
    /// The cluster names and SPIFFE IDs on its revocation list, which the hub does not know.
    pub(in crate::commands) revoked: Vec<String>,
    /// The clusters whose CAs this cluster's proxies trust; `None` if its agent did not answer.
    pub(in crate::commands) trusted: Option<Vec<String>>,
}

/// The state of a cluster, and who cannot reach it.
#[derive(Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(in crate::commands) struct ClusterReachability {
    pub(in crate::commands) state: ClusterState,
    pub(in crate::commands) unreachable_from: Vec<String>,
    pub(in crate::commands) revoked_by: Vec<String>,
}

/// `live (unreachable from north)`, or `revoked by east`.
impl fmt::Display for ClusterReachability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut parts = Vec::new();
        if !self.revoked_by.is_empty() {
            parts.push(format!("revoked by {}", self.revoked_by.join(", ")));
        }
        if self.state.is_used() && !self.unreachable_from.is_empty() {
            parts.push(format!("{} (unreachable from {})", self.state, self.unreachable_from.join(", ")));
        } else if parts.is_empty() || self.state != ClusterState::Live {
            parts.push(self.state.to_string());
        }
        f.write_str(&parts.join("; "))
    }
}

/// Queries every gateway and agent of these clusters.
pub(in crate::commands) async fn observe(clusters: &[Cluster]) -> Observations {
    let mut observations = Observations::new();
    let (mut names, mut asked) = (Vec::new(), Vec::new());
    for cluster in clusters {
        for gateway in &cluster.gateways {
            names.push(cluster.name.clone());
            asked.push(gateway.admin.get_document(&GetClusters, ADMIN_TIMEOUT));
        }
    }
    let lists = clusters.iter().map(|cluster| cluster.agent.get_document(&GetRevocations, ADMIN_TIMEOUT));
    let (answers, lists) = tokio::join!(join_all(asked), join_all(lists));
    for (cluster, list) in clusters.iter().zip(lists) {
        let observed = observations.entry(cluster.name.clone()).or_default();
        if let Some(served) = list.unwrap_or_default().served {
            observed.revoked = served.subjects;
            observed.trusted = Some(served.trusted_clusters);
        }
    }
    for (name, answer) in names.into_iter().zip(answers) {
        add(observations.entry(name).or_default(), &answer.unwrap_or_default());
    }
    observations
}

/// One gateway that reaches a cluster is enough.
fn add(observed: &mut Observed, rows: &[ClusterRow]) {
    for row in rows {
        observed.lacking_relay.extend(row.lacks_relay.then(|| row.cluster.clone()));
        if let Some(reachable) = row.reachable {
            *observed.reachable.entry(row.cluster.clone()).or_default() |= reachable;
        }
    }
}

/// A cluster is reachable if any other one reaches it; those that do not are listed.
pub(in crate::commands) fn evaluate(
    cluster: &str,
    lease_live: bool,
    observations: &Observations,
) -> ClusterReachability {
    let reports = observations.iter().filter_map(|(from, observed)| Some((from, *observed.reachable.get(cluster)?)));
    let (reaching, not): (Vec<_>, Vec<_>) = reports.partition(|(_, reachable)| *reachable);
    let reachable = match (reaching.is_empty(), not.is_empty()) {
        (true, true) => None,
        (empty, _) => Some(!empty),
    };
    let unreachable_from = not.into_iter().map(|(from, _)| from.clone()).collect();
    let revoked_by = revoked_by(cluster, observations);
    ClusterReachability { state: cluster_state(lease_live, reachable), unreachable_from, revoked_by }
}

/// The clusters that have revoked a cluster or a SPIFFE ID.
pub(in crate::commands) fn revoked_by(subject: &str, observations: &Observations) -> Vec<String> {
    let revoking = observations.iter().filter(|(_, observed)| observed.revoked.iter().any(|it| it == subject));
    revoking.map(|(cluster, _)| cluster.clone()).collect()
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
