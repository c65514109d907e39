//! VirtualService: names resolved, delegates merged, rules compiled.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::istio::VirtualService;
use federation_crds::istio::virtual_service::{Destination, HttpRoute, VirtualServiceSpec};
use federation_crds::{Kind, Manifest, ManifestKey};
use incremental::Table;
use mesh::model::{HostPattern, HostRoutes, HttpRule, MESH_GATEWAY, Namespace, Origin, Visibility};

use super::costly_rules::affordable;
use super::delegate;
use super::destination::RuleContext;
use super::http;
use super::objects::{Notes, Object};
use super::opaque;
use crate::finding::codes;
use crate::object::by_age;
use crate::resolve::Resolved;
use crate::resolve::gateway_names::{gateway, gateways};
use crate::resolve::hosts::Hosts;
use crate::resolve::stage::Stage;

/// A compiled VirtualService; [`HostRoutes::gateways`] tells whether it is for sidecars or gateways.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct BoundRoutes {
    /// The namespace of the object.
    pub(crate) namespace: Namespace,
    /// Its hosts, as full names.
    pub(crate) hosts: Arc<[HostPattern]>,
    /// The hosts as clients of a gateway write them.
    pub(crate) requested_hosts: Arc<[HostPattern]>,
    /// The compiled routes.
    pub(crate) routes: Arc<HostRoutes>,
    /// If its `exportTo` names its own namespace and others: the routes for the former, and for the latter.
    halves: Option<[Arc<HostRoutes>; 2]>,
}

/// The VirtualServices that name a Gateway.
const FOR_GATEWAYS: Table<(), ManifestKey> = Table::declare();
/// The hosts of routes for sidecars that are not the names of services.
pub(super) const OTHER_HOSTS: Table<(), String> = Table::declare();
/// The delegates that a rule names.
const USED: Table<ManifestKey, ()> = Table::declare();

/// A VirtualService with the rules of its delegates; `None` unless it has hosts.
fn compiled(resolved: &Resolved<'_>, key: &ManifestKey) -> Option<Arc<BoundRoutes>> {
    Arc::unwrap_or_clone(resolved.memo(Stage::Objects, key, |resolved, key, findings| {
        let Manifest::VirtualService(written) = resolved.object(key)? else { return None };
        let object = Object::of(key.kind, &written.metadata).filter(|_| !written.spec.hosts.is_empty())?;
        let notes = &mut Notes { object: Arc::clone(&object.reference), findings };
        Some(Arc::new(VirtualServiceCompiler { resolved, hosts: &resolved.hosts, notes }.bound(&object, written)))
    }))
}

pub(super) fn index(resolved: &Resolved<'_>, key: &ManifestKey) {
    let Some(bound) = compiled(resolved, key) else { return };
    if bound.routes.gateways.iter().any(|it| it != MESH_GATEWAY) {
        FOR_GATEWAYS.write(&resolved.graph, &(), key.clone());
    }
    for host in bound.hosts.iter().filter(|_| bound.routes.gateways.contains(MESH_GATEWAY)) {
        resolved.index_host(host.as_str(), key);
        if resolved.hosts.service_named(host.as_str()).is_none() {
            OTHER_HOSTS.write(&resolved.graph, &(), host.to_string());
        }
    }
}

pub(super) fn note_unused(resolved: &Resolved<'_>, delegate: &ManifestKey, notes: &mut Notes<'_>) {
    if !USED.has(&resolved.graph, delegate) {
        let ManifestKey { namespace, name, .. } = delegate;
        let message = "has no hosts, and no VirtualService delegates to it";
        let hint = format!("add spec.hosts, or delegate: {{name: {name}, namespace: {namespace}}} to a rule");
        notes.add(codes::OBJECT_WITHOUT_EFFECT, "spec.hosts", message, hint);
    }
}

/// The VirtualServices of all Gateways, in order of precedence.
pub(crate) fn of_gateways(resolved: &Resolved<'_>) -> Vec<Arc<BoundRoutes>> {
    let keys = FOR_GATEWAYS.unsorted(&resolved.graph, &());
    let all = oldest_first(resolved, keys.iter().filter_map(|key| resolved.object(key)).collect());
    by_reach(&all, |one, other| one.hosts.iter().any(|host| other.hosts.contains(host)))
}

/// The VirtualServices for sidecars that have exactly this host or wildcard, in order of precedence.
pub(super) fn of_host(resolved: &Resolved<'_>, host: &str) -> Vec<Arc<BoundRoutes>> {
    by_reach(&oldest_first(resolved, resolved.objects_for(Kind::VirtualService, host)), |_, _| true)
}

fn oldest_first(resolved: &Resolved<'_>, mut objects: Vec<&Manifest>) -> Vec<Arc<BoundRoutes>> {
    objects.sort_by(|a, b| by_age(a, b));
    objects.iter().filter_map(|it| compiled(resolved, &it.key())).collect()
}

/// Orders objects as each client ranks them: those that its own namespace keeps for itself, those that others export to it
/// by name, public ones. An object can be the first for one client and the second for another; where that decides, it is
/// listed once for each.
fn by_reach(
    oldest_first: &[Arc<BoundRoutes>],
    share_host: fn(&BoundRoutes, &BoundRoutes) -> bool,
) -> Vec<Arc<BoundRoutes>> {
    let mut own = Vec::new();
    let mut named = Vec::new();
    let mut public = Vec::new();
    for bound in oldest_first {
        let competes = |other: &Arc<BoundRoutes>| {
            !other.routes.visible_to.is_everywhere()
                && other.routes.origin != bound.routes.origin
                && share_host(bound, other)
        };
        let half = |index: usize| {
            let routes = Arc::clone(&bound.halves.as_ref()?[index]);
            Some(Arc::new(BoundRoutes { routes, ..BoundRoutes::clone(bound) }))
        };
        match &bound.routes.visible_to {
            Visibility::Everywhere => public.push(bound.clone()),
            Visibility::Namespaces(all) if !all.contains(&bound.namespace) => named.push(bound.clone()),
            Visibility::Namespaces(all) if all.len() > 1 && oldest_first.iter().any(competes) => {
                own.extend(half(0));
                named.extend(half(1));
            }
            Visibility::Namespaces(_) => own.push(bound.clone()),
        }
    }
    own.into_iter().chain(named).chain(public).collect()
}

fn halves(routes: &HostRoutes, own: &Namespace) -> Option<[Arc<HostRoutes>; 2]> {
    let Visibility::Namespaces(all) = &routes.visible_to else { return None };
    let (home, others) = all.iter().cloned().partition(|namespace| namespace == own);
    let seen_by = |some| Arc::new(HostRoutes { visible_to: Visibility::Namespaces(some), ..routes.clone() });
    (all.len() > 1 && all.contains(own)).then(|| [home, others].map(seen_by))
}

struct VirtualServiceCompiler<'a, 'b> {
    resolved: &'a Resolved<'a>,
    hosts: &'a Hosts<'a>,
    notes: &'a mut Notes<'b>,
}

impl VirtualServiceCompiler<'_, '_> {
    fn bound(&mut self, object: &Object, virtual_service: &VirtualService) -> BoundRoutes {
        let spec = &virtual_service.spec;
        let namespace = &object.namespace;
        let mut hosts = Vec::new();
        for (index, host) in spec.hosts.iter().enumerate() {
            match self.hosts.full_name(host, namespace).parse() {
                Ok(host) => hosts.push(host),
                Err(error) => self.notes.not_compiled(format!("spec.hosts[{index}]"), error),
            }
        }
        let scope = opaque::L4RuleContext { hosts: self.hosts, object };
        let routes = HostRoutes {
            origin: object.reference.as_ref().clone(),
            visible_to: self.resolved.scoping.visibility(Kind::VirtualService, &spec.export_to, namespace),
            gateways: gateways(&spec.gateways, namespace),
            http: self.http(object, spec),
            tls: opaque::tls(&spec.tls, &scope, self.notes),
            tcp: opaque::tcp(&spec.tcp, &scope, self.notes),
            wildcard: None,
        };
        note_claims(&routes, self.notes);
        let requested_hosts =
            spec.hosts.iter().filter_map(|host| self.hosts.requested_name(host, namespace).parse().ok()).collect();
        BoundRoutes {
            namespace: namespace.clone(),
            hosts: hosts.into(),
            requested_hosts,
            halves: halves(&routes, namespace),
            routes: Arc::new(routes),
        }
    }

    fn http(&mut self, object: &Object, spec: &VirtualServiceSpec) -> Vec<Arc<HttpRule>> {
        let mut rules = Vec::new();
        for (index, route) in affordable(spec, None) {
            let route = with_full_names(&route, self.hosts, &object.namespace);
            if let Some(target) = &route.delegate {
                rules.extend(self.delegated(object, index, &route, target));
                continue;
            }
            let origin = origin(object, index, &route.name);
            let mut scope = RuleContext { hosts: self.hosts, namespace: &object.namespace, notes: self.notes };
            rules.extend(http::rule(&route, origin, &self.resolved.mesh_config, &mut scope).map(Arc::new));
        }
        rules
    }

    /// The rules of a delegate that replace the root's rule.
    fn delegated(
        &mut self,
        object: &Object,
        index: usize,
        root: &HttpRoute,
        target: &federation_crds::istio::virtual_service::Delegate,
    ) -> Vec<Arc<HttpRule>> {
        let path = format!("spec.http[{index}].delegate");
        let namespace = if target.namespace.is_empty() { object.namespace.as_str() } else { &target.namespace };
        let key = crate::object::key(Kind::VirtualService, namespace, &target.name);
        // Analysis reports a missing delegate.
        let Some(Manifest::VirtualService(delegate)) = self.resolved.object(&key) else { return Vec::new() };
        let Some(owner) = &Object::of(key.kind, &delegate.metadata).filter(|_| delegate.spec.hosts.is_empty()) else {
            let message = format!("{key} has hosts, so it cannot be a delegate");
            let hint = "remove its spec.hosts and spec.gateways, or delegate to a different VirtualService";
            self.notes.add(codes::REFERENCED_RESOURCE_NOT_FOUND, path, message, hint);
            return Vec::new();
        };
        USED.write(&self.resolved.graph, &key, ());
        if !self
            .resolved
            .scoping
            .visibility(Kind::VirtualService, &delegate.spec.export_to, &owner.namespace)
            .includes(&object.namespace)
        {
            let message = format!("{} is not exported to namespace {}", owner.reference, object.namespace);
            self.notes.add(codes::REFERENCED_RESOURCE_NOT_FOUND, path, message, "add the namespace to its exportTo");
            return Vec::new();
        }
        let mut rules = Vec::new();
        for (inner, route) in affordable(&delegate.spec, Some(root)) {
            let mut route = with_full_names(&route, self.hosts, &owner.namespace);
            if delegate::remove_conflicts(root, &mut route) {
                let message = format!(
                    "the match conditions in spec.http[{inner}] of {} conflict with the match conditions of \
                         this rule",
                    owner.reference
                );
                let hint = "each match in a delegate must be a subset of a match in the delegating rule";
                self.notes.add(codes::UNREACHABLE_RULE, path.clone(), message, hint);
                if route.matches.is_empty() || !delegate::is_restriction(&route) {
                    continue;
                }
            }
            let merged = delegate::merge(root, route);
            let origin = origin(owner, inner, &merged.name);
            let mut notes = Notes { object: Arc::clone(&owner.reference), findings: self.notes.findings };
            let mut scope = RuleContext { hosts: self.hosts, namespace: &owner.namespace, notes: &mut notes };
            rules.extend(http::rule(&merged, origin, &self.resolved.mesh_config, &mut scope).map(Arc::new));
        }
        rules
    }
}

/// Reports conditions on claims, which never hold at sidecars (Istio supports them at gateways only).
fn note_claims(routes: &HostRoutes, notes: &mut Notes<'_>) {
    for rule in &routes.http {
        let for_mesh = |gateways: &BTreeSet<String>| gateways.contains(MESH_GATEWAY);
        let at_sidecars = rule.matches.iter().any(|condition| {
            let of_claims = !condition.claims.is_empty() || !condition.without_claims.is_empty();
            let gateways = if condition.gateways.is_empty() { &routes.gateways } else { &condition.gateways };
            of_claims && for_mesh(gateways)
        });
        if at_sidecars {
            let object = Arc::clone(&rule.origin.object);
            let mut notes = Notes { object, findings: &mut *notes.findings };
            let message =
                "sidecars cannot route by claims, so conditions on @request.auth.claims never match at a sidecar";
            let hint = "bind the rule to gateways only, or match a header that is set by outputClaimToHeaders in a \
                 RequestAuthentication";
            notes.add(codes::WITHOUT_EFFECT, format!("{}.match", rule.origin.path), message, hint);
        }
    }
}

fn origin(object: &Object, index: usize, name: &str) -> Origin {
    let name = Some(name.to_owned()).filter(|name| !name.is_empty());
    Origin { object: Arc::clone(&object.reference), path: format!("spec.http[{index}]"), name }
}

/// The rule with full host names, so that rules of two namespaces can be merged.
fn with_full_names(route: &HttpRoute, hosts: &Hosts<'_>, namespace: &Namespace) -> HttpRoute {
    let mut route = route.clone();
    let resolve = |destination: &mut Destination| destination.host = hosts.full_name(&destination.host, namespace);
    route.route.iter_mut().filter_map(|it| it.destination.as_mut()).for_each(resolve);
    route.mirrors.iter_mut().filter_map(|it| it.destination.as_mut()).for_each(resolve);
    route.mirror.as_mut().into_iter().for_each(resolve);
    for found in &mut route.matches {
        found.gateways = found.gateways.iter().map(|name| gateway(name, namespace)).collect();
    }
    route
}
