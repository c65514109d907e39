//! The order of clusters, by ClusterTrafficPolicy, weights and drains.

use std::sync::{Arc, LazyLock};

use super::context::Context;
use super::decision::{CrossClusterRouting, LocalTiers, RouteDecision};
use super::draw::{self, DrawPurpose, draw};
use super::locality::{self, TargetCandidate};
use super::tier::Tier;
use crate::model::{ClusterMode, ClusterName, ClusterTier, ClusterTraffic, Reason, Service, View};

/// Without a policy of the service.
static DEFAULT: LazyLock<Arc<ClusterTraffic>> = LazyLock::new(Arc::default);

/// The cluster traffic rules of a service.
pub(super) fn rules(service: &Service) -> &Arc<ClusterTraffic> {
    service.config.clusters.as_ref().unwrap_or(&DEFAULT)
}

/// The most clusters whose draws are few enough to keep the targets of each: four weighted ones have 24 orders.
const KEPT_DRAWS_MAX: usize = 4;

/// The random part of the order of clusters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct ClusterDraw {
    /// The clusters that have weights, in the order in which this request tries them.
    weighted: Vec<ClusterName>,
    /// The draining clusters that this request avoids, with their remaining percentage.
    spared: Vec<(ClusterName, u32)>,
    spares_local: bool,
}

impl ClusterDraw {
    pub(super) fn new(view: &View, service: &Service, entropy: u64) -> Self {
        let spared = service.imports.keys().filter_map(|cluster| {
            let share = Some(view.clusters.get(cluster)?.share_percent).filter(|share| *share < 100)?;
            let index = view.clusters.keys().position(|name| name == cluster)?;
            (draw(entropy, DrawPurpose::Draining(index)) % 100 >= u64::from(share)).then(|| (cluster.clone(), share))
        });
        let mut weighted = Vec::new();
        for (number, tier) in rules(service).tiers.iter().enumerate() {
            let mut left: Vec<_> = weights_of(tier).collect();
            left.retain(|(name, _)| service.imports.contains_key(*name) || view.cluster() == Some(*name));
            let mut drawn = entropy;
            while !left.is_empty() {
                drawn = draw(drawn, DrawPurpose::Cluster(number));
                let index = draw::by_weight(left.iter().map(|(_, weight)| *weight), drawn).unwrap_or(0);
                weighted.push(left.remove(index).0.clone());
            }
        }
        Self {
            weighted,
            spared: spared.collect(),
            spares_local: !service.imports.is_empty() && spares_local(view, entropy),
        }
    }

    pub(super) fn is_worth_keeping(&self) -> bool {
        self.weighted.len() <= KEPT_DRAWS_MAX
    }
}

/// Whether an evacuation makes the local cluster the last resort of this request.
pub(super) fn spares_local(view: &View, entropy: u64) -> bool {
    view.evacuation().is_some_and(|share| draw(entropy, DrawPurpose::Evacuation) % 100 >= u64::from(share))
}

/// Replaces the reason that says that the local endpoints are preferred.
pub(super) fn note_evacuation(view: &View, decision: &mut RouteDecision) {
    let reason = view.cluster().cloned().map(|cluster| Reason::Draining { cluster, percent: view.share_percent(None) });
    if let Some(index) = decision.reasons.iter().rposition(|it| matches!(it, Reason::LocalFirst { .. })) {
        decision.reasons.splice(index..=index, reason);
    }
}

fn weights_of(tier: &ClusterTier) -> impl Iterator<Item = (&ClusterName, u32)> {
    tier.clusters.iter().filter_map(|weighted| Some((&weighted.cluster, weighted.weight?)))
}

/// The targets that a service may have.
pub(super) struct ServiceCandidates<'a> {
    pub(super) local: Vec<TargetCandidate<'a>>,
    pub(super) remote: RemoteCandidates<'a>,
    /// Local endpoints that match, ready or not.
    pub(super) local_endpoints: usize,
}

/// The targets in other clusters.
#[derive(Default)]
pub(super) struct RemoteCandidates<'a> {
    pub(super) preferred: Vec<TargetCandidate<'a>>,
    /// For an export that is out of date: the groups of listed pods, and the other splits that have a weight.
    pub(super) fallback: Vec<TargetCandidate<'a>>,
}

/// Orders the candidates, and records in the decision how requests are divided between clusters.
pub(super) fn tiers(
    context: &Context<'_>,
    service: &Service,
    candidates: ServiceCandidates<'_>,
    drawn: &ClusterDraw,
    decision: &mut RouteDecision,
) -> Vec<Tier> {
    let rules = rules(service);
    let ServiceCandidates { mut local, remote, local_endpoints } = candidates;
    if let Some(origin) = rules.origin_of(ClusterTraffic::MODE) {
        decision.reasons.push(Reason::ClusterPolicy { object: Arc::clone(origin), mode: rules.mode.as_str() });
    }
    let (fallback, draining_fallback) = split_off_draining(drawn, remote.fallback, decision);
    let (remote, draining) = split_off_draining(drawn, remote.preferred, decision);
    let mut evacuated = Vec::new();
    let is_evacuated = drawn.spares_local && !local.is_empty() && !remote.is_empty();
    if is_evacuated {
        evacuated = std::mem::take(&mut local);
        note_evacuation(context.view, decision);
    }
    let policy = Arc::clone(&decision.policy);
    let by_locality = |local, remote| locality::tiers(context, &policy.locality, local, remote);
    let own = context.view.cluster();
    let mut tiers: Vec<Tier> = match rules.mode {
        ClusterMode::Weighted => {
            let all = local.into_iter().chain(remote).collect();
            order_by_tiers(drawn, rules, all, own, decision)
                .into_iter()
                .flat_map(|part| by_locality(Vec::new(), part))
                .collect()
        }
        _ if rules.tiers.is_empty() => by_locality(local, remote),
        _ => {
            let mut tiers = by_locality(local, Vec::new());
            let parts = order_by_tiers(drawn, rules, remote, None, decision);
            tiers.extend(parts.into_iter().flat_map(|part| by_locality(Vec::new(), part)));
            tiers
        }
    };
    let regular_tiers = tiers.len();
    for last_resort in [fallback, evacuated, draining, draining_fallback] {
        tiers.extend(by_locality(Vec::new(), last_resort));
    }
    decision.cross_cluster = tiers.iter().any(has_remote_target).then(|| CrossClusterRouting {
        rules: Arc::clone(rules),
        local: local_tiers(rules, &tiers, local_endpoints),
        regular_tiers,
        is_evacuated,
    });
    tiers
}

/// Splits off the draining clusters that this request avoids: they are the last resort.
fn split_off_draining<'a>(
    drawn: &ClusterDraw,
    remote: Vec<TargetCandidate<'a>>,
    decision: &mut RouteDecision,
) -> (Vec<TargetCandidate<'a>>, Vec<TargetCandidate<'a>>) {
    remote.into_iter().partition(|candidate| {
        let spared = drawn.spared.iter().find(|(cluster, _)| candidate.cluster == Some(cluster));
        let Some((cluster, percent)) = spared.cloned() else { return true };
        let reason = Reason::Draining { cluster, percent };
        if !decision.reasons.contains(&reason) {
            decision.reasons.push(reason);
        }
        false
    })
}

/// Candidates in the order of the tiers, one part after the other; clusters that no tier names come last.
fn order_by_tiers<'a>(
    drawn: &ClusterDraw,
    rules: &ClusterTraffic,
    mut candidates: Vec<TargetCandidate<'a>>,
    own: Option<&ClusterName>,
    decision: &mut RouteDecision,
) -> Vec<Vec<TargetCandidate<'a>>> {
    let mut take = |clusters: &[&ClusterName]| {
        let (taken, left) = std::mem::take(&mut candidates)
            .into_iter()
            .partition(|candidate| candidate.cluster.or(own).is_some_and(|cluster| clusters.contains(&cluster)));
        candidates = left;
        taken
    };
    let mut parts: Vec<Vec<TargetCandidate<'a>>> = Vec::new();
    for tier in &rules.tiers {
        let names: Vec<&ClusterName> = tier.clusters.iter().map(|weighted| &weighted.cluster).collect();
        let part: Vec<TargetCandidate<'a>> = take(&names);
        parts.extend(by_weight(drawn, tier, part, own, decision));
    }
    parts.push(candidates);
    parts
}

/// The clusters of a weighted tier one after the other, in random order by weight; those of weight 0 come last. Without
/// weights they are one part.
fn by_weight<'a>(
    drawn: &ClusterDraw,
    tier: &ClusterTier,
    mut part: Vec<TargetCandidate<'a>>,
    own: Option<&ClusterName>,
    decision: &mut RouteDecision,
) -> Vec<Vec<TargetCandidate<'a>>> {
    let is_of = |candidate: &TargetCandidate<'_>, name: &ClusterName| candidate.cluster.or(own) == Some(name);
    let mut there: Vec<_> =
        weights_of(tier).filter(|(name, _)| part.iter().any(|candidate| is_of(candidate, name))).collect();
    if there.is_empty() {
        return vec![part];
    }
    there.sort_by_key(|(name, _)| drawn.weighted.iter().position(|known| known == *name));
    if let [(name, weight), _, ..] = there[..] {
        let of = there.iter().map(|(_, weight)| *weight).sum();
        decision.reasons.push(Reason::Weighted { destination: format!("cluster {name}"), weight, of });
    }
    there.iter().map(|(name, _)| part.extract_if(.., |candidate| is_of(candidate, name)).collect()).collect()
}

fn has_remote_target(tier: &Tier) -> bool {
    tier.targets.iter().any(|target| target.cluster().is_some())
}

/// The local cluster's part, if it comes before all others.
fn local_tiers(rules: &ClusterTraffic, tiers: &[Tier], endpoints: usize) -> Option<LocalTiers> {
    let count = tiers.iter().position(has_remote_target)?;
    let apart = tiers[count..].iter().flat_map(|tier| &tier.targets).all(|target| target.cluster().is_some());
    (rules.mode == ClusterMode::LocalFirst && apart && endpoints > 0).then_some(LocalTiers { tiers: count, endpoints })
}
