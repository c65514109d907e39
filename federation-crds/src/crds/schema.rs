//! The schemas of Istio's kinds as an API server gets them, and whether a stored object survives one.
//!
//! They have names, types and descriptions only. Values are checked by the webhook, whose errors have a hint, and a
//! `default` would change stored objects.

use serde_json::{Map, Value, json};

const PRESERVE: &str = "x-kubernetes-preserve-unknown-fields";

/// What the API server does with a field that a CRD does not describe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Strictness {
    /// The API server rejects the object, or drops the field if the client does not ask for strict validation.
    Strict,
    /// The API server stores every field unchanged.
    Lenient,
}

/// The schema of a whole object, given the generated one of its `spec`.
pub(super) fn of_object(spec: &Value, strictness: Strictness) -> Value {
    // Istio may have written the status, with fields of its own.
    let status =
        json!({"type": "object", "description": "Status conditions: Programmed and Findings.", PRESERVE: true});
    json!({"type": "object", "properties": {"spec": reduced(spec, strictness), "status": status}})
}

fn reduced(schema: &Value, strictness: Strictness) -> Value {
    let mut result = Map::new();
    let words: Vec<&str> = schema["enum"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let words = (!words.is_empty()).then(|| format!("One of {}.", words.join(", ")));
    let description: Vec<&str> = schema["description"].as_str().into_iter().chain(words.as_deref()).collect();
    if !description.is_empty() {
        result.insert("description".to_owned(), json!(description.join(" ").replace('\n', " ")));
    }
    match (schema["type"].as_str(), strictness) {
        (Some(kind), Strictness::Strict) if schema[PRESERVE] != true => result.insert("type".to_owned(), json!(kind)),
        _ => result.insert(PRESERVE.to_owned(), json!(true)),
    };
    if let Some(properties) = schema["properties"].as_object() {
        let properties = properties.iter().map(|(name, member)| (name.clone(), reduced(member, strictness)));
        result.insert("properties".to_owned(), properties.collect());
    }
    for part in ["items", "additionalProperties"].into_iter().filter(|part| schema[part].is_object()) {
        result.insert(part.to_owned(), reduced(&schema[part], strictness));
    }
    Value::Object(result)
}

/// The first field of a value that a schema would drop or reject.
pub(super) fn misfit(schema: &Value, value: &Value, path: &str) -> Option<String> {
    match (schema["type"].as_str(), value) {
        _ if schema[PRESERVE] == true => None,
        (Some("object"), Value::Object(members)) => {
            members.iter().filter(|(_, member)| !member.is_null()).find_map(|(name, member)| {
                let schema = schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]);
                misfit(schema, member, &format!("{path}.{name}"))
            })
        }
        (Some("array"), Value::Array(items)) => items
            .iter()
            .enumerate()
            .find_map(|(index, item)| misfit(&schema["items"], item, &format!("{path}[{index}]"))),
        (Some("string"), Value::String(_)) | (Some("boolean"), Value::Bool(_)) | (Some("number"), Value::Number(_)) => {
            None
        }
        (Some("integer"), Value::Number(number)) if number.is_i64() => None,
        _ => Some(path.to_owned()),
    }
}
