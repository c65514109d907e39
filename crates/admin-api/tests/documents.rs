//! The types keep the JSON of released routes, and read the documents of older and newer servers.
//!
//! `documents.json` has responses by process and path. They were recorded from a fleet whose servers did not use these
//! types, and long lists were shortened.

#![expect(clippy::expect_used, clippy::panic, reason = "helpers of a test fail the test by panicking")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use admin_api::proxy::{Outcome, RequestQuery, Target};
use admin_api::{Route, agent, dns, edge, gateway, hub, proxy, sidecar};
use mesh::model::ClusterState;
use mesh::transport::Transport;
use serde_json::{Value, json};

fn recorded() -> BTreeMap<String, Vec<Value>> {
    serde_json::from_str(include_str!("documents.json")).expect("JSON")
}

fn read<R: Route>(json: &Value) -> R::Document {
    serde_json::from_value(json.clone()).unwrap_or_else(|error| panic!("{}: {error}: {json}", R::PATH))
}

fn read_recorded<R: Route>(process: &str) -> Vec<R::Document> {
    recorded()[&format!("{process} {}", R::PATH)].iter().map(read::<R>).collect()
}

/// The recorded responses of one route, with `others` for the states that the fleet was not in.
fn check<R: Route>(process: &str, others: &[Value]) {
    let mut documents = recorded().remove(&format!("{process} {}", R::PATH)).unwrap_or_default();
    documents.extend_from_slice(others);
    assert!(!documents.is_empty(), "{process} {} has no example", R::PATH);
    let mut released = BTreeSet::new();
    documents.iter().for_each(|document| fields(document, "", &mut released));
    for document in documents {
        let mut written = serde_json::to_value(read::<R>(&document)).expect("JSON");
        remove_later_fields(&mut written, "", &released);
        // As text, so that the order of the fields counts.
        assert_eq!(written.to_string(), document.to_string(), "{process} {}", R::PATH);
        let mut newer = document;
        add_unknown_field(&mut newer);
        read::<R>(&newer);
    }
}

fn fields(value: &Value, at: &str, found: &mut BTreeSet<String>) {
    value.as_array().into_iter().flatten().for_each(|item| fields(item, at, found));
    for (name, value) in value.as_object().into_iter().flatten() {
        fields(value, &format!("{at}.{name}"), found);
        found.insert(format!("{at}.{name}"));
    }
}

/// A route may gain fields. A released field must be present in exactly the cases in which it was.
fn remove_later_fields(value: &mut Value, at: &str, released: &BTreeSet<String>) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| remove_later_fields(item, at, released)),
        Value::Object(fields) => fields.retain(|name, value| {
            remove_later_fields(value, &format!("{at}.{name}"), released);
            released.contains(&format!("{at}.{name}"))
        }),
        _ => {}
    }
}

fn add_unknown_field(document: &mut Value) {
    match document {
        Value::Array(rows) => rows.iter_mut().for_each(add_unknown_field),
        Value::Object(fields) => drop(fields.insert("of_a_newer_server".to_owned(), json!({"a": [1]}))),
        _ => {}
    }
}

#[test]
fn documents_of_the_control_plane_keep_their_json() {
    let unready = [json!({"revision": null})];
    check::<hub::GetRaft>("hub", &[]);
    check::<hub::GetState>("hub", &[]);
    check::<agent::GetMesh>("agent", &[Value::Null]);
    check::<agent::GetSource>("agent", &[]);
    check::<agent::GetExports>("agent", &[json!({"exports": [], "gateways": null})]);
    check::<agent::GetClients>("agent", &[]);
    check::<agent::GetAddresses>("agent", &[json!({"revision": null, "ports": []})]);
    check::<agent::GetSnapshot>("agent", &unready);
    check::<agent::GetRevocations>("agent", &unready);
    check::<agent::GetFederation>("agent", &[json!({"bundle": null, "endpoint": null, "trust_domains": []})]);
    let after_restore = json!({
        "hub_revision": 3,
        "clusters": [],
        "refused": [{"kind": "export", "cluster": "west", "name": "a/b", "reason": "replay", "message": "m", "revision": 2}],
        "addresses": {"a/b": ["243.0.0.1"], "a-z/b": ["243.0.0.2"]},
        "awaited": {"west": {"standing": "live", "since_ms": 1, "facts": {"gateways": "missing"}}},
    });
    check::<agent::GetImports>("agent", &[after_restore]);
}

#[test]
fn documents_of_the_data_plane_keep_their_json() {
    let open = json!({"service": "a/b", "port": 80, "address": "10.0.0.1:20000", "state": "open"});
    let failed =
        json!({"service": "a/b", "port": 81, "address": "10.0.0.1:20001", "state": "failed", "error": "in use"});
    check::<gateway::GetListeners>("gateway", &[json!([open, failed])]);
    check::<gateway::GetPaths>("gateway", &[]);
    check::<gateway::GetClusters>("gateway", &[]);
    check::<gateway::GetView>("gateway", &[]);
    let load =
        [json!([{"service": "", "endpoint": "west/a", "active": 1, "ejected": false, "ejections": 0, "aside": true}])];
    for process in ["sidecar", "edge"] {
        check::<proxy::Explain>(process, &[]);
        check::<proxy::GetView>(process, &[]);
        check::<proxy::GetEndpoints>(process, &load);
        check::<proxy::GetPools>(process, &[]);
    }
    check::<edge::GetListeners>("edge", &[]);
    check::<sidecar::Authorize>("sidecar", &[json!({"error": "no configuration", "hint": ""})]);
    check::<sidecar::GetPlainText>("sidecar", &[]);
    check::<sidecar::GetDnsCapture>("sidecar", &[json!({"reaches_shim": true})]);
    check::<dns::Explain>("dns", &[]);
    check::<dns::GetView>("dns", &[]);
    check::<dns::GetCache>("dns", &[]);
    check::<dns::GetPodResolver>(
        "dns",
        &[json!({"error": "none"}), json!({"name_server": "10.0.0.10", "error": null})],
    );
}

#[test]
fn a_rejected_trust_domain_has_no_fields_about_fetching() {
    let domains = read_recorded::<agent::GetFederation>("agent").remove(0).trust_domains;
    let urls: Vec<_> = domains.iter().map(|domain| domain.read().expect("a domain").url).collect();
    assert_eq!(urls, [Some(None), None]);
    for domain in domains {
        assert_eq!(json!(domain.read().expect("a domain")), domain.into_json());
    }
}

#[test]
fn a_recorded_decision_is_read_with_all_its_parts() {
    let answers = read_recorded::<proxy::Explain>("sidecar").into_iter();
    let explained = answers.filter_map(|answer| answer.into_result().ok()).next().expect("an explanation");
    let decision = explained.decision.read().expect("a decision");
    assert!(matches!(decision.targets().next(), Some(Target::Local(local)) if local.endpoint == "reviews-v2-1"));
    assert!(decision.rule.is_some() && decision.policy.is_some() && decision.policy_origin.is_some());
    assert!(decision.affinity.is_some() && decision.fault.abort.is_some());
    assert_eq!((decision.timeout, decision.fault.delay), (Some(2000), Some(1000)));
    assert_eq!(decision.retry.on, ["5xx", "reset"]);
    // The recorded request is aborted, so it is not mirrored.
    let mirror = decision.rule.expect("a rule").mirrors[0].destination.clone();
    let mirrored: proxy::Decision = serde_json::from_value(json!({"mirrors": [mirror]})).expect("a decision");
    assert_eq!((decision.mirrors, mirrored.mirrors), (Vec::new(), vec![mirror]));
}

#[test]
fn a_recorded_view_is_read_with_its_configuration() {
    let view = read_recorded::<proxy::GetView>("sidecar").remove(0).view.read().expect("a view");
    let reviews = view.services.get("default/reviews").expect("the service");
    assert_eq!((reviews.endpoints.len(), reviews.imports["west"].groups.len(), reviews.config.routes.len()), (2, 1, 1));
    let view = read_recorded::<proxy::GetView>("edge").remove(0).view.read().expect("a view");
    let config = view.workload.expect("a workload").config.read().expect("its policies");
    assert_eq!(config.gateway.expect("a gateway").listeners.len(), 2);
}

#[test]
fn missing_fields_have_defaults() {
    let clients = read::<agent::GetClients>(&json!({"clients": [{"node": "a", "kinds": {"Mesh": {"refused": null}}}]}));
    assert_eq!((clients.level, clients.clients[0].level), (None, None));
    let exports = read::<agent::GetExports>(&json!({"exports": [{"service": "a/b", "serial": 1, "ports": [80]}]}));
    assert_eq!(exports.exports[0].content.as_ref().expect("a signed export").ports, [80]);
    assert_eq!(read::<gateway::GetPaths>(&json!([{"cluster": "west"}]))[0].transport, Transport::Quic);
}

#[test]
fn values_of_a_newer_server_keep_their_names() {
    let clusters = read::<gateway::GetClusters>(&json!([{"state": "paused"}, {"state": "stale"}]));
    assert_eq!((clusters[0].state.known(), json!(clusters[0].state)), (None, json!("paused")));
    assert_eq!(clusters[1].state, ClusterState::Stale);

    let decision = json!({"outcome": {"outcome": "queue"}, "policy": {"balancer": "newer"}, "timeout": 5});
    let explained = read::<proxy::Explain>(&json!({"decision": decision})).into_result().expect("an explanation");
    let read = explained.decision.read().expect("a decision");
    assert!(matches!(read.outcome, Outcome::Unknown { outcome } if outcome == "queue"));
    assert_eq!((read.policy, read.timeout), (None, Some(5)));
    assert_eq!(explained.decision.into_json(), decision);
}

#[test]
fn a_server_reads_the_query_that_a_client_writes() {
    let text = |text: &str| Some(text.to_owned());
    let query = sidecar::Authorize(RequestQuery {
        host: "a".to_owned(),
        port: Some(80),
        peer: text("spiffe://a/b"),
        method: text("PUT"),
        path: text("/?a=b"),
        sni: text("s"),
        headers: text("a: b"),
        claims: text("{}"),
        udp: true,
    });
    let expected = "/debug/authorize?host=a&port=80&peer=spiffe%3A%2F%2Fa%2Fb&method=PUT&path=%2F%3Fa%3Db&sni=s\
                    &headers=a%3A%20b&claims=%7B%7D&transport=udp";
    assert_eq!(query.target(), expected);
    let parameters = BTreeMap::from_iter(query.parameters());
    assert_eq!(sidecar::Authorize::from_parameters(|name| parameters.get(name).map(String::as_str)), query);
    assert_eq!(agent::GetMesh.target(), "/debug/mesh");
}

#[test]
fn the_reference_page_lists_every_path() {
    let page = include_str!("../../../docs/reference/admin-api.md");
    let mut pending = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("src")];
    let mut paths = BTreeSet::new();
    while let Some(file) = pending.pop() {
        if let Ok(directory) = file.read_dir() {
            pending.extend(directory.map(|entry| entry.expect("a directory entry").path()));
            continue;
        }
        let source = std::fs::read_to_string(file).expect("a source file");
        let names = source.split("\"/debug/").skip(1).filter_map(|rest| rest.split(['"', '?']).next());
        paths.extend(names.map(|name| format!("`/debug/{name}`")));
    }
    assert!(paths.contains("`/debug/paths`"), "{paths:?}");
    paths.retain(|path| !page.contains(path));
    assert!(paths.is_empty(), "docs/reference/admin-api.md lacks {paths:?}");
}
