//! The listeners and hosts that one parent reference of a route selects.

use std::collections::BTreeSet;

use federation_crds::Manifest;
use federation_crds::gateway_api::ParentReference;
use mesh::CollectTree as _;
use mesh::model::HostPattern;

use super::backend_tls::BackendPolicies;
use super::gateway::{Gateway, ListenerGroup};
use super::listener::Listener;
use super::problem::{Problem, overridden};
use super::route::CompiledRoute;
use super::rules::{HostRank, Rules, for_connections};
use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::GatewayApi;
use crate::resolve::hosts::intersection;

/// One reference of a route to one of our Gateways or ListenerSets.
pub(super) struct Attachment<'a, 'r> {
    pub(super) resolved: &'a Resolved<'a>,
    pub(super) manifest: &'a Manifest,
    pub(super) compiled: &'r CompiledRoute,
    pub(super) parent: &'r ParentReference,
    pub(super) index: usize,
}

/// The indexes of listeners, with the hosts that a route has there.
type Places = Vec<(usize, BTreeSet<HostPattern>)>;

impl<'a> Attachment<'a, '_> {
    pub(super) fn make(
        &self,
        (gateway, group): (&mut Gateway<'a>, usize),
        places: &Places,
        policies: &BackendPolicies<'_>,
    ) -> Result<(), Problem> {
        let listeners = &mut gateway.groups[group].listeners;
        let plain = &self.compiled.rules;
        let originates = places.iter().any(|(index, _)| listeners[*index].may_originate_tls());
        let copies: usize = places.iter().map(|(_, hosts)| hosts.len()).sum();
        let of_tls = if originates { policies.added_bytes(plain, copies, &gateway.backend_tls) } else { 0 };
        let bytes = of_tls + self.compiled.bytes * copies;
        if !gateway.room.take(self.manifest.namespace(), bytes) {
            let hint = "attach to fewer listeners with sectionName, use fewer host names, or use another Gateway";
            return Err(self.problem("TooManyRules", "the Gateway has no room for more rules of this namespace", hint));
        }
        let secured = originates.then(|| policies.apply(plain, &mut gateway.backend_tls));
        for (index, hosts) in places {
            let listener = &mut listeners[*index];
            let rules = secured.as_ref().filter(|_| listener.may_originate_tls()).unwrap_or(plain);
            listener.attached_routes += 1;
            self.add_to(listener, hosts, rules);
        }
        Ok(())
    }

    /// Only at the listeners that allow the route.
    pub(super) fn close(&self, gateway: &mut Gateway<'a>, group: usize) {
        let namespace = self.manifest.namespace();
        let CompiledRoute { rules, bytes, has_unknown_host, .. } = self.compiled;
        for (index, hosts) in self.places(&gateway.groups[group]).unwrap_or_default() {
            let listener = &mut gateway.groups[group].listeners[index];
            if gateway.closed_room.take(namespace, bytes * hosts.len()) {
                self.add_to(listener, &hosts, rules);
            } else {
                hosts.iter().for_each(|host| listener.unprotected.add(namespace, host));
            }
        }
        if *has_unknown_host {
            let anywhere = CompiledRoute::for_any_host();
            let places = Attachment { compiled: &anywhere, ..*self }.places(&gateway.groups[group]);
            for (index, _) in places.unwrap_or_default() {
                gateway.groups[group].listeners[index].for_unknown_hosts.push((namespace, rules.clone(), *bytes));
            }
        }
    }

    fn add_to(&self, listener: &mut Listener<'_>, hosts: &BTreeSet<HostPattern>, rules: &Rules) {
        for host in hosts {
            let rules = Rules { host_rank: self.host_rank(host), ..rules.clone() };
            listener.hosts.entry(host.clone()).or_default().push(rules);
        }
    }

    /// The rank of the route's most specific host name that covers a host.
    fn host_rank(&self, host: &HostPattern) -> HostRank {
        let named = self.compiled.hosts.iter().filter(|own| own.as_str() != "*");
        named.filter(|own| intersection(own, host) == Some(host)).map(HostPattern::specificity).max()
    }

    /// Of several routes for the same connections, all are accepted but only one gets traffic.
    pub(super) fn shadowing(&self, group: &ListenerGroup<'_>, places: &Places) -> Option<Finding> {
        self.compiled.rules.connections.as_ref()?;
        let mut hosts =
            places.iter().flat_map(|(index, hosts)| hosts.iter().map(|host| (&group.listeners[*index], host)));
        hosts.find_map(|(listener, host)| {
            let rival = for_connections(listener.hosts.get(host)?.iter())?;
            let older = &rival.connections.as_ref()?.origin.object;
            let outcome = format!("gets the traffic of listener {} for {host}", listener.spec.name);
            let hint = "remove one of the routes";
            if rival.host_rank.is_some() && rival.host_rank < self.host_rank(host) {
                let message = format!("the more specific {} {outcome}", self.manifest.key());
                return Some(object::finding(older, "spec.hostnames", codes::ROUTE_OVERRIDDEN, message).hint(hint));
            }
            Some(overridden(self.manifest, self.path(), &format!("the older {older} {outcome}"), hint))
        })
    }

    /// Each step narrows the listeners, and the first that leaves none is the reason.
    pub(super) fn places(&self, group: &ListenerGroup<'a>) -> Result<Places, Problem> {
        self.compiled.rejection.clone().map_or(Ok(()), Err)?;
        if group.rejection.is_some() {
            return Err(self.problem("NoMatchingParent", "the ListenerSet is not accepted", "see its status"));
        }
        let kind = self.manifest.kind();
        let mut listeners: Vec<(usize, &Listener<'_>)> = group.listeners.iter().enumerate().collect();
        listeners.retain(|(_, it)| it.is_selected_by(self.parent));
        if listeners.is_empty() {
            return Err(self.problem(
                "NoMatchingParent",
                "the parent has no such listener",
                "check sectionName and port",
            ));
        }
        listeners.retain(|(_, it)| {
            let allowed = it.spec.allowed_routes.as_ref().and_then(|allowed| allowed.namespaces.as_ref());
            let own = group.owner.namespace();
            let namespace = self.manifest.namespace();
            it.kinds.contains(&kind) && GatewayApi::of(self.resolved).allows(allowed, own, namespace)
        });
        if listeners.is_empty() {
            let message = "no listener allows routes of this kind and namespace";
            return Err(self.problem(
                "NotAllowedByListeners",
                message,
                "check the listener's protocol and allowedRoutes",
            ));
        }
        let hosts_at = |of_listener| {
            self.compiled.hosts.iter().filter_map(|host| intersection(host, of_listener).cloned()).collect_tree()
        };
        let mut places: Places = listeners.iter().map(|(index, it)| (*index, hosts_at(&it.host))).collect();
        places.retain(|(_, hosts)| !hosts.is_empty());
        if places.is_empty() {
            let message = "no listener has any of the route's host names";
            return Err(self.problem(
                "NoMatchingListenerHostname",
                message,
                "compare hostnames with the listeners' hostname",
            ));
        }
        Ok(places)
    }

    fn problem(&self, reason: &'static str, message: &str, hint: &str) -> Problem {
        Problem::new(reason, self.path(), message, hint)
    }

    fn path(&self) -> String {
        format!("spec.parentRefs[{}]", self.index)
    }
}
