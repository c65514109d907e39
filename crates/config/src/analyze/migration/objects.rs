//! Reads the objects of a snapshot one by one. An object that Isthmus would not apply is a finding.

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::gateway_api::GROUP;
use federation_crds::{Kind, Manifest, Service, advice_for_kind, parse_served};
use mesh::model::ObjectRef;
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::workloads::{custom_proxy, has_ended, is_ambient, is_istios_ingress};
use crate::analyze::effect::rejected;
use crate::finding::{Finding, Severity, codes};
use crate::object::finding;

const AMBIENT_HINT: &str = "move the workloads to sidecars first, and attach the policies of waypoints to them";

/// Whether the check needs all objects of an API group.
pub fn is_mesh_group(group: &str) -> bool {
    group.ends_with(".istio.io") || [GROUP, "gateway.networking.x-k8s.io"].contains(&group)
}

/// The objects of a cluster, without MeshConfig.
#[derive(Default)]
pub(super) struct Objects<'a> {
    pub(super) manifests: Vec<Manifest>,
    /// One pod for each set of replicas.
    pub(super) pods: Vec<Value>,
    /// The configuration as it is written, even if it is rejected.
    pub(super) written: BTreeMap<ObjectRef, &'a Value>,
    pub(super) findings: Vec<Finding>,
}

impl<'a> Objects<'a> {
    pub(super) fn read(all: &'a [Value]) -> Self {
        let mut objects = Self::default();
        let mut replicas = BTreeSet::new();
        for object in all.iter().filter(|object| !has_ended(object)) {
            let name = reference(object);
            if matches!(name.kind.as_str(), "Namespace" | "Pod") && is_ambient(object) {
                let namespace =
                    ObjectRef { kind: "Namespace".to_owned(), name: name.namespace.clone(), ..name.clone() };
                objects.needs_istio(&namespace, "", "uses ambient mode, which is not implemented", AMBIENT_HINT);
            }
            match name.kind.as_str() {
                "ConfigMap" => {}
                "Pod" if replicas.insert(replica_key(object)) => objects.add_pod(&name, object),
                "Pod" => {}
                _ => {
                    match kind_of(object) {
                        Some(kind) => objects.add_known(kind, &name, object),
                        None => objects.add_unsupported(&name, object),
                    }
                    objects.written.insert(name, object);
                }
            }
        }
        objects
    }

    fn add_pod(&mut self, name: &ObjectRef, pod: &Value) {
        if let Some(annotation) = custom_proxy(pod) {
            let path = format!("metadata.annotations[{annotation:?}]");
            let hint = "remove the annotation; docs/install/injection.md lists the settings of a sidecar";
            self.needs_istio(name, &path, "customizes Istio's proxy, and has no effect in Isthmus", hint);
        }
        self.pods.push(pod.clone());
    }

    fn add_known(&mut self, kind: Kind, name: &ObjectRef, object: &Value) {
        let class = object["spec"]["gatewayClassName"].as_str().unwrap_or_default();
        let hint = match class {
            "istio-waypoint" => Some(AMBIENT_HINT),
            "istio-remote" | "istio-east-west" => Some("connect the clusters with `hubctl join-cluster`"),
            _ => None,
        };
        if let Some(hint) = hint {
            self.needs_istio(name, "spec.gatewayClassName", &format!("the class {class} is not implemented"), hint);
        }
        // Like the agent, skip the fields that a newer Kubernetes has added.
        let service = (kind == Kind::Service).then(|| Service::deserialize(object).ok()).flatten();
        match parse_served(kind, service.map_or_else(|| object.clone(), |it| json!(it)), "the cluster") {
            Ok(manifest) => self.manifests.push(manifest),
            Err(errors) => {
                self.findings.extend(errors.0.iter().map(|error| Finding { object: name.clone(), ..rejected(error) }))
            }
        }
    }

    fn add_unsupported(&mut self, name: &ObjectRef, object: &Value) {
        let api_version = text(&object["apiVersion"]);
        let severity = match name.kind.as_str() {
            "Ingress" if !is_istios_ingress(object) => return,
            // They describe the installation, and configure no traffic.
            "IstioOperator" | "XMesh" => Severity::Warning,
            _ => Severity::Error,
        };
        let hint = advice_for_kind(api_version, &name.kind).unwrap_or("replace it with a kind from docs/config");
        let message = format!("{} ({api_version}) is not implemented", name.kind);
        self.findings.push(Finding { severity, ..finding(name, "", codes::NEEDS_ISTIO, message).hint(hint) });
    }

    fn needs_istio(&mut self, name: &ObjectRef, path: &str, message: &str, hint: &str) {
        self.findings.push(finding(name, path, codes::NEEDS_ISTIO, message).hint(hint));
    }
}

/// Pods with the same key get the same findings.
fn replica_key(pod: &Value) -> String {
    let metadata = &pod["metadata"];
    let proxy_config = &metadata["annotations"][crate::inventory::PROXY_CONFIG_ANNOTATION];
    format!("{} {} {} {proxy_config} {:?}", metadata["namespace"], metadata["labels"], pod["spec"], custom_proxy(pod))
}

pub(super) fn kind_of(object: &Value) -> Option<Kind> {
    let (group, _) = text(&object["apiVersion"]).rsplit_once('/').unwrap_or_default();
    Kind::find(group, text(&object["kind"]))
}

/// The name of an object in findings. A Namespace counts as a part of itself.
pub(super) fn reference(object: &Value) -> ObjectRef {
    let kind = kind_of(object).map_or_else(|| text(&object["kind"]).to_owned(), |kind| kind.to_string());
    let name = text(&object["metadata"]["name"]);
    let namespace = if kind == "Namespace" { name } else { text(&object["metadata"]["namespace"]) };
    ObjectRef { kind, namespace: namespace.to_owned(), name: name.to_owned() }
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
