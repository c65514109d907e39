//! Mistakes that leave MeshConfig valid YAML, but turn a field into an unknown key: a missing space, or lost indentation.

use serde_json::{Map, Value};

/// The fields that restrict, or on which DENY rules depend, with the keys that belong below each.
const MEMBERS: &[(&str, &[&str])] = &[
    ("outboundTrafficPolicy", &["mode", "tls"]),
    ("pathNormalization", &["normalization"]),
    ("serviceEntryVisibility", &["applyToSidecars", "defaultVisibility", "policies"]),
    ("discoverySelectors", &["matchLabels", "matchExpressions"]),
    ("defaultConfig", &["gatewayTopology", "numTrustedProxies", "proxyProtocol"]),
    ("gatewayTopology", &["numTrustedProxies", "proxyProtocol"]),
    ("isthmus", &super::isthmus::FIELDS),
];

/// A key that no version of Istio can have in its place.
pub(crate) struct Slip {
    /// The keys from the top level down to this one.
    pub(crate) path: Vec<String>,
    /// The top-level field that it was meant to set.
    pub(crate) field: String,
    pub(super) message: &'static str,
    pub(super) hint: String,
}

/// The slips among the top-level fields, and within those that restrict.
pub(crate) fn slips(members: &Map<String, Value>) -> Vec<Slip> {
    below(&[], members)
}

fn below(outer: &[String], members: &Map<String, Value>) -> Vec<Slip> {
    let mut found = Vec::new();
    for (key, value) in members {
        let path = [outer, std::slice::from_ref(key)].concat();
        if let Some((meant, message, hint)) = joined_to_value(key).or_else(|| unindented(key, members)) {
            let field = outer.first().map_or(meant, String::as_str).to_owned();
            found.push(Slip { path, field, message, hint });
        } else if let Some(inner) = value.as_object().filter(|_| MEMBERS.iter().any(|(name, _)| name == key)) {
            found.extend(below(&path, inner));
        }
    }
    found
}

/// The field that a key was meant to set, a message and a hint.
type Diagnosis<'a> = (&'a str, &'static str, String);

/// YAML reads `a:{b: c}` as the key `a:{b`, and `{a:b}` as the key `a:b`.
fn joined_to_value(key: &str) -> Option<Diagnosis<'_>> {
    let (name, _) = key.split_once([':', ' ', '=', '{', '['])?;
    Some((name, "is not a field name", format!("put a colon and a space after {name}")))
}

/// A key that is next to the field that it belongs below.
fn unindented(key: &str, siblings: &Map<String, Value>) -> Option<Diagnosis<'static>> {
    let (field, _) = MEMBERS.iter().find(|(field, members)| members.contains(&key) && siblings.contains_key(*field))?;
    Some((field, "is not indented", format!("indent it below {field}")))
}
