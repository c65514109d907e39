//! Whether a client counts on its proxy to encrypt a call. The server's gateway must then do so on the last hop (ADR 49).

use super::context::Context;
use super::decision::RouteDecision;
use super::entries::{self, NamedBy};
use super::entry_names::wildcard_for;
use super::host_routes;
use crate::model::Service;

/// Whether a rule of the client originates TLS: for the service, or for a host that `hostNames` leads to it.
pub(super) fn needs_tls(context: &Context<'_>, service: &Service, decision: &RouteDecision) -> bool {
    // A gateway has no workload. It calls for clients without a sidecar, which count on no proxy.
    if service.imports.is_empty() || context.workload().is_none() {
        return false;
    }

    // A rule for a port that the service does not have can only mean the port behind it.
    let may_be_target = |port| decision.protocol.is_http() && service.port(port).is_none();
    let originates_tls = |named: &Service| {
        let Some(policies) = context.destination_rules(named).map(|rules| &rules.policy) else { return false };
        // The route of a host may lead to another port, or to an egress gateway.
        let is_routed = || named.name.is_service_entry() && host_routes::concern_request(context, named);
        policies.of_port(decision.port).originates_tls()
            || policies.ports.iter().any(|(port, it)| it.originates_tls() && (may_be_target(*port) || is_routed()))
    };

    // An entry without ports only carries rules, and must not hide the ServiceEntry that would serve the call.
    let entries_of =
        |host| entries::by_name(context, host, NamedBy::Rule).into_iter().chain(wildcard_for(context, host));
    let host_names = context.view.mesh.iter().flat_map(|mesh| &mesh.host_names);
    let bypassed = host_names.filter(|(_, name)| **name == service.name).flat_map(|(host, _)| entries_of(host));
    decision.policy.originates_tls() || std::iter::once(service).chain(bypassed).any(originates_tls)
}
