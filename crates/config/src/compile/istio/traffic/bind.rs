//! Binds VirtualServices for the mesh to services, ServiceEntries and hosts that only routes define.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use federation_crds::Kind;
use mesh::model::{
    HostPattern, HostRoutes, Resolution, SYSTEM_NAMESPACE, Service, ServiceConfig, ServiceEntryConfig, ServiceName,
    Visibility,
};

use super::objects::{Notes, overlap, union};
use super::virtual_service;
use super::wildcard_budget::{WildcardBudget, smallest_first};
use crate::finding::{Finding, codes};
use crate::resolve::Resolved;
use crate::resolve::hosts::cluster_host;
use crate::resolve::stage::Stage;

/// The routes of one host or wildcard, in order of precedence.
#[derive(PartialEq)]
struct MeshRoutes {
    exact: Vec<Arc<HostRoutes>>,
    /// The same for the hosts that a wildcard covers.
    covering: Vec<Arc<HostRoutes>>,
}

/// The configuration of a service with nothing but its routes.
pub(super) fn of_service(resolved: &Resolved<'_>, name: &ServiceName) -> ServiceConfig {
    let clusterset_routes = Some(of_host(resolved, &name.clusterset_host())).filter(|it| !it.is_empty());
    ServiceConfig { routes: of_host(resolved, &cluster_host(name)), clusterset_routes, ..ServiceConfig::default() }
}

/// Adds the hosts that only routes define, and the routes of all.
pub(super) fn entries(
    resolved: &Resolved<'_>,
    entries: &mut BTreeMap<ServiceName, Service>,
    findings: &mut Vec<Finding>,
) {
    let mut registered: BTreeMap<String, Visibility> = BTreeMap::new();
    for (name, config) in entries.iter().filter_map(|(name, it)| Some((name, it.config.entry.as_ref()?))) {
        let seen_by = registered.entry(name.name().to_owned()).or_insert_with(nowhere);
        *seen_by = union(std::mem::take(seen_by), &config.visible_to);
    }
    for host in virtual_service::OTHER_HOSTS.all(&resolved.graph, &()) {
        if let Some(entry) = entry_of(&host, &named(resolved, &host).exact, registered.get(&*host)) {
            entries.entry(entry.name.clone()).or_insert(entry);
        }
    }
    let mut budget = WildcardBudget::default();
    for entry in smallest_first(resolved, entries, Kind::VirtualService) {
        Arc::make_mut(&mut entry.config).routes =
            budget.limit(of_host(resolved, entry.name.name()), entry.name.namespace());
    }
    findings.extend(budget.findings("spec.hosts"));
}

/// Exact hosts come before wildcards, and longer wildcards before shorter ones.
fn of_host(resolved: &Resolved<'_>, host: &str) -> Vec<Arc<HostRoutes>> {
    let mut all = Vec::new();
    for name in resolved.names_covering(Kind::VirtualService, host) {
        let routes = named(resolved, &name);
        all.extend_from_slice(if name == host { &routes.exact } else { &routes.covering });
    }
    all
}

fn named(resolved: &Resolved<'_>, host: &String) -> Arc<MeshRoutes> {
    resolved.memo(Stage::Merges, host, |resolved, host, findings| {
        let exact = Vec::from_iter(virtual_service::of_host(resolved, host).iter().map(|it| Arc::clone(&it.routes)));
        note_conflicts(host, &exact, findings);
        let wildcard = host.parse().ok().filter(HostPattern::is_wildcard);
        let marked = |it: &Arc<_>| Arc::new(HostRoutes { wildcard: wildcard.clone(), ..HostRoutes::clone(it) });
        MeshRoutes { covering: exact.iter().filter(|_| wildcard.is_some()).map(marked).collect(), exact }
    })
}

/// Reports conflicts: of several objects for one host only the first that a client sees counts, separately for HTTP rules
/// and for TLS and TCP rules.
fn note_conflicts(host: &str, all: &[Arc<HostRoutes>], findings: &mut Vec<Finding>) {
    for (index, newer) in all.iter().enumerate() {
        let conflicts = |older: &&Arc<HostRoutes>| {
            overlap(&older.visible_to, &newer.visible_to) && have_same_protocol(older, newer)
        };
        let Some(older) = all[..index].iter().find(conflicts) else { continue };
        let mut notes = Notes { object: Arc::new(newer.origin.clone()), findings };
        let message = format!("{host:?} already has routes from {}, which takes precedence", older.origin);
        let hint = "merge the two VirtualServices, use delegates, or export them to different namespaces";
        notes.add(codes::CONFLICTING_MESH_HOSTS, "spec.hosts", message, hint);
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
fn entry_of(host: &str, bound: &[Arc<HostRoutes>], registered: Option<&Visibility>) -> Option<Service> {
    let first = bound.first()?;
    let visible_to = bound.iter().fold(nowhere(), |all, bound| union(all, &bound.visible_to));
    let namespace = match registered {
        None => first.origin.namespace.parse().ok()?,
        Some(registered) if union(visible_to.clone(), registered) == *registered => return None,
        // The ServiceEntry may have the same name in the namespace of the routes.
        Some(_) => SYSTEM_NAMESPACE.parse().ok()?,
    };
    let entry = ServiceEntryConfig::new(first.origin.clone(), Resolution::None);
    let entry = Some(ServiceEntryConfig { visible_to, hidden: registered.is_some(), ..entry });
    let config = ServiceConfig { entry, ..ServiceConfig::default() };
    Some(super::service_entry::service(ServiceName::of_service_entry(namespace, &host.parse().ok()?), config))
}

fn nowhere() -> Visibility {
    Visibility::Namespaces(BTreeSet::new())
}
