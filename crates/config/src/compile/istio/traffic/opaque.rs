//! TLS and TCP rules of a VirtualService.

use std::sync::Arc;

use federation_crds::istio::virtual_service as crd;
use mesh::CollectTree as _;
use mesh::model::{HeaderOperations, Origin, TcpMatch, TcpRule, TlsMatch, TlsRule, WeightedDestination};

use super::destination::{RuleContext, destination, take_unweighted};
use super::http_match::MatchCompiler;
use super::objects::{Notes, Object};
use crate::resolve::gateway_names::gateway;
use crate::resolve::hosts::Hosts;

/// The context in which rules are compiled.
pub(super) struct L4RuleContext<'a> {
    pub(super) hosts: &'a Hosts<'a>,
    pub(super) object: &'a Object,
}

impl L4RuleContext<'_> {
    fn origin(&self, path: String) -> Origin {
        Origin { object: Arc::clone(&self.object.reference), path, name: None }
    }
}

/// TLS rules.
pub(super) fn tls(routes: &[crd::TlsRoute], scope: &L4RuleContext<'_>, notes: &mut Notes<'_>) -> Vec<Arc<TlsRule>> {
    let mut rules = Vec::new();
    for (index, route) in routes.iter().enumerate() {
        let path = format!("spec.tls[{index}]");
        let found = route.matches.iter().enumerate();
        let matches: Vec<_> = found
            .filter_map(|(index, found)| tls_match(found, &format!("{path}.match[{index}]"), scope, notes))
            .collect();
        let mut destinations = destinations(&route.route, &path, scope, notes);
        let unweighted = take_unweighted(&mut destinations);
        if !matches.is_empty() && !destinations.is_empty() {
            rules.push(Arc::new(TlsRule { origin: scope.origin(path), matches, destinations, unweighted }));
        }
    }
    rules
}

/// TCP rules.
pub(super) fn tcp(routes: &[crd::TcpRoute], scope: &L4RuleContext<'_>, notes: &mut Notes<'_>) -> Vec<Arc<TcpRule>> {
    let mut rules = Vec::new();
    for (index, route) in routes.iter().enumerate() {
        let path = format!("spec.tcp[{index}]");
        let found = route.matches.iter().enumerate();
        let matches: Vec<_> = found
            .filter_map(|(index, found)| tcp_match(found, &format!("{path}.match[{index}]"), scope, notes))
            .collect();
        let mut destinations = destinations(&route.route, &path, scope, notes);
        let unweighted = take_unweighted(&mut destinations);
        let impossible = matches.is_empty() && !route.matches.is_empty();
        if !impossible && !destinations.is_empty() {
            rules.push(Arc::new(TcpRule { origin: scope.origin(path), matches, destinations, unweighted }));
        }
    }
    rules
}

fn tls_match(
    spec: &crd::TlsMatchAttributes,
    path: &str,
    scope: &L4RuleContext<'_>,
    notes: &mut Notes<'_>,
) -> Option<TlsMatch> {
    let mut compiler = MatchCompiler { path, notes, complete: true };
    let sni = |host: &String| host.parse().map_err(|error: mesh::model::HostPatternError| error.to_string());
    let sni_hosts = spec.sni_hosts.iter().filter_map(|host| compiler.keep_valid("sniHosts", sni(host))).collect();
    let TcpMatch { destination_subnets, port, source_labels, source_namespace, gateways, .. } =
        tcp_match(&spec.without_names(), path, scope, compiler.notes)?;
    let compiled = TlsMatch { sni_hosts, destination_subnets, port, source_labels, source_namespace, gateways };
    (compiler.complete && !compiled.sni_hosts.is_empty()).then_some(compiled)
}

fn tcp_match(
    spec: &crd::L4MatchAttributes,
    path: &str,
    scope: &L4RuleContext<'_>,
    notes: &mut Notes<'_>,
) -> Option<TcpMatch> {
    let mut compiler = MatchCompiler { path, notes, complete: true };
    let subnets = spec.destination_subnets.iter();
    let source = Some(&spec.source_subnet).filter(|subnet| !subnet.is_empty());
    let compiled = TcpMatch {
        destination_subnets: subnets.filter_map(|it| compiler.keep_valid("destinationSubnets", it.read())).collect(),
        port: compiler.port(spec.port),
        source_subnet: source.and_then(|subnet| compiler.keep_valid("sourceSubnet", subnet.read())),
        source_labels: spec.source_labels.clone(),
        source_namespace: compiler.namespace(&spec.source_namespace),
        gateways: spec.gateways.iter().map(|name| gateway(name, &scope.object.namespace)).collect_tree(),
    };
    compiler.complete.then_some(compiled)
}

fn destinations(
    routes: &[crd::RouteDestination],
    path: &str,
    scope: &L4RuleContext<'_>,
    notes: &mut Notes<'_>,
) -> Vec<WeightedDestination> {
    let mut found = Vec::new();
    for (index, route) in routes.iter().enumerate() {
        let path = format!("{path}.route[{index}]");
        let mut inner = RuleContext { hosts: scope.hosts, namespace: &scope.object.namespace, notes: &mut *notes };
        let Some(target) = route.destination.as_ref() else { continue };
        let Some(destination) = destination(target, &path, &mut inner) else { continue };
        let weight = u32::try_from(route.weight).unwrap_or(0);
        found.push(WeightedDestination { destination, weight, headers: HeaderOperations::default(), rewrite: None });
    }
    found
}
