//! `serviceEntryVisibility`: how far the ServiceEntries of a namespace may be exported.

use mesh::model::{Labels, Namespace, Visibility};
use serde::Deserialize;
use serde_json::Value;

use super::field_reader::FieldReader;
use super::scoping::NamespaceSelector;
use crate::typed_field;

/// The limits of `exportTo` in ServiceEntries.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct EntryVisibility {
    default_visibility: Limit,
    apply_to_sidecars: bool,
    policies: Vec<Policy>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
enum Limit {
    None,
    Namespace,
    #[default]
    #[serde(alias = "VISIBILITY_UNSPECIFIED")]
    Public,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Policy {
    visibility: Limit,
    matching_rules: Vec<Rule>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Rule {
    namespace_selector: NamespaceSelector,
}

impl EntryVisibility {
    /// Narrows the visibility of a ServiceEntry of the namespace `own`, which has these labels.
    pub(crate) fn limit(&self, exported: Visibility, own: &Namespace, labels: &Labels) -> Visibility {
        let matches = |policy: &&Policy| policy.matching_rules.iter().all(|it| it.namespace_selector.matches(labels));
        match self.policies.iter().find(matches).map_or(self.default_visibility, |policy| policy.visibility) {
            Limit::Public => exported,
            Limit::Namespace if exported.includes(own) => Visibility::Namespaces([own.clone()].into()),
            Limit::Namespace | Limit::None => Visibility::Namespaces([].into()),
        }
    }
}

/// `None` if the setting is only for ambient mode. A setting that cannot be read may forbid any entry, so it hides all.
pub(super) fn read(value: &Value, path: &str, reader: &mut FieldReader) -> Option<EntryVisibility> {
    if value.is_object() && matches!(value["applyToSidecars"], Value::Null | Value::Bool(false)) {
        reader.ineffective(path, "applies only to Istio's ambient mode", "set applyToSidecars: true");
        return None;
    }
    Some(typed_field::deserialize(path, value).unwrap_or_else(|error| {
        reader.invalid(&error.path, &error.message, "see Istio's MeshConfig reference");
        EntryVisibility { default_visibility: Limit::None, ..EntryVisibility::default() }
    }))
}
