//! Compiles the agent's state into the configuration for proxies. Pure: the same sources give the same bytes, whether
//! they are compiled as a whole or reached by changes.

mod addresses;
mod changes;
mod hosts;
mod imports;
mod interim;
mod leaving;
mod lost;
mod services;
mod sources;
mod topology;
mod trust;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use config::incremental::{RouteCompiler, RouteUpdate, compile_workloads};
use config::{Compiled, Finding, ImportedService, LocalCluster};
use discovery::Kind;
use discovery::server::Snapshot;
use mesh::CollectTree as _;
use mesh::model::{ServiceName, Visibility, changed_keys};

use crate::exports::{ExportedConfigs, is_exported};
use crate::listeners::ServicePortKey;
use addresses::AddressIndex;
use changes::Changes;
use imports::{imported, unmeshed_ports};
use sources::Inputs;

pub(crate) use leaving::LeavingPods;
pub use sources::{Sources, WorkloadRegistration};

/// Allocates the ports of the gateways for unmeshed clients.
pub type AllocatePorts<'a> = &'a mut dyn FnMut(&BTreeSet<ServicePortKey>) -> BTreeMap<ServicePortKey, u16>;

/// A snapshot, and what it takes to update it.
#[derive(Debug)]
pub struct Compiler {
    sources: Sources,
    /// Every service, but only the workloads that are being compiled.
    local: LocalCluster,
    imported: Arc<BTreeMap<ServiceName, ImportedService>>,
    /// Of the workloads, only those that run Gateways: nothing reads the others again.
    configured: Compiled,
    routes: RouteCompiler,
    listeners: BTreeMap<ServicePortKey, u16>,
    addresses: AddressIndex,
    snapshot: Snapshot,
}

/// How much an update compiled.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Recompiled {
    /// Configuration changed, or something that it depends on.
    Everything,
    /// Routes changed, and perhaps endpoints or pods.
    Routes,
    /// Only endpoints or pods changed, here or in another cluster.
    Touched {
        /// Services that were compiled.
        services: usize,
        /// Workloads that were.
        workloads: usize,
    },
}

impl Compiler {
    /// Compiles everything.
    pub fn new(sources: Sources, allocate: AllocatePorts<'_>) -> Self {
        let whole = &sources.content.local;
        let (services, cluster_domain) = (whole.services.clone(), whole.cluster_domain.clone());
        let mut compiler = Self {
            local: LocalCluster {
                services,
                cluster_domain,
                gateways_grant_as_istio: whole.gateways_grant_as_istio,
                unread: whole.unread.clone(),
                ..LocalCluster::default()
            },
            imported: Arc::new(imported(&sources)),
            sources,
            configured: Compiled::default(),
            routes: RouteCompiler::default(),
            listeners: BTreeMap::new(),
            addresses: AddressIndex::default(),
            snapshot: Snapshot::default(),
        };
        compiler.compile_everything(allocate);
        compiler
    }

    /// Continues with other sources.
    pub fn update(&mut self, sources: Sources, allocate: AllocatePorts<'_>) -> Recompiled {
        self.update_touched(&sources, allocate).unwrap_or_else(|| {
            *self = Self::new(sources, allocate);
            Recompiled::Everything
        })
    }

    /// Updates the snapshot if only routes, endpoints or pods changed. After `None`, the compiler still has its snapshot and
    /// can make [interim](Self::interim) ones, but cannot be updated.
    pub(crate) fn update_touched(&mut self, sources: &Sources, allocate: AllocatePorts<'_>) -> Option<Recompiled> {
        let before = self.sources.clone();
        let recompiled = self.compile_touched(sources, allocate);
        if recompiled.is_none() {
            self.sources = before;
        }
        recompiled
    }

    /// What proxies get, at revision 0.
    pub fn snapshot(&self) -> &Snapshot {
        &self.snapshot
    }

    /// The services that other clusters export to this one.
    pub(crate) fn imported(&self) -> Arc<BTreeMap<ServiceName, ImportedService>> {
        Arc::clone(&self.imported)
    }

    pub(crate) fn exported_configs(&self) -> ExportedConfigs {
        let exported = self.local.services.iter().filter(|(_, service)| is_exported(service));
        exported
            .map(|(name, _)| (name.clone(), self.configured.services.get(name).cloned().unwrap_or_default()))
            .collect_tree()
    }

    /// What became of the objects of the Gateway API.
    pub(crate) fn gateway_api(&self) -> Arc<config::gateway_api::Status> {
        Arc::clone(&self.configured.gateway_api)
    }

    /// What is wrong with the configuration.
    pub fn findings(&self) -> &[Finding] {
        &self.configured.findings
    }

    fn compile_everything(&mut self, allocate: AllocatePorts<'_>) {
        let keys = workloads::all(&self.sources);
        workloads::select(&mut self.local, &self.sources, &keys);
        (self.routes, self.configured) = RouteCompiler::start(&self.input());
        self.listeners = allocate(&unmeshed_ports(&self.configured, &self.sources));
        let mut configs = std::mem::take(&mut self.configured.workloads);
        let gateways = configs.iter().filter(|(_, config)| config.gateway.is_some());
        self.configured.workloads = gateways.map(|(key, config)| (key.clone(), config.clone())).collect_tree();
        let losses = self.sources.content.losses();
        lost::close(&mut configs, &keys, &losses);
        self.snapshot.held = lost::held(&losses);
        workloads::put(&mut self.snapshot, &self.sources, &mut self.local, configs, &keys);
        add_configured(&mut self.snapshot, &self.configured);
        self.addresses.touch(addresses_of(&self.sources, &keys));
        self.put_topology_and_services(&self.local.services.keys().chain(self.imported.keys()).cloned().collect_tree());
    }

    /// `None` if that is not enough. The snapshot and the configuration are then unchanged.
    fn compile_touched(&mut self, sources: &Sources, allocate: AllocatePorts<'_>) -> Option<Recompiled> {
        let Changes { mut services, workloads, has_routes } = Changes::between(&self.sources, sources)?;
        if sources.accepted != self.sources.accepted && imported(sources) != *self.imported {
            return None;
        }
        let losses = Some(sources.content.losses()).filter(|losses| lost::held(losses) == self.snapshot.held)?;
        let routes = if has_routes { Some(self.compile_routes(sources)?) } else { None };
        let before = self.configure(&workloads)?;
        self.addresses
            .touch(sources.content.local.pod_addresses.changed_since(&self.sources.content.local.pod_addresses));
        self.addresses.touch(addresses_of(sources, &workloads));
        self.sources = sources.clone();
        let touched = services.iter().filter_map(|name| sources.content.local.services.get_key_value(name));
        self.local.services.extend(touched.map(|(name, service)| (name.clone(), service.clone())));
        let mut after = self.configure(&workloads).filter(|after| after.findings == before.findings)?;

        // Clients learn from its endpoints where a workload accepts no mTLS.
        for key in changed_keys(&before.plain_ports, &after.plain_ports) {
            self.configured.plain_ports.remove(key);
            services.extend(workloads::services_of(&self.local, key).cloned());
        }
        self.configured.plain_ports.extend(after.plain_ports);
        let listeners = allocate(&unmeshed_ports(&self.configured, sources));
        services.extend(changed_keys(&self.listeners, &listeners).into_iter().map(|(name, _)| name.clone()));
        self.listeners = listeners;

        lost::close(&mut after.workloads, &workloads, &losses);
        workloads::put(&mut self.snapshot, sources, &mut self.local, after.workloads, &workloads);
        services.extend(routes.map(|update| self.put_routes(update)).unwrap_or_default());
        self.put_topology_and_services(&services);
        let touched = Recompiled::Touched { services: services.len(), workloads: workloads.len() };
        Some(if has_routes { Recompiled::Routes } else { touched })
    }

    /// What the routes of `sources` change, if they can be compiled apart from the rest.
    fn compile_routes(&mut self, sources: &Sources) -> Option<RouteUpdate> {
        // What a lost object may have configured is decided from all objects.
        if !sources.content.inventory.lost.is_empty() {
            return None;
        }
        workloads::select(&mut self.local, &self.sources, &self.configured.workloads.keys().cloned().collect_tree());
        let mut routes = std::mem::take(&mut self.routes);
        let before = self.input();
        let update =
            routes.update(&before, &config::Input { manifests: &sources.content.inventory.manifests, ..before });
        self.routes = routes;
        update
    }

    /// Puts the gateways with their new routes into the snapshot. Returns the services whose routes changed.
    fn put_routes(&mut self, update: RouteUpdate) -> BTreeSet<ServiceName> {
        let services = update.apply(&mut self.configured);
        let (gateways, keys) =
            (self.configured.workloads.clone(), self.configured.workloads.keys().cloned().collect_tree());
        workloads::select(&mut self.local, &self.sources, &keys);
        workloads::put(&mut self.snapshot, &self.sources, &mut self.local, gateways, &keys);
        services
    }

    /// The configuration of some workloads, if it can be compiled apart from the rest.
    fn configure(&mut self, keys: &BTreeSet<String>) -> Option<Compiled> {
        if keys.is_empty() {
            return Some(Compiled::default());
        }
        workloads::select(&mut self.local, &self.sources, keys);
        compile_workloads(&self.input())
    }

    fn input(&self) -> config::Input<'_> {
        let manifests = &self.sources.content.inventory.manifests;
        config::Input { manifests, local: &self.local, mesh: &self.sources.mesh, imported: &self.imported }
    }

    fn put_topology_and_services(&mut self, names: &BTreeSet<ServiceName>) {
        let inputs = Inputs { sources: &self.sources, configured: &self.configured, listeners: &self.listeners };
        topology::put(&mut self.snapshot, &inputs);
        trust::put(&mut self.snapshot, &self.sources);
        for mut service in services::compile(&inputs, names) {
            trust::drop_revoked_servers(&mut service, &self.sources);
            services::put(&mut self.snapshot, &inputs, &service);
            self.addresses.set(&service);
        }
        self.addresses.put_changed(&mut self.snapshot, &inputs);
    }
}

/// The addresses of those workloads that are pods.
fn addresses_of<'a>(sources: &'a Sources, keys: &'a BTreeSet<String>) -> impl Iterator<Item = IpAddr> {
    keys.iter().filter_map(|key| sources.content.inventory.pods.get(key)).flat_map(|pod| pod.own_addresses()).copied()
}

/// Hosts that configuration adds, and the TLS material that it names.
fn add_configured(snapshot: &mut Snapshot, configured: &Compiled) {
    for (name, service) in &configured.entries {
        let visible = service.config.entry.as_ref().map(|entry| &entry.visible_to);
        if let Some(Visibility::Namespaces(namespaces)) = visible {
            let readers = namespaces.iter().map(ToString::to_string).collect_tree();
            snapshot.entry_readers.insert(name.to_string(), readers);
        }
        let message = api::discovery::Entry { service: Some(api::discovery::Service::from(service)) };
        snapshot.insert(Kind::Entry, name.to_string(), &message);
    }
    for (name, host) in &configured.hosts {
        snapshot.insert(Kind::HostEntry, name.to_string(), &api::discovery::HostEntry::from(host));
    }
    for (name, shared) in &configured.secrets {
        snapshot.secret_readers.insert(name.clone(), shared.readers.clone());
        snapshot.insert(Kind::Secret, name.clone(), &api::discovery::Secret::from(&*shared.secret));
    }
}

#[cfg(test)]
mod tests;
