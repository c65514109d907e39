//! The namespaces that a finding affects.

use std::collections::BTreeSet;

use federation_crds::Kind;
use mesh::CollectTree as _;
use mesh::model::{MESH_GATEWAY, Namespace, ObjectRef, Visibility};
use serde_json::Value;

use super::objects::{Objects, kind_of, text};
use super::workloads::is_gateway;
use crate::finding::{Finding, Severity};
use crate::mesh_config::MeshConfig;
use crate::resolve::gateway_names::gateways;
use crate::resolve::scoping::Scoping;

/// Follows objects to the proxies that apply them. It reads them as they are written, because they may be rejected.
pub(super) struct Reach<'a> {
    objects: &'a Objects<'a>,
    root: &'a str,
    scoping: Scoping,
    gateway_pods: Vec<&'a Value>,
}

impl<'a> Reach<'a> {
    pub(super) fn new(objects: &'a Objects<'a>, config: &'a MeshConfig) -> Self {
        let gateway_pods = objects.pods.iter().filter(|pod| is_gateway(pod)).collect();
        Self { objects, root: &config.root_namespace, scoping: Scoping::new(&objects.manifests, config), gateway_pods }
    }

    /// Those of `namespaces` that a finding affects.
    pub(super) fn among<'n>(&self, namespaces: &BTreeSet<&'n str>, finding: &Finding) -> Vec<&'n str> {
        let own = finding.object.namespace.as_str();
        match self.beyond_its_namespace(finding) {
            Visibility::Everywhere => namespaces.iter().copied().collect(),
            Visibility::Namespaces(others) => {
                others.iter().map(Namespace::as_str).chain([own]).filter_map(|it| namespaces.get(it).copied()).collect()
            }
        }
    }

    fn beyond_its_namespace(&self, finding: &Finding) -> Visibility {
        let Ok(own) = Namespace::new(finding.object.namespace.as_str()) else { return Visibility::Everywhere };
        match finding.object.kind.as_str() {
            "ConfigMap" => return Visibility::Everywhere,
            "Namespace" | "Pod" | "Service" => return only([]),
            _ if own.as_str() == self.root => return Visibility::Everywhere,
            _ => {}
        }
        // An error with a code of Istio is an error there too, so other namespaces lose nothing by moving.
        let is_lost = finding.severity == Severity::Error && !finding.code.0.starts_with("IST");
        let written = self.objects.written.get(&finding.object).filter(|_| is_lost);
        written.map_or_else(|| only([]), |object| self.users(object, &own))
    }

    fn users(&self, object: &Value, own: &Namespace) -> Visibility {
        let spec = &object["spec"];
        let exported = |kind| self.scoping.visibility(kind, &strings(&spec["exportTo"]), own);
        match kind_of(object) {
            Some(Kind::DestinationRule) if spec["workloadSelector"].is_object() => only([]),
            Some(kind @ (Kind::DestinationRule | Kind::ServiceEntry)) => exported(kind),
            Some(kind @ Kind::VirtualService) => match gateways(&strings(&spec["gateways"]), own) {
                bound if bound.contains(MESH_GATEWAY) => exported(kind),
                bound => {
                    let found = bound.iter().filter_map(|name| self.gateway(name));
                    only(found.flat_map(|gateway| self.with_gateways(&gateway["spec"]["selector"])))
                }
            },
            Some(Kind::Gateway) => only(self.with_gateways(&spec["selector"])),
            Some(Kind::BackendTlsPolicy) => only(self.with_gateways(&Value::Null)),
            None if object["kind"] == "Ingress" => only(self.with_gateways(&Value::Null)),
            _ => self.of_parents(spec, own),
        }
    }

    /// The users of a route or a ListenerSet.
    fn of_parents(&self, spec: &Value, own: &Namespace) -> Visibility {
        let mut namespaces = Vec::new();
        for parent in spec["parentRefs"].as_array().into_iter().flatten().chain(spec.get("parentRef")) {
            let namespace = parent["namespace"].as_str().unwrap_or(own.as_str());
            match parent["kind"].as_str() {
                None | Some("Gateway") => namespaces.push(namespace),
                Some("ListenerSet") => namespaces.extend(self.with_gateways(&Value::Null)),
                // The route of a service's own namespace applies to all of its clients.
                Some(_) if namespace == own.as_str() => return Visibility::Everywhere,
                Some(_) => {}
            }
        }
        only(namespaces)
    }

    /// The Istio Gateway `<namespace>/<name>`.
    fn gateway(&self, key: &str) -> Option<&'a Value> {
        let (namespace, name) = key.split_once('/')?;
        let key = ObjectRef { kind: Kind::Gateway.to_string(), namespace: namespace.into(), name: name.into() };
        self.objects.written.get(&key).copied()
    }

    /// The namespaces of the gateway pods with these labels.
    fn with_gateways(&self, selector: &Value) -> Vec<&'a str> {
        let wanted = || selector.as_object().into_iter().flatten();
        let pods = self.gateway_pods.iter().map(|pod| &pod["metadata"]);
        let selected = pods.filter(|pod| wanted().all(|(key, value)| pod["labels"][key] == *value));
        selected.map(|pod| text(&pod["namespace"])).collect()
    }
}

fn only<'a>(namespaces: impl IntoIterator<Item = &'a str>) -> Visibility {
    Visibility::Namespaces(namespaces.into_iter().filter_map(|name| Namespace::new(name).ok()).collect_tree())
}

fn strings(list: &Value) -> Vec<String> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).map(str::to_owned).collect()
}
