//! Pods as the Kubernetes API describes them.

use std::net::IpAddr;

use federation_crds::MESHED_ANNOTATION;
use k8s_openapi::api::core::v1::{Pod as ApiPod, PodStatus};

use super::{PROXY_CONFIG_ANNOTATION, Pod};

impl Pod {
    /// Describes a pod, without its locality. `has_sidecar` tells whether one of its containers is the sidecar.
    pub fn of_kubernetes(pod: &ApiPod, has_sidecar: bool) -> Self {
        let (labels, spec) = (pod.metadata.labels.clone().unwrap_or_default(), pod.spec.as_ref());
        // Ingress and egress gateways have only the label, which is named like the annotation of slices.
        let is_gateway = !has_sidecar && labels.get(MESHED_ANNOTATION).is_some_and(|value| value == "true");
        let proxy_config = pod.metadata.annotations.as_ref().and_then(|all| all.get(PROXY_CONFIG_ANNOTATION));
        let unknown = Self::default();
        Self {
            service_account: spec.and_then(|spec| spec.service_account_name.clone()).unwrap_or(unknown.service_account),
            addresses: pod.status.as_ref().map(addresses).unwrap_or_default(),
            host_network: spec.is_some_and(|spec| spec.host_network == Some(true)),
            created_at: pod.metadata.creation_timestamp.as_ref().map_or(0, |time| time.0.as_second()),
            is_terminating: pod.metadata.deletion_timestamp.is_some(),
            is_of_job: pod.metadata.owner_references.iter().flatten().any(|owner| owner.kind == "Job"),
            meshed: has_sidecar || is_gateway,
            proxy_config: proxy_config.filter(|_| is_gateway).cloned(),
            node: spec.and_then(|spec| spec.node_name.clone()),
            has_sidecar,
            labels: labels.into(),
            ..unknown
        }
    }
}

/// The primary address first, as the API server lists them.
fn addresses(status: &PodStatus) -> Vec<IpAddr> {
    let all = status.pod_ips.iter().flatten().map(|address| address.ip.as_str());
    let mut addresses: Vec<IpAddr> = all.filter_map(|address| address.parse().ok()).collect();
    if addresses.is_empty() {
        addresses.extend(status.pod_ip.as_ref().and_then(|address| address.parse::<IpAddr>().ok()));
    }
    addresses
}
