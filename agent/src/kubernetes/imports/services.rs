//! The services of the clusterset, read from what proxies get: policy is decided once, by the compiler.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use api::trust::Export;
use discovery::Kind;
use discovery::server::Snapshot;
use mesh::CollectTree as _;
use mesh::model::{
    ClusterExport, ClusterName, HostEntry, HostPod, LocalGateway, MergedExport, Service, ServiceName, merge_exports,
};
use prost::Message;

use crate::imports::AcceptedFacts;

/// A service of the clusterset.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ClustersetService {
    /// As proxies know it: its local pods, the clusters that policy imports it from, the gateways' ports for it.
    pub(crate) service: Service,
    /// What its exports amount to.
    pub(crate) merged: MergedExport,
    /// Who exports it; this cluster, too.
    pub(crate) clusters: BTreeSet<ClusterName>,
    /// The pods of a headless service, as DNS answers for them.
    pub(crate) pods: Vec<HostPod>,
}

/// The clusterset, as one cluster sees it.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Clusterset {
    /// The services, ordered by name.
    pub(crate) services: Vec<ClustersetService>,
    /// Addresses of this cluster's gateways.
    pub(crate) gateways: BTreeSet<IpAddr>,
}

impl Clusterset {
    /// Reads a snapshot. `own_exports` are this cluster's, `accepted` has those of the others.
    pub(crate) fn of(
        snapshot: &Snapshot,
        accepted: &AcceptedFacts,
        own_exports: &BTreeMap<ServiceName, Export>,
    ) -> Self {
        let gateways = snapshot.of_kind(Kind::LocalGateway).filter_map(|(_, entry)| {
            let gateway = api::discovery::LocalGateway::decode(entry.bytes.as_slice()).ok()?;
            Some(LocalGateway::try_from(&gateway).ok()?.hbone_address.ip())
        });
        let services = snapshot.shared_services.iter().filter_map(|name| {
            let entry = snapshot.get(Kind::Service, name)?;
            let service = api::discovery::Service::decode(entry.bytes.as_slice()).ok()?;
            let service = Service::try_from(&service).ok()?;
            let of = |cluster: &ClusterName| accepted.members.get(cluster)?.exports.get(&service.name);
            let imported = service.imports.keys().filter_map(of).map(|fact| &fact.value);
            let exported = service.export.as_ref().and_then(|_| own_exports.get(&service.name));
            let exports = imported.chain(exported).filter_map(|export| ClusterExport::try_from(export).ok());
            let exports: Vec<ClusterExport> = exports.collect();
            let clusters = exports.iter().map(|export| export.cluster.clone()).collect_tree();
            let pods = if service.headless { pods(snapshot, name).unwrap_or_default() } else { Vec::new() };
            Some(ClustersetService { merged: merge_exports(&exports)?, clusters, service, pods })
        });
        Self { services: services.collect(), gateways: gateways.collect_tree() }
    }
}

fn pods(snapshot: &Snapshot, service: &str) -> Option<Vec<HostPod>> {
    let host = api::discovery::HostEntry::decode(snapshot.get(Kind::HostEntry, service)?.bytes.as_slice()).ok()?;
    Some(HostEntry::try_from(&host).ok()?.pods)
}
