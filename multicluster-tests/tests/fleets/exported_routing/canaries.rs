//! The objects that Argo Rollouts writes in one cluster, and the requests of another.

use std::time::{Duration, Instant};

use fleet::call::{Call, CallProtocol};
use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{CallOutcome, Scenario, assert_share, call_many, call_once, check_latency, eventually, step};
use serde_json::json;

use super::{at_ingress, wait_for_export};

const FLEET: &str = "
name: canaries
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    ingress: [{}]
    workloads: [{name: web}]
  - name: west
    workloads:
      - name: old
        service: app
        serviceAccount: app
        replicas: 2
        labels: {app: app, version: same, rollouts-pod-template-hash: old}
        export: true
        ports: &ports
          - {name: http, port: 9080, protocol: http}
          - {name: grpc, port: 9090, protocol: grpc}
          - {name: tcp, port: 9000, protocol: tcp-server-first}
      - {name: bad, service: app, serviceAccount: app, labels: {app: app, version: same, rollouts-pod-template-hash: bad}, export: true, ports: *ports}
      - {name: new, service: app, serviceAccount: app, labels: {app: app, version: same, rollouts-pod-template-hash: new}, export: true, ports: *ports}
";

const INGRESS: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: in}
spec: {selector: {istio: ingressgateway}, servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [app.test]}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: in}
spec:
  hosts: [app.test]
  gateways: [in]
  http: [{route: [{destination: {host: app.default.svc.clusterset.local, port: {number: 9080}}}]}]
";

const BAD_PODS: &str = "{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: app-bad-1}, addressType: IPv4, endpoints: []}";
const SAMPLE: usize = 300;

/// Points the subsets at two ReplicaSets, and gives the canary a percentage.
async fn roll_out(scenario: &Scenario, cluster: &str, [stable, canary]: [&str; 2], percent: u8) {
    let object = |kind, spec| json!({"apiVersion": "networking.istio.io/v1", "kind": kind, "metadata": {"name": "app"}, "spec": spec});
    let subset = |name, hash| json!({"name": name, "labels": {"app": "app", "rollouts-pod-template-hash": hash}});
    let to = |subset, weight| json!({"destination": {"host": "app", "subset": subset}, "weight": weight});
    let rule = json!({"route": [to("stable", 100 - percent), to("canary", percent)]});
    let by_header = json!({"match": [{"headers": {"x-canary": {"exact": "yes"}}}], "route": [to("canary", 100)]});
    let subsets = object(
        "DestinationRule",
        json!({"host": "app", "subsets": [subset("stable", stable), subset("canary", canary)]}),
    );
    let routes = object("VirtualService", json!({"hosts": ["app"], "http": [by_header, rule], "tcp": [rule]}));
    scenario.apply(cluster, &format!("{subsets}\n---\n{routes}")).await;
}

fn calls(scenario: &Scenario) -> [Call; 4] {
    let call = |protocol, port: u16| Call {
        protocol,
        // No proxy repeats a POST that may have arrived.
        method: http::Method::POST,
        ..scenario.call_from("east/web", &format!("http://app.default.svc.clusterset.local:{port}/"))
    };
    [
        call(CallProtocol::Http1, 9080),
        call(CallProtocol::Grpc, 9090),
        call(CallProtocol::Tcp, 9000),
        at_ingress(scenario, 0, "/", &[]),
    ]
}

/// The ReplicaSet that has answered, in any protocol.
fn replica_set(outcome: &CallOutcome) -> &str {
    let (_, pod) = outcome.body.split_once(r#""pod":""#).unwrap_or_else(|| panic!("a call failed: {outcome:?}"));
    pod.split_once('-').unwrap().0
}

async fn assert_shares(scenario: &Scenario, [stable, canary]: [&str; 2], percent: u8) {
    for call in calls(scenario) {
        let outcomes = call_many(&call, if percent == 0 { SAMPLE / 5 } else { SAMPLE }, 8).await;
        let count = |name| outcomes.iter().filter(|outcome| replica_set(outcome) == name).count();
        let of_canary = if percent == 0 { 0 } else { count(canary) };
        assert_eq!(count(stable) + of_canary, outcomes.len(), "{}", call.url);
        if percent > 0 {
            assert_share(&call.url.to_string(), of_canary, SAMPLE, f64::from(percent) / 100.0);
        }
    }
}

async fn step_to(scenario: &Scenario, replica_sets: [&str; 2], percent: u8) {
    step(&format!("{replica_sets:?} with {percent} %"));
    let started = Instant::now();
    roll_out(scenario, "west", replica_sets, percent).await;
    wait_for_export(scenario, &format!("west exports the weights stable {}", 100 - percent)).await;
    check_latency("a weight reaches the other cluster", started.elapsed(), Duration::from_secs(1));
    assert_shares(scenario, replica_sets, percent).await;
}

async fn replay(scenario: &Scenario) {
    for percent in [0, 10, 0, 50] {
        step_to(scenario, ["old", "bad"], percent).await;
    }
    step("an abort that cannot reach the other cluster");
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    roll_out(scenario, "west", ["old", "bad"], 0).await;
    scenario.delete("west", BAD_PODS).await;
    for call in calls(scenario) {
        eventually("the pooled connections leave the canary", TEST_TIMEOUT, async || {
            let outcomes = call_many(&call, 40, 4).await;
            outcomes.iter().all(|outcome| replica_set(outcome) != "bad").then_some(()).ok_or_else(String::new)
        })
        .await;
    }
    assert_shares(scenario, ["old", "bad"], 0).await;
    scenario.ok(&["fleet", "start", "hub-1"]).await;
    wait_for_export(scenario, "stable 100").await;
    step_to(scenario, ["old", "new"], 50).await;
    step_to(scenario, ["new", "new"], 0).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn another_cluster_follows_a_rollout_and_no_call_fails() {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("east", INGRESS).await;
    let steady = async {
        let mut pace = tokio::time::interval(Duration::from_millis(10));
        for call in calls(&scenario).iter().cycle() {
            pace.tick().await;
            replica_set(&call_once(call).await);
        }
    };
    tokio::select! {
        () = steady => unreachable!("the calls never end"),
        () = Box::pin(replay(&scenario)) => {}
    }

    step("what the tools show");
    let service = scenario.console().await.document("/api/service?name=default/app").await;
    let splits = json!([{"name": "stable", "weight": 100}, {"name": "canary", "weight": 0}]);
    assert_eq!(service["clusters"][0]["weights"][0]["splits"], splits, "{service}");
    let findings = String::from_utf8(scenario.hubctl(&["analyze", "--all-clusters"]).await.stdout).unwrap();
    assert!(findings.contains("[ISM0023] (VirtualService default/app) spec.http[0]"), "{findings}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rollout_fails_over_to_the_stable_pods_of_a_cluster_that_has_aborted_its_version() {
    let app = "{name: app, export: true, labels: {app: app, rollouts-pod-template-hash: bad}, ports: [{name: http, port: 9080, protocol: http}]}";
    let scenario = Scenario::up(&FLEET.replace("[{name: web}]", &format!("[{{name: web}}, {app}]"))).await;
    roll_out(&scenario, "west", ["old", "bad"], 0).await;
    roll_out(&scenario, "east", ["bad", "bad"], 0).await;
    wait_for_export(&scenario, "west exports the weights stable 100").await;
    let [call, ..] = calls(&scenario);
    assert_eq!(replica_set(&call_once(&call).await), "app");
    scenario.ok(&["fleet", "kill", "east/app-1/app"]).await;
    assert!(call_many(&call, 40, 4).await.iter().all(|outcome| replica_set(outcome) == "old"));
}
