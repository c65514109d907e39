//! The plans of the controller, for objects that pass through the real compiler.

mod certificates;
mod deployments;
mod running;
mod statuses;

use std::collections::BTreeMap;
use std::sync::Arc;

use config::Inventory;
use federation_crds::{Kind, Rejected, parse_served};
use k8s_openapi::jiff::Timestamp;
use kube::runtime::watcher::Event;
use mesh::model::MeshInfo;
use serde_json::{Value, json};

use super::infrastructure::Settings;
use super::inputs::Inputs;
use super::mirror::{Collection, Mirror, Part};
use super::programmed::Outcomes;
use super::write::{Action, Write};
use super::{deploy, status};
use crate::kubernetes::status::InForce;

const API_VERSION: &str = "gateway.networking.k8s.io/v1";

fn object(kind: &str, name: &str, spec: Value) -> Value {
    let metadata = json!({"namespace": "shop", "name": name, "uid": name, "generation": 1, "resourceVersion": "7"});
    json!({"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec})
}

fn class(name: &str, controller: &str) -> Value {
    let mut class = object("GatewayClass", name, json!({"controllerName": controller}));
    class["metadata"].as_object_mut().unwrap().remove("namespace");
    class
}

fn gateway() -> Value {
    let listeners = json!([{"name": "http", "port": 80, "protocol": "HTTP"}]);
    object("Gateway", "web", json!({"gatewayClassName": "isthmus", "listeners": listeners}))
}

fn route(parent: &str) -> Value {
    object("HTTPRoute", "cart", json!({"parentRefs": [{"name": parent}], "rules": [{}]}))
}

fn api_kind(object: &Value) -> Option<Kind> {
    Kind::find(federation_crds::gateway_api::GROUP, object["kind"].as_str()?)
}

/// Compiles the objects that can be parsed.
fn compile(objects: &[Value]) -> InForce {
    let (mesh_id, cluster) = ("demo".parse().unwrap(), "east".parse().unwrap());
    let trust_domain = "east.demo".parse().unwrap();
    let mesh = MeshInfo {
        mesh_id,
        cluster,
        trust_domain,
        roots: Vec::new(),
        bundle_serial: 1,
        evacuation: None,
        host_names: Default::default(),
        holder_epoch: mesh::model::HolderEpoch::Untracked,
    };
    let kind = |object: &Value| api_kind(object).or_else(|| Kind::find("", object["kind"].as_str()?));
    let manifests = objects.iter().filter_map(|object| {
        let kind = kind(object)?;
        let substitute = || Some(config::Substitute::of(&Rejected::new(kind, object.clone())?)?.manifest);
        parse_served(kind, object.clone(), "test").ok().or_else(substitute)
    });
    let inventory = Inventory::from_manifests(manifests.collect());
    let local = config::local::build(&inventory, &mesh.trust_domain);
    let input =
        config::Input { manifests: &inventory.manifests, local: &local, mesh: &mesh, imported: &BTreeMap::new() };
    let config::Compiled { gateway_api, findings, .. } = config::compile(&input);
    InForce {
        inventory: Arc::new(inventory.into()),
        findings: findings.into_iter().collect(),
        gateway_api,
        ..InForce::default()
    }
}

/// A cluster with our class, whose watches have all been listed.
struct Cluster {
    in_force: InForce,
    mirror: Mirror,
    pods: Option<injection::Options>,
}

impl Cluster {
    fn with(objects: &[Value]) -> Self {
        Self::in_namespaces(&[], objects)
    }

    fn in_namespaces(namespaces: &[&str], objects: &[Value]) -> Self {
        let objects = [&[class("isthmus", config::gateway_api::CONTROLLER)], objects].concat();
        let mut mirror =
            Mirror::new(namespaces.iter().map(|it| (*it).to_owned()).collect(), [Some("v1.6.3".to_owned())].into());
        let others = Part::ALL.map(Collection::Part).into_iter().chain([parameters()]);
        for collection in status::KINDS.map(Collection::Api).into_iter().chain(others) {
            mirror.handle_event(&mirror.selection(&collection, "shop"), Event::InitDone);
        }
        let mut cluster =
            Self { in_force: compile(&objects), mirror, pods: Some(injection::Options::new("isthmus:1")) };
        objects.iter().for_each(|object| cluster.observe(object));
        cluster
    }

    /// Puts an object into the mirror, and not into the compilation.
    fn observe(&mut self, object: &Value) {
        let part = Part::ALL.into_iter().find(|part| object["kind"] == format!("{part:?}"));
        let collection = api_kind(object).map(Collection::Api).or(part.map(Collection::Part));
        let event = Event::Apply(serde_json::from_value(object.clone()).unwrap());
        self.mirror.handle_event(&self.mirror.selection(&collection.unwrap_or_else(parameters), "shop"), event);
    }

    fn deployments(&self) -> deploy::Deployments {
        let settings = self.pods.as_ref().map(|pods| Settings { pods, api_version: API_VERSION });
        deploy::desired(&Inputs::new(&self.in_force, &self.mirror), settings)
    }

    fn deploy_writes(&self) -> Vec<Write> {
        deploy::writes(&Inputs::new(&self.in_force, &self.mirror), &self.deployments()).concat()
    }

    /// The objects that would be applied.
    fn applied(&self) -> Vec<Value> {
        let applied = |write: Write| if let Action::Apply(object) = write.action { Some(object) } else { None };
        self.deploy_writes().into_iter().filter_map(applied).collect()
    }

    /// The status that would be written to an object at this second of 1970; `Null` if there is no write.
    fn status_at(&self, name: &str, second: i64) -> Value {
        let outcomes = Outcomes { deployments: &self.deployments(), rejected: &BTreeMap::new() };
        let (inputs, now) = (Inputs::new(&self.in_force, &self.mirror), Timestamp::from_second(second).unwrap());
        match status::writes(&inputs, outcomes, &mut self.mirror.changed.clone(), now)
            .into_iter()
            .find(|write| write.target.name == name)
        {
            Some(Write { action: Action::Status(status), .. }) => status,
            _ => Value::Null,
        }
    }

    fn status(&self, name: &str) -> Value {
        self.status_at(name, 0)
    }
}

fn parameters() -> Collection {
    Collection::Parameters("shop".to_owned(), "patches".to_owned())
}

/// Each condition as `<type>=<status> <reason>`.
fn conditions(status: &Value) -> Vec<String> {
    let line = |it: &Value| format!("{}={} {}", it["type"], it["status"], it["reason"]).replace('"', "");
    status["conditions"].as_array().into_iter().flatten().map(line).collect()
}

#[test]
fn a_route_is_compared_until_its_status_is_written_and_again_when_that_may_change() {
    let mut cluster = Cluster::with(&[gateway(), route("web")]);
    let plan = |cluster: &mut Cluster| {
        let mut unsettled = std::mem::take(&mut cluster.mirror.changed);
        let outcomes = Outcomes { deployments: &cluster.deployments(), rejected: &BTreeMap::new() };
        let inputs = Inputs::new(&cluster.in_force, &cluster.mirror);
        status::writes(&inputs, outcomes, &mut unsettled, Timestamp::UNIX_EPOCH);
        unsettled.iter().any(|key| key.name == "cart")
    };
    let mut written = route("web");
    written["status"] = cluster.status("cart");
    assert!(plan(&mut cluster));
    cluster.observe(&written);
    assert!(!plan(&mut cluster));
    cluster.observe(&route("web"));
    assert!(plan(&mut cluster), "somebody has wiped the status");

    let changed = |objects: &[Value]| {
        let after = compile(&[&[class("isthmus", config::gateway_api::CONTROLLER)], objects].concat());
        super::inputs::changed_objects(&cluster.in_force, &after).iter().any(|key| key.name == "cart")
    };
    assert!(!changed(&[gateway(), route("web")]));
    assert!(changed(&[route("web")]), "its Gateway is deleted");
}
