//! Walks over the keys of values as JSON.

use anyhow::Result;
use federation_crds::nearest;
use hint::Hint;
use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde_json::Value;

pub(super) const KEYS_HINT: &str = "docs/install/settings.md lists the supported keys";

/// Rejects a key that the document does not have, even if its value is `null` or empty.
pub(super) fn check_known<T: JsonSchema>(patch: &Value) -> Result<()> {
    let settings = SchemaSettings::draft07().with(|settings| settings.inline_subschemas = true);
    check_in_schema(&settings.into_generator().into_root_schema_for::<T>().to_value(), patch, "values")
}

fn check_in_schema(schema: &Value, value: &Value, path: &str) -> Result<()> {
    match (value, schema["properties"].as_object()) {
        (Value::Array(items), _) => (0..)
            .zip(items)
            .try_for_each(|(index, it)| check_in_schema(&schema["items"], it, &format!("{path}[{index}]"))),
        (Value::Object(members), Some(known)) => members.iter().try_for_each(|(key, member)| match known.get(key) {
            Some(schema) => check_in_schema(schema, member, &format!("{path}.{key}")),
            None => Err(unknown(&format!("{path}.{key}"), nearest(key, known.keys().map(String::as_str)))),
        }),
        _ => Ok(()),
    }
}

/// Rejects a key that is `written` but was not `read`. Kubernetes' own types have no schema here, and skip such keys.
pub(super) fn check_read(written: &Value, read: &Value) -> Result<()> {
    skipped(written, read, "values").map_or(Ok(()), |path| Err(unknown(&path, None)))
}

fn skipped(written: &Value, read: &Value, path: &str) -> Option<String> {
    match written {
        Value::Object(members) => {
            members.iter().find_map(|(key, it)| skipped(it, &read[key], &format!("{path}.{key}")))
        }
        Value::Array(items) => {
            items.iter().enumerate().find_map(|(index, it)| skipped(it, &read[index], &format!("{path}[{index}]")))
        }
        // A switch that is off may be left out of what is read.
        Value::Null | Value::Bool(false) => None,
        _ => read.is_null().then(|| path.to_owned()),
    }
}

fn unknown(path: &str, meant: Option<&str>) -> anyhow::Error {
    let hint = meant.map_or_else(|| KEYS_HINT.to_owned(), |key| format!("did you mean {key}?"));
    Hint::error(format!("{path}: unknown field"), hint)
}

/// People write resource quantities as numbers, and Kubernetes' type reads only text.
pub(super) fn quote_quantities(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(quote_quantities),
        Value::Object(members) => {
            for (key, member) in members {
                match key.as_str() {
                    "resources" | "sidecarResources" => quote_numbers(member),
                    "config" | "meshConfig" => {}
                    _ => quote_quantities(member),
                }
            }
        }
        _ => {}
    }
}

fn quote_numbers(value: &mut Value) {
    match value {
        Value::Number(number) => *value = number.to_string().into(),
        Value::Object(members) => members.values_mut().for_each(quote_numbers),
        _ => {}
    }
}

pub(super) fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.retain(|_, member| !member.is_null());
            members.values_mut().for_each(remove_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}

/// Removes the keys whose values are `null` or an empty list.
pub(super) fn remove_absent(value: &mut Value) {
    if let Value::Object(members) = value {
        members.retain(|_, member| !member.is_null() && member.as_array().is_none_or(|items| !items.is_empty()));
        members.values_mut().for_each(remove_absent);
    }
}
