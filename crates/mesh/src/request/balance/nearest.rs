//! Moves a call that leaves its cluster to the nearest clusters that can serve it (ADR 55).
//!
//! The load balancer picks as if distance did not matter. [`place`] then judges its pick, and
//! [`DistanceAccount`](crate::request::DistanceAccount) says whether the call may move.

use std::time::Duration;

use super::pick::{Load, Pick, TieBreak, choose};
use crate::model::{ClusterMode, ClusterName, LocalityPolicy};
use crate::request::route::{RouteDecision, RouteOutcome, Target, Tier};

/// Round trips that differ by at most this, or by a quarter, count as the same distance.
const SAME_DISTANCE: Duration = Duration::from_millis(5);
/// A cluster without a round trip counts as this much farther than the nearest.
const UNKNOWN_LEAD: Duration = Duration::from_millis(100);

/// What the order of clusters depends on.
pub struct DistanceFacts<'a> {
    /// Returns the state of a target.
    pub load: &'a dyn Fn(&Target) -> Load,
    /// The round trip to a cluster, if a gateway has reported it.
    pub round_trip: &'a dyn Fn(&ClusterName) -> Option<Duration>,
}

/// How far the cluster of a call is, where the call had a choice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Distance {
    /// Whether it is one of the nearest clusters that can serve.
    pub is_nearest: bool,
    /// The round trip to it.
    pub round_trip: Duration,
    /// How much nearer the nearest clusters are than the next.
    pub lead: Duration,
}

/// Where a pick is among the clusters of its tier, which are not all at the same distance.
pub struct Placement<'a> {
    /// How far the pick is.
    pub distance: Distance,
    tier: &'a Tier,
    tier_number: usize,
    round_trips: Vec<Option<Duration>>,
    /// The least round trip of a cluster that can serve.
    nearest: Duration,
}

/// Whether a round trip counts as the same distance as the `nearest` one, or is shorter.
pub(crate) fn is_as_near(round_trip: Option<Duration>, nearest: Duration) -> bool {
    round_trip.is_some_and(|it| it <= nearest + SAME_DISTANCE.max(nearest / 4))
}

/// Whether distance orders the clusters of a tier, because nothing that the user has set does.
pub fn orders_by_distance(decision: &RouteDecision, tier: &Tier) -> bool {
    let Some(rules) = decision.cross_cluster.as_ref().map(|routing| &routing.rules) else { return false };
    let Some(first) = tier.targets.first().and_then(Target::cluster) else { return false };

    rules.mode == ClusterMode::LocalFirst
        && !rules.lists(first)
        && !decision.is_sticky()
        && !matches!(decision.policy.locality, LocalityPolicy::Distribute { .. })
        && tier.targets.iter().any(|target| target.cluster() != Some(first))
}

/// Judges the pick of `target` in a tier. Returns `None` if distance makes no difference for it.
pub fn place<'a>(
    decision: &'a RouteDecision,
    tier_number: usize,
    target: &Target,
    facts: &DistanceFacts<'_>,
) -> Option<Placement<'a>> {
    let RouteOutcome::Forward { tiers } = &decision.outcome else { return None };
    let tier = tiers.get(tier_number).filter(|tier| orders_by_distance(decision, tier))?;
    let round_trips = Vec::from_iter(tier.targets.iter().map(|it| it.cluster().and_then(facts.round_trip)));

    // A target's load takes long to gather, so only the nearest ones are asked.
    let mut measured = Vec::from_iter(round_trips.iter().zip(0..).filter_map(|(trip, index)| Some(((*trip)?, index))));
    measured.sort_unstable();
    let (nearest, _) = *measured.iter().find(|(_, index)| can_take_more(&(facts.load)(&tier.targets[*index])))?;

    let or_assumed = |round_trip: Option<Duration>| round_trip.unwrap_or(nearest + UNKNOWN_LEAD);
    let next = round_trips.iter().filter(|it| !is_as_near(**it, nearest)).map(|it| or_assumed(*it)).min()?;
    let own = target.cluster().and_then(facts.round_trip);
    let distance = Distance { is_nearest: is_as_near(own, nearest), round_trip: or_assumed(own), lead: next - nearest };
    Some(Placement { distance, tier, tier_number, round_trips, nearest })
}

/// Errors do not count here: they may be the same everywhere, which only the account can tell.
fn can_take_more(load: &Load) -> bool {
    load.is_preferred() && load.condition.is_reachable() && !load.condition.is_doubted() && !load.condition.is_silent()
}

impl Placement<'_> {
    /// Picks among the nearest clusters with the destination's load balancer.
    pub fn pick_nearest(
        &self,
        decision: &RouteDecision,
        facts: &DistanceFacts<'_>,
        tie_break: &TieBreak<'_>,
    ) -> Option<(Pick, Distance)> {
        let load = |(target, round_trip): (&Target, &Option<Duration>)| match is_as_near(*round_trip, self.nearest) {
            true => (facts.load)(target),
            false => Load { capped: true, ..Load::default() },
        };
        let loads = Vec::from_iter(self.tier.targets.iter().zip(&self.round_trips).map(load));

        let index = choose(decision, self.tier, &loads, can_take_more, tie_break)?;
        let pick = Pick { tier: self.tier_number, target: self.tier.targets[index].clone() };
        Some((pick, Distance { is_nearest: true, round_trip: self.round_trips[index]?, ..self.distance }))
    }
}

/// Describes the order of a tier's clusters, such as `frankfurt (16 ms) and paris (18 ms), then sydney (290 ms)`.
pub fn describe_distances(tier: &Tier, round_trip: &dyn Fn(&ClusterName) -> Option<Duration>) -> String {
    let mut clusters = Vec::from_iter(tier.targets.iter().filter_map(Target::cluster).map(|it| (round_trip(it), it)));
    clusters.sort_by_key(|(round_trip, name)| (round_trip.unwrap_or(Duration::MAX), *name));
    clusters.dedup();

    let mut bands = Vec::new();
    let mut rest = &clusters[..];
    while let Some((nearest, _)) = rest.first() {
        let count = nearest.map_or(rest.len(), |nearest| rest.partition_point(|(it, _)| is_as_near(*it, nearest)));
        let names = rest[..count].iter().map(|(round_trip, name)| match round_trip {
            Some(round_trip) => format!("{name} ({} ms)", round_trip.as_millis()),
            None => format!("{name} (not measured)"),
        });
        bands.push(Vec::from_iter(names).join(" and "));
        rest = &rest[count..];
    }
    bands.join(", then ")
}

#[cfg(test)]
mod tests;
