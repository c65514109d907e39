//! Collects the outputs of all computations.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::ManifestKey;
use imbl::{OrdMap, OrdSet};
use incremental::Change;
use mesh::CollectTree as _;
use mesh::model::{Namespace, PlainPorts, ServiceConfig, ServiceName, WorkloadConfig};

use super::compiled::{Compiled, Entries, SharedSecret};
use crate::finding::Finding;
use crate::finding_set::FindingSet;
use crate::gateway_status::{RouteStatus, Status};
use crate::resolve::store::Store;

/// The same as [`Compiled`], for a cluster that changes. Clones share what they do not change.
#[derive(Debug, Clone, Default)]
pub struct Configured {
    /// Configuration of local and imported services.
    pub services: OrdMap<ServiceName, Arc<ServiceConfig>>,
    /// Hosts that are added to the registry.
    pub entries: Arc<Entries>,
    /// The ports at which sidecars accept no mTLS, by `<namespace>/<pod>`.
    pub plain_ports: OrdMap<String, PlainPorts>,
    /// The status of the objects of the Gateway API.
    pub gateway_api: Arc<Status>,
    /// What is wrong.
    pub findings: FindingSet,
    /// Several computations can each give a Secret to some readers.
    secrets: OrdMap<String, Vec<SharedSecret>>,
    own: OrdMap<String, Arc<WorkloadConfig>>,
    shared: OrdMap<Arc<Profile>, Arc<WorkloadConfig>>,
    /// The workloads that have nothing but a shared configuration.
    profiles: OrdMap<String, Arc<Profile>>,
    members: OrdSet<(Arc<Profile>, String)>,
}

/// All that a shared configuration knows of a workload.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Profile {
    pub(super) namespace: Namespace,
    pub(super) is_gateway: bool,
    /// The policies that select it by its labels or by a target.
    pub(super) selected_by: BTreeSet<ManifestKey>,
}

/// The keys at which a [`Configured`] may have changed.
#[derive(Debug, Default)]
pub struct Changed {
    /// Names of services.
    pub services: BTreeSet<ServiceName>,
    /// Workloads, as `<namespace>/<pod>`.
    pub workloads: BTreeSet<String>,
    /// Secrets, as `<namespace>/<name>`.
    pub secrets: BTreeSet<String>,
    /// Their members are listed only for whoever needs them, which analysis does not.
    profiles: BTreeSet<Arc<Profile>>,
}

/// What computations output, apart from findings.
#[derive(Clone, PartialEq)]
pub(crate) enum Output {
    Service(ServiceName, Arc<ServiceConfig>),
    Entries(Arc<Entries>),
    Workload(String, Arc<WorkloadConfig>),
    Shared(Arc<Profile>, Arc<WorkloadConfig>),
    Member(String, Arc<Profile>),
    PlainPorts(String, PlainPorts),
    /// Without its routes.
    GatewayApi(Status),
    RouteStatus(ManifestKey, Arc<RouteStatus>),
    Secret(String, SharedSecret),
}

impl Configured {
    /// The configuration of `<namespace>/<pod>`. Workloads with the same policies share it.
    pub fn workload(&self, key: &str) -> Option<&Arc<WorkloadConfig>> {
        self.own.get(key).or_else(|| self.shared.get(self.profiles.get(key)?))
    }

    fn workloads(&self) -> impl Iterator<Item = (String, &Arc<WorkloadConfig>)> {
        self.own.keys().chain(self.profiles.keys()).filter_map(|key| Some((key.clone(), self.workload(key)?)))
    }

    pub(super) fn add_members(&self, changed: &mut Changed) {
        for profile in std::mem::take(&mut changed.profiles) {
            let members = self.members.range((Arc::clone(&profile), String::new())..).take_while(|it| it.0 == profile);
            changed.workloads.extend(members.map(|(_, key)| key.clone()));
        }
    }

    /// A Secret with all of its readers.
    pub fn secret(&self, name: &str) -> Option<SharedSecret> {
        let shares = self.secrets.get(name)?;
        let readers = shares.iter().flat_map(|it| &it.readers).cloned().collect_tree();
        Some(SharedSecret { secret: Arc::clone(&shares.first()?.secret), readers })
    }

    /// All of its keys.
    pub fn keys(&self) -> Changed {
        Changed {
            services: self.services.keys().cloned().collect_tree(),
            workloads: self.workloads().map(|(key, _)| key).collect_tree(),
            profiles: BTreeSet::new(),
            secrets: self.secrets.keys().cloned().collect_tree(),
        }
    }

    /// A copy in plain maps.
    pub fn to_compiled(&self) -> Compiled {
        Compiled {
            services: self.services.iter().map(|(name, it)| (name.clone(), ServiceConfig::clone(it))).collect_tree(),
            entries: self.entries.services.clone(),
            hosts: self.entries.hosts.clone(),
            workloads: self.workloads().map(|(key, it)| (key, WorkloadConfig::clone(it))).collect_tree(),
            secrets: self.secrets.keys().filter_map(|name| Some((name.clone(), self.secret(name)?))).collect_tree(),
            plain_ports: self.plain_ports.clone().into_iter().collect_tree(),
            gateway_api: Arc::clone(&self.gateway_api),
            findings: self.findings.iter().cloned().collect(),
        }
    }

    pub(super) fn apply(&mut self, Change { value, is_added }: Change, changed: &mut Changed) {
        let output = match value.downcast::<Finding>() {
            Ok(finding) if is_added => return self.findings.add(finding),
            Ok(finding) => return self.findings.remove(&finding),
            Err(other) => other.downcast_ref::<Output>().cloned(),
        };
        match output {
            Some(Output::Service(name, config)) => {
                changed.services.insert(name.clone());
                set(&mut self.services, name, is_added.then_some(config));
            }
            Some(Output::Workload(key, config)) => {
                changed.workloads.insert(key.clone());
                set(&mut self.own, key, is_added.then_some(config));
            }
            Some(Output::Shared(profile, config)) => {
                changed.profiles.insert(Arc::clone(&profile));
                set(&mut self.shared, profile, is_added.then_some(config));
            }
            Some(Output::Member(key, profile)) => {
                changed.workloads.insert(key.clone());
                set(&mut self.profiles, key.clone(), is_added.then(|| Arc::clone(&profile)));
                _ = if is_added { self.members.insert((profile, key)) } else { self.members.remove(&(profile, key)) };
            }
            Some(Output::Secret(name, share)) => {
                changed.secrets.insert(name.clone());
                let mut shares = self.secrets.remove(&name).unwrap_or_default();
                // A removal brings the very value that was added, so large Secrets need not be compared.
                let is_same = |it: &SharedSecret| Arc::ptr_eq(&it.secret, &share.secret) && it.readers == share.readers;
                match shares.iter().position(|it| !is_added && is_same(it)) {
                    Some(position) => _ = shares.swap_remove(position),
                    None => shares.push(share),
                }
                set(&mut self.secrets, name, Some(shares).filter(|it| !it.is_empty()));
            }
            Some(Output::PlainPorts(key, ports)) => set(&mut self.plain_ports, key, is_added.then_some(ports)),
            Some(Output::RouteStatus(key, status)) => {
                set(&mut Arc::make_mut(&mut self.gateway_api).routes, key, is_added.then_some(status));
            }
            // These two always exist, so the new value follows the removal of the old one.
            Some(Output::Entries(entries)) => self.entries = entries,
            Some(Output::GatewayApi(status)) => {
                self.gateway_api = Arc::new(Status { routes: self.gateway_api.routes.clone(), ..status });
            }
            None => {}
        }
    }
}

fn set<K: Ord + Clone, V: Clone>(map: &mut OrdMap<K, V>, key: K, value: Option<V>) {
    match value {
        Some(value) => map.insert(key, value),
        None => map.remove(&key),
    };
}

/// Outputs the Secrets and findings that a computation has collected.
pub(crate) fn output_secrets_and_findings(store: &Store, compiled: Compiled) {
    for (name, share) in compiled.secrets {
        store.graph.output(Output::Secret(name, share));
    }
    store.report(compiled.findings);
}
