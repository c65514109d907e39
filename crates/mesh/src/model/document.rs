//! Reads the documents in which configuration travels, also those of a newer agent (ADR 9). A proxy keeps what it
//! understands and reports the rest:
//!
//! * Of a setting, an unknown field is ignored.
//! * A type with `deny_unknown_fields` would match or allow more without the field, so that the rule, setting or server
//!   around it is left out as a whole. So is one with an unknown value.
//! * Rules about who gets in are made stricter instead (`inbound.rs`).
//! * Where nothing can be left out, the document is rejected, and the proxy continues with its last good one.

mod inbound;
mod step;

use serde::Deserializer;
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_path_to_error::Track;

use step::{Step, child, get, steps, text};

/// Lists and maps of which every element stands alone.
const ELEMENTS: [&str; 17] = [
    "encodings",
    "attached",
    "udp_listeners",
    "routes",
    "clusterset_routes",
    "http",
    "tls",
    "tcp",
    "mirrors",
    "on",
    "limits",
    "listeners",
    "servers",
    "hosts",
    "access_logs",
    "metrics",
    "upsert",
];
/// Settings that can be left out of what contains them.
const SETTINGS: [(&str, &str); 18] = [
    ("http", "cors"),
    // The rule then answers 500 (`HttpRule::require_external_auth`).
    ("http", "external_auth"),
    ("http", "fault"),
    ("http", "retry"),
    ("http", "sessions"),
    ("any", "balancer"),
    ("any", "locality"),
    ("any", "outlier"),
    ("ports", "balancer"),
    ("ports", "locality"),
    ("ports", "outlier"),
    ("inbound", "pool"),
    ("telemetry", "client"),
    ("telemetry", "server"),
    ("client", "tracing"),
    ("server", "tracing"),
    ("access_logs", "filter"),
    ("access_logs", "format"),
];
/// A document with more unknown parts is rejected.
const LEFT_OUT_MAX: usize = 100;

/// Why a document cannot be used, not even in part.
#[derive(Debug, thiserror::Error)]
#[error("{path}: {why}")]
pub struct DocumentError {
    /// Path of the field that could not be read.
    path: String,
    /// What is wrong there.
    why: serde_json::Error,
}

/// Reads a document. The texts name what is not in effect because this version does not know it.
pub fn read_document<T: DeserializeOwned>(bytes: &[u8]) -> Result<(T, Vec<String>), DocumentError> {
    let mut reader = serde_json::Deserializer::from_slice(bytes);
    if let Ok(read) = with_unknown_fields(&mut reader)
        && reader.end().is_ok()
    {
        return Ok(read);
    }
    let document = serde_json::from_slice(bytes).map_err(|why| DocumentError { path: ".".to_owned(), why })?;
    read_parts(document)
}

/// Leaves out one part after the other until the rest can be read.
fn read_parts<T: DeserializeOwned>(mut document: Value) -> Result<(T, Vec<String>), DocumentError> {
    let mut not_understood = Vec::new();
    loop {
        let mut track = Track::new();
        let why = match with_unknown_fields(serde_path_to_error::Deserializer::new(&document, &mut track)) {
            Ok((value, unknown)) => {
                not_understood.extend(unknown);
                return Ok((value, not_understood));
            }
            Err(why) => why,
        };
        let path = track.path();
        let has_room = not_understood.len() < LEFT_OUT_MAX;
        match has_room.then(|| leave_out(&mut document, &steps(&path))).flatten() {
            Some(part) => not_understood.push(format!("{part} ({path}: {why})")),
            None => return Err(DocumentError { path: path.to_string(), why }),
        }
    }
}

/// Deserializes a value, and lists the fields that its type ignores.
fn with_unknown_fields<'de, D: Deserializer<'de>, T: DeserializeOwned>(
    reader: D,
) -> Result<(T, Vec<String>), D::Error> {
    let mut unknown = Vec::new();
    // A closure has another type for each `T`, so the types that documents share would be compiled once for each of them.
    let record: &mut dyn FnMut(serde_ignored::Path<'_>) = &mut |path| unknown.push(field(&path));
    let value = serde_ignored::deserialize(reader, record)?;
    Ok((value, unknown))
}

/// The path of an unknown field; the library marks options and variants on the way by `?`.
fn field(path: &serde_ignored::Path<'_>) -> String {
    path.to_string().replace(".?", "")
}

/// Removes or restricts the smallest part around the path, and returns what it did. `None` if nothing helps.
fn leave_out(document: &mut Value, path: &[Step]) -> Option<String> {
    if inbound::is_about_access(path) {
        return inbound::restrict(document, path);
    }
    let part = (1..=path.len()).rev().map(|length| &path[..length]).find(|part| stands_alone(document, part))?;
    let (last, parents) = part.split_last()?;
    match parents.iter().try_fold(document, child)? {
        Value::Array(elements) => drop(elements.remove(last.name.parse().ok()?)),
        Value::Object(members) => drop(members.remove(&last.name)?),
        _ => return None,
    }
    Some(format!("without {}", text(part)))
}

fn stands_alone(document: &Value, part: &[Step]) -> bool {
    match part {
        // A rule without alternatives would match everything.
        [parents @ .., list, element] if element.is_element && list.name == "matches" => {
            let rule = parents.iter().try_fold(document, |value, step| get(value, step));
            rule.and_then(|rule| rule["matches"].as_array()).is_some_and(|alternatives| alternatives.len() > 1)
        }
        [.., list, element] if element.is_element => ELEMENTS.contains(&list.name.as_str()),
        [parents @ .., setting] => {
            let parent = parents.iter().rfind(|step| !step.is_element).map(|step| step.name.as_str());
            parent.is_some_and(|parent| SETTINGS.contains(&(parent, setting.name.as_str())))
        }
        [] => false,
    }
}

#[cfg(test)]
mod tests;
