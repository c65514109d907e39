//! One trace from an ingress gateway through two clusters, in a real OpenTelemetry Collector and in a real Jaeger.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use fleet::call::Call;
use multicluster_tests::application::{TEST_TIMEOUT, read_head, replace_application};
use multicluster_tests::{ExternalServer, Scenario, call_once, eventually, step};
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpListener;

use crate::program;

const FLEET: &str = "
name: traces
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: front, labels: {app: front, version: v1}, ports: [{name: http, port: 9080, protocol: http}]}
  - name: west
    gateways: 1
    workloads:
      - {name: reviews, labels: {app: reviews, version: v2}, export: true, ports: [{name: http, port: 9080, protocol: http}]}
      - name: collector
        namespace: monitoring
        export: true
        ports:
          - {name: grpc, port: 4317, protocol: grpc}
          - {name: http, port: 4318, protocol: http}
          - {name: zipkin, port: 9411, protocol: http}
";

/// For both clusters. The collector requires mutual TLS, and the proxies in `east` reach it through the gateways.
const PROVIDERS: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    extensionProviders:
      - {name: grpc, opentelemetry: {service: collector.monitoring.svc.clusterset.local, port: 4317}}
      - name: http
        opentelemetry: {service: collector.monitoring.svc.clusterset.local, port: 4318, http: {path: /v1/traces}}
      - {name: zipkin, zipkin: {service: collector.monitoring.svc.clusterset.local, port: 9411}}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: strict, namespace: monitoring}
spec: {mtls: {mode: STRICT}}
";

const INGRESS: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: shop}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [shop.example]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shop}
spec:
  hosts: [shop.example]
  gateways: [shop]
  http: [{route: [{destination: {host: front, port: {number: 9080}}}]}]
";

/// By default a 503 of the application is not retried.
const RETRIES: &str = "
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: reviews}
spec:
  hosts: [reviews.default.svc.clusterset.local]
  http:
    - route: [{destination: {host: reviews.default.svc.clusterset.local}}]
      retries: {attempts: 1, retryOn: '503'}
";

/// The gateway, both sides of `front`, and two attempts at `reviews`.
const SPANS: usize = 5;

/// A span as a back end shows it.
#[derive(Debug, Default, Clone)]
struct Span {
    trace: String,
    id: String,
    parent: String,
    service: String,
    name: String,
    kind: String,
    is_error: bool,
    attributes: BTreeMap<String, String>,
    events: String,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_trace_through_two_clusters_arrives_complete() {
    let scenario = Scenario::up(FLEET).await;
    let [front] = replace_application(&scenario, "east/front-1").await;
    let ports = replace_application(&scenario, "west/collector-1").await;
    let [grpc, http, zipkin] = ports.map(|listener| listener.local_addr().expect("an address"));
    let collector = start_collector(&scenario, grpc, http).await;
    let (_jaeger, query) = start_jaeger(&scenario, zipkin).await;
    scenario.apply("east", &format!("{PROVIDERS}---{INGRESS}---{RETRIES}")).await;
    scenario.apply("west", PROVIDERS).await;
    for provider in ["grpc", "http", "zipkin"] {
        step(&format!("the provider {provider}"));
        let telemetry = json!({
            "apiVersion": "telemetry.istio.io/v1",
            "kind": "Telemetry",
            "metadata": {"name": "mesh", "namespace": "istio-system"},
            "spec": {"tracing": [{"providers": [{"name": provider}], "randomSamplingPercentage": 100}]},
        });
        for cluster in ["east", "west"] {
            scenario.apply(cluster, &telemetry.to_string()).await;
        }
        let trace = send_request(&scenario, &front).await;
        let spans = eventually(&format!("{SPANS} spans of {trace}"), TEST_TIMEOUT, async || {
            let mut spans = if provider == "zipkin" {
                spans_in_jaeger(query, &trace).await?
            } else {
                spans_in_log(&collector.log())
            };
            spans.retain(|span| span.trace == trace);
            if spans.len() == SPANS { Ok(spans) } else { Err(format!("{spans:#?}\n{}", scenario.logs())) }
        })
        .await;
        check(&spans);
    }
    assert_eq!(spans_in_log(&collector.log()).len(), 2 * SPANS, "exports are not traced: {}", collector.log());
}

/// Sends one request to the ingress, acts as the application `front`, and returns the id of the trace.
async fn send_request(scenario: &Scenario, front: &TcpListener) -> String {
    scenario.control("west/reviews-1", "fail/1/503").await;
    let ingress = SocketAddr::from((scenario.fleet.cluster("east").expect("east").edges[0].ip, 8080));
    let call = Call::get(ingress, "http://shop.example/product?key=secret").expect("a URL");
    let application = async {
        let (mut stream, _) = front.accept().await.expect("a connection");
        let head = read_head(&mut stream).await.expect("a request");
        let context = head.lines().filter(|line| line.starts_with("traceparent:") || line.starts_with("x-b3-"));
        let headers: Vec<&str> = context.chain(["x-echo-delay: 100"]).collect();
        let url = "http://reviews.default.svc.clusterset.local:9080/reviews";
        let onward = scenario.get_from("east/front", url, &headers).await;
        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n").await.expect("sent");
        onward
    };
    let both =
        tokio::time::timeout(TEST_TIMEOUT, Box::pin(async { tokio::join!(call_once(&call), application) })).await;
    let (outer, onward) = both.unwrap_or_else(|_| panic!("no response\n{}", scenario.logs()));
    assert_eq!((outer.status, onward.status), (200, 200), "{outer:?} {onward:?}");
    let w3c = onward.request_header("traceparent").split('-').nth(1);
    w3c.unwrap_or_else(|| onward.request_header("x-b3-traceid")).to_owned()
}

fn check(spans: &[Span]) {
    let child = |parent: &str, status: &str| {
        let found = spans.iter().find(|span| span.parent == parent && span.attributes["http.status_code"] == status);
        found.unwrap_or_else(|| panic!("{parent:?} has no child with status {status}: {spans:#?}"))
    };
    let gateway = child("", "200");
    let inbound = child(&gateway.id, "200");
    let outbound = child(&inbound.id, "200");
    let (failed, server) = (child(&outbound.id, "503"), child(&outbound.id, "200"));
    let (front, reviews) = ("front.default.svc.cluster.local:9080/*", "reviews.default.svc.cluster.local:9080/*");
    for (span, expected) in [
        (gateway, ["istio-ingressgateway.istio-system", front, "client", "east"]),
        (inbound, ["front.default", front, "server", "east"]),
        (outbound, ["front.default", reviews, "client", "east"]),
        (failed, ["reviews.default", reviews, "server", "west"]),
        (server, ["reviews.default", reviews, "server", "west"]),
    ] {
        assert_eq!(
            [&span.service, &span.name, &span.kind, &span.attributes["istio.cluster_id"]],
            expected,
            "{span:#?}"
        );
        assert_eq!(span.is_error, span.id == failed.id, "{span:#?}");
    }
    for (span, name, value) in [
        (gateway, "http.url", "http://shop.example/product"),
        (gateway, "isthmus.route", "VirtualService default/shop spec.http[0]"),
        (outbound, "upstream_cluster", "outbound|9080||reviews.default.svc.cluster.local"),
        (outbound, "retry.count", "1"),
        (outbound, "isthmus.destination.cluster", "west"),
        (outbound, "isthmus.remote_reason", "no-local-endpoint"),
        (outbound, "isthmus.link.source_gateway", "gateway-1"),
        (server, "isthmus.source.cluster", "east"),
        (server, "istio.canonical_revision", "v2"),
        (server, "istio.mesh_id", "demo"),
    ] {
        assert_eq!(span.attributes.get(name).map(String::as_str), Some(value), "{name} of {span:#?}");
    }
    assert_eq!(server.attributes["node_id"].split('~').nth(2), Some("reviews-1.default"));
    assert!(outbound.events.contains("retry") && outbound.events.contains("responded with 503"), "{outbound:#?}");
    for span in [gateway, outbound] {
        let micros = |name: &str| span.attributes[name].parse::<u64>().expect("a number");
        assert!(micros("isthmus.server_time_us") >= 100_000 && micros("isthmus.transit_time_us") > 0, "{span:#?}");
    }
}

/// Starts a collector that prints the spans that it receives.
async fn start_collector(scenario: &Scenario, grpc: SocketAddr, http: SocketAddr) -> ExternalServer {
    let config = json!({
        "receivers": {"otlp": {"protocols": {"grpc": {"endpoint": grpc}, "http": {"endpoint": http}}}},
        "exporters": {"debug": {"verbosity": "detailed"}},
        "service": {
            "pipelines": {"traces": {"receivers": ["otlp"], "exporters": ["debug"]}},
            "telemetry": {"metrics": {"level": "none"}},
        },
    });
    let config = format!("--config=file:{}", scenario.write_test_file("collector.yaml", &config.to_string()));
    ExternalServer::start(scenario, "collector", &[&program("otelcol"), &config], http).await
}

/// Reads the output of the collector's debug exporter.
fn spans_in_log(log: &str) -> Vec<Span> {
    let (mut spans, mut service, mut is_in_span) = (Vec::<Span>::new(), "", false);
    for line in log.lines() {
        is_in_span &= !line.starts_with("Resource ");
        if line.starts_with("Span #") {
            spans.push(Span { service: service.to_owned(), ..Span::default() });
            is_in_span = true;
        }
        let (name, value) = line.split_once(": ").map_or((line, ""), |(name, value)| (name.trim(), value.trim()));
        let typed = value.split_once('(').and_then(|(_, rest)| rest.strip_suffix(')')).unwrap_or_default();
        match (spans.last_mut().filter(|_| is_in_span), name) {
            (None, "-> service.name") => service = typed,
            (None, _) => {}
            (Some(span), _) if line == "Events:" || !span.events.is_empty() => span.events.push_str(line),
            (Some(span), "Trace ID") => span.trace = value.to_owned(),
            (Some(span), "Parent ID") => span.parent = value.to_owned(),
            (Some(span), "ID") => span.id = value.to_owned(),
            (Some(span), "Name") => span.name = value.to_owned(),
            (Some(span), "Kind") => span.kind = value.to_lowercase(),
            (Some(span), "Status code") => span.is_error = value == "Error",
            (Some(span), _) => span.attributes.extend(name.strip_prefix("-> ").map(|name| (name.into(), typed.into()))),
        }
    }
    spans
}

/// Starts Jaeger, and returns the address of its query API.
async fn start_jaeger(scenario: &Scenario, zipkin: SocketAddr) -> (ExternalServer, SocketAddr) {
    let query = scenario.unused_address(91, 16686);
    let mut command = vec![program("jaeger-all-in-one"), format!("--collector.zipkin.host-port={zipkin}")];
    // By default these listen on all addresses.
    for (flag, port) in [
        ("admin.http.host-port", 14269),
        ("collector.grpc-server.host-port", 14250),
        ("collector.http-server.host-port", 14268),
        ("http-server.host-port", 5778),
        ("processor.jaeger-binary.server-host-port", 6832),
        ("processor.jaeger-compact.server-host-port", 6831),
        ("processor.zipkin-compact.server-host-port", 5775),
        ("query.grpc-server.host-port", 16685),
        ("query.http-server.host-port", 16686),
        ("reporter.grpc.host-port", 14250),
    ] {
        command.push(format!("--{flag}={}:{port}", query.ip()));
    }
    let command: Vec<&str> = command.iter().map(String::as_str).collect();
    (ExternalServer::start(scenario, "jaeger", &command, query).await, query)
}

/// A trace from the API that Jaeger's UI uses.
async fn spans_in_jaeger(query: SocketAddr, trace: &str) -> Result<Vec<Span>, String> {
    let response = fleet::http::get_json(query, &format!("/api/traces/{trace}"), TEST_TIMEOUT).await;
    let found = response.map_err(|error| error.to_string())?["data"][0].take();
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    let span = |span: &Value| {
        let tags = span["tags"].as_array().into_iter().flatten();
        let attributes: BTreeMap<_, _> = tags.map(|tag| (text(&tag["key"]), text(&tag["value"]))).collect();
        Span {
            trace: text(&span["traceID"]),
            id: text(&span["spanID"]),
            parent: span["references"][0]["spanID"].as_str().unwrap_or_default().to_owned(),
            service: text(&found["processes"][text(&span["processID"])]["serviceName"]),
            name: text(&span["operationName"]),
            kind: attributes.get("span.kind").cloned().unwrap_or_default(),
            is_error: attributes.contains_key("error"),
            events: span["logs"].to_string(),
            attributes,
        }
    };
    Ok(found["spans"].as_array().into_iter().flatten().map(span).collect())
}
