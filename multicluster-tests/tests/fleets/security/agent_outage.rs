//! First calls by name while the agent is unavailable. `netns_names.rs` has the calls to captured addresses.

use std::net::SocketAddr;

use fleet::call::Call;
use fleet::manifests::{MESHED, POD_LABELS, SERVICE_ACCOUNT};
use multicluster_tests::{CallOutcome, Scenario, call_once, metric, step};
use rustix::process::Signal;
use serde_json::json;

use crate::security::support::{FAR, TEST_TIMEOUT, until};

const FLEET: &str = "
name: agent-outage
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    egress: [{}]
    workloads:
      - {name: web, serviceAccount: web}
      - {name: other, serviceAccount: other}
      - {name: near, serviceAccount: near, ports: &ports [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}]}
      - {name: legacy, mesh: false, ports: *ports}
  - name: west
    gateways: 1
    workloads:
      - {name: far, serviceAccount: far, export: true, ports: *ports}
";

/// `alias` is a new Service that works only if its route is applied.
const ROUTES: &str = "
apiVersion: v1
kind: Service
metadata: {name: alias}
spec: {ports: [{name: http, port: 9080}]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: alias}
spec:
  hosts: [alias]
  http: [{route: [{destination: {host: near}}]}]
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: ingress}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: ingress}
spec:
  hosts: ['*']
  gateways: [ingress]
  http: [{route: [{destination: {host: near, port: {number: 9080}}}]}]
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: egress}
spec:
  selector: {istio: egressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [partner.example]}]
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: partner}
spec: {hosts: [partner.example], ports: [{number: 80, name: http, protocol: HTTP}], resolution: DNS}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: partner}
spec:
  hosts: [partner.example]
  gateways: [mesh, egress]
  http:
    - match: [{gateways: [mesh]}]
      route: [{destination: {host: istio-egressgateway.istio-system.svc.cluster.local, port: {number: 80}}}]
    - route: [{destination: {host: legacy, port: {number: 9080}}}]
";

#[track_caller]
fn assert_mutual_tls(outcome: &CallOutcome, pod: &str, account: &str) {
    let is_client = outcome.answer.client_identity.ends_with(&format!("/sa/{account}"));
    assert!(outcome.status == 200 && outcome.answer.whoami.pod == pod && is_client, "{outcome:?}");
}

async fn first_calls_keep_mtls_and_routes(scenario: &Scenario, client: &str) {
    let from = format!("east/{client}");
    let get = async |url: &str| scenario.get_from(&from, url, &[]).await;
    assert_mutual_tls(&get("http://alias:9080/").await, "near-1", client);
    assert_mutual_tls(&get(&format!("http://{FAR}:9080/")).await, "far-1", client);
    let through_egress = get("http://partner.example/").await;
    assert_eq!(through_egress.answer.whoami.pod, "legacy-1", "{through_egress:?}");

    let edges = &scenario.fleet.cluster("east").unwrap().edges;
    let ingress = SocketAddr::from((edges.iter().find(|edge| edge.name.contains("ingress")).unwrap().ip, 8080));
    let outcome = call_once(&Call::get(ingress, "http://shop.example/").unwrap()).await;
    assert_mutual_tls(&outcome, "near-1", "istio-ingressgateway-service-account");
}

/// `example.com` could be the Service `example` of a namespace `com`. Nothing is sent to it.
async fn hosts_outside_the_mesh_pass_through(scenario: &Scenario, client: &str) {
    let admin = scenario.fleet.pod(client).unwrap().1.admin();
    let explained =
        fleet::http::get_json(admin, "/debug/explain?host=example.com&port=80", TEST_TIMEOUT).await.unwrap();
    assert!(explained.to_string().contains(r#""outcome":"passthrough""#), "{explained}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn first_calls_keep_mtls_and_routes_while_the_agent_is_down() {
    let scenario = Scenario::up(FLEET).await;
    let saved_copy = || std::fs::read(scenario.fleet.layout.pod("east", "other-1").join("cache/standby.cache")).ok();
    let saved_at_start = saved_copy();
    scenario.apply("east", ROUTES).await;
    scenario.wait_for_standby_copies("east").await;
    scenario.fleet.signal("east/agent", Signal::KILL).await.unwrap();
    first_calls_keep_mtls_and_routes(&scenario, "web").await;
    hosts_outside_the_mesh_pass_through(&scenario, "east/web").await;

    step("a Service that may have been created since then is rejected");
    let unknown = scenario.get_from("east/web", "http://later:9080/", &[]).await;
    assert_eq!((unknown.status, unknown.header("x-isthmus-denial")), (503, "config-unavailable"), "{unknown:?}");
    assert!(unknown.body.contains("default/later") && unknown.body.contains("hint:"), "{unknown:?}");
    until("the access log has the reason", async || {
        let log = std::fs::read_to_string(scenario.fleet.layout.log("east/web-1/sidecar")).unwrap();
        log.lines().any(|line| line.contains(r#""NC""#) && line.contains("default/later"))
    })
    .await;

    step("a restarted sidecar has no certificate, and does not fall back to plain text");
    until("the copy is saved", async || saved_copy() != saved_at_start).await;
    scenario.fleet.signal("east/other-1/sidecar", Signal::KILL).await.unwrap();
    scenario.fleet.spawn(&scenario.fleet.process("east/other-1/sidecar").unwrap()).unwrap();
    let admin = scenario.fleet.pod("east/other").unwrap().1.admin();
    until("it listens", async || fleet::http::get(admin, "/healthz", TEST_TIMEOUT).await.is_ok()).await;
    hosts_outside_the_mesh_pass_through(&scenario, "east/other").await;
    assert_eq!(scenario.get_from("east/other", "http://legacy:9080/", &[]).await.status, 200);
    let meshed = scenario.get_from("east/other", "http://alias:9080/", &[]).await;
    assert!(meshed.status == 503 && meshed.body.contains("certificate"), "{meshed:?}");

    step("the agent's changes apply again when it returns");
    scenario.fleet.start("east/agent", TEST_TIMEOUT).await.unwrap();
    scenario.apply("east", &ROUTES.replace("{host: near}", "{host: legacy}")).await;
    until("the new route applies", async || {
        scenario.get_from("east/web", "http://alias:9080/", &[]).await.answer.whoami.pod == "legacy-1"
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn first_calls_keep_mtls_and_routes_while_the_agent_hangs() {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("east", ROUTES).await;
    scenario.wait_for_standby_copies("east").await;
    scenario.fleet.signal("east/agent", Signal::STOP).await.unwrap();
    first_calls_keep_mtls_and_routes(&scenario, "web").await;
    hosts_outside_the_mesh_pass_through(&scenario, "east/web").await;
}

/// Services with five meshed pods each. Pod names end in a hash, as on Kubernetes, which compresses badly.
fn many_services(count: usize) -> String {
    let service = |number: usize| {
        let (name, namespace) = (format!("service-{number}"), format!("team-{}", number % 100));
        let address = |network: usize| format!("10.{network}.{}.{}", number / 250, number % 250 + 1);
        let endpoints = (0..5).map(|replica| {
            let hash = |of: String| discovery::types::version_of(format!("{of} and some more bytes").as_bytes());
            let pod = format!("{name}-{}-{}", &hash(name.clone())[..10], &hash(address(replica))[..5]);
            json!({"addresses": [address(replica)], "targetRef": {"kind": "Pod", "name": pod}})
        });
        let service = json!({
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": {"name": name, "namespace": namespace},
            "spec": {"clusterIP": address(96), "ports": [{"name": "http", "port": 80}]},
        });
        let annotations = json!({MESHED: "true", SERVICE_ACCOUNT: name, POD_LABELS: format!("app={name},version=v1")});
        let labels = json!({"kubernetes.io/service-name": name});
        let slice = json!({
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "metadata": {"name": name, "namespace": namespace, "labels": labels, "annotations": annotations},
            "addressType": "IPv4",
            "ports": [{"name": "http", "port": 8080}],
            "endpoints": endpoints.collect::<Vec<_>>(),
        });
        format!("---\n{service}\n---\n{slice}\n")
    };
    (0..count).map(service).collect()
}

/// `ISTHMUS_SERVICES=5000` prints the figures of docs/benchmarks.md. No request is sent to the invented addresses.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_standby_copy_of_many_services_is_small() {
    const FLEET: &str = "{name: many, mesh: demo, hub: {nodes: 1}, clusters: [{name: east, workloads: [{name: web}]}]}";
    let count = std::env::var("ISTHMUS_SERVICES").map_or(500, |count| count.parse().unwrap());
    let scenario = Scenario::up(FLEET).await;
    let admin = scenario.fleet.pod("east/web").unwrap().1.admin();
    let explain = async |host: &str| {
        let (path, began) = (format!("/debug/explain?host={host}&port=80"), std::time::Instant::now());
        let explained = fleet::http::get_json(admin, &path, TEST_TIMEOUT).await.unwrap().to_string();
        (explained, began.elapsed())
    };
    let resident_kib = || scenario.memory("east/web-1/sidecar").resident >> 10;
    explain("example.com").await;
    let empty = resident_kib();

    let manifests = many_services(count);
    let documents: Vec<&str> = manifests.split_inclusive('\n').collect();
    for (number, part) in documents.chunks(2000).enumerate() {
        let file = scenario.write_test_file("services.yaml", &part.concat());
        std::fs::rename(file, scenario.fleet.layout.manifests("east").join(format!("services-{number}.yaml"))).unwrap();
    }
    let last = format!("service-{}.team-{}", count - 1, (count - 1) % 100);
    until("the agent has read them", async || explain(&last).await.0.contains(r#""outcome":"forward""#)).await;
    scenario.wait_until_acknowledged("east").await;
    scenario.wait_for_standby_copies("east").await;
    let (bytes, filled) = (metric(admin, "isthmus_discovery_standby_bytes").await, resident_kib());

    scenario.fleet.signal("east/agent", Signal::KILL).await.unwrap();
    let ((found, hit), (outside, miss)) = (explain("service-7.team-7").await, explain("example.org").await);
    assert!(found.contains("/ns/team-7/sa/service-7") && outside.contains("passthrough"), "{found}\n{outside}");
    println!("{count} Services: the standby copy has {} KiB", bytes >> 10);
    println!("resident KiB: {empty} before, {filled} with the copy, {} after lookups", resident_kib());
    println!("first lookup of a Service: {hit:.1?}; of a host outside the mesh: {miss:.1?}");
    assert!(bytes < 32_000 + 400 * count as u64, "{bytes} bytes");
}
