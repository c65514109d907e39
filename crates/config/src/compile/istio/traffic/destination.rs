//! The destinations that rules name.

use federation_crds::istio::virtual_service as crd;
use mesh::model::{Destination, Host, Namespace, WeightedDestination};

use super::objects::Notes;
use crate::resolve::hosts::Hosts;

/// What a destination's names depend on, and where to report it.
pub(super) struct RuleContext<'a, 'b> {
    pub(super) hosts: &'a Hosts<'a>,
    /// The namespace of the rule's object.
    pub(super) namespace: &'a Namespace,
    pub(super) notes: &'a mut Notes<'b>,
}

/// Compiles a destination. An unknown host is kept: its requests fail, as in Istio, and analysis reports it.
pub(super) fn destination(spec: &crd::Destination, path: &str, scope: &mut RuleContext<'_, '_>) -> Option<Destination> {
    let host = scope.hosts.host(&spec.host, scope.namespace);
    if matches!(&host, Host::External(name) if name.is_empty() || name == "*") {
        scope.notes.not_compiled(format!("{path}.destination.host"), format!("invalid destination {:?}", spec.host));
        return None;
    }
    let subset = Some(spec.subset.clone()).filter(|subset| !subset.is_empty());
    let port = spec.port.as_ref().and_then(|port| u16::try_from(port.number).ok()).filter(|port| *port > 0);
    Some(Destination { subset, ..Destination::new(host, port) })
}

/// Removes and returns the destinations with a weight of zero, which get no requests, as Istio does.
pub(super) fn take_unweighted(destinations: &mut Vec<WeightedDestination>) -> Vec<Destination> {
    if destinations.iter().all(|destination| destination.weight == 0) {
        return Vec::new();
    }
    WeightedDestination::take_unweighted(destinations)
}
