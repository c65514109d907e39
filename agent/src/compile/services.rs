//! One service: the local one and the imports of its name.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::LocalService;
use config::resolve::addresses::workload_key;
use discovery::Kind;
use discovery::server::Snapshot;
use mesh::CollectTree as _;
use mesh::model::{ClusterExport, ClusterName, ExportPolicy, Service, ServiceName, ServicePort, merge_exports};

use super::imports::{ClusterImport, imports_of};
use super::sources::Inputs;
use super::{hosts, pod_numbers};
use crate::exports::is_exported;

/// The service of each name, if it is local or imported.
pub(super) fn compile<'a>(
    inputs: &Inputs<'_>,
    names: &'a BTreeSet<ServiceName>,
) -> impl Iterator<Item = (&'a ServiceName, Option<Service>)> {
    imports_of(inputs, names).into_iter().map(move |(name, imports)| {
        let exists = !imports.is_empty() || inputs.sources.content.local.services.contains_key(name);
        let mut service = exists.then(|| service(inputs, name, &imports));
        service.iter_mut().for_each(|it| super::trust::drop_revoked_servers(it, inputs.sources));
        (name, service)
    })
}

/// Adds, replaces or removes a service and its names in DNS.
pub(super) fn put(snapshot: &mut Snapshot, inputs: &Inputs<'_>, key: &ServiceName, service: Option<&Service>) {
    let name = key.to_string();
    match service.is_some_and(|it| it.export.is_some() || !it.imports.is_empty()) {
        true if snapshot.shared_services.contains(&name) => {}
        true => drop(snapshot.shared_services.insert(name.clone())),
        false => drop(snapshot.shared_services.remove(&name)),
    }
    let host = service.and_then(|it| hosts::entry(inputs, it));
    let host = host.or_else(|| inputs.configured.entries.hosts.get(key).cloned());
    match host.map(|host| hosts::in_families(host, inputs.sources.families)) {
        Some(host) => snapshot.insert(Kind::HostEntry, name.clone(), &api::discovery::HostEntry::from(&host)),
        None => snapshot.remove(Kind::HostEntry, &name),
    }
    match service {
        Some(service) => snapshot.insert(Kind::Service, name, &api::discovery::Service::from(service)),
        None => snapshot.remove(Kind::Service, &name),
    }
}

fn service(inputs: &Inputs<'_>, name: &ServiceName, imports: &BTreeMap<ClusterName, ClusterImport>) -> Service {
    let local = inputs.sources.content.local.services.get(name);
    // KEP-1645: the oldest export decides where exports disagree; in its own cluster the local Service decides.
    let constituents: Vec<ClusterExport> = imports.values().map(|imported| imported.constituent.clone()).collect();
    let merged = merge_exports(&constituents);

    let mut ports: BTreeMap<(u16, bool), ServicePort> = BTreeMap::new();
    let imported_ports = merged.iter().flat_map(|merged| &merged.ports);
    for port in local.iter().flat_map(|local| &local.ports).chain(imported_ports) {
        ports.entry((port.number, port.protocol.is_udp())).or_insert_with(|| port.clone());
    }

    let headless = local.map(|local| local.headless);
    let shared = local.is_some_and(is_exported) || !imports.is_empty();
    let mut endpoints = local.map(|local| local.endpoints.clone()).unwrap_or_default();
    for endpoint in &mut endpoints {
        endpoint.pod_number = local.and_then(|local| pod_numbers::of_endpoint(inputs.sources, name, local, endpoint));
        let Some(plain) = inputs.configured.plain_ports.get(&workload_key(name.namespace(), endpoint)) else {
            continue;
        };
        let ports = endpoint.ports.values().chain(&plain.exceptions).copied();
        endpoint.plain_ports = ports.filter(|port| plain.contains(*port)).collect_tree();
    }

    let headless = headless.or(merged.as_ref().map(|merged| merged.headless)).unwrap_or(false);
    let mut config = inputs.configured.services.get(name).cloned().map(Arc::unwrap_or_clone).unwrap_or_default();
    config.session_affinity = match local {
        Some(local) => local.session_affinity,
        None => merged.as_ref().and_then(|merged| merged.session_affinity),
    }
    .filter(|_| !headless);
    config.node_local = local.is_some_and(|local| local.node_local) && !headless;
    let listeners = if imports.is_empty() { BTreeMap::new() } else { listeners(inputs, name) };
    config.identifies_clients = !listeners.is_empty()
        && (local.is_some_and(identifies_clients) || imports.values().any(|it| it.identifies_clients));

    // The hub rejects an export outside the scope, so it must not take the calls to an import of the same name.
    let is_in_scope = inputs.sources.scope.as_ref().is_none_or(|scope| scope.allows_export(name));
    let export = local.and_then(export_policy).filter(|_| is_in_scope || imports.is_empty());

    Service {
        name: name.clone(),
        listeners,
        global: local.is_some_and(|local| local.global),
        headless,
        clusterset_addresses: inputs.sources.clusterset_addresses(name).filter(|_| shared).cloned().unwrap_or_default(),
        cluster_addresses: local.map(|local| local.addresses.clone()).unwrap_or_default(),
        is_defined_locally: local.is_some(),
        ports: ports.into_values().collect(),
        endpoints,
        export,
        imports: imports.iter().map(|(cluster, imported)| (cluster.clone(), imported.import.clone())).collect_tree(),
        config: Arc::new(config),
    }
}

fn listeners(inputs: &Inputs<'_>, name: &ServiceName) -> BTreeMap<u16, u16> {
    let range = (name.clone(), 0)..=(name.clone(), u16::MAX);
    inputs.listeners.range(range).map(|((_, port), own)| (*port, *own)).collect_tree()
}

/// Whether the local export of a service identifies unmeshed clients.
pub(super) fn identifies_clients(local: &LocalService) -> bool {
    local.export.as_ref().is_some_and(|export| export.identifies_clients)
}

/// Who may use a service, if it is exported.
pub(super) fn export_policy(local: &LocalService) -> Option<ExportPolicy> {
    local.export.as_ref().map(|export| match export.to_clusters.is_empty() {
        true => ExportPolicy::Everyone,
        false => ExportPolicy::Only(export.to_clusters.clone()),
    })
}
