//! Where a request goes after pods have declined it (ADR 41).

use std::time::Duration;

use crate::model::ClusterName;
use crate::request::balance::pick::{Load, Pick, TieBreak, choose, tier_order};
use crate::request::route::{RouteDecision, RouteOutcome, Target};

/// How many pods are asked in one tier of one cluster. With one, a single busy pod would send requests to other clusters.
const ASKED_PER_PLACE: usize = 2;
/// The most pods that are asked in one cluster, so that its zones leave room for other clusters.
const ASKED_PER_CLUSTER: usize = 4;
/// The most pods that are asked at all.
const ASKED_MAX: usize = 8;
/// Clusters whose round trips differ by less than this share the requests.
const SAME_DISTANCE: Duration = Duration::from_millis(5);

/// The tiers and clusters of the pods that have declined one request.
#[derive(Debug, Default)]
pub struct Detour(Vec<(usize, Option<ClusterName>)>);

/// What the next step of a [`Detour`] depends on.
pub struct DetourFacts<'a> {
    /// The state of a target. One that has declined counts as tried.
    pub load: &'a dyn Fn(&Target) -> Load,
    /// The round trip to a cluster, if a gateway has reported it.
    pub round_trip: &'a dyn Fn(&ClusterName) -> Option<Duration>,
    /// Time since the first attempt.
    pub elapsed: Duration,
}

impl Detour {
    /// A pod behind this target has declined the request, or has not received it.
    pub fn record(&mut self, tier: usize, target: &Target) {
        self.0.push((tier, target.cluster().cloned()));
    }

    /// Whether a target is outside the cluster that has declined first.
    pub fn is_away(&self, target: &Target) -> bool {
        self.0.first().is_some_and(|(_, home)| home.as_ref() != target.cluster())
    }

    /// The next target that may decline. After `None`, the request goes where it would without `onLoad`, and must be taken.
    pub fn next(&self, decision: &RouteDecision, facts: &DetourFacts<'_>, tie_break: &TieBreak<'_>) -> Option<Pick> {
        let RouteOutcome::Forward { tiers } = &decision.outcome else { return None };
        let routing = decision.cross_cluster.as_ref().filter(|_| self.0.len() < ASKED_MAX)?;
        let time_left = decision.timeout.filter(|it| !it.is_zero()).map(|it| it.saturating_sub(facts.elapsed));
        let time_left = time_left.into_iter().chain(decision.retry.per_try_timeout.filter(|it| !it.is_zero())).min();
        let round_trip = |target: &Target| target.cluster().map_or(Some(Duration::ZERO), facts.round_trip);
        tier_order(tiers, tie_break).filter(|number| *number < routing.regular_tiers).find_map(|number| {
            let tier = &tiers[number];
            let load = |target: &Target| {
                let is_too_far = round_trip(target).zip(time_left).is_some_and(|(trip, left)| 2 * trip > left);
                let is_open = self.may_ask(number, target) && !is_too_far;
                if is_open { (facts.load)(target) } else { Load { capped: true, ..Load::default() } }
            };
            let mut loads: Vec<Load> = tier.targets.iter().map(load).collect();
            if tier.targets.iter().filter_map(Target::cluster).all(|it| !routing.rules.lists(it)) {
                keep_nearest(&mut loads, &Vec::from_iter(tier.targets.iter().map(round_trip)));
            }
            let index = choose(decision, tier, &loads, Load::is_preferred, tie_break)?;
            Some(Pick { tier: number, target: tier.targets[index].clone() })
        })
    }

    fn may_ask(&self, tier: usize, target: &Target) -> bool {
        let in_cluster = self.0.iter().filter(|(_, cluster)| cluster.as_ref() == target.cluster());
        in_cluster.clone().count() < ASKED_PER_CLUSTER && in_cluster.filter(|it| it.0 == tier).count() < ASKED_PER_PLACE
    }
}

/// A cluster without a round trip has no usable path, or older gateways lead to it.
fn keep_nearest(loads: &mut [Load], round_trips: &[Option<Duration>]) {
    let usable = loads.iter().zip(round_trips).filter(|(load, _)| load.is_preferred());
    let Some(nearest) = usable.filter_map(|(_, trip)| *trip).min() else { return };
    for (load, trip) in loads.iter_mut().zip(round_trips) {
        load.capped |= trip.is_none_or(|trip| trip > nearest + SAME_DISTANCE);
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
mod simulation;
#[cfg(test)]
mod tests;
