//! From the text of one document to untyped objects.

use std::net::Ipv6Addr;

use serde_json::Value;
use serde_saphyr::budget::BudgetBreach;

use super::other_kinds::{is_namespace, is_of_other_kind};
use super::text::FILE_MAX;
use crate::error::ValidationError;

/// Keys, values, lists and maps of one document. Manifests have far more than four bytes for each, so that the size of
/// the file is the limit that users meet.
const NODES_MAX: usize = FILE_MAX / 4;
/// The deepest nesting.
const DEPTH_MAX: usize = 64;

/// The parser's settings for manifests. Its own limits are too low for the list of a large cluster.
pub fn yaml_options() -> serde_saphyr::Options {
    serde_saphyr::options! {
        budget: serde_saphyr::budget! {
            max_nodes: NODES_MAX,
            max_events: 3 * NODES_MAX,
            max_depth: DEPTH_MAX,
            // All items of a list may share one anchor. What aliases expand to has a limit of its own.
            enforce_alias_anchor_ratio: false,
        },
    }
}

/// The objects of a document; a list counts as its items. An error comes with its line in the document, from 0.
pub(super) fn objects(text: &str) -> Result<Vec<Value>, (usize, ValidationError)> {
    parse(text, yaml_options()).or_else(|error| {
        if is_joined(text) {
            return Err(error);
        }
        // Charts repeat labels and leave hashes such as 12e4567 unquoted. In objects that are skipped, that is no matter.
        let mut lenient = yaml_options();
        lenient.duplicate_keys = serde_saphyr::DuplicateKeyPolicy::LastWins;
        lenient.non_finite_float_policy = serde_saphyr::NonFiniteFloatPolicy::AsString;
        parse(text, lenient)
            .ok()
            .filter(|objects| objects.iter().all(|it| is_of_other_kind(it) || is_namespace(it)))
            .ok_or(error)
    })
}

/// Whether a text may be several objects without `---` or `-` between them. Only the last would be seen.
fn is_joined(text: &str) -> bool {
    let kinds = text.lines().filter(|line| line.starts_with("kind:"));
    !matches!(kinds.collect::<Vec<_>>()[..], [only] if !only.contains("List"))
}

fn parse(text: &str, options: serde_saphyr::Options) -> Result<Vec<Value>, (usize, ValidationError)> {
    let mut value: Value = serde_saphyr::from_str_with_options(text, options).map_err(|error| {
        let line = error.location().map_or(0, |location| location.line().saturating_sub(1) as usize);
        (line, explain_yaml_error(&error))
    })?;
    restore_addresses(&mut value);
    let mut objects = Vec::new();
    flatten(value, &mut objects);
    objects.iter_mut().for_each(normalize);
    Ok(objects)
}

/// An API server takes the empty values that templates leave for absent ones, and base64 in lines.
fn normalize(object: &mut Value) {
    let unset = |parent: Option<&mut Value>, fields: &[&str]| {
        if let Some(Value::Object(members)) = parent {
            members.retain(|name, value| {
                !(fields.contains(&name.as_str())
                    && (value.as_str() == Some("") || (name == "targetPort" && *value == 0)))
            });
        }
    };
    unset(object.get_mut("metadata"), &["namespace"]);
    if object["kind"] == "Service" {
        unset(object.get_mut("spec"), &["type", "sessionAffinity", "externalTrafficPolicy"]);
        for port in object.pointer_mut("/spec/ports").and_then(Value::as_array_mut).into_iter().flatten() {
            unset(Some(port), &["protocol", "targetPort"]);
        }
    } else if object["kind"] == "Secret" {
        for (_, value) in object.get_mut("data").and_then(Value::as_object_mut).into_iter().flatten() {
            if let Value::String(base64) = value {
                base64.retain(|character| !matches!(character, '\r' | '\n'));
            }
        }
    }
}

/// Describes why a document cannot be read, without the parser's advice to programmers.
pub fn explain_yaml_error(error: &serde_saphyr::Error) -> ValidationError {
    let error = error.without_snippet();
    match error {
        serde_saphyr::Error::MultipleDocuments { .. } => {
            ValidationError::new("has several YAML documents", "remove `---` and everything after it")
        }
        serde_saphyr::Error::Budget { breach: BudgetBreach::Nodes { .. }, .. } => ValidationError::new(
            format!("has more than {NODES_MAX} keys and values"),
            "split it into several documents",
        ),
        serde_saphyr::Error::Budget { breach: BudgetBreach::Depth { .. }, .. } => {
            ValidationError::new(format!("is nested deeper than {DEPTH_MAX} levels"), "check for unclosed brackets")
        }
        _ => {
            // This hint of the parser is for programmers.
            let message =
                format!("is not valid YAML: {error}").replace(", set DuplicateKeyPolicy in Options if acceptable", "");
            let hint = match message.contains("duplicate") {
                true => "remove one of the two",
                false => "check the indentation, quotes and brackets on this line and the line above",
            };
            ValidationError::new(message, hint)
        }
    }
}

/// In `[fd00::, fd01::]` YAML 1.2 sees maps with the keys `fd00:` and `fd01:`. Their author means addresses.
fn restore_addresses(value: &mut Value) {
    match value {
        Value::Object(members) => members.values_mut().for_each(restore_addresses),
        Value::Array(items) => {
            for item in items {
                match address(item) {
                    Some(address) => *item = Value::String(address),
                    None => restore_addresses(item),
                }
            }
        }
        _ => {}
    }
}

fn address(item: &Value) -> Option<String> {
    let (key, _) = item.as_object().filter(|members| members.len() == 1)?.iter().find(|(_, value)| value.is_null())?;
    Some(format!("{key}:")).filter(|text| text.parse::<Ipv6Addr>().is_ok())
}

/// Lists may contain lists. The items of a `ServiceList`, as an API server returns it, do not repeat their kind.
fn flatten(mut value: Value, objects: &mut Vec<Value>) {
    let item_kind = value["kind"].as_str().and_then(|kind| kind.strip_suffix("List")).map(str::to_owned);
    let api_version = value["apiVersion"].clone();
    match (item_kind, value.get_mut("items")) {
        (Some(kind), Some(Value::Array(items))) => {
            for mut item in std::mem::take(items) {
                if let Some(members) = item.as_object_mut().filter(|_| !kind.is_empty()) {
                    members.entry("apiVersion").or_insert_with(|| api_version.clone());
                    members.entry("kind").or_insert_with(|| kind.as_str().into());
                }
                flatten(item, objects);
            }
        }
        (Some(_), Some(Value::Null)) => {}
        _ => objects.extend(Some(value).filter(|value| !value.is_null())),
    }
}
