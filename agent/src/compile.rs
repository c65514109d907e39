//! Compiles the agent's state into the configuration for proxies. Pure: the same sources give the same bytes, whether
//! they are compiled as a whole or reached by changes.

mod addresses;
mod changes;
mod entries;
mod hosts;
mod imports;
mod interim;
mod leaving;
mod lost;
mod pod_numbers;
mod services;
mod sources;
mod topology;
mod trust;
mod workloads;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;

use config::resolve::lost::Losses;
use config::{ImportedService, LocalCluster, SharedInput};
use discovery::server::Snapshot;
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{ServiceName, Workload, changed_keys, changed_shared_keys};

use crate::exports::{ExportedConfigs, is_exported};
use crate::listeners::ServicePortKey;
use addresses::AddressIndex;
use changes::Changes;
use sources::Inputs;

pub(crate) use leaving::LeavingPods;
pub use sources::{Sources, WorkloadRegistration};

/// Allocates the ports of the gateways for unmeshed clients.
pub type AllocatePorts<'a> = &'a mut dyn FnMut(&BTreeSet<ServicePortKey>) -> BTreeMap<ServicePortKey, u16>;

/// A snapshot, and what it takes to update it.
#[derive(Debug)]
pub struct Compiler {
    sources: Sources,
    /// The cluster's own workloads, with the registered and the unmeshed ones.
    workloads: OrdMap<String, Workload>,
    imported: OrdMap<ServiceName, ImportedService>,
    config: config::Compiler,
    exported: ExportedConfigs,
    /// The ports that should have listeners.
    unmeshed_ports: BTreeSet<ServicePortKey>,
    listeners: BTreeMap<ServicePortKey, u16>,
    addresses: AddressIndex,
    snapshot: Snapshot,
}

/// How much an update did.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Recompiled {
    /// Services that were put into the snapshot again.
    pub services: usize,
    /// Workloads that were.
    pub workloads: usize,
}

impl Compiler {
    /// Compiles everything.
    pub fn new(sources: Sources, allocate: AllocatePorts<'_>) -> Self {
        let (manifests, local, imported) = Default::default();
        let mut compiler = Self {
            config: config::Compiler::new(&SharedInput { manifests, local, imported, mesh: sources.mesh.clone() }),
            sources: Sources::new(sources.mesh.clone(), Arc::default()),
            workloads: OrdMap::new(),
            imported: OrdMap::new(),
            exported: OrdMap::new(),
            unmeshed_ports: BTreeSet::new(),
            listeners: BTreeMap::new(),
            addresses: AddressIndex::default(),
            snapshot: Snapshot::default(),
        };
        compiler.update(sources, allocate);
        compiler
    }

    /// Continues with other sources.
    pub fn update(&mut self, sources: Sources, allocate: AllocatePorts<'_>) -> Recompiled {
        let before = std::mem::replace(&mut self.sources, sources);
        let content = Arc::clone(&self.sources.content);
        let mut changes = Changes::between(&before, &self.sources);
        workloads::update(&mut self.workloads, &self.sources, &changes.workloads);
        imports::update_imported(&mut self.imported, &self.sources, &changes.imports);
        self.addresses.touch(content.local.pod_addresses.changed_since(&before.content.local.pod_addresses));
        self.addresses.touch(addresses_of(&self.sources, &changes.workloads));
        self.configure(&mut changes);

        let configured = self.config.configured();
        imports::update_unmeshed_ports(&mut self.unmeshed_ports, configured, &self.sources, &changes.services);
        let listeners = allocate(&self.unmeshed_ports);
        changes.services.extend(changed_keys(&self.listeners, &listeners).into_iter().map(|(name, _)| name.clone()));
        self.listeners = listeners;
        let losses = content.losses();
        let held = lost::held(&losses);
        if held != self.snapshot.held {
            changes.workloads.extend(self.workloads.keys().cloned());
            self.snapshot.held = held;
        }
        self.put(&changes, &losses);
        Recompiled {
            services: changes.services.len(),
            workloads: changes.workloads.union(&changes.reconfigured).count(),
        }
    }

    /// What proxies get, at revision 0.
    pub fn snapshot(&self) -> &Snapshot {
        &self.snapshot
    }

    /// What the snapshot was compiled from.
    pub(crate) fn sources(&self) -> &Sources {
        &self.sources
    }

    /// The services that other clusters export to this one.
    pub(crate) fn imported(&self) -> OrdMap<ServiceName, ImportedService> {
        self.imported.clone()
    }

    /// The accepted members. The hub sends an agent only those that its cluster needs.
    pub(crate) fn members(&self) -> config::analyze::Members {
        let accepted = self.sources.accepted.members.iter();
        let trust_domains = accepted.map(|(name, it)| (name.clone(), it.trust.trust_domain().clone())).collect_tree();
        config::analyze::Members { trust_domains, is_complete: false }
    }

    /// The compiled configuration of each exported service.
    pub(crate) fn exported_configs(&self) -> &ExportedConfigs {
        &self.exported
    }

    /// The compiler of the users' objects, which has their findings and status.
    pub(crate) fn config(&self) -> &config::Compiler {
        &self.config
    }

    /// Compiles the users' objects, and adds what that changes.
    fn configure(&mut self, changes: &mut Changes) {
        let content = &self.sources.content;
        let before = self.config.configured().clone();
        let changed = self.config.update(&SharedInput {
            manifests: content.inventory.manifests.clone(),
            local: Arc::new(LocalCluster { workloads: self.workloads.clone(), ..LocalCluster::clone(&content.local) }),
            mesh: self.sources.mesh.clone(),
            imported: self.imported.clone(),
        });
        let after = self.config.configured();
        changes.services.extend(changed.services);
        changes.reconfigured = changed.workloads;
        if !Arc::ptr_eq(&before.entries, &after.entries) {
            entries::put(&mut self.snapshot, &before.entries, &after.entries);
            // A service can have the same name, so they are put together.
            changes.services.extend(changed_keys(&before.entries.hosts, &after.entries.hosts).into_iter().cloned());
        }
        for name in changed.secrets {
            entries::put_secret(&mut self.snapshot, after.secret(&name), name);
        }
        // Clients learn from its endpoints where a workload accepts no mTLS.
        let plain: BTreeSet<_> =
            changed_shared_keys(&before.plain_ports, &after.plain_ports).into_iter().cloned().collect_tree();
        if !plain.is_empty() {
            changes.services.extend(workloads::services_of(&content.local, &plain).cloned());
            self.addresses.touch(addresses_of(&self.sources, &plain));
        }
    }

    fn put(&mut self, changes: &Changes, losses: &Losses<'_>) {
        let inputs =
            Inputs { sources: &self.sources, configured: self.config.configured(), listeners: &self.listeners };
        workloads::put(&mut self.snapshot, &inputs, &self.workloads, losses, changes);
        topology::put(&mut self.snapshot, &inputs);
        trust::put(&mut self.snapshot, &self.sources);
        for (name, service) in services::compile(&inputs, &changes.services) {
            services::put(&mut self.snapshot, &inputs, name, service.as_ref());
            self.addresses.set(name, service.as_ref());
            let exported = self.sources.content.local.services.get(name).filter(|it| is_exported(it));
            let config = exported.map(|_| inputs.configured.services.get(name).cloned().unwrap_or_default());
            if self.exported.get(name) != config.as_ref() {
                self.exported = self.exported.alter(|_| config, name.clone());
            }
        }
        self.addresses.put_changed(&mut self.snapshot, &inputs);
    }
}

/// The addresses of those workloads that are pods.
fn addresses_of<'a>(sources: &'a Sources, keys: &'a BTreeSet<String>) -> impl Iterator<Item = IpAddr> {
    keys.iter().filter_map(|key| sources.content.inventory.pods.get(key)).flat_map(|pod| pod.own_addresses()).copied()
}

#[cfg(test)]
mod tests;
