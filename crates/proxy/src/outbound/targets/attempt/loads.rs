//! Gathers what the load balancer needs to know about targets, and about the pods of other clusters.

use std::time::Instant;

use mesh::request::{Health, Load, Obstacle, ShunnedPods, Target, TieBreak, best_pod, passes_over, pick_pod};
use mesh::transport::PodChoice;

use super::Attempts;
use super::selected::SelectedTarget;
use crate::outbound::remote::dialer::RemoteServers;
use crate::outbound::remote::group::{Pod, RemoteGroup};
use crate::outbound::target_key::TargetKey;
use crate::outbound::targets::judge::Judge;
use crate::outbound::targets::spillover::Verdicts as _;
use crate::transport::pool::DialOrder;

impl Attempts<'_> {
    /// A group is as usable as its best pod.
    pub(super) fn load_of(&self, target: &Target, now: Instant) -> Load {
        let Some(key) = TargetKey::of(self.decision, target) else { return Load::default() };
        let (health, pod) =
            self.state_of_group(target, &key, now).unwrap_or_else(|| (self.engine.health.get(&key), Load::default()));
        let own = self.judge().target(&key, &health, now);

        let condition = match TargetKey::of_cluster(self.decision, target) {
            None => own.with_best_pod(pod.condition),
            // A session falls back to the group when its pods fail, in case the export is out of date.
            Some(cluster) => {
                let of_cluster = self.judge().target(&cluster, &self.engine.health.get(&cluster), now);
                let own = if pod.condition.is_ejected() { own.with_best_pod(pod.condition) } else { own };
                own.with_obstacle(of_cluster.obstacle())
            }
        };

        let returning = self.returning.iter().find(|(cluster, _)| cluster.as_ref() == target.cluster());
        let is_spared = returning.is_some_and(|(_, is_spared)| *is_spared);
        let is_passed_over = self.is_request && own.serves_nothing() && self.passes_over(target, now);
        let obstacle = is_passed_over.then_some(Obstacle::ServesNothing).or(is_spared.then_some(Obstacle::WarmingUp));

        Load {
            tried: self.has_tried(target) || self.is_outside_pinned_tier(target),
            capped: (self.capped || self.must_stay_local) && target.cluster().is_some(),
            // The warm-up of a cluster replaces that of its targets.
            age: self.destination.age(self.decision, &key).filter(|_| returning.is_none()),
            ..health.load_with(condition.with_obstacle(obstacle), now)
        }
    }

    fn judge(&self) -> Judge<'_> {
        Judge { engine: self.engine, decision: self.decision, destination: &self.destination }
    }

    fn passes_over(&self, target: &Target, now: Instant) -> bool {
        passes_over(self.current(), target, &|target| self.judge().of(target, now))
    }

    /// Returns a copy of the health of a target, which is a local pod or a whole remote group.
    pub(super) fn health_of(&self, target: &Target) -> Health {
        TargetKey::of(self.decision, target).map(|key| self.engine.health.get(&key)).unwrap_or_default()
    }

    fn load_of_pod(&self, pod: &Pod, now: Instant) -> Load {
        let health = *pod.health.lock();
        let condition = self.judge().pod_of_group(&pod.key, &health, now);
        Load { tried: self.tried.contains(&pod.key), ..health.load_with(condition, now) }
    }

    /// The health of a group, and its best pod. `None` for other targets.
    pub(super) fn state_of_group(&self, target: &Target, key: &TargetKey, now: Instant) -> Option<(Health, Load)> {
        let (Target::Remote { pod: None, expected, .. }, TargetKey::Remote(key)) = (target, key) else { return None };
        let group = self.destination.group(key, &self.engine.health);
        let mut known = group.lock();
        let pods = known.by_name.values().map(|pod| self.load_of_pod(pod, now));
        let best = best_pod(pods, known.count(target.pods(), now));
        // No request would find the pods that replace the ejected ones.
        if best.condition.is_ejected()
            && let Some(avoided_pods) = known.begin_search(now)
        {
            let pods = PodChoice { count: target.pods(), shunned: &ShunnedPods::default(), pick: None };
            let servers = RemoteServers { key, group: &group, expected, pods, timeout: self.decision.connect_timeout };
            let order = DialOrder { avoided_pods, is_pooled: false };
            telemetry::spawn(self.engine.remote_dialer.open(&servers, order, Default::default()));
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
