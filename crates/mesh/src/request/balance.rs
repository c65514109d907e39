//! `pick()`: which target of a decision gets the next request, by the destination's load balancer: least request of two
//! random choices (Istio's default), round robin, random, or a hash of the request; always by weight, and weighted by
//! group size between clusters.

use std::sync::Arc;
use std::time::Duration;

use serde::Serialize;

use super::priority::choose_level;
use super::spillover::LocalHealth;
use crate::model::{Balancer, LocalityPolicy, Warmup};
use crate::request::{HashMember, HashRing, RouteDecision, RouteOutcome, Target, Tier};

/// What the data plane knows of one target.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Load {
    /// Requests or connections in flight.
    pub active: u32,
    /// In backoff after failures: others are preferred, but it is better than nothing.
    pub backing_off: bool,
    /// Ejected by the destination's outlier detection: never picked.
    pub outlier_ejected: bool,
    /// Already tried for this request.
    pub tried: bool,
    /// Its cap is reached: never picked, whatever else is left.
    pub capped: bool,
    /// Time since it was first seen; `None` = long ago.
    pub age: Option<Duration>,
}

/// Decides between equal targets.
#[derive(Clone, Copy)]
pub struct TieBreak<'a> {
    /// The only randomness.
    pub entropy: u64,
    /// The round-robin counter: grows by one with each pick of the destination.
    pub round_robin_counter: u64,
    /// Cached hash rings, by the number of the tier; without them they are built for each pick.
    pub hash_rings: Option<&'a HashRingLookup<'a>>,
    /// So many tiers, from the first, are tried last: the request spills over (see [`crate::request::decide_spillover`]).
    pub deferred_tiers: usize,
}

/// Returns the hash ring of a tier, see [`hash_ring`].
pub type HashRingLookup<'a> = dyn Fn(usize, &Tier) -> Option<Arc<HashRing>> + 'a;

impl From<u64> for TieBreak<'_> {
    fn from(entropy: u64) -> Self {
        Self { entropy, round_robin_counter: entropy, hash_rings: None, deferred_tiers: 0 }
    }
}

/// A chosen target.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Pick {
    /// Index of the tier, 0 = preferred.
    pub tier: usize,
    /// The endpoint or cluster that was chosen.
    pub target: Target,
}

/// Picks a target: from the first tier with one that is neither in backoff nor tried; else an untried one in backoff;
/// else a tried one (a single endpoint that restarts is worth a second attempt). One that outlier detection has ejected
/// is never picked, unless so many are that the policy ignores ejections.
pub fn pick<'a>(
    decision: &RouteDecision,
    load: &dyn Fn(&Target) -> Load,
    tie_break: impl Into<TieBreak<'a>>,
) -> Option<Pick> {
    let RouteOutcome::Forward { tiers } = &decision.outcome else { return None };
    let tie_break = tie_break.into();
    let first = first_tier(decision, tiers, load, &tie_break)?;
    if let Some(pick) = pick_fast_path(decision, (first, &tiers[first]), load, &tie_break) {
        return Some(pick);
    }
    let loads: Vec<Vec<Load>> = tiers.iter().map(|tier| loads(decision, tier, load)).collect();
    let open = |load: &Load| !load.outlier_ejected && !load.capped;
    let classes: [&dyn Fn(&Load) -> bool; 3] =
        [&|load| open(load) && !load.backing_off && !load.tried, &|load| open(load) && !load.tried, &open];
    let order: Vec<usize> =
        std::iter::once(first).chain(tier_order(tiers, &tie_break).filter(|tier| *tier != first)).collect();
    classes.iter().find_map(|class| {
        order.iter().find_map(|&number| {
            let (tier, loads) = (tiers.get(number)?, loads.get(number)?);
            let index = choose(decision, (number, tier), loads, class, &tie_break)?;
            Some(Pick { tier: number, target: tier.targets.get(index)?.clone() })
        })
    })
}

/// The tier that is tried first. With locality failover the tiers of the local cluster share the load by their health; between
/// clusters [`crate::request::decide_spillover`] has done that.
fn first_tier(
    decision: &RouteDecision,
    tiers: &[Tier],
    load: &dyn Fn(&Target) -> Load,
    tie_break: &TieBreak<'_>,
) -> Option<usize> {
    let first = tier_order(tiers, tie_break).next()?;
    let by_locality =
        matches!(decision.policy.locality, LocalityPolicy::Failover { .. } | LocalityPolicy::Priority { .. });
    let is_local = |tier: &&Tier| tier.targets.iter().all(|target| target.cluster().is_none());
    let local = || tiers[first..].iter().take_while(is_local);
    if !by_locality || decision.policy.outlier.is_none() || local().nth(1).is_none() {
        return Some(first);
    }
    let health = |tier: &Tier| LocalHealth {
        healthy: tier.targets.iter().map(load).filter(|load| !load.outlier_ejected).count(),
        known: tier.targets.len(),
    };
    let entropy = decision.affinity.as_ref().map_or(tie_break.entropy, |affinity| affinity.hash);
    Some(first + choose_level(local().map(health), entropy).unwrap_or(0))
}

/// The tiers in the order in which they are tried.
fn tier_order(tiers: &[Tier], tie_break: &TieBreak<'_>) -> impl Iterator<Item = usize> {
    let deferred = tie_break.deferred_tiers.min(tiers.len());
    (deferred..tiers.len()).chain(0..deferred)
}

/// The hash ring of a tier, if the policy needs one.
pub fn hash_ring(decision: &RouteDecision, tier: &Tier) -> Option<HashRing> {
    let Balancer::ConsistentHash { table, .. } = &decision.policy.balancer else { return None };
    let member = |target: &Target| HashMember { name: hash_name(target), weight: weight(target) };
    let members: Vec<HashMember> = tier.targets.iter().map(member).collect();
    Some(HashRing::build(*table, &members))
}

fn hash_name(target: &Target) -> String {
    match target {
        Target::Local { address, .. } => address.to_string(),
        Target::Hostname { host, port, .. } => format!("{host}:{port}"),
        Target::Remote { cluster, group, unmeshed: false, .. } => format!("{cluster}/{group:?}"),
        Target::Remote { cluster, group, .. } => format!("{cluster}/{group:?}/unmeshed"),
    }
}

/// Two random choices of the first tier: nearly always both are usable, and a thousand others need no check.
fn pick_fast_path(
    decision: &RouteDecision,
    (tier, Tier { targets }): (usize, &Tier),
    load: &dyn Fn(&Target) -> Load,
    tie_break: &TieBreak<'_>,
) -> Option<Pick> {
    if decision.policy.balancer != Balancer::LeastRequest || decision.policy.warmup.is_some() {
        return None;
    }
    let total: u64 = targets.iter().map(|target| u64::from(weight(target))).sum();
    let at = |point: u64| {
        let target = &targets[index_at_weight(targets.iter().map(|target| u64::from(weight(target))), total, point)?];
        let load = load(target);
        (!load.outlier_ejected && !load.backing_off && !load.tried && !load.capped).then_some((target, load))
    };
    let (first, second) = (at(tie_break.entropy >> 32)?, at(tie_break.entropy & 0xffff_ffff)?);
    let [one, two] = [&first, &second].map(|(target, load)| (load.active, u64::from(weight(target))));
    let chosen = if less_busy(one, two) { first.0 } else { second.0 };
    Some(Pick { tier, target: chosen.clone() })
}

/// The state of a tier's targets. When fewer than the policy's share are healthy, ejections are ignored.
fn loads(decision: &RouteDecision, tier: &Tier, load: &dyn Fn(&Target) -> Load) -> Vec<Load> {
    let mut loads: Vec<Load> = tier.targets.iter().map(load).collect();
    let least = decision.policy.outlier.as_ref().map_or(0, |outlier| outlier.min_health_percent as usize);
    let healthy = loads.iter().filter(|load| !load.outlier_ejected).count();
    if healthy * 100 < least * loads.len() {
        loads.iter_mut().for_each(|load| load.outlier_ejected = false);
    }
    loads
}

/// The index of one of a tier's targets that belong to the class.
fn choose(
    decision: &RouteDecision,
    (number, tier): (usize, &Tier),
    loads: &[Load],
    class: &dyn Fn(&Load) -> bool,
    tie_break: &TieBreak<'_>,
) -> Option<usize> {
    let usable = |index: usize| loads.get(index).is_some_and(class);
    if let (Balancer::ConsistentHash { .. }, Some(affinity)) = (&decision.policy.balancer, &decision.affinity) {
        let ready = tie_break.hash_rings.and_then(|tables| tables(number, tier));
        let ring = ready.or_else(|| hash_ring(decision, tier).map(Arc::new))?;
        return ring.lookup(affinity.hash, &usable);
    }
    let warmup = decision.policy.warmup.as_ref();
    let candidates: Vec<WeightedTarget> = (0..tier.targets.len())
        .filter(|index| usable(*index))
        .map(|index| WeightedTarget {
            index,
            weight: warmup_weight(weight(&tier.targets[index]), loads[index].age, warmup),
            active: loads[index].active,
        })
        .collect();
    let total: u64 = candidates.iter().map(|candidate| candidate.weight).sum();
    let at = |point: u64| Some(&candidates[index_at_weight(candidates.iter().map(|c| c.weight), total, point)?]);
    let chosen = match decision.policy.balancer {
        Balancer::LeastRequest => {
            // The two halves of the entropy are independent random numbers.
            let (first, second) = (at(tie_break.entropy >> 32)?, at(tie_break.entropy & 0xffff_ffff)?);
            if less_busy((first.active, first.weight), (second.active, second.weight)) { first } else { second }
        }
        Balancer::RoundRobin => at(round_robin_point(&candidates, total, tie_break.round_robin_counter))?,
        Balancer::Random | Balancer::Passthrough | Balancer::ConsistentHash { .. } => at(tie_break.entropy >> 16)?,
    };
    Some(chosen.index)
}

struct WeightedTarget {
    index: usize,
    weight: u64,
    active: u32,
}

/// The point for a value of the round-robin counter. With equal weights the targets follow each other; otherwise steps
/// of the golden ratio mix them while each gets its share of every round.
fn round_robin_point(candidates: &[WeightedTarget], total: u64, turn: u64) -> u64 {
    let Some(first) = candidates.first() else { return 0 };
    if candidates.iter().all(|candidate| candidate.weight == first.weight) {
        return (turn % candidates.len() as u64) * first.weight;
    }
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        clippy::cast_precision_loss,
        reason = "a share of the total"
    )]
    let near = (total as f64 * 0.618_033_988_75) as u64;
    let coprime = (near.max(1)..).find(|step| gcd(*step, total) == 1).unwrap_or(1);
    u64::try_from(u128::from(turn) * u128::from(coprime) % u128::from(total.max(1))).unwrap_or(0)
}

fn gcd(a: u64, b: u64) -> u64 {
    if b == 0 { a } else { gcd(b, a % b) }
}

/// Fewer requests per weight, compared without division.
fn less_busy(one: (u32, u64), two: (u32, u64)) -> bool {
    u64::from(one.0).saturating_mul(two.1) <= u64::from(two.0).saturating_mul(one.1)
}

/// The index at a point of the weights laid end to end.
fn index_at_weight(weights: impl Iterator<Item = u64>, total: u64, point: u64) -> Option<usize> {
    let mut left = point.checked_rem(total)?;
    weights.enumerate().find_map(|(index, weight)| {
        let hit = left < weight;
        left = left.saturating_sub(weight);
        hit.then_some(index)
    })
}

/// The weight of a target in its slow start (Envoy: the greater of the minimum share and time ^ (1 / aggression)).
fn warmup_weight(weight: u32, age: Option<Duration>, warmup: Option<&Warmup>) -> u64 {
    const FINE: f64 = 1000.0;
    let Some(warmup) = warmup else { return u64::from(weight) };
    let share = age.map_or(1.0, |age| {
        let time = (age.as_secs_f64() / warmup.duration.as_secs_f64().max(0.001)).min(1.0);
        time.powf(1.0 / warmup.aggression.max(0.01)).max(warmup.minimum_percent / 100.0).clamp(0.0, 1.0)
    });
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most 1000 times a u32")]
    let warmed = (f64::from(weight) * FINE * share) as u64;
    warmed.max(u64::from(weight > 0))
}

fn weight(target: &Target) -> u32 {
    match target {
        Target::Local { weight, .. } | Target::Hostname { weight, .. } | Target::Remote { weight, .. } => *weight,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;
    use crate::fixture::Mesh;
    use crate::model::{HashKey, HashTable, Host, Namespace, OutlierDetection, TrafficPolicy};
    use crate::request::{Affinity, RouteRequest, route};

    fn decision(local: u8, remote: u32) -> RouteDecision {
        let mut mesh = Mesh::east().local("reviews", local);
        if remote > 0 {
            mesh = mesh.import("reviews", "west", remote);
        }
        let host = Host::parse("reviews.default.svc.clusterset.local", &Namespace::new("default").unwrap());
        route(&mesh.view(), &RouteRequest::to(&host, 9080))
    }

    fn name(pick: &Pick) -> String {
        match &pick.target {
            Target::Local { endpoint, .. } => endpoint.clone(),
            Target::Hostname { host, .. } => host.clone(),
            Target::Remote { cluster, .. } => cluster.to_string(),
        }
    }

    /// Picks with the named targets in the given state.
    fn check(decision: &RouteDecision, states: &[(&str, Load)], expected: &[&str]) {
        let states: BTreeMap<&str, Load> = states.iter().copied().collect();
        for entropy in [0, 1, 7 << 32, (1 << 32) | 1, u64::MAX] {
            let load = |target: &Target| {
                let pick = Pick { tier: 0, target: target.clone() };
                states.get(name(&pick).as_str()).copied().unwrap_or_default()
            };
            let picked = name(&pick(decision, &load, entropy).unwrap());
            assert!(expected.contains(&picked.as_str()), "{picked} is not one of {expected:?}");
        }
    }

    #[test]
    fn another_cluster_is_used_only_when_no_local_target_is_left() {
        let ejected = Load { backing_off: true, ..Load::default() };
        let tried = Load { tried: true, ..Load::default() };
        let both = decision(2, 3);
        check(&both, &[], &["reviews-1", "reviews-2"]);
        check(&both, &[("reviews-1", ejected)], &["reviews-2"]);
        check(&both, &[("reviews-1", ejected), ("reviews-2", tried)], &["west"]);
        check(&both, &[("reviews-1", ejected), ("reviews-2", ejected), ("west", ejected)], &["reviews-1", "reviews-2"]);
        check(&decision(1, 0), &[("reviews-1", tried)], &["reviews-1"]);
    }

    fn with(local: u8, change: impl FnOnce(&mut TrafficPolicy)) -> RouteDecision {
        let mut decision = decision(local, 0);
        let mut policy = (*decision.policy).clone();
        change(&mut policy);
        decision.policy = policy.into();
        decision
    }

    /// How often each of the named targets is picked in `turns` picks.
    fn counts(decision: &RouteDecision, load: &dyn Fn(&Target) -> Load, turns: u64) -> BTreeMap<String, u32> {
        let mut counts = BTreeMap::new();
        for turn in 0..turns {
            // A cheap mix is random enough here.
            let entropy = (turn + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ (turn << 7);
            let draw = TieBreak { entropy, round_robin_counter: turn, hash_rings: None, deferred_tiers: 0 };
            *counts.entry(name(&pick(decision, load, draw).unwrap())).or_insert(0) += 1;
        }
        counts
    }

    #[test]
    fn an_endpoint_that_outlier_detection_ejected_gets_nothing() {
        let out = Load { outlier_ejected: true, ..Load::default() };
        check(&decision(2, 3), &[("reviews-1", out)], &["reviews-2"]);
        check(&decision(1, 3), &[("reviews-1", out)], &["west"]);
        assert_eq!(pick(&decision(1, 0), &|_| out, 7), None);
        let panics = with(2, |policy| {
            policy.outlier = Some(OutlierDetection { min_health_percent: 60, ..OutlierDetection::default() });
        });
        check(&panics, &[("reviews-1", out)], &["reviews-1", "reviews-2"]);
    }

    #[test]
    fn a_locality_gets_the_load_that_its_healthy_endpoints_can_carry() {
        let mut decision = with(20, |policy| {
            policy.locality = LocalityPolicy::Failover { regions: Vec::new() };
            policy.outlier = Some(OutlierDetection::default());
        });
        let RouteOutcome::Forward { tiers } = &mut decision.outcome else { panic!("{decision:?}") };
        let all = tiers[0].targets.clone();
        *tiers = all.chunks(10).map(|targets| Tier { targets: targets.to_vec() }).collect();
        for (healthy, percent) in
            [([8, 10], 100), ([5, 10], 70), ([1, 10], 14), ([0, 10], 0), ([1, 3], 25), ([1, 0], 100)]
        {
            let load = |target: &Target| {
                let index = all.iter().position(|known| known == target).unwrap();
                Load { outlier_ejected: index % 10 >= healthy[index / 10], ..Load::default() }
            };
            let near = (0..2000_u64).filter(|entropy| pick(&decision, &load, *entropy).unwrap().tier == 0).count();
            assert!(near.abs_diff(percent * 20) <= 40, "{healthy:?}: {near} of 2000");
        }
    }

    #[test]
    fn round_robin_takes_turns_by_weight() {
        let mut decision = with(3, |policy| policy.balancer = Balancer::RoundRobin);
        let load = |_: &Target| Load::default();
        let turn = |decision: &RouteDecision, turn| {
            name(
                &pick(
                    decision,
                    &load,
                    TieBreak { entropy: 9, round_robin_counter: turn, hash_rings: None, deferred_tiers: 0 },
                )
                .unwrap(),
            )
        };
        let names: Vec<String> = (0..4).map(|number| turn(&decision, number)).collect();
        assert_eq!(names, ["reviews-1", "reviews-2", "reviews-3", "reviews-1"]);
        let RouteOutcome::Forward { tiers } = &mut decision.outcome else { panic!("{decision:?}") };
        let tiers = Arc::make_mut(tiers);
        for (target, share) in tiers[0].targets.iter_mut().zip([5, 3, 2]) {
            let Target::Local { weight, .. } = target else { panic!("{target:?}") };
            *weight = share;
        }
        assert_eq!(counts(&decision, &load, 20).into_values().collect::<Vec<_>>(), [10, 6, 4]);
        assert_ne!(turn(&decision, 0), turn(&decision, 1), "the heaviest does not take all its turns at once");
    }

    #[test]
    fn equal_hashes_get_the_same_endpoint_until_it_is_gone() {
        for table in [HashTable::Ring { minimum_size: 1024 }, HashTable::Maglev { size: 65537 }] {
            let mut decision = with(5, |policy| {
                policy.balancer = Balancer::ConsistentHash { key: HashKey::SourceIp, table };
            });
            decision.affinity = Some(Affinity { hash: 0x1234_5678_9abc_def0, set_cookie: None });
            let first = counts(&decision, &|_| Load::default(), 50);
            assert_eq!(first.len(), 1, "{first:?}");
            let gone = first.into_keys().next().unwrap();
            let load = |target: &Target| match target {
                Target::Local { endpoint, .. } if *endpoint == gone => Load { backing_off: true, ..Load::default() },
                _ => Load::default(),
            };
            let second = counts(&decision, &load, 50);
            assert!(second.len() == 1 && !second.contains_key(&gone), "{second:?}");
            decision.affinity = None;
            assert!(counts(&decision, &|_| Load::default(), 50).len() > 1, "without a hash any endpoint does");
        }
    }

    #[test]
    fn a_new_endpoint_starts_slowly() {
        let decision = with(2, |policy| {
            policy.balancer = Balancer::Random;
            policy.warmup = Some(Warmup { duration: Duration::from_secs(100), minimum_percent: 10.0, aggression: 1.0 });
        });
        for (seconds, least, most) in [(0, 40, 150), (50, 270, 400), (100, 450, 550)] {
            let load = |target: &Target| match target {
                Target::Local { endpoint, .. } if endpoint == "reviews-1" => {
                    Load { age: Some(Duration::from_secs(seconds)), ..Load::default() }
                }
                _ => Load::default(),
            };
            let count = counts(&decision, &load, 1000).get("reviews-1").copied().unwrap_or(0);
            assert!((least..=most).contains(&count), "after {seconds} s: {count} of 1000");
        }
    }

    proptest! {
        #[test]
        fn the_busier_of_the_two_choices_is_never_picked(busy in 1..50_u32, entropy: u64) {
            let decision = decision(2, 0);
            let load = |target: &Target| match target {
                Target::Local { endpoint, .. } if endpoint == "reviews-1" => Load { active: busy, ..Load::default() },
                _ => Load::default(),
            };
            let both_first = (entropy >> 32) % 2 == 0 && (entropy & 0xffff_ffff) % 2 == 0;
            let picked = name(&pick(&decision, &load, entropy).unwrap());
            prop_assert_eq!(picked == "reviews-1", both_first);
        }
    }
}
