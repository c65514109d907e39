//! `hubctl stat`, `top`, `links`, `tap` and `log-level`.

use std::net::SocketAddr;
use std::time::Duration;

use admin_api::live::GetControl;
use fleet::call::{Call, CallProtocol};
use multicluster_tests::every_ground::tap_one;
use multicluster_tests::{REVIEWS, SMALL, Scenario, call_many, call_once, eventually, step};
use serde_json::{Value, json};

const WAIT: Duration = Duration::from_secs(40);
const DENY: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: no-admin, namespace: default}
spec:
  selector: {matchLabels: {app: reviews}}
  action: DENY
  rules: [{to: [{operation: {ports: ['9080'], paths: [/admin]}}]}]
";

/// `[source cluster, protocol, requests, failures, denied, connections, mTLS share, reason]` of each edge to `reviews`,
/// and the problems.
async fn edges(scenario: &Scenario) -> (Value, Value) {
    let output = scenario.hubctl(&["stat", "edge", "--to", "west/reviews", "--window", "15m", "-o", "json"]).await;
    let summary: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    assert_eq!(output.status.success(), summary["problems"] == json!([]), "{summary}");
    let row = |row: &Value| {
        let rates = ["requests", "failures", "denied", "connections", "mtlsShare"].map(|name| &row["rates"][name]);
        json!([&[&row["source"]["cluster"], &row["protocol"]][..], &rates, &[&row["reason"]]].concat())
    };
    (summary["rows"].as_array().expect("rows").iter().map(row).collect(), summary["problems"].clone())
}

async fn wait_for_edges(scenario: &Scenario, expected: Value) -> Value {
    eventually("the edges are reported", WAIT, async || {
        let (rows, problems) = edges(scenario).await;
        if rows == expected { Ok(problems) } else { Err(rows.to_string()) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn each_request_counts_once_without_the_hub_and_a_missing_agent_is_reported() {
    let scenario = Scenario::up(SMALL).await;
    scenario.apply("west", DENY).await;
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    let statuses = async |path, count| {
        let outcomes = call_many(&scenario.call(path), count, 4).await;
        outcomes.iter().map(|outcome| outcome.status).collect::<Vec<_>>()
    };
    assert_eq!(statuses("9080/", 20).await, [200; 20]);
    assert_eq!(statuses("9080/status/500", 3).await, [500; 3]);
    assert_eq!(statuses("9080/admin", 2).await, [403; 2]);
    let tcp = Call { protocol: CallProtocol::Tcp, body: vec![b'b'; 50_000].into(), ..scenario.call("9000/") };
    tcp.send().await.expect("an echo");
    let server = SocketAddr::from((scenario.fleet.pod("west/reviews").expect("a pod").1.ip, 9080));
    fleet::http::get(server, "/", WAIT).await.expect("a plain-text response");

    let (plain, why) = (json!(["", "http", 1, 0, 0, 0, 0.0, null]), "no-local-endpoint");
    let expected = json!([plain, ["east", "http", 25, 3, 2, 0, 1.0, why], ["east", "tcp", 0, 0, 0, 1, 1.0, why]]);
    assert_eq!(wait_for_edges(&scenario, expected).await, json!([]));
    let top = scenario
        .json(&["top", "service", "--service", "reviews", "--from", "east", "--window", "15m", "-o", "json"])
        .await;
    assert!(top["rows"][0]["rates"]["p50Ms"].as_f64() > Some(0.0), "{top}");
    assert!(scenario.ok(&["top", "--window", "15m"]).await.contains("east/default/web"));

    step("links");
    let link = eventually("the gateway has reported", WAIT, async || {
        let link = scenario.json(&["links", "--window", "15m", "-o", "json"]).await["links"][0].clone();
        if link["lossShare"].is_number() { Ok(link) } else { Err(link.to_string()) }
    })
    .await;
    let facts = [&link["from"], &link["to"], &link["state"], &link["services"][0]["service"]];
    assert_eq!(facts, ["east", "west", "up", "default/reviews"]);
    assert!(link["sentBytesPerSecond"].as_f64() > Some(0.0) && link["rttMs"].is_number(), "{link}");

    step("without the clients' agent, the server's reports count");
    scenario.ok(&["fleet", "kill", "east/agent"]).await;
    let expected = json!([plain, ["east", "http", 25, 3, 2, 0, 1.0, null], ["east", "tcp", 0, 0, 0, 1, 1.0, null]]);
    assert_eq!(wait_for_edges(&scenario, expected).await[0]["cluster"], "east");
}

#[tokio::test(flavor = "multi_thread")]
async fn tap_and_log_level_are_served_only_by_the_control_listener() {
    let scenario = Scenario::up(SMALL).await;
    scenario.apply("west", DENY).await;
    let denied = tap_one(&scenario, &["--namespace", "default", "--denied"], async || {
        scenario.get("9080/").await;
        call_once(&scenario.call_with_headers(
            "east/web",
            &format!("http://{REVIEWS}:9080/admin?key=secret"),
            &["cookie: secret"],
        ))
        .await;
    })
    .await;
    let rule = "AuthorizationPolicy default/no-admin spec.rules[0]";
    assert_eq!([&denied["pod"], &denied["path"], &denied["deniedBy"]], ["west/default/reviews-1", "/admin", rule]);
    assert!(!denied.to_string().contains("secret"), "{denied}");

    step("log level");
    assert!(scenario.fails(&["log-level", "east/web", "verbose"]).await.contains("invalid log level"));
    let log = || std::fs::read_to_string(scenario.fleet.layout.log("east/web-1/sidecar")).expect("a log");
    assert!(!log().contains(r#""level":"DEBUG""#));
    assert!(scenario.ok(&["log-level", "east/web", "debug", "--duration", "10m"]).await.contains("10m"));
    eventually("the sidecar logs at level debug", WAIT, async || {
        scenario.get("9080/").await;
        if log().contains(r#""level":"DEBUG""#) { Ok(()) } else { Err(log()) }
    })
    .await;

    step("neither the admin listener nor the proxy leads there");
    let admin = scenario.fleet.pod("east/web").expect("a pod").1.admin();
    for path in ["/tap", "/log-level"] {
        assert_eq!(fleet::http::get(admin, path, WAIT).await.expect("a response").0, 404);
    }
    let control =
        fleet::http::get_document(admin, &GetControl, WAIT).await.expect("a response").expect("a listener").address;
    assert_eq!(fleet::http::get(control, "/", WAIT).await.expect("a response").0, 421);
    let proxied = scenario.get_from("east/web", &format!("http://{control}/"), &[]).await;
    assert_eq!(proxied.status, 503, "{}", proxied.body);
}
