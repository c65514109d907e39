//! Rules about who gets in, when this version does not understand them wholly: they never let more in.
//!
//! An ALLOW rule is left out, while its policy stays, so that nothing is allowed by default. A rule of any other action
//! loses the conditions that are not understood, so that it matches more, and denies what it matches if its action is not
//! understood. This relies on two rules for newer versions: a new field is an additional condition, as all fields of a rule
//! are, and a new action restricts what it matches, as DENY and CUSTOM do.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::step::{Step, child, text};
use crate::model::{
    AuthorizationAction, AuthorizationRule, AuthorizationRules, Condition, MtlsMode, ObjectRef, Origin, PeerPolicyRule,
};

/// Keys of [`crate::model::InboundPolicy`] that decide who gets in.
const ACCESS: [&str; 4] = ["mtls", "port_mtls", "tokens", "authorization"];

/// Whether the path leads to such a rule.
pub(super) fn is_about_access(path: &[Step]) -> bool {
    matches!(path, [first, second, ..] if first.name == "inbound" && ACCESS.contains(&second.name.as_str()))
}

/// Replaces the rule by one that is understood and at least as strict.
pub(super) fn restrict(document: &mut Value, path: &[Step]) -> Option<String> {
    let (kind, length) = match path {
        [_, kind, ..] if kind.name == "mtls" => (kind, 2),
        [_, kind, _, ..] => (kind, 3),
        _ => return None,
    };
    let rule = path[..length].iter().try_fold(document, child)?;
    match kind.name.as_str() {
        "tokens" => refuse_tokens(rule, path.get(length)?)?,
        "authorization" => *rule = serde_json::to_value(restricted(rule)).ok()?,
        _ => {
            let strict = PeerPolicyRule { origin: object(rule, "PeerAuthentication"), mode: MtlsMode::Strict };
            *rule = serde_json::to_value(strict).ok()?;
        }
    }
    Some(format!("stricter {}", text(&path[..length])))
}

/// Without keys every token of the issuer is rejected.
fn refuse_tokens(rule: &mut Value, field: &Step) -> Option<()> {
    let rule = rule.as_object_mut()?;
    rule.remove(&field.name)?;
    rule.insert("keys".to_owned(), json!({"inline": r#"{"keys":[]}"#}));
    Some(())
}

fn restricted(policy: &Value) -> AuthorizationRules {
    let origin = object(policy, "AuthorizationPolicy");
    let rules = match &policy["rules"] {
        Value::Null => &[],
        Value::Array(rules) => rules.as_slice(),
        // Another form of rules: as one of which nothing is understood.
        other => std::slice::from_ref(other),
    };
    let narrowed = || rules.iter().filter_map(read).collect();
    let widened = || rules.iter().map(|rule| widened(rule, &origin)).collect();
    let dry_run = policy["dry_run"] == true;
    let (action, rules) = match (read(&policy["action"]), has_known_fields(policy)) {
        (Some(action @ (AuthorizationAction::Allow | AuthorizationAction::Audit)), true) => (action, narrowed()),
        (Some(action @ (AuthorizationAction::Allow | AuthorizationAction::Audit)), false) => (action, Vec::new()),
        (Some(action @ AuthorizationAction::Custom(_)), true) => (action, widened()),
        // Also for an unknown action, and for an authorizer that cannot be queried as configured.
        _ => (AuthorizationAction::Deny, widened()),
    };
    AuthorizationRules { origin, action, rules, dry_run }
}

/// Whether the policy could be read if all of its rules could.
fn has_known_fields(policy: &Value) -> bool {
    let mut fields = policy.as_object().cloned().unwrap_or_default();
    fields.remove("rules");
    read::<AuthorizationRules>(&Value::Object(fields)).is_some()
}

/// The rule with those of its conditions that are understood.
fn widened(rule: &Value, policy: &ObjectRef) -> AuthorizationRule {
    let unnamed = || Origin { object: Arc::new(policy.clone()), path: String::new(), name: None };
    let conditions = rule["when"].as_array().map(Vec::as_slice).unwrap_or_default();
    AuthorizationRule {
        origin: read(&rule["origin"]).unwrap_or_else(unnamed),
        from: alternatives(&rule["from"]),
        to: alternatives(&rule["to"]),
        when: conditions.iter().filter_map(read::<Condition>).collect(),
    }
}

/// Sources or operations, each with the fields that are understood.
fn alternatives<T: DeserializeOwned + Default>(list: &Value) -> Vec<T> {
    let list = list.as_array().map(Vec::as_slice).unwrap_or_default();
    let known = |alternative: &Value| {
        let mut known = alternative.as_object().cloned().unwrap_or_default();
        known.retain(|field, condition| read::<T>(&json!({ field: condition })).is_some());
        read(&Value::Object(known)).unwrap_or_default()
    };
    list.iter().map(known).collect()
}

fn object(rule: &Value, kind: &str) -> ObjectRef {
    let unnamed = || ObjectRef { kind: kind.to_owned(), namespace: String::new(), name: String::new() };
    read(&rule["origin"]).unwrap_or_else(unnamed)
}

fn read<T: DeserializeOwned>(value: &Value) -> Option<T> {
    T::deserialize(value).ok()
}
