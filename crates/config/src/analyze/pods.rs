//! The pods that files describe: Pod objects of a dump, and the templates of a chart's workloads.

use std::collections::BTreeMap;

use federation_crds::MESHED_ANNOTATION;
use mesh::CollectTree as _;
use mesh::model::Labels;
use serde_json::Value;

use crate::inventory::Pod;

/// A pod of the files.
#[derive(Debug, Clone, Default)]
pub(super) struct DescribedPod {
    pub(super) pod: Pod,
    /// The named ports of its containers.
    pub(super) ports: BTreeMap<String, i32>,
}

/// Pods by namespace, then by name.
pub(super) type DescribedPods = BTreeMap<String, BTreeMap<String, DescribedPod>>;

/// The pods among objects of any kind. A template counts as one pod.
pub(super) fn described(objects: &[Value]) -> DescribedPods {
    let mut pods = DescribedPods::new();
    for object in objects {
        let (Some(kind), Some(name)) = (object["kind"].as_str(), object["metadata"]["name"].as_str()) else { continue };
        let (workload, made_by) = (name, format!("{name}-{}", kind.to_ascii_lowercase()));
        let (name, pod) = match kind {
            "Pod" => (name.to_owned(), object),
            // A Deployment keeps those of its earlier versions.
            "ReplicaSet" if object["spec"]["replicas"] == 0 => continue,
            "CronJob" => (made_by, &object["spec"]["jobTemplate"]["spec"]["template"]),
            _ => (made_by, &object["spec"]["template"]),
        };
        if kind == "Pod" || pod["metadata"]["labels"].is_object() {
            let namespace = object["metadata"]["namespace"].as_str().unwrap_or("default");
            pods.entry(namespace.to_owned()).or_default().insert(name, describe(pod, workload));
        }
    }
    pods
}

fn describe(pod: &Value, workload: &str) -> DescribedPod {
    let labels = pod["metadata"]["labels"].as_object().into_iter().flatten();
    let mut labels: Labels =
        labels.filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned()))).collect_tree();
    // A pod that is yet to be made gets them from the injector.
    if is_meshed(pod) && pod["status"]["phase"].is_null() {
        labels = canonical_labels::completed(&labels, workload);
    }
    let ports = containers(pod).flat_map(|container| container["ports"].as_array()).flatten();
    let named =
        |port: &Value| Some((port["name"].as_str()?.to_owned(), port["containerPort"].as_i64()?.try_into().ok()?));
    DescribedPod {
        pod: Pod { labels: labels.into(), meshed: is_meshed(pod), ..Pod::default() },
        ports: ports.filter_map(named).collect_tree(),
    }
}

pub(super) fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    ["containers", "initContainers"].into_iter().flat_map(|list| pod["spec"][list].as_array()).flatten()
}

/// A pod that runs shows whether it has a proxy, Istio's or ours. One that is yet to be made gets one unless it opts out.
fn is_meshed(pod: &Value) -> bool {
    let says = |key: &str, value: &str| ["labels", "annotations"].iter().any(|map| pod["metadata"][map][key] == value);
    containers(pod).any(|container| container["name"] == "istio-proxy" || container["name"] == "isthmus-sidecar")
        || says(MESHED_ANNOTATION, "true")
        || says("ambient.istio.io/redirection", "enabled")
        || (pod["status"]["phase"].is_null() && !says("sidecar.istio.io/inject", "false"))
}
