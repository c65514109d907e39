//! Whether a client counts on its proxy to encrypt a call. The server's gateway must then do so on the last hop (ADR 49).

use super::context::Context;
use super::decision::RouteDecision;
use super::entries::{self, NamedBy};
use crate::model::Service;

/// Whether a rule of the client originates TLS: for the service, or for a host that `hostNames` leads to it.
pub(super) fn needs_tls(context: &Context<'_>, service: &Service, decision: &RouteDecision) -> bool {
    // No rule has ever originated TLS for a client without a sidecar, for which a gateway calls.
    if service.imports.is_empty() || context.workload().is_none() {
        return false;
    }

    let host_names = context.view.mesh.iter().flat_map(|mesh| &mesh.host_names);
    let mut bypassed = host_names
        .filter(|(_, name)| **name == service.name)
        .filter_map(|(host, _)| entries::by_name(context, host, NamedBy::Rule));
    decision.policy.originates_tls() || bypassed.any(|entry| originates_tls(context, entry, decision.port))
}

/// Whether a call to a port of a ServiceEntry would be encrypted. A route may lead it to another port, or to an egress
/// gateway, so with one every port counts.
fn originates_tls(context: &Context<'_>, entry: &Service, port: u16) -> bool {
    let Some(rules) = context.destination_rules(entry) else { return false };
    let is_routed = super::host_routes::concern_request(context, entry);

    let mut ports = entry.ports.iter().map(|it| it.number).filter(|number| is_routed || *number == port);
    ports.any(|number| rules.policy.of_port(number).originates_tls())
}
