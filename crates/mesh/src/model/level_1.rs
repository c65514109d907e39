//! Documents for proxies of level 1, which reject a resource because of one name that they do not know (ADR 9).
//!
//! The agent does for them what later proxies do themselves. It disguises every name that is not in `level_1.txt`, so
//! that [`read_document`] does not know it either, and writes what that keeps. Rules about access thus become stricter in
//! the same way, and a new field needs no code here.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::document::read_document;
use super::policy::{ServiceConfig, WorkloadConfig};

/// Put before a name, so that no type knows it.
const DISGUISE: &str = "newer~";
/// The one type of text that has more values than it had.
const HOST_PATTERN: &str = "HostPattern";

static LEVEL_1: LazyLock<Schema<'static>> = LazyLock::new(|| Schema::parse(include_str!("level_1.txt")));

/// A configuration that travels as one document.
pub trait Document: Serialize + DeserializeOwned {
    /// Its type in the schema of level 1.
    const TYPE: &'static str;
}

impl Document for ServiceConfig {
    const TYPE: &'static str = "ServiceConfig";
}

impl Document for WorkloadConfig {
    const TYPE: &'static str = "WorkloadConfig";
}

/// The document without what proxies of level 1 do not know, and texts that name it.
///
/// `None` if it is to be sent as it is: they know all of it, or nothing can be left out safely, so that they must reject
/// it and keep their last good one.
pub fn document_for_level_1<T: Document>(bytes: &[u8]) -> Option<(Vec<u8>, Vec<String>)> {
    LEVEL_1.rewrite::<T>(bytes)
}

/// For each type, the names of its fields or variants and their types; empty for plain data.
struct Schema<'a>(BTreeMap<&'a str, BTreeMap<&'a str, &'a str>>);

impl<'a> Schema<'a> {
    fn parse(text: &'a str) -> Self {
        let types = text.lines().filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(": "));
        let member = |member: &'a str| member.split_once('=').unwrap_or((member, ""));
        Self(types.map(|(name, members)| (name, members.split(' ').map(member).collect())).collect())
    }

    fn rewrite<T: Document>(&self, bytes: &[u8]) -> Option<(Vec<u8>, Vec<String>)> {
        let mut document = serde_json::from_slice(bytes).ok()?;
        deny_if_a_token_is_required(&mut document);
        if self.disguise(&mut document, T::TYPE) == 0 {
            return None;
        }
        let (understood, left_out) = read_document::<T>(document.to_string().as_bytes()).ok()?;
        let left_out = left_out.iter().map(|text| text.replace(DISGUISE, "")).collect();
        Some((serde_json::to_vec(&understood).ok()?, left_out))
    }

    /// Disguises the unknown names in a value of a type, and counts them.
    fn disguise(&self, value: &mut Value, of_type: &str) -> usize {
        match (value, self.0.get(of_type), of_type.strip_prefix('*')) {
            (Value::Array(elements), ..) => elements.iter_mut().map(|element| self.disguise(element, of_type)).sum(),
            (Value::Object(map), _, Some(of_type)) => map.values_mut().map(|value| self.disguise(value, of_type)).sum(),
            (Value::Object(members), Some(known), _) => {
                let mut count = 0;
                for (mut name, mut member) in std::mem::take(members) {
                    if let Some(of_type) = known.get(name.as_str()) {
                        count += self.disguise(&mut member, of_type);
                    } else {
                        name.insert_str(0, DISGUISE);
                        count += 1;
                    }
                    members.insert(name, member);
                }
                count
            }
            (Value::String(variant), Some(known), _) if !known.contains_key(variant.as_str()) => {
                variant.insert_str(0, DISGUISE);
                1
            }
            (Value::String(host), ..) if of_type == HOST_PATTERN && is_partial_wildcard(host) => {
                host.insert_str(0, DISGUISE);
                1
            }
            _ => 0,
        }
    }
}

/// `*-preview.example.com`: at level 1 a wildcard is a whole label.
fn is_partial_wildcard(host: &str) -> bool {
    host.strip_prefix('*').is_some_and(|rest| !rest.is_empty() && !rest.starts_with('.'))
}

/// A JWT rule that is not wholly understood accepts no token. If it requires one, nobody may get in; but level 1 does
/// not know `required`, and would admit clients without a token.
fn deny_if_a_token_is_required(document: &mut Value) {
    let mut rules = document["inbound"]["tokens"].as_array().into_iter().flatten();
    let Some(origin) = rules.find(|rule| rule["required"] == true).map(|rule| &rule["origin"]) else { return };
    let deny = json!({"origin": origin["object"], "action": "deny", "rules": [{"origin": origin}]});
    match &mut document["inbound"]["authorization"] {
        Value::Array(policies) => policies.push(deny),
        none => *none = json!([deny]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What a proxy gets of a document if one name of today is new to it; `None` = the document as it is.
    #[track_caller]
    fn check((of_type, name): (&str, &str), document: Value, expected: Option<Value>) {
        let mut schema = Schema(LEVEL_1.0.clone());
        assert_eq!(schema.disguise(&mut document.clone(), WorkloadConfig::TYPE), 0);
        schema.0.get_mut(of_type).unwrap().remove(name).unwrap();
        let older = schema.rewrite::<WorkloadConfig>(document.to_string().as_bytes()).map(|(bytes, left_out)| {
            assert!(left_out[0].contains(name) && !left_out[0].contains(DISGUISE), "{left_out:?}");
            serde_json::from_slice::<WorkloadConfig>(&bytes).unwrap()
        });
        assert_eq!(older, expected.map(|expected| serde_json::from_value(expected).unwrap()));
    }

    /// A policy with a rule for each operation.
    fn policy(action: &str, operations: &[&Value]) -> Value {
        let object = json!({"kind": "AuthorizationPolicy", "namespace": "default", "name": "n"});
        let rule = |operation| json!({"origin": {"object": object, "path": "p"}, "to": [operation]});
        let rules: Vec<Value> = operations.iter().map(rule).collect();
        json!({"inbound": {"authorization": [{"origin": object, "action": action, "rules": rules}]}})
    }

    #[test]
    fn a_new_condition_never_lets_more_in() {
        let known = json!({"ports": {"any": [80]}});
        let newer = json!({"ports": {"any": [80]}, "methods": {"not": [{"exact": "GET"}]}});
        for name in [("OperationMatch", "methods"), ("StringMatch", "exact")] {
            check(name, policy("allow", &[&newer]), Some(policy("allow", &[])));
            check(name, policy("allow", &[&newer, &known]), Some(policy("allow", &[&known])));
            check(name, policy("deny", &[&newer]), Some(policy("deny", &[&known])));
            check(name, policy("deny", &[&known]), None);
        }
        check(("AuthorizationAction", "audit"), policy("audit", &[&known]), Some(policy("deny", &[&known])));
    }

    #[test]
    fn a_new_setting_is_left_out_unless_more_would_be_reachable() {
        check(("WorkloadConfig", "paths"), json!({"paths": "merge-slashes"}), Some(json!({})));
        check(("UnknownHosts", "refuse"), json!({"outbound": {"unknown": "refuse"}}), None);
    }

    fn for_level_1(document: &Value) -> WorkloadConfig {
        let (bytes, _) = document_for_level_1::<WorkloadConfig>(document.to_string().as_bytes()).unwrap();
        assert_eq!(document_for_level_1::<WorkloadConfig>(&bytes), None);
        serde_json::from_slice(&bytes).unwrap()
    }

    #[test]
    fn a_required_token_does_not_become_optional() {
        let origin = json!({"object": {"kind": "RequestAuthentication", "namespace": "a", "name": "n"}, "path": "p"});
        let rule = json!({"origin": origin, "issuer": "i", "keys": {"inline": "{}"}, "timeout": 5, "required": true});
        let policies = for_level_1(&json!({"inbound": {"tokens": [rule]}})).inbound.authorization;
        let deny_all = json!({"origin": origin["object"], "action": "deny", "rules": [{"origin": origin}]});
        assert_eq!(*policies[0], serde_json::from_value(deny_all).unwrap());
    }

    #[test]
    fn a_wildcard_within_a_label_is_left_out() {
        let hosts = json!([{"host": "*"}, {"host": "*-a.example"}, {"host": "*.example"}]);
        let hosts = for_level_1(&json!({"outbound": {"hosts": hosts}})).outbound.hosts.unwrap();
        assert_eq!(hosts.iter().map(|own| own.host.as_str()).collect::<Vec<_>>(), ["*", "*.example"]);
    }

    #[test]
    fn the_schema_has_every_type_that_it_names() {
        for name in LEVEL_1.0.values().flat_map(BTreeMap::values).filter(|name| !["", HOST_PATTERN].contains(name)) {
            assert!(LEVEL_1.0.contains_key(name.trim_start_matches('*')), "{name}");
        }
    }
}
