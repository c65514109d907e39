//! The local cluster, compiled from its inventory: services with their endpoints, workloads, exports.
//!
//! Pure. EndpointSlices say which pods serve a service, the pods say who they are.

mod cluster;
pub mod distribution;
mod endpoints;
mod exported_hosts;
mod host_answers;
pub mod names;
mod pods;
mod ports;
mod protocol;
mod slices;
mod touched;
mod unmeshed_workloads;
pub(crate) mod workload_entries;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use federation_crds::{GLOBAL_LABEL, Manifest, Service, ServiceExport};
use imbl::OrdMap;
use k8s_openapi::api::core::v1::ServiceSpec;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::CollectTree as _;
use mesh::model::{CLUSTER_ZONE, ClusterName, ServiceName, ServicePort, TrustDomain};

use crate::auto_addresses::{AddressRange, allocate};
use crate::inventory::{Inventory, SharedInventory};
use crate::mesh_config::MeshConfig;
use crate::object::{namespace, service_name};
use crate::resolve::addresses::PodAddresses;
use crate::resolve::scoping::Scoping;
use distribution::TrafficDistribution;
use exported_hosts::{AllowedHosts, HostExport};
use pods::Pods;
use protocol::{is_supported_protocol, protocol_of};
use touched::Touched;

pub use cluster::{
    AddressOwner, ExportedHost, HostStatus, InvalidExport, LocalCluster, LocalExport, LocalService, Unmeshed,
};
pub use host_answers::{HostAnswer, HostAnswers, MeshAddresses, with_host_answers};

/// The default timeout of session affinity (Kubernetes: three hours).
const AFFINITY_SECONDS: u32 = 10_800;

/// Compiles an inventory. Unusable objects (a slice without a service, an invalid name) are left out and reported.
pub fn build(inventory: &Inventory, trust_domain: &TrustDomain) -> LocalCluster {
    let pod_addresses = PodAddresses::of(&inventory.pods);
    let config = MeshConfig::read(&inventory.manifests, &mut Vec::new());
    let local = build_part(inventory, &config, &Pods::new(&inventory.pods, &pod_addresses, trust_domain));
    LocalCluster { pods: inventory.pods.clone(), pod_addresses, unread: inventory.unread.clone(), ..local }
}

/// Compiles some objects and pods of a cluster. Their endpoints may refer to any of `pods`.
fn build_part(inventory: &Inventory, config: &MeshConfig, pods: &Pods<'_>) -> LocalCluster {
    let mut local = LocalCluster { problems: inventory.problems.clone(), ..LocalCluster::default() };
    let manifests = || inventory.manifests.iter().filter(|manifest| !is_derived(manifest.metadata()));

    let scoping = Scoping::new(&inventory.manifests, config);
    let domain = config.cluster_domain.as_ref().or(inventory.cluster_domain.as_ref());
    local.cluster_domain = domain.filter(|domain| *domain != CLUSTER_ZONE).cloned();
    let mut services = Vec::new();
    for manifest in manifests() {
        if let Manifest::Service(object) = manifest {
            add_service(&mut local, object, &scoping);
            services.push(object.as_ref());
        }
    }
    pods.add_workloads(&mut local, &inventory.pods);
    local.network.clone_from(&config.network);

    let rules = ExportRules::new(inventory, config, &services);
    let mut slices = Vec::new();
    let mut hosts = Vec::new();
    for manifest in manifests() {
        match manifest {
            Manifest::EndpointSlice(slice) => slices.push(slice.as_ref()),
            Manifest::ServiceExport(export) if scoping.ignores(manifest) => {
                let name = service_name(&export.metadata.namespace, &export.metadata.name);
                local.invalid_exports.extend(name.map(|name| (name, InvalidExport::NotDiscovered)));
            }
            Manifest::ServiceExport(export) => hosts.extend(add_export(&mut local, export, &rules)),
            Manifest::WorkloadEntry(entry) => workload_entries::add(&mut local, &services, entry, pods),
            // Exports of remote clusters come from the hub; Services were read above.
            _ => {}
        }
    }
    // Where slices disagree about a port of a workload, the first by name decides, whichever files contain them.
    slices.sort_by_key(|slice| (namespace(&slice.metadata), slice.metadata.name.as_deref()));
    slices::add(&mut local, &slices, pods);
    hosts.into_iter().for_each(|host| host.add(&mut local, pods.trust_domain));
    unmeshed_workloads::retain_allowed(&mut local, pods.trust_domain);
    let sorted = |(name, mut service): (ServiceName, LocalService)| {
        service.endpoints.sort_by(|a, b| a.name.cmp(&b.name));
        service.endpoints.iter_mut().for_each(|endpoint| endpoint.other_addresses.sort());
        service.endpoints.shrink_to_fit();
        (name, service)
    };
    local.services = local.services.into_iter().map(sorted).collect();
    allocate_addresses(&mut local.services);
    local
}

/// The same as [`build`] of `inventory`, if `previous` was built from `before`. For most changes,
/// it builds the services and workloads that they touch, and does not read the others.
pub fn update(
    previous: &LocalCluster,
    before: &SharedInventory,
    inventory: &SharedInventory,
    trust_domain: &TrustDomain,
) -> LocalCluster {
    let addresses = previous.pod_addresses.updated(&before.pods, &inventory.pods);
    let versions = [(before, &previous.pod_addresses), (inventory, &addresses)];
    let updated = Touched::between(versions).and_then(|touched| {
        let parts = versions.map(|(whole, addresses)| {
            build_part(
                &touched.part_of(whole),
                whole.manifests.settings(),
                &Pods::new(&whole.pods, addresses, trust_domain),
            )
        });
        let whole = LocalCluster {
            pods: inventory.pods.clone(),
            pod_addresses: addresses.clone(),
            unread: inventory.unread.clone(),
            ..previous.clone()
        };
        touched.replace(whole, parts)
    });
    updated.unwrap_or_else(|| build(&inventory.to_inventory(), trust_domain))
}

/// Whether an object was made from a ServiceImport, so that unmeshed pods reach other clusters: the exports themselves
/// say more.
fn is_derived(metadata: &ObjectMeta) -> bool {
    let mut owners = metadata.owner_references.iter().flatten();
    owners.any(|owner| owner.kind == "ServiceImport" && owner.api_version.starts_with("multicluster.x-k8s.io/"))
}

/// On Kubernetes every Service has a cluster IP. Elsewhere nothing allocates them, but applications with traffic capture
/// need an address for each name.
fn allocate_addresses(services: &mut OrdMap<ServiceName, LocalService>) {
    let taken: BTreeSet<IpAddr> = services.values().flat_map(|service| &service.addresses).copied().collect_tree();
    let lacks = |service: &LocalService| {
        service.addresses.is_empty() && !service.headless && service.names.external_name.is_none()
    };
    let lacking: Vec<String> =
        services.iter().filter(|(_, service)| lacks(service)).map(|(name, _)| name.to_string()).collect();
    let given = allocate(AddressRange::Services, &lacking.iter().map(String::as_str).collect_tree(), &taken);
    for (name, addresses) in given {
        let service = name.parse().ok().and_then(|name: ServiceName| services.get_mut(&name));
        service.into_iter().for_each(|service| service.addresses = addresses.to_vec());
    }
}

fn add_service(local: &mut LocalCluster, object: &Service, scoping: &Scoping) {
    let Some(name) = service_name(&object.metadata.namespace, &object.metadata.name) else {
        let name = object.metadata.name.as_deref().unwrap_or_default();
        local.problems.push(format!("Service {name:?}: invalid service name"));
        return;
    };
    let spec = object.spec.clone().unwrap_or_default();
    let names = names::DnsNames::of(&spec);
    let session_affinity = session_affinity(&spec);
    let addresses = spec.cluster_ips.unwrap_or_else(|| spec.cluster_ip.clone().into_iter().collect());
    let headless = spec.cluster_ip.as_deref() == Some("None") || addresses.iter().any(|address| address == "None");
    let mut ports = Vec::new();
    for port in spec.ports.unwrap_or_default() {
        match u16::try_from(port.port) {
            Ok(number) if number > 0 && is_supported_protocol(port.protocol.as_deref()) => ports.push(ServicePort {
                protocol: protocol_of(port.protocol.as_deref(), port.name.as_deref(), port.app_protocol.as_deref()),
                name: port.name.unwrap_or_default(),
                number,
            }),
            _ => local
                .problems
                .push(format!("Service {name}: port {} is not supported; only TCP and UDP are", port.port)),
        }
    }
    ports.sort_by_key(|port| (port.number, port.protocol.is_udp()));
    let global = object.metadata.labels.as_ref().and_then(|labels| labels.get(GLOBAL_LABEL));
    let service = LocalService {
        global: global.is_some_and(|value| value == "true"),
        headless,
        addresses: addresses.iter().filter_map(|address| address.parse().ok()).collect(),
        ports,
        selector: spec.selector.unwrap_or_default(),
        endpoints: Vec::new(),
        session_affinity,
        visible_to: distribution::visible_to(object, name.namespace(), scoping),
        traffic_distribution: distribution::traffic_distribution(object)
            .filter(|value| TrafficDistribution::parse(value).nearest_first())
            .map(str::to_owned),
        node_local: spec.internal_traffic_policy.as_deref() == Some("Local"),
        export: None,
        names,
    };
    local.services.insert(name, service);
}

/// The settings and Services that determine how a ServiceExport is compiled, in addition to its own content.
struct ExportRules<'a> {
    /// Whether gateways serve unmeshed pods unless the export says otherwise.
    unmeshed_servers: bool,
    allowed_hosts: AllowedHosts<'a>,
    /// The Services of type ExternalName.
    aliases: BTreeMap<ServiceName, &'a Service>,
}

impl<'a> ExportRules<'a> {
    fn new(inventory: &Inventory, config: &'a MeshConfig, services: &[&'a Service]) -> Self {
        let is_alias =
            |it: &&Service| it.spec.as_ref().is_some_and(|spec| spec.type_.as_deref() == Some("ExternalName"));
        let named = |it: &'a Service| Some((service_name(&it.metadata.namespace, &it.metadata.name)?, it));
        let allowed_hosts = match inventory.allows_all_external_hosts {
            true => AllowedHosts::All,
            false => AllowedHosts::Listed(&config.external_hosts),
        };
        let aliases = services.iter().copied().filter(is_alias).filter_map(named).collect_tree();
        Self { unmeshed_servers: config.unmeshed_servers, allowed_hosts, aliases }
    }
}

/// Exports a service, or records why it cannot be exported. Returns the external host if the Service is of type
/// ExternalName.
fn add_export(local: &mut LocalCluster, export: &ServiceExport, rules: &ExportRules<'_>) -> Option<HostExport> {
    let Some(name) = service_name(&export.metadata.namespace, &export.metadata.name) else {
        let name = export.metadata.name.as_deref().unwrap_or_default();
        local.problems.push(format!("ServiceExport {name:?}: invalid service name"));
        return None;
    };
    let invalid = |local: &mut LocalCluster, why: InvalidExport| {
        local.problems.push(format!("ServiceExport {name}: {}", why.message()));
        local.invalid_exports.insert(name.clone(), why);
        None
    };

    let Some(service) = local.services.get_mut(&name) else { return invalid(local, InvalidExport::NoService) };
    let host = rules.aliases.get(&name).map(|alias| HostExport::check(&name, alias, export, rules.allowed_hosts));
    let host = match host.transpose() {
        Ok(host) => host,
        Err(why) => return invalid(local, why),
    };

    let named = federation_crds::export_to(export).unwrap_or_default();
    let to_clusters = named.iter().filter(|cluster| !cluster.is_empty()).map(|cluster| cluster.parse());
    match to_clusters.collect::<Result<BTreeSet<ClusterName>, _>>() {
        Ok(to_clusters) => {
            let unmeshed = host.as_ref().map_or_else(|| unmeshed(export, rules.unmeshed_servers), HostExport::unmeshed);
            service.export = Some(local_export(export, to_clusters, unmeshed));
            host
        }
        // Exporting to every cluster instead would publish the service to clusters that were not named.
        Err(error) => {
            local.invalid_exports.insert(name.clone(), InvalidExport::Audience);
            local.problems.push(format!("ServiceExport {name}: not exported: {error}"));
            None
        }
    }
}

/// Decides whether gateways serve an export's unmeshed pods. `by_default` applies unless the export has the annotation
/// `isthmus.dev/unmeshed`.
fn unmeshed(export: &ServiceExport, by_default: bool) -> Unmeshed {
    let says = export.metadata.annotations.iter().any(|all| all.contains_key(federation_crds::UNMESHED_ANNOTATION));
    match federation_crds::unmeshed(export) {
        _ if by_default && !says => Unmeshed::Allow(None),
        federation_crds::Unmeshed::Deny => Unmeshed::Deny,
        federation_crds::Unmeshed::Allow(account) => Unmeshed::Allow(account.map(str::to_owned)),
    }
}

fn local_export(export: &ServiceExport, to_clusters: BTreeSet<ClusterName>, unmeshed: Unmeshed) -> LocalExport {
    let created_at = export.metadata.creation_timestamp.as_ref();
    let spec = export.spec.spec.clone().unwrap_or_default();
    let routing =
        export.metadata.annotations.as_ref().and_then(|all| all.get(federation_crds::EXPORT_ROUTING_ANNOTATION));
    LocalExport {
        to_clusters,
        created_at: created_at.and_then(|time| u64::try_from(time.0.as_second()).ok()),
        labels: spec.exported_labels,
        annotations: spec.exported_annotations,
        unmeshed,
        identifies_clients: federation_crds::identifies_clients(export),
        has_global_addresses: federation_crds::has_global_addresses(export),
        needs_free_name: federation_crds::needs_free_name(export),
        has_routing: routing.is_none_or(|value| value != "false"),
    }
}

fn session_affinity(spec: &ServiceSpec) -> Option<u32> {
    if spec.session_affinity.as_deref() != Some("ClientIP") {
        return None;
    }
    let client_ip = spec.session_affinity_config.as_ref().and_then(|config| config.client_ip.as_ref());
    let seconds = client_ip.and_then(|client| client.timeout_seconds).and_then(|seconds| u32::try_from(seconds).ok());
    Some(seconds.filter(|seconds| (1..=86_400).contains(seconds)).unwrap_or(AFFINITY_SECONDS))
}

#[cfg(test)]
mod tests;
