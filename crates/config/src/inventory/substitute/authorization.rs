//! Substitutes for AuthorizationPolicy and RequestAuthentication.

use federation_crds::istio::authorization_policy::{Action, DRY_RUN_ANNOTATION, parse_dry_run};
use federation_crds::{Kind, Rejected};
use serde::Deserialize as _;
use serde_json::{Map, Value, json};

use super::draft::{Draft, is_valid};
use super::scope::Scope;

/// The fields of a rule.
const RULE_FIELDS: [&str; 3] = ["from", "to", "when"];

/// An ALLOW policy allows nothing. A DENY or CUSTOM policy denies what its rules may have matched.
pub(super) fn of_policy(rejected: &Rejected) -> Option<Draft> {
    let dry_run = &rejected.object["metadata"]["annotations"][DRY_RUN_ANNOTATION];
    if dry_run.as_bool().or_else(|| parse_dry_run(dry_run.as_str()?)) == Some(true) {
        return None;
    }

    let scope = Scope::of_policy(rejected);
    match action(&rejected.object) {
        Some(Action::Audit) => None,
        Some(Action::Allow) => {
            let effect = format!("denies all requests to {} that no other ALLOW policy allows", scope.words);
            Some(Draft { kind: Kind::AuthorizationPolicy, content: scope.spec, is_oldest: false, effect })
        }
        Some(action) => Some(deny(scope, widened_rules(&rejected.object["spec"], action))),
        None => Some(deny(scope, vec![json!({})])),
    }
}

/// Without its rules, no token can be verified, and no forged claim header is removed.
pub(super) fn of_token_rules(rejected: &Rejected) -> Draft {
    deny(Scope::of_policy(rejected), vec![json!({})])
}

fn deny(Scope { mut spec, words }: Scope, rules: Vec<Value>) -> Draft {
    let requests = if rules.contains(&json!({})) { "all requests" } else { "the requests that its rules may match" };
    spec["action"] = json!("DENY");
    spec["rules"] = rules.into();
    Draft {
        kind: Kind::AuthorizationPolicy,
        content: spec,
        is_oldest: false,
        effect: format!("denies {requests} to {words}"),
    }
}

/// `None` if the policy may have any action.
fn action(object: &Value) -> Option<Action> {
    let spec = object["spec"].as_object()?;
    let action = match spec.get("action") {
        Some(written) => Action::deserialize(json!(Rejected::word(written)?.to_ascii_uppercase())).ok()?,
        None if names_denying_action(object) => return None,
        None => Action::Allow,
    };
    (!spec.contains_key("provider") || matches!(action, Action::Custom | Action::Deny)).then_some(action)
}

/// Whether the action may be under a wrong key, or at a wrong depth.
fn names_denying_action(value: &Value) -> bool {
    match value {
        Value::String(word) => matches!(word.as_str(), "DENY" | "CUSTOM"),
        Value::Array(items) => items.iter().any(names_denying_action),
        Value::Object(members) => members.values().any(names_denying_action),
        _ => false,
    }
}

/// Rules that match at least the requests that the written ones may have matched.
fn widened_rules(spec: &Value, action: Action) -> Vec<Value> {
    let has_stray_rule = RULE_FIELDS.iter().any(|field| spec.get(field).is_some());
    match spec["rules"].as_array().filter(|rules| !rules.is_empty() && !has_stray_rule) {
        Some(rules) => rules.iter().map(|rule| widened_rule(rule, action)).collect(),
        None => vec![json!({})],
    }
}

/// All parts of a rule must match, so leaving one out widens the rule.
fn widened_rule(rule: &Value, action: Action) -> Value {
    if !rule.as_object().is_some_and(|rule| rule.keys().all(|key| RULE_FIELDS.contains(&key.as_str()))) {
        return json!({});
    }

    let mut widened = Map::new();
    for (list, item) in [("from", "source"), ("to", "operation")] {
        widened.extend(widened_alternatives(&rule[list], list, item).map(|all| (list.to_owned(), all)));
    }

    // An authorizer gets the headers as they arrive. DENY rules apply after the verification of tokens has changed them.
    let is_of_header = |when: &Value| when["key"].as_str().is_some_and(|key| key.starts_with("request.headers"));
    let conditions = rule["when"].as_array().into_iter().flatten();
    let conditions = conditions.filter(|when| action != Action::Custom || !is_of_header(when));
    let conditions = Vec::from_iter(conditions.filter(|when| is_valid_rule(&json!({"when": [when]}))).cloned());
    widened.extend((!conditions.is_empty()).then(|| ("when".to_owned(), conditions.into())));
    widened.into()
}

/// The entries of `from` or `to` with their valid fields. `None` if nothing is left of one, which then matches anything.
fn widened_alternatives(written: &Value, list: &str, item: &str) -> Option<Value> {
    let widened = |entry: &Value| {
        let mut fields = entry.as_object().filter(|entry| entry.len() == 1)?.get(item)?.as_object()?.clone();
        fields.retain(|name, values| is_valid_rule(&json!({list: [{item: {name: values}}]})));
        (!fields.is_empty()).then(|| json!({item: fields}))
    };
    written.as_array().filter(|entries| !entries.is_empty())?.iter().map(widened).collect()
}

fn is_valid_rule(rule: &Value) -> bool {
    is_valid(Kind::AuthorizationPolicy, json!({"action": "DENY", "rules": [rule]}))
}
