//! Objects that were in effect and that this build cannot read.

use federation_crds::Kind;
use federation_crds::istio::PolicyTargetReference;
use mesh::CollectTree as _;
use mesh::model::{Labels, ObjectRef};
use serde::Deserialize as _;
use serde_json::Value;

/// An object that was in effect and cannot be read any more. It stays lost until somebody fixes or deletes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LostObject {
    /// `None` if not even its name can be read.
    pub object: Option<ObjectRef>,
    /// Where it is, and what is wrong with it.
    pub error: String,
    /// Set on Kubernetes. Whoever wrote it there may own only its namespace, and must not be able to hold up more than the
    /// object could configure.
    pub outline: Option<Outline>,
}

/// What an object applies to, as far as that can be read. Whatever cannot is left out, and that only widens it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Outline {
    pub(crate) labels: Labels,
    pub(crate) targets: Vec<PolicyTargetReference>,
    /// Empty: any.
    pub(crate) hosts: Vec<String>,
}

impl LostObject {
    pub(crate) fn kind(&self) -> Option<Kind> {
        Some(crate::key_of(self.object.as_ref()?)?.kind)
    }
}

impl Outline {
    /// Reads a `spec` of any content.
    pub fn of(kind: Kind, spec: &Value) -> Self {
        let selector = &spec[if kind == Kind::Sidecar { "workloadSelector" } else { "selector" }];
        // Authors confuse the forms that the kinds have.
        let labels = selector.get("matchLabels").or_else(|| selector.get("labels")).unwrap_or(selector);
        let label = |(key, value): (&String, &Value)| Some((key.clone(), value.as_str()?.to_owned()));
        let labels: Labels = labels.as_object().into_iter().flatten().filter_map(label).collect_tree();
        let targets = match (&spec["targetRef"], &spec["targetRefs"]) {
            (Value::Null, several) => Vec::deserialize(several).ok(),
            (one, Value::Null) => PolicyTargetReference::deserialize(one).ok().map(|one| vec![one]),
            _ => None,
        };
        let hosts = match kind {
            Kind::DestinationRule => spec["host"].as_str().map(|host| vec![host.to_owned()]),
            Kind::ClusterTrafficPolicy => Vec::deserialize(&spec["services"]).ok(),
            _ => Vec::deserialize(&spec["hosts"]).ok(),
        };
        let hosts = hosts.unwrap_or_default();
        let names_targets = !spec["targetRef"].is_null() || !spec["targetRefs"].is_null();
        // With both, it is unknown which of them was in effect.
        if names_targets && !labels.is_empty() {
            return Self { hosts, ..Self::default() };
        }
        Self { labels, targets: targets.unwrap_or_default(), hosts }
    }
}
