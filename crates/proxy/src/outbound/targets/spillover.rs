//! The spillover state of a destination: the share of the local cluster, and what is in flight to others.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use admin_api::proxy::Spill;
use mesh::model::{ClusterName, View};
use mesh::request::{
    ClusterWarmup, Condition, CrossClusterRouting, Decline, DetourAccount, DistanceAccount, LocalHealth, LocalShare,
    RouteDecision, RouteOutcome, SpillBudget, SpilloverDecision, Target,
};
use parking_lot::{Mutex, MutexGuard};
use tokio::time::Instant;

use crate::http::decline::DeclineTokens;

/// How long the health of the local endpoints is cached.
const HEALTH_TTL: Duration = Duration::from_millis(50);
/// How often a request probes a local endpoint that has failed.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);
/// After this time without a spilled request, `explain` no longer reports any.
const SPILL_GAP: Duration = Duration::from_secs(30);

/// What spillover needs to know about the targets of one decision.
pub(crate) trait Verdicts: Copy {
    fn decision(&self) -> &RouteDecision;

    fn view(self) -> Arc<View>;

    /// The condition of a target when clusters are compared. Its pods, refusals and overdue answers do not count then.
    fn of(self, target: &Target, now: std::time::Instant) -> Condition;
}

/// The spillover state of one destination.
#[derive(Debug, Default)]
pub(crate) struct Spillover {
    local: Mutex<LocalClusterHealth>,
    in_flight: Arc<AtomicU32>,
    pub(crate) decline_tokens: DeclineTokens,
    budget: Mutex<SpillBudget>,
    account: Mutex<DetourAccount>,
    distances: Mutex<DistanceAccount>,
    warmup: Mutex<ClusterWarmup>,
    /// When and why a request last spilled over under load, and how many have since the last [`SPILL_GAP`].
    last_spill: Mutex<Option<(Instant, Decline, u64)>>,
}

/// How one request departs from the order of its decision's tiers.
#[derive(Default)]
pub(crate) struct ClusterOrder {
    /// How many tiers, from the first, it tries after the others.
    pub(crate) deprioritized_tiers: usize,
    /// See [`ClusterWarmup::returning`].
    pub(crate) returning: Vec<(Option<ClusterName>, bool)>,
}

#[derive(Debug, Default)]
struct LocalClusterHealth {
    share: LocalShare,
    /// When a request last probed a local endpoint.
    last_probe: Option<Instant>,
    /// The last check of the endpoints: its time, revision and results.
    cached: Option<(Instant, u64, LocalHealth, f64)>,
}

/// One request or connection in flight to another cluster, or the permit for one.
#[derive(Debug)]
pub(crate) struct InFlightGuard(Arc<AtomicU32>);

impl Drop for InFlightGuard {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Spillover {
    /// A permit for one more to another cluster; `None` when the limit is reached.
    pub(crate) fn try_acquire(&self, limit: Option<u32>) -> Option<InFlightGuard> {
        let limit = limit.unwrap_or(u32::MAX);
        let below = |count: u32| (count < limit).then(|| count.saturating_add(1));
        self.in_flight.try_update(Ordering::Relaxed, Ordering::Relaxed, below).ok()?;
        Some(InFlightGuard(self.in_flight.clone()))
    }

    /// What is in flight to other clusters.
    pub(crate) fn in_flight(&self) -> u32 {
        self.in_flight.load(Ordering::Relaxed)
    }

    /// The health of the local cluster's part of a decision, and its share of the requests; `None` when nothing is divided by
    /// health.
    pub(crate) fn local_health(&self, judge: impl Verdicts) -> Option<(LocalHealth, f64)> {
        let decision = judge.decision();
        let (Some(CrossClusterRouting { rules, local: Some(part), .. }), RouteOutcome::Forward { tiers }) =
            (&decision.cross_cluster, &decision.outcome)
        else {
            return None;
        };
        let now = Instant::now();
        let mut local = self.local.lock();
        if let Some((at, revision, health, share)) = local.cached
            && revision == decision.revision
            && now.duration_since(at) < HEALTH_TTL
        {
            return Some((health, share));
        }
        let targets = tiers.iter().take(part.tiers).flat_map(|tier| &tier.targets);
        let healthy = targets.filter(|target| judge.of(target, now.into_std()).is_reachable()).count();
        let health = LocalHealth { healthy, known: part.endpoints };
        let share = local.share.observe(rules, health, now.into_std());
        local.cached = Some((now, decision.revision, health, share));
        Some((health, share))
    }

    /// Decides which clusters a new request or connection prefers.
    pub(crate) fn cluster_order(&self, judge: impl Verdicts) -> ClusterOrder {
        let decision = judge.decision();
        let mut order = ClusterOrder::default();
        let Some(CrossClusterRouting { rules, local, .. }) = &decision.cross_cluster else { return order };
        // Requests with the same affinity stay together.
        let entropy = decision.affinity.as_ref().map_or_else(rand::random, |affinity| affinity.hash);
        let local_health = self.local_health(judge);
        // Without requests nobody would notice that an endpoint has recovered. A failed probe costs a retry elsewhere.
        if let Some((part, (health, share))) = local.zip(local_health)
            && mesh::request::decide_spillover(rules, share, health, entropy) == SpilloverDecision::Spill
            && !self.probes_local(judge, part.tiers)
        {
            order.deprioritized_tiers = part.tiers;
        }
        if decision.policy.warmup.is_some() {
            let now = Instant::now().into_std();
            let mut warmup = self.warmup.lock();
            if warmup.observed_at().is_none_or(|at| now - at >= HEALTH_TTL) {
                // The local warm-up begins after `returnAfter`.
                let is_back = local_health.is_none_or(|(_, share)| share > 0.0);
                let is_healthy = |it: &Target| (is_back || it.cluster().is_some()) && judge.of(it, now).is_reachable();
                warmup.observe(&judge.view(), decision, &is_healthy, now);
            }
            order.returning = warmup.returning(decision, entropy, now);
        }
        if rules.on_load && has_share_cap(decision) {
            self.budget.lock().earn(rules.max_share_percent);
            if order.deprioritized_tiers > 0 || order.returning.contains(&(None, true)) {
                self.spend_budget(decision);
            }
        }
        order
    }

    /// Whether `cap.maxSharePercent` lets a declined request leave the cluster.
    pub(crate) fn has_budget(&self, decision: &RouteDecision) -> bool {
        !has_share_cap(decision) || self.budget.lock().has_room()
    }

    pub(crate) fn spend_budget(&self, decision: &RouteDecision) {
        if has_share_cap(decision) {
            self.budget.lock().spend();
        }
    }

    /// Locks and returns the account that tracks whether detours help this proxy's requests.
    pub(crate) fn account(&self) -> MutexGuard<'_, DetourAccount> {
        self.account.lock()
    }

    /// Locks and returns the account that tracks whether the nearest clusters cope with this proxy's calls.
    pub(crate) fn distances(&self) -> MutexGuard<'_, DistanceAccount> {
        self.distances.lock()
    }

    /// Another cluster has taken a declined request.
    pub(crate) fn record_spill(&self, why: Decline) {
        let mut last = self.last_spill.lock();
        let before = last.filter(|(at, ..)| at.elapsed() < SPILL_GAP).map_or(0, |(.., requests)| requests);
        *last = Some((Instant::now(), why, before + 1));
    }

    pub(crate) fn recent_spill(&self) -> Option<Spill> {
        let (at, why, requests) = self.last_spill.lock().filter(|(at, ..)| at.elapsed() < SPILL_GAP)?;
        Some(Spill { why: why.as_str().to_owned(), requests, seconds_ago: at.elapsed().as_secs() })
    }

    /// Whether this request probes the local endpoints.
    fn probes_local(&self, judge: impl Verdicts, tiers: usize) -> bool {
        let RouteOutcome::Forward { tiers: all } = &judge.decision().outcome else { return false };
        let mut local = self.local.lock();
        let now = Instant::now();
        let is_due = local.last_probe.is_none_or(|tried| now.duration_since(tried) >= PROBE_INTERVAL);
        let mut targets = all.iter().take(tiers).flat_map(|tier| &tier.targets);
        if !is_due || !targets.any(|target| matches!(judge.of(target, now.into_std()), Condition::Unproven(_))) {
            return false;
        }
        local.last_probe = Some(now);
        true
    }
}

fn has_share_cap(decision: &RouteDecision) -> bool {
    decision.cross_cluster.as_ref().is_some_and(|it| it.rules.max_share_percent < 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_more_than_the_limit_are_in_flight() {
        let spillover = Spillover::default();
        let (one, two) = (spillover.try_acquire(Some(2)), spillover.try_acquire(Some(2)));
        assert!(one.is_some() && two.is_some() && spillover.try_acquire(Some(2)).is_none());
        drop(one);
        assert!(spillover.try_acquire(Some(2)).is_some());
        drop(two);
        assert_eq!(spillover.in_flight(), 0);
        assert!(spillover.try_acquire(None).is_some());
    }
}
