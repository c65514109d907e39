//! Finds the calls that the policies of other clusters would decide differently, using the same authorization code as
//! the proxies. Pure.

use std::collections::{BTreeMap, BTreeSet};

use admin_api::agent::{Dependence, Restriction};
use mesh::CollectTree as _;
use mesh::request::{CallerNames, ClusterAccess, Move, MoveEffects};
use serde::{Deserialize as _, Serialize};

/// The changes in authorization that result from moving all calls away from one cluster.
#[derive(Debug, Default)]
pub(super) struct PolicyChanges {
    /// Callers that are allowed today and would be denied.
    pub(super) denied: Vec<DeniedCallers>,
    /// The policies that the cluster's own callers would escape, each with its service and the other cluster.
    pub(super) lifted: Vec<String>,
    /// The clusters that have or would get restricted calls, and whose agents report no rules that this `hubctl` can
    /// read.
    pub(super) unchecked: BTreeSet<String>,
}

/// The callers of one cluster whom one policy would deny.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct DeniedCallers {
    pub(super) service: String,
    /// The cluster that would deny the calls.
    cluster: String,
    /// The AuthorizationPolicy in that cluster, as `<namespace>/<name>`.
    policy: String,
    caller_cluster: String,
    /// All denied service accounts, as `<namespace>/<name>`. `*` stands for any other name.
    callers: BTreeSet<String>,
}

impl DeniedCallers {
    /// The reason why the service fails.
    pub(super) fn describe(&self) -> String {
        let Self { cluster, policy, caller_cluster, .. } = self;
        let callers = CallerNames(self.callers.clone());
        format!("for {callers} in {caller_cluster}: denied by AuthorizationPolicy {policy} in {cluster}")
    }
}

/// The names of the service and the three clusters that take part in one [`Move`].
struct MovedCalls<'a> {
    service: &'a str,
    callers: &'a str,
    from: &'a str,
    to: &'a str,
}

impl PolicyChanges {
    /// Compares the decisions of `cluster` with those of each cluster that would take over its calls.
    pub(super) fn of(cluster: &str, answers: &[(&str, &Dependence)]) -> Self {
        let access: BTreeMap<_, _> =
            answers.iter().filter_map(|(name, it)| Some((*name, access_of(it)?))).collect_tree();
        let mut changes = Self::default();

        for calls in moved_calls(cluster, answers) {
            let involved = [calls.callers, calls.from, calls.to];
            if let [Some(callers), Some(from), Some(to)] = involved.map(|name| access.get(name)) {
                changes.add(&calls, Move { service: calls.service, callers, from, to }.effects());
                continue;
            }

            let answered = || answers.iter().filter(|(name, _)| involved.contains(name));
            if answered().any(|(_, it)| it.restrictions.get(calls.service).is_some_and(|all| !all.is_empty())) {
                let unreadable = answered().filter(|(name, _)| !access.contains_key(name));
                changes.unchecked.extend(unreadable.map(|(name, _)| (*name).to_owned()));
            }
        }
        changes
    }

    fn add(&mut self, calls: &MovedCalls<'_>, effects: MoveEffects) {
        let MovedCalls { service, to, .. } = calls;
        self.denied.extend(effects.denied.into_iter().map(|(policy, callers)| DeniedCallers {
            service: (*service).to_owned(),
            cluster: (*to).to_owned(),
            policy: format!("{}/{}", policy.namespace, policy.name),
            caller_cluster: calls.callers.to_owned(),
            callers: callers.0,
        }));

        // Other clusters could call `to` before, so only the cluster's own callers can escape a policy.
        let lifted = effects.lifted.into_keys().filter(|_| calls.callers == calls.from);
        self.lifted.extend(lifted.map(|policy| format!("{}/{} for {service} in {to}", policy.namespace, policy.name)));
    }
}

/// How the `new` instance of a member would authorize calls differently from the `old` one, for its own callers and those of
/// the other clusters. `None` if an instance reports no rules that this `hubctl` can read.
pub(in crate::commands) fn differences_of_instances<'a>(
    old: &Dependence,
    new: &Dependence,
    others: impl Iterator<Item = &'a Dependence>,
) -> Option<Vec<String>> {
    let from = &access_of(old)?;
    let to = &access_of(new)?;
    let others = Vec::from_iter(others.filter_map(access_of));

    let mut differences = BTreeSet::new();
    for (service, restrictions) in &old.restrictions {
        let lacking = |policy: &str| format!("it lacks {policy} for {service}");
        if new.local_pods.contains_key(service) {
            differences.extend(lacking_in(new, service, restrictions).map(|it| lacking(&it.policy)));
        }

        for callers in others.iter().chain([from]) {
            let MoveEffects { denied, lifted } = Move { service, callers, from, to }.effects();
            differences.extend(lifted.keys().map(|it| lacking(&format!("{}/{}", it.namespace, it.name))));
            differences
                .extend(denied.keys().map(|it| format!("its {}/{} denies calls to {service}", it.namespace, it.name)));
        }
    }
    Some(differences.into_iter().collect())
}

/// The restrictions of a service that not all of its pods have in the cluster of `answer`.
pub(super) fn lacking_in<'a>(
    answer: &'a Dependence,
    service: &str,
    restrictions: &'a [Restriction],
) -> impl Iterator<Item = &'a Restriction> + use<'a> {
    let there = answer.restrictions.get(service).into_iter().flatten().filter(|it| it.is_on_all_pods);
    restrictions.iter().filter(move |own| there.clone().all(|it| it.digest != own.digest))
}

fn access_of(answer: &Dependence) -> Option<ClusterAccess> {
    ClusterAccess::deserialize(answer.access.as_ref()?).ok()
}

/// The calls that `cluster` serves today, once for each other cluster that they can move to.
fn moved_calls<'a>(cluster: &'a str, answers: &[(&'a str, &'a Dependence)]) -> Vec<MovedCalls<'a>> {
    let mut all = Vec::new();
    for &(callers, answer) in answers {
        for (service, row) in answer.services.iter().filter(|(_, row)| !row.headless) {
            // Callers that have pods in their own cluster use those.
            if callers == cluster || !row.pods.contains_key(callers) {
                let others = row.pods.keys().filter(|to| *to != cluster);
                all.extend(others.map(|to| MovedCalls { service, callers, from: cluster, to }));
            }
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Builds the answer of a cluster whose callers reach `a/api` in east and west. The cluster's own pod allows only
    /// trust domains that end with `allowed`.
    fn answer(cluster: &str, allowed: Option<&str>) -> Value {
        let origin = json!({"kind": "AuthorizationPolicy", "namespace": "a", "name": "own"});
        let pod = |allowed| {
            let from = json!([{"trust_domains": {"any": [{"suffix": allowed}]}}]);
            let rules = json!([{"origin": {"object": origin, "path": ""}, "from": from}]);
            json!({
                "address": "10.0.0.1",
                "hasSidecar": true,
                "ports": [{"number": 80, "target": 80, "isHttp": true}],
                "policy": {"authorization": [{"origin": origin, "action": "allow", "rules": rules}]},
            })
        };
        let services = allowed.map_or(json!({}), |allowed| json!({"a/api": [pod(allowed)]}));
        json!({
            "services": {"a/api": {"pods": {"east": 1, "west": 1}}},
            "restrictions": {"a/api": [{"policy": "a/own", "digest": "allow"}]},
            "access": {"trustDomain": format!("{cluster}.demo"), "callers": {"a/web": []}, "services": services},
        })
    }

    fn changes(answers: Value) -> PolicyChanges {
        let answers: BTreeMap<String, Dependence> = serde_json::from_value(answers).unwrap();
        PolicyChanges::of("east", &Vec::from_iter(answers.iter().map(|(name, it)| (name.as_str(), it))))
    }

    #[test]
    fn the_callers_of_a_third_cluster_move_too() {
        let [east, west] = [answer("east", Some(".demo")), answer("west", Some("st.demo"))];
        let changes = changes(json!({"east": east, "west": west, "north": answer("north", None)}));

        let denied = Vec::from_iter(changes.denied.iter().map(DeniedCallers::describe));
        assert_eq!(denied, ["for a/web, */* in north: denied by AuthorizationPolicy a/own in west"]);
        assert!(changes.lifted.is_empty() && changes.unchecked.is_empty(), "{changes:?}");
    }

    #[test]
    fn allow_policies_are_not_all_equal() {
        let changes =
            changes(json!({"east": answer("east", Some("north.demo")), "west": answer("west", Some(".demo"))}));
        assert_eq!(changes.lifted, ["a/own for a/api in west"]);
    }

    #[test]
    fn a_new_instance_must_authorize_as_the_old_one() {
        let instance = |allowed| serde_json::from_value::<Dependence>(answer("east", Some(allowed))).unwrap();
        let west = serde_json::from_value::<Dependence>(answer("west", None)).unwrap();
        let differences = |old, new| differences_of_instances(&instance(old), &instance(new), [&west].into_iter());

        assert_eq!(differences("east.demo", "east.demo").unwrap(), Vec::<String>::new());
        assert_eq!(differences("east.demo", ".demo").unwrap(), ["it lacks a/own for a/api"]);
        assert_eq!(differences(".demo", "east.demo").unwrap(), ["its a/own denies calls to a/api"]);
    }

    #[test]
    fn an_agent_without_readable_rules_is_named() {
        for access in [Value::Null, json!({"services": "in a newer form"})] {
            let mut west = answer("west", Some(".demo"));
            west["access"] = access;
            let changes = changes(json!({"east": answer("east", Some(".demo")), "west": west}));
            assert_eq!(Vec::from_iter(changes.unchecked), ["west"]);
        }
    }
}
