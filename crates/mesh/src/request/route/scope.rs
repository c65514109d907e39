//! What a client may reach: the egress hosts of its Sidecar, and hosts that the mesh does not know.

use std::net::SocketAddr;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome};
use super::lookup::{ResolvedService, meshed_pod};
use super::tier::{Target, Tier};
use crate::model::{EgressHost, Host, HostPattern, HostRoutes, OutboundPolicy, Reason};

/// Whether the client's Sidecar lists the host. Without a list everything that is visible can be reached.
pub(super) fn reaches(context: &Context<'_>, resolved: &ResolvedService<'_>) -> bool {
    let Some(hosts) = egress_hosts(context) else { return true };
    let name = &resolved.service.name;
    let port = Some(context.request.port);
    let own = host_of(resolved);
    let clusterset = resolved.clusterset.then(|| name.clusterset_host());
    let is_host =
        |pattern: &HostPattern| pattern.matches(&own) || clusterset.as_ref().is_some_and(|host| pattern.matches(host));
    hosts.iter().any(|egress| {
        (egress.port.is_none() || egress.port == port) && includes(egress, name.namespace().as_str(), is_host)
    })
}

/// Whether the client's Sidecar imports the routes: those of the namespaces that it lists the host under.
pub(super) fn imports(context: &Context<'_>, routes: &HostRoutes, resolved: &ResolvedService<'_>) -> bool {
    let Some(hosts) = egress_hosts(context) else { return true };
    let host = host_of(resolved);
    hosts.iter().any(|egress| includes(egress, &routes.origin.namespace, |pattern| pattern.matches(&host)))
}

/// To the original destination. A pod of the cluster with a sidecar must authenticate, also at ports that no service
/// maps to, unless it is known to take plain text there.
pub(super) fn passthrough(context: &Context<'_>, decision: &mut RouteDecision) -> RouteOutcome {
    let Host::Address(address) = context.request.host else { return RouteOutcome::Passthrough };
    let Some((pod, identity, is_plain)) = meshed_pod(context, *address) else { return RouteOutcome::Passthrough };
    decision.reasons.push(Reason::Note { text: format!("the address belongs to the pod {pod}") });
    if is_plain {
        return RouteOutcome::Passthrough;
    }
    let address = SocketAddr::new(*address, context.request.port);
    let target = Target::Local { endpoint: pod.to_owned(), address, expected: Some(identity.clone()), weight: 1 };
    RouteOutcome::Forward { tiers: [Tier::new(vec![target])].into() }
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

fn egress_hosts<'a>(context: &Context<'a>) -> Option<&'a [EgressHost]> {
    let hosts = |outbound: &'a OutboundPolicy| outbound.hosts.as_deref();
    context.outbound().and_then(hosts)
}

fn includes(egress: &EgressHost, namespace: &str, is_host: impl Fn(&HostPattern) -> bool) -> bool {
    let names = |entry: &EgressHost| {
        entry.namespace.as_ref().is_none_or(|listed| listed.as_str() == namespace) && is_host(&entry.host)
    };
    names(egress) && !egress.except.iter().any(names)
}

/// The host as a Sidecar writes it.
fn host_of(resolved: &ResolvedService<'_>) -> String {
    let name = &resolved.service.name;
    if name.is_service_entry() {
        name.name().to_owned()
    } else {
        format!("{}.{}.svc.cluster.local", name.name(), name.namespace())
    }
}
