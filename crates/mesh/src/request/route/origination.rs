//! Whether a client counts on its proxy to encrypt a call. The server's gateway must then do so on the last hop (ADR 49).

use super::context::Context;
use super::decision::RouteDecision;
use super::entries::{self, NamedBy};
use crate::model::Service;

/// How a call may travel from the gateway of another cluster to a server without a sidecar.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum LastHop {
    Any,
    TlsOnly,
}

/// TLS is required if a rule of the client originates it: for the service, or for a host that `hostNames` leads to it.
pub(super) fn last_hop(context: &Context<'_>, service: &Service, decision: &RouteDecision) -> LastHop {
    // No rule has ever originated TLS for a client without a sidecar, for which a gateway calls.
    if service.imports.is_empty() || context.workload().is_none() {
        return LastHop::Any;
    }

    let host_names = context.view.mesh.iter().flat_map(|mesh| &mesh.host_names);
    let mut bypassed = host_names
        .filter(|(_, name)| **name == service.name)
        .filter_map(|(host, _)| entries::by_name(context, host, NamedBy::Rule));
    let needs_tls = decision.policy.originates_tls() || bypassed.any(|it| originates_tls(context, it, decision.port));
    if needs_tls { LastHop::TlsOnly } else { LastHop::Any }
}

/// Whether a call to a port of a ServiceEntry would be encrypted. A route may lead it to another port, or to an egress
/// gateway, so with one every port counts.
fn originates_tls(context: &Context<'_>, entry: &Service, port: u16) -> bool {
    let Some(rules) = context.destination_rules(entry) else { return false };
    let is_routed = super::host_routes::concern_request(context, entry);

    let mut ports = entry.ports.iter().map(|it| it.number).filter(|number| is_routed || *number == port);
    ports.any(|number| rules.policy.of_port(number).originates_tls())
}
