//! Decides which leases have expired.
//!
//! Renewals stay in the leader's memory ([`LeaseClock`]); only the two transitions are commands. A new leader knows
//! nothing about renewals, so it grants every cluster a full time-to-live from the moment it began to lead.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::{ClusterName, Scope};
use serde::{Deserialize, Serialize};

use crate::agents::{Agents, Claimant, Proof};
use crate::instances::{Claim, HolderSign, Instances, Mark};
use crate::key::{Key, Kind};
use crate::key_range;
use crate::resource::{Resources, Value};

/// The leader's memory of renewals. Times are milliseconds of one monotonic clock of the caller's choice.
#[derive(Debug, Clone)]
pub struct LeaseClock {
    ttl_ms: u64,
    leading_since_ms: u64,
    renewed: BTreeMap<ClusterName, u64>,
    /// By cluster and instance.
    claims: BTreeMap<(ClusterName, String), Claimed>,
    /// The last report of each agent and its time, by cluster and [`Reach::agent`].
    reaches: BTreeMap<(ClusterName, u64), (Reach, u64)>,
    agents: Agents,
}

/// The instances of other members that answer the gateways of one agent.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reach {
    /// Tells the agents of a cluster apart, because each hears from different gateways.
    pub agent: u64,
    /// What answers for each member.
    pub members: BTreeMap<ClusterName, Reached>,
}

/// The gateways of one instance that answer another member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reached {
    /// [`Instances::held_since_ms`], as they present it.
    pub tenure: u64,
    /// A random number for each. A snapshot of the cluster starts gateways with other numbers.
    pub processes: BTreeSet<u32>,
}

#[derive(Debug, Clone, Copy)]
struct Claimed {
    first_ms: u64,
    last_ms: u64,
}

impl LeaseClock {
    /// Starts without any renewal, at the moment when this node became leader.
    pub fn new(ttl_ms: u64, now_ms: u64) -> Self {
        Self {
            ttl_ms,
            leading_since_ms: now_ms,
            renewed: BTreeMap::new(),
            claims: BTreeMap::new(),
            reaches: BTreeMap::new(),
            agents: Agents::default(),
        }
    }

    /// Records a renewal.
    pub fn handle_renewal(&mut self, cluster: &ClusterName, now_ms: u64) {
        self.renewed.insert(cluster.clone(), now_ms);
    }

    /// Records what a member reaches. A restricted member is ignored, because it could keep another from rejoining.
    pub fn handle_reach(&mut self, witness: &ClusterName, mut reach: Reach, resources: &Resources, now_ms: u64) {
        let member = |name: &ClusterName| resources.get(&Key::Cluster(name.clone()));
        let is_trusted = member(witness).is_some_and(|it| !it.value.scope().is_some_and(Scope::restricts));
        reach.members.retain(|name, _| is_trusted && name != witness && member(name).is_some());
        let key = (witness.clone(), reach.agent);
        if reach.members.is_empty() {
            self.reaches.remove(&key);
        } else {
            self.reaches.insert(key, (reach, now_ms));
        }
    }

    /// Records that an instance runs.
    pub fn handle_claim(
        &mut self,
        cluster: &ClusterName,
        claim: &Claim,
        instances: &Instances,
        now_ms: u64,
    ) -> HolderSign {
        let own = self.claims.entry((cluster.clone(), claim.instance.id.clone()));
        let own = own.or_insert(Claimed { first_ms: now_ms, last_ms: now_ms });
        own.last_ms = now_ms;
        let first_ms = own.first_ms;
        if instances.is_held_by(&claim.instance.id) {
            return HolderSign::Heard;
        }
        // A new leader has yet to hear from the witnesses.
        let awaited_since_ms = if claim.is_late { first_ms } else { self.leading_since_ms };
        let holder = instances.holder.as_ref().and_then(|it| self.claims.get(&(cluster.clone(), it.id.clone())));
        // The last call before a crash may arrive after the first one of the restart.
        if holder.is_some_and(|it| it.last_ms > first_ms + self.ttl_ms / 3) {
            HolderSign::Heard
        } else if let Some((witness, _)) = self.witnesses(cluster, instances.held_since_ms, now_ms).next() {
            HolderSign::ReachedBy(witness.clone())
        } else if now_ms < awaited_since_ms + self.ttl_ms {
            HolderSign::Awaited
        } else {
            HolderSign::Unheard
        }
    }

    /// Records that an agent of the holder runs, given the holder's `recorded` mark and its `tenure`.
    pub fn handle_claimant(
        &mut self,
        instance: (ClusterName, String),
        claimant: &Claimant,
        (recorded, tenure): (Mark, u64),
        now_ms: u64,
    ) -> Proof {
        // Without a witness, only restricted members may have said so.
        if claimant.passed_over_tenure == tenure && self.witnesses(&instance.0, tenure, now_ms).next().is_some() {
            return Proof { is_mark_due: false, must_wait: true };
        }
        let is_doubted = self.doubts(&instance.0, claimant, tenure, now_ms);
        let alive_since_ms = now_ms.saturating_sub(self.patience_ms());
        let proof = self.agents.handle_claim(instance, (claimant, recorded), is_doubted, alive_since_ms, now_ms);
        if !claimant.has_replicas || now_ms >= self.leading_since_ms + self.patience_ms() {
            return proof;
        }
        // A new leader has yet to hear from the older agents, so it believes no new mark, and asks for none.
        let must_wait = is_doubted || claimant.mark != recorded || (proof.must_wait && !proof.is_mark_due);
        Proof { is_mark_due: false, must_wait }
    }

    /// Whether an agent with this number has already claimed more uptime, so that this one is a clone of its memory.
    pub fn is_behind(&self, instance: &(ClusterName, String), agent: u64, uptime_ms: u64) -> bool {
        self.agents.uptime_ms(instance, agent).is_some_and(|latest_ms| uptime_ms < latest_ms)
    }

    /// Whether this leader has known an agent for so long that, if it were a clone, its original would have called or its
    /// gateways would have been passed over.
    pub fn is_familiar(&self, instance: &(ClusterName, String), agent: u64, now_ms: u64) -> bool {
        self.agents.first_heard_ms(instance, agent).is_some_and(|it| now_ms >= it + self.ttl_ms + self.patience_ms())
    }

    /// Every agent that runs calls within this time.
    fn patience_ms(&self) -> u64 {
        self.ttl_ms / 2
    }

    /// Whether a new agent may belong to a snapshot whose original still serves, although its agents are silent.
    fn doubts(&self, cluster: &ClusterName, claimant: &Claimant, tenure: u64, now_ms: u64) -> bool {
        // An instance without a mark has only just joined.
        if !claimant.is_new || claimant.mark.count == 0 {
            return false;
        }
        let mut reached = self.witnesses(cluster, tenure, now_ms).flat_map(|(_, it)| &it.processes).peekable();
        if reached.peek().is_none() {
            return now_ms < self.leading_since_ms + self.ttl_ms;
        }
        !reached.any(|process| claimant.gateways.contains(process))
    }

    /// The members that reach the gateways of the holder, which has this tenure.
    fn witnesses(
        &self,
        cluster: &ClusterName,
        tenure: u64,
        now_ms: u64,
    ) -> impl Iterator<Item = (&ClusterName, &Reached)> {
        self.reaches.iter().filter_map(move |((witness, _), (reach, at_ms))| {
            // The tenure is newer than the hub knows if the hub was restored from a backup.
            let reached = reach.members.get(cluster).filter(|it| it.tenure >= tenure)?;
            (now_ms <= at_ms + self.ttl_ms).then_some((witness, reached))
        })
    }

    /// The fenced instances that are listed as running, but have not called for a time-to-live.
    pub fn stopped(&mut self, resources: &Resources, now_ms: u64) -> Vec<(ClusterName, String)> {
        self.claims.retain(|_, claimed| now_ms <= claimed.last_ms + self.ttl_ms);
        self.reaches.retain(|_, (_, at_ms)| now_ms <= *at_ms + self.ttl_ms);
        self.agents.retain(|cluster, id| {
            let member = resources.get(&Key::Cluster(cluster.clone()));
            member.and_then(|it| it.value.details()).is_some_and(|it| it.instances.is_held_by(id))
        });
        if now_ms <= self.leading_since_ms + self.ttl_ms {
            return Vec::new();
        }
        let members = key_range::of_kind(resources, Kind::Cluster);
        let members = members.filter_map(|(key, resource)| key.cluster().zip(resource.value.details()));
        let running = members.flat_map(|(cluster, details)| {
            details
                .instances
                .fenced
                .iter()
                .filter(|it| it.is_running)
                .map(|it| (cluster.clone(), it.instance.id.clone()))
        });
        running.filter(|key| !self.claims.contains_key(key)).collect()
    }

    /// Clusters whose live lease ran out, with the epoch of that lease.
    pub fn expired(&self, resources: &Resources, now_ms: u64) -> Vec<(ClusterName, u64)> {
        let is_over = |cluster: &ClusterName| {
            let renewed = self.renewed.get(cluster).copied().unwrap_or(0).max(self.leading_since_ms);
            now_ms.saturating_sub(renewed) > self.ttl_ms
        };
        key_range::of_kind(resources, Kind::Lease)
            .filter_map(|(key, resource)| match (key, &resource.value) {
                (Key::Lease(cluster), Value::Lease(lease)) if lease.live && is_over(cluster) => {
                    Some((cluster.clone(), lease.epoch))
                }
                _ => None,
            })
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lease::LeaseRecord;
    use crate::resource::Resource;

    fn resources(live: bool) -> Resources {
        let lease = LeaseRecord { live, changed_at_ms: 0, epoch: 3 };
        let east = ClusterName::new("east").unwrap();
        BTreeMap::from([(Key::Lease(east), Resource { revision: 1, value: Value::Lease(lease) })])
    }

    #[test]
    fn a_new_leader_waits_a_full_time_to_live() {
        let clock = LeaseClock::new(100, 1000);
        assert!(clock.expired(&resources(true), 1100).is_empty());
        assert_eq!(clock.expired(&resources(true), 1101).len(), 1);
    }

    #[test]
    fn a_new_leader_believes_a_new_mark_only_once_the_older_agents_could_call() {
        let mut clock = LeaseClock::new(100, 1000);
        let recorded = Mark { count: 4, at_ns: 0 };
        for (name, has_replicas, count, now_ms, must_wait) in [
            ("the recorded mark", true, 4, 1000, false),
            ("a new mark", true, 5, 1000, true),
            ("an agent outside Kubernetes", false, 5, 1000, false),
            ("a new mark, later", true, 5, 1050, false),
        ] {
            let mark = Mark { count, at_ns: 0 };
            let claimant = Claimant { agent: 1, mark, has_replicas, leads: true, ..Claimant::default() };
            let instance = (ClusterName::new("east").unwrap(), "blue".to_owned());
            assert_eq!(
                clock.handle_claimant(instance, &claimant, (recorded, 1), now_ms).must_wait,
                must_wait,
                "{name}"
            );
        }
    }

    #[test]
    fn a_renewal_prolongs_and_an_expired_lease_does_not_expire_again() {
        let mut clock = LeaseClock::new(100, 1000);
        clock.handle_renewal(&ClusterName::new("east").unwrap(), 1090);
        assert!(clock.expired(&resources(true), 1190).is_empty());
        assert_eq!(clock.expired(&resources(true), 1191), [(ClusterName::new("east").unwrap(), 3)]);
        assert!(clock.expired(&resources(false), 5000).is_empty());
    }
}
