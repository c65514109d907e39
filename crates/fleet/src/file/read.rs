//! Reads an untyped value and collects its validation errors.

use std::collections::BTreeMap;

use federation_crds::nearest;
use mesh::CollectTree as _;
use mesh::model::NameError;
use serde_json::{Map, Value};
use wan::Problem;

/// One mapping of the file, with its path.
pub(super) struct Reader<'a> {
    path: String,
    map: &'a Map<String, Value>,
}

impl<'a> Reader<'a> {
    /// Opens a mapping and reports unknown fields.
    pub(super) fn open(
        path: &str,
        value: &'a Value,
        allowed: &[&str],
        problems: &mut Vec<Problem>,
    ) -> Option<Reader<'a>> {
        let Some(map) = value.as_object() else {
            let location = if path.is_empty() { "(the file)" } else { path };
            let hint = format!("use the fields {}", allowed.join(", "));
            report(problems, location, format!("expected fields, found {}", kind(value)), hint);
            return None;
        };
        let reader = Reader { path: path.to_owned(), map };
        for name in map.keys().filter(|name| !allowed.contains(&name.as_str())) {
            let hint = match nearest(name, allowed.iter().copied()) {
                Some(similar) => format!("did you mean `{similar}`?"),
                None => format!("the fields here are {}", allowed.join(", ")),
            };
            report(problems, &reader.at(name), "unknown field".to_owned(), hint);
        }
        Some(reader)
    }

    /// The full path of a field of this mapping.
    pub(super) fn at(&self, field: &str) -> String {
        if self.path.is_empty() { field.to_owned() } else { format!("{}.{field}", self.path) }
    }

    /// The raw value of a field; `null` counts as absent.
    pub(super) fn get(&self, field: &str) -> Option<&'a Value> {
        self.map.get(field).filter(|value| !value.is_null())
    }

    /// Reports that a field is missing.
    pub(super) fn missing(&self, field: &str, hint: &str, problems: &mut Vec<Problem>) {
        report(problems, &self.at(field), "the field is required".to_owned(), hint.to_owned());
    }

    /// A string; numbers and booleans are rejected with the hint to quote them.
    pub(super) fn text(&self, field: &str, problems: &mut Vec<Problem>) -> Option<String> {
        let value = self.get(field)?;
        text(&self.at(field), value, problems)
    }

    /// A whole number between two bounds.
    pub(super) fn number(&self, field: &str, (low, high): (u64, u64), problems: &mut Vec<Problem>) -> Option<u64> {
        let value = self.get(field)?;
        match value.as_u64() {
            Some(number) if (low..=high).contains(&number) => Some(number),
            _ => {
                let found = if value.is_number() { value.to_string() } else { kind(value).to_owned() };
                let hint = format!("use a whole number from {low} to {high}");
                report(
                    problems,
                    &self.at(field),
                    format!("expected a number from {low} to {high}, found {found}"),
                    hint,
                );
                None
            }
        }
    }

    /// True or false.
    pub(super) fn flag(&self, field: &str, problems: &mut Vec<Problem>) -> Option<bool> {
        let value = self.get(field)?;
        if value.as_bool().is_none() {
            let message = format!("expected true or false, found {}", kind(value));
            report(problems, &self.at(field), message, "use true or false without quotes".to_owned());
        }
        value.as_bool()
    }

    /// A list; absent is empty.
    pub(super) fn list(&self, field: &str, problems: &mut Vec<Problem>) -> Vec<(String, &'a Value)> {
        let Some(value) = self.get(field) else { return Vec::new() };
        let Some(items) = value.as_array() else {
            let message = format!("expected a list, found {}", kind(value));
            report(problems, &self.at(field), message, "begin each item with `- `".to_owned());
            return Vec::new();
        };
        items.iter().enumerate().map(|(index, item)| (format!("{}[{index}]", self.at(field)), item)).collect()
    }

    /// A mapping of strings.
    pub(super) fn texts(&self, field: &str, problems: &mut Vec<Problem>) -> Option<BTreeMap<String, String>> {
        let value = self.get(field)?;
        let Some(map) = value.as_object() else {
            let message = format!("expected key: value pairs, found {}", kind(value));
            report(problems, &self.at(field), message, "for example {app: web, version: v1}".to_owned());
            return None;
        };
        let pair = |(key, value): (&String, &Value)| {
            Some((key.clone(), text(&format!("{}.{key}", self.at(field)), value, problems)?))
        };
        Some(map.iter().filter_map(pair).collect_tree())
    }
}

/// A string at a path.
pub(super) fn text(path: &str, value: &Value, problems: &mut Vec<Problem>) -> Option<String> {
    if !value.is_string() {
        let message = format!("expected text, found {}", kind(value));
        report(problems, path, message, "put quotes around it if it is meant as text".to_owned());
    }
    value.as_str().map(str::to_owned)
}

/// Converts a name error to a problem of its field.
pub(super) fn name<T>(path: &str, parsed: Result<T, NameError>, problems: &mut Vec<Problem>) -> Option<T> {
    parsed
        .map_err(|error| {
            let message = format!("{} {:?} is not valid", error.what, error.value);
            report(problems, path, message, error.why.to_owned());
        })
        .ok()
}

/// Records one problem.
pub(super) fn report(problems: &mut Vec<Problem>, field: &str, message: String, hint: String) {
    problems.push(Problem::new(field, message, hint));
}

fn kind(value: &Value) -> &'static str {
    match value {
        Value::Null => "nothing",
        Value::Bool(_) => "a boolean",
        Value::Number(_) => "a number",
        Value::String(_) => "text",
        Value::Array(_) => "a list",
        Value::Object(_) => "a mapping",
    }
}
