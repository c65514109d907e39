//! Access logs in a real OpenTelemetry Collector (`envoyOtelAls`).

use multicluster_tests::application::{TEST_TIMEOUT, replace_application};
use multicluster_tests::{ExternalServer, Scenario, eventually};
use serde_json::json;

use crate::program;

const FLEET: &str = "
name: logs
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web, labels: {app: web}}
      - {name: books, labels: {app: books}, ports: [{name: http, port: 9080, protocol: http}]}
      - name: collector
        namespace: monitoring
        ports: [{name: grpc, port: 4317, protocol: grpc}, {name: http, port: 4318, protocol: http}]
";

/// Clients log over gRPC in a format of their own, and servers over HTTP in the default format.
const SETTINGS: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    extensionProviders:
      - name: grpc
        envoyOtelAls:
          service: collector.monitoring.svc.cluster.local
          port: 4317
          logName: clients
          logFormat: {text: '%REQ(:METHOD)% %PATH%', labels: {code: '%RESPONSE_CODE%', trace: '%TRACE_ID%'}}
      - {name: http, envoyOtelAls: {service: collector.monitoring.svc.cluster.local, port: 4318, http: {}}}
      - {name: spans, opentelemetry: {service: collector.monitoring.svc.cluster.local, port: 4317}}
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: logs}
spec:
  tracing: [{providers: [{name: spans}], disableSpanReporting: true}]
  accessLogging:
    - {match: {mode: CLIENT}, providers: [{name: grpc}]}
    - {match: {mode: SERVER}, providers: [{name: http}]}
";

const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn access_logs_arrive_in_a_collector_over_grpc_and_http() {
    let scenario = Scenario::up(FLEET).await;
    let ports = replace_application(&scenario, "east/collector-1").await;
    let [grpc, http] = ports.map(|listener| listener.local_addr().expect("an address"));
    let config = json!({
        "receivers": {"otlp": {"protocols": {"grpc": {"endpoint": grpc}, "http": {"endpoint": http}}}},
        "exporters": {"debug": {"verbosity": "detailed"}},
        "service": {
            "pipelines": {"logs": {"receivers": ["otlp"], "exporters": ["debug"]}},
            "telemetry": {"metrics": {"level": "none"}},
        },
    });
    let config = format!("--config=file:{}", scenario.write_test_file("collector.yaml", &config.to_string()));
    let collector = ExternalServer::start(&scenario, "collector", &[&program("otelcol"), &config], http).await;
    scenario.apply("east", SETTINGS).await;

    let parent = format!("traceparent: 00-{TRACE}-b7ad6b7169203331-00");
    scenario.get_from("east/web", "http://books:9080/status/404", &[&parent]).await;
    let log = eventually("two log records", TEST_TIMEOUT, async || {
        let log = collector.log();
        if log.matches(&format!("Trace ID: {TRACE}")).count() == 2 { Ok(log) } else { Err(log + &scenario.logs()) }
    })
    .await;
    for expected in [
        "log_name: Str(clients)",
        "service.name: Str(web.default)",
        "Body: Str(GET /status/404)",
        "code: Str(404)",
        &format!("trace: Str({TRACE})"),
        "log_name: Str(otel_envoy_accesslog)",
        "k8s.pod.name: Str(books-1)",
        r#""reporter":"destination""#,
    ] {
        assert!(log.contains(expected), "{expected}: {log}");
    }
    assert_eq!(log.matches("LogRecord #").count(), 2, "{log}");
}
