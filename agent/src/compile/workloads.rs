//! Workloads: pods with a sidecar, registered ones, and unmeshed pods that gateways serve.

use std::collections::BTreeSet;
use std::sync::Arc;

use config::resolve::addresses::workload_key;
use config::resolve::lost::Losses;
use config::{LocalCluster, LocalService};
use discovery::Kind;
use discovery::server::{Enforcer, Snapshot};
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{
    ExportPolicy, MtlsMode, SYSTEM_NAMESPACE, ServiceName, SpiffeId, UnmeshedWorkload, Workload, WorkloadPort,
};

use super::changes::Changes;
use super::pod_numbers::GlobalAddress;
use super::services::{export_policy, identifies_clients};
use super::sources::{Inputs, Sources, WorkloadRegistration};

/// Updates some keys among all workloads. Gateways serve unmeshed pods as their sidecars would, so those are configured
/// like all others.
pub(super) fn update(all: &mut OrdMap<String, Workload>, sources: &Sources, keys: &BTreeSet<String>) {
    let local = &sources.content.local;
    let mut keys = Vec::from_iter(keys);
    if keys.len() >= sources.registrations.len() + local.unmeshed_workloads.len() {
        // That takes no longer, and saves the memory of a copy.
        all.clone_from(&local.workloads);
        keys = sources.registrations.keys().chain(local.unmeshed_workloads.keys()).collect();
    }
    for key in keys {
        match meshed(sources, key).or_else(|| Some(local.unmeshed_workloads.get(key)?.workload.clone())) {
            Some(workload) => all.insert(key.clone(), workload),
            None => all.remove(key),
        };
    }
}

/// Puts some workloads into the snapshot, and removes those that no longer exist.
pub(super) fn put(
    snapshot: &mut Snapshot,
    Inputs { sources, configured, .. }: &Inputs<'_>,
    all: &OrdMap<String, Workload>,
    losses: &Losses<'_>,
    changes: &Changes,
) {
    let local = &sources.content.local;
    let deny_revoked = super::trust::deny_policy(sources);
    let unconfigured = Arc::default();
    for key in changes.workloads.union(&changes.reconfigured) {
        let mut config = Arc::clone(configured.workload(key).unwrap_or(&unconfigured));
        for policy in super::lost::guard(key, losses).into_iter().chain(deny_revoked.clone()) {
            Arc::make_mut(&mut config).inbound.authorization.push(policy);
        }
        if !changes.workloads.contains(key) && snapshot.reconfigure_workload(key, &config) {
            snapshot.shared_limits.set(Enforcer::Own(key.clone()), Some(&config));
            continue;
        }
        let mut workload = all.get(key).map(|it| with_exports(Workload { config, ..it.clone() }, sources));
        // A registered pod is meshed.
        let unmeshed = local.unmeshed_workloads.get(key).filter(|_| meshed(sources, key).is_none());
        let unmeshed = unmeshed.and_then(|pod| Some(UnmeshedWorkload { workload: workload.take()?, ..pod.clone() }));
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

/// The services of which one of these workloads is an endpoint.
pub(super) fn services_of<'a>(
    local: &'a LocalCluster,
    keys: &'a BTreeSet<String>,
) -> impl Iterator<Item = &'a ServiceName> {
    let has = |(name, service): &(&ServiceName, &LocalService)| {
        service.endpoints.iter().any(|endpoint| keys.contains(&workload_key(name.namespace(), endpoint)))
    };
    local.services.iter().filter(has).map(|(name, _)| name)
}

/// A workload with a sidecar. One that has registered but has no EndpointSlice offers no port.
fn meshed(sources: &Sources, key: &str) -> Option<Workload> {
    let known = sources.content.local.workloads.get(key).cloned();
    let (namespace, name) = key.split_once('/')?;
    let is_valid = |it: &&WorkloadRegistration| namespace == it.namespace.as_str() && namespace != SYSTEM_NAMESPACE;
    let Some(registration) = sources.registrations.get(key).filter(is_valid) else { return known };
    let workload = known.unwrap_or_else(|| Workload {
        namespace: registration.namespace.clone(),
        name: name.to_owned(),
        service_account: registration.account.clone(),
        labels: canonical_labels::completed(&registration.labels, canonical_labels::workload_of(name)).into(),
        ports: Vec::new(),
        mtls: MtlsMode::Permissive,
        global_number: None,
        locality: registration.locality.clone(),
        config: Arc::default(),
    });
    // The registration determines the identity of the workload, not the slice.
    Some(Workload { service_account: registration.account.clone(), ..workload })
}

/// Records on a workload's port that `clusters` may identify the pods of unmeshed clients, if the service's export asks
/// for that.
pub(super) fn note_identifying_export(port: &mut WorkloadPort, service: &LocalService, clusters: &ExportPolicy) {
    if identifies_clients(service) {
        let known = port.identifies_clients.take();
        port.identifies_clients = Some(known.map_or_else(|| clusters.clone(), |known| known.or(clusters)));
    }
}

/// Adds the pod's global address, and the ports that exported services map to: the workload's sidecar opens no other port to
/// other clusters.
fn with_exports(mut workload: Workload, sources: &Sources) -> Workload {
    let local = &sources.content.local;
    let names: BTreeSet<ServiceName> = workload.ports.iter().flat_map(|port| &port.services).cloned().collect_tree();
    for name in names.iter().filter(|it| *it.namespace() == workload.namespace) {
        let Some(service) = local.services.get(name) else { continue };
        let Some(policy) = export_policy(service) else { continue };
        let first = service.endpoints.partition_point(|it| it.name < workload.name);
        let own = service.endpoints[first..].iter().take_while(|it| it.name == workload.name);
        for endpoint in own.filter(|it| it.belongs_to(&workload.namespace)) {
            // A gateway must not serve an export that does not let it act for the pod.
            if endpoint.identity.is_none() && endpoint.unmeshed_identity.is_none() {
                continue;
            }

            let global = GlobalAddress::of(sources, name, service, endpoint);
            workload.global_number = workload.global_number.or(global.number());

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
                note_identifying_export(port, service, &policy);
            }
        }
    }
    workload
}
