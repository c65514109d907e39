//! Routes and ServiceEntries that take the traffic for a host of another namespace.
//!
//! Istio allows that, so they stay in effect. An object that only its own namespace sees concerns nobody else, and the
//! root namespace may configure every host.

use std::collections::BTreeSet;

use federation_crds::{Manifest, Parsed};
use ipnet::IpNet;
use mesh::CollectTree as _;
use mesh::model::{HostPattern, Namespace, Visibility};

use super::findings::Findings;
use crate::compile::steps::ENTRIES;
use crate::finding::codes;
use crate::object::age;
use crate::resolve::Resolved;
use crate::resolve::hosts::covers;
use crate::resolve::routes::Route;

const HINT: &str = "add exportTo: [\".\"], or move the object to the namespace that owns the host; \
                    MeshConfig can make \".\" the default";

pub(super) fn check_route(resolved: &Resolved<'_>, route: &Route<'_>, findings: &mut Findings) {
    let Route { manifest, object, namespace, .. } = route;
    if route.is_for_sidecars() && affects_others(resolved, manifest, &object.spec.export_to, namespace) {
        check_hosts(resolved, manifest, &object.spec.hosts, namespace, findings);
    }
}

pub(super) fn check_entry(resolved: &Resolved<'_>, manifest: &Manifest, findings: &mut Findings) {
    let (Manifest::ServiceEntry(entry), Ok(own)) = (manifest, manifest.namespace().parse()) else { return };
    if affects_others(resolved, manifest, &entry.spec.export_to, &own) {
        check_hosts(resolved, manifest, &entry.spec.hosts, &own, findings);
        for (index, address) in entry.spec.addresses.iter().enumerate() {
            report(manifest, &format!("spec.addresses[{index}]"), foreign_address(resolved, address, &own), findings);
        }
    }
}

fn check_hosts(
    resolved: &Resolved<'_>,
    manifest: &Manifest,
    hosts: &[String],
    own: &Namespace,
    findings: &mut Findings,
) {
    for (index, host) in hosts.iter().enumerate() {
        let owner = foreign_owner(resolved, &resolved.hosts.full_name(host, own), manifest, own);
        report(manifest, &format!("spec.hosts[{index}]"), owner, findings);
    }
}

fn report(manifest: &Manifest, path: &str, owner: Option<String>, findings: &mut Findings) {
    let Some(owner) = owner else { return };
    let message = format!("captures traffic for {owner}, including traffic from clients in other namespaces");
    findings.add_for(manifest, codes::CAPTURES_FOREIGN_HOST, path, message, HINT);
}

fn affects_others(resolved: &Resolved<'_>, manifest: &Manifest, export_to: &[String], own: &Namespace) -> bool {
    own.as_str() != resolved.mesh_config.root_namespace
        && match resolved.scoping.visibility(manifest.kind(), export_to, own) {
            Visibility::Everywhere => true,
            Visibility::Namespaces(some) => some.iter().any(|namespace| namespace != own),
        }
}

/// Who else has a host. The name of a Service belongs to its namespace, whatever ServiceEntries also list it.
fn foreign_owner(resolved: &Resolved<'_>, host: &str, claimant: &Manifest, own: &Namespace) -> Option<String> {
    if resolved.hosts.service_named(host).is_some_and(|name| name.namespace() == own) {
        return None;
    }
    foreign_service(resolved, host, own).or_else(|| foreign_entry(resolved, host, claimant))
}

/// A service of another namespace than `own` that a host or wildcard names.
fn foreign_service(resolved: &Resolved<'_>, host: &str, own: &Namespace) -> Option<String> {
    let covered = resolved.hosts.services_covered_by(&host.parse().ok()?);
    covered.iter().find(|name| name.namespace() != own).map(|name| format!("Service {name}"))
}

/// A ServiceEntry of another namespace that has the host and that others see. A namespace that has the host first, or that
/// adds routes to a ServiceEntry of its own, takes nothing from anyone.
fn foreign_entry(resolved: &Resolved<'_>, host: &str, claimant: &Manifest) -> Option<String> {
    let is_entry = matches!(claimant, Manifest::ServiceEntry(_));
    let entries: Vec<_> = match host.parse::<HostPattern>().ok().filter(|it| it.is_wildcard() && !is_entry) {
        Some(pattern) => {
            let all = ENTRIES.get(&resolved.graph, &()).unwrap_or_default();
            let covered: BTreeSet<_> =
                all.services.keys().map(|it| it.name()).filter(|it| covers(&pattern, it)).collect_tree();
            covered.into_iter().flat_map(|host| resolved.hosts.entries_named(host)).collect()
        }
        None => resolved.hosts.entries_of(host).collect(),
    };
    let is_own = |manifest: &Manifest| manifest.namespace() == claimant.namespace();
    if !is_entry && !host.starts_with('*') && entries.iter().any(|entry| is_own(&entry.manifest)) {
        return None;
    }
    let foreign = entries.iter().filter(|it| !is_own(&it.manifest) && (!is_entry || it.visible_to.is_everywhere()));
    let oldest = foreign.map(|entry| &entry.manifest).min_by_key(|manifest| age(manifest.metadata()))?;
    (!is_entry || age(oldest.metadata()) < age(claimant.metadata())).then(|| oldest.key().to_string())
}

/// A Service of another namespace than `own` whose address is in a ServiceEntry's address or subnet.
fn foreign_address(resolved: &Resolved<'_>, subnet: &Parsed<IpNet>, own: &Namespace) -> Option<String> {
    let subnet = subnet.get().ok()?;
    let mut foreign = resolved.services().iter().filter(|(name, _)| name.namespace() != own);
    let (name, _) = foreign.find(|(_, service)| service.addresses.iter().any(|address| subnet.contains(address)))?;
    Some(format!("Service {name}"))
}
