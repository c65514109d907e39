//! Whether the other nodes can dial a node. Its own calls do not show that: a broken load balancer lets them out, and
//! nothing in. Followers then cannot forward a write or a renewal to such a leader. Pure.

use std::collections::BTreeMap;

use crate::raft_types::{Membership, NodeId, is_quorum};

/// After so many probes without an answer, renewals may be failing too.
const SUSPECT_AFTER: u32 = 2;
/// After so many, the node cannot be dialled. Probes go out twice in an election timeout.
const UNREACHABLE_AFTER: u32 = 5;

/// For each node, how many probes one node has sent to it since it last answered.
pub(crate) type UnansweredProbes = BTreeMap<NodeId, u32>;

/// What the others say about dialling a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Dialable {
    Yes,
    /// A quorum misses its answers, so it expires no lease.
    InDoubt,
    /// A quorum cannot dial it, and one of them could lead instead.
    No,
}

/// Judges `node` by the recent `reports` of the others.
pub(super) fn dialable(
    node: NodeId,
    membership: &Membership,
    reports: &BTreeMap<NodeId, UnansweredProbes>,
) -> Dialable {
    let unanswered = |from: NodeId, to: NodeId| reports.get(&from).map(|it| it.get(&to).copied().unwrap_or(0));
    let is_missed_by_quorum = |probes| is_quorum(membership, |id| unanswered(id, node) >= Some(probes));
    let could_lead = |candidate: NodeId| {
        is_quorum(membership, |id| unanswered(candidate, id).is_some_and(|probes| probes < UNREACHABLE_AFTER))
    };

    if is_missed_by_quorum(UNREACHABLE_AFTER) && membership.voter_ids().any(could_lead) {
        Dialable::No
    } else if is_missed_by_quorum(SUSPECT_AFTER) {
        Dialable::InDoubt
    } else {
        Dialable::Yes
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn a_node_gives_way_only_if_a_quorum_cannot_dial_it_and_another_could_lead() {
        let membership = Membership::new(vec![BTreeSet::from([1, 2, 3])], None);
        for (name, of_second, of_third, expected) in [
            ("a probe is under way", vec![(1, 1)], vec![(1, 1)], Dialable::Yes),
            ("one link is broken", vec![(1, 9)], vec![], Dialable::Yes),
            ("answers are late", vec![(1, 2)], vec![(1, 9)], Dialable::InDoubt),
            ("nobody can dial it", vec![(1, 5)], vec![(1, 9)], Dialable::No),
            ("nobody else can dial anybody", vec![(1, 9), (3, 9)], vec![(1, 9), (2, 9)], Dialable::InDoubt),
        ] {
            let reports = BTreeMap::from([(2, of_second.into_iter().collect()), (3, of_third.into_iter().collect())]);
            assert_eq!(dialable(1, &membership, &reports), expected, "{name}");
        }
    }
}
