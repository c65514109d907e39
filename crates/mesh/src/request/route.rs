//! `route()`: where a request or a connection may go, in which order, and which identities to expect.
//!
//! The steps, each in a file of its own: find the service of the host ([`lookup`], [`entries`]) and whether the client may
//! reach it ([`scope`]); at a gateway the server and its routes ([`gateway`]); find the rule ([`rules`], [`matching`],
//! [`opaque`]) and choose one of its destinations ([`weighted`], [`draw`]); find its traffic policy and its targets
//! ([`destination`], [`targets`], [`remote`], [`splits`], [`clusters`], [`locality`], [`affinity`], [`sessions`]). The
//! rule's changes are applied when the request is forwarded ([`rewrite`], [`apply_headers`], [`cors`]).

mod affinity;
mod call;
mod clusters;
mod context;
mod cors;
mod decision;
mod destination;
mod draw;
mod edits;
mod entries;
mod entry_names;
mod evacuation;
mod gateway;
mod global_source;
mod host_routes;
mod index;
mod inspection;
mod locality;
mod lookup;
mod matching;
mod newer_view;
mod opaque;
mod opaque_match;
mod origination;
mod passthrough;
mod redirect;
mod remote;
mod request;
mod request_overrides;
mod rollout;
mod rules;
mod scope;
mod server_identity;
mod serving;
mod sessions;
mod splits;
mod targets;
mod tier;
mod unanswered;
mod weighted;
mod withdrawn;

use crate::model::{Destination, Host, Reason, View};
use context::Context;
use entries::NamedBy;
use lookup::{LookupResult, ResolvedService};

pub use call::{CallPurpose, OwnCall, route_call, route_check};
pub use cors::{CorsDecision, apply_cors, cors};
pub use decision::{
    Affinity, ClientChoice, CrossClusterRouting, InjectedFault, LocalTiers, ResumedSession, RouteDecision,
    RouteOutcome, ServiceScope, SetCookie,
};
pub use edits::{RequestEdits, apply_headers, header_operations, rewrite};
pub use evacuation::{Dependence, dependence, gateway_obstacles};
pub use global_source::is_number_of;
pub use index::has_address;
pub use inspection::{Inspection, inspection};
pub use newer_view::{must_reroute, retarget, traffic_policy};
pub use request::{EntryPoint, RouteRequest};
pub use request_overrides::{ENVOY_HEADER_PREFIX, REQUEST_OVERRIDE_HEADERS};
pub use serving::{GatewayBackends, Visitors, WhyVisitorsStay};
pub use sessions::{abandoned_session, session_after, session_cookie};
pub use tier::{Target, Tier};

/// Decides where a request may go. Ignores load and health: [`crate::request::pick`] chooses among the targets.
pub fn route(view: &View, request: &RouteRequest<'_>) -> RouteDecision {
    let context = Context::new(view, request);
    let mut decision = RouteDecision::undecided(view, request);
    match request.entry_point {
        EntryPoint::Workload => from_workload(&context, &mut decision),
        EntryPoint::Gateway(port) => gateway::decide(&context, port, &mut decision),
    }
    withdrawn::reject_passthrough(&context, &mut decision);
    if let Some(http) = request.http {
        rules::apply_default_retry(&context, &mut decision);
        request_overrides::apply_request_overrides(http, request.entry_point, &mut decision);
    }
    decision
}

/// Decides where a request to a destination may go, whatever rules its host has: for mirrors.
pub fn route_to(view: &View, destination: &Destination, request: &RouteRequest<'_>) -> RouteDecision {
    let context = Context::new(view, request);
    let mut decision = RouteDecision::undecided_without_client(view, request);
    destination::decide(&context, destination, None, &mut decision);
    withdrawn::reject_passthrough(&context, &mut decision);
    decision
}

fn from_workload(context: &Context<'_>, decision: &mut RouteDecision) {
    let host = context.request.host;
    if let Some((service, cluster)) = host.probed() {
        return destination::of_probe(context, service, cluster, decision);
    }
    let found = lookup::by_dialled_address(context, lookup::find(context, host, NamedBy::Client));
    if !matches!(&found, LookupResult::Service(resolved) if !resolved.wildcard) {
        decision.note_missing_service(context.view, host.service());
    }
    if let Host::Address(address) = host
        && !matches!(&found, LookupResult::Service(resolved) if resolved.entry().is_none())
    {
        let services = context.view.addresses.get(address).into_iter().flat_map(|entry| &entry.services);
        services.for_each(|service| decision.note_missing_service(context.view, Some(service)));
    }
    match found {
        LookupResult::Service(resolved) if scope::reaches(context, resolved.service, resolved.clusterset) => {
            decision.service = Some(resolved.service.name.clone());
            // A client that dials a pod gets this pod; rules apply to clients that dial the service. Clients of a
            // headless one dial pods. VirtualServices support HTTP, TLS and TCP only.
            let of_service = resolved.pod.is_none() || resolved.service.headless;
            if of_service && !context.request.connection.udp {
                rules::decide(context, &resolved, decision);
            } else {
                destination::by_default(context, &resolved, decision);
            }
        }
        // The address of a clusterset name exists only in the mesh.
        LookupResult::Service(resolved) if resolved.clusterset => {
            decision.reasons.push(Reason::Note { text: scope::not_listed_message(context) });
            decision.refuse(Reason::UnknownService);
        }
        LookupResult::Service(resolved) => {
            decision.reasons.push(Reason::Note { text: scope::not_listed_message(context) });
            to_hidden_host(context, &resolved, decision);
        }
        LookupResult::Missing(service) => {
            decision.note_missing_service(context.view, Some(&service));
            decision.reasons.push(Reason::Note { text: format!("it is an alias of {service}") });
            decision.refuse(Reason::UnknownService);
        }
        LookupResult::Unknown => decision.refuse(Reason::UnknownService),
        LookupResult::NotInMesh => match host.service().and_then(|name| context.view.services.get(name)) {
            Some(hidden) => to_hidden_host(context, &ResolvedService::of(hidden), decision),
            None => destination::route_unknown_host(context, decision),
        },
    }
}

/// A VirtualService that the client sees can route a host that a Sidecar or `exportTo` hides.
fn to_hidden_host(context: &Context<'_>, hidden: &ResolvedService<'_>, decision: &mut RouteDecision) {
    decision.service = Some(hidden.service.name.clone());
    let has_routes = !context.request.connection.udp && host_routes::apply_by_name(context, hidden.service);
    if !(has_routes && rules::by_virtual_services(context, hidden, decision)) {
        destination::route_unknown_host(context, decision);
    }
}

#[cfg(test)]
mod tests;
