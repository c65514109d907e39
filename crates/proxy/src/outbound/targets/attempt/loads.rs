//! Gathers what the load balancer needs to know about targets, and about the pods of other clusters.

use std::time::Instant;

use mesh::request::{ClusterPaths, Health, Load, ShunnedPods, Target, TieBreak, best_pod, passes_over, pick_pod};

use super::Attempts;
use super::selected::SelectedTarget;
use crate::outbound::Engine;
use crate::outbound::remote::dialer::RemoteServers;
use crate::outbound::remote::group::{Pod, RemoteGroup};
use crate::outbound::target_key::TargetKey;
use crate::transport::pool::PodChoice;

impl Engine {
    /// Whether other targets are preferred because this one could not be reached. That lasts for its backoff, and then while
    /// its cluster is [cut off](Health::is_cut_off).
    pub(crate) fn is_avoided(&self, key: &TargetKey, health: &Health, now: Instant) -> bool {
        let paths = || {
            let cluster = key.cluster()?;
            let is_relayed = !self.view().clusters.get(cluster)?.peering.reach.relays().is_empty();
            Some(ClusterPaths { is_relayed, has_path: self.remote_dialer.gateways.has_path(cluster) })
        };

        health.is_backing_off(now) || health.is_cut_off(now, paths)
    }
}

impl Attempts<'_> {
    /// A group is as usable as its best pod.
    pub(super) fn load_of(&self, target: &Target, now: Instant) -> Load {
        let Some(key) = TargetKey::of(self.decision, target) else { return Load::default() };
        let (health, pod) =
            self.state_of_group(target, &key, now).unwrap_or_else(|| (self.engine.health.get(&key), Load::default()));
        let own = self.load_of_endpoint(&key, &health, now);
        let cluster = TargetKey::of_cluster(self.decision, target);
        // A session falls back to the group when its pods fail, in case the export is out of date.
        let follows_pods = cluster.is_none();
        let returning = self.returning.iter().find(|(cluster, _)| cluster.as_ref() == target.cluster());
        Load {
            backing_off: own.backing_off
                || returning.is_some_and(|(_, is_spared)| *is_spared)
                || (pod.backing_off && follows_pods)
                || (self.is_request && health.serves_nothing(now) && self.passes_over(target, now))
                || self.engine.is_avoided(&key, &health, now)
                || cluster.is_some_and(|it| self.engine.is_avoided(&it, &self.engine.health.get(&it), now)),
            outlier_ejected: own.outlier_ejected || pod.outlier_ejected,
            tried: self.has_tried(target) || self.is_outside_pinned_tier(target),
            capped: (self.capped || self.must_stay_local) && target.cluster().is_some(),
            // The warm-up of a cluster replaces that of its targets.
            age: self.destination.age(self.decision, &key).filter(|_| returning.is_none()),
            ..own
        }
    }

    fn passes_over(&self, target: &Target, now: Instant) -> bool {
        passes_over(self.current(), target, &|target| self.health_of(target), now)
    }

    /// Returns a copy of the health of a target, which is a local pod or a whole remote group.
    pub(super) fn health_of(&self, target: &Target) -> Health {
        TargetKey::of(self.decision, target).map(|key| self.engine.health.get(&key)).unwrap_or_default()
    }

    fn load_of_endpoint(&self, key: &TargetKey, health: &Health, now: Instant) -> Load {
        let load = health.load(now);
        Load {
            backing_off: load.backing_off || (self.decision.protocol.is_udp() && health.is_refusing(now)),
            outlier_ejected: self.destination.is_ejected(self.decision, key),
            tried: self.tried.contains(key),
            ..load
        }
    }

    fn load_of_pod(&self, pod: &Pod, now: Instant) -> Load {
        let health = *pod.health.lock();
        let load = self.load_of_endpoint(&pod.key, &health, now);
        Load { backing_off: load.backing_off || health.is_refusing(now), ..load }
    }

    /// The health of a group, and its best pod. `None` for other targets.
    pub(super) fn state_of_group(&self, target: &Target, key: &TargetKey, now: Instant) -> Option<(Health, Load)> {
        let (Target::Remote { pod: None, expected, .. }, TargetKey::Remote(key)) = (target, key) else { return None };
        let group = self.destination.group(key, &self.engine.health);
        let mut known = group.lock();
        let pods = known.by_name.values().map(|pod| self.load_of_pod(pod, now));
        let best = best_pod(pods, known.count(target.pods(), now));
        // No request would find the pods that replace the ejected ones.
        if best.outlier_ejected
            && let Some(avoided) = known.begin_search(now)
        {
            let pods = PodChoice { count: target.pods(), shunned: &ShunnedPods::default(), pick: None };
            let servers = RemoteServers { key, group: &group, expected, pods, timeout: self.decision.connect_timeout };
            telemetry::spawn(self.engine.remote_dialer.open(&servers, avoided, Default::default()));
        }
        Some((*group.health.lock(), best))
    }

    pub(crate) fn shunned_pods(&self, chosen: &SelectedTarget) -> ShunnedPods {
        let Some(group) = chosen.group.as_ref().filter(|_| !chosen.target.is_remote_pod()) else {
            return ShunnedPods::default();
        };
        let now = Instant::now();
        let known = group.lock();
        let pods = known.by_name.iter().map(|(name, pod)| (name.as_str(), self.load_of_pod(pod, now)));
        let min_health = self.decision.policy.outlier.as_ref().map_or(0, |it| it.min_health_percent as usize);
        ShunnedPods::of(pods, known.count(chosen.target.pods(), now), min_health)
    }

    /// Applies the load balancer to the pods that have a connection. An attempt takes one turn, however often it asks.
    pub(crate) fn pod_picker(&self, group: &RemoteGroup) -> impl Fn(&[&str]) -> Option<usize> + Sync {
        let entropy: u64 = rand::random();
        let mut known = group.lock();
        known.turn += 1;
        let round_robin_counter = known.turn;
        move |names| {
            let now = Instant::now();
            let known = group.lock();
            let load =
                |index: usize| known.by_name.get(names[index]).map(|it| self.load_of_pod(it, now)).unwrap_or_default();
            let tie_break = TieBreak { round_robin_counter, ..entropy.into() };
            pick_pod(&self.decision.policy.balancer, names.len(), &load, &tie_break)
        }
    }
}
