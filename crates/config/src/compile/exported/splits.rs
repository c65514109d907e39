//! Describes each destination of a rule as labels that select pods of the exported service.

use std::collections::BTreeSet;

use mesh::CollectTree as _;
use mesh::model::{
    CLUSTER_LABEL, ClusterName, Destination, DestinationRules, Endpoint, ExportedRoute, Host, Labels, NODE_LABEL,
    SPLITS_MAX, ServiceName, Split,
};

use super::rules::Rule;
use crate::finding::{Finding, codes};
use crate::object::{self, has_labels};
use crate::resolve::local::LocalService;

/// Selects nothing, because it is not a valid label key.
const NO_PODS_LABEL: &str = "no pods";

/// Why a destination has no split.
#[derive(Clone, Copy)]
enum NoSplit {
    OtherPods,
    OtherCluster,
    /// Its route has a finding already.
    Invalid,
    UnknownSubset,
    SameLabels,
}

impl NoSplit {
    fn message_and_hint(self) -> Option<(&'static str, &'static str)> {
        Some(match self {
            Self::OtherPods => (
                "its pods do not belong to the exported Service",
                "use subsets of the exported Service, or let it select the pods of every destination",
            ),
            Self::UnknownSubset => (
                "no DestinationRule defines the subset for all clients",
                "define it in the service's namespace, without exportTo or workloadSelector",
            ),
            Self::SameLabels => ("no label distinguishes its pods", "give its Service a selector"),
            Self::OtherCluster | Self::Invalid => return None,
        })
    }
}

pub(super) struct ExportedService<'a> {
    pub(super) cluster: &'a ClusterName,
    pub(super) services: &'a dyn Fn(&ServiceName) -> Option<&'a LocalService>,
    pub(super) name: &'a ServiceName,
    pub(super) service: &'a LocalService,
    pub(super) destination_rule: Option<&'a DestinationRules>,
}

impl ExportedService<'_> {
    /// The route without its ports. It has no splits if the rule prefers no pods of the service to others.
    pub(super) fn route(&self, rule: Rule<'_>, findings: &mut Vec<Finding>) -> ExportedRoute {
        let Rule { origin, destinations, unweighted, .. } = rule;
        let mut report = |what: &str, hint: &str| {
            let message = format!("clients of {} in other clusters {what}", self.name);
            findings
                .push(object::finding(&origin.object, &origin.path, codes::WEIGHT_NOT_EXPORTED, &message).hint(hint));
        };
        if destinations.len() + unweighted.len() > SPLITS_MAX {
            report(
                "use all of its pods, because the rule has too many destinations",
                &format!("use at most {SPLITS_MAX} destinations"),
            );
            return ExportedRoute::default();
        }
        let has_weights = destinations.iter().any(|it| it.weight > 0);
        let weighted = destinations.iter().enumerate();
        let weighted =
            weighted.map(|(index, it)| (&it.destination, if has_weights || index > 0 { it.weight } else { 100 }));
        let mut splits = Vec::new();
        let mut elsewhere = Vec::new();
        let mut remainder = Split { name: "other pods".to_owned(), is_remainder: true, ..Split::default() };
        for (destination, weight) in weighted.chain(unweighted.iter().map(|it| (it, 0))) {
            let name = name_of(destination);
            match self.labels_of(destination) {
                Ok(labels) => splits.push(Split { name, weight, labels, is_remainder: false }),
                Err(NoSplit::OtherCluster) => elsewhere.extend((weight > 0).then_some(name)),
                Err(problem) => {
                    // Sharing it among the other splits would give a canary far more than its weight.
                    remainder.weight = remainder.weight.saturating_add(weight);
                    if let Some((why, hint)) = problem.message_and_hint().filter(|_| weight > 0) {
                        report(&format!("send the share of {name} to other pods of the Service, because {why}"), hint);
                    }
                }
            }
        }
        if splits.iter().all(|split| split.weight == 0) {
            remainder.weight = remainder.weight.max(1);
        }
        splits.extend((remainder.weight > 0).then_some(remainder));
        let selects_a_part =
            |split: &Split| !split.labels.is_empty() && (split.weight > 0 || !split.labels.contains_key(NO_PODS_LABEL));
        if !splits.iter().any(selects_a_part) {
            return ExportedRoute::default();
        }
        if !elsewhere.is_empty() {
            report(
                &format!("ignore the weight of {}, because they choose the cluster themselves", elsewhere.join(", ")),
                "set the clusters' weights with a ClusterTrafficPolicy in the clients' clusters",
            );
        }
        ExportedRoute { rule: format!("{} {}", origin.object, origin.path), splits, ..ExportedRoute::default() }
    }

    fn labels_of(&self, destination: &Destination) -> Result<Labels, NoSplit> {
        if matches!(destination.host, Host::Unresolved(_)) {
            return Err(NoSplit::Invalid);
        }
        let service = destination.host.service().filter(|it| it.namespace() == self.name.namespace());
        match (service.ok_or(NoSplit::OtherPods)?, &destination.subset) {
            (own, None) if own == self.name => Ok(Labels::new()),
            (own, Some(subset)) if own == self.name => self.labels_of_subset(subset),
            (other, None) => self.labels_of_service((self.services)(other).ok_or(NoSplit::OtherPods)?),
            (_, Some(_)) => Err(NoSplit::OtherPods),
        }
    }

    fn labels_of_subset(&self, name: &str) -> Result<Labels, NoSplit> {
        let subset = self.destination_rule.and_then(|rules| rules.subsets.get(name)).ok_or(NoSplit::UnknownSubset)?;
        let mut labels = subset.labels.clone();
        // The client's cluster chooses the cluster.
        if labels.remove(CLUSTER_LABEL).is_some_and(|cluster| cluster != self.cluster.as_str()) {
            return Err(NoSplit::OtherCluster);
        }
        Ok(labels)
    }

    /// A selector is preferred to endpoints, because the EndpointSlices of two Services change at different times.
    fn labels_of_service(&self, other: &LocalService) -> Result<Labels, NoSplit> {
        let own = &self.service.selector;
        let names: BTreeSet<&String> = other.endpoints.iter().map(|it| &it.name).collect_tree();
        let (inside, outside): (Vec<_>, Vec<_>) =
            self.service.endpoints.iter().partition(|it| names.contains(&it.name));
        let is_narrower = !own.is_empty() && has_labels(&other.selector, own);
        if !is_narrower && inside.is_empty() {
            let has_no_pods = names.is_empty() && other.names.external_name.is_none();
            return has_no_pods.then(|| [(NO_PODS_LABEL.to_owned(), String::new())].into()).ok_or(NoSplit::OtherPods);
        }
        if other.selector.is_empty() {
            return distinguishing_labels(&inside, outside).ok_or(NoSplit::SameLabels);
        }
        let mut labels = other.selector.clone();
        labels.retain(|key, value| own.get(key) != Some(value));
        Ok(labels)
    }
}

/// Labels that all of `inside` have and some of `outside` lack.
fn distinguishing_labels(inside: &[&Endpoint], mut outside: Vec<&Endpoint>) -> Option<Labels> {
    let mut labels = Labels::new();
    for (key, value) in inside.first()?.labels.iter().filter(|(key, _)| *key != NODE_LABEL) {
        let has_it = |endpoint: &&Endpoint| endpoint.labels.get(key) == Some(value);
        if inside.iter().all(has_it) && !outside.iter().all(has_it) {
            outside.retain(has_it);
            labels.insert(key.clone(), value.clone());
        }
    }
    (outside.is_empty() || !labels.is_empty()).then_some(labels)
}

fn name_of(destination: &Destination) -> String {
    let of_host = || destination.host.service().map_or_else(|| destination.host.text(), |it| it.name().to_owned());
    destination.subset.clone().unwrap_or_else(of_host)
}
