//! One helper: `check(document, expected)` compares what is in effect and what is reported.

use serde_json::{Value, json};

use super::*;
use crate::model::{ServiceConfig, WorkloadConfig};

fn origin() -> Value {
    json!({"kind": "K", "namespace": "default", "name": "n"})
}

fn rule(fields: Value) -> Value {
    let mut rule = json!({"origin": {"object": origin(), "path": "p"}, "action": {"redirect": {"status": 301}}});
    rule.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    rule
}

fn routes(http: Value) -> Value {
    json!({"routes": [{"origin": origin(), "gateways": ["mesh"], "http": http}]})
}

/// Reads a document, and writes what was understood.
fn understood<T: DeserializeOwned + serde::Serialize>(document: &Value) -> (Value, Vec<String>) {
    let (value, not_understood) = read_document::<T>(document.to_string().as_bytes()).unwrap();
    (serde_json::to_value(value).unwrap(), not_understood)
}

/// `document` has the same effect as `plain`, and `reported` begins the texts about the rest.
#[track_caller]
fn check<T: DeserializeOwned + serde::Serialize>(document: Value, plain: Value, reported: &[&str]) {
    let (value, not_understood) = understood::<T>(&document);
    assert_eq!((value, Vec::new()), understood::<T>(&plain));
    assert_eq!(not_understood.len(), reported.len(), "{not_understood:?}");
    for (text, expected) in not_understood.iter().zip(reported) {
        assert!(text.starts_with(expected), "{text:?} does not begin with {expected:?}");
    }
}

#[test]
fn an_unknown_setting_is_ignored_and_the_rest_is_in_force() {
    let http = |retry: Value| routes(json!([rule(json!({"timeout": 5, "retry": retry}))]));
    let retry = json!({"configured": true, "attempts": 3, "on": ["5xx"], "backoff": 25, "remote_localities": false});
    let mut newer = retry.clone();
    newer["hedge"] = json!({"after": 5});
    check::<ServiceConfig>(http(newer), http(retry.clone()), &["routes.0.http.0.retry.hedge"]);

    let mut newer = retry.clone();
    newer["on"] = json!(["moon-phase", "5xx"]);
    check::<ServiceConfig>(
        http(newer),
        http(retry.clone()),
        &["without routes.0.http.0.retry.on.0 (routes[0].http[0]"],
    );

    let mut newer = http(retry.clone());
    newer["shape"] = json!("round");
    check::<ServiceConfig>(newer, http(retry), &["shape"]);
}

#[test]
fn a_rule_whose_condition_is_unknown_is_left_out_and_does_not_match_everything() {
    let known = json!({"uri": {"prefix": "/a"}});
    let unknown = json!({"uri": {"prefix": "/b"}, "moon": "full"});
    let other = rule(json!({"timeout": 1}));
    let alone = routes(json!([rule(json!({"matches": [unknown]})), other]));
    check::<ServiceConfig>(
        alone,
        routes(json!([other])),
        &["without routes.0.http.0 (routes[0].http[0].matches[0].moon"],
    );
    let among_others = routes(json!([rule(json!({"matches": [unknown, known]})), other]));
    let expected = routes(json!([rule(json!({"matches": [known]})), other]));
    check::<ServiceConfig>(among_others, expected, &["without routes.0.http.0.matches.0 "]);
    let pattern = routes(json!([rule(json!({"matches": [{"uri": {"glob": "/b*"}}]})), other]));
    check::<ServiceConfig>(pattern, routes(json!([other])), &["without routes.0.http.0 "]);
}

#[test]
fn a_server_whose_tls_is_not_understood_does_not_serve() {
    let server = |tls: Value| json!({"origin": {"object": origin(), "path": "p"}, "gateway": "a/b", "protocol": "http", "tls": tls, "hosts": []});
    let gateway =
        |servers: Value| json!({"gateway": {"listeners": [{"port": 443, "target_port": 8443, "servers": servers}]}});
    let newer =
        gateway(json!([server(json!({"mode": "simple", "revocation": "ocsp"})), server(json!({"mode": "mutual"}))]));
    let expected = gateway(json!([server(json!({"mode": "mutual"}))]));
    check::<WorkloadConfig>(newer, expected, &["without gateway.listeners.0.servers.0 "]);
}

#[test]
fn telemetry_that_is_not_understood_is_left_out_and_requests_are_still_logged() {
    let client = |settings: Value| json!({"telemetry": {"client": settings}});
    let label = |value: &str| json!({"name": "a", "value": value});
    let newer = client(json!({
        "access_logs": [{"output": "stdout", "filter": "moon.phase == 1", "format": "xml"}, {"output": "pigeon"}],
        "metrics": [{"metric": "moon-size"}, {"metric": "request-count", "upsert": [label("moon()"), label("1")]}],
        "tracing": {"provider": "moon"},
    }));
    let plain = client(json!({
        "access_logs": [{"output": "stdout"}],
        "metrics": [{"metric": "request-count", "upsert": [label("1")]}],
    }));
    check::<WorkloadConfig>(newer, plain, &["without telemetry.client."; 6]);
    assert!(!serde_json::to_string(&WorkloadConfig::default()).unwrap().contains("telemetry"));
}

#[test]
fn rules_about_access_become_stricter() {
    let inbound = |fields: Value| json!({"inbound": fields});
    let mode = |mode: &str| json!({"origin": origin(), "mode": mode});
    check::<WorkloadConfig>(
        inbound(json!({"mtls": mode("quantum"), "port_mtls": {"80": mode("disable"), "81": mode("quantum")}})),
        inbound(json!({"mtls": mode("strict"), "port_mtls": {"80": mode("disable"), "81": mode("strict")}})),
        &["stricter inbound.mtls", "stricter inbound.port_mtls.81"],
    );
    let token = |keys: &str| {
        let origin = json!({"object": origin(), "path": "p"});
        json!({"origin": origin, "issuer": "i", "keys": {"inline": keys}, "timeout": 5000})
    };
    let mut newer = token("{}");
    newer["proof_of_possession"] = json!(true);
    check::<WorkloadConfig>(
        inbound(json!({"tokens": [newer]})),
        inbound(json!({"tokens": [token(r#"{"keys":[]}"#)]})),
        &["stricter inbound.tokens.0"],
    );
}

#[test]
fn a_document_that_protects_and_is_not_understood_is_refused() {
    let check = |document: Value, expected: &str| {
        let error = read_document::<WorkloadConfig>(document.to_string().as_bytes()).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{error}");
    };
    check(json!({"paths": "as-the-moon-says"}), "paths: unknown variant");
    check(json!({"outbound": {"unknown": "ask"}}), "outbound.unknown: unknown variant");
    check(json!(7), ".: ");
    assert!(read_document::<WorkloadConfig>(b"{").is_err());
}
