//! Keeps each resource that several namespaces contribute to below the 16 MiB that a proxy accepts (ADR 31).
//!
//! It measures the compiled result, so no kind or field can be forgotten. A resource that fits is left as it is.

mod parts;
mod rule_sizes;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use federation_crds::ManifestKey;
use mesh::model::{
    ClientTls, DestinationRules, GatewayConfig, HostRoutes, ObjectRef, ServiceConfig, ServiceName, VirtualHost,
};

use crate::compile::compiled::Compiled;
use crate::compile::failing::{failing, failing_destination};
use crate::compile::json_size::json_size;
use crate::compile::unprotected::{Unprotected, is_restriction};
use crate::finding::{Finding, codes};
use crate::object::{self, key_of};
use parts::{Part, Usage};

pub(crate) use rule_sizes::RuleSizes;

/// The servers and routes of a gateway pod. The rest is for the policies of its own namespace.
const GATEWAY_BYTES_MAX: usize = 14 << 20;
/// The VirtualServices of a service. Its mesh routes can have 4 MiB, and the rest is for its own rules and endpoints.
const ROUTES_BYTES_MAX: usize = 6 << 20;
/// The DestinationRules that other namespaces have for their clients of a service.
const CLIENT_RULES_BYTES_MAX: usize = 2 << 20;
/// What a virtual host takes besides its name and routes.
const HOST_BYTES: usize = 24;

const HINT: &str = "use fewer rules or hosts; a rule counts once for each host and listener";

/// Leaves out routes and servers until every gateway pod fits. Returns those routes, each with its Gateway and a message.
pub(crate) fn limit_gateways(sizes: &RuleSizes, compiled: &mut Compiled) -> Vec<(ManifestKey, (ObjectRef, String))> {
    let mut routes = Vec::new();
    for (pod, config) in &mut compiled.workloads {
        let Some(gateway) = &mut config.gateway else { continue };
        let place = format!("a gateway pod in {}", object::namespace_of_key(pod));
        while let Some(excess) = usage_of_gateway(gateway).excess(GATEWAY_BYTES_MAX, sizes) {
            remove_from_gateway(gateway, &excess, &mut compiled.findings);
            for part in &excess {
                let finding = finding(part, &place);
                let gateway = part.container.clone().map(|it| (it, format!("{}; hint: {HINT}", finding.message)));
                routes.extend(key_of(&part.object).zip(gateway));
                compiled.findings.push(finding);
            }
        }
    }
    routes
}

/// Leaves out routes and rules until a service or the host of a ServiceEntry fits, and reports them.
pub(crate) fn limit_service(name: &ServiceName, config: &mut ServiceConfig, sizes: &RuleSizes) -> Vec<Finding> {
    let excess = [limit_routes(config, sizes), limit_destination_rules(config, sizes)];
    excess.iter().flatten().flatten().map(|part| finding(part, &name.to_string())).collect()
}

fn limit_routes(config: &mut ServiceConfig, sizes: &RuleSizes) -> Option<BTreeSet<Part>> {
    let mut usage = Usage::default();
    config.routes.iter().chain(config.clusterset_routes.iter().flatten()).for_each(|it| usage.add_routes(it, 1));
    let excess = usage.excess(ROUTES_BYTES_MAX, sizes)?;
    for routes in config.clusterset_routes.iter_mut().chain([&mut config.routes]) {
        let mut closed = BTreeSet::new();
        routes.retain_mut(|it| close_if_restricted(it, &excess, &mut closed) || remove_rules(it, &excess));
    }
    Some(excess)
}

/// Only the DestinationRules of other namespaces count.
fn limit_destination_rules(config: &mut ServiceConfig, sizes: &RuleSizes) -> Option<BTreeSet<Part>> {
    let mut usage = Usage::default();
    config.destinations.iter().filter(|it| !it.of_service).for_each(|it| usage.add_object(&it.origin, json_size(it)));
    let excess = usage.excess(CLIENT_RULES_BYTES_MAX, sizes)?;
    let mut closed = BTreeSet::new();
    config.destinations.retain_mut(|rules| {
        let is_lost = excess.contains(&Part::whole(&rules.origin));
        let closes = is_lost && requires_tls(rules) && closed.insert(rules.origin.namespace.clone());
        if closes {
            *rules = Arc::new(failing_destination(rules));
        }
        closes || !is_lost
    });
    Some(excess)
}

fn requires_tls(rules: &DestinationRules) -> bool {
    let mut policies = rules.policy.ports.values().chain([&rules.policy.any]);
    policies.any(|policy| matches!(policy.tls, ClientTls::Mutual | ClientTls::Originate(_)))
}

/// Makes the routes of a service answer 500 if they would lose a restriction. Only the first of each namespace in `closed`
/// does, so that the replacements take little room.
fn close_if_restricted(routes: &mut Arc<HostRoutes>, excess: &BTreeSet<Part>, closed: &mut BTreeSet<String>) -> bool {
    let is_lost = |object: &ObjectRef| excess.contains(&Part::rules(&routes.origin, object));
    let lost =
        routes.http.iter().find(|it| is_restriction(it) && (is_lost(&it.origin.object) || is_lost(&routes.origin)));
    let Some(rule) = lost.filter(|_| closed.insert(routes.origin.namespace.clone())) else { return false };
    let http = vec![Arc::new(failing(rule.origin.clone(), "a restriction has no room"))];
    *routes = Arc::new(HostRoutes { http, tls: Vec::new(), tcp: Vec::new(), ..HostRoutes::clone(routes) });
    true
}

fn usage_of_gateway(gateway: &GatewayConfig) -> Usage<'_> {
    let mut usage = Usage::default();
    for server in gateway.servers() {
        // Twice, because each server may bring a listener, which is smaller.
        usage.add_object(&server.origin.object, 2 * json_size(&server.with_routes(Vec::new())));
        server.routes.iter().for_each(|it| usage.add_routes(&it.routes, it.host.as_str().len() + HOST_BYTES));
    }
    usage
}

fn remove_from_gateway(gateway: &mut GatewayConfig, excess: &BTreeSet<Part>, findings: &mut Vec<Finding>) {
    let unprotected = lost_restrictions(gateway, excess);
    for listeners in [&mut gateway.listeners, &mut gateway.udp_listeners] {
        for listener in listeners.iter_mut() {
            listener.servers.retain(|it| !excess.contains(&Part::whole(&it.origin.object)));
        }
        listeners.retain(|it| !it.servers.is_empty());
    }
    // The hosts of a VirtualService share its routes, and so must share what remains of them.
    let mut remainders = HashMap::new();
    for server in gateway.servers_mut() {
        let mut hosts = server.routes.clone();
        hosts.retain_mut(|host| {
            let (_original, remainder) = remainders.entry(Arc::as_ptr(&host.routes)).or_insert_with(|| {
                let mut routes = Arc::clone(&host.routes);
                (Arc::clone(&host.routes), remove_rules(&mut routes, excess).then_some(routes))
            });
            remainder.as_ref().map(|routes| host.routes = Arc::clone(routes)).is_some()
        });
        unprotected.close(&mut hosts, findings);
        *server = Arc::new(server.with_routes(hosts));
    }
}

/// For the whole pod, because another server can get the requests of one that is removed.
fn lost_restrictions(gateway: &GatewayConfig, excess: &BTreeSet<Part>) -> Unprotected {
    let mut unprotected = Unprotected::default();
    let mut known = HashMap::new();
    for server in gateway.servers() {
        let is_removed = excess.contains(&Part::whole(&server.origin.object));
        for VirtualHost { host, routes } in &server.routes {
            let namespaces = known.entry((Arc::as_ptr(routes), is_removed)).or_insert_with(|| {
                let restrictions = routes.http.iter().filter(|rule| is_restriction(rule));
                let parts = restrictions.map(|rule| Part::rules(&routes.origin, &rule.origin.object));
                let is_whole = is_removed || excess.contains(&Part::rules(&routes.origin, &routes.origin));
                let lost = parts.filter(|part| is_whole || excess.contains(part));
                lost.map(|part| part.namespace().to_owned()).collect::<HashSet<_>>()
            });
            namespaces.iter().for_each(|namespace| unprotected.add(namespace, host));
        }
    }
    unprotected
}

/// Returns whether anything remains.
fn remove_rules(routes: &mut Arc<HostRoutes>, excess: &BTreeSet<Part>) -> bool {
    let container = routes.origin.clone();
    let stays = |object: &ObjectRef| !excess.contains(&Part::rules(&container, object));
    if routes.rule_origins().all(|it| stays(&it.object)) {
        return stays(parts::holder_of(routes));
    }
    let rest = Arc::make_mut(routes);
    rest.http.retain(|rule| stays(&rule.origin.object));
    rest.tls.retain(|rule| stays(&rule.origin.object));
    rest.tcp.retain(|rule| stays(&rule.origin.object));
    rest.rule_origins().next().is_some() && stays(parts::holder_of(rest))
}

fn finding(part: &Part, place: &str) -> Finding {
    let message = format!("the object has no effect for {place}, whose configuration would be too large");
    object::finding(&part.object, "spec", codes::TOO_LARGE, message).hint(HINT)
}
