//! `hubctl drain --all`.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use fleet::call::Call;
use http::Method;
use multicluster_tests::application::{Dial, TEST_TIMEOUT, read_head};
use multicluster_tests::incidents::{INGRESS_TO_API, offer};
use multicluster_tests::{ExternalServer, Scenario, call_many, call_once, eventually, require_tool, step};
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;

const FLEET: &str = "
name: evacuation
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web}
      - &api {name: api, export: true, ports: &http [{name: http, port: 9080, protocol: http}]}
      - &cache {name: cache, ports: [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}]}
      - {name: ledger, export: true, ports: *http}
  - {name: west, gateways: 1, ingress: [{}], workloads: [{name: web}, *api, *cache]}
";
const API: &str = "http://api.default.svc.clusterset.local:9080/";

fn gateway(scenario: &Scenario, cluster: &str, port: u16) -> SocketAddr {
    (scenario.fleet.cluster(cluster).unwrap().edges[0].ip, port).into()
}

async fn until_served_by(call: &Call, cluster: &str) {
    eventually(cluster, TEST_TIMEOUT, async || {
        let outcome = call_once(call).await;
        (outcome.answer.whoami.cluster == cluster).then_some(()).ok_or(outcome.body)
    })
    .await;
}

async fn until_health(scenario: &Scenario, path: &str, expected: u16) {
    eventually(path, TEST_TIMEOUT, async || {
        let (status, _) = fleet::http::get(gateway(scenario, "east", 15021), path, TEST_TIMEOUT).await.unwrap();
        (status == expected).then_some(()).ok_or(status.to_string())
    })
    .await;
}

async fn haproxy(scenario: &Scenario, at: SocketAddr) -> ExternalServer {
    let server = |name| format!("  server {name} {} check port 15021 inter 1s\n", gateway(scenario, name, 8080));
    let config = format!(
        "global\n  maxconn 100\nlisten site\n  mode http\n  bind {at}\n  option httpchk /healthz/serving\n  \
         http-response set-header x-gateway %s\n{}{}",
        server("east"),
        server("west")
    );
    let path = scenario.write_test_file("haproxy.cfg", &config);
    ExternalServer::start(scenario, "haproxy", &[require_tool("haproxy").to_str().unwrap(), "-db", "-f", &path], at)
        .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn callers_and_visitors_leave_without_a_failure_and_return_if_nothing_else_serves() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(FLEET).await;
    for cluster in ["east", "west"] {
        scenario.apply(cluster, INGRESS_TO_API).await;
    }
    let balancer = scenario.unused_address(1, 8000);
    let _haproxy = haproxy(&scenario, balancer).await;
    let ingress = gateway(&scenario, "east", 8080);
    let [pinned, balanced] = [ingress, balancer].map(|at| Call::get(at, "http://site.test/").unwrap());
    let calls = [scenario.call_from("east/web", API), pinned, balanced].map(|it| Call {
        method: Method::POST,
        body: "{}".into(),
        ..it
    });
    for call in &calls {
        until_served_by(call, "east").await;
    }
    let mut kept = Dial::Address(ingress).connect().await;
    let mut is_closed_after_a_request = async || {
        kept.write_all(b"HEAD / HTTP/1.1\r\nhost: site.test\r\n\r\n").await.unwrap();
        read_head(&mut kept).await.unwrap().contains("connection: close")
    };
    assert!(!is_closed_after_a_request().await);
    let evacuate = async {
        scenario.ok(&["drain", "east", "--all", "--over", "2s"]).await;
        // Both deadlines: 2 s after the ramp, and 4 s for the load balancer.
        tokio::time::sleep(Duration::from_secs(4)).await;
        let served = scenario.request_stats("east/api").await.requests;
        assert!(call_many(&calls[2], 20, 20).await.iter().all(|it| it.header("x-gateway") == "west"));
        served
    };
    let (outcomes, served) = tokio::join!(offer(&calls, 100, 12), evacuate);
    assert!(outcomes.iter().all(|it| it.status == 200), "{:?}", outcomes.iter().find(|it| it.status != 200));
    assert_eq!(scenario.request_stats("east/api").await.requests, served);
    assert!(is_closed_after_a_request().await);
    until_health(&scenario, "/healthz/ready", 200).await;
    assert!(scenario.ok(&["clusters"]).await.contains("evacuated"));
    assert!(scenario.fails(&["drain", "west", "--all"]).await.contains("the last cluster"));

    step("west dies, and the hub with it");
    for process in ["hub-1", "west/gateway-1"] {
        scenario.ok(&["fleet", "kill", process]).await;
    }
    until_health(&scenario, "/healthz/serving", 200).await;
    for call in &calls[..2] {
        let outcomes = call_many(call, 20, 4).await;
        assert!(outcomes.iter().all(|it| it.answer.whoami.cluster == "east"), "{outcomes:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dry_run_names_what_fails_and_waiting_names_who_remains() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(FLEET).await;
    let forecast = scenario.forecast("east").await;
    let outcomes = forecast["services"].as_array().unwrap().iter().map(|it| json!([it["service"], it["outcome"]]));
    let expected = json!([["default/ledger", "fails"], ["default/cache", "stays"], ["default/api", "moves"]]);
    assert_eq!(Value::from_iter(outcomes), expected);
    assert!(!scenario.ok(&["clusters"]).await.contains("evacu"));
    scenario.apply("east", &INGRESS_TO_API.replace("clusterset", "cluster")).await;
    let table = scenario.finds(&["drain", "east", "--dry-run"]).await;
    assert!(table.contains("default/site spec.http[0] leads to a Service that is not global"), "{table}");

    let ledger = API.replace("api", "ledger");
    let moving = scenario.fleet.start_load("east/web", API, 5).await.unwrap();
    let staying = scenario.fleet.start_load("west/web", &ledger, 5).await.unwrap();
    let wait = ["drain", "east", "--all", "--over", "1s", "--wait", "--timeout"];
    let output = scenario.hubctl(&[&wait[..], &["25s"]].concat()).await;
    let table = String::from_utf8_lossy(&output.stdout);
    assert!(
        !output.status.success() && table.contains("west/default/web") && !table.contains("default/api"),
        "{output:?}"
    );
    staying.stop().await.unwrap();
    let mut database = Dial::service(&scenario, "cache", 9000).connect().await;
    database.write_all(b"hello\n").await.unwrap();
    let waited = scenario.json(&[&wait[..], &["60s", "-o", "json"]].concat()).await;
    let open = json!([{"caller": "east/default/web", "service": "default/cache", "count": 1}]);
    assert_eq!(waited["remaining"]["openConnections"], open);

    step("west's policy does not know east's callers");
    let only_west = "{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: own}, \
        spec: {rules: [{from: [{source: {principals: [west.demo/*]}}]}]}}";
    scenario.apply("west", only_west).await;
    assert_eq!(scenario.get_from("east/web", API, &[]).await.answer.whoami.cluster, "east");
    eventually("the denials are reported", TEST_TIMEOUT, async || {
        let output = scenario.hubctl(&[&wait[..], &["1s"]].concat()).await;
        let table = String::from_utf8_lossy(&output.stdout).into_owned();
        (!output.status.success() && table.contains("DENIED BY OTHER CLUSTERS")).then_some(()).ok_or(table)
    })
    .await;
    moving.stop().await.unwrap();

    step("east is switched off");
    for process in scenario.fleet.plan().processes().iter().filter(|it| it.name.starts_with("east/")) {
        scenario.ok(&["fleet", "kill", &process.name]).await;
    }
    for (url, works) in [(API, true), ("http://cache:9080/", true), (&ledger, false)] {
        assert_eq!(scenario.get_from("west/web", url, &[]).await.status == 200, works, "{url}");
    }
    assert!(scenario.fails(&["drain", "east", "--dry-run"]).await.contains("incomplete: east"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_ends_on_time_without_the_hub_although_the_agent_restarts() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(FLEET).await;
    let call = scenario.call_from("east/web", API);
    assert!(
        scenario
            .fails(&["drain", "east", "--all", "--over", "1m", "--for", "15s"])
            .await
            .contains("longer than --over")
    );
    let began = Instant::now();
    scenario.ok(&["drain", "east", "--all", "--over", "1s", "--for", "15s"]).await;
    let confirmed = Instant::now();
    eventually("the ramp ends", TEST_TIMEOUT, async || {
        let share = fleet::http::get_json(
            (scenario.fleet.cluster("east").unwrap().agent, 15020).into(),
            "/debug/evacuation",
            TEST_TIMEOUT,
        )
        .await
        .unwrap();
        (share == 0).then_some(()).ok_or(share.to_string())
    })
    .await;
    scenario.wait_until_acknowledged("east").await;
    for [verb, process] in [["kill", "hub-1"], ["kill", "east/agent"], ["start", "east/agent"]] {
        scenario.ok(&["fleet", verb, process]).await;
    }
    until_served_by(&call, "east").await;
    assert!(began.elapsed().as_secs() >= 15 && confirmed.elapsed().as_secs() < 18, "{:?}", began.elapsed());
    until_health(&scenario, "/healthz/serving", 200).await;
    scenario.ok(&["fleet", "start", "hub-1"]).await;
    eventually("the hub forgets the drill", TEST_TIMEOUT, async || {
        let table = scenario.ok(&["clusters"]).await;
        (!table.contains("evacuated")).then_some(()).ok_or(table)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_evacuation_that_would_lift_a_policy_needs_force() {
    let _machine = crate::MACHINE.lock().await;
    let scenario = Scenario::up(FLEET).await;
    let deny = |path: &str| {
        format!(
            "{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: closed, namespace: default}}, \
             spec: {{action: DENY, rules: [{{to: [{{operation: {{paths: [{path}], ports: ['9080']}}}}]}}]}}}}"
        )
    };
    scenario.apply("east", &deny("/")).await;
    scenario.apply("west", &deny("/other")).await;
    let call = scenario.call_from("east/web", API);
    let refusal = scenario.fails(&["drain", "east", "--all", "--over", "1s"]).await;
    assert!(refusal.contains("default/closed for default/api in west"), "{refusal}");
    assert_eq!(call_once(&call).await.status, 403);

    scenario.ok(&["drain", "east", "--all", "--over", "1s", "--force"]).await;
    until_served_by(&call, "west").await;
    scenario.apply("west", &deny("/")).await;
    scenario.ok(&["drain", "east", "--all", "--over", "1s"]).await;
}
