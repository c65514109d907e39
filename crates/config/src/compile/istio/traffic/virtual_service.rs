//! VirtualService: names resolved, delegates merged, rules compiled.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::istio::VirtualService;
use federation_crds::istio::virtual_service::{Destination, HttpRoute, VirtualServiceSpec};
use federation_crds::{Kind, Manifest};
use mesh::CollectTree as _;
use mesh::model::{HostPattern, HostRoutes, HttpRule, MESH_GATEWAY, Namespace, Origin, Visibility};

use super::costly_rules::affordable;
use super::delegate;
use super::destination::RuleContext;
use super::http;
use super::objects::{Notes, Object, in_order};
use super::opaque;
use crate::compile::memo::Memo;
use crate::finding::{Finding, codes};
use crate::mesh_config::MeshConfig;
use crate::resolve::Resolved;
use crate::resolve::gateway_names::{gateway, gateways};
use crate::resolve::hosts::Hosts;
use crate::resolve::scoping::Scoping;

/// A compiled VirtualService; [`HostRoutes::gateways`] tells whether it is for sidecars or gateways.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct BoundRoutes {
    /// The namespace of the object.
    pub(crate) namespace: Namespace,
    /// Its hosts, as full names.
    pub(crate) hosts: Vec<HostPattern>,
    /// The hosts as clients of a gateway write them.
    pub(crate) requested_hosts: Vec<HostPattern>,
    /// The compiled routes.
    pub(crate) routes: Arc<HostRoutes>,
}

/// The result of a VirtualService that has no delegates.
pub(crate) struct Remembered {
    bound: BoundRoutes,
    findings: Vec<Finding>,
}

/// VirtualServices without hosts, by namespace and name.
pub(super) type Delegates<'a> = BTreeMap<(String, String), (Object, &'a VirtualService)>;

/// All VirtualServices that have hosts, in Istio's precedence: by the reach of `exportTo`, then by age. Delegates are
/// merged into those that name them.
pub(super) fn compile(
    resolved: &Resolved<'_>,
    memo: &mut Memo<Remembered>,
    findings: &mut Vec<Finding>,
) -> Vec<BoundRoutes> {
    let hosts = &resolved.hosts;
    let all = in_order(&resolved.manifests, |manifest| (manifest.kind() == Kind::VirtualService).then_some(manifest));
    let all = all.into_iter().filter_map(|(object, manifest)| match manifest {
        Manifest::VirtualService(it) => Some((object, manifest, it.as_ref())),
        _ => None,
    });
    let (roots, delegates): (Vec<_>, Vec<_>) = all.partition(|(.., it)| !it.spec.hosts.is_empty());
    let key = |object: &Object| (object.reference.namespace.clone(), object.reference.name.clone());
    let with_hosts: BTreeSet<_> = roots.iter().map(|(object, ..)| key(object)).collect_tree();
    let delegates: Delegates<'_> =
        delegates.into_iter().map(|(object, _, it)| (key(&object), (object, it))).collect_tree();
    let mut used = BTreeSet::new();
    let mut bound = Vec::new();
    for (object, manifest, virtual_service) in roots {
        let result = memo.take(manifest).unwrap_or_else(|| {
            let mut findings = Vec::new();
            let mut compiler = VirtualServiceCompiler {
                hosts,
                scoping: &resolved.scoping,
                mesh_config: &resolved.mesh_config,
                delegates: &delegates,
                with_hosts: &with_hosts,
                used: &mut used,
                notes: &mut Notes { object: Arc::clone(&object.reference), findings: &mut findings },
            };
            Remembered { bound: compiler.bound(&object, virtual_service), findings }
        });
        bound.push(result.bound.clone());
        findings.extend_from_slice(&result.findings);
        // Delegates are routes too, and can change while this object does not.
        if virtual_service.spec.http.iter().all(|rule| rule.delegate.is_none()) {
            memo.keep(manifest, result);
        }
    }
    for (key, (object, _)) in delegates.iter().filter(|(key, _)| !used.contains(*key)) {
        let mut notes = Notes { object: Arc::clone(&object.reference), findings };
        let message = "has no hosts, and no VirtualService delegates to it";
        let hint = format!("add spec.hosts, or delegate: {{name: {}, namespace: {}}} to a rule", key.1, key.0);
        notes.add(codes::OBJECT_WITHOUT_EFFECT, "spec.hosts", message, hint);
    }
    memo.finish();
    by_reach(&bound)
}

/// Orders objects as each client ranks them: those that its own namespace keeps for itself, those that others export to it
/// by name, public ones. An object can be the first for one client and the second for another; where that decides, it is
/// listed once for each.
fn by_reach(oldest_first: &[BoundRoutes]) -> Vec<BoundRoutes> {
    let mut own = Vec::new();
    let mut named = Vec::new();
    let mut public = Vec::new();
    for bound in oldest_first {
        let competes = |other: &BoundRoutes| {
            !other.routes.visible_to.is_everywhere()
                && other.routes.origin != bound.routes.origin
                && other.hosts.iter().any(|host| bound.hosts.contains(host))
        };
        let seen_by = |namespaces| {
            let routes =
                HostRoutes { visible_to: Visibility::Namespaces(namespaces), ..HostRoutes::clone(&bound.routes) };
            BoundRoutes { routes: Arc::new(routes), ..bound.clone() }
        };
        match &bound.routes.visible_to {
            Visibility::Everywhere => public.push(bound.clone()),
            Visibility::Namespaces(all) if !all.contains(&bound.namespace) => named.push(bound.clone()),
            Visibility::Namespaces(all) if all.len() > 1 && oldest_first.iter().any(competes) => {
                let (home, others) = all.iter().cloned().partition(|namespace| *namespace == bound.namespace);
                own.push(seen_by(home));
                named.push(seen_by(others));
            }
            Visibility::Namespaces(_) => own.push(bound.clone()),
        }
    }
    own.into_iter().chain(named).chain(public).collect()
}

struct VirtualServiceCompiler<'a, 'b> {
    mesh_config: &'a MeshConfig,
    hosts: &'a Hosts<'a>,
    scoping: &'a Scoping,
    delegates: &'a Delegates<'a>,
    /// VirtualServices that are not delegates.
    with_hosts: &'a BTreeSet<(String, String)>,
    /// Delegates that a rule names.
    used: &'a mut BTreeSet<(String, String)>,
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
            visible_to: self.scoping.visibility(Kind::VirtualService, &spec.export_to, namespace),
            gateways: gateways(&spec.gateways, namespace),
            http: self.http(object, spec),
            tls: opaque::tls(&spec.tls, &scope, self.notes),
            tcp: opaque::tcp(&spec.tcp, &scope, self.notes),
            wildcard: None,
        };
        note_claims(&routes, self.notes);
        let requested_hosts =
            spec.hosts.iter().filter_map(|host| self.hosts.requested_name(host, namespace).parse().ok()).collect();
        BoundRoutes { namespace: namespace.clone(), hosts, requested_hosts, routes: Arc::new(routes) }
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
            rules.extend(http::rule(&route, origin, self.mesh_config, &mut scope).map(Arc::new));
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
        let key = (namespace.to_owned(), target.name.clone());
        let Some((owner, delegate)) = self.delegates.get(&key) else {
            // Analysis reports a missing delegate.
            if self.with_hosts.contains(&key) {
                let message = format!("VirtualService {}/{} has hosts, so it cannot be a delegate", key.0, key.1);
                let hint = "remove its spec.hosts and spec.gateways, or delegate to a different VirtualService";
                self.notes.add(codes::REFERENCED_RESOURCE_NOT_FOUND, path, message, hint);
            }
            return Vec::new();
        };
        self.used.insert(key);
        if !self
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
            rules.extend(http::rule(&merged, origin, self.mesh_config, &mut scope).map(Arc::new));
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
