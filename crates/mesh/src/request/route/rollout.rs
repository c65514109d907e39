//! A service's own rule that divides its requests among versions describes one cluster. Each of the others has its own (ADR 35).

use super::decision::RouteDecision;
use crate::model::{Destination, Import, Labels, Origin, Service, WeightedDestination};

/// Labels whose values differ between clusters even for one version.
const TEMPLATE_HASHES: [&str; 2] = ["rollouts-pod-template-hash", "pod-template-hash"];

/// The destinations of an HTTP, TLS or TCP rule.
#[derive(Clone, Copy)]
pub(super) struct RuleDestinations<'a> {
    pub(super) origin: &'a Origin,
    pub(super) weighted: &'a [WeightedDestination],
    /// Those of weight 0.
    pub(super) unweighted: &'a [Destination],
}

impl RuleDestinations<'_> {
    /// Whether the rule is in the namespace of the chosen destination, and has another subset of it. One subset pins a version.
    pub(super) fn divides(&self, chosen: &Destination) -> bool {
        let mut all = self.weighted.iter().map(|it| &it.destination).chain(self.unweighted);
        chosen.subset.is_some()
            && chosen.host.service().is_some_and(|it| it.namespace().as_str() == self.origin.object.namespace)
            && all.any(|it| it.host == chosen.host && it.subset.is_some() && it.subset != chosen.subset)
    }

    /// Whether the rule is the service's own, and divides its requests among other Services, such as a stable and a canary one.
    pub(super) fn divides_among_services(&self, service: &Service) -> bool {
        let all = || self.weighted.iter().map(|it| &it.destination).chain(self.unweighted);
        let namespace = service.name.namespace();
        let is_sibling =
            |it: &Destination| it.host.service().is_some_and(|it| it.namespace() == namespace && *it != service.name);
        namespace.as_str() == self.origin.object.namespace && all().count() > 1 && all().all(is_sibling)
    }
}

/// The labels that select the groups of another cluster for a subset. `None` if its exported weights decide instead.
pub(super) fn remote_labels(
    service: &Service,
    import: &Import,
    subset: &Labels,
    decision: &RouteDecision,
) -> Option<Labels> {
    decision.subset.as_ref()?;
    let mut labels = subset.clone();
    if !decision.is_rollout || subset.keys().any(|key| key.starts_with("topology.")) {
        return Some(labels);
    }
    labels.retain(|key, _| !TEMPLATE_HASHES.contains(&key.as_str()));
    let is_pinned = labels.len() == subset.len() && is_meant_for_other_clusters(service, import, subset, decision.port);
    (is_pinned || !has_weights(import, decision.port)).then_some(labels)
}

/// Whether the service does not run here, or runs here without this version and the other cluster has not aborted it.
fn is_meant_for_other_clusters(service: &Service, import: &Import, version: &Labels, port: u16) -> bool {
    let local = &service.endpoints;
    let has_version = local.iter().any(|it| version.iter().all(|(key, value)| it.labels.get(key) == Some(value)));
    let mut splits = import.route(port, false).into_iter().flat_map(|route| &route.splits);
    let is_aborted = splits.any(|split| split.weight == 0 && split.labels == *version);
    (service.export.is_none() && local.is_empty()) || (local.iter().any(|it| it.ready) && !has_version && !is_aborted)
}

pub(super) fn has_weights(import: &Import, port: u16) -> bool {
    import.route(port, false).is_some_and(|route| !route.splits.is_empty())
}
