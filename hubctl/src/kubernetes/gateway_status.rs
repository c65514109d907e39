//! Which part of the Gateway API's status the agent wrote, and the patches that take it back. Pure.

use std::collections::BTreeSet;

use config::gateway_api::{CONTROLLER, ISTIO_CONTROLLER};
use federation_crds::Kind;
use k8s_openapi::jiff::Timestamp;
use kube::ResourceExt as _;
use kube::api::DynamicObject;
use mesh::CollectTree as _;
use serde_json::{Value, json};

use super::manifests::MANAGED_BY;

/// The classes and Gateways that the agent served. Istio's class counts only if the agent created it.
pub(super) struct OwnStatus {
    classes: BTreeSet<String>,
    /// By namespace and name.
    gateways: BTreeSet<(String, String)>,
}

impl OwnStatus {
    pub(super) fn new(classes: &[DynamicObject], gateways: &[DynamicObject]) -> Self {
        let is_own = |it: &&DynamicObject| {
            it.data["spec"]["controllerName"] == CONTROLLER
                || it.labels().get(MANAGED_BY.0).is_some_and(|by| by == "isthmus-agent")
        };
        let classes: BTreeSet<String> = classes.iter().filter(is_own).map(|it| it.name_any()).collect_tree();
        let is_served = |it: &&DynamicObject| classes.iter().any(|class| it.data["spec"]["gatewayClassName"] == *class);
        let gateways = gateways
            .iter()
            .filter(is_served)
            .map(|it| (it.namespace().unwrap_or_default(), it.name_any()))
            .collect_tree();
        Self { classes, gateways }
    }

    /// A merge patch for the object's status; `None` if nothing of it is ours.
    pub(super) fn removal(&self, kind: Kind, object: &DynamicObject, now: Timestamp) -> Option<Value> {
        let pending = |condition: &str| {
            json!({"type": condition, "status": "Unknown", "reason": "Pending", "lastTransitionTime": format!("{now:.0}"),
                "message": "Isthmus is not installed in this cluster"})
        };
        let conditions = ["Accepted", "Programmed"].map(pending);
        let status = match kind {
            Kind::GatewayClass => self.classes.contains(&object.name_any()).then(|| json!({"conditions": conditions[..1], "supportedFeatures": null})),
            Kind::ApiGateway => self.is_gateway(object, &json!({"name": object.name_any()})).then(|| {
                json!({"conditions": conditions, "listeners": null, "addresses": null, "attachedListenerSets": null})
            }),
            Kind::ListenerSet => self.is_gateway(object, &object.data["spec"]["parentRef"]).then(|| json!({"conditions": conditions, "listeners": null})),
            _ => self.without_entries(object, "parents", "parentRef").or_else(|| self.without_entries(object, "ancestors", "ancestorRef")),
        }?;
        Some(json!({"metadata": {"resourceVersion": object.resource_version()}, "status": status}))
    }

    fn without_entries(&self, object: &DynamicObject, list: &str, reference: &str) -> Option<Value> {
        let entries = object.data["status"][list].as_array()?;
        let is_own = |it: &Value| {
            it["controllerName"] == CONTROLLER
                || (it["controllerName"] == ISTIO_CONTROLLER && self.is_gateway(object, &it[reference]))
        };
        let kept: Vec<&Value> = entries.iter().filter(|it| !is_own(it)).collect();
        (kept.len() < entries.len()).then(|| json!({list: kept}))
    }

    /// Whether a reference in an object leads to one of our Gateways.
    fn is_gateway(&self, from: &DynamicObject, to: &Value) -> bool {
        let namespace = to["namespace"].as_str().map(str::to_owned).or_else(|| from.namespace());
        let key = namespace.zip(to["name"].as_str().map(str::to_owned));
        to["kind"].as_str().is_none_or(|kind| kind == "Gateway") && key.is_some_and(|key| self.gateways.contains(&key))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_entries_of_other_controllers_stay() {
        let [own, of_istio] =
            [CONTROLLER, ISTIO_CONTROLLER].map(|it| json!({"controllerName": it, "parentRef": {"name": "web"}}));
        let removal = |parents: Value| {
            let route = json!({"metadata": {"namespace": "shop"}, "status": {"parents": parents}});
            OwnStatus::new(&[], &[]).removal(
                Kind::HttpRoute,
                &serde_json::from_value(route).unwrap(),
                Timestamp::UNIX_EPOCH,
            )
        };
        assert_eq!(removal(json!([own, of_istio])).unwrap()["status"], json!({"parents": [of_istio]}));
        assert_eq!(removal(json!([of_istio])), None);
    }
}
