//! The settings that limit what namespaces see of each other: the defaults of `exportTo`, and `discoverySelectors`.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use mesh::model::{Labels, Namespace};
use serde::Deserialize;
use serde_json::Value;

use super::field_reader::FieldReader;
use crate::object::has_labels;

/// `exportTo` of the objects that have none. An empty list means every namespace.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ExportDefaults {
    /// Default `exportTo` of Services, imported services and ServiceEntries.
    pub services: Vec<String>,
    /// Default `exportTo` of VirtualServices.
    pub virtual_services: Vec<String>,
    /// Default `exportTo` of DestinationRules.
    pub destination_rules: Vec<String>,
}

/// A label selector of Kubernetes. A misspelt field is an error, because an empty selector matches everything.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NamespaceSelector {
    #[serde(default)]
    match_labels: Labels,
    #[serde(default)]
    match_expressions: Vec<Requirement>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
struct Requirement {
    key: String,
    operator: Operator,
    #[serde(default)]
    values: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
enum Operator {
    In,
    NotIn,
    Exists,
    DoesNotExist,
}

impl NamespaceSelector {
    /// `None` if the selector has an unknown operator.
    pub(crate) fn of(selector: &LabelSelector) -> Option<Self> {
        Self::deserialize(serde_json::to_value(selector).ok()?).ok()
    }

    /// Whether a namespace with these labels is selected.
    pub(crate) fn matches(&self, labels: &Labels) -> bool {
        let holds = |Requirement { key, operator, values }: &Requirement| match (operator, labels.get(key)) {
            (Operator::In, value) => value.is_some_and(|value| values.contains(value)),
            (Operator::NotIn, value) => value.is_none_or(|value| !values.contains(value)),
            (Operator::Exists, value) => value.is_some(),
            (Operator::DoesNotExist, value) => value.is_none(),
        };
        has_labels(labels, &self.match_labels) && self.match_expressions.iter().all(holds)
    }
}

/// Reads a default of `exportTo`. An invalid list is ignored as a whole.
pub(super) fn export_to(value: &Value, path: &str, reader: &mut FieldReader) -> Vec<String> {
    let names: Vec<String> = reader.typed::<Option<_>>(path, value).flatten().unwrap_or_default();
    let is_valid = |name: &String| ["*", ".", "~"].contains(&name.as_str()) || Namespace::new(name.as_str()).is_ok();
    let Some(index) = names.iter().position(|name| !is_valid(name)) else { return names };
    let hint = "use a namespace name, \".\" for the object's own namespace, \"*\" for all namespaces or \"~\" for none";
    reader.invalid(&format!("{path}[{index}]"), &format!("invalid namespace {:?}", names[index]), hint);
    Vec::new()
}
