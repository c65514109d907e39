//! When a node stands for election: after a silence of the leader, and only if a quorum says that it would vote for it
//! (pre-vote; Ongaro, *Consensus: Bridging Theory and Practice*, 9.6). A node that was cut off or removed therefore
//! raises no term. Safety depends on none of this.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use openraft::raft::VoteRequest;
use tokio::time::Instant;

use super::handle::Consensus;
use super::leadership::leadership;
use super::reachable::Dialable;
use crate::peer::NodeStatus;
use crate::raft_types::{LogId, Vote, is_quorum};

/// A node with a full disk, or one that the others cannot dial, waits this much longer. It leads only if no other does.
const UNFIT_DELAY: Duration = Duration::from_secs(5);

/// The time since this node's vote last changed.
struct Round {
    vote: Vote,
    began: Instant,
    random: u8,
    /// Terms that this node has seen begin since it last knew a leader.
    elections: u64,
}

impl Consensus {
    pub(super) async fn stand_for_elections(self: Arc<Self>) {
        let mut round = self.begin_round(0);
        loop {
            self.step_down_if_outvoted().await;
            let vote = self.vote();
            if vote != round.vote {
                let elections = round.elections + u64::from(vote.leader_id.term > round.vote.leader_id.term);
                round = self.begin_round(if vote.committed { 0 } else { elections });
            }
            if self.is_due(&round) && self.wins_pre_vote().await && self.is_due(&round) {
                self.metrics.elections.inc();
                let _ = self.raft.trigger().elect().await;
                // However slow the disk is, no second election queues behind this one.
                let _ = self.raft.with_raft_state(|_| ()).await;
            }
            tokio::time::sleep(self.timing().heartbeat_interval).await;
            self.rest_while_alone().await;
        }
    }

    /// Makes Raft adopt the higher vote that a follower answered with. That elects nobody: the answer goes nowhere, and
    /// a real request of that candidate still has its log compared.
    async fn step_down_if_outvoted(&self) {
        let Some(higher) = leadership(&self.raft).and_then(|own| self.peers.contacts().vote_above(own)) else { return };
        let beyond_own_log = LogId::new(higher.leader_id, 0);
        let _ = self.raft.vote(VoteRequest::new(Vote { committed: false, ..higher }, Some(beyond_own_log))).await;
    }

    fn vote(&self) -> Vote {
        self.raft.server_metrics().borrow().vote
    }

    fn begin_round(&self, elections: u64) -> Round {
        let [random, ..] = self.environment.random().to_le_bytes();
        Round { vote: self.vote(), began: Instant::now(), random, elections }
    }

    fn is_due(&self, round: &Round) -> bool {
        let may_stand = self.peers.participation().admitted && self.is_voter(self.id());
        if !may_stand || leadership(&self.raft).is_some() || self.vote() != round.vote {
            return false;
        }
        if self.members().voter_ids().count() == 1 && round.elections == 0 {
            return true;
        }
        let silence = self.timers().in_quorum_at.max(round.began).elapsed();
        let delay = self.timing().election_delay(round.elections, round.random);
        let is_fit = || self.environment.disk_full().is_none() && self.dialable() != Dialable::No;
        silence >= delay && (is_fit() || silence >= delay + UNFIT_DELAY)
    }

    async fn wins_pre_vote(&self) -> bool {
        let (members, own_log) = (self.members(), self.raft.data_metrics().borrow().last_log);
        let others = self.addresses().into_iter().filter(|(id, _)| *id != self.id() && self.is_voter(*id));
        let mut probes = self.peers.probe_all(others);
        let deadline = Instant::now() + self.timing().election_timeout / 2;
        let mut supporters = BTreeSet::from([self.id()]);
        while !is_quorum(members.membership(), |id| supporters.contains(&id)) {
            let Ok(Some(Ok((id, answer)))) = tokio::time::timeout_at(deadline, probes.join_next()).await else {
                return false;
            };
            supporters.extend(answer.is_ok_and(|voter| would_vote(&voter, own_log)).then_some(id));
        }
        true
    }
}

fn would_vote(voter: &NodeStatus, candidate_log: Option<LogId>) -> bool {
    !voter.is_outdated() && voter.admitted && !voter.hears_leader && voter.last_log_id <= candidate_log
}
