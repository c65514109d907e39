//! `pick()`: which target of a decision gets the next request, by the destination's load balancer: least request of two
//! random choices (Istio's default), round robin, random, or a hash of the request; always by weight, and weighted by
//! group size between clusters.

use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::Serialize;

use super::condition::{Condition, Obstacle};
use super::hash::hash_of;
use super::health::Health;
use super::priority::choose_level;
use super::weights::Weights;
use crate::model::{Balancer, LocalityPolicy, Warmup};
use crate::request::spillover::local_share::LocalHealth;
use crate::request::{HashMember, HashRing, RouteDecision, RouteOutcome, Target, Tier};

/// What the data plane knows of one target.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Load {
    /// Requests or connections in flight.
    pub active: u32,
    /// The share of the target's recent attempts that have failed, or 0 unless the latest attempt has failed.
    pub error_share: f32,
    /// The verdict on the target.
    pub condition: Condition,
    /// Already tried for this request.
    pub tried: bool,
    /// Its cap is reached: never picked, whatever else is left.
    pub capped: bool,
    /// Time since it was first seen; `None` = long ago.
    pub age: Option<Duration>,
}

/// Which targets are acceptable, from the best to the last resort.
const CLASSES: [fn(&Load) -> bool; 3] = [Load::is_preferred, Load::is_untried, Load::is_open];

impl Health {
    /// Returns the upstream's [`Load`], with defaults for the fields that this record does not track.
    pub fn load(&self, now: Instant) -> Load {
        self.load_with(self.condition(now), now)
    }

    /// The same, with a verdict on more evidence.
    pub fn load_with(&self, condition: Condition, now: Instant) -> Load {
        Load { active: self.active, error_share: self.error_share(now), condition, ..Load::default() }
    }
}

impl Load {
    /// 0 for a sound target, 1 for one that is only doubted, and higher for a worse one.
    pub(super) fn class(&self) -> usize {
        if self.is_sound() { 0 } else { 1 + CLASSES.iter().position(|class| class(self)).unwrap_or(CLASSES.len()) }
    }

    /// Whether the target is preferred, and not doubted.
    fn is_sound(&self) -> bool {
        self.is_preferred() && !self.condition.is_doubted()
    }

    /// Whether the target is a first choice: available, not tried yet, and not avoided.
    pub fn is_preferred(&self) -> bool {
        self.is_untried() && self.condition.obstacle().is_none()
    }

    /// Whether the target's latest attempt has failed. If so, having few requests in flight does not show that it is
    /// fast.
    pub(super) fn is_failing(&self) -> bool {
        self.error_share > 0.0
    }

    /// Returns the cost of sending one more request to the target: the number of requests that it would have in flight
    /// if errors took as long as successes.
    ///
    /// A failing target counts double, so that it loses when all are idle. The cost is finite because all pods can fail
    /// alike, for example with 429, and the slowest must not win then by having no recent error.
    fn cost(&self, relative_weight: f32) -> f32 {
        const SUCCESS_SHARE_MIN: f32 = 1e-4;

        let with_this_one = self.active as f32 / relative_weight + 1.0;
        if self.is_failing() {
            2.0 * with_this_one / SUCCESS_SHARE_MIN.max(1.0 - self.error_share)
        } else {
            with_this_one
        }
    }

    fn is_untried(&self) -> bool {
        self.is_open() && !self.tried
    }

    fn is_open(&self) -> bool {
        !self.condition.is_ejected() && !self.capped
    }
}

/// Decides between equal targets.
#[derive(Clone, Copy)]
pub struct TieBreak<'a> {
    /// The only randomness.
    pub entropy: u64,
    /// The round-robin counter: grows by one with each pick of the destination.
    pub round_robin_counter: u64,
    /// The hash rings of earlier views. Without them, each view builds its own.
    pub hash_rings: Option<&'a HashRingLookup<'a>>,
    /// So many tiers, from the first, are tried last: the request spills over (see [`crate::request::decide_spillover`]).
    pub deferred_tiers: usize,
    /// `false` if no target is ejected, so that the healthy ones need not be counted.
    pub may_have_ejected: bool,
    /// `false` if no target is in its slow start, so that the weights apply as they are.
    pub may_be_warming: bool,
}

/// Returns the hash ring of a tier, see [`hash_ring`].
pub type HashRingLookup<'a> = dyn Fn(&Tier) -> Option<Arc<HashRing>> + 'a;

impl From<u64> for TieBreak<'_> {
    fn from(entropy: u64) -> Self {
        Self {
            entropy,
            round_robin_counter: entropy,
            hash_rings: None,
            deferred_tiers: 0,
            may_have_ejected: true,
            may_be_warming: true,
        }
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

/// Picks a target: from the first tier with one that is neither avoided nor tried; else an untried one that is avoided;
/// else a tried one (a single endpoint that restarts is worth a second attempt). One that outlier detection has ejected
/// is never picked, unless so many are that the policy ignores ejections. The pod of a persistent session comes before
/// all targets that are in no better state.
pub fn pick<'a>(
    decision: &RouteDecision,
    load: &dyn Fn(&Target) -> Load,
    tie_break: impl Into<TieBreak<'a>>,
) -> Option<Pick> {
    let RouteOutcome::Forward { tiers } = &decision.outcome else { return None };
    let tie_break = tie_break.into();
    let of_session = |class: fn(&Load) -> bool| {
        let resumed = decision.resumed.as_ref()?;
        let load = load(&resumed.target);
        (class(&load) && !load.tried).then(|| Pick { tier: resumed.tier, target: resumed.target.clone() })
    };
    if let Some(pick) = of_session(Load::is_preferred) {
        return Some(pick);
    }
    let picked = |tier: usize, index: usize| Pick { tier, target: tiers[tier].targets[index].clone() };
    let first = first_tier(decision, tiers, load, &tie_break)?;
    if let Some(index) = choose_from_tables(decision, &tiers[first], load, &tie_break) {
        return Some(picked(first, index));
    }
    let loads: Vec<Vec<Load>> = tiers.iter().map(|tier| loads(decision, tier, load)).collect();
    let order = || std::iter::once(first).chain(tier_order(tiers, &tie_break).filter(|tier| *tier != first));
    CLASSES.into_iter().find_map(|class| {
        let in_tier =
            |tier: usize| Some(picked(tier, choose(decision, &tiers[tier], &loads[tier], class, &tie_break)?));
        of_session(class).or_else(|| order().find_map(in_tier))
    })
}

/// Whether a call that still waits for a connection to a target of `tier` should pick again. A doubt makes it change only
/// to an equal alternative, and the loss of all paths to any other.
pub fn has_better_target(
    decision: &RouteDecision,
    tier: usize,
    target: &Target,
    load: &dyn Fn(&Target) -> Load,
) -> bool {
    let RouteOutcome::Forward { tiers } = &decision.outcome else { return false };
    match load(target).condition {
        Condition::Doubted(_) => tiers.get(tier).is_some_and(|tier| tier.targets.iter().any(|it| load(it).is_sound())),
        Condition::Avoided(Obstacle::NoPath) => {
            tiers.iter().flat_map(|tier| &tier.targets).any(|it| load(it).is_preferred())
        }
        _ => false,
    }
}

/// Picks one of `count` usable pods of a group in another cluster, as [`pick`] does among local pods.
pub fn pick_pod(
    balancer: &Balancer,
    count: usize,
    load: &dyn Fn(usize) -> Load,
    tie_break: &TieBreak<'_>,
) -> Option<usize> {
    let weights = std::iter::repeat_n(1, count).collect();
    by_balancer(balancer, &weights, |index| Some(WeightedTarget { index, weight: 1, load: load(index) }), tie_break)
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
    if !by_locality || decision.policy.outlier.is_none() || !tie_break.may_have_ejected || local().nth(1).is_none() {
        return Some(first);
    }
    let health = |tier: &Tier| LocalHealth {
        healthy: tier.targets.iter().map(load).filter(|load| !load.condition.is_ejected()).count(),
        known: tier.targets.len(),
    };
    let entropy = decision.affinity.as_ref().map_or(tie_break.entropy, |affinity| affinity.hash);
    Some(first + choose_level(local().map(health), entropy).unwrap_or(0))
}

/// The tiers in the order in which they are tried.
pub(crate) fn tier_order(tiers: &[Tier], tie_break: &TieBreak<'_>) -> impl Iterator<Item = usize> {
    let deferred = tie_break.deferred_tiers.min(tiers.len());
    (deferred..tiers.len()).chain(0..deferred)
}

/// The hash ring of a tier, if the policy needs one.
pub fn hash_ring(decision: &RouteDecision, tier: &Tier) -> Option<HashRing> {
    let Balancer::ConsistentHash { table, .. } = &decision.policy.balancer else { return None };
    let member = |target: &Target| HashMember { name: target.hash_name(), weight: target.weight() };
    let members: Vec<HashMember> = tier.targets.iter().map(member).collect();
    let has_remote_pods = tier.targets.iter().any(Target::is_remote_pod);
    Some(if has_remote_pods { HashRing::stable(&members) } else { HashRing::build(*table, &members) })
}

/// The tier's ring and the request's hash, if the request has one.
fn hashed<'t>(decision: &RouteDecision, tier: &'t Tier, tie_break: &TieBreak<'_>) -> Option<(&'t HashRing, u64)> {
    let hash = decision.affinity.as_ref()?.hash;
    let build = || match tie_break.hash_rings {
        Some(kept) => kept(tier),
        None => hash_ring(decision, tier).map(Arc::new),
    };
    Some((tier.ring(build)?, hash))
}

/// The choice among all targets of a tier, if it is usable. It nearly always is, and a thousand others need no check.
fn choose_from_tables(
    decision: &RouteDecision,
    tier: &Tier,
    load: &dyn Fn(&Target) -> Load,
    tie_break: &TieBreak<'_>,
) -> Option<usize> {
    let usable = |index: usize| {
        let target = &tier.targets[index];
        let load = Some(load(target)).filter(Load::is_sound)?;
        Some(WeightedTarget { index, weight: target.weight().into(), load })
    };
    if let Some((ring, hash)) = hashed(decision, tier, tie_break) {
        return ring.lookup(hash, &|_| true).filter(|index| usable(*index).is_some());
    }
    if decision.policy.warmup.is_some() && tie_break.may_be_warming {
        return None;
    }
    by_balancer(&decision.policy.balancer, tier.weights(), usable, tie_break)
}

/// The state of a tier's targets. When fewer than the policy's share are healthy, ejections are ignored.
fn loads(decision: &RouteDecision, tier: &Tier, load: &dyn Fn(&Target) -> Load) -> Vec<Load> {
    let mut loads: Vec<Load> = tier.targets.iter().map(load).collect();
    let least = decision.policy.outlier.as_ref().map_or(0, |outlier| outlier.min_health_percent as usize);
    let healthy = loads.iter().filter(|load| !load.condition.is_ejected()).count();
    if healthy * 100 < least * loads.len() {
        loads.iter_mut().for_each(|load| load.condition = load.condition.readmitted());
    }
    loads
}

/// The index of one of a tier's targets that belong to the class, and if possible are not doubted.
pub(crate) fn choose(
    decision: &RouteDecision,
    tier: &Tier,
    loads: &[Load],
    class: fn(&Load) -> bool,
    tie_break: &TieBreak<'_>,
) -> Option<usize> {
    if !loads.iter().any(class) {
        return None;
    }

    let is_undoubted = |load: &Load| class(load) && !load.condition.is_doubted();
    let has_undoubted = loads.iter().any(is_undoubted);
    let usable =
        |index: usize| loads.get(index).is_some_and(|it| if has_undoubted { is_undoubted(it) } else { class(it) });
    if let Some((ring, hash)) = hashed(decision, tier, tie_break) {
        return ring.lookup(hash, &usable);
    }

    let warmup = decision.policy.warmup.as_ref();
    let candidates: Vec<WeightedTarget> = (0..tier.targets.len())
        .filter(|index| usable(*index))
        .map(|index| WeightedTarget {
            index,
            weight: warmup_weight(tier.targets[index].weight(), loads[index].age, warmup),
            load: loads[index],
        })
        .collect();
    let weights = candidates.iter().map(|candidate| candidate.weight).collect();

    // Only the turns and random numbers that hit an unusable target come here, and they could all hit one candidate.
    let balancer = match &decision.policy.balancer {
        Balancer::RoundRobin if candidates.len() < tier.targets.len() => &Balancer::Random,
        balancer => balancer,
    };
    let tie_break = TieBreak { entropy: hash_of("", tie_break.entropy), ..*tie_break };
    by_balancer(balancer, &weights, |index| candidates.get(index).copied(), &tie_break)
}

#[derive(Clone, Copy)]
struct WeightedTarget {
    index: usize,
    weight: u64,
    load: Load,
}

/// `candidate` returns the target that has a weight, unless it is unusable.
fn by_balancer(
    balancer: &Balancer,
    weights: &Weights,
    candidate: impl Fn(usize) -> Option<WeightedTarget>,
    tie_break: &TieBreak<'_>,
) -> Option<usize> {
    let chosen = match balancer {
        Balancer::LeastRequest => {
            // The two halves of the entropy are independent random numbers.
            let one = weights.at(tie_break.entropy >> 32)?;
            let two = weights.at(tie_break.entropy & 0xffff_ffff)?;
            if one == two { candidate(one)? } else { less_busy(candidate(one)?, candidate(two)?) }
        }
        Balancer::RoundRobin => candidate(weights.at_turn(tie_break.round_robin_counter)?)?,
        Balancer::Random | Balancer::Passthrough | Balancer::ConsistentHash { .. } => {
            candidate(weights.at(tie_break.entropy >> 16)?)?
        }
    };
    Some(chosen.index)
}

/// Returns the target with fewer requests per weight. A target must not win by failing quickly, and a silent target
/// loses against one with any share of errors.
fn less_busy(one: WeightedTarget, two: WeightedTarget) -> WeightedTarget {
    let is_one = if one.load.condition.is_silent() != two.load.condition.is_silent() {
        two.load.condition.is_silent()
    } else if one.load.is_failing() || two.load.is_failing() {
        let least = one.weight.min(two.weight).max(1) as f32;
        let cost = |it: WeightedTarget| it.load.cost(it.weight as f32 / least);
        cost(one) <= cost(two)
    } else {
        let scaled = |load: Load, weight| u64::from(load.active).saturating_mul(weight);
        scaled(one.load, two.weight) <= scaled(two.load, one.weight)
    };

    if is_one { one } else { two }
}

/// As in Envoy: the greater of the minimum share and time ^ (1 / aggression).
pub(super) fn warmup_share(age: Duration, warmup: &Warmup) -> f64 {
    let time = (age.as_secs_f64() / warmup.duration.as_secs_f64().max(0.001)).min(1.0);
    time.powf(1.0 / warmup.aggression.max(0.01)).max(warmup.minimum_percent / 100.0).clamp(0.0, 1.0)
}

/// The weight of a target in its slow start.
fn warmup_weight(weight: u32, age: Option<Duration>, warmup: Option<&Warmup>) -> u64 {
    const FINE: f64 = 1000.0;
    let Some(warmup) = warmup else { return u64::from(weight) };
    let share = age.map_or(1.0, |age| warmup_share(age, warmup));
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "at most 1000 times a u32")]
    let warmed = (f64::from(weight) * FINE * share) as u64;
    warmed.max(u64::from(weight > 0))
}

#[cfg(test)]
mod tests;
