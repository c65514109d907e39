//! Takes fields out of a spec, so that what is left is exactly what has no effect.

use std::collections::BTreeSet;

use anyhow::Result;
use config::typed_field;
use hint::Hint;
use k8s_openapi::api::core::v1::ResourceRequirements;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::overlay::merge;
use super::{PodOptions, Quantities};
use crate::kubernetes::values::without_nulls;

/// A part of a spec.
pub(super) struct Fields {
    /// Where it stands, such as `spec.components.pilot`.
    pub(super) path: String,
    pub(super) value: Value,
}

impl Fields {
    /// The member at a path with dots; `null` if there is none.
    pub(super) fn take(&mut self, path: &str) -> Self {
        let value = path.split('.').try_fold(&mut self.value, |value, key| value.get_mut(key)).map(Value::take);
        Self { path: format!("{}.{path}", self.path), value: value.unwrap_or_default() }
    }

    /// Like `take`, but deserializes the value.
    pub(super) fn get<T: DeserializeOwned + Serialize>(&mut self, path: &str) -> Result<Option<T>> {
        self.take(path).parse()
    }

    /// Kubernetes' types skip fields that they do not know, so what is read is compared with what was written.
    pub(super) fn parse<T: DeserializeOwned + Serialize>(&self) -> Result<Option<T>> {
        let hint = "docs/install/profiles.md lists the supported fields";
        // A `null` has removed what was installed at its place.
        let typed = typed_field::deserialize::<Option<T>>(&self.path, &without_nulls(&self.value)?);
        let typed = typed.map_err(|error| Hint::error(error.to_string(), hint))?;

        let read = BTreeSet::from_iter(Self { path: self.path.clone(), value: serde_json::to_value(&typed)? }.leaves());
        match self.leaves().into_iter().find(|leaf| !read.contains(leaf)) {
            Some(leaf) => Err(Hint::error(format!("{leaf}: unknown field"), hint)),
            None => Ok(typed),
        }
    }

    /// The elements of a list.
    pub(super) fn elements(self) -> Result<Vec<Self>> {
        let element = |(index, value)| Self { path: format!("{}[{index}]", self.path), value };
        match &self.value {
            Value::Null => Ok(Vec::new()),
            Value::Array(elements) => Ok(elements.iter().cloned().enumerate().map(element).collect()),
            _ => Err(self.refuse("expected a list", "begin each element with a dash")),
        }
    }

    pub(super) fn refuse(&self, why: impl std::fmt::Display, hint: &str) -> anyhow::Error {
        Hint::error(format!("{}: {why}", self.path), hint)
    }

    /// The paths of all values that are still there.
    pub(super) fn leaves(&self) -> Vec<String> {
        let mut leaves = Vec::new();
        add_leaves(&self.value, self.path.clone(), &mut leaves);
        leaves
    }

    /// Resources over defaults, as Helm merges them.
    pub(super) fn quantities(mut self, defaults: &Quantities) -> Result<Quantities> {
        let mut merged = json!(defaults);
        if !self.value.is_null() {
            merge(&mut merged, self.value.take());
        }
        if let Some(kinds) = merged.as_object_mut() {
            kinds.retain(|_, quantities| !quantities.is_null());
            for quantities in kinds.values_mut() {
                quantities.as_object_mut().into_iter().for_each(|all| all.retain(|_, quantity| !quantity.is_null()));
                quote_numbers(quantities);
            }
        }
        self.value = merged;
        let Quantities { requests, limits } = self.parse()?.unwrap_or_default();
        let resources = injection::Resources { requests, limits };
        resources.check().map_err(|why| self.refuse(why, injection::Resources::HINT))?;
        Ok(Quantities { requests: resources.requests, limits: resources.limits })
    }

    /// What `k8s` of every component has.
    pub(super) fn pod_options(&mut self) -> Result<PodOptions> {
        let quantities = self.take("k8s.resources").quantities(&Quantities::default())?;
        let resources: ResourceRequirements = serde_json::from_value(json!(quantities))?;
        Ok(PodOptions {
            replicas: self.get("k8s.replicaCount")?,
            resources: (quantities != Quantities::default()).then_some(resources),
            node_selector: self.get("k8s.nodeSelector")?,
            tolerations: self.get("k8s.tolerations")?,
            affinity: self.get("k8s.affinity")?,
            priority_class_name: self.get("k8s.priorityClassName")?,
            annotations: self.get("k8s.podAnnotations")?.unwrap_or_default(),
            labels: self.get("k8s.podLabels")?.unwrap_or_default(),
        })
    }
}

/// People write quantities as numbers.
fn quote_numbers(quantities: &mut Value) {
    let numbers = quantities.as_object_mut().into_iter().flatten().filter(|(_, it)| it.is_number());
    numbers.for_each(|(_, it)| *it = it.to_string().into());
}

fn add_leaves(value: &Value, path: String, leaves: &mut Vec<String>) {
    match value {
        Value::Null => {}
        Value::Object(members) => members.iter().for_each(|(key, it)| add_leaves(it, format!("{path}.{key}"), leaves)),
        Value::Array(elements) => {
            (0..).zip(elements).for_each(|(at, it)| add_leaves(it, format!("{path}[{at}]"), leaves))
        }
        _ => leaves.push(path),
    }
}
