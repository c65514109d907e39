//! The last resort if a gateway has no room for a restriction: the open rules of its namespace for its hosts fail, and so do
//! those of others that lead to its Services.
//!
//! That takes no room, and fails no request that does not concern the namespace.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use mesh::model::{Host, HostPattern, HttpAction, HttpRule, VirtualHost, WeightedDestination};

use super::failing::failing;
use crate::finding::{Finding, codes};
use crate::object;

/// The hosts of one server at which each namespace has lost a restriction.
#[derive(Default)]
pub(super) struct Unprotected(BTreeMap<String, Hosts>);

/// Written backwards, so that the hosts of a wildcard are adjacent.
#[derive(Default)]
struct Hosts(BTreeSet<String>);

impl Unprotected {
    pub(super) fn add(&mut self, namespace: &str, host: &HostPattern) {
        self.0.entry(namespace.to_owned()).or_default().0.insert(backwards(host));
    }

    pub(super) fn close(&self, hosts: &mut [VirtualHost], findings: &mut Vec<Finding>) {
        if self.0.is_empty() {
            return;
        }
        // Hosts that share a rule share its replacement. The original stays, so that its address is not used again.
        let mut replacements = HashMap::new();
        for VirtualHost { host, routes } in hosts {
            let mut verdicts = HashMap::new();
            for index in 0..routes.http.len() {
                let rule = Arc::clone(&routes.http[index]);
                let is_unprotected = |namespace: &&str| {
                    self.0
                        .get_key_value(*namespace)
                        .is_some_and(|(name, it)| *verdicts.entry(name).or_insert_with(|| it.overlaps(host)))
                };
                let Some(namespace) = open_namespaces(&rule).find(is_unprotected) else { continue };
                let (_, closed) = replacements.entry(Arc::as_ptr(&rule)).or_insert_with(|| {
                    findings.push(finding(&rule, namespace));
                    let closed = failing(rule.origin.clone(), "a restriction has no room");
                    (Arc::clone(&rule), Arc::new(HttpRule { matches: rule.matches.clone(), ..closed }))
                });
                Arc::make_mut(routes).http[index] = Arc::clone(closed);
            }
        }
    }
}

impl Hosts {
    fn overlaps(&self, host: &HostPattern) -> bool {
        let name = backwards(host);
        let has_below = |end: &str| self.0.range(end.to_owned()..).next().is_some_and(|it| it.starts_with(end));
        self.0.contains(&name)
            || name.strip_suffix('*').is_some_and(has_below)
            || name.char_indices().any(|(length, _)| self.0.contains(&format!("{}*", &name[..length])))
    }
}

fn backwards(host: &HostPattern) -> String {
    host.as_str().chars().rev().collect()
}

/// Whether a rule asks for a login, limits requests, or keeps them from all servers with an error.
pub(super) fn is_restriction(rule: &HttpRule) -> bool {
    let blocks = match &rule.action {
        HttpAction::Route(all) => all.iter().all(|it| matches!(it.destination.host, Host::Unresolved(_))),
        HttpAction::Direct(response) => response.status >= 400,
        HttpAction::Redirect(_) => false,
    };
    let aborts = rule.fault.as_ref().is_some_and(|it| it.abort.is_some());
    blocks || aborts || rule.external_auth.is_some() || rule.limits.is_some()
}

/// If a rule reaches servers without a login: its own namespace, and those of the servers.
pub(super) fn open_namespaces(rule: &HttpRule) -> impl Iterator<Item = &str> {
    let all: &[WeightedDestination] = match &rule.action {
        HttpAction::Route(all) if rule.external_auth.is_none() => all,
        _ => &[],
    };
    let hosts = all.iter().map(|it| &it.destination.host).filter(|host| !matches!(host, Host::Unresolved(_)));
    let own = hosts.clone().next().map(|_| rule.origin.object.namespace.as_str());
    hosts.filter_map(|host| Some(host.service()?.namespace().as_str())).chain(own)
}

fn finding(rule: &HttpRule, namespace: &str) -> Finding {
    let message = format!("the rule answers 500, because the gateway has no room for a restricted rule of {namespace}");
    let finding = object::finding(&rule.origin.object, &rule.origin.path, codes::TOO_LARGE, message);
    finding.hint("shorten or remove the route of that namespace that is reported as too large")
}
