//! Which HTTP rule applies, and what it does.

use std::sync::Arc;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome};
use super::draw::{self, DrawPurpose};
use super::lookup::ResolvedService;
use super::matching::{SelectedRule, select};
use super::rollout::RuleDestinations;
use super::weighted::route_to_weighted_destination;
use super::{EntryPoint, destination, host_routes, opaque, redirect, sessions};
use crate::model::{Destination, FaultInjection, HostRoutes, HttpAction, HttpRule, MESH_GATEWAY, Reason};
use crate::request::HttpRequest;

/// Decides for a client's own requests: by its mesh routes, else by the first VirtualService, else by the service alone.
pub(super) fn decide(context: &Context<'_>, resolved: &ResolvedService<'_>, decision: &mut RouteDecision) {
    if let Some(routes) = resolved.attached_routes(context) {
        return by_attached_routes(context, routes, decision);
    }
    let applies = !is_named_by_accident(context, resolved) || host_routes::apply_by_name(context, resolved.service);
    if !(applies && by_virtual_services(context, resolved, decision)) {
        destination::by_default(context, resolved, decision);
    }
}

/// Whether the client dialled another server, at a port that the host in its request does not have.
fn is_named_by_accident(context: &Context<'_>, resolved: &ResolvedService<'_>) -> bool {
    let service = resolved.service;
    let mut own = service.cluster_addresses.iter().chain(&service.clusterset_addresses);
    resolved.pod.is_none()
        && destination::protocol(service, context.request.port, false).is_none()
        && context.request.connection.destination_ip.is_some_and(|dialled| !own.any(|it| *it == dialled))
}

/// `false` if no rule is for the request.
pub(super) fn by_virtual_services(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    decision: &mut RouteDecision,
) -> bool {
    let routes = host_routes::of_client(context, resolved.service, resolved.clusterset);
    match context.request.http {
        Some(http) => by_http_rules(context, resolved, http, routes, decision),
        None => opaque::by_rules(context, resolved, routes, decision),
    }
}

/// A backend names its scope by its kind, so the requested service does not widen it as it does for a VirtualService.
fn by_attached_routes(context: &Context<'_>, routes: &HostRoutes, decision: &mut RouteDecision) {
    let selected = context.request.http.and_then(|http| select(context, MESH_GATEWAY, http, &routes.http));
    match (selected, routes.tcp.first()) {
        (Some(selected), _) => apply(context, &selected, None, decision),
        (None, Some(rule)) => opaque::apply_tcp(context, rule, None, decision),
        (None, None) => decision.no_route(Some(&routes.origin)),
    }
}

/// Only the first object applies, unless all of its rules are for other clients or ports. Even then, it hides the
/// objects for less specific hosts.
fn by_http_rules<'a>(
    context: &Context<'_>,
    resolved: &ResolvedService<'_>,
    http: &HttpRequest<'_>,
    routes: impl Iterator<Item = &'a HostRoutes>,
    decision: &mut RouteDecision,
) -> bool {
    let mut routes = routes.peekable();
    let most_specific = routes.peek().copied().and_then(|first| first.wildcard.as_ref());
    for routes in routes.take_while(|routes| routes.wildcard.as_ref() == most_specific) {
        if let Some(selected) = select(context, MESH_GATEWAY, http, &routes.http) {
            apply(context, &selected, Some(resolved), decision);
            return true;
        }
        if host_routes::has_http_rule(context, routes) {
            decision.no_route(Some(&routes.origin));
            return true;
        }
    }
    false
}

/// Applies a rule. `requested_service` is the service that the client requested, which a gateway does not know.
pub(super) fn apply(
    context: &Context<'_>,
    selected: &SelectedRule<'_>,
    requested_service: Option<&ResolvedService<'_>>,
    decision: &mut RouteDecision,
) {
    let rule = selected.rule;
    decision.reasons.push(Reason::Rule { origin: rule.origin.clone() });
    decision.rule = Some(Arc::clone(rule));
    decision.matched = selected.matched;
    decision.timeout = rule.timeout;
    if let Some(retry) = &rule.retry {
        decision.retry = retry.clone();
    }
    let fault = match context.request.entry_point {
        EntryPoint::Gateway(_) => rule.configured_fault(),
        // Sidecars do not query the authorizer of a rule.
        EntryPoint::Workload => rule.fault.as_ref(),
    };
    if let Some(fault) = fault {
        inject_fault(fault, context.request.entropy, decision);
    }
    match &rule.action {
        HttpAction::Route(_)
            if context.request.http.is_some_and(|http| super::edits::exceeds_rewrite_limits(rule, http)) =>
        {
            decision.reasons.push(Reason::Note { text: "uriRegexRewrite is too costly for this path".to_owned() });
            decision.refuse(Reason::Denied { denial: crate::model::Denial::Overloaded });
        }
        HttpAction::Route(destinations) => {
            let all = RuleDestinations { origin: &rule.origin, weighted: destinations, unweighted: &rule.unweighted };
            decision.destination = sessions::resume(context, destinations, decision)
                .or_else(|| route_to_weighted_destination(context, all, requested_service, decision));
            draw_mirrors(context, rule, decision);
        }
        HttpAction::Redirect(to) => {
            decision.outcome = match context.request.http {
                Some(http) => RouteOutcome::Redirect {
                    status: to.status,
                    location: redirect::location(to, selected, http, redirect::port_of_client(context, http)),
                },
                None => RouteOutcome::Refuse,
            };
        }
        HttpAction::Direct(_) => decision.outcome = RouteOutcome::Direct,
    }
}

/// Gives a request for a known service the retries of MeshConfig, unless its rule has its own.
pub(super) fn apply_default_retry(context: &Context<'_>, decision: &mut RouteDecision) {
    if let Some(retry) = context.workload().and_then(|workload| workload.config.default_retry.as_ref())
        && decision.service.is_some()
        && decision.rule.as_ref().is_none_or(|rule| rule.retry.is_none())
    {
        decision.retry = Arc::clone(retry);
    }
}

fn inject_fault(fault: &FaultInjection, entropy: u64, decision: &mut RouteDecision) {
    if let Some(delay) = fault.delay.filter(|delay| draw::hits(delay.share, entropy, DrawPurpose::Delay)) {
        decision.fault.delay = Some(delay.delay);
        decision.reasons.push(Reason::Fault { fault: "delay" });
    }
    if let Some(abort) = fault.abort.filter(|abort| draw::hits(abort.share, entropy, DrawPurpose::Abort)) {
        decision.fault.abort = Some(abort.with);
        decision.reasons.push(Reason::Fault { fault: "abort" });
    }
}

/// An aborted request is not forwarded, so it is not mirrored.
fn draw_mirrors(context: &Context<'_>, rule: &HttpRule, decision: &mut RouteDecision) {
    if decision.fault.abort.is_some() {
        return;
    }
    for (index, mirror) in rule.mirrors.iter().enumerate() {
        if draw::hits(mirror.share, context.request.entropy, DrawPurpose::Mirror(index)) {
            decision.note_missing_service(context.view, mirror.destination.host.service());
            let scope = context.scope_of(&mirror.destination).cloned();
            decision.mirrors.push(Destination { scope, ..mirror.destination.clone() });
        }
    }
}
