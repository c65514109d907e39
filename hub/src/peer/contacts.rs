//! When each of the other nodes was last heard, and how far away it is.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use mesh::CollectTree as _;
use tokio::time::Instant;

use super::messages::NodeStatus;
use crate::consensus::UnansweredProbes;
use crate::raft_types::{NodeId, Vote};

/// The round trip is the shortest of this many probes: handshakes and busy moments do not indicate distance.
const RTT_SAMPLES: usize = 8;

#[derive(Default)]
pub(crate) struct Contacts(BTreeMap<NodeId, Contact>);

#[derive(Default)]
struct Contact {
    answered: Option<Instant>,
    /// The routine probes that it was sent since then.
    unanswered_probes: u32,
    /// Its own counts of those, and when it reported them.
    report: Option<(Instant, UnansweredProbes)>,
    /// The leadership that it last accepted an append of, and when that was sent.
    followed: Option<(Vote, Instant)>,
    /// The vote for which it last rejected this node as leader.
    higher_vote: Option<Vote>,
    rtts: VecDeque<Duration>,
    disk_full: bool,
    /// Its last probe showed a version that is not supported.
    is_outdated: bool,
    /// When a heartbeat was last sent beside a long call.
    extra_heartbeat: Option<Instant>,
}

impl Contacts {
    pub(super) fn record_answer(&mut self, node: NodeId) {
        let contact = self.0.entry(node).or_default();
        contact.answered = Some(Instant::now());
        contact.unanswered_probes = 0;
    }

    pub(crate) fn count_probe(&mut self, node: NodeId) {
        let probes = &mut self.0.entry(node).or_default().unanswered_probes;
        *probes = probes.saturating_add(1);
    }

    pub(crate) fn unanswered_probes(&self) -> UnansweredProbes {
        self.0
            .iter()
            .map(|(node, contact)| (*node, contact.unanswered_probes))
            .filter(|(_, probes)| *probes > 0)
            .collect_tree()
    }

    /// What the others have reported about their probes within this time.
    pub(crate) fn reports_within(&self, time: Duration) -> BTreeMap<NodeId, UnansweredProbes> {
        let recent = |(node, contact): (&NodeId, &Contact)| {
            contact.report.as_ref().filter(|(at, _)| at.elapsed() < time).map(|(_, probes)| (*node, probes.clone()))
        };
        self.0.iter().filter_map(recent).collect_tree()
    }

    pub(super) fn record_following(&mut self, node: NodeId, vote: Vote, sent: Instant) {
        let followed = &mut self.0.entry(node).or_default().followed;
        if *followed < Some((vote, sent)) {
            *followed = Some((vote, sent));
        }
    }

    pub(super) fn record_higher_vote(&mut self, node: NodeId, vote: Vote) {
        self.0.entry(node).or_default().higher_vote = Some(vote);
    }

    /// A vote of another node that ends this leadership.
    pub(crate) fn vote_above(&self, leadership: Vote) -> Option<Vote> {
        self.0.values().filter_map(|contact| contact.higher_vote).find(|vote| vote.leader_id > leadership.leader_id)
    }

    pub(super) fn record_probe(&mut self, node: NodeId, rtt: Duration, status: &NodeStatus) {
        let contact = self.0.entry(node).or_default();
        contact.disk_full = status.disk_full;
        contact.report = Some((Instant::now(), status.unanswered_probes.clone()));
        contact.rtts.push_front(rtt);
        contact.rtts.truncate(RTT_SAMPLES);
    }

    /// Returns whether the node was outdated before.
    pub(super) fn record_outdated(&mut self, node: NodeId, is_outdated: bool) -> bool {
        std::mem::replace(&mut self.0.entry(node).or_default().is_outdated, is_outdated)
    }

    pub(super) fn is_outdated(&self, node: NodeId) -> bool {
        self.0.get(&node).is_some_and(|contact| contact.is_outdated)
    }

    /// True once in the interval, however many calls to the node are waiting.
    pub(super) fn claim_heartbeat(&mut self, node: NodeId, interval: Duration) -> bool {
        let last = &mut self.0.entry(node).or_default().extra_heartbeat;
        let is_due = last.is_none_or(|at| at.elapsed() >= interval);
        if is_due {
            *last = Some(Instant::now());
        }
        is_due
    }

    pub(crate) fn answered_within(&self, node: NodeId, time: Duration) -> bool {
        self.0.get(&node).and_then(|contact| contact.answered).is_some_and(|at| at.elapsed() < time)
    }

    pub(crate) fn followed_within(&self, node: NodeId, vote: Vote, time: Duration) -> bool {
        let followed = self.0.get(&node).and_then(|contact| contact.followed);
        followed.is_some_and(|(accepted, at)| accepted == vote && at.elapsed() < time)
    }

    pub(crate) fn is_disk_full(&self, node: NodeId) -> bool {
        self.0.get(&node).is_some_and(|contact| contact.disk_full)
    }

    pub(crate) fn rtt(&self, node: NodeId) -> Option<Duration> {
        self.0.get(&node)?.rtts.iter().min().copied()
    }
}
