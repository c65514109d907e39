//! Decides which leases have expired.
//!
//! Renewals stay in the leader's memory ([`LeaseClock`]); only the two transitions are commands. A new leader knows
//! nothing about renewals, so it grants every cluster a full time-to-live from the moment it began to lead.

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::{ClusterName, Scope};
use serde::{Deserialize, Serialize};

use crate::instances::{Claim, HolderSign, Instances};
use crate::key::{Key, Kind};
use crate::key_range;
use crate::resource::{Resources, Value};
use crate::retired::Retired;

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
    /// The [`Instances::holder_epoch`] that the gateways present.
    pub holder_epoch: u64,
    /// Unused.
    pub retired: Retired<BTreeSet<u32>>,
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
        } else if let Some(witness) = self.witness(cluster, instances.holder_epoch, now_ms) {
            HolderSign::ReachedBy(witness.clone())
        } else if now_ms < awaited_since_ms + self.ttl_ms {
            HolderSign::Awaited
        } else {
            HolderSign::Unheard
        }
    }

    /// Returns a member that still reaches the gateways of the holder of `cluster`, whose holder epoch is
    /// `holder_epoch`.
    fn witness(&self, cluster: &ClusterName, holder_epoch: u64, now_ms: u64) -> Option<&ClusterName> {
        self.reaches.iter().find_map(|((witness, _), (reach, at_ms))| {
            // The holder epoch is newer than the hub knows if the hub was restored from a backup.
            let is_reached = reach.members.get(cluster).is_some_and(|it| it.holder_epoch >= holder_epoch);
            (is_reached && now_ms <= at_ms + self.ttl_ms).then_some(witness)
        })
    }

    /// The fenced instances that are listed as running, but have not called for a time-to-live.
    pub fn stopped(&mut self, resources: &Resources, now_ms: u64) -> Vec<(ClusterName, String)> {
        self.renewed.retain(|cluster, _| resources.contains_key(&Key::Cluster(cluster.clone())));
        self.claims.retain(|_, claimed| now_ms <= claimed.last_ms + self.ttl_ms);
        self.reaches.retain(|_, (_, at_ms)| now_ms <= *at_ms + self.ttl_ms);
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
    fn a_renewal_prolongs_and_an_expired_lease_does_not_expire_again() {
        let mut clock = LeaseClock::new(100, 1000);
        clock.handle_renewal(&ClusterName::new("east").unwrap(), 1090);
        assert!(clock.expired(&resources(true), 1190).is_empty());
        assert_eq!(clock.expired(&resources(true), 1191), [(ClusterName::new("east").unwrap(), 3)]);
        assert!(clock.expired(&resources(false), 5000).is_empty());
    }
}
