//! What other clusters offer to this one, and what policy imports of it.

use std::collections::{BTreeMap, BTreeSet};

use config::Configured;
use config::local::distribution::TrafficDistribution;
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{ClusterExport, ClusterName, Group, Import, Protocol, ServiceName};

use super::hosts;
use super::sources::{Inputs, Sources};
use crate::listeners::ServicePortKey;

/// The import of a service from one cluster.
pub(super) struct ClusterImport {
    pub(super) import: Import,
    /// The properties of the export that concern the whole service.
    pub(super) constituent: ClusterExport,
    /// Whether the export identifies unmeshed clients.
    pub(super) identifies_clients: bool,
}

/// Brings some `names` up to date among the services that other clusters offer to this one.
pub(super) fn update_imported(
    known: &mut OrdMap<ServiceName, config::ImportedService>,
    sources: &Sources,
    names: &BTreeSet<ServiceName>,
) {
    let mut all: BTreeMap<ServiceName, config::ImportedService> = BTreeMap::new();
    let mut oldest: BTreeMap<&ServiceName, u64> = BTreeMap::new();
    for (cluster, member) in &sources.accepted.members {
        for (name, export) in member.offers_among(&sources.mesh.cluster, names) {
            let imported = all.entry(name.clone()).or_default();
            if oldest.get(name).is_none_or(|created_at| export.created_at < *created_at) {
                oldest.insert(name, export.created_at);
                imported.nearest_first = TrafficDistribution::parse(&export.traffic_distribution).nearest_first();
            }
            imported.ports.extend(export.ports.iter().filter_map(|port| u16::try_from(port.number).ok()));
            let groups = export.groups.iter().filter_map(|group| Group::try_from(group).ok());
            imported.groups.extend(groups.map(|Group { key, .. }| config::ImportedGroup {
                cluster: cluster.clone(),
                labels: key.labels.clone(),
                locality: key.locality.clone(),
            }));
        }
    }

    for name in names {
        match all.remove(name) {
            Some(imported) if known.get(name) == Some(&imported) => {}
            Some(imported) => drop(known.insert(name.clone(), imported)),
            None => drop(known.remove(name)),
        }
    }
}

/// Brings some `names` up to date among the ports of imported services that unmeshed clients may use at the gateways, by
/// their ClusterTrafficPolicy.
pub(super) fn update_unmeshed_ports(
    known: &mut BTreeSet<ServicePortKey>,
    configured: &Configured,
    sources: &Sources,
    names: &BTreeSet<ServiceName>,
) {
    known.retain(|(name, _)| !names.contains(name));

    let rules = |name: &ServiceName| configured.services.get(name)?.clusters.as_ref();
    let imported = sources.accepted.members.values().flat_map(|it| it.offers_among(&sources.mesh.cluster, names));
    let allowed = imported.filter(|(name, _)| rules(name).is_some_and(|rules| rules.unmeshed_clients));
    let tcp = |port: &&api::trust::Port| port.protocol != Protocol::Udp.as_str();
    let keys = allowed.flat_map(|(name, export)| {
        let ports = export.ports.iter().filter(tcp).filter_map(|port| u16::try_from(port.number).ok());
        ports.map(|port| (name.clone(), port)).collect::<Vec<_>>()
    });
    known.extend(keys);
}

/// Whether policy imports a service from a cluster (`ClusterTrafficPolicy.spec.importFrom`).
pub(super) fn is_imported(inputs: &Inputs<'_>, name: &ServiceName, cluster: &ClusterName) -> bool {
    let rules = inputs.configured.services.get(name).and_then(|config| config.clusters.as_ref());
    rules.is_none_or(|rules| rules.imports_from(cluster))
}

/// The imports of some services, by service and cluster.
pub(super) fn imports_of<'a>(
    inputs: &Inputs<'_>,
    names: &'a BTreeSet<ServiceName>,
) -> BTreeMap<&'a ServiceName, BTreeMap<ClusterName, ClusterImport>> {
    let mut imports: BTreeMap<_, _> = names.iter().map(|name| (name, BTreeMap::new())).collect_tree();
    for (cluster, member) in &inputs.sources.accepted.members {
        for (name, export) in member.offers_among(&inputs.sources.mesh.cluster, names) {
            let Some(own) = imports.get_mut(name).filter(|_| is_imported(inputs, name, cluster)) else { continue };
            // Exports that cannot be converted were rejected on arrival.
            let Ok(constituent) = ClusterExport::try_from(export) else { continue };
            let import = Import {
                serial: export.serial,
                ports: constituent.ports.clone(),
                pods: hosts::remote_pods(inputs, cluster, name, export),
                routes: export.routes.iter().map(Into::into).collect(),
                tls_ports: export.tls_ports.iter().filter_map(|port| u16::try_from(*port).ok()).collect(),
                target_ports: export.valid_target_ports(),
                groups: export.groups.iter().filter_map(|group| Group::try_from(group).ok()).collect(),
            };
            let identifies_clients = export.identifies_clients;
            own.insert(cluster.clone(), ClusterImport { import, constituent, identifies_clients });
        }
    }
    imports
}
