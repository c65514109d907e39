//! The scopes and drains that the agents apply. They stay in effect while the hub is unavailable.

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::agent::{GetEvacuation, GetImports, GetMembership, Imports, Membership};
use futures_util::future::join_all;
use mesh::model::{Scope, ScopeRecord};

use crate::installation::Cluster;

const AGENT_TIMEOUT: Duration = Duration::from_secs(2);

/// What restricts one member.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Marks {
    pub(super) scope: Option<Scope>,
    /// The progress of a drain or an evacuation, in the words of `hubctl clusters`.
    pub(super) drain: Option<String>,
}

/// What one agent has last received from the hub. An agent that does not answer reports nothing.
#[derive(Default)]
struct Report {
    cluster: String,
    membership: Membership,
    imports: Imports,
    /// The percentage of requests that the agent's own cluster keeps, while it is evacuated.
    evacuation: Option<u32>,
}

impl Report {
    /// An agent also keeps the scopes of members that have left, which it no longer knows in this sense.
    fn knows(&self, member: &str) -> bool {
        self.cluster == member || self.imports.clusters.iter().any(|peer| peer.cluster == member && peer.bundle.present)
    }
}

/// Asks the agents of these clusters. The result is by member, and includes their peers.
pub(super) async fn of_agents(clusters: &[Cluster]) -> BTreeMap<String, Marks> {
    let reports = clusters.iter().map(async |cluster| {
        let (membership, imports, evacuation) = tokio::join!(
            cluster.agent.get_document(&GetMembership, AGENT_TIMEOUT),
            cluster.agent.get_document(&GetImports, AGENT_TIMEOUT),
            cluster.agent.get_document(&GetEvacuation, AGENT_TIMEOUT)
        );
        Report {
            cluster: cluster.name.clone(),
            membership: membership.unwrap_or_default(),
            imports: imports.unwrap_or_default(),
            evacuation: evacuation.unwrap_or_default(),
        }
    });
    combine(&join_all(reports).await)
}

fn combine(reports: &[Report]) -> BTreeMap<String, Marks> {
    let mut marks: BTreeMap<String, Marks> = BTreeMap::new();

    for peer in reports.iter().flat_map(|report| &report.imports.clusters).filter(|peer| peer.share_percent < 100) {
        marks.entry(peer.cluster.clone()).or_default().drain = Some(match peer.share_percent {
            0 => "drained".to_owned(),
            share => format!("{share} % of its share"),
        });
    }

    // Peers see an evacuation as a drain, so the member's own word comes last.
    for report in reports {
        let own = marks.entry(report.cluster.clone()).or_default();
        own.scope.clone_from(&report.membership.scope);
        match report.evacuation {
            Some(0) => own.drain = Some("evacuated".to_owned()),
            Some(share) => own.drain = Some(format!("evacuating: {share} % of its share")),
            None => {}
        }
    }

    // An agent may have missed a change, so the newest scope comes last.
    let mut scopes: Vec<_> = reports.iter().flat_map(|report| &report.membership.scopes_in_effect).collect();
    scopes.retain(|(member, _)| reports.iter().any(|report| report.knows(member.as_str())));
    scopes.sort_by_key(|(_, record)| record.set_at_ms);
    for (member, ScopeRecord { scope, .. }) in scopes {
        marks.entry(member.to_string()).or_default().scope = (*scope != Scope::unrestricted()).then(|| scope.clone());
    }
    marks
}

#[cfg(test)]
mod tests {
    use admin_api::agent::{ImportedBundle, ImportedCluster};

    use super::*;

    fn report(cluster: &str, shares: &[(&str, u32)], scope_of_site: ScopeRecord) -> Report {
        let peer = |&(cluster, share_percent): &(&str, u32)| ImportedCluster {
            cluster: cluster.to_owned(),
            share_percent,
            bundle: ImportedBundle { present: true, ..ImportedBundle::default() },
            ..ImportedCluster::default()
        };
        let scopes_in_effect = [("site".parse().unwrap(), scope_of_site)].into();

        Report {
            cluster: cluster.to_owned(),
            membership: Membership { scopes_in_effect, ..Membership::default() },
            imports: Imports { clusters: shares.iter().map(peer).collect(), ..Imports::default() },
            evacuation: None,
        }
    }

    #[test]
    fn agents_know_the_drains_and_the_newest_scopes_of_their_peers() {
        let narrow = Scope { may_import: "shop".parse().unwrap(), ..Scope::unrestricted() };
        let newer = ScopeRecord { scope: narrow.clone(), set_at_ms: 20 };
        let older = ScopeRecord { scope: Scope::unrestricted(), set_at_ms: 10 };
        let east = report("east", &[("west", 0), ("north", 40), ("site", 100)], newer);
        let west = Report { evacuation: Some(0), ..report("west", &[("east", 100)], older) };

        let marks = combine(&[east, west]);

        let drained = |text: &str| Marks { scope: None, drain: Some(text.to_owned()) };
        assert_eq!(marks["east"], Marks::default());
        assert_eq!(marks["west"], drained("evacuated"));
        assert_eq!(marks["north"], drained("40 % of its share"));
        assert_eq!(marks["site"], Marks { scope: Some(narrow), drain: None });
    }

    #[test]
    fn the_scope_of_a_member_that_has_left_adds_no_member() {
        let record = ScopeRecord { scope: Scope::unrestricted(), set_at_ms: 10 };

        assert!(!combine(&[report("east", &[], record)]).contains_key("site"));
    }
}
