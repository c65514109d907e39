//! What an evacuation tells load balancers and operators. The tests under load are in `load/evacuation.rs`.

use std::net::SocketAddr;

use fleet::call::Call;
use futures_util::SinkExt as _;
use multicluster_tests::application::{Dial, TEST_TIMEOUT, set_readiness};
use multicluster_tests::incidents::INGRESS_TO_API;
use multicluster_tests::{Scenario, call_once, eventually, step, texts};
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::Message;

/// A fleet with two sites that serve visitors, and a cluster that has only a database.
const SITES: &str = "
name: sites
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads: [&api {name: api, export: true, ports: [{name: http, port: 9080, protocol: http}]}]
  - {name: west, gateways: 1, ingress: [{}], workloads: [*api]}
  - {name: data, gateways: 1, workloads: [{name: db, export: true, ports: [{name: tcp, port: 9000, protocol: tcp}]}]}
";

/// A fleet in which `east` is the only relay between `office` and `factory`.
const RELAY: &str = "
name: relay
hub: {nodes: 1}
clusters:
  - {name: east, gateways: 1, relayFor: ['*']}
  - {name: office, gateways: 1, outboundOnly: true, relays: [east], workloads: [{name: web}]}
  - name: factory
    gateways: 1
    outboundOnly: true
    relays: [east]
    workloads: [{name: stock, export: true, ports: [{name: http, port: 9080, protocol: http}]}]
";

const STREAMS: &str = "
name: streams
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web}
      - &chat {name: chat, export: true, ports: [{name: http, port: 9080, protocol: http}]}
      - &feed {name: feed, export: true, ports: [{name: grpc, port: 9090, protocol: grpc}]}
      - {name: slow, export: true, ports: [{name: http, port: 9080, protocol: http}]}
  - {name: west, gateways: 1, workloads: [*chat, *feed, {name: web}]}
";

fn ingress(scenario: &Scenario, cluster: &str, port: u16) -> SocketAddr {
    (scenario.fleet.cluster(cluster).unwrap().edges[0].ip, port).into()
}

async fn until_serving(scenario: &Scenario, cluster: &str, expected: u16) {
    eventually(&format!("{cluster} answers {expected}"), TEST_TIMEOUT, async || {
        let (status, _) =
            fleet::http::get(ingress(scenario, cluster, 15021), "/healthz/serving", TEST_TIMEOUT).await.unwrap();
        (status == expected).then_some(()).ok_or(status.to_string())
    })
    .await;
}

/// Evacuates `east` with `--wait`. Returns the JSON document that `hubctl` prints, and its standard error.
async fn wait_for_east(scenario: &Scenario, timeout: &str) -> (Value, String) {
    let output = scenario
        .hubctl(&["drain", "east", "--all", "--over", "1s", "--wait", "--timeout", timeout, "-o", "json"])
        .await;

    let (printed, said) = texts(&output);
    let document: Value = serde_json::from_str(&printed).unwrap_or_else(|error| panic!("{error}: {said}"));
    assert_eq!(document["idle"], output.status.success(), "{said}");
    (document, said)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_site_fails_its_health_check_only_while_another_can_serve_its_routes() {
    let scenario = Scenario::up(SITES).await;
    for cluster in ["east", "west"] {
        scenario.apply(cluster, INGRESS_TO_API).await;
    }
    assert_eq!(scenario.forecast("east").await["ingress"], json!([]));

    step("east is evacuated before its gateway has had a visitor");
    scenario.ok(&["drain", "east", "--all", "--over", "1s"]).await;
    until_serving(&scenario, "east", 503).await;

    step("west loses its pod");
    set_readiness(&scenario, "west/api-1", Some(false)).await;
    until_serving(&scenario, "east", 200).await;
    let obstacle = &scenario.forecast("east").await["ingress"][0]["obstacle"];
    assert_eq!(obstacle, "no other available cluster exports a ready pod of default/api");
    set_readiness(&scenario, "west/api-1", Some(true)).await;
    until_serving(&scenario, "east", 503).await;

    step("west is evacuated too");
    let refusal = scenario.fails(&["drain", "west", "--all", "--over", "1s"]).await;
    assert!(refusal.contains("undrain east first, or pass --force"), "{refusal}");
    scenario.ok(&["drain", "west", "--all", "--over", "1s", "--force"]).await;
    until_serving(&scenario, "east", 200).await;
    until_serving(&scenario, "west", 200).await;
    scenario.ok(&["undrain", "west"]).await;
    until_serving(&scenario, "east", 503).await;

    step("west dies while the hub is down");
    for process in ["hub-1", "west/gateway-1"] {
        scenario.ok(&["fleet", "kill", process]).await;
    }
    until_serving(&scenario, "east", 200).await;
    let visit = call_once(&Call::get(ingress(&scenario, "east", 8080), "http://site.test/").unwrap()).await;
    assert_eq!(visit.answer.whoami.cluster, "east");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_dry_run_and_waiting_name_the_calls_that_have_no_other_relay() {
    let scenario = Scenario::up(RELAY).await;
    let forecast = scenario.forecast("east").await;
    assert_eq!(forecast["failing"], json!(["default/stock"]));
    assert_eq!(forecast["services"][0]["why"], "for callers in office: east is the only relay to factory");
    assert_eq!(forecast["relayFor"], json!(["factory", "office"]));

    step("calls pass through east");
    let url = "http://stock.default.svc.clusterset.local:9080/";
    let load = scenario.fleet.start_load("office/web", url, 5).await.unwrap();
    let (waited, said) = wait_for_east(&scenario, "15s").await;
    assert_eq!(waited["remaining"]["relayedCalls"][0]["caller"], "office/default/web", "{waited}");
    assert!(said.contains("error: east is the only relay"), "{said}");

    step("the tunnel is open, but unused");
    load.stop().await.unwrap();
    let (waited, said) = wait_for_east(&scenario, "90s").await;
    assert_eq!(waited["idle"], true, "{said}");
    let tunnel = json!({"from": "office", "to": "factory", "hasOtherRelay": false});
    assert_eq!(waited["remaining"]["relayedTunnels"], json!([tunnel]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_dry_run_and_waiting_name_open_streams_and_a_cap() {
    let scenario = Scenario::up(STREAMS).await;
    let cap = "{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, metadata: {name: chat, namespace: default}, \
        spec: {services: [chat], cap: {maxRequests: 4}}}";
    scenario.apply("east", cap).await;

    let chat = Dial::service(&scenario, "chat.default.svc.clusterset.local", 9080);
    let url = format!("ws://{}/", chat.authority());
    let (mut socket, _) = tokio_tungstenite::client_async(url, chat.connect().await).await.unwrap();
    let feed = Dial::service(&scenario, "feed.default.svc.clusterset.local", 9090);
    let (mut client, connection) = h2::client::handshake(feed.connect().await).await.unwrap();
    tokio::spawn(connection);
    let request = http::Request::post(format!("http://{}/isthmus.echo.v1.Echo/BidiStream", feed.authority()));
    let request = request.header("content-type", "application/grpc").header("te", "trailers").body(()).unwrap();
    let (response, mut messages) = client.send_request(request, false).unwrap();
    let response = response.await.unwrap();

    let open = |service| json!({"caller": "east/default/web", "service": service, "count": 1});
    let both = json!([open("default/chat"), open("default/feed")]);
    let forecast = scenario.forecast("east").await;
    assert_eq!((&forecast["openStreams"], &forecast["incomplete"]), (&both, &json!([])));
    let capped = forecast["services"].as_array().unwrap().iter().find(|it| it["outcome"] == "stays").unwrap();
    assert!(capped["why"].as_str().unwrap().contains("cap.maxRequests"), "{forecast}");

    step("both streams carry data");
    let talk = async {
        let mut pace = tokio::time::interval(std::time::Duration::from_millis(200));
        loop {
            pace.tick().await;
            socket.send(Message::text("hello")).await.unwrap();
            // An empty gRPC message.
            messages.send_data(vec![0; 5].into(), false).unwrap();
        }
    };
    let (waited, said) = tokio::select! {
        waited = wait_for_east(&scenario, "15s") => waited,
        never = talk => never,
    };
    let busy = waited["remaining"]["callers"].as_array().unwrap().iter().map(|it| it["service"].clone());
    assert_eq!(Value::from_iter(busy), json!(["default/chat", "default/feed"]));
    assert!(said.contains("still carry data") && !said.contains("callers remain"), "{said}");

    step("both are quiet");
    let (waited, said) = wait_for_east(&scenario, "90s").await;
    assert_eq!((&waited["idle"], &waited["remaining"]["openStreams"]), (&json!(true), &both), "{said}");

    step("an ordinary request takes long");
    let slow = scenario.call_with_headers(
        "west/web",
        "http://slow.default.svc.clusterset.local:9080/",
        &["x-echo-delay: 25000"],
    );
    let (waited, said) = tokio::select! {
        waited = wait_for_east(&scenario, "15s") => waited,
        outcome = call_once(&slow) => panic!("{}", outcome.body),
    };
    let caller = json!([{"caller": "west/default/web", "service": "default/slow", "count": 0}]);
    assert_eq!((&waited["remaining"]["callers"], &waited["remaining"]["openStreams"]), (&caller, &both), "{said}");

    step("all have ended");
    drop((socket, messages, response, client));
    eventually("no stream is listed", TEST_TIMEOUT, async || {
        let open = scenario.forecast("east").await["openStreams"].take();
        (open == json!([])).then_some(()).ok_or(open.to_string())
    })
    .await;
}
