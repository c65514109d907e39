//! What becomes of each service without a cluster, from what the agents of all clusters say. Pure.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::{Dependence, IngressDependence};
use mesh::CollectTree as _;
use serde::Serialize;

use super::callers::{Caller, is_infrastructure};
use super::policies::{DeniedCallers, PolicyChanges, lacking_in};
use crate::kubernetes::manifests::HUB_NAMESPACE;
use crate::output::Table;

/// The most services that a warning names.
const NAMED_MAX: usize = 10;

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Forecast {
    cluster: String,
    /// The services that fail without the cluster.
    pub(super) failing: Vec<String>,
    services: Vec<ServiceForecast>,
    /// The clusters whose callers are not covered.
    unanswered: Vec<String>,
    /// Always empty, because every supported agent considers relays and caps. Scripts may read the key.
    outdated: [String; 0],
    /// The clusters that use the drained cluster as a relay.
    relay_for: Vec<String>,
    /// The ingress gateways whose visitors are not known to have another cluster.
    ingress: Vec<IngressDependence>,
    /// The WebSockets and streams that the cluster serves now. They do not move.
    pub(super) open_streams: Vec<Caller>,
    /// The reasons why `open_streams` may be incomplete.
    pub(super) incomplete: Vec<String>,
    /// Other clusters that may be about to be switched off too.
    drained: Vec<String>,
    /// The policies that the cluster's own callers would escape.
    pub(super) unprotected: Vec<String>,
    /// The callers that are allowed today, and that another cluster would deny.
    denied: Vec<DeniedCallers>,
    /// The clusters whose authorization decisions could not be compared.
    unchecked: Vec<String>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct ServiceForecast {
    service: String,
    outcome: Outcome,
    /// Ready pods in the cluster.
    pods: usize,
    /// Ready pods in all others.
    remaining_pods: usize,
    why: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
enum Outcome {
    /// No other cluster runs it, or callers in another cluster have no alternative.
    Fails,
    /// Calls cannot move, but the other clusters have pods for their own callers.
    Stays,
    Moves,
}

impl Forecast {
    pub(super) fn of(cluster: &str, answers: &BTreeMap<String, Option<Dependence>>) -> Self {
        let known: Vec<_> = answers.iter().filter_map(|(name, it)| Some((name.as_str(), it.as_ref()?))).collect();
        let names: BTreeSet<_> = known.iter().flat_map(|(_, it)| it.services.keys()).collect_tree();
        let mut services: Vec<_> = names.into_iter().map(|service| judge(service, cluster, &known)).collect();
        let policies = PolicyChanges::of(cluster, &known);
        services.iter_mut().for_each(|it| it.add_denials(&policies.denied));
        services.retain(|it| it.outcome != Outcome::Stays || !is_infrastructure(&it.service));
        services.retain_mut(ServiceForecast::unless_hub_survives);
        services.sort_by_key(|it| it.outcome);

        let drained: BTreeSet<_> =
            known.iter().flat_map(|(_, it)| &it.drained).filter(|it| *it != cluster).collect_tree();
        let own = answers.get(cluster).and_then(Option::as_ref);
        Self {
            outdated: [],
            relay_for: own.map(|it| it.relay_for.clone()).unwrap_or_default(),
            ingress: own.map(|it| it.ingress.clone()).unwrap_or_default(),
            open_streams: Vec::new(),
            incomplete: Vec::new(),
            drained: drained.into_iter().cloned().collect(),
            cluster: cluster.to_owned(),
            unprotected: missing_policies(cluster, &known, policies.lifted),
            denied: policies.denied,
            unchecked: policies.unchecked.into_iter().collect(),
            failing: services.iter().filter(|it| it.outcome == Outcome::Fails).map(|it| it.service.clone()).collect(),
            services,
            unanswered: answers.iter().filter(|(_, it)| it.is_none()).map(|(name, _)| name.clone()).collect(),
        }
    }

    /// Whether the outcomes cover the callers of all clusters.
    pub(super) fn is_complete(&self) -> bool {
        self.unanswered.is_empty()
    }

    pub(super) fn table(&self) -> Table {
        let mut table = Table::new(&["SERVICE", "OUTCOME", "PODS", "REMAINING", "WHY"]);
        for ServiceForecast { service, outcome, pods, remaining_pods, why } in &self.services {
            let outcome = format!("{outcome:?}").to_lowercase();
            table.row([service.clone(), outcome, pods.to_string(), remaining_pods.to_string(), why.clone()]);
        }
        table
    }

    pub(super) fn warnings(&self) -> Vec<String> {
        let cluster = &self.cluster;
        let staying = self.services.iter().filter(|it| it.outcome == Outcome::Stays).map(|it| it.service.clone());
        let kept = self.ingress.iter().filter_map(|it| Some(format!("{} ({})", it.gateway, it.obstacle.as_ref()?)));
        let unverified = self.ingress.iter().filter(|it| it.obstacle.is_none()).map(|it| it.gateway.clone());
        let streams = self.open_streams.iter().map(|it| format!("{} from {} to {}", it.count, it.caller, it.service));
        let denial = |it: &DeniedCallers| format!("{} ({})", it.service, it.describe());

        let lists = [
            (format!("these services fail if {cluster} is switched off"), &self.failing),
            (format!("calls to these services stay in {cluster}"), &staying.collect()),
            (format!("other clusters lack AuthorizationPolicies of {cluster}"), &self.unprotected),
            ("these ingress gateways keep passing /healthz/serving".to_owned(), &kept.collect()),
            (
                "no backend of these ingress gateways runs both here and in a cluster that exports it, so /healthz/serving may miss the \
                 loss of the other site"
                    .to_owned(),
                &unverified.collect(),
            ),
            (format!("{cluster} stays a relay for these clusters until it is switched off"), &self.relay_for),
            ("open WebSockets and streams do not move".to_owned(), &streams.collect()),
            (format!("other clusters would deny calls that {cluster} allows"), &self.denied.iter().map(denial).collect()),
            (
                "the agents of these clusters report no rules that this hubctl can read, so a move may deny callers \
                 or lift a restriction unnoticed"
                    .to_owned(),
                &self.unchecked,
            ),
            ("the remaining pods include those of clusters that are drained too".to_owned(), &self.drained),
            (
                "the agents of these clusters are unreachable, so the result is incomplete"
                    .to_owned(),
                &self.unanswered,
            ),
        ];
        let line = |(text, names): (String, &Vec<String>)| {
            let (named, rest) = names.split_at(names.len().min(NAMED_MAX));
            let more = if rest.is_empty() { String::new() } else { format!(" and {} more", rest.len()) };
            (!names.is_empty()).then(|| format!("warning: {text}: {}{more}", named.join(", ")))
        };
        lists.into_iter().filter_map(line).chain(self.incomplete.iter().map(|gap| format!("warning: {gap}"))).collect()
    }
}

impl ServiceForecast {
    /// The hub needs a majority of its nodes, and no particular one. Returns whether the row is still worth showing.
    fn unless_hub_survives(&mut self) -> bool {
        match self.service.split_once('/') {
            Some((HUB_NAMESPACE, "hub")) if self.remaining_pods <= self.pods => {
                self.outcome = Outcome::Fails;
                self.why = "the other clusters have no majority of the hub's nodes".to_owned();
                true
            }
            Some((HUB_NAMESPACE, _)) => false,
            _ => true,
        }
    }

    /// Marks the service as failing if its calls would move to a cluster that denies them.
    fn add_denials(&mut self, denied: &[DeniedCallers]) {
        let own = Vec::from_iter(denied.iter().filter(|it| it.service == self.service).map(DeniedCallers::describe));
        if self.outcome != Outcome::Fails && !own.is_empty() {
            (self.outcome, self.why) = (Outcome::Fails, own.join("; "));
        }
    }
}

/// Returns the policies of `cluster` that another cluster lacks, together with `lifted`, the policies that were found
/// by comparing authorization decisions.
fn missing_policies(cluster: &str, answers: &[(&str, &Dependence)], lifted: Vec<String>) -> Vec<String> {
    let Some((_, own)) = answers.iter().find(|(name, _)| *name == cluster) else { return Vec::new() };
    let mut missing = lifted;
    for (service, restrictions) in &own.restrictions {
        let serves = |other: &str| own.services.get(service).is_some_and(|it| it.pods.contains_key(other));
        for (other, answer) in answers.iter().filter(|(name, _)| *name != cluster && serves(name)) {
            let lacking = lacking_in(answer, service, restrictions);
            missing.extend(lacking.map(|it| format!("{} for {service} in {other}", it.policy)));
        }
    }

    missing.sort();
    missing.dedup();
    missing
}

fn judge(service: &str, cluster: &str, answers: &[(&str, &Dependence)]) -> ServiceForecast {
    let rows = || answers.iter().filter_map(|(from, it)| Some((*from, it.services.get(service)?)));
    // A cluster's own count replaces what others have heard of it.
    let mut pods: BTreeMap<&str, usize> =
        rows().flat_map(|(_, it)| &it.pods).map(|(name, count)| (name.as_str(), *count)).collect_tree();
    pods.extend(answers.iter().filter_map(|(from, it)| Some((*from, *it.local_pods.get(service)?))));
    let own_pods = pods.remove(cluster).unwrap_or_default();
    let remaining_pods: usize = pods.values().sum();
    let own = rows().find(|(from, _)| *from == cluster).map(|(_, it)| it);
    let stranded =
        rows().filter(|(from, _)| *from != cluster).filter_map(|(from, it)| Some((from, it.obstacle.as_ref()?)));
    let (callers, obstacles): (Vec<_>, Vec<_>) = stranded.unzip();
    let (outcome, why) = if remaining_pods == 0 {
        (Outcome::Fails, "no other cluster has a ready pod".to_owned())
    } else if let Some(obstacle) = obstacles.first() {
        (Outcome::Fails, format!("for callers in {}: {obstacle}", callers.join(", ")))
    } else if let Some(obstacle) = own.and_then(|it| it.obstacle.clone()) {
        (Outcome::Stays, obstacle)
    } else if rows().any(|(_, it)| it.headless) {
        (Outcome::Stays, "it is headless, so callers choose the pod".to_owned())
    } else if own.is_some_and(|it| !it.global) {
        (Outcome::Moves, "except calls to its cluster.local name: it is not global".to_owned())
    } else {
        (Outcome::Moves, String::new())
    };
    ServiceForecast { service: service.to_owned(), outcome, pods: own_pods, remaining_pods, why }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_hub_fails_only_without_a_majority() {
        let failing = |pods_elsewhere: usize| {
            let own = json!({"pods": {"east": 1}});
            let answers = json!({
                "east": {"services": {"isthmus-hub/hub": own, "isthmus-hub/hub-1": own}},
                "west": {"localPods": {"isthmus-hub/hub": pods_elsewhere}},
            });
            Forecast::of("east", &serde_json::from_value(answers).unwrap()).failing
        };

        assert_eq!(failing(1), ["isthmus-hub/hub"]);
        assert_eq!(failing(2), [""; 0]);
    }

    #[test]
    fn a_service_fails_if_it_runs_nowhere_else_or_other_callers_have_no_alternative() {
        let stuck = json!({"pods": {"east": 1}, "obstacle": "none"});
        let both = json!({"pods": {"east": 1, "west": 2}});
        let answers = json!({
            "east": {"services": {"a/api": both, "a/cache": stuck, "a/db": stuck, "a/pinned": both, "kube-system/dns": stuck}},
            "west": {"drained": ["east", "north"], "localPods": {"a/api": 3, "a/cache": 1, "kube-system/dns": 1}},
            "north": {"services": {"a/api": both, "a/pinned": stuck}},
            "south": null,
        });
        let forecast = Forecast::of("east", &serde_json::from_value(answers).unwrap());
        let rows = forecast.services.iter().map(|it| format!("{} {:?} {}", it.service, it.outcome, it.remaining_pods));
        assert_eq!(Vec::from_iter(rows), ["a/db Fails 0", "a/pinned Fails 2", "a/cache Stays 1", "a/api Moves 3"]);
        assert_eq!(forecast.unanswered, ["south"]);
        assert!(!forecast.is_complete());
        assert_eq!(forecast.drained, ["north"]);
    }
}
