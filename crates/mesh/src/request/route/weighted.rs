//! The choice among the weighted destinations of an HTTP, TLS or TCP rule.

use super::context::Context;
use super::decision::RouteDecision;
use super::lookup::ResolvedService;
use super::{destination, draw};
use crate::model::{Reason, WeightedDestination};

/// Chooses one of the destinations by weight and decides on its targets; returns its index.
pub(super) fn route_to_weighted_destination(
    context: &Context<'_>,
    destinations: &[WeightedDestination],
    requested_service: Option<&ResolvedService<'_>>,
    decision: &mut RouteDecision,
) -> Option<usize> {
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
    destination::decide(context, &chosen.destination, requested_service, decision);
    Some(index)
}
