//! Gateways whose configuration may be right, but which do not serve. Pure.

use std::collections::BTreeMap;

use config::analyze::codes;
use config::gateway_api::CLASS;
use config::{Finding, Severity, reference_of};
use federation_crds::{Kind, ManifestKey};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use mesh::CollectTree as _;
use serde_json::Value;

use crate::kubernetes::health;

/// What a cluster knows of its Gateways besides their specifications.
#[derive(Default)]
pub(super) struct LiveGateways {
    /// The Gateways of the Gateway API, with their status.
    pub(super) objects: Vec<DynamicObject>,
    /// All pods.
    pub(super) pods: Vec<Pod>,
}

impl LiveGateways {
    /// `served` has the pods of each of our Gateways. They are judged too, because the status is stale while no agent leads.
    pub(super) fn outages(&self, served: &BTreeMap<ManifestKey, Vec<String>>) -> Vec<Finding> {
        let mut outages = BTreeMap::new();
        for object in &self.objects {
            let key = ManifestKey::of(Kind::ApiGateway, &object.metadata);
            if served.contains_key(&key) || object.data["spec"]["gatewayClassName"] == CLASS {
                let without_pods = served.get(&key).filter(|pods| pods.is_empty()).map(|_| "no pod runs it".to_owned());
                let status = &object.data["status"];
                outages.extend(
                    not_programmed(status).or(without_pods).or_else(|| closed_listener(status)).map(|why| (key, why)),
                );
            }
        }
        let name = |pod: &Pod| format!("{}/{}", pod.namespace().unwrap_or_default(), pod.name_any());
        let troubles: BTreeMap<_, _> =
            self.pods.iter().filter_map(|pod| Some((name(pod), health::trouble(pod, &[])?))).collect_tree();
        for (key, pods) in served.iter().filter(|(_, pods)| pods.iter().all(|pod| troubles.contains_key(pod))) {
            let first = pods.first().and_then(|pod| troubles.get(pod));
            outages.extend(first.map(|it| (key.clone(), format!("no pod is ready: {} {}", it.pod, it.why))));
        }
        outages.into_iter().map(|(key, why)| finding(key, &why)).collect()
    }
}

fn closed_listener(status: &Value) -> Option<String> {
    let mut listeners = status["listeners"].as_array()?.iter();
    listeners.find_map(|it| Some(format!("listener {}: {}", it["name"].as_str()?, not_programmed(it)?)))
}

fn not_programmed(status: &Value) -> Option<String> {
    let programmed = status["conditions"].as_array()?.iter().find(|it| it["type"] == "Programmed")?;
    let [status, reason, message] =
        ["status", "reason", "message"].map(|it| programmed[it].as_str().unwrap_or_default());
    (status != "True").then(|| format!("Programmed is {status} ({reason}): {message}"))
}

fn finding(gateway: ManifestKey, why: &str) -> Finding {
    let hint::Parts { message, hint } = hint::split(why);
    let hint = hint.unwrap_or("run `kubectl describe` on the Gateway and its pods");

    Finding {
        object: reference_of(gateway),
        path: String::new(),
        code: codes::GATEWAY_DOWN,
        severity: Severity::Error,
        message: message.to_owned(),
        hint: hint.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_gateway_needs_a_ready_pod_and_its_condition() {
        let pod = |name: &str, condition| {
            from_value(json!({"metadata": {"namespace": "shop", "name": name}, "status": {"conditions": [condition]}}))
                .unwrap()
        };
        for (programmed, own, expected) in [
            ("True", ["pending", "ready"].as_slice(), None),
            ("True", &["pending"], Some("no pod is ready: pending cannot be scheduled: no node")),
            ("True", &[], Some("no pod runs it")),
            ("False", &["ready"], Some("Programmed is False (NoResources): quota")),
        ] {
            let condition =
                json!({"type": "Programmed", "status": programmed, "reason": "NoResources", "message": "quota"});
            let gateway =
                json!({"metadata": {"namespace": "shop", "name": "web"}, "status": {"conditions": [condition]}});
            let pods = vec![
                pod("ready", json!({"type": "Ready", "status": "True"})),
                pod("pending", json!({"type": "PodScheduled", "status": "False", "message": "no node"})),
            ];
            let live = LiveGateways { objects: vec![from_value(gateway).unwrap()], pods };
            let key = ManifestKey::of(Kind::ApiGateway, &live.objects[0].metadata);
            let found = live.outages(&[(key, own.iter().map(|name| format!("shop/{name}")).collect())].into());
            assert_eq!(found.first().map(|it| it.message.as_str()), expected);
            assert_eq!(live.outages(&BTreeMap::new()), [], "it belongs to another controller");
        }
    }
}
