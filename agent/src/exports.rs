//! The cluster's exports: from local services to signed facts in the hub.
//!
//! [`requested`] builds the exports, and [`planner`] decides which of them to sign and to send; both are pure.
//! [`signed_exports`] keeps what was signed, with the serials, on disk. [`reconcile`] is the task around them.
//!
//! **Guarantee:** the hub gets the exports that the cluster's objects ask for. A change of one export builds, signs and
//! sends only that export.

pub(crate) mod conditions;
mod export_set;
mod global_positions;
mod groups;
mod outbox;
pub(crate) mod planner;
mod pod_range;
mod quota;
pub(crate) mod reconcile;
mod refused;
mod relay_request;
mod requested;
mod saver;
pub(crate) mod shortfall;
pub(crate) mod signed_exports;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::trust::{Export, Group, Pod, Port, UnmeshedPod};
use imbl::OrdMap;
use mesh::CollectTree as _;
use mesh::model::{Endpoint, GroupKey, HostHop, HostPort, PortTransport, ServiceConfig, ServiceName};

use config::LocalService;
use config::local::Unmeshed;
use config::resolve::lost::Losses;

use crate::outdated::Outdated;
use export_set::ExportSet;
pub use export_set::GlobalPositions;
use global_positions::Positions;
pub use mesh::model::{EXPORTED_GROUPS_MAX as MAX_GROUPS, EXPORTED_PODS_MAX as MAX_PODS};
use requested::{Context, RequestedExport, RequestedExports};

/// Target ports of one headless export; others are reachable at their service port only.
pub const MAX_TARGET_PORTS: usize = 256;

/// The compiled configuration of each exported service.
pub type ExportedConfigs = OrdMap<ServiceName, Arc<ServiceConfig>>;

/// One change towards the requested exports. Serials are assigned when it is applied.
#[derive(Debug, Clone, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "made and applied in one step, never stored")]
pub enum ExportChange {
    /// Sign and write this export (its serial is 0).
    Publish {
        /// The new export.
        export: Export,
        /// Only counts above zero and the hashed pods differ from the signed export: it may be delayed.
        only_counts: bool,
    },
    /// Remove the export.
    Withdraw(ServiceName),
}

impl ExportChange {
    fn service(&self) -> Option<ServiceName> {
        match self {
            Self::Publish { export, .. } => name_of(export),
            Self::Withdraw(name) => Some(name.clone()),
        }
    }
}

/// Compares the outdated ones of the requested exports with the last signed ones. `now` (Unix seconds) dates exports
/// whose ServiceExport has no time.
fn plan_exports(requested: &RequestedExports, signed: &ExportSet, outdated: &Outdated, now: u64) -> Vec<ExportChange> {
    let mut steps = Vec::new();
    let mut positions = None;

    for (name, requested) in requested.among(outdated) {
        let previous = signed.get(name);
        let created_at = requested.created_at.or(previous.map(|previous| previous.created_at)).unwrap_or(now);
        let mut export = Export { created_at, ..requested.export.clone() };
        if requested.has_global_addresses {
            let positions = positions.get_or_insert_with(|| Positions::of(signed.global_positions()));
            export.global_positions = positions.assign(name, &export.pods, previous);
        }

        match previous.map(|previous| Export { serial: 0, ..previous.clone() }) {
            Some(previous) if previous == export => {}
            previous => {
                let only_counts = previous.is_some_and(|previous| differ_in_counts_only(&previous, &export));
                steps.push(ExportChange::Publish { export, only_counts });
            }
        }
    }

    let unwanted = signed.among(outdated).into_iter().filter(|(name, _)| !requested.is_wanted(name));
    steps.extend(unwanted.map(|(name, _)| ExportChange::Withdraw(name.clone())));
    steps
}

/// Builds the export of a service, if it is exported.
fn requested_export(context: &Context, name: &ServiceName) -> Option<RequestedExport> {
    let Context { cluster, labels, .. } = context;
    let config = context.configs().get(name)?;
    let service = context.services().get(name)?;
    let requested = service.export.as_ref()?;

    let routing = config::exported_routing(cluster, &|name| context.services().get(name), name, config);
    let endpoints: Vec<_> = service.endpoints.iter().filter(|it| it.belongs_to(name.namespace())).collect();
    let groups = groups::groups(&endpoints, labels, &routing);
    let network = context.network().filter(|_| service.headless && requested.unmeshed != Unmeshed::Deny);

    let export = Export {
        cluster: cluster.to_string(),
        serial: 0,
        namespace: name.namespace().to_string(),
        name: name.name().to_owned(),
        ports: service.ports.iter().map(Port::from).collect(),
        pods: pods(name, service, &groups),
        groups,
        routes: routing.routes.iter().map(Into::into).collect(),
        to_clusters: requested.to_clusters.iter().map(ToString::to_string).collect(),
        created_at: 0,
        headless: service.headless,
        session_affinity_seconds: service.session_affinity.unwrap_or(0),
        labels: requested.labels.clone(),
        annotations: requested.annotations.clone(),
        node_local: service.node_local,
        identifies_clients: requested.identifies_clients,
        needs_free_name: requested.needs_free_name,
        traffic_distribution: service.traffic_distribution.clone().unwrap_or_default(),
        global_positions: BTreeMap::new(),
        sctp_ports: sctp_ports(service),
        tls_ports: tls_ports(name, service, config),
        target_ports: target_ports(service),
        network: network.cloned().unwrap_or_default(),
        unmeshed_pods: network.map(|_| unmeshed_pods(service)).unwrap_or_default(),
    };
    Some(RequestedExport {
        name: name.clone(),
        export,
        created_at: requested.created_at,
        has_global_addresses: requested.has_global_addresses,
    })
}

/// The ports at which the gateways originate TLS to an exported host, or fail the call.
fn tls_ports(name: &ServiceName, service: &LocalService, config: &ServiceConfig) -> Vec<u32> {
    let hop = |port| HostHop::of(config, name.namespace(), port, &service.endpoints);
    let encrypted = service.ports.iter().filter(|port| hop(port).is_some_and(|hop| !hop.is_plain_text()));
    encrypted.map(|port| port.number.into()).collect()
}

/// Leaves exports as they are signed where a lost object may be why they differ: the gateways keep those services too.
fn keep_while_lost(steps: &mut Vec<ExportChange>, signed: &ExportSet, losses: &Losses<'_>) {
    for (_, reach) in &losses.all {
        let is_held = |name: ServiceName| signed.get(&name).is_some() && reach.services.contains(&name.to_string());
        steps.retain(|step| !step.service().is_some_and(is_held));
    }
}

/// The pods of a headless service that remote clients may address: ready, meshed, each with its group.
fn pods(name: &ServiceName, service: &LocalService, groups: &[Group]) -> Vec<Pod> {
    if !service.headless {
        return Vec::new();
    }
    let groups: Vec<_> = groups.iter().flat_map(mesh::model::Group::try_from).collect();
    let of_group = |endpoint: &Endpoint, group: &GroupKey| {
        let account = endpoint.identity.as_ref().map(|identity| identity.account());
        let is_in_locality = group.locality.is_empty() || endpoint.locality == group.locality;
        account == Some(group.service_account.as_str()) && group.selects(&endpoint.labels) && is_in_locality
    };
    let pod = |endpoint: &Endpoint| {
        let group = groups.iter().rposition(|group| group.meshed && of_group(endpoint, &group.key))?;
        let names = service.names.pods.get(&endpoint.name);
        let hostname = names.and_then(|names| names.hostname.clone()).unwrap_or_default();
        Some(Pod { name: endpoint.name.clone(), hostname, group: u32::try_from(group).ok()? })
    };
    let ready = service.endpoints.iter().filter(|endpoint| endpoint.ready && endpoint.belongs_to(name.namespace()));
    ready.filter_map(pod).take(MAX_PODS).collect()
}

/// The ready pods without a sidecar. No gateway leads to a single one, so only clusters of the same network can use them.
fn unmeshed_pods(service: &LocalService) -> Vec<UnmeshedPod> {
    let pod = |endpoint: &Endpoint| {
        let hostname = service.names.pods.get(&endpoint.name).and_then(|names| names.hostname.clone());
        let of_family = |is_ipv4| endpoint.addresses().find(|address| address.is_ipv4() == is_ipv4);
        let addresses = [true, false].into_iter().filter_map(of_family).map(|address| address.to_string());
        UnmeshedPod { hostname: hostname.unwrap_or_default(), addresses: addresses.collect() }
    };
    let ready = service.endpoints.iter().filter(|endpoint| endpoint.ready && endpoint.identity.is_none());
    ready.map(pod).take(MAX_PODS).collect()
}

/// Nothing translates ports for a headless Service, so its clients dial the ports of the pods. A number that is also a
/// service port for itself needs no entry.
fn target_ports(service: &LocalService) -> BTreeMap<u32, u32> {
    let endpoints = service.endpoints.iter().filter(|_| service.headless);
    let pairs: BTreeSet<(u16, u16)> =
        endpoints.flat_map(|it| &it.ports).map(|(port, own)| (*own, *port)).collect_tree();
    let translated = pairs.iter().filter(|(own, _)| !pairs.contains(&(*own, *own)));
    translated.take(MAX_TARGET_PORTS).map(|(own, port)| ((*own).into(), (*port).into())).collect_tree()
}

fn sctp_ports(service: &LocalService) -> Vec<Port> {
    let port = |port: &HostPort| Port { name: port.name.clone(), number: port.number.into(), protocol: String::new() };
    service.names.ports.iter().filter(|port| port.transport == PortTransport::Sctp).map(port).collect()
}

/// Whether two exports are the same but for their serials, counts and lists of hashed pods, of which none becomes or
/// stops being empty.
pub(crate) fn differ_in_counts_only(previous: &Export, next: &Export) -> bool {
    let zeroed = |export: &Export| {
        let mut export = Export { serial: 0, ..export.clone() };
        for group in &mut export.groups {
            group.healthy = u32::from(group.healthy > 0);
            group.hashed_pods = group.hashed_pods.first().map(|_| String::new()).into_iter().collect();
        }
        export
    };
    zeroed(previous) == zeroed(next)
}

/// The name of an export.
pub(crate) fn name_of(export: &Export) -> Option<ServiceName> {
    format!("{}/{}", export.namespace, export.name).parse().ok()
}

/// Whether the service is exported.
pub(crate) fn is_exported(service: &LocalService) -> bool {
    service.export.is_some()
}

#[cfg(test)]
mod tests;
