//! The HorizontalPodAutoscaler and the PodDisruptionBudget of a Gateway. As in Istio, each exists only if it has a patch. Pure.

use serde_json::{Value, json};

use super::mirror::Part;
use super::parameters::ISTIO_CONTAINER;

/// Both objects for a Deployment, before their patches.
pub(super) fn objects(deployment: &Value) -> [(Part, Value); 2] {
    let metadata = &deployment["metadata"];
    let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": metadata["name"]});
    let autoscaler = json!({
        "apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": metadata,
        "spec": {"scaleTargetRef": target, "maxReplicas": 1},
    });
    let budget = json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": metadata,
        "spec": {"selector": deployment["spec"]["selector"]},
    });
    [(Part::HorizontalPodAutoscaler, autoscaler), (Part::PodDisruptionBudget, budget)]
}

/// A Deployment with the number of pods that its autoscaler has chosen. Leaving the field out would reset it to 1 if an
/// earlier patch had set it. An autoscaler does nothing at 0.
pub(super) fn with_present_replicas(desired: &Value, existing: &Value) -> Value {
    let mut deployment = desired.clone();
    if existing["spec"]["replicas"] != 0 && desired["spec"]["replicas"] != 0 {
        deployment["spec"]["replicas"] = existing["spec"]["replicas"].clone();
    }
    deployment
}

/// Points an autoscaler's metrics of Istio's container at the gateway's.
pub(super) fn rename_container(autoscaler: &mut Value) {
    let metrics = autoscaler.pointer_mut("/spec/metrics").and_then(Value::as_array_mut).into_iter().flatten();
    for name in metrics.filter_map(|metric| metric.pointer_mut("/containerResource/container")) {
        if *name == ISTIO_CONTAINER {
            *name = json!("isthmus-gateway");
        }
    }
}
