//! The order of clusters, by ClusterTrafficPolicy, weights and drains.

use std::sync::{Arc, LazyLock};

use super::context::Context;
use super::decision::{CrossClusterRouting, LocalTiers, RouteDecision, Target, Tier};
use super::draw::{DrawPurpose, draw};
use super::locality::{self, TargetCandidate};
use crate::model::{ClusterMode, ClusterName, ClusterTier, ClusterTraffic, Reason, Service, View};

/// Without a policy of the service.
static DEFAULT: LazyLock<Arc<ClusterTraffic>> = LazyLock::new(Arc::default);

/// The cluster traffic rules of a service.
pub(super) fn rules(service: &Service) -> &Arc<ClusterTraffic> {
    service.config.clusters.as_ref().unwrap_or(&DEFAULT)
}

/// Whether the order of a service's clusters may differ between requests: by weights, or while one drains.
pub(super) fn is_order_drawn(view: &View, service: &Service) -> bool {
    let drains = |name| view.clusters.get(name).is_some_and(|cluster| (1..100).contains(&cluster.share_percent));
    let mut named = rules(service).tiers.iter().flat_map(|tier| &tier.clusters);
    !service.imports.is_empty() && (named.any(|cluster| cluster.weight.is_some()) || service.imports.keys().any(drains))
}

/// The targets that a service may have.
pub(super) struct ServiceCandidates<'a> {
    pub(super) local: Vec<TargetCandidate<'a>>,
    pub(super) remote: Vec<TargetCandidate<'a>>,
    /// Local endpoints that match, ready or not.
    pub(super) local_endpoints: usize,
}

/// Orders the candidates, and records in the decision how requests are divided between clusters.
pub(super) fn tiers(
    context: &Context<'_>,
    service: &Service,
    candidates: ServiceCandidates<'_>,
    decision: &mut RouteDecision,
) -> Vec<Tier> {
    let rules = rules(service);
    let ServiceCandidates { local, remote, local_endpoints } = candidates;
    if let Some(origin) = &rules.origin {
        decision.reasons.push(Reason::ClusterPolicy { object: origin.clone(), mode: rules.mode.as_str() });
    }
    let (remote, draining) = split_off_draining(context, remote, decision);
    let policy = Arc::clone(&decision.policy);
    let by_locality = |local, remote| locality::tiers(context, &policy.locality, local, remote);
    let mut tiers = match rules.mode {
        ClusterMode::Weighted => {
            let own = context.view.cluster();
            let all = local.into_iter().chain(remote).collect();
            order_by_tiers(context, rules, all, own, decision)
                .into_iter()
                .flat_map(|part| by_locality(Vec::new(), part))
                .collect()
        }
        _ if rules.tiers.is_empty() => by_locality(local, remote),
        _ => {
            let mut tiers = by_locality(local, Vec::new());
            let parts = order_by_tiers(context, rules, remote, None, decision);
            tiers.extend(parts.into_iter().flat_map(|part| by_locality(Vec::new(), part)));
            tiers
        }
    };
    tiers.extend(by_locality(Vec::new(), draining));
    decision.cross_cluster = cross_cluster(rules, &tiers, local_endpoints);
    tiers
}

/// Splits off the draining clusters that this request avoids: they are the last resort.
fn split_off_draining<'a>(
    context: &Context<'_>,
    remote: Vec<TargetCandidate<'a>>,
    decision: &mut RouteDecision,
) -> (Vec<TargetCandidate<'a>>, Vec<TargetCandidate<'a>>) {
    let spared = |cluster: &ClusterName| {
        let index = context.view.clusters.keys().position(|name| name == cluster)?;
        let share = context.view.clusters.get(cluster)?.share_percent;
        let drawn = draw(context.request.entropy, DrawPurpose::Draining(index)) % 100;
        (drawn >= u64::from(share)).then_some(share)
    };
    let mut noted: Vec<&ClusterName> = Vec::new();
    remote.into_iter().partition(|candidate| {
        let Some(cluster) = candidate.cluster else { return true };
        let Some(percent) = spared(cluster) else { return true };
        if !noted.contains(&cluster) {
            noted.push(cluster);
            decision.reasons.push(Reason::Draining { cluster: cluster.clone(), percent });
        }
        false
    })
}

/// Candidates in the order of the tiers, one part after the other; clusters that no tier names come last.
fn order_by_tiers<'a>(
    context: &Context<'_>,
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
    for (number, tier) in rules.tiers.iter().enumerate() {
        let names: Vec<&ClusterName> = tier.clusters.iter().map(|weighted| &weighted.cluster).collect();
        let part: Vec<TargetCandidate<'a>> = take(&names);
        parts.extend(by_weight(context, (number, tier), part, own, decision));
    }
    parts.push(candidates);
    parts
}

/// The clusters of a weighted tier one after the other, in random order by weight; those of weight 0 come last. Without
/// weights they are one part.
fn by_weight<'a>(
    context: &Context<'_>,
    (number, tier): (usize, &ClusterTier),
    mut part: Vec<TargetCandidate<'a>>,
    own: Option<&ClusterName>,
    decision: &mut RouteDecision,
) -> Vec<Vec<TargetCandidate<'a>>> {
    let is_of = |candidate: &TargetCandidate<'_>, name: &ClusterName| candidate.cluster.or(own) == Some(name);
    let there =
        tier.clusters.iter().filter(|weighted| part.iter().any(|candidate| is_of(candidate, &weighted.cluster)));
    let mut left: Vec<(&ClusterName, u32)> =
        there.filter_map(|weighted| Some((&weighted.cluster, weighted.weight?))).collect();
    if left.is_empty() {
        return vec![part];
    }
    let mut entropy = draw(context.request.entropy, DrawPurpose::Cluster(number));
    let mut parts = Vec::new();
    let of: u32 = left.iter().map(|(_, weight)| *weight).sum();
    while !left.is_empty() {
        let (name, weight) = left.remove(index_by_weight(&left, entropy));
        if parts.is_empty() && !left.is_empty() {
            decision.reasons.push(Reason::Weighted { destination: format!("cluster {name}"), weight, of });
        }
        let (chosen, others) = part.into_iter().partition(|candidate| is_of(candidate, name));
        part = others;
        parts.push(chosen);
        entropy = draw(entropy, DrawPurpose::Cluster(number));
    }
    parts
}

/// The index of one of them, by weight.
fn index_by_weight(clusters: &[(&ClusterName, u32)], entropy: u64) -> usize {
    let total: u64 = clusters.iter().map(|(_, weight)| u64::from(*weight)).sum();
    let point = (u128::from(entropy) * u128::from(total)) >> 64;
    let mut left = u64::try_from(point).unwrap_or_default();
    let hit = clusters.iter().position(|(_, weight)| {
        let hit = left < u64::from(*weight);
        left = left.saturating_sub(u64::from(*weight));
        hit
    });
    hit.unwrap_or(0)
}

/// How requests are divided; `None` unless there is another cluster to use.
fn cross_cluster(rules: &Arc<ClusterTraffic>, tiers: &[Tier], local_endpoints: usize) -> Option<CrossClusterRouting> {
    let is_remote = |target: &Target| target.cluster().is_some();
    let any = |tier: &Tier| tier.targets.iter().any(is_remote);
    let local_tiers = tiers.iter().position(any)?;
    let apart = tiers[local_tiers..].iter().all(|tier| tier.targets.iter().all(is_remote));
    let is_first = rules.mode == ClusterMode::LocalFirst && apart && local_endpoints > 0;
    let local = is_first.then_some(LocalTiers { tiers: local_tiers, endpoints: local_endpoints });
    Some(CrossClusterRouting { rules: Arc::clone(rules), local })
}
