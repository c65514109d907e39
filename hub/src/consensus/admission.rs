//! Whether a node without data may take part in Raft.
//!
//! It cannot tell whether it is new or has lost its disk. In the second case it has forgotten its votes and the entries
//! that it acknowledged, and would help to elect a leader without them. So every node remembers durably whom it has seen
//! take part, before it counts on them, and an empty node asks.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::peer::NodeStatus;
use crate::raft_types::{LogId, NO_LEADER, NodeId};

/// How long empty nodes that are a majority wait for the rest, which might have data, before they form a new hub.
const FORMATION_DELAY: Duration = Duration::from_secs(3);

/// What an empty node has found out.
pub(super) struct Inquiry<'a> {
    pub(super) id: NodeId,
    /// The members in its configuration.
    pub(super) configured: BTreeSet<NodeId>,
    /// The answers of the other nodes.
    pub(super) answers: &'a BTreeMap<NodeId, NodeStatus>,
    /// Since it began to ask.
    pub(super) waited: Duration,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Admission {
    Admitted,
    /// This other node has seen the id take part.
    Refused {
        witness: NodeId,
    },
    /// A node that is older than [`mesh::VERSION_MIN`] answers. It may have data, and its word does not count.
    WaitForUpgrade,
    /// One of these may be the only node that has.
    WaitFor(BTreeSet<NodeId>),
}

pub(super) fn decide(inquiry: &Inquiry<'_>) -> Admission {
    let Inquiry { id, configured, answers, waited } = inquiry;
    let statuses = || answers.values();
    if statuses().any(NodeStatus::is_outdated) {
        return Admission::WaitForUpgrade;
    }

    let formed = || statuses().filter(|status| had_leader(status.last_log_id));
    let is_outside = statuses().any(|status| status.leads && !status.voters.contains(id));
    if let Some((witness, _)) = answers.iter().find(|(_, answer)| answer.witnessed.contains(id)) {
        return Admission::Refused { witness: *witness };
    }
    let newest = formed().max_by_key(|status| status.last_log_id);
    let mut silent = newest.map_or_else(|| configured.clone(), |status| status.voters.clone());
    silent.retain(|node| node != id && !answers.contains_key(node));
    let is_new_hub = newest.is_none() && silent.len() * 2 < configured.len() && *waited >= FORMATION_DELAY;
    // Nothing has counted on a node that is not a voter, and it becomes one only when it has caught up.
    if silent.is_empty() || is_outside || is_new_hub { Admission::Admitted } else { Admission::WaitFor(silent) }
}

/// Returns the hint for a node that was refused admission. Replacing the node needs a quorum, so without one the hint
/// is to restore the hub.
pub(super) fn remedy(id: NodeId, answers: &BTreeMap<NodeId, NodeStatus>) -> String {
    let with_data = || answers.iter().filter(|(_, answer)| had_leader(answer.last_log_id));
    let voters = with_data().map(|(_, answer)| answer).max_by_key(|status| status.last_log_id);
    let voters = voters.map(|status| status.voters.clone()).unwrap_or_default();

    if with_data().filter(|(node, _)| voters.contains(node)).count() * 2 > voters.len() {
        return format!("run `hubctl hub replace {id}` to replace it with a node that has a new ID");
    }
    format!(
        "too few nodes with data respond for a quorum. If the others have lost their data too, run `hubctl hub backup \
         --stale FILE`, stop all nodes, and run `hubctl hub restore FILE`. If they are only stopped, start them, and \
         then run `hubctl hub replace {id}`"
    )
}

/// Whether a log that ends so has more than a hub begins with.
pub(crate) fn had_leader(last_log_id: Option<LogId>) -> bool {
    last_log_id.is_some_and(|last| last.leader_id.node_id != NO_LEADER)
}

#[cfg(test)]
mod tests {
    use hub_state::FeatureLevel;

    use super::*;

    fn empty() -> NodeStatus {
        NodeStatus { max_feature_level: FeatureLevel::FLOOR, ..NodeStatus::default() }
    }

    fn member(witnessed: &[NodeId], leads: bool) -> NodeStatus {
        NodeStatus {
            leads,
            witnessed: witnessed.iter().copied().collect(),
            voters: [1, 2, 3].into(),
            last_log_id: Some(openraft::testing::log_id(1, 1, 9)),
            ..empty()
        }
    }

    fn ask<const N: usize>(id: NodeId, seconds: u64, answers: [(NodeId, NodeStatus); N]) -> Admission {
        let waited = Duration::from_secs(seconds);
        decide(&Inquiry { id, configured: [1, 2, 3].into(), answers: &answers.into(), waited })
    }

    #[test]
    fn a_voter_needs_the_word_of_every_other() {
        assert_eq!(ask(3, 60, [(1, member(&[2], true))]), Admission::WaitFor([2].into()));
        assert_eq!(ask(3, 0, [(1, member(&[2], true)), (2, member(&[1], false))]), Admission::Admitted);
        assert_eq!(ask(3, 0, [(2, member(&[1, 3], false))]), Admission::Refused { witness: 2 });
    }

    #[test]
    fn a_replacement_is_the_remedy_only_with_a_quorum() {
        let needs_restore = |answers: &[(NodeId, NodeStatus)]| {
            remedy(3, &answers.iter().cloned().collect()).contains("hubctl hub restore")
        };
        assert!(!needs_restore(&[(1, member(&[3], false)), (2, member(&[3], false))]));
        assert!(needs_restore(&[(1, member(&[3], false)), (2, empty())]));
        assert!(needs_restore(&[(1, member(&[3], false))]));
    }

    #[test]
    fn a_node_that_is_added_needs_only_the_leader() {
        assert_eq!(ask(4, 0, [(1, member(&[2, 3], true))]), Admission::Admitted);
        assert_eq!(ask(4, 60, [(1, member(&[2, 3], false))]), Admission::WaitFor([2, 3].into()));
    }

    #[test]
    fn an_empty_majority_forms_a_hub_after_waiting_for_the_rest() {
        assert_eq!(ask(1, 0, [(2, empty()), (3, empty())]), Admission::Admitted);
        assert_eq!(ask(1, 0, [(2, empty())]), Admission::WaitFor([3].into()));
        assert_eq!(ask(1, 3, [(2, empty())]), Admission::Admitted);
        assert_eq!(ask(1, 60, []), Admission::WaitFor([2, 3].into()));
    }

    #[test]
    fn no_node_is_admitted_beside_an_outdated_one() {
        let outdated = NodeStatus { max_feature_level: FeatureLevel::MEMBER_CONTROLS, ..member(&[], true) };
        assert_eq!(ask(4, 60, [(1, outdated)]), Admission::WaitForUpgrade);
        assert_eq!(ask(1, 60, [(2, empty()), (3, NodeStatus::default())]), Admission::WaitForUpgrade);
    }
}
