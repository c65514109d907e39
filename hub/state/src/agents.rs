//! Tells a new replica of an agent from the agent of a snapshot that has not fallen behind yet (ADR 42).
//!
//! Both have the id and the mark of their instance. Only the replica shares the next mark with the older agents, and
//! hears from the gateways that other members reach. A clone of an agent's memory has its number too, but less uptime.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::ClusterName;
use serde::{Deserialize, Serialize};

use crate::instances::Mark;

/// The most agents of one instance that are remembered, which bounds the work for a member that invents them.
const AGENTS_MAX: usize = 64;

/// A shorter pause looks like a delayed request, or like the difference between the clocks of two hub nodes.
const PAUSE_MIN_MS: u64 = 2000;

/// When the uptime of an agent was 0, by the hub's clock. It is stored with each mark, so a new leader knows it too.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentStart {
    /// See [`Claimant::agent`].
    pub agent: u64,
    /// In Unix milliseconds.
    pub at_ms: u64,
}

impl AgentStart {
    /// Whether this agent has since missed some time, as a clone has between its snapshot and its resumption.
    pub fn has_paused(self, (agent, uptime_ms): (u64, u64), unix_ms: u64) -> bool {
        agent == self.agent && uptime_ms > 0 && unix_ms.saturating_sub(uptime_ms) > self.at_ms + PAUSE_MIN_MS
    }
}

/// The process that sends a claim.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claimant {
    /// A random number. Outside Kubernetes, where an agent never runs beside its successor, both have the same.
    pub agent: u64,
    /// The mark in its stored state.
    pub mark: Mark,
    /// How long it has run, or outside Kubernetes its machine.
    pub uptime_ms: u64,
    /// It runs on Kubernetes.
    pub has_replicas: bool,
    /// The tenure of its gateways, if the members that they dial send all flows to other processes. Otherwise 0.
    pub passed_over_tenure: u64,
    /// It holds the Lease of its cluster's agents.
    pub leads: bool,
    /// The hub has not yet let it publish.
    pub is_new: bool,
    /// While it is new, the gateways that report to it, as in [`crate::Reached::processes`].
    pub gateways: BTreeSet<u32>,
}

/// What an agent must do to show that it shares its stored state with the other agents of its instance.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof {
    /// It stores a new mark now, for the others to read.
    pub is_mark_due: bool,
    /// It publishes nothing, and its mark is not recorded.
    pub must_wait: bool,
}

/// The agents that have claimed a name recently, by member, instance and [`Claimant::agent`].
#[derive(Debug, Clone, Default)]
pub(crate) struct Agents(BTreeMap<(ClusterName, String), BTreeMap<u64, Agent>>);

#[derive(Debug, Clone, Copy)]
struct Agent {
    /// It comes after all agents that are not in doubt, whatever its age.
    is_doubted: bool,
    /// Negative if it is older than the clock.
    started_ms: i64,
    first_heard_ms: u64,
    heard_ms: u64,
    uptime_ms: u64,
    leads: bool,
    first_mark_count: u64,
    mark_count: u64,
}

impl Agents {
    /// Records a claim that is not behind the `recorded` mark. An agent that was last heard before `alive_since_ms` has
    /// stopped. The claimant `is_doubted` if the instance may serve through gateways that it does not know.
    pub(crate) fn handle_claim(
        &mut self,
        instance: (ClusterName, String),
        (claimant, recorded): (&Claimant, Mark),
        is_doubted: bool,
        alive_since_ms: u64,
        now_ms: u64,
    ) -> Proof {
        let agents = self.0.entry(instance).or_default();
        agents.retain(|id, it| *id == claimant.agent || it.heard_ms >= alive_since_ms);
        let Claimant { leads, uptime_ms, mark: Mark { count: mark_count, .. }, .. } = *claimant;
        let started_ms = (now_ms as i64).saturating_sub_unsigned(uptime_ms);
        let first = agents.remove(&claimant.agent).map(|it| (it.started_ms, it.first_heard_ms, it.first_mark_count));
        let (started_ms, first_heard_ms, first_mark_count) = first.unwrap_or((started_ms, now_ms, mark_count));
        let rank = (is_doubted, started_ms);
        let elders = || agents.values().filter(|it| (it.is_doubted, it.started_ms) < rank);
        let is_unproven = |first_mark_count| first_mark_count >= recorded.count;
        let must_wait = is_unproven(first_mark_count) && (is_doubted || elders().next().is_some());
        let is_mark_due = if must_wait {
            // Only one, or a snapshot would overtake an original whose API server hangs.
            mark_count == first_mark_count && !elders().any(|it| it.leads)
        } else {
            let is_waiting = |it: &&Agent| (it.is_doubted, it.started_ms) > rank && is_unproven(it.first_mark_count);
            agents.values().filter(is_waiting).any(|it| it.mark_count >= mark_count)
        };
        if agents.len() < AGENTS_MAX {
            let agent = Agent {
                is_doubted,
                started_ms,
                first_heard_ms,
                heard_ms: now_ms,
                uptime_ms,
                leads,
                first_mark_count,
                mark_count,
            };
            agents.insert(claimant.agent, agent);
        }
        Proof { is_mark_due: is_mark_due && leads, must_wait }
    }

    /// The uptime in the last claim of an agent.
    pub(crate) fn uptime_ms(&self, instance: &(ClusterName, String), agent: u64) -> Option<u64> {
        Some(self.0.get(instance)?.get(&agent)?.uptime_ms)
    }

    /// When an agent first made a claim.
    pub(crate) fn first_heard_ms(&self, instance: &(ClusterName, String), agent: u64) -> Option<u64> {
        Some(self.0.get(instance)?.get(&agent)?.first_heard_ms)
    }

    /// Forgets the instances that have lost their names. A silent holder stays, because its clone may yet call.
    pub(crate) fn retain(&mut self, is_holder: impl Fn(&ClusterName, &str) -> bool) {
        self.0.retain(|(cluster, id), _| is_holder(cluster, id));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONTINUES: Proof = Proof { is_mark_due: false, must_wait: false };
    const MARKS: Proof = Proof { is_mark_due: true, must_wait: false };
    const WAITS: Proof = Proof { is_mark_due: false, must_wait: true };
    const MARKS_AND_WAITS: Proof = Proof { is_mark_due: true, must_wait: true };

    /// Each step has the second, the agent, whether it leads, and its mark. An agent's number is the second of its start.
    /// Returns the recorded mark, which is 4 at first.
    fn check(steps: &[(u64, u64, bool, u64, Proof)]) -> u64 {
        check_doubting(&[], steps)
    }

    fn check_doubting(doubted: &[u64], steps: &[(u64, u64, bool, u64, Proof)]) -> u64 {
        let mut agents = Agents::default();
        let mut recorded = Mark { count: 4, at_ns: 0 };
        for &(second, agent, leads, count, expected) in steps {
            let mark = Mark { count, at_ns: 0 };
            let claimant = Claimant { agent, mark, uptime_ms: (second - agent) * 1000, leads, ..Claimant::default() };
            let instance = ("east".parse().unwrap(), "blue".to_owned());
            let proof = agents.handle_claim(
                instance,
                (&claimant, recorded),
                doubted.contains(&agent),
                (second - 5) * 1000,
                second * 1000,
            );
            assert_eq!(proof, expected, "agent {agent} in second {second}");
            recorded = if proof.must_wait { recorded } else { mark };
        }
        recorded.count
    }

    #[test]
    fn a_replica_reads_the_mark_that_its_arrival_causes() {
        check(&[
            (9, 0, true, 4, CONTINUES),
            (10, 10, false, 4, WAITS),
            (12, 0, true, 4, MARKS),
            (13, 0, true, 5, CONTINUES),
            (13, 10, false, 5, CONTINUES),
            (14, 10, true, 6, CONTINUES),
        ]);
    }

    #[test]
    fn a_new_leader_continues_once_an_older_agent_has_read_its_mark() {
        check(&[
            (9, 0, false, 4, CONTINUES),
            (10, 10, true, 4, MARKS_AND_WAITS),
            (11, 10, true, 5, WAITS),
            (12, 0, false, 5, CONTINUES),
            (13, 10, true, 5, CONTINUES),
        ]);
    }

    #[test]
    fn the_agent_of_a_snapshot_waits_even_if_it_leads_and_calls_first() {
        check(&[(10, 10, true, 4, CONTINUES), (11, 0, true, 4, MARKS), (12, 10, true, 4, WAITS)]);
    }

    #[test]
    fn a_snapshot_does_not_overtake_an_original_whose_api_server_hangs() {
        let mut steps = vec![(9, 0, false, 4, CONTINUES), (10, 10, true, 4, MARKS_AND_WAITS)];
        for second in 11..200 {
            steps.extend([(second, 10, true, 5, WAITS), (second, 0, false, 4, CONTINUES)]);
        }
        assert_eq!(check(&steps), 4);
        steps.push((200, 0, true, 4, MARKS));
        check(&steps);
    }

    #[test]
    fn a_doubted_agent_waits_until_it_has_shared_a_mark_with_one_that_is_not() {
        let snapshot = [(9, 0, true, 4, MARKS_AND_WAITS), (10, 0, true, 5, WAITS), (11, 1, false, 5, WAITS)];
        assert_eq!(check_doubting(&[0, 1], &snapshot), 4);
        let gateways_chose_the_younger =
            [(9, 0, true, 4, MARKS_AND_WAITS), (10, 1, false, 5, CONTINUES), (11, 0, true, 5, CONTINUES)];
        check_doubting(&[0], &gateways_chose_the_younger);
    }

    #[test]
    fn nobody_waits_for_an_agent_that_has_stopped() {
        check(&[(9, 0, true, 4, CONTINUES), (10, 10, true, 4, WAITS), (15, 10, true, 4, CONTINUES)]);
    }
}
