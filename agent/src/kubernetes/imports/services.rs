//! The services of the clusterset, read from what proxies get: policy is decided once, by the compiler.

use std::collections::BTreeSet;
use std::sync::Arc;

use discovery::Kind;
use discovery::server::Snapshot;
use imbl::OrdMap;
use imbl::ordset::DiffItem;
use mesh::CollectTree as _;
use mesh::model::{
    ClusterExport, ClusterName, HostEntry, HostPod, HostPort, LocalGateway, MergedExport, SYSTEM_NAMESPACE, Service,
    changed_shared_keys, merge_exports,
};
use prost::Message;

use super::backend::{Backend, Pods};
use crate::exports::signed_exports::SignedExports;
use crate::facts::RemoteFacts;
use crate::outdated::Outdated;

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
    /// The ports of this cluster's own Service, if it is global. kube-proxy matches them by their names.
    pub(crate) local_ports: Vec<HostPort>,
}

/// The clusterset, as one cluster sees it.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Clusterset {
    /// The services, ordered by name.
    pub(crate) services: Vec<ClustersetService>,
    /// This cluster's gateways.
    pub(crate) gateways: BTreeSet<Backend>,
    /// This cluster's pods.
    pub(crate) pods: Pods,
}

/// What a [`Clusterset`] is read from.
#[derive(Debug, Clone)]
pub(crate) struct ClustersetSources {
    pub(crate) snapshot: Arc<Snapshot>,
    /// The exports of other clusters.
    pub(crate) facts: Arc<RemoteFacts>,
    pub(crate) own_exports: Arc<SignedExports>,
    /// The pods of this cluster, which are at least as new as the snapshot.
    pub(crate) pods: Pods,
}

impl ClustersetSources {
    /// Adds the services that may differ from those of earlier sources.
    pub(crate) fn add_changes_since(&self, before: &Self, outdated: &mut Outdated) {
        if before.gateways() != self.gateways() {
            *outdated = Outdated::All;
            return;
        }

        let [old, new] = [&before.snapshot, &self.snapshot];
        let none = OrdMap::new();
        let changed = [Kind::Service, Kind::HostEntry].into_iter().flat_map(|kind| {
            let [old, new] = [old, new].map(|it| it.resources.get(&kind).unwrap_or(&none));
            changed_shared_keys(old, new)
        });
        let changed = changed.filter(|name| new.shared_services.contains(*name));
        let came_or_went = old.shared_services.diff(&new.shared_services).map(|item| match item {
            DiffItem::Add(name) | DiffItem::Remove(name) => name,
        });
        outdated.extend(changed.chain(came_or_went).map(|it| it.parse().ok()));

        let own = self.own_exports.exports().changed_since(before.own_exports.exports());
        let of_others = self.facts.accepted.changed_exports(&before.facts.accepted);
        outdated.extend(own.into_iter().chain(of_others).cloned().map(Some));
    }

    /// The clusterset, with only the outdated services.
    pub(crate) fn read(&self, outdated: &Outdated) -> Clusterset {
        let Self { snapshot, facts, own_exports, .. } = self;
        let accepted = &facts.accepted;
        let names = match outdated {
            Outdated::All => Vec::from_iter(snapshot.shared_services.iter()),
            Outdated::Services(names) => {
                names.iter().filter_map(|it| snapshot.shared_services.get(&it.to_string())).collect()
            }
        };

        let services = names.into_iter().filter_map(|name| {
            let entry = snapshot.get(Kind::Service, name)?;
            let service = api::discovery::Service::decode(entry.bytes.as_slice()).ok()?;
            let service = Service::try_from(&service).ok()?;

            let of = |cluster: &ClusterName| accepted.members.get(cluster)?.exports.get(&service.name);
            let imported = service.imports.keys().filter_map(of).map(|fact| &fact.value);
            let exported = service.export.as_ref().and_then(|_| own_exports.exports().get(&service.name));
            let exports = imported.chain(exported).filter_map(|export| ClusterExport::try_from(export).ok());
            let exports: Vec<ClusterExport> = exports.collect();
            let clusters = exports.iter().map(|export| export.cluster.clone()).collect_tree();

            let host = |is_needed: bool| is_needed.then(|| host_entry(snapshot, name)).flatten();
            let pods = host(service.headless).map(|host| host.pods).unwrap_or_default();
            let local_ports = host(service.global).and_then(|host| Some(host.local?.ports)).unwrap_or_default();
            Some(ClustersetService { merged: merge_exports(&exports)?, clusters, service, pods, local_ports })
        });

        Clusterset { services: services.collect(), gateways: self.gateways(), pods: self.pods.clone() }
    }

    /// The gateways, which have the names of their pods.
    fn gateways(&self) -> BTreeSet<Backend> {
        let gateways = self.snapshot.of_kind(Kind::LocalGateway).filter_map(|(_, entry)| {
            let gateway = api::discovery::LocalGateway::decode(entry.bytes.as_slice()).ok()?;
            let LocalGateway { name, hbone_address, .. } = LocalGateway::try_from(&gateway).ok()?;
            Some(Backend::new(hbone_address.ip(), SYSTEM_NAMESPACE, &name, &self.pods))
        });
        gateways.collect_tree()
    }
}

fn host_entry(snapshot: &Snapshot, service: &str) -> Option<HostEntry> {
    let host = api::discovery::HostEntry::decode(snapshot.get(Kind::HostEntry, service)?.bytes.as_slice()).ok()?;
    HostEntry::try_from(&host).ok()
}
