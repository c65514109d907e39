//! Pods, reduced to what the mesh needs of them.

use k8s_openapi::api::core::v1::Pod as ApiPod;
use kube::ResourceExt as _;
use mesh::model::{Labels, SYSTEM_NAMESPACE};

use super::gateways::{self, GatewayPod};

/// Istio's label with which a pod replaces the locality of its node, as `region.zone.subzone`.
const LOCALITY_LABEL: &str = "istio-locality";
/// The topology labels of a node, as `region/zone/subzone`.
const TOPOLOGY: [&str; 3] =
    ["topology.kubernetes.io/region", "topology.kubernetes.io/zone", "topology.istio.io/subzone"];

/// A pod that has not ended.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct PodRecord {
    /// Without its locality.
    pod: Box<config::Pod>,
    /// Set if it is an east-west gateway.
    pub(super) gateway: Option<Box<GatewayPod>>,
}

impl PodRecord {
    /// `None` if the pod has ended: its address may belong to another pod by now.
    pub(super) fn read(pod: ApiPod) -> Option<Self> {
        let status = pod.status.as_ref();
        if status
            .and_then(|status| status.phase.as_deref())
            .is_some_and(|phase| matches!(phase, "Succeeded" | "Failed"))
        {
            return None;
        }
        let is_gateway = pod.namespace().as_deref() == Some(SYSTEM_NAMESPACE) && gateways::is_gateway(pod.labels());
        let gateway = is_gateway.then(|| Box::new(GatewayPod::read(&pod)));
        let described = config::Pod::of_kubernetes(&pod, injection::has_sidecar(&pod));
        Some(Self { pod: Box::new(described), gateway })
    }

    /// The pod for the compiler; `locality_of` knows the nodes.
    pub(super) fn describe(&self, locality_of: impl Fn(&str) -> Option<String>) -> config::Pod {
        let own = self.pod.labels.get(LOCALITY_LABEL).map(|label| label.replace('.', "/"));
        let locality = own.or_else(|| self.pod.node.as_deref().and_then(locality_of)).unwrap_or_default();
        config::Pod { locality, ..*self.pod.clone() }
    }
}

/// `region/zone/subzone` of a node, as far as its labels say.
pub(super) fn locality(node: &Labels) -> String {
    let parts = TOPOLOGY.map(|label| node.get(label).map(String::as_str).unwrap_or_default());
    parts.join("/").trim_end_matches('/').to_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn labels(labels: &[(&str, &str)]) -> Labels {
        labels.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    }

    fn read(pod: Value) -> Option<config::Pod> {
        let record = PodRecord::read(serde_json::from_value(pod).expect("a pod"))?;
        Some(record.describe(|node| Some(format!("at {node}"))))
    }

    #[test]
    fn a_pod_is_described_by_its_spec_labels_and_status() {
        let pod = json!({
            "metadata": {"name": "web-1", "namespace": "shop", "labels": {"app": "web", "isthmus.dev/meshed": "true"}},
            "spec": {"serviceAccountName": "web", "nodeName": "worker", "containers": []},
            "status": {"phase": "Running", "podIP": "10.1.0.7", "podIPs": [{"ip": "10.1.0.7"}, {"ip": "fd00::7"}]},
        });
        let expected = config::Pod {
            service_account: "web".to_owned(),
            labels: labels(&[("app", "web"), ("isthmus.dev/meshed", "true")]).into(),
            addresses: vec!["10.1.0.7".parse().expect("IPv4"), "fd00::7".parse().expect("IPv6")],
            meshed: true,
            locality: "at worker".to_owned(),
            node: Some("worker".to_owned()),
            ..config::Pod::default()
        };
        assert_eq!(read(pod), Some(expected));
    }

    #[test]
    fn a_pod_with_a_sidecar_is_meshed_without_our_label() {
        let spec = json!({"containers": [], "initContainers": [{"name": "isthmus-sidecar"}]});
        assert!(read(json!({"metadata": {"name": "copy"}, "spec": spec})).expect("a pod").meshed);
    }

    #[test]
    fn a_label_of_the_pod_replaces_the_locality_of_its_node() {
        let spec = json!({"nodeName": "worker", "containers": []});
        let pod = json!({"metadata": {"labels": {"istio-locality": "eu.eu-1"}}, "spec": spec});
        assert_eq!(read(pod).expect("a pod").locality, "eu/eu-1");
    }

    #[test]
    fn a_pod_that_has_ended_is_none_and_one_without_a_node_is_one() {
        for (phase, counts) in [("Succeeded", false), ("Failed", false), ("Pending", true), ("Unknown", true)] {
            let pod = json!({"metadata": {"name": "job"}, "spec": {"containers": []}, "status": {"phase": phase}});
            assert_eq!(read(pod).is_some(), counts, "{phase}");
        }
    }

    #[test]
    fn the_locality_has_the_parts_that_the_node_names() {
        let [region, zone, subzone] = TOPOLOGY;
        assert_eq!(locality(&labels(&[(region, "eu"), (zone, "eu-1"), (subzone, "rack-7")])), "eu/eu-1/rack-7");
        assert_eq!(locality(&labels(&[(region, "eu"), (zone, "eu-1")])), "eu/eu-1");
        assert_eq!(locality(&labels(&[(zone, "eu-1")])), "/eu-1");
        assert_eq!(locality(&Labels::new()), "");
    }
}
