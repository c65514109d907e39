//! Where a request goes after pods have declined it (ADR 41).

use std::time::Duration;

use crate::model::ClusterName;
use crate::request::balance::nearest::is_as_near;
use crate::request::balance::pick::{Load, Pick, TieBreak, choose, tier_order};
use crate::request::route::{RouteDecision, RouteOutcome, Target};

/// How many pods are asked in one tier of one cluster. With one, a single busy pod would send requests to other clusters.
const ASKED_PER_PLACE: usize = 2;
/// The most pods that are asked in one cluster, so that its zones leave room for other clusters.
const ASKED_PER_CLUSTER: usize = 4;
/// The most pods that are asked at all.
const ASKED_MAX: usize = 8;
/// The time that a detour reserves for the application, as a multiple of its usual latency.
const APPLICATION_MARGIN: f64 = 1.25;

/// The progress of one request that pods have declined.
#[derive(Debug, Default)]
pub struct Detour {
    asked: Vec<Place>,
    /// The target that has declined first.
    home: Option<Pick>,
    /// The longest usual latency that a declining pod has reported.
    usual_latency: Duration,
}

/// Where a pod has declined a request.
#[derive(Debug)]
struct Place {
    tier: usize,
    cluster: Option<ClusterName>,
}

/// What the next step of a [`Detour`] depends on.
pub struct DetourFacts<'a> {
    /// Returns the state of a target. A target that has declined counts as tried, and one that serves nothing as
    /// capped.
    pub load: &'a dyn Fn(&Target) -> Load,
    /// The round trip to a cluster, if a gateway has reported it.
    pub round_trip: &'a dyn Fn(&ClusterName) -> Option<Duration>,
    /// Time since the first attempt.
    pub elapsed: Duration,
}

impl Detour {
    /// A pod behind this target has declined the request, or has not received it.
    pub fn record(&mut self, tier: usize, target: &Target) {
        self.asked.push(Place { tier, cluster: target.cluster().cloned() });
        self.home.get_or_insert_with(|| Pick { tier, target: target.clone() });
    }

    /// Returns the target that gets the request if no other pod accepts it: the one that would have served it without
    /// `onLoad`. A new choice would shift load to pods that have not agreed to take it.
    pub fn into_home(self) -> Option<Pick> {
        self.home
    }

    /// Notes how long the application of a declining pod usually takes.
    pub fn record_usual_latency(&mut self, latency: Duration) {
        self.usual_latency = self.usual_latency.max(latency);
    }

    /// Returns how long the request may still spend in transit and leave the application enough time. `None` if the
    /// request has no timeout.
    pub fn spare_time(&self, decision: &RouteDecision, elapsed: Duration) -> Option<Duration> {
        let of_request = decision.timeout.filter(|it| !it.is_zero()).map(|it| it.saturating_sub(elapsed));
        let of_attempt = decision.retry.per_try_timeout.filter(|it| !it.is_zero());
        let left = of_request.into_iter().chain(of_attempt).min()?;

        // Reserve at least half of the time, because the usual latency may be unknown.
        Some(left.saturating_sub(self.usual_latency.mul_f64(APPLICATION_MARGIN)).min(left / 2))
    }

    /// Whether a target is outside the cluster that has declined first.
    pub fn is_away(&self, target: &Target) -> bool {
        self.home.as_ref().is_some_and(|home| home.target.cluster() != target.cluster())
    }

    /// Picks the next target, which may decline too. After `None`, the request goes [home](Self::into_home), where it
    /// must be accepted.
    pub fn next(&self, decision: &RouteDecision, facts: &DetourFacts<'_>, tie_break: &TieBreak<'_>) -> Option<Pick> {
        let RouteOutcome::Forward { tiers } = &decision.outcome else { return None };
        let routing = decision.cross_cluster.as_ref().filter(|_| self.asked.len() < ASKED_MAX)?;
        let spare_time = self.spare_time(decision, facts.elapsed);
        let round_trip = |target: &Target| target.cluster().map_or(Some(Duration::ZERO), facts.round_trip);

        let load = |tier: usize, target: &Target| {
            let is_too_far = round_trip(target).zip(spare_time).is_some_and(|(trip, spare)| trip > spare);
            let is_open = self.may_ask(tier, target) && !is_too_far;
            if is_open { (facts.load)(target) } else { Load { capped: true, ..Load::default() } }
        };
        let regular_tiers = || tier_order(tiers, tie_break).filter(|number| *number < routing.regular_tiers);

        // If no other cluster can take the request, declines would only crowd requests onto the local pods that still
        // accept them.
        let leads_away = |number: usize| {
            tiers[number].targets.iter().any(|it| it.cluster().is_some() && load(number, it).is_preferred())
        };
        if !regular_tiers().any(leads_away) && self.asked.iter().all(|it| it.cluster.is_none()) {
            return None;
        }

        regular_tiers().find_map(|number| {
            let tier = &tiers[number];
            let mut loads: Vec<Load> = tier.targets.iter().map(|target| load(number, target)).collect();
            if tier.targets.iter().filter_map(Target::cluster).all(|it| !routing.rules.lists(it)) {
                keep_nearest(&mut loads, &Vec::from_iter(tier.targets.iter().map(round_trip)));
            }
            let index = choose(decision, tier, &loads, Load::is_preferred, tie_break)?;
            Some(Pick { tier: number, target: tier.targets[index].clone() })
        })
    }

    fn may_ask(&self, tier: usize, target: &Target) -> bool {
        let in_cluster = self.asked.iter().filter(|it| it.cluster.as_ref() == target.cluster());
        in_cluster.clone().count() < ASKED_PER_CLUSTER
            && in_cluster.filter(|it| it.tier == tier).count() < ASKED_PER_PLACE
    }
}

/// A cluster without a round trip has no usable path.
fn keep_nearest(loads: &mut [Load], round_trips: &[Option<Duration>]) {
    let usable = loads.iter().zip(round_trips).filter(|(load, _)| load.is_preferred());
    let Some(nearest) = usable.filter_map(|(_, trip)| *trip).min() else { return };
    for (load, trip) in loads.iter_mut().zip(round_trips) {
        load.capped |= !is_as_near(*trip, nearest);
    }
}

/// Enforces `cap.maxSharePercent`: each request earns that percentage of the right to leave the cluster.
#[derive(Debug, Default)]
pub struct SpillBudget {
    percent: i64,
}

impl SpillBudget {
    /// What calm times can save up, and what unhealthy endpoints can overdraw: ten requests.
    const MAX: i64 = 1000;

    /// A request begins.
    pub fn earn(&mut self, percent: u32) {
        self.percent = Self::MAX.min(self.percent + i64::from(percent));
    }

    /// Whether one more request may leave.
    pub fn has_room(&self) -> bool {
        self.percent >= 100
    }

    /// A request leaves.
    pub fn spend(&mut self) {
        self.percent = (self.percent - 100).max(-Self::MAX);
    }
}

#[cfg(test)]
mod tests;
