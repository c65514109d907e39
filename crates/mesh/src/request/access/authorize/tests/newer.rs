//! Policies of a newer agent, read by this version, never let more in than they do in the version that wrote them.

use proptest::prelude::*;
use serde_json::{Value, json};

use super::properties::{request, words};
use super::{Request, policy};
use crate::model::{WorkloadConfig, read_document};
use crate::request::{AccessDecision, authorize};

/// A pattern that this version does not know, and what it may mean.
const UNKNOWN: &str = r#"{"moon":"full"}"#;
const EVERYTHING: &str = r#"{"regex":"(?s).*"}"#;
const NOTHING: &str = r#"{"regex":"[^\\s\\S]"}"#;

fn document(lines: &[String]) -> Value {
    let policies: Vec<_> = lines.iter().enumerate().map(|(number, line)| policy(number, line)).collect();
    json!({"inbound": {"authorization": policies}})
}

fn decide(document: &Value, request: &str) -> AccessDecision {
    let (config, _) = read_document::<WorkloadConfig>(document.to_string().as_bytes()).unwrap();
    Request::read(request).with(|request| authorize(&config.inbound, request))
}

/// The place of every value below this one for which `wanted` holds, as a JSON pointer.
fn places(value: &Value, at: &str, wanted: &impl Fn(&str, &Value) -> bool) -> Vec<String> {
    let mut found = if wanted(at, value) { vec![at.to_owned()] } else { Vec::new() };
    let below: Vec<(String, &Value)> = match value {
        Value::Array(all) => all.iter().enumerate().map(|(index, value)| (index.to_string(), value)).collect(),
        Value::Object(all) => all.iter().map(|(key, value)| (key.clone(), value)).collect(),
        _ => Vec::new(),
    };
    for (name, value) in below {
        found.extend(places(value, &format!("{at}/{name}"), wanted));
    }
    found
}

/// Patterns of texts inside conditions.
fn is_pattern(at: &str, value: &Value) -> bool {
    let is_condition = at.contains("/any/") || at.contains("/not/");
    let kinds = ["exact", "prefix", "suffix", "contains", "regex"];
    is_condition && value.as_object().is_some_and(|pattern| kinds.iter().any(|kind| pattern.contains_key(*kind)))
}

/// Objects of which a field is a condition: policies, rules, sources, operations, `when` entries and lists of values.
fn is_condition(at: &str, value: &Value) -> bool {
    let parts: Vec<&str> = at.split('/').skip(3).collect();
    let is_list = value.get("any").is_some() && value.get("not").is_some();
    value.is_object()
        && match parts[..] {
            [_policy] => true,
            [_policy, "rules", _rule] => true,
            [_policy, "rules", _rule, "from" | "to" | "when", _] => true,
            [_policy, "rules", ..] => is_list,
            _ => false,
        }
}

/// The document if the condition at `place` does not hold: without the source, operation, rule or policy around it.
fn without(document: &Value, place: &str) -> Value {
    let mut document = document.clone();
    let parts: Vec<&str> = place.split('/').skip(1).collect();
    let policy = format!("/{}", parts[..3].join("/"));
    let Some(rule) = parts.get(4) else {
        document.pointer_mut(&policy).unwrap()["rules"] = json!([]);
        return document;
    };
    let rules = document.pointer_mut(&format!("{policy}/rules")).unwrap().as_array_mut().unwrap();
    let index: usize = rule.parse().unwrap();
    if let (Some(list @ ("from" | "to")), Some(alternative)) = (parts.get(5).copied(), parts.get(6)) {
        let alternatives = rules[index][list].as_array_mut().unwrap();
        if alternatives.len() > 1 {
            alternatives.remove(alternative.parse().unwrap());
            return document;
        }
    }
    rules.remove(index);
    document
}

/// Whatever the unknown part means: what this version allows is allowed, and what must be asked is asked.
fn assert_not_more(newer: &Value, meanings: &[Value], request: &str) {
    let decision = decide(newer, request);
    if decision.outcome.is_err() {
        return;
    }
    for meaning in meanings {
        let intended = decide(meaning, request);
        assert_eq!(intended.outcome, Ok(()), "{request}\n{newer:#}\n{meaning:#}");
        let asked = |name: &str| decision.external_authorizers.iter().any(|authorizer| authorizer.name == name);
        assert!(intended.external_authorizers.iter().all(|wanted| asked(&wanted.name)), "{request}\n{newer:#}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(200))]

    #[test]
    fn an_unknown_condition_lets_nobody_in(
        lines in prop::collection::vec(words(), 1..5),
        request in request(),
        at in any::<prop::sample::Index>(),
    ) {
        let known = document(&lines);
        let places = places(&known, "", &is_condition);
        let place = &places[at.index(places.len())];
        let mut newer = known.clone();
        newer.pointer_mut(place).unwrap()["moon"] = json!("full");
        assert_not_more(&newer, &[without(&known, place), known], &request);
    }

    #[test]
    fn an_unknown_pattern_lets_nobody_in(
        lines in prop::collection::vec(words(), 1..5),
        request in request(),
        at in any::<prop::sample::Index>(),
    ) {
        let known = document(&lines);
        let places = places(&known, "", &is_pattern);
        prop_assume!(!places.is_empty());
        let put = |pattern: &str| {
            let mut document = known.clone();
            *document.pointer_mut(&places[at.index(places.len())]).unwrap() = serde_json::from_str(pattern).unwrap();
            document
        };
        assert_not_more(&put(UNKNOWN), &[put(EVERYTHING), put(NOTHING)], &request);
    }

    #[test]
    fn an_unknown_action_lets_nobody_in(
        lines in prop::collection::vec(words(), 1..5),
        request in request(),
        at in any::<prop::sample::Index>(),
    ) {
        let known = document(&lines);
        let place = format!("/inbound/authorization/{}/action", at.index(lines.len()));
        let put = |action: Value| {
            let mut document = known.clone();
            *document.pointer_mut(&place).unwrap() = action;
            document
        };
        let meanings = ["deny", "audit"].map(|action| put(json!(action)));
        assert_not_more(&put(json!({"challenge": {"with": "riddle"}})), &meanings, &request);
    }
}

#[test]
fn what_is_understood_of_a_policy_stays_in_force() {
    let lines = ["ALLOW from namespaces=default; from namespaces=other".to_owned(), "DENY to methods=PUT".to_owned()];
    let mut newer = document(&lines);
    newer["inbound"]["authorization"][0]["rules"][1]["moon"] = json!("full");
    newer["inbound"]["authorization"][1]["rules"][0]["moon"] = json!("full");
    let allows = |request: &str| decide(&newer, request).outcome.is_ok();
    assert!(allows("peer=default/web method=GET"));
    assert!(!allows("peer=other/web method=GET"), "an ALLOW rule that is not understood matches nothing");
    assert!(!allows("peer=default/web method=PUT"), "a DENY rule matches without the condition");
}
