//! The status of a route, from the answers of its parents.

use std::sync::Arc;

use federation_crds::gateway_api::ParentReference;
use federation_crds::{Kind, Manifest, ManifestKey};

use super::attach::PARENT_HINT;
use super::backends::Caller;
use super::problem::{Problem, without_effect};
use super::route::{CompiledRoute, parent_refs};
use super::route_limits::RoutePolicies;
use super::route_parents::{OVERSIZED, PARENTS, REJECTIONS};
use super::service_parents::select;
use crate::compile::configured::Output;
use crate::finding::Finding;
use crate::gateway_status::{Condition, ParentStatus, RouteStatus};
use crate::resolve::Resolved;
use crate::resolve::gateway_api::{CONTROLLER, parent_key};

/// Outputs the status of a route, if it has a parent of ours, and adds its findings.
pub(crate) fn report(resolved: &Resolved<'_>, route: &Manifest, findings: &mut Vec<Finding>) {
    let Some(parents) = parent_refs(route) else { return };
    let key = route.key();
    let rejections = REJECTIONS.unsorted(&resolved.graph, &key);
    let (mut statuses, mut of_services) = (Vec::new(), 0);
    for (index, parent) in parents.iter().enumerate() {
        let path = format!("spec.parentRefs[{index}]");
        let mut rejection = rejections.iter().find(|it| it.0 == index).map(|it| it.1.clone());
        let (controller, compiled) = match parent_key(route, parent) {
            Some(service) if matches!(service.kind, Kind::Service | Kind::ServiceImport) => {
                let compiled = CompiledRoute::of(resolved, route, Caller::Sidecars);
                let unselected = || select(resolved, route, (&service, parent), &path).err();
                rejection = compiled.rejection.clone().or_else(unselected).or(rejection);
                of_services += 1;
                (CONTROLLER, compiled)
            }
            other => {
                let Some(ours) = other.as_ref().and_then(|it| PARENTS.get(&resolved.graph, it)) else {
                    findings.extend(unknown_parent(resolved, other, path).map(|it| it.finding(route)));
                    continue;
                };
                (ours.0, CompiledRoute::of(resolved, route, Caller::Gateway(&ours.1)))
            }
        };
        let problems = compiled.unresolved.iter().chain(&compiled.invalid_rules).chain(&compiled.dropped_matches);
        findings.extend(problems.chain(&rejection).map(|problem| problem.finding(route)));
        findings.extend(compiled.ignored.iter().cloned());
        let mut conditions = conditions(&compiled, rejection.as_ref());
        if let Some(message) = oversized(resolved, &key, parent) {
            conditions[0] = Condition { kind: "Accepted", is_true: false, reason: "TooManyRules", message };
        }
        statuses.push(ParentStatus { parent: parent.clone(), controller, conditions });
    }
    let names_hosts =
        || CompiledRoute::of(resolved, route, Caller::Sidecars).hosts.iter().any(|host| host.as_str() != "*");
    if of_services > 0 && of_services == parents.len() && names_hosts() {
        findings.push(without_effect(route, "spec.hostnames", "a service's routes are for all of its names"));
    }
    RoutePolicies::of(resolved, &key).report(statuses.len() > of_services, of_services > 0, findings);
    if !statuses.is_empty() {
        let status = RouteStatus { generation: route.metadata().generation, parents: statuses };
        resolved.graph.output(Output::RouteStatus(key, Arc::new(status)));
    }
}

/// What is wrong with a parent that is not ours, unless it belongs to another controller.
fn unknown_parent(resolved: &Resolved<'_>, parent: Option<ManifestKey>, path: String) -> Option<Problem> {
    let Some(key) = parent.filter(|it| matches!(it.kind, Kind::ApiGateway | Kind::ListenerSet)) else {
        let message = "a parent must be a Gateway, ListenerSet, Service or ServiceImport";
        let hint = "set group: \"\" for a Service, and group: multicluster.x-k8s.io for a ServiceImport";
        return Some(Problem::unsupported(path, message, hint));
    };
    let message = format!("{} {}/{} not found", key.kind.as_str(), key.namespace, key.name);
    resolved.object(&key).is_none().then(|| Problem::new("NoMatchingParent", path, message, PARENT_HINT))
}

fn oversized(resolved: &Resolved<'_>, route: &ManifestKey, parent: &ParentReference) -> Option<String> {
    let namespace = parent.namespace.as_ref().unwrap_or(&route.namespace);
    let all = OVERSIZED.all(&resolved.graph, route);
    all.iter().find(|it| it.0.name == parent.name && it.0.namespace == *namespace).map(|it| it.1.clone())
}

/// `Accepted` comes first.
fn conditions(compiled: &CompiledRoute, rejection: Option<&Problem>) -> Vec<Condition> {
    let mut conditions =
        vec![Condition::unless("Accepted", rejection), Condition::unless("ResolvedRefs", &compiled.unresolved)];
    let effect = if compiled.rules.connections.is_some() { "flows are rejected" } else { "requests get 500" };
    let invalid = compiled.invalid_rules.first().map(|problem| (problem, effect));
    let dropped = compiled.dropped_matches.first().map(|problem| (problem, "requests go to other rules"));
    if let Some((problem, effect)) = invalid.or(dropped).filter(|_| rejection.is_none()) {
        let message = format!("Dropped Rule, whose {effect}: {problem}");
        conditions.push(Condition { kind: "PartiallyInvalid", is_true: true, reason: problem.reason, message });
    }
    conditions
}
