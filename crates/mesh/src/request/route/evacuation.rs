//! Whether a cluster can be left: by the callers of a service, and by the visitors of its gateways.

use std::collections::BTreeMap;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome, ServiceScope};
use super::lookup::ResolvedService;
use super::rollout::RuleDestinations;
use super::tier::Target;
use super::weighted::route_to_destination;
use super::{EntryPoint, RouteRequest, clusters, destination};
use crate::model::{
    ClusterMode, ClusterName, Destination, Host, HostRoutes, HttpAction, MESH_GATEWAY, Reason, RemoteCluster, Service,
    ServiceName, View,
};

/// Whether load balancers should keep visitors away from the local cluster: it is evacuated, and another one can serve.
/// `has_path` is what the gateways report about a cluster.
pub fn turns_visitors_away(view: &View, has_path: impl Fn(&ClusterName) -> Option<bool>) -> bool {
    // Members that export nothing here, such as laptops, count only if no other does.
    let imports = view.clusters.values().any(|it| it.imported);
    let can_serve = |it: &RemoteCluster| {
        let is_reached = has_path(&it.name).filter(|_| it.imported).unwrap_or(it.stale_since_ms.is_none());
        it.imported == imports && it.share_percent > 0 && is_reached
    };
    view.evacuation().is_some() && (view.clusters.is_empty() || view.clusters.values().any(|it| can_serve(it)))
}

/// How the local callers of a service depend on one cluster.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Dependence {
    /// The ready pods that they can reach in each cluster. Clusters whose lease has expired are left out.
    pub pods: BTreeMap<ClusterName, usize>,
    /// Why some of their calls have no other cluster.
    pub obstacle: Option<String>,
}

/// Routes a call to each port and each destination of the service's rules. If `cluster` is the local one, the view must have it
/// evacuated. `None` if no call leads there.
pub fn dependence(view: &View, service: &Service, cluster: &ClusterName) -> Option<Dependence> {
    let mut found = Dependence::default();
    for decision in decisions(view, service) {
        let pods = pods_by_cluster(view, &decision, cluster);
        if pods.keys().eq([cluster]) {
            found.obstacle.get_or_insert_with(|| obstacle(service, &decision, cluster));
        }
        for (name, count) in pods {
            found.pods.entry(name).or_insert(count);
        }
    }
    found.pods.contains_key(cluster).then_some(found)
}

/// The services to which a route of the view's gateway leads only in `cluster`, and why.
pub fn gateway_obstacles(view: &View, cluster: &ClusterName) -> BTreeMap<ServiceName, String> {
    let mut obstacles = BTreeMap::new();
    let gateway = view.workload.as_ref().and_then(|it| it.config.gateway.as_ref());
    for listener in gateway.iter().flat_map(|it| &it.listeners) {
        let hosts = listener.servers.iter().flat_map(|server| &server.routes);
        for (rule, chosen) in hosts.flat_map(|it| destinations_of(&it.routes)) {
            let request = RouteRequest {
                entry_point: EntryPoint::Gateway(listener.port),
                ..RouteRequest::to(&chosen.host, listener.port)
            };
            let decision = by_rule(&Context::new(view, &request), rule, chosen, None);
            if let Some(service) = decision.service.as_ref().and_then(|name| view.services.get(name))
                && pods_by_cluster(view, &decision, cluster).keys().eq([cluster])
            {
                obstacles.entry(service.name.clone()).or_insert_with(|| obstacle(service, &decision, cluster));
            }
        }
    }
    obstacles
}

fn pods_by_cluster(view: &View, decision: &RouteDecision, cluster: &ClusterName) -> BTreeMap<ClusterName, usize> {
    let mut pods = BTreeMap::new();
    let RouteOutcome::Forward { tiers } = &decision.outcome else { return pods };
    let is_live =
        |name: &&ClusterName| *name == cluster || view.clusters.get(*name).is_none_or(|it| it.stale_since_ms.is_none());
    // The group of a listed pod is a target too.
    let is_counted = |it: &&Target| !it.is_remote_pod() && !matches!(it, Target::Hostname { .. });
    for target in tiers.iter().flat_map(|tier| &tier.targets).filter(is_counted) {
        if let Some(name) = target.cluster().or(view.cluster()).filter(is_live) {
            *pods.entry(name.clone()).or_default() += target.pods();
        }
    }
    pods
}

fn obstacle(service: &Service, decision: &RouteDecision, cluster: &ClusterName) -> String {
    let rules = clusters::rules(service);
    if let Some(policy) = rules.origin.as_ref().filter(|_| rules.mode == ClusterMode::LocalOnly) {
        return format!("{policy} is local-only");
    }
    let is_local_name = decision.reasons.contains(&Reason::ClusterScope)
        && decision.balanced_over == Some(ServiceScope::Cluster)
        && !service.global;
    let describe = |reason: &Reason| match reason {
        Reason::Rule { origin } if is_local_name => Some(format!("{origin} leads to a Service that is not global")),
        Reason::Rule { origin } => Some(format!("{origin} leads only to pods in {cluster}")),
        Reason::RemoteUnusable { .. } | Reason::NoGateway => Some(reason.to_string()),
        Reason::Remote { cluster: other, stale: true, .. } if other != cluster => {
            Some(format!("the lease of {other} has expired"))
        }
        _ => None,
    };
    decision.reasons.iter().find_map(describe).unwrap_or_else(|| "no other cluster exports it".to_owned())
}

fn decisions(view: &View, service: &Service) -> Vec<RouteDecision> {
    let config = &service.config;
    let clusterset = !service.imports.is_empty();
    let resolved = ResolvedService { clusterset, ..ResolvedService::of(service) };
    let host = Host::Clusterset(service.name.clone());
    let mut decisions = Vec::new();
    for port in &service.ports {
        let mut request = RouteRequest::to(&host, port.number);
        request.connection.udp = port.protocol.is_udp();
        let context = Context::new(view, &request);
        let mut decision = RouteDecision::undecided(view, &request);
        destination::by_default(&context, &resolved, &mut decision);
        decisions.push(decision);
        if request.connection.udp {
            continue;
        }
        let virtual_services = config.clusterset_routes.as_ref().filter(|_| clusterset).unwrap_or(&config.routes);
        let attached = config
            .attached
            .iter()
            .filter(|it| (it.clusterset == clusterset || service.global) && it.ports.contains(&port.number));
        let routes =
            virtual_services.iter().map(|it| (it, Some(&resolved))).chain(attached.map(|it| (&it.routes, None)));
        for (routes, requested) in
            routes.filter(|(it, requested)| requested.is_none() || it.gateways.contains(MESH_GATEWAY))
        {
            decisions.extend(destinations_of(routes).map(|(rule, chosen)| by_rule(&context, rule, chosen, requested)));
        }
    }
    decisions
}

fn by_rule(
    context: &Context<'_>,
    rule: RuleDestinations<'_>,
    chosen: &Destination,
    requested: Option<&ResolvedService<'_>>,
) -> RouteDecision {
    let mut decision = RouteDecision::undecided(context.view, context.request);
    decision.reasons.push(Reason::Rule { origin: rule.origin.clone() });
    route_to_destination(context, rule, chosen, requested, &mut decision);
    decision
}

/// The destinations that get calls, with their rules.
fn destinations_of(routes: &HostRoutes) -> impl Iterator<Item = (RuleDestinations<'_>, &Destination)> {
    let http = routes.http.iter().filter_map(|rule| match &rule.action {
        HttpAction::Route(weighted) => Some((&rule.origin, weighted, &rule.unweighted)),
        HttpAction::Redirect(_) | HttpAction::Direct(_) => None,
    });
    let tls = routes.tls.iter().map(|rule| (&rule.origin, &rule.destinations, &rule.unweighted));
    let tcp = routes.tcp.iter().map(|rule| (&rule.origin, &rule.destinations, &rule.unweighted));
    http.chain(tls).chain(tcp).flat_map(|(origin, weighted, unweighted)| {
        let used = weighted.iter().filter(|it| it.weight > 0 || weighted.len() == 1);
        used.map(|it| (RuleDestinations { origin, weighted, unweighted }, &it.destination))
    })
}

#[cfg(test)]
mod tests {
    use super::super::tests::language;
    use super::*;
    use crate::fixture::{Mesh, cluster, service};

    #[test]
    fn visitors_return_when_no_other_cluster_can_serve() {
        let mesh = Mesh::east().import("api", "west", 1);
        assert!(!turns_visitors_away(&mesh.clone().view(), |_| None));
        let evacuated = mesh.evacuated(100);
        let by_path = |mesh: Mesh| {
            let view = mesh.view();
            [Some(true), None, Some(false)].map(|has_path| turns_visitors_away(&view, |_| has_path))
        };
        assert_eq!(by_path(evacuated.clone()), [true, true, false]);
        assert_eq!(by_path(evacuated.clone().stale("west")), [true, false, false]);
        assert_eq!(by_path(evacuated.draining("west", 0)), [false; 3]);
    }

    #[test]
    fn a_call_that_has_no_other_cluster_is_an_obstacle() {
        let both = || Mesh::east().local("api", 2).import("api", "west", 3);
        let pinned = "service api v1 v2 ports=9080 export\nimport west api v1\ndr api v1 v2\nvs api\n -> api v2";
        for (view, left, expected) in [
            (both().view(), "east", None),
            (both().view(), "west", None),
            (both().not_ready("api").view(), "west", Some("no other cluster exports it")),
            (both().stale("west").view(), "east", Some("the lease of west has expired")),
            (Mesh::east().local("api", 2).import("api", "west", 0).view(), "east", Some("no healthy endpoint")),
            (language::view(pinned), "east", Some("leads only to pods in east")),
        ] {
            let obstacle = dependence(&view, &view.services[&service("api")], &cluster(left)).unwrap().obstacle;
            assert_eq!(obstacle.is_some(), expected.is_some(), "{obstacle:?} {expected:?}");
            assert!(obstacle.iter().zip(expected).all(|(found, end)| found.ends_with(end)), "{obstacle:?}");
        }
    }
}
