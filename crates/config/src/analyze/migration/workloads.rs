//! How pods and namespaces use Istio.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::analyze::pods::containers;

/// The label of a namespace or ConfigMap, and the annotation of a pod, that names a revision of Istio.
pub const REVISION_LABEL: &str = "istio.io/rev";
pub(super) const DEFAULT_REVISION: &str = "default";

/// How one namespace uses Istio.
#[derive(Default)]
pub(super) struct Membership {
    pub(super) is_in_mesh: bool,
    pub(super) proxies: usize,
    /// The revisions that injected its pods.
    pub(super) running: BTreeSet<String>,
    /// The revision or revision tag for its new pods.
    pub(super) requested: Option<String>,
}

/// An object without the large parts that the check does not read, so that the pods of a large cluster fit into memory.
pub fn reduced(mut object: Value) -> Value {
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("managedFields");
        if let Some(Value::Object(annotations)) = metadata.get_mut("annotations") {
            annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
        }
    }
    if object["kind"] == "Pod" {
        let essentials = |container: &Value| match container["name"] == "istio-proxy" {
            true => {
                json!({"name": container["name"], "ports": container["ports"], "args": [container["args"][0], container["args"][1]]})
            }
            false => json!({"name": container["name"], "ports": container["ports"]}),
        };
        object["spec"] = json!({"containers": containers(&object).map(essentials).collect::<Vec<_>>()});
        object["status"] = json!({"phase": object["status"]["phase"]});
    }
    object
}

/// All namespaces, including those that are known only from their objects.
pub(super) fn memberships(objects: &[Value]) -> BTreeMap<String, Membership> {
    let mut all: BTreeMap<String, Membership> = BTreeMap::new();
    for object in objects.iter().filter(|object| !has_ended(object)) {
        let metadata = &object["metadata"];
        let is_namespace = object["kind"] == "Namespace";
        let Some(name) = metadata[if is_namespace { "name" } else { "namespace" }].as_str() else { continue };
        let member = all.entry(name.to_owned()).or_default();
        if is_namespace {
            member.requested = requested_revision(&metadata["labels"]).map(str::to_owned);
        } else if proxy(object).is_some() {
            member.proxies += 1;
            member.running.extend(metadata["annotations"][REVISION_LABEL].as_str().map(str::to_owned));
        }
        let is_configuration =
            object["apiVersion"] != "v1" && (object["kind"] != "Ingress" || is_istios_ingress(object));
        member.is_in_mesh |= is_configuration || is_ambient(object) || member.proxies > 0 || member.requested.is_some();
    }
    all
}

fn requested_revision(labels: &Value) -> Option<&str> {
    match labels["istio-injection"].as_str() {
        Some(value) => (value == "enabled").then_some(DEFAULT_REVISION),
        None => labels[REVISION_LABEL].as_str(),
    }
}

pub(super) fn has_ended(pod: &Value) -> bool {
    pod["kind"] == "Pod" && matches!(pod["status"]["phase"].as_str(), Some("Succeeded" | "Failed"))
}

/// Whether a namespace or a pod is in ambient mode.
pub(super) fn is_ambient(object: &Value) -> bool {
    object["metadata"]["labels"]["istio.io/dataplane-mode"] == "ambient"
        || object["metadata"]["annotations"]["ambient.istio.io/redirection"] == "enabled"
}

pub(super) fn is_istios_ingress(ingress: &Value) -> bool {
    ingress["spec"]["ingressClassName"] == "istio"
        || ingress["metadata"]["annotations"]["kubernetes.io/ingress.class"] == "istio"
}

/// Whether a pod is an ingress or egress gateway, of Istio or of Isthmus.
pub(super) fn is_gateway(pod: &Value) -> bool {
    let is_ours = pod["metadata"]["labels"][federation_crds::MESHED_ANNOTATION] == "true"
        && !containers(pod).any(|container| container["name"] == "isthmus-sidecar");
    is_ours || proxy(pod).is_some_and(|container| container["args"][1] == "router")
}

fn proxy(pod: &Value) -> Option<&Value> {
    containers(pod).find(|container| container["name"] == "istio-proxy")
}

/// The annotation with which a pod replaces parts of its proxy, if it has one.
pub(super) fn custom_proxy(pod: &Value) -> Option<&'static str> {
    const TEMPLATES: &str = "inject.istio.io/templates";
    const BOOTSTRAP: &str = "sidecar.istio.io/bootstrapOverride";
    proxy(pod)?;
    let annotations = &pod["metadata"]["annotations"];
    let mut templates = annotations[TEMPLATES].as_str().unwrap_or_default().split(',');
    if templates.any(|name| !matches!(name.trim(), "" | "sidecar" | "gateway")) {
        return Some(TEMPLATES);
    }
    annotations.get(BOOTSTRAP).map(|_| BOOTSTRAP)
}
