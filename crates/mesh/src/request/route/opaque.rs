//! Applies the TLS and TCP rules of a connection.

use super::context::Context;
use super::decision::RouteDecision;
use super::host_routes::has_tls_rule;
use super::lookup::ResolvedService;
use super::opaque_match::{tcp_rule, tls_rule};
use super::rollout::RuleDestinations;
use super::weighted::route_to_weighted_destination;
use crate::model::{HostRoutes, MESH_GATEWAY, Reason, TcpRule, TlsRule};

/// Decides by the rules of a service's host; `false` when none matches the connection, which then goes to the service.
pub(super) fn by_rules<'a>(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    routes: impl Iterator<Item = &'a HostRoutes>,
    decision: &mut RouteDecision,
) -> bool {
    let routes: Vec<&HostRoutes> = routes.collect();
    let tls = routes.iter().flat_map(|routes| &routes.tls).map(|rule| (MESH_GATEWAY, rule));
    if let Some(rule) = tls_rule(context, tls) {
        apply_tls(context, rule, Some(resolved), decision);
        return true;
    }
    // A name that no rule has is like an unknown host: it goes where the client sent it, unless only known hosts are allowed.
    let concerned = routes.iter().any(|routes| has_tls_rule(context, routes));
    if context.request.connection.sni.is_some() && concerned && context.is_restricted() {
        decision.no_route(routes.first().map(|routes| &routes.origin));
        return true;
    }
    let tcp = routes.iter().flat_map(|routes| &routes.tcp).map(|rule| (MESH_GATEWAY, rule));
    if let Some(rule) = tcp_rule(context, tcp) {
        apply_tcp(context, rule, Some(resolved), decision);
        return true;
    }
    false
}

pub(super) fn apply_tls(
    context: &Context<'_>,
    rule: &TlsRule,
    requested_service: Option<&ResolvedService<'_>>,
    decision: &mut RouteDecision,
) {
    decision.reasons.push(Reason::Rule { origin: rule.origin.clone() });
    let all = RuleDestinations { origin: &rule.origin, weighted: &rule.destinations, unweighted: &rule.unweighted };
    route_to_weighted_destination(context, all, requested_service, decision);
}

pub(super) fn apply_tcp(
    context: &Context<'_>,
    rule: &TcpRule,
    requested_service: Option<&ResolvedService<'_>>,
    decision: &mut RouteDecision,
) {
    decision.reasons.push(Reason::Rule { origin: rule.origin.clone() });
    let all = RuleDestinations { origin: &rule.origin, weighted: &rule.destinations, unweighted: &rule.unweighted };
    route_to_weighted_destination(context, all, requested_service, decision);
}
