//! The choice among the weighted destinations of an HTTP, TLS or TCP rule.

use std::sync::Arc;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome};
use super::lookup::ResolvedService;
use super::rollout::{RuleDestinations, has_weights};
use super::tier::Tier;
use super::{clusters, destination, draw};
use crate::model::{Destination, Reason};

/// Chooses one of the destinations by weight and decides on its targets; returns its index.
pub(super) fn route_to_weighted_destination(
    context: &Context<'_>,
    rule: RuleDestinations<'_>,
    requested_service: Option<&ResolvedService<'_>>,
    decision: &mut RouteDecision,
) -> Option<usize> {
    let destinations = rule.weighted;
    let drawn = draw::destination(destinations, context.request.entropy);
    let Some((index, chosen, of)) = drawn.and_then(|(index, of)| Some((index, destinations.get(index)?, of))) else {
        decision.refuse(Reason::NoRoute);
        return None;
    };
    if destinations.len() > 1 {
        let destination = destination::describe(&chosen.destination);
        let of = u32::try_from(of).unwrap_or(u32::MAX);
        decision.reasons.push(Reason::Weighted { destination, weight: chosen.weight, of });
    }
    route_to_destination(context, rule, &chosen.destination, requested_service, decision);
    Some(index)
}

/// Decides on the targets of one destination of a rule.
pub(super) fn route_to_destination(
    context: &Context<'_>,
    rule: RuleDestinations<'_>,
    chosen: &Destination,
    requested_service: Option<&ResolvedService<'_>>,
    decision: &mut RouteDecision,
) {
    decision.is_rollout = rule.divides(chosen);
    destination::decide(context, chosen, requested_service, decision);
    let rollout = || requested_service.filter(|it| fails_over(context, rule, it));
    if decision.outcome == RouteOutcome::Refuse
        && let Some(requested) = rollout()
        && decision.missing_service.is_none()
        && decision.reasons.pop_if(|reason| *reason == Reason::NoEndpoint).is_some()
    {
        to_other_clusters(context, requested, decision);
    } else if decision.cross_cluster.is_none()
        && clusters::spares_local(
            context.view,
            decision.affinity.as_ref().map_or(context.request.entropy, |it| it.hash),
        )
        && let Some(requested) = rollout()
    {
        evacuate(context, requested, decision);
    }
}

/// Puts the other clusters' rollouts before the local stable or canary Service.
fn evacuate(context: &Context<'_>, requested: &ResolvedService<'_>, decision: &mut RouteDecision) {
    let mut moved = decision.clone();
    clusters::note_evacuation(context.view, &mut moved);
    to_other_clusters(context, requested, &mut moved);
    // The local targets say whether mTLS is expected, which is right only with the TLS settings of their own policy.
    if let (RouteOutcome::Forward { tiers: remote }, RouteOutcome::Forward { tiers: local }) =
        (&moved.outcome, &decision.outcome)
        && moved.policy.tls == decision.policy.tls
        && remote[0].targets.iter().all(|it| context.view.share_percent(it.cluster()) > 0)
    {
        moved.outcome = RouteOutcome::Forward { tiers: remote.iter().chain(local.iter()).cloned().collect() };
        moved.cross_cluster.iter_mut().for_each(|routing| routing.is_evacuated = true);
        *decision = moved;
    }
}

/// Whether the rule is a rollout with Services, and another cluster has a rollout of the requested service too.
fn fails_over(context: &Context<'_>, rule: RuleDestinations<'_>, requested: &ResolvedService<'_>) -> bool {
    let service = requested.service;
    (requested.clusterset || service.global)
        && rule.divides_among_services(service)
        && service.imports.values().any(|import| has_weights(import, context.request.port))
}

/// The local pods of the service may be those of a version without weight.
fn to_other_clusters(context: &Context<'_>, requested: &ResolvedService<'_>, decision: &mut RouteDecision) {
    decision.policy = Default::default();
    decision.policy_origin = None;
    destination::by_default(context, requested, decision);
    let RouteOutcome::Forward { tiers } = &decision.outcome else { return };
    let remote = |tier: &Tier| Vec::from_iter(tier.targets.iter().filter(|it| it.cluster().is_some()).cloned());
    let tiers: Arc<[Tier]> = tiers.iter().map(remote).filter(|it| !it.is_empty()).map(Tier::new).collect();
    decision.balanced_over = None;
    if let Some(routing) = &mut decision.cross_cluster {
        routing.local = None;
        routing.is_evacuated = false;
    }
    if tiers.is_empty() {
        return decision.refuse(Reason::NoEndpoint);
    }
    decision.outcome = RouteOutcome::Forward { tiers };
}
