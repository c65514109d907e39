//! A clusterset address is never passed through. Its client expects mTLS, and the bytes would leave the pod unencrypted.

use std::net::IpAddr;

use super::EntryPoint;
use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome};
use super::index;
use crate::model::{Host, Reason, is_in_clusterset_range};

/// Rejects a decision that would dial a clusterset address, whichever rule or ServiceEntry led to it.
pub(super) fn reject_passthrough(context: &Context<'_>, decision: &mut RouteDecision) {
    if !matches!(decision.outcome, RouteOutcome::Passthrough) {
        return;
    }
    let request = context.request;
    let captured = request.connection.destination_ip.filter(|_| request.entry_point == EntryPoint::Workload);
    let named = if let Host::Address(address) = request.host { Some(*address) } else { None };
    let Some(address) = captured.or(named).filter(|address| is_clusterset_address(context, *address)) else { return };
    let text = format!("{address} is a clusterset address, which is never passed through");
    decision.service = None;
    decision.reasons.retain(|reason| *reason != Reason::NotInMesh);
    decision.reasons.push(Reason::Note { text });
    decision.refuse(Reason::UnknownService);
}

fn is_clusterset_address(context: &Context<'_>, address: IpAddr) -> bool {
    let (view, client) = (context.view, context.request.connection.source_ip);
    let owners = || index::services_at(view, address);
    if owners().any(|service| service.clusterset_addresses.contains(&address)) {
        return true;
    }
    // Some clouds let a pod network use class E.
    let is_reserved = is_in_clusterset_range(address) && !client.is_some_and(is_in_clusterset_range);
    let is_local = || {
        view.addresses.get(&address).is_some_and(|entry| entry.pod.is_some())
            || owners().any(|service| service.cluster_addresses.contains(&address))
    };
    (is_reserved || view.withdrawn_addresses.contains(address)) && !is_local()
}
