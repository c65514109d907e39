//! Manifests of a cluster: those generated from the fleet file, and those that a user applies.

mod selector;
mod store;

use std::net::IpAddr;

use serde_json::{Value, json};

use crate::file::{Export, WorkloadKind};
use crate::network::ipv6;
use crate::plan::{ClusterPlan, EDGE_NAMESPACE, EdgePlan, PodPlan, ServicePlan};

pub use selector::{SliceChanges, selected_slices};
pub use store::{Applied, apply, delete, describe, documents, file_name, read_all, read_directory};

/// Annotation of an EndpointSlice: the service account of its endpoints.
pub const SERVICE_ACCOUNT: &str = federation_crds::SERVICE_ACCOUNT_ANNOTATION;
/// Annotation of an EndpointSlice: whether its endpoints have a sidecar.
pub const MESHED: &str = federation_crds::MESHED_ANNOTATION;
/// Annotation of an EndpointSlice: labels of its pods, `key=value` joined by commas.
pub const POD_LABELS: &str = federation_crds::POD_LABELS_ANNOTATION;
/// Annotation of an EndpointSlice: the locality of its endpoints.
pub const LOCALITY: &str = federation_crds::LOCALITY_ANNOTATION;

/// The manifests that the fleet file implies for a cluster: a Service and one EndpointSlice per pod for each service, and a
/// ServiceExport where it is exported; and the same for ingress and egress gateways. An unmeshed pod without ports gets
/// a slice without a Service, from which gateways identify it as a client.
pub fn generate(cluster: &ClusterPlan) -> Vec<Value> {
    let mut objects = Vec::new();
    for plan in &cluster.services {
        objects.push(service(plan));
        let pods = cluster.pods.iter().filter(|pod| plan.pods.contains(&pod.name));
        objects.extend(pods.flat_map(|pod| endpoint_slices(Some(plan), pod)));
        objects.extend(export(plan));
    }
    for pod in cluster.pods.iter().filter(|pod| !pod.mesh && pod.ports.is_empty() && pod.kind != WorkloadKind::Host) {
        objects.extend(endpoint_slices(None, pod));
    }
    for edge in &cluster.edges {
        objects.extend([edge_service(edge), edge_slice(edge)]);
    }
    objects
}

pub(crate) fn service(service: &ServicePlan) -> Value {
    let ports: Vec<Value> = service
        .ports
        .iter()
        .map(|port| {
            let mut declared = json!({"name": port.name, "port": port.port, "targetPort": port.port});
            port.protocol.declare(&mut declared);
            declared
        })
        .collect();
    let spec = match service.kind {
        WorkloadKind::Deployment | WorkloadKind::Host => {
            with_cluster_ips(json!({"ports": ports}), &service.cluster_ips)
        }
        WorkloadKind::StatefulSet { .. } => {
            json!({"ports": ports, "clusterIP": "None", "publishNotReadyAddresses": true})
        }
    };

    json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": service.name, "namespace": service.namespace.as_str()},
        "spec": spec,
    })
}

/// Without cluster IPs the agent allocates addresses.
fn with_cluster_ips(mut spec: Value, cluster_ips: &[IpAddr]) -> Value {
    if let Some(first) = cluster_ips.first() {
        spec["clusterIP"] = json!(first);
        spec["clusterIPs"] = json!(cluster_ips);
        spec["ipFamilies"] = json!(["IPv4", "IPv6"]);
        spec["ipFamilyPolicy"] = json!("PreferDualStack");
    }
    spec
}

/// An IPv4 slice and, where pods have both families, an IPv6 one. The agent reads them by name, IPv4 first.
fn endpoint_slices(plan: Option<&ServicePlan>, pod: &PodPlan) -> Vec<Value> {
    let service = plan.map(|plan| &plan.name);
    // A Service's name cannot contain a dot, so the name of a client's slice never collides with that of a Service's
    // slice.
    let name = service.map_or_else(|| format!("client.{}", pod.name), |service| format!("{service}-{}", pod.name));
    let mut slice = endpoint_slice(&name, pod);
    if let Some(service) = service {
        slice["metadata"]["labels"] = json!({"kubernetes.io/service-name": service});
    }
    if plan.is_some_and(|plan| !plan.kind.is_deployment()) {
        slice["endpoints"][0]["hostname"] = json!(pod.name);
    }

    if pod.ip.is_loopback() {
        return vec![slice];
    }

    let mut slice6 = slice.clone();
    slice["metadata"]["name"] = json!(format!("{name}-ipv4"));
    slice6["metadata"]["name"] = json!(format!("{name}-ipv6"));
    slice6["addressType"] = json!("IPv6");
    slice6["endpoints"][0]["addresses"] = json!([ipv6(pod.ip)]);
    vec![slice, slice6]
}

/// One slice per pod, because service account and labels are annotations of the slice.
fn endpoint_slice(name: &str, pod: &PodPlan) -> Value {
    let labels: Vec<String> = pod.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let ports: Vec<Value> = pod
        .ports
        .iter()
        .map(|port| {
            let mut declared = json!({"name": port.name, "port": port.number});
            port.protocol.declare(&mut declared);
            declared
        })
        .collect();

    let mut slice = json!({
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {
            "name": name,
            "namespace": pod.namespace.as_str(),
            "annotations": {
                SERVICE_ACCOUNT: pod.service_account,
                MESHED: pod.mesh.to_string(),
                POD_LABELS: labels.join(","),
            },
        },
        "addressType": "IPv4",
        "endpoints": [{
            "addresses": [pod.ip.to_string()],
            "conditions": {"ready": true},
            "targetRef": {"kind": "Pod", "name": pod.name, "namespace": pod.namespace.as_str()},
        }],
        "ports": ports,
    });
    if !pod.locality.is_empty() {
        slice["metadata"]["annotations"][LOCALITY] = pod.locality.as_str().into();
    }
    slice
}

fn edge_service(edge: &EdgePlan) -> Value {
    let ports = edge.ports.iter().map(
        |port| json!({"name": port.name, "port": port.port, "targetPort": port.target, "protocol": port.transport()}),
    );
    json!({
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": edge.name, "namespace": EDGE_NAMESPACE, "labels": edge.labels},
        "spec": with_cluster_ips(json!({"selector": edge.labels, "ports": ports.collect::<Vec<_>>()}), &edge.cluster_ips),
    })
}

/// Meshed: sidecars connect to its mTLS port, as with every workload.
fn edge_slice(edge: &EdgePlan) -> Value {
    let labels: Vec<String> = edge.labels.iter().map(|(key, value)| format!("{key}={value}")).collect();
    let ports =
        edge.ports.iter().map(|port| json!({"name": port.name, "port": port.target, "protocol": port.transport()}));
    json!({
        "apiVersion": "discovery.k8s.io/v1",
        "kind": "EndpointSlice",
        "metadata": {
            "name": edge.name,
            "namespace": EDGE_NAMESPACE,
            "labels": {"kubernetes.io/service-name": edge.name},
            "annotations": {
                SERVICE_ACCOUNT: edge.service_account,
                MESHED: "true",
                POD_LABELS: labels.join(","),
            },
        },
        "addressType": "IPv4",
        "endpoints": [{
            "addresses": [edge.ip.to_string()],
            "conditions": {"ready": true},
            "targetRef": {"kind": "Pod", "name": edge.name, "namespace": EDGE_NAMESPACE},
        }],
        "ports": ports.collect::<Vec<_>>(),
    })
}

pub(crate) fn export(service: &ServicePlan) -> Option<Value> {
    let mut metadata = json!({"name": service.name, "namespace": service.namespace.as_str()});
    match &service.export {
        Export::No => return None,
        Export::All => {}
        Export::To(clusters) => {
            let clusters: Vec<&str> = clusters.iter().map(|cluster| cluster.as_str()).collect();
            metadata["annotations"] = json!({federation_crds::EXPORT_TO_ANNOTATION: clusters.join(",")});
        }
    }
    if service.kind == (WorkloadKind::StatefulSet { has_global_addresses: true }) {
        metadata["annotations"][federation_crds::POD_ADDRESSES_ANNOTATION] = json!("global");
    }
    Some(json!({"apiVersion": "multicluster.x-k8s.io/v1alpha1", "kind": "ServiceExport", "metadata": metadata}))
}
