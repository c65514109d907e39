//! Which groups of another cluster get a request, by the weights of its export (ADR 35).

use super::decision::RouteDecision;
use super::draw::{self, DrawPurpose};
use super::locality::TargetCandidate;
use crate::model::{ClusterName, ExportedRoute, Import, Reason, Service, Split};

/// The request's place among the weights of every exporter.
#[derive(Clone, Copy)]
pub(super) struct SplitDraw {
    entropy: u64,
}

/// The groups of one cluster that may get a request.
pub(super) struct SplitGroups<'a> {
    pub(super) drawn: Vec<TargetCandidate<'a>>,
    /// Those of the other splits that have a weight.
    pub(super) others: Vec<TargetCandidate<'a>>,
}

impl SplitDraw {
    pub(super) fn new(entropy: u64) -> Self {
        Self { entropy }
    }

    /// Equal for requests that get the same split in every cluster. All indices grow with one drawn number, so their sum
    /// determines each of them.
    pub(super) fn variant(self, service: &Service, decision: &RouteDecision) -> usize {
        service.imports.values().filter_map(|import| self.index(route(import, decision)?)).sum()
    }

    fn index(self, route: &ExportedRoute) -> Option<usize> {
        draw::by_weight(route.splits.iter().map(|split| split.weight), draw::draw(self.entropy, DrawPurpose::Split))
    }

    /// Divides the usable groups of a cluster. A group that has no weight is left out.
    pub(super) fn divide<'a>(
        self,
        (cluster, import): (&ClusterName, &Import),
        mut groups: Vec<TargetCandidate<'a>>,
        decision: &mut RouteDecision,
    ) -> SplitGroups<'a> {
        let Some(route) = route(import, decision) else { return SplitGroups { drawn: groups, others: Vec::new() } };
        let selects = |split: &Split, group: &TargetCandidate<'_>| {
            let names_it = |split: &Split| !split.is_remainder && group.topology_labels(None).has(&split.labels);
            names_it(split) || (split.is_remainder && !route.splits.iter().any(names_it))
        };
        groups.retain(|group| route.splits.iter().any(|split| split.weight > 0 && selects(split, group)));
        let has_pods = |split: &&Split| split.weight > 0 && groups.iter().any(|group| selects(split, group));
        let drawn = self.index(route).map(|index| &route.splits[index]).filter(has_pods);
        let split = drawn.or_else(|| route.splits.iter().filter(has_pods).max_by_key(|split| split.weight));
        let chosen = split.map(|split| format!("; this request gets {}", split.name)).unwrap_or_default();
        decision.reasons.push(Reason::Note { text: format!("{cluster} exports the weights {route}{chosen}") });
        let (drawn, others) = groups.into_iter().partition(|group| split.is_some_and(|split| selects(split, group)));
        SplitGroups { drawn, others }
    }
}

/// A client's route that names a subset has applied its own weights already, unless it is a rollout.
fn route<'a>(import: &'a Import, decision: &RouteDecision) -> Option<&'a ExportedRoute> {
    let route = import.route(decision.port, decision.protocol.is_udp())?;
    ((decision.subset.is_none() || decision.is_rollout) && !route.splits.is_empty()).then_some(route)
}
