//! How the callers of a service depend on one cluster, for the dry run of an evacuation.

use std::collections::BTreeMap;

use super::context::Context;
use super::decision::{RouteDecision, RouteOutcome, ServiceScope};
use super::lookup::ResolvedService;
use super::rollout::RuleDestinations;
use super::tier::Target;
use super::weighted::route_to_destination;
use super::{EntryPoint, RouteRequest, clusters, destination};
use crate::model::{
    ClusterMode, ClusterName, ClusterTraffic, Destination, Host, HostRoutes, HttpAction, MESH_GATEWAY, Reason, Service,
    ServiceName, View,
};

/// How the local callers of a service depend on one cluster.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Dependence {
    /// The ready pods that they can reach in each cluster. Clusters whose lease has expired are left out.
    pub pods: BTreeMap<ClusterName, usize>,
    /// Why some of the callers' calls cannot be served without the cluster.
    pub obstacle: Option<String>,
}

/// Determines how the local callers of a service depend on `cluster`, by routing a call to each port and each
/// destination of the service's rules. If `cluster` is the local one, the view must have it evacuated. Returns `None`
/// if no call goes to `cluster`, and none needs it as a relay.
pub fn dependence(view: &View, service: &Service, cluster: &ClusterName) -> Option<Dependence> {
    let mut found = Dependence::default();
    for decision in decisions(view, service, cluster) {
        found.obstacle = found.obstacle.or_else(|| obstacle(view, service, &decision, cluster));
        for (name, count) in pods_by_cluster(view, &decision, cluster) {
            found.pods.entry(name).or_insert(count);
        }
    }

    (found.pods.contains_key(cluster) || found.obstacle.is_some()).then_some(found)
}

/// Returns the services that the routes of the view's gateway cannot reach without `cluster`, each with the reason.
pub fn gateway_obstacles(view: &View, cluster: &ClusterName) -> BTreeMap<ServiceName, String> {
    let mut obstacles = BTreeMap::new();
    for_each_backend(view, |context, rule, chosen| {
        let decision = by_rule(context, rule, chosen, None);
        if let Some(service) = decision.service.as_ref().and_then(|name| view.services.get(name))
            && let Some(obstacle) = obstacle(view, service, &decision, cluster)
        {
            obstacles.entry(service.name.clone()).or_insert(obstacle);
        }
    });
    obstacles
}

/// Visits the destination of every rule of the view's gateway, with the context of a request that the rule matches.
pub(super) fn for_each_backend<'a>(
    view: &'a View,
    mut visit: impl FnMut(&Context<'_>, RuleDestinations<'a>, &'a Destination),
) {
    let Some(gateway) = view.workload.as_ref().and_then(|it| it.config.gateway.as_ref()) else { return };
    for (listeners, is_udp) in [(&gateway.listeners, false), (&gateway.udp_listeners, true)] {
        let servers = listeners.iter().flat_map(|listener| listener.servers.iter().map(|it| (listener.port, it)));
        for (port, server) in servers {
            for (rule, chosen) in server.routes.iter().flat_map(|it| destinations_of(&it.routes)) {
                let mut request = RouteRequest::to(&chosen.host, port);
                request.entry_point = EntryPoint::Gateway(port);
                request.connection.udp = is_udp;
                visit(&Context::new(view, &request).at(server), rule, chosen);
            }
        }
    }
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

/// Explains why some calls with this decision cannot be served without `cluster`. Returns `None` if all can.
fn obstacle(view: &View, service: &Service, decision: &RouteDecision, cluster: &ClusterName) -> Option<String> {
    let pods = pods_by_cluster(view, decision, cluster);
    if pods.keys().eq([cluster]) {
        return Some(why_confined(service, decision, cluster));
    }

    let others: Vec<_> = pods.keys().filter(|it| *it != cluster).collect();
    if !others.is_empty() && others.iter().all(|other| is_only_relay(view, cluster, other)) {
        let others: Vec<_> = others.iter().map(|it| it.as_str()).collect();
        return Some(format!("{cluster} is the only relay to {}", others.join(", ")));
    }

    // `cap.maxSharePercent` limits only spillover, so an evacuation ignores it.
    let rules = &decision.cross_cluster.as_ref().filter(|it| it.is_evacuated && view.cluster() == Some(cluster))?.rules;
    let (policy, limit) = rules.origin_of(ClusterTraffic::MAX_REQUESTS).zip(rules.max_requests)?;
    Some(format!("{policy} has cap.maxRequests, so each proxy moves at most {limit} calls at a time"))
}

/// Whether `other` can be reached only through `relay`. A relay whose lease has expired is no alternative.
fn is_only_relay(view: &View, relay: &ClusterName, other: &ClusterName) -> bool {
    let relays = view.clusters.get(other).map_or(&[][..], |it| it.peering.reach.relays());
    let is_stale = |name| view.clusters.get(name).is_none_or(|it| it.stale_since_ms.is_some());
    relays.contains(relay) && relays.iter().all(|name| name == relay || is_stale(name))
}

/// Explains why a decision has targets in only one cluster.
fn why_confined(service: &Service, decision: &RouteDecision, cluster: &ClusterName) -> String {
    let rules = clusters::rules(service);
    if let Some(policy) = rules.origin_of(ClusterTraffic::MODE).filter(|_| rules.mode == ClusterMode::LocalOnly) {
        return format!("{policy} is local-only");
    }
    if service.is_outside_clusterset() && decision.balanced_over == Some(ServiceScope::Cluster) {
        return format!("the Service in {cluster} is neither exported nor global");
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

/// The decisions for the name of a service whose calls can reach `cluster`.
fn decisions(view: &View, service: &Service, cluster: &ClusterName) -> Vec<RouteDecision> {
    let config = &service.config;
    let has_only_local_name = service.is_outside_clusterset() && view.cluster() == Some(cluster);
    let clusterset = !service.imports.is_empty() && !has_only_local_name;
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

/// The decision for one destination of a rule.
pub(super) fn by_rule(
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
    use std::sync::Arc;

    use super::super::tests::language;
    use super::*;
    use crate::fixture::{Mesh, cluster, service};
    use crate::model::ObjectRef;
    use crate::request::route;

    fn obstacle_of(mesh: Mesh, left: &str) -> Option<String> {
        let view = mesh.view();
        dependence(&view, &view.services[&service("api")], &cluster(left))?.obstacle
    }

    #[test]
    fn the_only_relay_to_the_pods_of_a_service_is_an_obstacle() {
        let site =
            |relays| Mesh::east().import("db", "north", 1).import("api", "factory", 1).relayed("factory", relays);
        let only_relay = Some("west is the only relay to factory".to_owned());

        assert_eq!(obstacle_of(site(&["west"]), "west"), only_relay);
        assert_eq!(obstacle_of(site(&["west"]).import("api", "west", 1), "west"), only_relay);
        assert_eq!(obstacle_of(site(&["west", "north"]).stale("north"), "west"), only_relay);
        assert_eq!(obstacle_of(site(&["west", "north"]), "west"), None);
        assert_eq!(obstacle_of(site(&["west"]), "north"), None);
        assert_eq!(obstacle_of(site(&["west"]).local("api", 1), "west"), None);
    }

    #[test]
    fn a_cap_on_requests_is_an_obstacle_and_a_cap_on_the_share_is_not() {
        let policy = ObjectRef { kind: "ClusterTrafficPolicy".into(), namespace: "default".into(), name: "api".into() };
        let plain = ClusterTraffic { origin: Some(Arc::new(policy)), ..ClusterTraffic::default() };
        let capped = |rules| Mesh::east().local("api", 2).import("api", "west", 3).clusters("api", rules).evacuated(0);

        let by_requests = capped(ClusterTraffic { max_requests: Some(4), ..plain.clone() });
        assert!(obstacle_of(by_requests.clone(), "east").unwrap().ends_with("at most 4 calls at a time"));
        assert_eq!(obstacle_of(by_requests, "west"), None);

        let wider = ObjectRef { kind: "ClusterTrafficPolicy".into(), namespace: "default".into(), name: "all".into() };
        let inherited = [(ClusterTraffic::MAX_REQUESTS.to_owned(), Arc::new(wider))].into();
        let by_wider = capped(ClusterTraffic { max_requests: Some(4), inherited, ..plain.clone() });
        assert!(obstacle_of(by_wider, "east").unwrap().contains("default/all has cap.maxRequests"));

        let by_share = capped(ClusterTraffic { max_share_percent: 10, ..plain });
        assert_eq!(obstacle_of(by_share.clone(), "east"), None);
        let decision = route(&by_share.view(), &RouteRequest::to(&Host::Clusterset(service("api")), 9080));
        assert!(decision.cross_cluster.is_some_and(|it| it.is_evacuated && it.local.is_none()), "nothing spills over");
    }

    #[test]
    fn an_unexported_service_and_an_import_of_its_name_do_not_replace_each_other() {
        let rules = ClusterTraffic { exported_only: true, ..ClusterTraffic::default() };
        let both = Mesh::east().private("api", 2).import("api", "west", 3).clusters("api", rules);

        assert_eq!(obstacle_of(both.clone(), "west").unwrap(), "no other cluster exports it");
        assert!(obstacle_of(both.evacuated(0), "east").unwrap().ends_with("neither exported nor global"));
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
