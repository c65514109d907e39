//! Finds the clusters whose loss would leave the hub without a quorum.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::join_all;
use hub_client::HubClient;
use mesh::CollectTree as _;

use super::membership::{Membership, Node, Nodes, for_clients};
use super::places::home_of;
use crate::context::Context;
use crate::output::note;

/// The IDs of the nodes that each responding node reaches, keyed by the responding node's ID.
type Reach = BTreeMap<u64, BTreeSet<u64>>;

/// The names under which the locations of nodes are shown to operators.
pub(crate) struct LocationNames {
    /// The name of the cluster in which the hub was installed. It comes from the hub directory, because the hub has no
    /// name for that cluster.
    first_cluster: String,
}

impl LocationNames {
    pub(crate) fn of(context: &Context) -> Self {
        let first = home_of(context).ok().and_then(|home| home.installation().ok()?);
        Self { first_cluster: first.map_or_else(|| "its first cluster".to_owned(), |record| record.context) }
    }

    /// Returns the name of a node's location, or `None` for the machines on which the hub was installed.
    pub(crate) fn of_node(&self, node: &Node) -> Option<String> {
        node.location.clone().or_else(|| node.is_pod().then(|| self.first_cluster.clone()))
    }
}

/// How the hub would fare without each of its clusters.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Tolerance {
    /// The clusters with nodes.
    pub(crate) clusters: BTreeSet<String>,
    /// The clusters whose loss would stop the hub now.
    pub(crate) critical: BTreeSet<String>,
    /// The critical clusters after whose loss a node elsewhere would still run, from which the hub can be recovered.
    recoverable: BTreeSet<String>,
    /// Whether the hub already has too few running voters for a quorum.
    is_stopped: bool,
    /// Running nodes that do not reach another running node.
    gaps: Vec<Gap>,
}

#[derive(Debug, PartialEq, Eq)]
struct Gap {
    from: u64,
    to: u64,
    address: String,
}

impl Tolerance {
    /// Determines which cluster losses the hub tolerates. Each node is asked which nodes it reaches, because a firewall
    /// between two clusters would otherwise be noticed only when a third cluster is lost.
    pub(crate) async fn of_hub(context: &Context, hub: &HubClient, membership: &Membership) -> Self {
        let ask = async |(id, node): (&u64, &Node)| {
            let status = hub.probe_members_from(&for_clients(node).api).await.ok().filter(|it| it.node_id == *id)?;
            Some((*id, status.members.iter().filter(|it| it.reachable).map(|it| it.id).collect_tree()))
        };
        let asked = membership.nodes.iter().filter(|_| membership.is_spread());
        let reach = join_all(asked.map(ask)).await.into_iter().flatten().collect_tree();

        judge(&membership.nodes, &LocationNames::of(context), &reach)
    }

    /// Returns a message with a hint for each problem.
    pub(crate) fn problems(&self) -> Vec<String> {
        let gaps = self.gaps.iter().map(|Gap { from, to, address }| {
            format!("node {from} does not reach node {to} at {address}; hint: check the firewalls between them")
        });

        if self.is_stopped {
            let stopped = "the hub has no quorum, and accepts no changes; hint: start more than half of the voters; if they are \
                           lost, see `hubctl hub recover --help`";
            return gaps.chain([stopped.to_owned()]).collect();
        }

        let hint = match self.clusters.len() {
            3.. => "keep more than half of the voters running outside each cluster",
            _ if self.recoverable.is_empty() => "add nodes in two other clusters with `hubctl hub add --on CONTEXT`",
            _ => "add a node in a third cluster, or run `hubctl hub recover` after such a loss",
        };
        let names = Vec::from_iter(self.critical.iter().map(String::as_str)).join(" or ");
        let stop = (!self.critical.is_empty()).then(|| format!("the loss of {names} would stop the hub; hint: {hint}"));
        gaps.chain(stop).collect()
    }

    /// Prints the problems, or a confirmation that there are none. The confirmation is omitted for a hub without nodes
    /// in clusters.
    pub(crate) fn warn(&self) {
        let problems = self.problems();
        if problems.is_empty() && !self.clusters.is_empty() {
            note("the hub survives the loss of any one cluster");
        }

        for problem in &problems {
            let hint::Parts { message, hint } = hint::split(problem);
            let text = hint.map_or_else(|| message.to_owned(), |hint| hint::join(message, hint));
            note(&format!("warning: {text}"));
        }
    }
}

/// Computes the tolerance from the nodes and their reachability. A node that was not asked, or did not answer, is
/// assumed to reach every node that the others reach.
fn judge(nodes: &Nodes, names: &LocationNames, reach: &Reach) -> Tolerance {
    let cluster_of = |node: &Node| names.of_node(node).filter(|_| node.is_pod());
    let is_running = |id: &u64| reach.is_empty() || reach.values().any(|reached| reached.contains(id));
    let reaches = |from: &u64, to: &u64| reach.get(from).is_none_or(|reached| reached.contains(to));
    let outside = |lost: &String| {
        let others = nodes.iter().filter(|(id, node)| cluster_of(node).as_ref() != Some(lost) && is_running(id));
        Vec::from_iter(others)
    };

    let voters = nodes.values().filter(|node| node.voter).count();
    let stops_hub = |lost: &&String| {
        let left = Vec::from_iter(outside(lost).into_iter().filter(|(_, node)| node.voter).map(|(id, _)| id));
        let followers = |leader: &u64| left.iter().filter(|id| reaches(leader, id) && reaches(id, leader)).count();
        !left.iter().any(|leader| followers(leader) * 2 > voters)
    };

    let running_voters = nodes.iter().filter(|(id, node)| node.voter && is_running(id)).count();
    let is_stopped = !reach.is_empty() && running_voters * 2 <= voters;

    let clusters: BTreeSet<String> = nodes.values().filter_map(cluster_of).collect_tree();
    let critical: BTreeSet<String> = clusters.iter().filter(stops_hub).cloned().collect_tree();
    let recoverable = critical.iter().filter(|lost| !outside(lost).is_empty()).cloned().collect_tree();

    let pairs = reach.keys().flat_map(|from| nodes.iter().map(move |(to, node)| (from, to, node)));
    let gaps = pairs.filter(|(from, to, _)| is_running(to) && !reaches(from, to));
    let gaps = gaps.map(|(from, to, node)| Gap { from: *from, to: *to, address: for_clients(node).api.clone() });
    Tolerance { gaps: gaps.collect(), clusters, critical, recoverable, is_stopped }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hub_nodes::membership::Addresses;

    /// Computes the tolerance of a `layout` in which each letter is a node in the cluster of that name. IDs start at 1.
    /// A capital letter is a learner, and `m` is a machine.
    fn tolerance(layout: &str, reach: &[(u64, &[u64])]) -> Tolerance {
        let node = |letter: char| {
            let host = if letter == 'm' { "machine" } else { "hub-1.hub.isthmus-hub.svc" };
            Node {
                voter: letter.is_lowercase(),
                addresses: Addresses { api: format!("{host}:7443"), join: format!("{host}:7444") },
                advertised: None,
                location: Some(letter.to_ascii_lowercase().to_string()).filter(|name| name != "e"),
            }
        };
        let reach = reach.iter().map(|(id, reached)| (*id, reached.iter().copied().collect())).collect();
        let names = LocationNames { first_cluster: "e".to_owned() };
        judge(&(1..).zip(layout.chars().map(node)).collect(), &names, &reach)
    }

    fn critical(layout: &str, reach: &[(u64, &[u64])]) -> String {
        tolerance(layout, reach).critical.into_iter().collect()
    }

    #[test]
    fn a_cluster_is_critical_unless_most_voters_are_elsewhere() {
        let layouts = [
            ("eee", "e"),
            ("ew", "ew"),
            ("eW", "e"),
            ("eew", "e"),
            ("ewn", ""),
            ("ewm", ""),
            ("eewwn", ""),
            ("eewn", "e"),
        ];
        for (layout, expected) in layouts {
            assert_eq!(critical(layout, &[]), expected, "{layout}");
        }
        assert!(tolerance("eW", &[]).problems()[0].contains("hubctl hub recover"));
        assert!(tolerance("eee", &[]).problems()[0].contains("hubctl hub add --on"));
        assert_eq!(tolerance("mmm", &[]), Tolerance::default());
    }

    #[test]
    fn a_hub_that_has_stopped_is_not_said_to_be_at_risk() {
        let problems = tolerance("ewn", &[(3, &[3])]).problems();
        assert!(matches!(&problems[..], [only] if only.starts_with("the hub has no quorum")), "{problems:?}");
    }

    #[test]
    fn a_node_that_is_down_or_cut_off_does_not_count() {
        let without_north: [(u64, &[u64]); 2] = [(1, &[1, 2]), (2, &[1, 2])];
        assert_eq!(critical("ewn", &without_north), "ew");
        assert_eq!(tolerance("ewn", &without_north).gaps, []);

        let only_through_east: [(u64, &[u64]); 3] = [(1, &[1, 2, 3]), (2, &[1, 2]), (3, &[1, 2, 3])];
        assert_eq!(critical("ewn", &only_through_east), "e");
        assert!(tolerance("ewn", &only_through_east).problems()[0].starts_with("node 2 does not reach node 3"));
    }
}
