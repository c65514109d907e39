//! The part of a service's compiled configuration that travels with its export (ADR 35).
//!
//! It reads endpoints, so it is no step of [`compile`](crate::compile()): the agent calls it whenever it plans its exports.

mod rules;
mod splits;

use mesh::model::{
    Balancer, ClusterName, DestinationRules, ExportedRoute, HashKey, Labels, ServiceConfig, ServiceName, TrafficPolicy,
    Visibility,
};

use crate::finding::Finding;
use crate::resolve::local::LocalService;
use splits::ExportedService;

/// How clients in other clusters choose among the pods of one exported service.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExportedRouting {
    /// Ports with the same weights and hash key share a route.
    pub routes: Vec<ExportedRoute>,
    /// The labels of each subset, by which the routes of those clients can select groups.
    pub subsets: Vec<Labels>,
    /// Whether the export lists its pods for consistent hashing.
    pub lists_pods: bool,
    /// What those clients skip.
    pub findings: Vec<Finding>,
}

/// The routing of a service's export. It is empty if the service is not exported, or if its export has opted out.
/// `services` finds the local services.
pub fn exported_routing<'a>(
    cluster: &'a ClusterName,
    services: &'a dyn Fn(&ServiceName) -> Option<&'a LocalService>,
    name: &'a ServiceName,
    config: &'a ServiceConfig,
) -> ExportedRouting {
    let service = services(name).filter(|it| it.export.as_ref().is_some_and(|export| export.has_routing));
    let Some(service) = service else { return ExportedRouting::default() };
    let destination_rule = config.destinations.iter().map(AsRef::as_ref).find(|rules| is_for_everyone(rules));
    let exported = ExportedService { cluster, services, name, service, destination_rule };
    let hashes =
        service.session_affinity.is_some() || config.destinations.iter().any(|it| it.of_service && has_hash(it));
    let mut routing = ExportedRouting {
        subsets: destination_rule.iter().flat_map(|it| it.subsets.values()).map(|it| it.labels.clone()).collect(),
        lists_pods: hashes && !service.headless,
        ..ExportedRouting::default()
    };
    for port in service.ports.iter().filter(|port| !port.protocol.is_udp()) {
        let rule = rules::for_all_requests(name, config, port, &mut routing.findings);
        let mut route = rule.map(|rule| exported.route(rule, &mut routing.findings)).unwrap_or_default();
        if let Some(destination_rule) = destination_rule.filter(|_| routing.lists_pods) {
            let heaviest = rule.and_then(|rule| rule.destinations.iter().max_by_key(|it| it.weight));
            let subset = heaviest.and_then(|it| destination_rule.subsets.get(it.destination.subset.as_ref()?));
            let policies = subset.map_or(&destination_rule.policy, |subset| &subset.policy);
            route.hash_key = hash_key(policies.of_port(port.number)).cloned();
        }
        add_port(&mut routing.routes, route, port.number);
    }
    routing
}

fn add_port(routes: &mut Vec<ExportedRoute>, route: ExportedRoute, port: u16) {
    let is_same = |known: &&mut ExportedRoute| {
        known.rule == route.rule && known.splits == route.splits && known.hash_key == route.hash_key
    };
    if let Some(known) = routes.iter_mut().find(is_same) {
        known.ports.insert(port);
    } else if route != ExportedRoute::default() {
        routes.push(ExportedRoute { ports: [port].into(), ..route });
    }
}

fn is_for_everyone(rules: &DestinationRules) -> bool {
    rules.of_service && rules.workload_selector.is_empty() && rules.visible_to == Visibility::Everywhere
}

fn hash_key(policy: &TrafficPolicy) -> Option<&HashKey> {
    let Balancer::ConsistentHash { key, .. } = &policy.balancer else { return None };
    Some(key)
}

/// Whether any port or subset has consistent hashing.
pub(crate) fn has_hash(rules: &DestinationRules) -> bool {
    let all = rules.subsets.values().map(|subset| &subset.policy).chain([&rules.policy]);
    all.flat_map(|policies| policies.ports.values().chain([&policies.any])).any(|policy| hash_key(policy).is_some())
}

#[cfg(test)]
mod tests;
