//! The revisions of Istio, each with its own MeshConfig.

use std::collections::{BTreeMap, BTreeSet};

use federation_crds::{ConfigMap, Manifest};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use mesh::CollectTree as _;
use mesh::model::ObjectRef;
use serde_json::{Map, Value, json};

use super::objects::reference;
use super::report::Unlisted;
use super::workloads::{DEFAULT_REVISION, Membership, REVISION_LABEL};
use crate::finding::{Finding, codes};
use crate::mesh_config::{MeshConfig, ROOT_NAMESPACE};
use crate::object::finding;

/// One control plane of Istio.
pub(super) struct Revision {
    /// `None` for the defaults, which stand in if no MeshConfig was found.
    pub(super) name: Option<String>,
    /// Its ConfigMap.
    pub(super) origin: ObjectRef,
    /// Its MeshConfig in the place where Isthmus reads it.
    pub(super) manifest: Manifest,
    pub(super) config: MeshConfig,
    /// Whether Isthmus would read other settings.
    is_elsewhere: bool,
}

/// The revisions of a cluster; at least one.
pub(super) fn all(objects: &[Value]) -> Vec<Revision> {
    let read_by_isthmus =
        ObjectRef { kind: "ConfigMap".into(), namespace: ROOT_NAMESPACE.into(), name: "istio".into() };
    let maps = objects.iter().filter(|object| object["kind"] == "ConfigMap");
    let maps: BTreeMap<ObjectRef, &Value> = maps.map(|map| (reference(map), map)).collect_tree();
    let text = maps.get(&read_by_isthmus).and_then(|map| map["data"]["mesh"].as_str());
    let in_effect = Revision::new(None, read_by_isthmus, text.unwrap_or_default());
    let revision = |(origin, map): (ObjectRef, &Value)| {
        let label = map["metadata"]["labels"][REVISION_LABEL].as_str();
        let name = label.or((origin == in_effect.origin).then_some(DEFAULT_REVISION))?;
        let revision = Revision::new(Some(name.to_owned()), origin, map["data"]["mesh"].as_str()?);
        Some(Revision { is_elsewhere: revision.config != in_effect.config, ..revision })
    };
    let found: Vec<Revision> = maps.into_iter().filter_map(revision).collect();
    if found.is_empty() { vec![in_effect] } else { found }
}

/// The MeshConfigs that proxies use, but that the cluster does not have.
pub(super) fn missing<'a>(all: &[Revision], members: impl Iterator<Item = &'a Membership>) -> Vec<Unlisted> {
    let mut names: BTreeSet<&str> = members.flat_map(|member| &member.running).map(String::as_str).collect_tree();
    if names.is_empty() && all.iter().all(|revision| revision.name.is_none()) {
        names.insert(DEFAULT_REVISION);
    }
    let unlisted = |name| Unlisted {
        resource: "MeshConfig".to_owned(),
        message: format!("found no ConfigMap with the key mesh and the label {REVISION_LABEL}={name}"),
        hint: "check that this cluster runs Istio; copy the ConfigMap of an external control plane into it, and \
               restart the pods of a removed revision"
            .to_owned(),
    };
    names.into_iter().filter(|name| !is_known(name, all)).map(unlisted).collect()
}

fn is_known(name: &str, all: &[Revision]) -> bool {
    all.iter().any(|revision| revision.name.as_deref() == Some(name))
}

impl Revision {
    fn new(name: Option<String>, origin: ObjectRef, text: &str) -> Self {
        let fields = serde_saphyr::from_str::<Option<Map<String, Value>>>(text).ok().map(Option::unwrap_or_default);
        let text = fields.map_or_else(|| text.to_owned(), serving_istios_class);
        let metadata =
            ObjectMeta { name: Some("istio".into()), namespace: Some(ROOT_NAMESPACE.into()), ..ObjectMeta::default() };
        let map = ConfigMap { metadata, data: Some([("mesh".to_owned(), text)].into()), ..ConfigMap::default() };
        let manifest = Manifest::ConfigMap(map.into());
        let config = MeshConfig::read(std::slice::from_ref(&manifest), &mut Vec::new());
        Self { name, origin, manifest, config, is_elsewhere: false }
    }

    /// Whether a namespace uses this revision. If the namespace names none, or only a tag, any revision may serve it.
    pub(super) fn may_serve(&self, member: &Membership, all: &[Self]) -> bool {
        let mut named = member.running.iter().chain(&member.requested).filter(|name| is_known(name, all)).peekable();
        named.peek().is_none() || named.any(|name| Some(name) == self.name.as_ref())
    }

    pub(super) fn misplaced(&self) -> Option<Finding> {
        let message =
            format!("Isthmus reads only the ConfigMap {ROOT_NAMESPACE}/istio, which is missing or has other settings");
        let found = finding(&self.origin, "data.mesh", codes::MESH_CONFIG_ELSEWHERE, message);
        self.is_elsewhere.then(|| found.hint("copy data.mesh into that ConfigMap"))
    }
}

/// Without this setting, the Gateways of Istio's class and their routes would not be checked.
fn serving_istios_class(mut fields: Map<String, Value>) -> String {
    if let section @ (Value::Null | Value::Object(_)) = fields.entry("isthmus").or_insert(Value::Null) {
        section["istioGatewayClass"] = json!("serve");
    }
    Value::Object(fields).to_string()
}
