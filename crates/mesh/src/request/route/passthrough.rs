//! Connections to hosts that the mesh does not know.

use std::net::SocketAddr;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome};
use super::lookup::meshed_pod;
use super::tier::{Target, Tier};
use crate::model::{Host, Reason};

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
