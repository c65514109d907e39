//! Workloads: pods with a sidecar, registered ones, and unmeshed pods that gateways serve.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use config::resolve::addresses::own_workload_key;
use config::{LocalCluster, LocalService};
use discovery::Kind;
use discovery::server::{Enforcer, Snapshot};
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{
    MtlsMode, SYSTEM_NAMESPACE, ServiceName, SpiffeId, UnmeshedWorkload, Workload, WorkloadConfig, WorkloadPort,
};

use super::services::export_policy;
use super::sources::{Sources, WorkloadRegistration};

/// `<namespace>/<name>` of every workload.
pub(super) fn all(sources: &Sources) -> BTreeSet<String> {
    let local = &sources.content.local;
    local
        .workloads
        .keys()
        .chain(local.unmeshed_workloads.keys())
        .chain(sources.registrations.keys())
        .cloned()
        .collect_tree()
}

/// Makes these the workloads of `local`, as far as they exist. Those that only registered are configured like all others.
pub(super) fn select(local: &mut LocalCluster, sources: &Sources, keys: &BTreeSet<String>) {
    let all = &sources.content.local;
    local.pods = all.pods.clone();
    local.pod_addresses = all.pod_addresses.clone();
    local.workloads = only(&all.workloads, keys.iter());
    add_registered(&mut local.workloads, keys.iter().filter_map(|key| sources.registrations.get_key_value(key)));
    // Gateways serve them as their sidecars would, so they are configured like all others. A registered pod is meshed.
    local.unmeshed_workloads =
        only(&all.unmeshed_workloads, keys.iter().filter(|key| !local.workloads.contains_key(*key)));
    for (key, stand_in) in &local.unmeshed_workloads {
        local.workloads.insert(key.clone(), stand_in.workload.clone());
    }
    add_exported_ports(&mut local.workloads, &local.services);
}

/// Moves the selected workloads from `local` into the snapshot, and removes those that no longer exist.
pub(super) fn put(
    snapshot: &mut Snapshot,
    sources: &Sources,
    local: &mut LocalCluster,
    mut configs: BTreeMap<String, WorkloadConfig>,
    keys: &BTreeSet<String>,
) {
    let deny_revoked = super::trust::deny_policy(sources);
    for key in keys {
        configs.entry(key.clone()).or_default().inbound.authorization.extend(deny_revoked.clone());
        let config = Arc::new(configs.remove(key).unwrap_or_default());
        let mut workload = local.workloads.remove(key).map(|workload| Workload { config, ..workload });
        let unmeshed = local.unmeshed_workloads.remove(key);
        let unmeshed = unmeshed.and_then(|pod| Some(UnmeshedWorkload { workload: workload.take()?, ..pod }));
        snapshot.shared_limits.set(Enforcer::Gateways(key.clone()), unmeshed.as_ref().map(|pod| &*pod.workload.config));
        snapshot.shared_limits.set(Enforcer::Own(key.clone()), workload.as_ref().map(|pod| &*pod.config));
        match unmeshed {
            Some(pod) => snapshot.insert(Kind::UnmeshedWorkload, key.clone(), &api::discovery::StandIn::from(&pod)),
            None => snapshot.remove(Kind::UnmeshedWorkload, key),
        }
        let owner = workload.as_ref().and_then(|workload| {
            let account = workload.service_account.as_str();
            SpiffeId::new(sources.mesh.trust_domain.clone(), workload.namespace.clone(), account).ok()
        });
        match workload.filter(|_| owner.is_some()) {
            Some(workload) => snapshot.insert_workload(key.clone(), &workload),
            None => snapshot.remove(Kind::Workload, key),
        }
        snapshot.set_owner(key, owner);
    }
}

/// The services of which a workload is an endpoint.
pub(super) fn services_of<'a>(local: &'a LocalCluster, key: &'a str) -> impl Iterator<Item = &'a ServiceName> {
    let (namespace, pod) = key.split_once('/').unwrap_or_default();
    let has = move |(name, service): &(&ServiceName, &LocalService)| {
        let wanted = if name.namespace().as_str() == namespace { pod } else { key };
        service.endpoints.iter().any(|endpoint| endpoint.name == wanted)
    };
    local.services.iter().filter(has).map(|(name, _)| name)
}

fn only<'a, T: Clone>(all: &OrdMap<String, T>, keys: impl Iterator<Item = &'a String>) -> OrdMap<String, T> {
    keys.filter_map(|key| all.get(key).map(|value| (key.clone(), value.clone()))).collect()
}

/// Registered workloads without an EndpointSlice: they offer no port but have a sidecar.
fn add_registered<'a>(
    workloads: &mut OrdMap<String, Workload>,
    registrations: impl Iterator<Item = (&'a String, &'a WorkloadRegistration)>,
) {
    for (key, registration) in registrations {
        let Some((namespace, name)) = key.split_once('/') else { continue };
        if namespace != registration.namespace.as_str() || namespace == SYSTEM_NAMESPACE {
            continue;
        }
        let workload = workloads.entry(key.clone()).or_insert_with(|| Workload {
            namespace: registration.namespace.clone(),
            name: name.to_owned(),
            service_account: registration.account.clone(),
            labels: canonical_labels::completed(&registration.labels, canonical_labels::workload_of(name)),
            ports: Vec::new(),
            mtls: MtlsMode::Permissive,
            locality: registration.locality.clone(),
            config: Arc::default(),
        });
        // The registration determines the identity of the workload, not the slice.
        workload.service_account.clone_from(&registration.account);
    }
}

/// Adds to each workload the ports that exported services map to: its sidecar opens no other port to other clusters.
fn add_exported_ports(workloads: &mut OrdMap<String, Workload>, services: &OrdMap<ServiceName, LocalService>) {
    for (name, service) in services {
        let Some(policy) = export_policy(service) else { continue };
        for endpoint in &service.endpoints {
            let Some(key) = own_workload_key(name.namespace(), endpoint) else { continue };
            // A gateway must not serve an export that does not let it act for the pod.
            if endpoint.identity.is_none() && endpoint.unmeshed_identity.is_none() {
                continue;
            }
            let Some(workload) = workloads.get_mut(&key) else { continue };
            for offered in &service.ports {
                let Some(number) = endpoint.ports.get(&offered.number) else { continue };
                let leads = |port: &&mut WorkloadPort| {
                    port.number == *number && port.protocol.is_udp() == offered.protocol.is_udp()
                };
                let Some(port) = workload.ports.iter_mut().find(leads) else { continue };
                match port.exports.get_mut(&offered.number) {
                    Some(known) => *known = known.or(&policy),
                    None => drop(port.exports.insert(offered.number, policy.clone())),
                }
            }
        }
    }
}
