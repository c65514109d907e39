//! A call that the caller's own cluster denies stays denied when it moves to another cluster. Operators learn which
//! callers a move would deny.

use std::net::SocketAddr;

use fleet::call::Call;
use http::Method;
use multicluster_tests::incidents::INGRESS_TO_API;
use multicluster_tests::{ExplainedRequest, Scenario, call_many, call_once, eventually, step};
use serde_json::json;
use tokio::net::TcpStream;

use crate::security::policy_changes::{Flow, Flows, SERVE_UNMESHED};
use crate::security::support::{FAR, TEST_TIMEOUT, status, until};

const FLEET: &str = "
name: moved-calls
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web, serviceAccount: web}
      - {name: batch, serviceAccount: batch}
      - &api
        name: api
        export: true
        ports: &ports [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}, {name: udp, port: 7, protocol: udp}]
  - name: west
    gateways: 1
    ingress: [{}]
    workloads:
      - *api
      - {name: far, export: true, ports: *ports}
      - {name: legacy, serviceAccount: legacy, mesh: false, export: true, ports: *ports}
";
const API: &str = "api.default.svc.clusterset.local";
const API_URL: &str = "http://api.default.svc.clusterset.local:9080/";
const LEGACY: &str = "legacy.default.svc.clusterset.local";

/// Returns an `AuthorizationPolicy` for the whole mesh, with one rule that matches `source`.
fn policy(action: &str, source: &str) -> String {
    format!(
        "{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: guard, namespace: istio-system}}, \
         spec: {{action: {action}, rules: [{{from: [{{source: {{{source}}}}}]}}]}}}}"
    )
}

/// Returns a DENY policy in which `local.demo` means the policy's own cluster. With `cluster.local`, it would deny a call
/// from another cluster whether or not the call has moved.
fn deny_local(source: &str) -> String {
    let alias = "{apiVersion: v1, kind: ConfigMap, metadata: {name: istio, namespace: istio-system}, \
        data: {mesh: 'trustDomainAliases: [local.demo]'}}";
    format!("{alias}\n---\n{}", policy("DENY", source))
}

fn deny_batch() -> String {
    deny_local("principals: [local.demo/ns/default/sa/batch]")
}

async fn apply_in_both(scenario: &Scenario, manifests: &str) {
    for cluster in ["east", "west"] {
        scenario.apply(cluster, manifests).await;
    }
}

/// Evacuates `east`, and waits until all its proxies prefer `west`.
async fn evacuate(scenario: &Scenario) {
    scenario.ok(&["drain", "east", "--all", "--over", "1s"]).await;
    let agent = (scenario.fleet.cluster("east").unwrap().agent, 15020).into();
    until("the ramp ends", async || {
        fleet::http::get_json(agent, "/debug/evacuation", TEST_TIMEOUT).await.unwrap() == 0
    })
    .await;
    scenario.wait_until_acknowledged("east").await;
    until("west serves", async || scenario.get_from("east/web", API_URL, &[]).await.answer.whoami.cluster == "west")
        .await;
}

/// Sends POST requests from `batch`, and asserts that the policy denies them all before they reach the application in
/// `west`.
async fn assert_batch_is_denied(scenario: &Scenario) {
    let served = scenario.request_stats("west/api").await.requests;
    let call = scenario.call_from("east/batch", API_URL);
    let outcomes = call_many(&Call { method: Method::POST, body: "{}".into(), ..call }, 20, 4).await;

    assert!(outcomes.iter().all(|it| it.status == 403), "{:?}", outcomes.iter().find(|it| it.status != 403));
    assert_eq!(scenario.request_stats("west/api").await.requests, served);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deny_rule_that_both_clusters_have_holds_after_an_evacuation_and_a_failover() {
    let scenario = Scenario::up(FLEET).await;
    apply_in_both(&scenario, &deny_batch()).await;
    assert_batch_is_denied(&scenario).await;

    step("an evacuation");
    evacuate(&scenario).await;
    assert_batch_is_denied(&scenario).await;
    assert_eq!(scenario.get_from("east/batch", API_URL, &["connection: x-isthmus-home"]).await.status, 400);
    assert_eq!(scenario.get_from("east/web", API_URL, &[]).await.request_header("x-isthmus-home"), "");
    let explained =
        scenario.explain(ExplainedRequest { from: "east/batch", method: "GET", url: API_URL, headers: &[] }).await;
    let in_west = explained["servers"]["west/api-1"].to_string();
    assert!(in_west.contains("these policies would deny the call there"), "{explained:#}");

    step("a service that only west has");
    let far = format!("http://{FAR}:9080/");
    assert_eq!(scenario.get_and_check_explain("east/batch", &far, &[]).await.status, 200);
    assert_eq!(scenario.get_from("east/batch", &far, &["x-isthmus-home: unknown"]).await.status, 200);

    step("a mirror");
    let mirror = format!(
        "{{apiVersion: networking.istio.io/v1, kind: VirtualService, metadata: {{name: far}}, \
         spec: {{hosts: [{FAR}], http: [{{route: [{{destination: {{host: {FAR}}}}}], mirror: {{host: {API}}}}}]}}}}"
    );
    scenario.apply("east", &mirror).await;
    let served = scenario.request_stats("west/api").await.requests;
    until("west gets a copy", async || {
        scenario.get_from("east/batch", &format!("{far}mirrored"), &[]).await;
        std::fs::read_to_string(scenario.fleet.layout.log("west/api-1/sidecar")).unwrap().contains("/mirrored")
    })
    .await;
    assert_eq!(scenario.request_stats("west/api").await.requests, served);

    step("plain failover");
    scenario.ok(&["undrain", "east"]).await;
    until("east serves", async || scenario.get_from("east/web", API_URL, &[]).await.answer.whoami.cluster == "east")
        .await;
    scenario.ok(&["fleet", "kill", "east/api-1/sidecar"]).await;
    until("west serves", async || scenario.get_from("east/web", API_URL, &[]).await.answer.whoami.cluster == "west")
        .await;
    assert_batch_is_denied(&scenario).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_policy_ends_the_moved_flows_that_their_own_cluster_would_deny() {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("west", SERVE_UNMESHED).await;
    let without_pods = "{apiVersion: v1, kind: Service, metadata: {name: legacy}, \
        spec: {ports: [{name: http, port: 9080}, {name: tcp, port: 9000}]}}";
    scenario.apply("east", without_pods).await;
    for from in ["east/web", "east/batch"] {
        until("the gateway serves legacy", async || status(&scenario, from, LEGACY).await == 200).await;
    }
    evacuate(&scenario).await;

    let mut allowed = Flows::default().open(&scenario, "east/batch", FAR).await;
    let mut denied = Flows::default();
    for host in [API, LEGACY] {
        allowed = allowed.open(&scenario, "east/web", host).await;
        denied = denied.open(&scenario, "east/batch", host).await;
    }

    denied.assert_ended_by(scenario.apply("west", &deny_batch())).await;
    allowed.assert_open().await;
    assert_eq!(status(&scenario, "east/batch", LEGACY).await, 403);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn restrictions_hold_for_gateways_as_clients_and_as_servers() {
    let scenario = Scenario::up(FLEET).await;
    let for_unmeshed_clients = "{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, metadata: {name: api}, \
        spec: {services: [api], unmeshedClients: allow}}";
    let export = "{apiVersion: multicluster.x-k8s.io/v1alpha1, kind: ServiceExport, \
        metadata: {name: istio-ingressgateway, namespace: istio-system}}";

    apply_in_both(&scenario, &INGRESS_TO_API.replace("site.test", "'*'")).await;
    scenario.apply("east", for_unmeshed_clients).await;
    scenario.apply("west", export).await;
    evacuate(&scenario).await;

    step("the server is the ingress gateway of west");
    let ingress = "http://istio-ingressgateway.istio-system.svc.clusterset.local/";
    until("west's gateway serves", async || {
        let caller = scenario.get_from("east/batch", ingress, &[]).await.answer.client_identity;
        caller.contains("west.demo/ns/istio-system")
    })
    .await;
    apply_in_both(&scenario, &deny_batch()).await;
    assert_eq!(scenario.get_from("east/batch", ingress, &[]).await.status, 403);
    assert_eq!(scenario.get_from("east/web", ingress, &[]).await.status, 200);

    step("the clients are gateways of east");
    let site = (scenario.fleet.cluster("east").unwrap().edges[0].ip, 8080).into();
    let visitor = Call::get(site, "http://site.test/").unwrap();
    until("west serves visitors", async || call_once(&visitor).await.answer.whoami.cluster == "west").await;
    let listener: SocketAddr = eventually("the listener", TEST_TIMEOUT, async || {
        let rows = scenario.json(&["gateways", "--listeners", "-o", "json"]).await;
        let row = rows.as_array().unwrap().iter().find(|row| row["state"] == "open" && row["port"] == 9000);
        row.and_then(|row| row["listener"].as_str()?.parse().ok()).ok_or_else(|| rows.to_string())
    })
    .await;
    let unmeshed = Flow::Tcp(Box::new(TcpStream::connect(listener).await.unwrap()));

    let deny_local = deny_local("trustDomains: [local.demo]");
    Flows::default().with("unmeshed client", unmeshed).assert_ended_by(scenario.apply("west", &deny_local)).await;
    scenario.apply("east", &deny_local).await;
    assert_eq!(call_once(&visitor).await.status, 403);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_dry_run_and_the_analysis_name_the_callers_that_a_move_would_deny() {
    let scenario = Scenario::up(FLEET).await;
    let analysis = async || multicluster_tests::texts(&scenario.hubctl(&["analyze", "--all-clusters"]).await).0;
    until("east imports api", async || scenario.forecast("east").await["failing"] == json!([])).await;

    apply_in_both(&scenario, &policy("ALLOW", "principals: [cluster.local/ns/default/sa/web]")).await;
    let forecast = scenario.forecast("east").await;
    let denied = json!([{
        "service": "default/api",
        "cluster": "west",
        "policy": "istio-system/guard",
        "callerCluster": "east",
        "callers": ["default/web"],
    }]);
    assert_eq!((&forecast["denied"], &forecast["failing"]), (&denied, &json!(["default/api"])), "{forecast:#}");
    let table = scenario.finds(&["drain", "east", "--all", "--dry-run"]).await;
    assert!(table.contains("for default/web in east: denied by") && !table.contains("moves"), "{table}");
    let findings = analysis().await;
    assert!(findings.contains("ISM0029") && findings.contains("the callers are default/web"), "{findings}");

    step("the policy allows web from every cluster");
    apply_in_both(&scenario, &policy("ALLOW", "serviceAccounts: [default/web]")).await;
    let forecast = scenario.forecast("east").await;
    assert_eq!((&forecast["denied"], &forecast["unprotected"]), (&json!([]), &json!([])), "{forecast:#}");
    assert!(!analysis().await.contains("ISM0029"));

    step("west allows more than east");
    scenario.apply("west", &policy("ALLOW", "namespaces: [default]")).await;
    let refusal = scenario.fails(&["drain", "east", "--all", "--over", "1s"]).await;
    assert!(refusal.contains("istio-system/guard for default/api in west"), "{refusal}");
}
