//! Tells a new replica of an agent from the agent of a snapshot that has not fallen behind yet (ADR 42).
//!
//! Both have the id and the mark of their instance. Only the replica reads the mark that the leading agent stores next.

use std::collections::BTreeMap;

use mesh::model::ClusterName;
use serde::{Deserialize, Serialize};

use crate::instances::Mark;

/// The most agents of one instance that are remembered, which bounds the work for a member that invents them.
const AGENTS_MAX: usize = 64;

/// The process that sends a claim.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claimant {
    /// A random number.
    pub agent: u64,
    /// The mark in its stored state.
    pub mark: Mark,
    /// How long it has run.
    pub uptime_ms: u64,
    /// It holds the Lease of its cluster's agents.
    pub leads: bool,
}

/// What an agent must do to show that it shares its stored state with the other agents of its instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proof {
    /// Nothing.
    #[default]
    None,
    /// Store a new mark now, for a younger agent to read.
    Mark,
    /// Publish nothing until it has read a new mark.
    Wait,
}

/// The agents that have claimed a name recently, by member, instance and [`Claimant::agent`].
#[derive(Debug, Clone, Default)]
pub(crate) struct Agents(BTreeMap<(ClusterName, String), BTreeMap<u64, Agent>>);

#[derive(Debug, Clone, Copy)]
struct Agent {
    /// Negative if it is older than the clock.
    started_ms: i64,
    heard_ms: u64,
    leads: bool,
    first_mark_count: u64,
    mark_count: u64,
}

impl Agent {
    fn must_wait_for(&self, leader: &Self) -> bool {
        leader.started_ms < self.started_ms && self.mark_count == self.first_mark_count
    }
}

impl Agents {
    /// Records a claim. An agent that was last heard before `alive_since_ms` has stopped.
    pub(crate) fn handle_claim(
        &mut self,
        instance: (ClusterName, String),
        claimant: Claimant,
        alive_since_ms: u64,
        now_ms: u64,
    ) -> Proof {
        let agents = self.0.entry(instance).or_default();
        agents.retain(|id, it| *id == claimant.agent || it.heard_ms >= alive_since_ms);
        let mark_count = claimant.mark.count;
        let started_ms = (now_ms as i64).saturating_sub_unsigned(claimant.uptime_ms);
        let first = agents.remove(&claimant.agent).map(|it| (it.started_ms, it.first_mark_count));
        let (started_ms, first_mark_count) = first.unwrap_or((started_ms, mark_count));
        let own = Agent { started_ms, heard_ms: now_ms, leads: claimant.leads, first_mark_count, mark_count };
        let is_awaited = |other: &Agent| other.must_wait_for(&own) && other.mark_count >= mark_count;
        let proof = if agents.values().any(|other| other.leads && own.must_wait_for(other)) {
            Proof::Wait
        } else if own.leads && agents.values().any(is_awaited) {
            Proof::Mark
        } else {
            Proof::None
        };
        if agents.len() < AGENTS_MAX {
            agents.insert(claimant.agent, own);
        }
        proof
    }

    /// Forgets the instances of which no agent has called since a time.
    pub(crate) fn forget_before(&mut self, since_ms: u64) {
        self.0.retain(|_, agents| agents.values().any(|it| it.heard_ms >= since_ms));
    }
}

#[cfg(test)]
mod tests {
    use super::Proof::{Mark as Marks, None as Continues, Wait as Waits};
    use super::*;

    /// Each step has the second, the agent, whether it leads, and its mark. An agent's number is the second of its start.
    fn check(steps: &[(u64, u64, bool, u64, Proof)]) {
        let mut agents = Agents::default();
        for &(second, agent, leads, count, expected) in steps {
            let claimant =
                Claimant { agent, mark: Mark { count, at_ns: 0 }, uptime_ms: (second - agent) * 1000, leads };
            let instance = ("east".parse().unwrap(), "blue".to_owned());
            let proof = agents.handle_claim(instance, claimant, second.saturating_sub(5) * 1000, second * 1000);
            assert_eq!(proof, expected, "agent {agent} in second {second}");
        }
    }

    #[test]
    fn a_replica_reads_the_mark_that_its_arrival_causes() {
        check(&[
            (9, 0, true, 4, Continues),
            (10, 10, false, 4, Waits),
            (12, 0, true, 4, Marks),
            (13, 0, true, 5, Continues),
            (13, 10, false, 5, Continues),
            (14, 10, true, 5, Continues),
        ]);
    }

    #[test]
    fn the_agent_of_a_snapshot_waits_even_if_it_leads_and_calls_first() {
        check(&[(10, 10, true, 4, Continues), (11, 0, true, 4, Marks), (12, 10, true, 4, Waits)]);
    }

    #[test]
    fn nobody_waits_for_an_agent_that_has_stopped_or_no_longer_leads() {
        check(&[(9, 0, true, 4, Continues), (10, 10, true, 4, Waits), (15, 10, true, 4, Continues)]);
        check(&[
            (9, 0, true, 4, Continues),
            (10, 10, true, 4, Waits),
            (11, 0, false, 4, Continues),
            (11, 10, true, 4, Continues),
        ]);
    }
}
