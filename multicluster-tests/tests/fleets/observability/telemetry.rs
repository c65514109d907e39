//! Telemetry objects change the access logs and metrics of running sidecars and gateways.

use std::net::SocketAddr;
use std::time::Duration;

use fleet::call::Call;
use multicluster_tests::{Scenario, call_once, eventually, step};
use serde_json::{Value, json};

const WITHIN: Duration = Duration::from_secs(30);

const FLEET: &str = "
name: telemetry
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web, serviceAccount: web, labels: {app: web}}
      - {name: books, namespace: shop, labels: {app: books}, ports: [{name: http, port: 9080, protocol: http}]}
";

/// The mesh logs failures as text. `shop` logs everything that its servers receive as JSON, and changes their metrics.
const SETTINGS: &str = r#"
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    accessLogFormat: "TEXT %REQ(:PATH)% %RESPONSE_CODE% %DOWNSTREAM_LOCAL_PORT% %RESP(x-envoy-upstream-service-time):0%|\n"
    extensionProviders:
      - name: short
        envoyFileAccessLog:
          path: /dev/stdout
          omitEmptyValues: true
          logFormat:
            labels: {short: "%PATH(NQ)%", port: "%DOWNSTREAM_LOCAL_PORT%", team: "%REQ(X-TEAM)%", peer: "%DOWNSTREAM_PEER_URI_SAN%"}
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: mesh, namespace: istio-system}
spec:
  accessLogging: [{filter: {expression: response.code >= 400}}]
---
apiVersion: telemetry.istio.io/v1alpha1
kind: Telemetry
metadata: {name: shop, namespace: shop}
spec:
  accessLogging: [{match: {mode: SERVER}, providers: [{name: short}]}]
  metrics:
    - overrides:
        - {match: {metric: REQUEST_SIZE}, disabled: true}
        - match: {metric: REQUEST_COUNT, mode: SERVER}
          tagOverrides: {team: {value: "request.headers['x-team']"}, source_principal: {operation: REMOVE}}
"#;

const COLLECTOR: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    defaultProviders: {tracing: [spans], accessLogging: [logs]}
    extensionProviders:
      - name: spans
        opentelemetry: &collector {service: books.shop, port: 9080, http: {headers: [{name: api-key, value: open-sesame}]}}
      - {name: logs, envoyOtelAls: *collector}
";

const ROUTES: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: public}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [books.example]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: books}
spec:
  hosts: [books.example]
  gateways: [public]
  http: [{route: [{destination: {host: books.shop.svc.cluster.local}}]}]
";

/// The ends of the lines of a process's log, from `marker` on, once there are `count` of them.
async fn logged(scenario: &Scenario, process: &str, marker: &str, count: usize) -> Vec<String> {
    eventually(&format!("{count} lines of {process} with {marker}"), WITHIN, async || {
        let logs = scenario.ok(&["fleet", "logs", process]).await;
        let lines: Vec<_> = logs.lines().filter_map(|line| Some(line[line.find(marker)?..].to_owned())).collect();
        if lines.len() >= count { Ok(lines) } else { Err(logs) }
    })
    .await
}

async fn metrics(scenario: &Scenario, workload: &str) -> String {
    let admin = scenario.fleet.pod(workload).unwrap().1.admin();
    String::from_utf8_lossy(&fleet::http::get(admin, "/metrics", WITHIN).await.unwrap().1).into_owned()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn telemetry_objects_filter_and_format_logs_and_change_metrics() {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("east", &format!("{SETTINGS}---{ROUTES}")).await;
    let url = |path: &str| format!("http://books.shop.svc.cluster.local:9080{path}");

    step("the client inherits the mesh's filter, and the server has its namespace's provider");
    scenario.get_from("east/web", &url("/status/200"), &["x-team: blue"]).await;
    scenario.get_from("east/web", &url("/status/404?a=1"), &[]).await;
    assert_eq!(logged(&scenario, "east/web-1/sidecar", "TEXT ", 1).await, ["TEXT /status/404?a=1 404 9080 |"]);
    let (books, peer) = (scenario.fleet.pod("east/books").unwrap().1, "spiffe://east.demo/ns/default/sa/web");
    let lines = logged(&scenario, &format!("east/{}/sidecar", books.name), "{\"peer\"", 2).await;
    let lines: Vec<Value> = lines.iter().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert!(lines.contains(&json!({"peer": peer, "port": 9080, "short": "/status/200", "team": "blue"})), "{lines:?}");
    assert!(lines.contains(&json!({"peer": peer, "port": 9080, "short": "/status/404"})), "{lines:?}");

    step("overrides apply only in their namespace");
    let (server, client) = (metrics(&scenario, "east/books").await, metrics(&scenario, "east/web").await);
    let counts: Vec<_> = server.lines().filter(|line| line.starts_with("istio_requests_total{")).collect();
    for team in [r#"team="blue""#, r#"team="unknown""#] {
        assert!(counts.iter().any(|line| line.contains(team) && !line.contains("source_principal")), "{counts:#?}");
    }
    assert!(server.contains("istio_response_bytes_count{") && !server.contains("istio_request_bytes_count{"));
    assert!(client.contains("istio_request_bytes_count{") && !client.contains("team="));

    step("an ingress gateway inherits the mesh's filter");
    let gateway = &scenario.fleet.cluster("east").unwrap().edges[0];
    for status in [200, 500] {
        let url = format!("http://books.example/status/{status}");
        assert_eq!(call_once(&Call::get(SocketAddr::from((gateway.ip, 8080)), &url).unwrap()).await.status, status);
    }
    assert_eq!(logged(&scenario, &format!("east/{}", gateway.name), "TEXT ", 1).await, ["TEXT /status/500 500 80 |"]);

    step("the admin listener does not show a collector's credentials");
    scenario.apply("east", COLLECTOR).await;
    for admin in [books.admin(), SocketAddr::from((gateway.ip, books.admin().port()))] {
        let view = fleet::http::get_json(admin, "/debug/view", WITHIN).await.unwrap().to_string();
        assert!(view.contains(r#""api-key":"[redacted]""#) && !view.contains("open-sesame"), "{view}");
    }

    step("deleting the settings restores the default log");
    scenario.delete("east", SETTINGS).await;
    scenario.get_from("east/web", &url("/status/204"), &[]).await;
    logged(&scenario, "east/web-1/sidecar", r#""path":"/status/204""#, 1).await;
}
