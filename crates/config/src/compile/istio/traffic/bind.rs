//! Binds VirtualServices for the mesh to services, ServiceEntries and hosts that only routes define.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use mesh::CollectTree as _;
use mesh::model::{
    HostPattern, HostRoutes, MESH_GATEWAY, Resolution, SYSTEM_NAMESPACE, Service, ServiceConfig, ServiceEntryConfig,
    ServiceName, Visibility,
};

use super::objects::{Notes, overlap, union};
use super::virtual_service::BoundRoutes;
use super::wildcard_budget::{WildcardBudget, smallest_first};
use crate::compile::compiled::Compiled;
use crate::finding::codes;
use crate::resolve::Resolved;
use crate::resolve::hosts::{cluster_host, cluster_service, clusterset_service, covers};

/// Binds routes. Exact hosts come before wildcards, longer wildcards before shorter ones, then the order of `routes`.
pub(super) fn routes(resolved: &Resolved<'_>, routes: &[BoundRoutes], compiled: &mut Compiled) {
    let mesh = MeshRoutes::of(routes);
    mesh.note_conflicts(compiled);
    let services: BTreeSet<&ServiceName> =
        resolved.local.services.keys().chain(resolved.imported.keys()).collect_tree();
    for service in services {
        let own = mesh.of_host(&cluster_host(service));
        let clusterset = mesh.of_host(&service.clusterset_host());
        if own.is_empty() && clusterset.is_empty() {
            continue;
        }
        let config = compiled.services.entry(service.clone()).or_default();
        config.routes = own;
        config.clusterset_routes = Some(clusterset).filter(|routes| !routes.is_empty());
    }
    let mut registered: BTreeMap<String, Visibility> = BTreeMap::new();
    for (name, entry) in &compiled.entries {
        if let Some(config) = entry.config.entry.as_ref().filter(|_| mesh.by_host.contains_key(name.name())) {
            let seen_by = registered.entry(name.name().to_owned()).or_insert_with(nowhere);
            *seen_by = union(seen_by.clone(), &config.visible_to);
        }
    }
    for (host, bound) in &mesh.by_host {
        let known = |service: ServiceName| {
            resolved.local.services.contains_key(&service) || resolved.imported.contains_key(&service)
        };
        let service = cluster_service(host).or_else(|| clusterset_service(host));
        if service.is_some_and(known) {
            continue;
        }
        if let Some(entry) = entry_of(host, bound, registered.get(*host)) {
            compiled.entries.entry(entry.name.clone()).or_insert(entry);
        }
    }
    bind_entries(&mesh, compiled);
}

fn bind_entries(mesh: &MeshRoutes<'_>, compiled: &mut Compiled) {
    let is_covered = |host: &str| mesh.wildcards.iter().any(|(pattern, _)| covers(pattern, host));
    let mut budget = WildcardBudget::default();
    for entry in smallest_first(&mut compiled.entries, is_covered) {
        Arc::make_mut(&mut entry.config).routes = budget.limit(mesh.of_host(entry.name.name()), entry.name.namespace());
    }
    compiled.findings.extend(budget.findings("spec.hosts"));
}

/// The routes of sidecars by host.
struct MeshRoutes<'a> {
    by_host: BTreeMap<&'a str, Vec<&'a BoundRoutes>>,
    /// Longest first, each with its routes for the hosts that it covers.
    wildcards: Vec<(&'a HostPattern, Vec<Arc<HostRoutes>>)>,
}

impl<'a> MeshRoutes<'a> {
    fn of(routes: &'a [BoundRoutes]) -> Self {
        let mut by_host: BTreeMap<&str, Vec<&BoundRoutes>> = BTreeMap::new();
        let mut wildcards = BTreeSet::new();
        for bound in routes.iter().filter(|bound| bound.routes.gateways.contains(MESH_GATEWAY)) {
            for host in &bound.hosts {
                by_host.entry(host.as_str()).or_default().push(bound);
                if host.is_wildcard() {
                    wildcards.insert(host);
                }
            }
        }
        let with_routes = |host: &'a HostPattern| {
            let routes = by_host[host.as_str()].iter().map(|bound| HostRoutes::clone(&bound.routes));
            (host, routes.map(|routes| Arc::new(HostRoutes { wildcard: Some(host.clone()), ..routes })).collect())
        };
        let mut wildcards: Vec<_> = wildcards.into_iter().map(with_routes).collect();
        wildcards.sort_by_key(|(host, _)| std::cmp::Reverse(host.specificity()));
        Self { by_host, wildcards }
    }

    fn of_host(&self, host: &str) -> Vec<Arc<HostRoutes>> {
        let exact = self.by_host.get(host).into_iter().flatten().map(|bound| &bound.routes);
        let wild = self.wildcards.iter().filter(|(pattern, _)| pattern.as_str() != host && covers(pattern, host));
        exact.chain(wild.flat_map(|(_, routes)| routes)).cloned().collect()
    }

    /// Reports conflicts: of several objects for one host only the first that a client sees counts, separately for HTTP rules
    /// and for TLS and TCP rules.
    fn note_conflicts(&self, compiled: &mut Compiled) {
        for (host, bound) in &self.by_host {
            for (index, newer) in bound.iter().enumerate() {
                let conflicts = |older: &&&BoundRoutes| {
                    overlap(&older.routes.visible_to, &newer.routes.visible_to)
                        && have_same_protocol(&older.routes, &newer.routes)
                };
                let Some(older) = bound[..index].iter().find(conflicts) else { continue };
                let object = Arc::new(newer.routes.origin.clone());
                let mut notes = Notes { object, findings: &mut compiled.findings };
                let message =
                    format!("{host:?} already has routes from {}, which takes precedence", older.routes.origin);
                let hint = "merge the two VirtualServices, use delegates, or export them to different namespaces";
                notes.add(codes::CONFLICTING_MESH_HOSTS, "spec.hosts", message, hint);
            }
        }
    }
}

/// Whether both have HTTP rules, or both TLS or TCP rules.
fn have_same_protocol(one: &HostRoutes, other: &HostRoutes) -> bool {
    let of_connections = |routes: &HostRoutes| !routes.tls.is_empty() || !routes.tcp.is_empty();
    let requests = !one.http.is_empty() && !other.http.is_empty();
    requests || (of_connections(one) && of_connections(other))
}

/// A host that only routes define, for all clients or for those that are not among the `registered`, who see a ServiceEntry.
/// Requests that match no rule go to the original destination.
fn entry_of(host: &str, bound: &[&BoundRoutes], registered: Option<&Visibility>) -> Option<Service> {
    let first = bound.first()?;
    let visible_to = bound.iter().fold(nowhere(), |all, bound| union(all, &bound.routes.visible_to));
    let namespace = match registered {
        None => first.namespace.clone(),
        Some(registered) if union(visible_to.clone(), registered) == *registered => return None,
        // The ServiceEntry may have the same name in the namespace of the routes.
        Some(_) => SYSTEM_NAMESPACE.parse().ok()?,
    };
    let entry = ServiceEntryConfig::new(first.routes.origin.clone(), Resolution::None);
    let entry = Some(ServiceEntryConfig { visible_to, hidden: registered.is_some(), ..entry });
    let config = ServiceConfig { entry, ..ServiceConfig::default() };
    Some(super::service_entry::service(ServiceName::of_service_entry(namespace, &host.parse().ok()?), config))
}

fn nowhere() -> Visibility {
    Visibility::Namespaces(BTreeSet::new())
}
