//! Finds the rule whose weights apply to clients in other clusters.

use std::collections::BTreeSet;
use std::sync::Arc;

use mesh::model::{
    Destination, HostRoutes, HttpAction, HttpMatch, HttpRule, MESH_GATEWAY, Origin, Protocol, ServiceConfig,
    ServiceName, ServicePort, StringMatch, TcpMatch, TcpRule, TlsMatch, TlsRule, Visibility, WeightedDestination,
};

use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::hosts::cluster_host;

/// Which requests to a port a rule takes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reach {
    /// It is for another port or for gateways.
    Nothing,
    SomeClients,
    /// Those with certain paths or server names, from any client.
    SomePaths,
    Everything,
}

/// An HTTP, TLS or TCP rule.
#[derive(Clone, Copy)]
pub(super) struct Rule<'a> {
    pub(super) origin: &'a Origin,
    /// Empty if the proxy answers itself.
    pub(super) destinations: &'a [WeightedDestination],
    pub(super) unweighted: &'a [Destination],
    http: Option<&'a HttpRule>,
    reach: Reach,
}

/// The rule for all requests to a port, from the routes that the service's namespace shows to everyone. Reports the others.
pub(super) fn for_all_requests<'a>(
    service: &ServiceName,
    config: &'a ServiceConfig,
    port: &ServicePort,
    findings: &mut Vec<Finding>,
) -> Option<Rule<'a>> {
    let mut report = |rule: &Rule<'_>, what: &str, hint: &str| {
        let message = format!("clients of {service} in other clusters skip {what}");
        findings.push(
            object::finding(&rule.origin.object, &rule.origin.path, codes::RULE_NOT_EXPORTED, &message).hint(hint),
        );
    };
    for routes in by_precedence(config, port.number) {
        let rules = rules_at(service, routes, port);
        let Some(first) = rules.first() else { continue };
        if routes.origin.namespace != service.namespace().as_str() || routes.visible_to != Visibility::Everywhere {
            let hint = "to export its weights, keep it in the service's namespace and export it to all namespaces";
            report(first, "this route", hint);
            continue;
        }
        let agree = rules.iter().all(|it| it.reach == Reach::SomePaths && it.destinations == first.destinations);
        let general = rules.iter().find(|rule| rule.reach == Reach::Everything).or(agree.then_some(first));
        let hint = "if they need it, add the same rule in their clusters";
        for rule in &rules {
            let settings = rule.http.map(client_settings).unwrap_or_default();
            if rule.destinations.is_empty() || general.is_none_or(|it| it.destinations != rule.destinations) {
                report(rule, "this rule", hint);
            } else if !settings.is_empty() {
                report(rule, &format!("this rule's {}", settings.join(", ")), hint);
            }
        }
        return general.copied();
    }
    None
}

/// Routes for the clusterset name come first, because that is what those clients call.
fn by_precedence(config: &ServiceConfig, port: u16) -> impl Iterator<Item = &HostRoutes> {
    let attached = |clusterset: bool| {
        let all = config.attached.iter().filter(move |it| it.clusterset == clusterset && it.ports.contains(&port));
        all.filter(|it| it.consumer.is_none()).map(|it| &it.routes)
    };
    let of_clusterset = attached(true).chain(config.clusterset_routes.iter().flatten());
    of_clusterset.chain(attached(false)).chain(&config.routes).map(Arc::as_ref)
}

/// The rules that can match at a port. One without a declared protocol counts as HTTP if it has HTTP rules.
fn rules_at<'a>(service: &ServiceName, routes: &'a HostRoutes, port: &ServicePort) -> Vec<Rule<'a>> {
    let may_be_http = port.protocol.is_http() || port.protocol == Protocol::Auto;
    let http = routes.http.iter().filter(|_| may_be_http).map(|rule| of_http(rule, port.number));
    let mut rules: Vec<_> = http.filter(|rule| rule.reach > Reach::Nothing).collect();
    // A TCPRoute also takes the requests to an HTTP port.
    if rules.is_empty() && (!port.protocol.is_http() || routes.origin.kind != "VirtualService") {
        let tls = routes.tls.iter().map(|rule| of_tls(rule, service, port.number));
        let tcp = routes.tcp.iter().map(|rule| of_tcp(rule, port.number));
        rules.extend(tls.chain(tcp).filter(|rule| rule.reach > Reach::Nothing));
    }
    let reachable = rules.iter().position(|rule| rule.reach == Reach::Everything).map_or(usize::MAX, |last| last + 1);
    rules.truncate(reachable);
    rules
}

fn is_elsewhere(only_port: Option<u16>, gateways: &BTreeSet<String>, port: u16) -> bool {
    only_port.is_some_and(|only| only != port) || !(gateways.is_empty() || gateways.contains(MESH_GATEWAY))
}

fn of_http(rule: &HttpRule, port: u16) -> Rule<'_> {
    let reach = |condition: &HttpMatch| {
        let gateways = BTreeSet::new();
        let rest =
            HttpMatch { name: None, uri: None, ignore_uri_case: false, port: None, gateways, ..condition.clone() };
        match &condition.uri {
            _ if is_elsewhere(condition.port, &condition.gateways, port) => Reach::Nothing,
            _ if rest != HttpMatch::default() => Reach::SomeClients,
            Some(StringMatch::Prefix(path) | StringMatch::Segments(path)) if "/".starts_with(path) => Reach::Everything,
            Some(StringMatch::Regex(pattern)) if matches!(pattern.as_str(), ".*" | "/.*") => Reach::Everything,
            Some(_) => Reach::SomePaths,
            None => Reach::Everything,
        }
    };
    let destinations = if let HttpAction::Route(destinations) = &rule.action { &destinations[..] } else { &[] };
    let reach = rule.matches.iter().map(reach).max().unwrap_or(Reach::Everything);
    Rule { origin: &rule.origin, unweighted: &rule.unweighted, destinations, http: Some(rule), reach }
}

fn of_tls<'a>(rule: &'a TlsRule, service: &ServiceName, port: u16) -> Rule<'a> {
    let own_names = [cluster_host(service), service.clusterset_host()];
    let reach = |condition: &TlsMatch| {
        let rest = TlsMatch { sni_hosts: Vec::new(), port: None, gateways: BTreeSet::new(), ..condition.clone() };
        if is_elsewhere(condition.port, &condition.gateways, port) {
            Reach::Nothing
        } else if rest != TlsMatch::default() {
            Reach::SomeClients
        } else if condition.sni_hosts.iter().any(|host| own_names.iter().any(|name| host.matches(name))) {
            Reach::Everything
        } else {
            Reach::SomePaths
        }
    };
    let reach = rule.matches.iter().map(reach).max().unwrap_or(Reach::Nothing);
    Rule { origin: &rule.origin, unweighted: &rule.unweighted, destinations: &rule.destinations, http: None, reach }
}

fn of_tcp(rule: &TcpRule, port: u16) -> Rule<'_> {
    let reach = |condition: &TcpMatch| {
        let rest = TcpMatch { port: None, gateways: BTreeSet::new(), ..condition.clone() };
        if is_elsewhere(condition.port, &condition.gateways, port) {
            Reach::Nothing
        } else if rest != TcpMatch::default() {
            Reach::SomeClients
        } else {
            Reach::Everything
        }
    };
    let reach = rule.matches.iter().map(reach).max().unwrap_or(Reach::Everything);
    Rule { origin: &rule.origin, unweighted: &rule.unweighted, destinations: &rule.destinations, http: None, reach }
}

/// The settings of a rule that only the client's own routes can apply.
fn client_settings(rule: &HttpRule) -> Vec<&'static str> {
    let edits_by_destination =
        matches!(&rule.action, HttpAction::Route(all) if all.iter().any(|it| !it.headers.is_empty()));
    let settings = [
        ("rewrite", rule.has_rewrite()),
        ("timeout", rule.timeout.is_some()),
        ("retries", rule.retry.as_ref().is_some_and(|retry| retry.configured)),
        ("faults", rule.fault.is_some()),
        ("mirrors", !rule.mirrors.is_empty()),
        ("CORS policy", rule.cors.is_some()),
        ("header changes", !rule.headers.is_empty() || edits_by_destination),
        ("session persistence", rule.sessions.is_some()),
    ];
    settings.into_iter().filter_map(|(name, is_set)| is_set.then_some(name)).collect()
}
