//! Reads values of MeshConfig and records what is wrong with them.

use std::collections::BTreeMap;

use mesh::model::ObjectRef;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use super::location::ROOT_NAMESPACE;
use crate::finding::{Code, Finding, codes};
use crate::{object, typed_field};

/// Field, what is wrong with it, and what to write instead.
pub(super) type InvalidField = (&'static str, String, &'static str);

/// The members of an object that Isthmus does not read.
pub(super) type OtherFields = BTreeMap<String, Value>;

/// Reads fields and records findings.
#[derive(Default)]
pub(super) struct FieldReader {
    pub(super) findings: Vec<Finding>,
    /// The findings for which MeshConfig is rejected.
    pub(super) errors: Vec<Finding>,
}

impl FieldReader {
    /// Reports an invalid value of a known field, which rejects MeshConfig.
    pub(super) fn invalid(&mut self, path: &str, message: &str, hint: &str) {
        self.errors.push(finding(path, codes::MESH_CONFIG, message, hint));
        self.unsupported(path, message, hint);
    }

    /// Reports a field or a value that a version of Istio may accept, so the rest of MeshConfig applies.
    pub(super) fn unsupported(&mut self, path: &str, message: &str, hint: &str) {
        self.findings.push(finding(path, codes::MESH_CONFIG, message, hint));
    }

    /// Reports the field `name`, which a version of Istio may accept in addition to the `known` ones.
    pub(super) fn unknown(&mut self, path: &str, name: &str, known: &[&str]) {
        let hint = match federation_crds::nearest(name, known.iter().copied()) {
            Some(meant) => format!("did you mean {meant}?"),
            None => format!("valid fields: {}", known.join(", ")),
        };
        self.unsupported(path, "unknown field", &hint);
    }

    /// Reports the unknown members of an object that has only the `known` ones. A typo of the first of them is invalid
    /// if that field is missing, because the default would take the place of its value.
    pub(super) fn only_members(&mut self, path: &str, value: &Value, known: &[&str]) {
        let hint = format!("valid fields: {}", known.join(", "));
        let Some(members) = value.as_object() else { return self.invalid(path, "is not an object", &hint) };

        let missing = known.first().copied().filter(|main| !members.contains_key(*main));
        for name in members.keys().filter(|name| !known.contains(&name.as_str())) {
            match federation_crds::nearest(name, missing) {
                Some(meant) => {
                    self.invalid(&format!("{path}.{name}"), "unknown field", &format!("did you mean {meant}?"))
                }
                None => self.unknown(&format!("{path}.{name}"), name, known),
            }
        }
    }

    pub(super) fn without_effect(&mut self, path: &str, hint: &str) {
        self.ineffective(path, "has no effect in Isthmus", hint);
    }

    /// Reports a value that Istio may accept, but that has no effect or only part of its effect.
    pub(super) fn ineffective(&mut self, path: &str, message: &str, hint: &str) {
        self.findings.push(finding(path, codes::WITHOUT_EFFECT, message, hint));
    }

    /// Reports telemetry fields that are not read. They are not errors, because each version of Istio adds some.
    pub(super) fn other_fields(&mut self, path: &str, fields: &OtherFields) {
        for name in fields.keys() {
            self.without_effect(&format!("{path}.{name}"), "docs/config/telemetry.md lists the supported fields");
        }
    }

    /// The value, or a finding about a field below `path`.
    pub(super) fn checked<T>(&mut self, path: &str, result: Result<T, InvalidField>) -> Option<T> {
        result.map_err(|(field, why, hint)| self.invalid(&format!("{path}.{field}"), &why, hint)).ok()
    }

    /// Deserializes a top-level field, unless it is absent or null.
    pub(super) fn member<T: serde::de::DeserializeOwned>(
        &mut self,
        members: &Map<String, Value>,
        name: &str,
    ) -> Option<T> {
        self.typed(&format!("data.mesh.{name}"), members.get(name).filter(|value| !value.is_null())?)
    }

    /// Deserializes a value.
    pub(super) fn typed<T: serde::de::DeserializeOwned>(&mut self, path: &str, value: &Value) -> Option<T> {
        let typed = typed_field::deserialize(path, value);
        typed.map_err(|error| self.invalid(&error.path, &error.message, "see Istio's MeshConfig reference")).ok()
    }
}

fn finding(path: &str, code: Code, message: &str, hint: &str) -> Finding {
    let origin = ObjectRef { kind: "ConfigMap".into(), namespace: ROOT_NAMESPACE.into(), name: "istio".into() };
    object::finding(&origin, path, code, message).hint(hint)
}

/// A number of MeshConfig, which is a Protobuf message in JSON: numbers may be strings.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Number(pub(super) u32);

impl<'de> Deserialize<'de> for Number {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum NumberOrText {
            Number(u32),
            Text(String),
        }
        let wrong = || D::Error::custom("must be a number from 0 to 4294967295");
        match NumberOrText::deserialize(deserializer).map_err(|_| wrong())? {
            NumberOrText::Number(number) => Ok(Self(number)),
            NumberOrText::Text(text) => text.parse().map(Self).map_err(|_| wrong()),
        }
    }
}
