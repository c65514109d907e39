//! Deserializes one field of a document that is read field by field, such as MeshConfig or an IstioOperator.

use std::fmt;

use serde::de::DeserializeOwned;
use serde_json::Value;

/// A value that does not fit its type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidValue {
    /// The innermost field that is wrong, such as `spec.tolerations[0].key`; empty for a whole document.
    pub path: String,
    /// What was found, and what was expected.
    pub message: String,
}

impl fmt::Display for InvalidValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.path.is_empty() { f.write_str(&self.message) } else { write!(f, "{}: {}", self.path, self.message) }
    }
}

/// Deserializes the value of the field at `path`, which is empty for a whole document.
pub fn deserialize<T: DeserializeOwned>(path: &str, value: &Value) -> Result<T, InvalidValue> {
    serde_path_to_error::deserialize(value.clone()).map_err(|error| {
        let path = match error.path().to_string() {
            inner if inner == "." => path.to_owned(),
            inner if path.is_empty() || inner.starts_with('[') => format!("{path}{inner}"),
            inner => format!("{path}.{inner}"),
        };
        InvalidValue { path, message: without_secret(error.into_inner().to_string()) }
    })
}

/// Removes the value from serde's message about a wrong type, where it can be an API key: a text in place of a list or a
/// section, and a number in place of a text. These messages are logged.
fn without_secret(message: String) -> String {
    let parts = message.strip_prefix("invalid type: ").and_then(|rest| rest.rsplit_once(", expected "));
    let Some((found, expected)) = parts else { return message };

    let is_collection = ["a sequence", "a map", "struct "].iter().any(|start| expected.starts_with(start));
    match found.split_once(' ') {
        Some(("string", _)) if is_collection => format!("invalid type: string, expected {expected}"),
        Some(("integer", _)) if expected == "a string" => format!("invalid type: integer, expected {expected}"),
        _ => message,
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;

    #[test]
    fn an_error_does_not_quote_what_can_be_a_key() {
        let message = |value| deserialize::<Vec<String>>("headers", &value).unwrap_err().message;

        assert_eq!(message(json!("api-key: sesame")), "invalid type: string, expected a sequence");
        assert_eq!(message(json!([73_519_024])), "invalid type: integer, expected a string");
    }

    #[test]
    fn an_error_has_the_path_of_the_innermost_field() {
        type Lists = BTreeMap<String, Vec<bool>>;
        for (path, value, expected) in [
            ("spec", json!(1), "spec: invalid type"),
            ("spec", json!({"a": [true, 1]}), "spec.a[1]: invalid type"),
            ("", json!({"a": 1}), "a: invalid type"),
            ("", json!(1), "invalid type"),
        ] {
            let error = deserialize::<Lists>(path, &value).unwrap_err().to_string();
            assert!(error.starts_with(expected), "{value}: {error}");
        }
        assert_eq!(deserialize::<Vec<bool>>("spec", &json!([1])).unwrap_err().path, "spec[0]");
    }
}
