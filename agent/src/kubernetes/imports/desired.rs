//! What the API server should have for the imports: a pure function.
//!
//! It works in steps, because the API server decides two things: the ServiceImport's uid, by which it owns what is derived
//! from it, and the cluster IP of the derived Service. What depends on them is desired once they are observed.

use std::collections::BTreeMap;

use federation_crds::ServiceImport;
use federation_crds::mcs::{
    ClientIpConfig, ClusterStatus, EndpointSliceObjects, ImportPort, ImportType, IpFamily, ServiceImportSpec,
    SessionAffinityConfig,
};
use k8s_openapi::api::core::v1::{self as core, ServicePort as CorePort, ServiceSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, ObjectMeta, OwnerReference};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use k8s_openapi::jiff::Timestamp;
use mesh::CollectTree as _;
use mesh::model::{ClusterName, HostPort, MergedExport, Protocol, ServicePort};
use serde_json::{Value, json};

use super::objects::{DERIVED_SERVICE, Part, PartKey, SERVICE_NAME, derived_name, is_ours, labels};
use super::observed::{Observed, cluster_ips, is_terminating};
use super::services::{Clusterset, ClustersetService};
use super::slices::{failover_slices, headless_slices, port_name, slices, transport};
use crate::exports::conditions::ConditionState;
use crate::kubernetes::status::dated;

const SCTP: &str = "SCTP";

/// What the imports are made of.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Inputs<'a> {
    /// This cluster.
    pub(crate) cluster: &'a ClusterName,
    /// The services that this cluster exports and imports.
    pub(crate) clusterset: &'a Clusterset,
    /// What the API server has.
    pub(crate) observed: &'a Observed,
    /// The version in which it serves ServiceImports, such as `multicluster.x-k8s.io/v1beta1`.
    pub(crate) import_version: &'a str,
    /// Whether its ServiceImports have `status.endpointSliceObjects`.
    pub(crate) reports_slices: bool,
    /// The current time, for conditions that change.
    pub(crate) now: Timestamp,
}

/// The fields that the agent wants to have, by object.
pub(crate) fn desired(inputs: &Inputs<'_>) -> BTreeMap<PartKey, Value> {
    inputs.clusterset.services.iter().flat_map(|service| of_service(inputs, service)).collect_tree()
}

/// The ServiceImports of others: they are left alone, and with them the services' names.
pub(crate) fn foreign_imports(inputs: &Inputs<'_>) -> Vec<PartKey> {
    let keys = inputs.clusterset.services.iter().map(import_key);
    keys.filter(|key| inputs.observed.get(key).is_some_and(|object| !is_ours(object))).collect()
}

fn import_key(service: &ClustersetService) -> PartKey {
    PartKey::new(Part::Import, service.service.name.namespace().as_str(), service.service.name.name())
}

fn of_service(inputs: &Inputs<'_>, service: &ClustersetService) -> Vec<(PartKey, Value)> {
    let key = import_key(service);
    let known = inputs.observed.get(&key);
    if !inputs.observed.takes_objects(&key.namespace) || known.is_some_and(|object| !is_ours(object)) {
        return Vec::new();
    }

    let derived = PartKey::new(Part::Service, &key.namespace, &derived_name(&service.service.name));
    let ips = inputs.observed.get(&derived).filter(|_| !service.merged.headless).map(cluster_ips).unwrap_or_default();
    let ips: Vec<String> = ips.iter().map(ToString::to_string).collect();
    let mut objects = vec![(key.clone(), import(inputs, service, &ips))];

    // One that is being deleted takes its derived objects away; they come back with its successor.
    let uid = known.filter(|object| !is_terminating(object)).and_then(|object| object["metadata"]["uid"].as_str());
    let (Some(known), Some(uid)) = (known, uid) else { return objects };
    let status = PartKey { part: Part::ImportStatus, ..key.clone() };
    objects.push((status, import_status(inputs, service, known, &ips)));

    let owner = OwnerReference {
        api_version: inputs.import_version.to_owned(),
        kind: "ServiceImport".to_owned(),
        name: key.name.clone(),
        uid: uid.to_owned(),
        ..OwnerReference::default()
    };
    let metadata = |name: &str| ObjectMeta {
        namespace: Some(key.namespace.clone()),
        name: Some(name.to_owned()),
        labels: Some(labels().into_iter().chain([(SERVICE_NAME.to_owned(), key.name.clone())]).collect_tree()),
        owner_references: Some(vec![owner.clone()]),
        ..ObjectMeta::default()
    };

    let slices = match service.merged.headless {
        true => headless_slices(service, &metadata(&derived.name)),
        false => slices(inputs.cluster, inputs.clusterset, service, &ips, &metadata(&derived.name)),
    };
    let failover = failover_slices(&inputs.clusterset.gateways, service, &metadata(&derived.name));
    for slice in slices.into_iter().chain(failover) {
        let name = slice.metadata.name.clone().unwrap_or_default();
        objects.push((PartKey::new(Part::EndpointSlice, &key.namespace, &name), value(&slice)));
    }

    // Clients of a headless service dial its pods.
    if service.merged.headless {
        return objects;
    }
    let service = core::Service {
        metadata: metadata(&derived.name),
        spec: Some(derived_spec(&service.merged)),
        ..core::Service::default()
    };
    objects.push((derived, value(&service)));
    objects
}

fn import(inputs: &Inputs<'_>, service: &ClustersetService, ips: &[String]) -> Value {
    let merged = &service.merged;
    let family = |ip: &String| if ip.contains(':') { IpFamily::IPv6 } else { IpFamily::IPv4 };
    let (session_affinity, timeout) = affinity(merged);
    let sctp = |port: &HostPort| ImportPort {
        name: Some(port.name.clone()).filter(|name| !name.is_empty()),
        protocol: Some(SCTP.to_owned()),
        app_protocol: None,
        port: port.number.into(),
    };
    let spec = ServiceImportSpec {
        ports: merged.ports.iter().map(import_port).chain(merged.sctp_ports.iter().map(sctp)).collect(),
        type_: if merged.headless { ImportType::Headless } else { ImportType::ClusterSetIP },
        ips: ips.to_vec(),
        ip_families: if merged.headless { families_of_pods(service) } else { ips.iter().map(family).collect() },
        session_affinity: Some(session_affinity),
        session_affinity_config: timeout.map(|seconds| SessionAffinityConfig {
            client_ip: Some(ClientIpConfig { timeout_seconds: Some(seconds) }),
        }),
        internal_traffic_policy: Some(merged.internal_traffic_policy().to_owned()),
        traffic_distribution: merged.traffic_distribution.clone(),
    };
    let mut import = ServiceImport::new(service.service.name.name(), spec);
    import.metadata.namespace = Some(service.service.name.namespace().to_string());
    // Exported labels stay on the ServiceImport. On the Service they could make other controllers act for another cluster.
    import.metadata.labels = Some(merged.labels.clone().into_iter().chain(labels()).collect_tree());
    let derived = (DERIVED_SERVICE.to_owned(), derived_name(&service.service.name));
    let annotations = merged.annotations.clone().into_iter().chain((!merged.headless).then_some(derived));
    import.metadata.annotations = Some(annotations.collect_tree());
    let mut import = value(&import);
    import["apiVersion"] = inputs.import_version.into();
    import
}

fn families_of_pods(service: &ClustersetService) -> Vec<IpFamily> {
    let has = |is_ipv4: bool| service.pods.iter().flat_map(|pod| &pod.addresses).any(|it| it.is_ipv4() == is_ipv4);
    [has(true).then_some(IpFamily::IPv4), has(false).then_some(IpFamily::IPv6)].into_iter().flatten().collect()
}

fn import_status(inputs: &Inputs<'_>, service: &ClustersetService, known: &Value, ips: &[String]) -> Value {
    let ready = match service.merged.headless || !ips.is_empty() {
        true => ConditionState::new("Ready", true, "Ready", ""),
        false => ConditionState::new("Ready", false, "Pending", "the derived Service has no cluster IP yet"),
    };
    let previous: Vec<Condition> = serde_json::from_value(known["status"]["conditions"].clone()).unwrap_or_default();
    let generation = known["metadata"]["generation"].as_i64();
    let clusters = service.clusters.iter().map(|cluster| ClusterStatus { cluster: cluster.to_string() });
    let mut import = json!({
        "apiVersion": inputs.import_version,
        "kind": "ServiceImport",
        "metadata": {"namespace": known["metadata"]["namespace"], "name": known["metadata"]["name"]},
        "status": {
            "clusters": clusters.collect::<Vec<_>>(),
            "conditions": dated(&[ready], &previous, generation, inputs.now),
        },
    });
    if inputs.reports_slices {
        import["status"]["endpointSliceObjects"] = json!(EndpointSliceObjects::Present);
    }
    import
}

/// `sessionAffinity`, and its timeout in seconds.
fn affinity(merged: &MergedExport) -> (String, Option<i32>) {
    let timeout = merged.session_affinity.and_then(|seconds| i32::try_from(seconds).ok());
    (if timeout.is_some() { "ClientIP" } else { "None" }.to_owned(), timeout)
}

fn import_port(port: &ServicePort) -> ImportPort {
    // What the name says needs no `appProtocol`, and the exported Service has none either.
    let from_name = Protocol::declared(Some(&port.name), None);
    let app_protocol = match port.protocol {
        protocol if protocol == from_name => None,
        Protocol::Auto | Protocol::Udp => None,
        Protocol::Http2 => Some("kubernetes.io/h2c"),
        protocol => Some(protocol.as_str()),
    };
    ImportPort {
        name: Some(port.name.clone()).filter(|name| !name.is_empty()),
        protocol: Some(transport(port).to_owned()),
        app_protocol: app_protocol.map(str::to_owned),
        port: port.number.into(),
    }
}

fn derived_spec(merged: &MergedExport) -> ServiceSpec {
    let (session_affinity, timeout) = affinity(merged);
    // The API server drops an empty name, and the Service would then never be in sync.
    let name =
        |name: &str, protocol, number| Some(port_name(merged, name, protocol, number)).filter(|it| !it.is_empty());
    let port = |port: &ServicePort| CorePort {
        name: name(&port.name, transport(port), port.number),
        protocol: Some(transport(port).to_owned()),
        port: port.number.into(),
        target_port: Some(IntOrString::Int(port.number.into())),
        ..CorePort::default()
    };
    // They have no endpoints, so kube-proxy rejects clients at once.
    let sctp = |port: &HostPort| CorePort {
        name: name(&port.name, SCTP, port.number),
        protocol: Some(SCTP.to_owned()),
        port: port.number.into(),
        target_port: Some(IntOrString::Int(port.number.into())),
        ..CorePort::default()
    };
    ServiceSpec {
        type_: Some("ClusterIP".to_owned()),
        ip_family_policy: Some("PreferDualStack".to_owned()),
        ports: Some(merged.ports.iter().map(port).chain(merged.sctp_ports.iter().map(sctp)).collect()),
        session_affinity: Some(session_affinity),
        session_affinity_config: timeout.map(|seconds| core::SessionAffinityConfig {
            client_ip: Some(core::ClientIPConfig { timeout_seconds: Some(seconds) }),
        }),
        ..ServiceSpec::default()
    }
}

/// An object as the API has it.
fn value(object: &impl serde::Serialize) -> Value {
    // These types have string keys only, and so can always be written.
    serde_json::to_value(object).unwrap_or_default()
}
