//! Which VirtualServices of a host apply to a sidecar's request.

use std::sync::Arc;

use super::context::Context;
use super::entry_names::{has_only_routes, wildcard_for};
use super::matching::is_for_client;
use super::{index, opaque_match, scope};
use crate::model::{ClientTls, HostRoutes, HttpRule, MESH_GATEWAY, Service};

/// The only port at which Istio applies the HTTP rules of a host that the client does not know at that port.
pub(super) const DEFAULT_HTTP_PORT: u16 = 80;

/// The VirtualServices that the client sees and its Sidecar imports, in order of precedence.
pub(super) fn of_client<'a>(
    context: &Context<'_>,
    service: &'a Service,
    is_clusterset: bool,
) -> impl Iterator<Item = &'a HostRoutes> {
    let of_clusterset = service.config.clusterset_routes.as_ref().filter(|_| is_clusterset);
    of_clusterset.unwrap_or(&service.config.routes).iter().map(Arc::as_ref).filter(move |routes| {
        routes.gateways.contains(MESH_GATEWAY)
            && context.sees(&routes.visible_to)
            && scope::imports(context, routes, service)
            && !(is_unregistered(service) && bypass_wildcard(context, routes, service))
    })
}

/// Whether a third namespace's routes for an unregistered host would take a request from a protected wildcard entry, where
/// Istio ignores them.
fn bypass_wildcard(context: &Context<'_>, routes: &HostRoutes, host: &Service) -> bool {
    let author = routes.origin.namespace.as_str();
    let applies_in_istio = context.request.http.is_some() && context.request.port == DEFAULT_HTTP_PORT;
    if applies_in_istio || context.workload().is_some_and(|client| client.namespace.as_str() == author) {
        return false;
    }
    let is_authors = |entry: &Service| entry.name.namespace().as_str() == author;
    let has_routes = |entry: &Service| entry.config.routes.iter().any(|it| it.origin == routes.origin);
    wildcard_for(context, host.name.name())
        .is_some_and(|entry| !is_authors(entry) && !has_routes(entry) && is_protected(context, entry))
}

/// Whether no namespace has a ServiceEntry for the host. Its routes then apply at every port.
pub(super) fn is_unregistered(service: &Service) -> bool {
    has_only_routes(service) && service.config.entry.as_ref().is_some_and(|entry| !entry.hidden)
}

/// Whether the routes of a host apply although the client does not know the host at the requested port.
pub(super) fn apply_by_name(context: &Context<'_>, service: &Service) -> bool {
    let has_full_name = |host: &str| match service.name.name().strip_prefix('*') {
        Some(suffix) => host.ends_with(suffix),
        None => host == scope::host_of(service),
    };
    let request = context.request;
    is_unregistered(service)
        || (request.http.is_none() && has_port_by_wildcard(context, service))
        || (request.port == DEFAULT_HTTP_PORT
            && request.http.is_some_and(|http| has_full_name(&http.host()))
            && of_client(context, service, false).any(|routes| {
                routes.wildcard.as_ref().is_none_or(|wildcard| scope::hides_all_services(context, wildcard, service))
            }))
}

/// Whether a wildcard entry opens the requested port for the host. Its connections must not bypass the host's routes.
fn has_port_by_wildcard(context: &Context<'_>, service: &Service) -> bool {
    let host = service.name.name();
    service.name.is_service_entry()
        && index::entries_for(context.view, host).any(|entry| {
            entry.name.name().strip_prefix('*').is_some_and(|suffix| host.ends_with(suffix))
                && entry.port(context.request.port).is_some()
                && context.sees_service(entry)
                && scope::reaches(context, entry, false)
        })
}

/// Whether a rule of the host is for this client, port and protocol.
pub(super) fn concern_request(context: &Context<'_>, service: &Service) -> bool {
    of_client(context, service, false).any(|routes| match context.request.http {
        Some(_) => has_http_rule(context, routes),
        None => {
            let tcp = routes.tcp.iter().map(|rule| (MESH_GATEWAY, rule));
            has_tls_rule(context, routes) || opaque_match::tcp_rule(context, tcp).is_some()
        }
    })
}

/// Whether an HTTP rule is for this client and port.
pub(super) fn has_http_rule(context: &Context<'_>, routes: &HostRoutes) -> bool {
    let concerns = |rule: &Arc<HttpRule>| {
        rule.matches.is_empty() || rule.matches.iter().any(|matched| is_for_client(context, MESH_GATEWAY, matched))
    };
    routes.http.iter().any(concerns)
}

/// Whether a TLS rule is for this client and port.
pub(super) fn has_tls_rule(context: &Context<'_>, routes: &HostRoutes) -> bool {
    let mut conditions = routes.tls.iter().flat_map(|rule| &rule.matches);
    conditions.any(|condition| opaque_match::tls_is_for_client(context, MESH_GATEWAY, condition))
}

/// Whether a request that bypasses the entry would lose its TLS, or a route such as that to an egress gateway.
pub(super) fn is_protected(context: &Context<'_>, entry: &Service) -> bool {
    let rules = context.destination_rules(entry);
    let has_tls = match rules.map(|rules| &rules.policy.of_port(context.request.port).tls) {
        Some(ClientTls::Mutual | ClientTls::Originate(_)) => true,
        Some(ClientTls::Disable) => false,
        Some(ClientTls::Auto) | None => entry.endpoints.iter().any(|endpoint| endpoint.identity.is_some()),
    };
    has_tls || concern_request(context, entry)
}
