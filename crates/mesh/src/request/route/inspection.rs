//! What a sidecar must read of a captured stream before it can decide where it goes.

use std::net::IpAddr;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome};
use super::entries::{self, NamedBy};
use super::lookup::{self, LookupResult, ResolvedService};
use super::{RouteRequest, destination, host_routes, scope};
use crate::model::{ConnectionMatch, Host, Protocol, Reason, Service, View};

/// How to read a captured stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Inspection {
    /// The protocol of the dialled port. With [`Protocol::Auto`], the first bytes tell whether it is HTTP.
    pub protocol: Protocol,
    /// The address does not identify a host, so the `Host` header of each request does.
    pub needs_host_header: bool,
    /// The name in a ClientHello can change the decision.
    pub needs_sni: bool,
    /// The configuration expects HTTP or TLS here, so a silent client is late rather than waiting for the server.
    pub is_client_first: bool,
}

/// Decides how to read a stream. `decision` is the route of `request`, of which no byte is known yet.
pub fn inspection(view: &View, request: &RouteRequest<'_>, decision: &RouteDecision) -> Inspection {
    let context = &Context::new(view, request);
    let dialled = match lookup::find(context, request.host, NamedBy::Client) {
        LookupResult::Service(dialled) => Some(dialled),
        _ => None,
    };
    let known = of_host(context, dialled.as_ref(), decision);
    let Host::Address(address) = *request.host else { return known };
    if decision.reasons.contains(&Reason::NotInMesh) {
        return of_unknown_address(context, address, known.protocol);
    }
    match dialled.filter(|it| it.service.name.is_service_entry()).map(|it| it.service) {
        // The entry has the connection only because of its port, so a host with a name goes first.
        Some(entry) if entries::closeness(entry, address).is_none() => {
            let protocol = entry.port(request.port).map_or(Protocol::Auto, |port| port.protocol);
            let by_name = of_entries(context, address, protocol);
            Inspection { is_client_first: known.is_client_first, ..by_name }
        }
        // An entry for TLS may have the same network.
        Some(entry) if !entry.cluster_addresses.contains(&address) => {
            let is_for_tls = |it: &Service| is_tls_network(context, it, address);
            Inspection { needs_sni: known.needs_sni || visible_entries(context).any(is_for_tls), ..known }
        }
        _ => known,
    }
}

fn of_host(context: &Context<'_>, dialled: Option<&ResolvedService<'_>>, decision: &RouteDecision) -> Inspection {
    // A TCP rule can lead to a port with another protocol, which says nothing about what the client sends.
    let routed =
        dialled.filter(|it| (it.pod.is_none() || it.service.headless) && it.attached_routes(context).is_none());
    let declared = routed.filter(|_| decision.service.is_some()).and_then(|it| {
        destination::protocol(it.service, it.pod.map_or(context.request.port, |pod| pod.service_port), false)
    });
    let protocol = match declared.unwrap_or(decision.protocol) {
        Protocol::Auto if decision.outcome == RouteOutcome::Passthrough => Protocol::Tcp,
        protocol => protocol,
    };
    let routes = || routed.into_iter().flat_map(|it| host_routes::of_client(context, it.service, it.clusterset));
    let needs_sni = routes().any(|routes| host_routes::has_tls_rule(context, routes));
    // No server can speak first, but a request may be routed elsewhere.
    let has_only_requests = protocol == Protocol::Auto
        && decision.outcome == RouteOutcome::Refuse
        && routes().any(|routes| host_routes::has_http_rule(context, routes));
    // A TLS rule without a port also covers the ports of the host at which the server speaks first.
    let conditions = || routes().flat_map(|routes| &routes.tls).flat_map(|rule| &rule.matches);
    let is_tls_port = needs_sni
        && (conditions().any(|condition| condition.port == Some(context.request.port))
            || routed.is_some_and(|it| declares_tls(context, it.service))
            || decision.outcome == RouteOutcome::Refuse);
    Inspection { protocol, needs_host_header: false, needs_sni, is_client_first: is_tls_port || has_only_requests }
}

/// Bytes are relayed unchanged, unless a known service may use HTTP on this port or an entry has the port.
fn of_unknown_address(context: &Context<'_>, address: IpAddr, protocol: Protocol) -> Inspection {
    let mut services = context.view.services.values();
    let protocol = match services.any(|service| may_speak_http(context, service)) {
        true if !protocol.is_http() => Protocol::Auto,
        _ => protocol,
    };
    let by_name = of_entries(context, address, protocol);
    // Another namespace's entry must not delay the connections to a pod of the mesh.
    Inspection { is_client_first: by_name.is_client_first && lookup::meshed_pod(context, address).is_none(), ..by_name }
}

/// What the entries that only names tell apart need at the dialled port.
fn of_entries(context: &Context<'_>, address: IpAddr, protocol: Protocol) -> Inspection {
    let mut found = Inspection { protocol, needs_host_header: false, needs_sni: false, is_client_first: false };
    for entry in visible_entries(context) {
        if host_routes::is_unregistered(entry) {
            found.needs_sni |= host_routes::concern_request(context, entry);
        }
        if context.request.port == host_routes::DEFAULT_HTTP_PORT && !protocol.is_http() {
            let mut routes = host_routes::of_client(context, entry, false);
            if routes.any(|routes| host_routes::has_http_rule(context, routes)) {
                found.protocol = Protocol::Auto;
                found.is_client_first = true;
            }
        }
        let port = entry.port(context.request.port).filter(|_| scope::reaches(context, entry, false));
        let Some(port) = port else { continue };
        if may_speak_http(context, entry) && !protocol.is_http() {
            found.protocol = Protocol::Auto;
        }
        found.needs_sni = true;
        found.is_client_first |= port.protocol.is_http()
            || entries::connection_match(context, entry) == Some(ConnectionMatch::Sni)
            || is_tls_network(context, entry, address);
    }
    Inspection { needs_host_header: found.protocol.is_http() || found.protocol == Protocol::Auto, ..found }
}

fn visible_entries<'a>(context: &Context<'a>) -> impl Iterator<Item = &'a Service> {
    context.view.service_entries.values().map(AsRef::as_ref).filter(|entry| context.sees_service(entry))
}

fn may_speak_http(context: &Context<'_>, service: &Service) -> bool {
    service.port(context.request.port).is_some_and(|port| port.protocol.is_http() || port.protocol == Protocol::Auto)
}

fn declares_tls(context: &Context<'_>, entry: &Service) -> bool {
    matches!(entries::connection_match(context, entry), Some(ConnectionMatch::Sni | ConnectionMatch::NetworkAndSni))
}

fn is_tls_network(context: &Context<'_>, entry: &Service, address: IpAddr) -> bool {
    declares_tls(context, entry) && entries::closeness(entry, address).is_some()
}
