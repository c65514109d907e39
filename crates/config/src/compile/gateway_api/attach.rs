//! Attaches routes to the listeners that their parent references select and that allow them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::gateway_api::ParentReference;
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::CollectTree as _;
use mesh::model::HostPattern;

use super::backend_tls::BackendPolicies;
use super::backends::Caller;
use super::gateway::{Gateway, ListenerGroup};
use super::listener::Listener;
use super::problem::{Problem, overridden};
use super::route::{CompiledRoute, Route};
use super::rules::{HostRank, Rules, for_connections};
use crate::finding::{Finding, codes};
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::parent_key;
use crate::resolve::hosts::intersection;

pub(super) const PARENT_HINT: &str = "check the name, and set namespace if the parent is in another one";

/// Our Gateways, while routes attach to them. Routes must come oldest first.
pub(super) struct Parents<'a, 'g> {
    resolved: &'a Resolved<'a>,
    policies: &'g BackendPolicies<'a>,
    gateways: &'g mut [Gateway<'a>],
    /// The Gateways and ListenerSets of all controllers. Ours have the index of their Gateway and of their listeners in it.
    known: BTreeMap<ManifestKey, Option<(usize, usize)>>,
}

impl<'a, 'g> Parents<'a, 'g> {
    pub(super) fn new(
        resolved: &'a Resolved<'a>,
        policies: &'g BackendPolicies<'a>,
        gateways: &'g mut [Gateway<'a>],
    ) -> Self {
        let all = resolved.manifests.iter().filter(|it| matches!(it.kind(), Kind::ApiGateway | Kind::ListenerSet));
        let mut known: BTreeMap<_, _> = all.map(|it| (it.key(), None)).collect_tree();
        for (index, gateway) in gateways.iter().enumerate() {
            known.extend(gateway.groups.iter().enumerate().map(|(group, it)| (it.owner.key(), Some((index, group)))));
        }
        Self { resolved, policies, gateways, known }
    }

    /// Attaches a route to each of our Gateways and ListenerSets that it names.
    pub(super) fn attach(&mut self, route: &mut Route<'a>, findings: &mut Vec<Finding>) {
        let manifest = route.manifest;
        let mut attached = BTreeSet::new();
        let mut refused = Vec::new();
        for (index, parent) in route.parents.iter().enumerate() {
            let place = self.find(manifest, parent, index).map_err(|problem| findings.push(problem.finding(manifest)));
            let Ok(Some(place)) = place else { continue };
            let gateway = &mut self.gateways[place.0];
            let compiled = route.compiled(Caller::Gateway(gateway.served.manifest.namespace()));
            let attachment = Attachment { resolved: self.resolved, manifest, compiled: &compiled, parent, index };
            let outcome = attachment.places(&gateway.groups[place.1]).and_then(|mut places| {
                places.retain(|(listener, _)| !attached.contains(&(place, *listener)));
                findings.extend(attachment.shadowing(&gateway.groups[place.1], &places));
                attachment.make((gateway, place.1), &places, self.policies)?;
                if places.iter().any(|(index, _)| gateway.groups[place.1].listeners[*index].may_originate_tls()) {
                    findings.extend(self.policies.closed_import(&compiled.rules).map(|it| it.finding(manifest)));
                }
                attached.extend(places.iter().map(|(listener, _)| (place, *listener)));
                Ok(())
            });
            if let Err(problem) = &outcome {
                refused.push((place, index, Arc::clone(&compiled), problem.reason));
            }
            route.set_status((index, gateway.served.controller), &compiled, outcome.err());
        }
        for ((gateway, group), index, compiled, reason) in refused {
            let Some(closed) = compiled.closed.as_deref() else { continue };
            let mut parent = route.parents[index].clone();
            // A login whose only listener does not exist may have been meant for any.
            if reason == "NoMatchingParent" && attached.is_empty() && closed.rules.has_login() {
                (parent.section_name, parent.port) = (None, None);
            }
            Attachment { resolved: self.resolved, manifest, compiled: closed, parent: &parent, index }
                .close(&mut self.gateways[gateway], group);
        }
    }

    /// `None` for a parent of another controller, and for a service.
    fn find(
        &self,
        route: &Manifest,
        parent: &ParentReference,
        index: usize,
    ) -> Result<Option<(usize, usize)>, Problem> {
        let path = || format!("spec.parentRefs[{index}]");
        match parent_key(route, parent) {
            Some(key) if matches!(key.kind, Kind::ApiGateway | Kind::ListenerSet) => {
                self.known.get(&key).copied().ok_or_else(|| {
                    let message = format!("{} {}/{} not found", key.kind.as_str(), key.namespace, key.name);
                    Problem::new("NoMatchingParent", path(), message, PARENT_HINT)
                })
            }
            Some(key) if matches!(key.kind, Kind::Service | Kind::ServiceImport) => Ok(None),
            _ => {
                let hint = "set group: \"\" for a Service, and group: multicluster.x-k8s.io for a ServiceImport";
                Err(Problem::unsupported(
                    path(),
                    "a parent must be a Gateway, ListenerSet, Service or ServiceImport",
                    hint,
                ))
            }
        }
    }
}

/// One reference of a route to one of our Gateways or ListenerSets.
struct Attachment<'a, 'r> {
    resolved: &'a Resolved<'a>,
    manifest: &'a Manifest,
    compiled: &'r CompiledRoute,
    parent: &'r ParentReference,
    index: usize,
}

/// The indexes of listeners, with the hosts that a route has there.
type Places = Vec<(usize, BTreeSet<HostPattern>)>;

impl<'a> Attachment<'a, '_> {
    fn make(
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

    /// Attaches the closed form of a route that was not accepted, at the listeners that allow the route.
    fn close(&self, gateway: &mut Gateway<'a>, group: usize) {
        for (index, hosts) in self.places(&gateway.groups[group]).unwrap_or_default() {
            if gateway.closed_room.take(self.manifest.namespace(), self.compiled.bytes * hosts.len()) {
                self.add_to(&mut gateway.groups[group].listeners[index], &hosts, &self.compiled.rules);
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
    fn shadowing(&self, group: &ListenerGroup<'_>, places: &Places) -> Option<Finding> {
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
    fn places(&self, group: &ListenerGroup<'a>) -> Result<Places, Problem> {
        self.compiled.rejection.clone().map_or(Ok(()), Err)?;
        if group.rejection.is_some() {
            return Err(self.problem("NoMatchingParent", "the ListenerSet is not accepted", "see its status"));
        }
        let ParentReference { section_name, port, .. } = self.parent;
        let kind = self.manifest.kind();
        let mut listeners: Vec<(usize, &Listener<'_>)> = group.listeners.iter().enumerate().collect();
        listeners.retain(|(_, it)| {
            section_name.as_ref().is_none_or(|name| *name == it.spec.name)
                && port.is_none_or(|port| port == it.spec.port)
        });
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
            it.kinds.contains(&kind) && self.resolved.gateway_api.allows(allowed, own, namespace)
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
