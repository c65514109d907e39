//! Which other clusters each cluster reaches and trusts, by its own processes or by its summary.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use admin_api::agent::GetRevocations;
use admin_api::gateway::{ClusterRow, GetClusters};
use futures_util::future::join_all;
use serde::Serialize;

use super::member_state::{Evidence, MemberState, member_state};
use super::summaries::Summaries;
use crate::commands::scope::enforcement::some_of;
use crate::installation::{Cluster, ForwardError};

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
    /// The cluster names and SPIFFE IDs on its revocation list. A summary has only the names of members.
    pub(in crate::commands) revoked: Vec<String>,
    /// The clusters whose CAs this cluster's proxies trust; `None` if its agent did not answer.
    pub(in crate::commands) trusted: Option<Vec<String>>,
    /// Whether a gateway has answered `hubctl`; `None` if nothing shows whether its gateways run.
    pub(in crate::commands) has_running_gateway: Option<bool>,
    pub(in crate::commands) has_summary: bool,
    /// The members whose CAs it has not accepted, by its summary.
    pub(in crate::commands) not_accepted: BTreeSet<String>,
}

impl Observed {
    /// Whether `reachable` comes from the gateways themselves, and not from a summary.
    pub(in crate::commands) fn is_first_hand(&self) -> bool {
        self.has_running_gateway == Some(true)
    }

    /// Whether any of its processes has answered `hubctl`.
    pub(in crate::commands) fn has_answered(&self) -> bool {
        self.trusted.is_some() || self.is_first_hand()
    }

    fn distrusts(&self, cluster: &str) -> bool {
        self.not_accepted.contains(cluster) || self.revoked.iter().any(|revoked| revoked == cluster)
    }
}

/// The state of a cluster, and who cannot reach it or does not trust it.
#[derive(Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(in crate::commands) struct ClusterReachability {
    pub(in crate::commands) state: MemberState,
    pub(in crate::commands) unreachable_from: Vec<String>,
    pub(in crate::commands) revoked_by: Vec<String>,
    pub(in crate::commands) not_accepted_by: Vec<String>,
}

/// `live (unreachable from north)`, `rejected (not accepted by east)`, or `revoked by east`.
impl fmt::Display for ClusterReachability {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut remarks = Vec::new();
        if !self.unreachable_from.is_empty() && !matches!(self.state, MemberState::Unreachable | MemberState::Dead) {
            remarks.push(format!("unreachable from {}", some_of(&self.unreachable_from)));
        }
        if !self.not_accepted_by.is_empty() {
            remarks.push(format!("not accepted by {}", some_of(&self.not_accepted_by)));
        }

        let mut parts = Vec::new();
        if !self.revoked_by.is_empty() {
            // Any member can claim a revocation, which must not hide that the others reach the cluster.
            let list = if self.state == MemberState::Live { &mut remarks } else { &mut parts };
            list.push(format!("revoked by {}", some_of(&self.revoked_by)));
        }
        if !remarks.is_empty() {
            parts.push(format!("{} ({})", self.state, remarks.join("; ")));
        } else if parts.is_empty() || self.state != MemberState::Rejected {
            parts.push(self.state.to_string());
        }
        f.write_str(&parts.join("; "))
    }
}

/// Queries every gateway and agent of these clusters.
pub(in crate::commands) async fn observe(clusters: &[Cluster]) -> Observations {
    let observed = join_all(clusters.iter().map(observe_cluster)).await;
    let mut observations = Observations::new();
    observations.extend(clusters.iter().map(|cluster| cluster.name.clone()).zip(observed));
    observations
}

async fn observe_cluster(cluster: &Cluster) -> Observed {
    let asked = cluster.gateways.iter().map(|gateway| gateway.admin.get_document(&GetClusters, ADMIN_TIMEOUT));
    let (answers, list) = tokio::join!(join_all(asked), cluster.agent.get_document(&GetRevocations, ADMIN_TIMEOUT));

    let mut observed = Observed::default();
    answers.iter().flatten().for_each(|rows| add(&mut observed, rows));

    // A port-forward that fails says nothing about the pod.
    let is_down = |error: &anyhow::Error| !error.downcast_ref().is_some_and(ForwardError::is_inconclusive);
    let are_gateways_down = !answers.is_empty() && answers.iter().all(|it| it.as_ref().is_err_and(is_down));
    if are_gateways_down && list.as_ref().is_err_and(is_down) {
        observed.has_running_gateway = Some(false);
    }

    if let Some(served) = list.unwrap_or_default().served {
        observed.revoked = served.subjects;
        observed.trusted = Some(served.trusted_clusters);
    }
    observed
}

/// Fills in what the members' processes have not told `hubctl` themselves. The summary of a member whose lease has
/// expired is outdated, and adds nothing.
pub(in crate::commands) fn add_claims(
    observations: &mut Observations,
    summaries: &Summaries,
    has_valid_lease: impl Fn(&str) -> bool,
) {
    for (name, summary) in summaries.iter().filter(|(name, _)| has_valid_lease(name)) {
        let observed = observations.entry(name.clone()).or_default();
        observed.has_summary = true;
        observed.not_accepted.extend(summary.not_accepted.iter().cloned());
        if observed.trusted.is_none() {
            observed.revoked.clone_from(&summary.revoked);
        }
        if !observed.is_first_hand() {
            observed.reachable.extend(summary.unreachable.iter().map(|peer| (peer.clone(), false)));
            observed.reachable.extend(summary.reachable.iter().map(|peer| (peer.clone(), true)));
        }
    }
}

/// One gateway that reaches a cluster is enough.
fn add(observed: &mut Observed, rows: &[ClusterRow]) {
    observed.has_running_gateway = Some(true);
    for row in rows {
        observed.lacking_relay.extend(row.lacks_relay.then(|| row.cluster.clone()));
        if let Some(reachable) = row.reachable {
            *observed.reachable.entry(row.cluster.clone()).or_default() |= reachable;
        }
    }
}

/// The observations by the cluster that they are about, so that judging all members does not compare all pairs.
pub(in crate::commands) struct Testimony<'a> {
    observations: &'a Observations,
    /// Who says anything about each cluster.
    observers: BTreeMap<&'a str, BTreeSet<&'a String>>,
}

impl<'a> Testimony<'a> {
    pub(in crate::commands) fn of(observations: &'a Observations) -> Self {
        let mut observers = BTreeMap::<_, BTreeSet<_>>::new();
        for (from, observed) in observations {
            for subject in observed.reachable.keys().chain(&observed.not_accepted).chain(&observed.revoked) {
                observers.entry(subject.as_str()).or_default().insert(from);
            }
        }
        Self { observations, observers }
    }

    /// Collects what all clusters say about one of them, and has its state decided.
    pub(in crate::commands) fn evaluate(&self, cluster: &str, has_valid_lease: bool) -> ClusterReachability {
        let own = self.observations.get(cluster);
        let mut evidence = Evidence {
            has_valid_lease,
            is_heard: own.is_some_and(|own| own.has_summary || own.has_answered()),
            has_running_gateway: own.and_then(|own| own.has_running_gateway),
            ..Evidence::default()
        };

        let mut unreachable_from = Vec::new();
        let mut not_accepted_by = Vec::new();
        let mut revoked_by = Vec::new();
        for &from in self.observers.get(cluster).into_iter().flatten() {
            let observed = &self.observations[from];
            revoked_by.extend(observed.revoked.iter().any(|it| it == cluster).then(|| from.clone()));
            not_accepted_by.extend(observed.not_accepted.contains(cluster).then(|| from.clone()));
            match observed.reachable.get(cluster) {
                Some(true) => {
                    evidence.is_reached = Some(true);
                    evidence.is_heard |= observed.is_first_hand();
                }
                // A member that the cluster does not trust is not meant to reach it.
                Some(false) if !observed.is_first_hand() && own.is_some_and(|own| own.distrusts(from)) => {}
                Some(false) => {
                    evidence.is_reached.get_or_insert(false);
                    unreachable_from.push(from.clone());
                }
                None => {}
            }
        }

        evidence.is_distrusted = !revoked_by.is_empty() || !not_accepted_by.is_empty();
        ClusterReachability { state: member_state(&evidence), unreachable_from, revoked_by, not_accepted_by }
    }
}

/// The clusters that have revoked a cluster or a SPIFFE ID.
pub(in crate::commands) fn revoked_by(subject: &str, observations: &Observations) -> Vec<String> {
    let revoking = observations.iter().filter(|(_, observed)| observed.revoked.iter().any(|it| it == subject));
    revoking.map(|(cluster, _)| cluster.clone()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::super::summaries::Summary;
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
        assert_eq!(Testimony::of(&observations).evaluate("west", true).to_string(), "live (unreachable from north)");
        assert_eq!(Testimony::of(&observations).evaluate("west", false).to_string(), "stale (unreachable from north)");
        observations.remove("east");
        assert_eq!(Testimony::of(&observations).evaluate("west", true).to_string(), "unreachable");
        assert_eq!(Testimony::of(&observations).evaluate("west", false).to_string(), "dead");
        assert_eq!(Testimony::of(&observations).evaluate("south", false).to_string(), "unknown");
    }

    /// The states of `cloud` and `site` with these summaries, if only the member `off` has no valid lease.
    fn states(mut observations: Observations, [of_cloud, of_site]: [Summary; 2], off: &str) -> [String; 2] {
        let summaries = [("cloud".to_owned(), of_cloud), ("site".to_owned(), of_site)].into();
        add_claims(&mut observations, &summaries, |name| name != off);
        ["cloud", "site"].map(|name| Testimony::of(&observations).evaluate(name, name != off).to_string())
    }

    fn missing(peer: &str) -> Summary {
        Summary { unreachable: vec![peer.to_owned()], ..Summary::default() }
    }

    #[test]
    fn the_last_summary_of_a_site_that_is_off_says_nothing_about_its_peer() {
        assert_eq!(states(Observations::new(), [missing("site"), missing("cloud")], "site"), ["live", "dead"]);
    }

    #[test]
    fn a_rejected_site_does_not_make_its_peer_unreachable() {
        let of_cloud = Summary { not_accepted: vec!["site".to_owned()], ..Summary::default() };
        let states = states(Observations::new(), [of_cloud, missing("cloud")], "");
        assert_eq!(states, ["live", "rejected (not accepted by cloud)"]);
    }

    #[test]
    fn one_revocation_does_not_hide_that_others_reach_a_member() {
        let of_north = Observed { reachable: [("cloud".to_owned(), true)].into(), ..Observed::default() };
        let of_site = Summary { revoked: vec!["cloud".to_owned()], ..Summary::default() };

        let states = states([("north".to_owned(), of_north)].into(), [Summary::default(), of_site], "");
        assert_eq!(states, ["live (revoked by site)", "live"]);
    }

    #[test]
    fn the_answer_of_a_gateway_overrides_the_summary_of_its_cluster() {
        let mut of_cloud = Observed::default();
        add(&mut of_cloud, &from_value::<Vec<_>>(json!([{"cluster": "site", "reachable": true}])).unwrap());

        let observations = [("cloud".to_owned(), of_cloud)].into();
        assert_eq!(states(observations, [missing("site"), Summary::default()], ""), ["live", "live"]);
    }
}
