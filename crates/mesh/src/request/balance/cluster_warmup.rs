//! `warmup` for a cluster that returns. The weights of new pods mean nothing while all pods of a tier are new.

use std::collections::BTreeMap;
use std::time::Instant;

use super::pick::warmup_share;
use crate::model::{ClusterName, View};
use crate::request::route::{RouteDecision, RouteOutcome, Target};
use crate::request::spillover::local_share::fraction;

/// The clusters that serve one destination. The local one is `None`.
#[derive(Debug, Default)]
pub struct ClusterWarmup {
    /// When each has returned, unless it has served from the start.
    serving: BTreeMap<Option<ClusterName>, Option<Instant>>,
    observed_at: Option<Instant>,
}

impl ClusterWarmup {
    /// When the clusters were last observed.
    pub fn observed_at(&self) -> Option<Instant> {
        self.observed_at
    }

    /// Notes which clusters have a healthy target and are not drained.
    pub fn observe(
        &mut self,
        view: &View,
        decision: &RouteDecision,
        is_healthy: &dyn Fn(&Target) -> bool,
        now: Instant,
    ) {
        let Some(warmup) = &decision.policy.warmup else {
            return;
        };
        let RouteOutcome::Forward { tiers } = &decision.outcome else { return };
        // After a longer pause, a cluster may have been back for long.
        let returned_at = self.observed_at.replace(now).filter(|at| now - *at < warmup.duration).map(|_| now);
        let before = std::mem::take(&mut self.serving);
        for target in tiers.iter().flat_map(|tier| &tier.targets) {
            let cluster = target.cluster().cloned();
            if !self.serving.contains_key(&cluster) && view.share_percent(target.cluster()) > 0 && is_healthy(target) {
                let since = before.get(&cluster).copied().unwrap_or(returned_at);
                self.serving.insert(cluster, since.filter(|at| now - *at < warmup.duration));
            }
        }
    }

    /// The returning clusters, and whether this request tries the others first.
    pub fn returning(&self, decision: &RouteDecision, entropy: u64, now: Instant) -> Vec<(Option<ClusterName>, bool)> {
        let settings = decision.policy.warmup.as_ref().zip(decision.cross_cluster.as_ref());
        let has_warm_cluster = self.serving.values().any(Option::is_none);
        let Some((warmup, routing)) = settings.filter(|_| has_warm_cluster && decision.resumed.is_none()) else {
            return Vec::new();
        };
        let judge = |(cluster, since): (&Option<ClusterName>, &Option<Instant>)| {
            let cap = if cluster.is_none() { f64::from(routing.rules.max_share_percent) / 100.0 } else { 1.0 };
            let spared = cap.min(1.0 - warmup_share(now - (*since)?, warmup));
            Some((cluster.clone(), fraction(entropy) < spared))
        };
        self.serving.iter().filter_map(judge).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use super::*;
    use crate::fixture::{Mesh, service};
    use crate::model::{ClusterTraffic, Host, Warmup};
    use crate::request::{RouteRequest, route};

    /// How many of 100 requests spare a cluster at each step. Steps are 25 s apart, and the warm-up takes 100 s.
    fn spared(steps: &[&Mesh]) -> Vec<usize> {
        let mut clusters = ClusterWarmup::default();
        let mut now = Instant::now();
        let step = |mesh: &&Mesh| {
            let view = Mesh::clone(mesh).view();
            let mut decision = route(&view, &RouteRequest::to(&Host::Clusterset(service("api")), 9080));
            Arc::make_mut(&mut decision.policy).warmup =
                Some(Warmup { duration: Duration::from_secs(100), minimum_percent: 10.0, aggression: 1.0 });
            now += Duration::from_secs(25);
            clusters.observe(&view, &decision, &|_| true, now);
            let draws = (0..100).map(|number| u64::MAX / 200 * (2 * number + 1));
            draws.filter(|drawn| clusters.returning(&decision, *drawn, now).iter().any(|it| it.1)).count()
        };
        steps.iter().map(step).collect()
    }

    #[test]
    fn a_cluster_that_returns_takes_its_requests_back_gradually() {
        let remote = Mesh::east().import("api", "west", 3);
        let both = remote.clone().local("api", 1);
        for gone in
            [&remote, &both.clone().evacuated(0), &both.clone().not_ready("api"), &both.clone().draining("west", 0)]
        {
            assert_eq!(spared(&[&both, gone, &both, &both, &both, &both, &both]), [0, 0, 90, 75, 50, 25, 0]);
        }
        let capped =
            both.clone().clusters("api", ClusterTraffic { max_share_percent: 30, ..ClusterTraffic::default() });
        assert_eq!(spared(&[&remote, &capped]), [0, 30]);
        assert_eq!(spared(&[&both, &remote.clone().local("api", 9)]), [0, 0], "more pods are no return");
        assert_eq!(spared(&[&remote, &both.draining("west", 0)]), [0, 0], "no other cluster is left");
    }
}
