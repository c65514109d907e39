//! What a newer view means for a request or a UDP flow that has been routed already.

use std::sync::Arc;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome, ServiceScope};
use super::tier::Target;
use super::{RouteRequest, destination, withdrawn};
use crate::model::{Denial, Destination, Host, HttpAction, ServiceName, TrafficPolicy, View};

/// Returns the decision with the targets that its service, port and subset have in a newer view. The rule is kept,
/// because it has already rewritten the request. Returns `None` if the client needs exactly the target that it chose,
/// or the traffic policy has changed.
pub fn retarget(view: &View, decision: &RouteDecision, entropy: u64) -> Option<RouteDecision> {
    let service = decision.service.clone()?;
    let host = match decision.service_scope()? {
        ServiceScope::Cluster => Host::Cluster(service),
        ServiceScope::Clusterset => Host::Clusterset(service),
    };
    let tls = decision.rule.as_ref().zip(decision.destination).and_then(|(rule, index)| match &rule.action {
        HttpAction::Route(destinations) => destinations.get(index)?.destination.tls.clone(),
        _ => None,
    });
    let scope = decision.backend_scope.clone();
    let destination = Destination { host, subset: decision.subset.clone(), port: Some(decision.port), tls, scope };

    let mut request = RouteRequest { entropy, ..RouteRequest::to(&destination.host, decision.port) };
    request.connection.udp = decision.protocol.is_udp();
    let context = Context::new(view, &request);
    let mut newer = RouteDecision {
        affinity: decision.affinity.clone(),
        is_rollout: decision.is_rollout,
        ..RouteDecision::undecided(view, &request)
    };
    destination::decide(&context, &destination, None, &mut newer);
    withdrawn::reject_passthrough(&context, &mut newer);

    let RouteDecision { revision, service, policy, outcome, cross_cluster, .. } = newer;
    // The targets say whether mTLS is expected, which is right only together with their own policy.
    let fits = outcome == RouteOutcome::Refuse || (service == decision.service && policy == decision.policy);
    fits.then(|| RouteDecision { revision, outcome, cross_cluster, ..decision.clone() })
}

/// Returns the traffic policy that a view has for a port of a service, or `None` if it lacks the service or the subset.
pub fn traffic_policy(
    view: &View,
    service: &ServiceName,
    subset: Option<&str>,
    port: u16,
) -> Option<Arc<TrafficPolicy>> {
    let host = Host::Clusterset(service.clone());
    let request = RouteRequest::to(&host, port);
    let rules = Context::new(view, &request).destination_rules(view.services.get(service)?);

    let policies = match (rules, subset) {
        (None, None) => return Some(Arc::default()),
        (Some(rules), None) => &rules.policy,
        (rules, Some(name)) => &rules?.subsets.get(name)?.policy,
    };
    Some(Arc::clone(policies.of_port(port)))
}

/// Whether a UDP flow must be routed again. `target` is its destination, or `None` if it is passed through. Both
/// decisions must be made with the same entropy.
///
/// A flow stays while other endpoints come and go. It moves when its own endpoint is no longer a target, or when other
/// targets have become preferable, as after a drain or a failback.
pub fn must_reroute(before: &RouteDecision, after: &RouteDecision, target: Option<&Target>) -> bool {
    if after.denial() == Some(Denial::ConfigUnavailable) {
        return false;
    }
    let Some(target) = target else { return after.outcome != before.outcome };
    let tier = |decision: &RouteDecision| {
        let RouteOutcome::Forward { tiers } = &decision.outcome else { return None };
        tiers.iter().position(|tier| tier.targets.iter().any(|listed| listed.is_same_as(target)))
    };
    tier(after).is_none_or(|now| tier(before).is_some_and(|earlier| now > earlier))
}
