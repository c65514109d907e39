//! What a client may reach: the egress hosts of its Sidecar.

use super::context::Context;
use crate::model::{EgressHost, HostPattern, HostRoutes, Namespace, Service};

/// Whether the client's Sidecar lists the host. Without a list everything that is visible can be reached.
pub(super) fn reaches(context: &Context<'_>, service: &Service, is_clusterset: bool) -> bool {
    let Some(mut hosts) = egress_hosts(context) else { return true };
    let own = host_of(service);
    let clusterset = is_clusterset.then(|| service.name.clusterset_host());
    let is_host =
        |pattern: &HostPattern| pattern.matches(&own) || clusterset.as_ref().is_some_and(|host| pattern.matches(host));
    hosts.any(|egress| includes(egress, service.name.namespace().as_str(), is_host))
}

/// Whether the client's Sidecar imports the routes: those of the namespaces that it lists the host under.
pub(super) fn imports(context: &Context<'_>, routes: &HostRoutes, service: &Service) -> bool {
    let Some(mut hosts) = egress_hosts(context) else { return true };
    let host = host_of(service);
    let written = routes.wildcard.as_ref().map_or(host.as_str(), HostPattern::as_str);
    // To list one host of a wildcard is to import its routes for all of its hosts.
    let is_covered = |listed: &HostPattern| written.strip_prefix('*').is_some_and(|end| listed.as_str().ends_with(end));
    hosts.any(|egress| {
        let is_host = |it: &HostPattern| it.matches(&host) || (*it == egress.host && is_covered(it));
        includes(egress, &routes.origin.namespace, is_host)
    })
}

/// Whether the client probably reaches none of the Services of a wildcard, of which one is hidden. Only then does Istio match
/// the wildcard by name. A sidecar knows only the Services that it calls, so this goes by what the Sidecar lists.
pub(super) fn hides_all_services(context: &Context<'_>, wildcard: &HostPattern, hidden: &Service) -> bool {
    if hidden.name.is_service_entry() {
        return false;
    }
    let all_of = |namespace: &Namespace| format!("*.{namespace}.svc.cluster.local");
    if reaches(context, hidden, false) {
        return wildcard.as_str() == all_of(hidden.name.namespace());
    }
    let covers = |one: &str, other: &str| one.strip_prefix('*').is_some_and(|end| other.ends_with(end));
    let overlap = |one: &str, other: &str| covers(one, other) || covers(other, one);
    !egress_hosts(context).into_iter().flatten().any(|egress| {
        let listed = egress.host.as_str();
        let services = egress.namespace.as_ref().map_or_else(|| "*.svc.cluster.local".to_owned(), all_of);
        overlap(listed, &services) && overlap(listed, wildcard.as_str()) && overlap(&services, wildcard.as_str())
    })
}

/// The message that the Sidecar does not list the host.
pub(super) fn not_listed_message(context: &Context<'_>) -> String {
    format!("{} does not list the host", policy_source(context))
}

/// What configured the client's outbound policy, for messages.
pub(super) fn policy_source(context: &Context<'_>) -> String {
    let origin = context.outbound().and_then(|outbound| outbound.origin.as_ref());
    origin.map_or_else(|| "the mesh's configuration".to_owned(), ToString::to_string)
}

/// The hosts of the listener for the requested port, or else of the listener without a port.
fn egress_hosts<'a>(context: &Context<'a>) -> Option<impl Iterator<Item = &'a EgressHost>> {
    let hosts = context.outbound()?.hosts.as_ref()?;
    let port = Some(context.request.port).filter(|port| hosts.iter().any(|egress| egress.port == Some(*port)));
    Some(hosts.iter().filter(move |egress| egress.port == port))
}

fn includes(egress: &EgressHost, namespace: &str, is_host: impl Fn(&HostPattern) -> bool) -> bool {
    let names = |entry: &EgressHost| {
        entry.namespace.as_ref().is_none_or(|listed| listed.as_str() == namespace) && is_host(&entry.host)
    };
    names(egress) && !egress.except.iter().any(names)
}

/// The host as a Sidecar writes it.
pub(super) fn host_of(service: &Service) -> String {
    let name = &service.name;
    if name.is_service_entry() {
        name.name().to_owned()
    } else {
        format!("{}.{}.svc.cluster.local", name.name(), name.namespace())
    }
}
