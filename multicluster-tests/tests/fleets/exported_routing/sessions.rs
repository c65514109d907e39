//! Consistent hashing and `sessionPersistence`, through two ingress gateways.

use std::collections::BTreeSet;

use multicluster_tests::application::{TEST_TIMEOUT, set_readiness};
use multicluster_tests::{CallOutcome, Scenario, call_once, eventually, step};
use serde_json::{Value, json};

use super::{at_ingress, wait_for_export};

const FLEET: &str = "
name: sessions
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 2
    ingress: [{name: one}, {name: two}]
    workloads:
      - {name: web}
      - {name: near, replicas: 2, ports: &ports [{name: http, port: 9080, protocol: http}]}
  - name: west
    gateways: 2
    workloads: [{name: app, replicas: 5, export: true, ports: *ports}]
";

const HASHING: &str = "
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: app}
spec: {host: app.default.svc.clusterset.local, trafficPolicy: {loadBalancer: {consistentHash: {httpHeaderName: user}}}}
";

fn far(weight: u8) -> Value {
    json!({"group": "multicluster.x-k8s.io", "kind": "ServiceImport", "name": "app", "port": 9080, "weight": weight})
}

fn near(weight: u8) -> Value {
    json!({"name": "near", "port": 9080, "weight": weight})
}

/// Makes this the only rule of both gateways.
async fn publish(scenario: &Scenario, rule: Value) {
    let object = |kind, metadata: &Value, spec| json!({"apiVersion": "gateway.networking.k8s.io/v1", "kind": kind, "metadata": metadata, "spec": spec});
    let parents = ["one", "two"].map(|name| json!({"name": name, "namespace": "istio-system"}));
    let [one, two] = parents.each_ref().map(|parent| {
        let listener =
            json!({"name": "http", "port": 80, "protocol": "HTTP", "allowedRoutes": {"namespaces": {"from": "All"}}});
        let address = json!({"type": "Hostname", "value": parent["name"]});
        object(
            "Gateway",
            parent,
            json!({"gatewayClassName": "isthmus", "addresses": [address], "listeners": [listener]}),
        )
    });
    let route = object("HTTPRoute", &json!({"name": "app"}), json!({"parentRefs": parents, "rules": [rule]}));
    scenario.apply("east", &format!("{one}\n---\n{two}\n---\n{route}")).await;
}

async fn get(scenario: &Scenario, gateway: usize, header: &str) -> CallOutcome {
    let outcome = call_once(&at_ingress(scenario, gateway, "/cart/1", &[header])).await;
    assert_eq!(outcome.status, 200, "{outcome:?}");
    outcome
}

/// The pod that answers the request with each header.
async fn pods(scenario: &Scenario, gateway: usize, sessions: &[String]) -> Vec<String> {
    let mut pods = Vec::new();
    for header in sessions {
        pods.push(get(scenario, gateway, header).await.answer.whoami.pod);
    }
    pods
}

/// Takes pods out of their Services, and checks that only their sessions move.
async fn remove(scenario: &Scenario, gone: &[&str], sessions: &[String]) {
    let before = pods(scenario, 0, sessions).await;
    for pod in gone {
        set_readiness(scenario, pod, Some(false)).await;
    }
    let is_gone = |pod: &String| gone.iter().any(|gone| gone.ends_with(pod));
    eventually("the sessions leave those pods", TEST_TIMEOUT, async || {
        let after = pods(scenario, 0, sessions).await;
        assert!(before.iter().zip(&after).all(|(old, new)| old == new || is_gone(old)), "{before:?}\n{after:?}");
        after.into_iter().find(is_gone).map_or(Ok(()), Err)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hash_selects_the_same_remote_pod_at_every_gateway() {
    let scenario = Scenario::up(FLEET).await;
    publish(&scenario, json!({"backendRefs": [far(1)]})).await;
    step("only the client hashes");
    scenario.apply("east", HASHING).await;
    let findings = String::from_utf8(scenario.hubctl(&["analyze", "--all-clusters"]).await.stdout).unwrap();
    assert!(findings.contains("[ISM0025] (DestinationRule default/app)"), "{findings}");
    scenario.delete("east", HASHING).await;

    step("only the exporter hashes");
    scenario.apply("west", HASHING).await;
    wait_for_export(&scenario, "the exporter's consistentHash").await;
    let sessions: Vec<_> = (0..100).map(|user| format!("user: {user}")).collect();
    let first = pods(&scenario, 0, &sessions).await;
    assert_eq!(BTreeSet::from_iter(&first).len(), 5);
    step("the east-west gateways restart");
    let (_, meanwhile) = tokio::join!(scenario.roll_gateways(), pods(&scenario, 1, &sessions));
    assert_eq!(meanwhile, first);
    assert_eq!(pods(&scenario, 1, &sessions).await, first);

    step("pods leave, with and without the hub");
    remove(&scenario, &["west/app-1"], &sessions).await;
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    remove(&scenario, &["west/app-2", "west/app-3", "west/app-4"], &sessions).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_persistent_session_keeps_its_pod_while_the_rule_leads_there() {
    let scenario = Scenario::up(FLEET).await;
    let cookie = json!({"sessionName": "cart", "absoluteTimeout": "1h", "cookieConfig": {"lifetimeType": "Permanent"}});
    let rule = |backends: &[Value], persistence: &Value| json!({"matches": [{"path": {"value": "/cart"}}], "backendRefs": backends, "sessionPersistence": persistence});
    publish(&scenario, rule(&[near(1), far(1)], &cookie)).await;
    let mut sessions = Vec::new();
    let mut first = Vec::new();
    for _ in 0..60 {
        let outcome = get(&scenario, 0, "cookie: cart=not-a-token-that-any-gateway-has-made").await;
        let (token, attributes) = outcome.header("set-cookie").split_once("; ").unwrap();
        assert_eq!(attributes, "Path=/cart; HttpOnly; SameSite=Lax; Max-Age=3600");
        sessions.push(format!("cookie: other=1; {token}"));
        first.push(outcome.answer.whoami.pod);
    }
    assert!(BTreeSet::from_iter(&first).len() > 3, "{first:?}");
    assert_eq!(BTreeSet::from_iter(&sessions).len(), 60, "tokens show which visitors share a pod");
    assert_eq!(pods(&scenario, 1, &sessions).await, first);
    assert_eq!(get(&scenario, 1, &sessions[0]).await.header("set-cookie"), "");

    step("the spelling of v1.7 keeps the sessions, and sets the cookie's path");
    let newer = json!({"type": "Cookie", "cookie": {"name": "cart", "path": "/", "lifetimeType": "Session"}});
    publish(&scenario, rule(&[near(1), far(1)], &newer)).await;
    assert_eq!(pods(&scenario, 0, &sessions).await, first);
    let outcome = get(&scenario, 0, "user: new").await;
    assert_eq!(outcome.header("set-cookie").split_once("; ").unwrap().1, "Path=/; HttpOnly; SameSite=Lax");

    step("a backend without weight keeps its sessions and gets no others");
    publish(&scenario, rule(&[far(0), near(1)], &cookie)).await;
    assert_eq!(pods(&scenario, 0, &sessions).await, first);
    let forged: Vec<_> = sessions.iter().map(|cookie| cookie.replace("cart=", "cart=AAAA")).collect();
    assert!(pods(&scenario, 0, &forged).await.iter().all(|pod| pod.starts_with("near")));

    step("pods leave");
    remove(&scenario, &["west/app-1", "east/near-1"], &sessions).await;

    step("a token does not lead to a backend that was removed");
    publish(&scenario, rule(&[near(1)], &cookie)).await;
    assert!(pods(&scenario, 0, &sessions).await.iter().all(|pod| pod == "near-2"));

    step("a session leaves a backend whose applications have crashed");
    let cookie_of =
        |outcome: CallOutcome| format!("cookie: {}", outcome.header("set-cookie").split_once(';').unwrap().0);
    let at_near = cookie_of(get(&scenario, 0, "user: new").await);
    publish(&scenario, rule(&[near(0), far(1)], &cookie)).await;
    scenario.ok(&["fleet", "kill", "east/near-2/app"]).await;
    let failed = call_once(&at_ingress(&scenario, 0, "/cart", &[&at_near])).await;
    assert_eq!(failed.status, 503);
    let moved = get(&scenario, 0, &cookie_of(failed)).await;

    step("and a crashed pod, at a gateway that has no other connection to its group");
    scenario.ok(&["fleet", "kill", &format!("west/{}/app", moved.answer.whoami.pod)]).await;
    get(&scenario, 1, &cookie_of(moved)).await;

    step("a header, and a timeout");
    let header = |timeout| json!({"type": "Header", "sessionName": "X-Cart", "absoluteTimeout": timeout});
    publish(&scenario, rule(&[far(1)], &header("1h"))).await;
    let outcome = get(&scenario, 0, "user: new").await;
    let session = vec![format!("x-cart: {}", outcome.header("x-cart")); 20];
    assert_eq!(pods(&scenario, 1, &session).await, vec![outcome.answer.whoami.pod; 20]);
    publish(&scenario, rule(&[far(1)], &header("1ms"))).await;
    assert_ne!(get(&scenario, 0, &session[0]).await.header("x-cart"), "");
}
