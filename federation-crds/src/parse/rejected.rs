//! What can still be read of a rejected object.

use serde_json::{Map, Value};

use super::salvage;
use crate::manifest::{Kind, Manifest};
use crate::schema::respell::{fields, respell, respell_keys};
use crate::suggest::nearest;
use crate::{is_of_other_kind, schema, unsupported_kinds, validate};

/// A rejected object whose kind and namespace can be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rejected {
    /// The kind that it names, or that it is a typo of.
    pub kind: Kind,
    /// Its namespace.
    pub namespace: String,
    /// `None` if its name cannot be read.
    pub name: Option<String>,
    /// The object with misspelled keys corrected. Any of its values may be invalid.
    pub object: Value,
    /// Whether a field that `spec` lacks was certainly left out, and is not hidden in an unknown key or a syntax error.
    pub is_complete: bool,
}

impl Rejected {
    /// Reads an object of a known kind.
    pub fn new(kind: Kind, object: Value) -> Option<Self> {
        let mut object = schema::without_nulls(object);
        object.as_object_mut()?.remove("status");
        respell(kind.schema(), &mut object);

        let is_complete =
            has_only_fields_of(kind.schema(), &object) && has_only_fields_of(spec_schema(kind), &object["spec"]);
        let name = Self::word(&object["metadata"]["name"]).map(str::to_owned);
        Some(Self { kind, namespace: namespace(kind, &object)?, name, object, is_complete })
    }

    /// Reads a valid object that is not applied.
    pub fn of_manifest(manifest: &Manifest) -> Option<Self> {
        Self::new(manifest.kind(), manifest.to_json().ok()?)
    }

    /// The text of a value, even if it is written as a list of one.
    pub fn word(value: &Value) -> Option<&str> {
        match value.as_array().map(Vec::as_slice) {
            Some([only]) => only.as_str(),
            _ => value.as_str(),
        }
    }

    /// Reads an object of a file.
    pub(super) fn of_value(mut object: Value) -> Option<Self> {
        respell_keys(&["apiVersion", "kind", "metadata", "spec"], object.as_object_mut()?);
        Self::new(kind(&object)?, object)
    }

    /// Reads the objects of a document that is not valid YAML.
    pub(super) fn of_text(text: &str) -> Vec<Self> {
        let objects = salvage::objects(text).into_iter().filter(|it| !is_of_other_kind(it));
        objects.filter_map(Self::of_value).map(|it| Self { is_complete: false, ..it }).collect()
    }
}

fn kind(object: &Value) -> Option<Kind> {
    let [api_version, name] = ["apiVersion", "kind"].map(|field| Rejected::word(&object[field]).unwrap_or_default());
    if unsupported_kinds::advice(api_version, name).is_some() {
        return None;
    }

    let group = api_version.split('/').next().unwrap_or_default();
    let named = nearest(name, Kind::ALL.iter().map(|kind| kind.as_str()));
    let Some(kind) = Kind::ALL.iter().copied().find(|kind| Some(kind.as_str()) == named) else {
        return kind_by_fields(group, &object["spec"]);
    };

    // Other projects have an AuthorizationPolicy and a RateLimitPolicy too.
    let is_of_mesh = !group.contains('.') || group.contains("istio") || group.contains("isthmus");
    (is_of_mesh || nearest(group, [kind.descriptor().api.group]).is_some()).then_some(kind)
}

/// The kind of a group that has all fields of `spec`. Of Istio's security kinds, AuthorizationPolicy is tried first.
fn kind_by_fields(group: &str, spec: &Value) -> Option<Kind> {
    let mut of_group = Kind::ALL.iter().rev().copied().filter(|kind| kind.descriptor().api.group == group);
    of_group.find(|kind| has_only_fields_of(spec_schema(*kind), spec))
}

/// `None` if the object may be meant for any namespace.
fn namespace(kind: Kind, object: &Value) -> Option<String> {
    let metadata = &object["metadata"];
    if let Some(written) = metadata.get("namespace").or_else(|| object.get("namespace")) {
        return Rejected::word(written).map(str::to_ascii_lowercase).filter(|name| validate::is_label(name));
    }

    let known = fields(&kind.schema()["properties"]["metadata"]);
    let may_be_namespace = |(key, value): (&String, &Value)| value.is_string() && !known.contains(&key.as_str());
    let is_omitted = metadata.as_object().map_or(metadata.is_null(), |all| !all.iter().any(may_be_namespace));
    is_omitted.then(|| "default".to_owned())
}

fn spec_schema(kind: Kind) -> &'static Value {
    &kind.schema()["properties"]["spec"]
}

fn has_only_fields_of(schema: &Value, value: &Value) -> bool {
    let known = fields(schema);
    value.as_object().map(Map::keys).is_some_and(|mut keys| keys.all(|key| known.contains(&key.as_str())))
}
