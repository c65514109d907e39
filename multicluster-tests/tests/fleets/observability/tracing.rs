//! Spans of sidecars, with the test as a Zipkin collector that works, is busy, stalls and disappears.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use fleet::plan::port;
use http::{Request, Response};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use multicluster_tests::application::{TEST_TIMEOUT, replace_application};
use multicluster_tests::{CallOutcome, Scenario, call_many, eventually, metric, step};
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;

const FLEET: &str = "
name: tracing
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web}
      - {name: near, ports: [{name: http, port: 9080, protocol: http}]}
      - {name: zipkin, namespace: monitoring, ports: [{name: http, port: 9411, protocol: http}]}
";

/// The collector requires mutual TLS and has tracing on itself, and the clients' Sidecar does not list it.
const TRACING: &str = "
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    extensionProviders:
      - {name: zipkin, zipkin: {service: zipkin.monitoring.svc.cluster.local, port: 9411, timeout: 5s}}
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: mesh, namespace: istio-system}
spec:
  tracing:
    - providers: [{name: zipkin}]
      randomSamplingPercentage: 100
      customTags:
        team: {literal: {value: shop}}
        tenant: {header: {name: x-tenant, defaultValue: none}}
        token: {header: {name: authorization}}
        region: {environment: {name: NOT_SET_IN_A_FLEET, defaultValue: unknown}}
        outcome: {formatter: {value: '%REQ(x-tenant)% %RESPONSE_CODE%'}}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: strict, namespace: istio-system}
spec: {mtls: {mode: STRICT}}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: default}
spec: {egress: [{hosts: ['./*']}], outboundTrafficPolicy: {mode: REGISTRY_ONLY}}
";

const URL: &str = "http://near:9080/cart?password=secret";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn spans_reach_a_collector_and_no_request_waits_for_it() {
    let scenario = Scenario::up(FLEET).await;
    let [listener] = replace_application(&scenario, "east/zipkin-1").await;
    let address = listener.local_addr().unwrap();
    let collector = Collector::start(listener);

    step("without tracing, no context is added");
    let outcome = scenario.get_from("east/web", URL, &[]).await;
    assert_eq!((outcome.status, outcome.request_header("x-b3-traceid")), (200, ""));

    scenario.apply("east", TRACING).await;
    both_sidecars_report(&scenario, &collector).await;

    a_busy_collector_gets_the_spans_later(&scenario, &collector).await;

    step("a collector that stalls");
    collector.stalls.store(true, Ordering::Relaxed);
    let while_stalled = requests_succeed(&scenario).await;

    step("a collector that is gone");
    drop(collector);
    let while_gone = requests_succeed(&scenario).await;

    step("the collector returns, and gets the spans that it missed");
    let collector = Collector::start(multicluster_tests::application::listen(address));
    collector.spans_of(&while_stalled).await;
    collector.spans_of(&while_gone).await;

    step("a sidecar sends its last spans before it exits");
    let last = scenario.get_from("east/web", URL, &[]).await;
    scenario.ok(&["fleet", "kill", "east/web-1/sidecar", "--signal", "TERM"]).await;
    collector.spans_of(&last).await;

    step("exports were not traced");
    assert_eq!(metric(admin(&scenario, "east/zipkin-1"), "isthmus_spans_exported_total").await, 0);
    assert!(collector.spans.borrow().iter().all(|span| span["name"] == "near.default.svc.cluster.local:9080/*"));
}

async fn both_sidecars_report(scenario: &Scenario, collector: &Collector) {
    step("both sidecars report a span");
    let headers = [
        "x-tenant: acme",
        "authorization: Bearer secret",
        "x-echo-delay: 100",
        // Both applications try to take part in the sidecars' timing.
        "x-isthmus-timing: 1",
        "x-echo-header: x-isthmus-timing=1;1",
    ];
    let outcome = scenario.get_from("east/web", URL, &headers).await;
    assert_eq!([outcome.header("x-isthmus-timing"), outcome.request_header("x-isthmus-timing")], ["", ""]);
    let [client, server] = collector.spans_of(&outcome).await;
    assert_eq!((&client["parentId"], &server["parentId"]), (&Value::Null, &client["id"]));
    assert_eq!(server["id"], outcome.request_header("x-b3-spanid"));
    for (span, service) in [(&client, "web.default"), (&server, "near.default")] {
        assert_eq!(span["localEndpoint"]["serviceName"], service);
        let tags =
            ["http.url", "http.status_code", "team", "tenant", "region", "outcome"].map(|name| &span["tags"][name]);
        assert_eq!(tags, ["http://near:9080/cart", "200", "shop", "acme", "unknown", "acme 200"]);
        assert!(!span.to_string().contains("secret"), "{span}");
    }
    let micros = |name: &str| client["tags"][name].as_str().unwrap().parse::<u64>().unwrap();
    let (at_server, between) = (micros("isthmus.server_time_us"), micros("isthmus.transit_time_us"));
    assert!(at_server >= 100_000 && between > 0, "{client}");
    assert!(at_server + between <= client["duration"].as_u64().unwrap(), "{client}");

    step("the access log has the trace id");
    let logged = format!(r#""trace_id":"{}","trace_sampled":true"#, outcome.request_header("x-b3-traceid"));
    eventually("the client's sidecar logs it", TEST_TIMEOUT, async || {
        let log = std::fs::read_to_string(scenario.fleet.layout.log("east/web-1/sidecar")).unwrap();
        if log.contains(&logged) { Ok(()) } else { Err(log) }
    })
    .await;

    step("a request that is not sampled gets no span, and 4xx is no error of the server");
    let unsampled = scenario.get_from("east/web", URL, &["x-b3-sampled: 0"]).await;
    assert_eq!(unsampled.request_header("x-b3-sampled"), "0");
    let [client, server] = collector.spans_of(&scenario.get_from("east/web", URL, &["x-echo-status: 404"]).await).await;
    assert_eq!([&client["tags"]["tenant"], &server["tags"]["error"]], [&"none".into(), &Value::Null]);
    assert_eq!(collector.spans.borrow().len(), 4);
}

async fn a_busy_collector_gets_the_spans_later(scenario: &Scenario, collector: &Collector) {
    step("a collector that is busy for a moment");
    collector.is_busy.store(true, Ordering::Relaxed);
    let outcome = scenario.get_from("east/web", URL, &[]).await;
    eventually("the client's sidecar logs the collector's error", TEST_TIMEOUT, async || {
        let log = std::fs::read_to_string(scenario.fleet.layout.log("east/web-1/sidecar")).unwrap();
        if log.contains(r"the response has status 429: too busy\\u{202e}") { Ok(()) } else { Err(log) }
    })
    .await;
    collector.is_busy.store(false, Ordering::Relaxed);
    collector.spans_of(&outcome).await;
}

/// Returns the last of many requests.
async fn requests_succeed(scenario: &Scenario) -> CallOutcome {
    let mut outcomes = call_many(&scenario.call_from("east/web", URL), 100, 4).await;
    // A request that waited for an export would take as long as the provider's timeout.
    assert!(outcomes.iter().all(|outcome| outcome.status == 200 && outcome.took.as_secs() < 5), "{outcomes:?}");
    outcomes.pop().unwrap()
}

fn admin(scenario: &Scenario, pod: &str) -> SocketAddr {
    (scenario.fleet.pod(pod).unwrap().1.ip, port::ADMIN).into()
}

/// Receives Zipkin's JSON until it is dropped.
struct Collector {
    spans: watch::Receiver<Vec<Value>>,
    stalls: Arc<AtomicBool>,
    is_busy: Arc<AtomicBool>,
    _server: JoinSet<()>,
}

impl Collector {
    fn start(listener: TcpListener) -> Self {
        let ((received, spans), stalls) = (watch::channel(Vec::new()), Arc::new(AtomicBool::new(false)));
        let is_busy = Arc::new(AtomicBool::new(false));
        let (is_stalling, is_refusing) = (stalls.clone(), is_busy.clone());
        let service = hyper::service::service_fn(move |request: Request<Incoming>| {
            let (received, stalls) = (received.clone(), is_stalling.load(Ordering::Relaxed));
            let refuses = is_refusing.load(Ordering::Relaxed);
            async move {
                if stalls {
                    std::future::pending::<()>().await;
                }
                assert_eq!(request.uri().path(), "/api/v2/spans");
                let body = request.into_body().collect().await.unwrap().to_bytes();
                if refuses {
                    let busy = Response::builder().status(429).header("retry-after", "1");
                    return Ok(busy.body("too busy\u{202e}".to_owned()).unwrap());
                }
                received.send_modify(|all| all.extend(serde_json::from_slice::<Vec<Value>>(&body).unwrap()));
                Ok::<_, Infallible>(Response::builder().status(202).body(String::new()).unwrap())
            }
        });
        let mut server = JoinSet::new();
        server.spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((stream, _)) = listener.accept().await {
                let builder = hyper::server::conn::http1::Builder::new();
                connections.spawn(builder.serve_connection(TokioIo::new(stream), service.clone()));
            }
        });
        Self { spans, stalls, is_busy, _server: server }
    }

    /// The client's and the server's span of a request.
    async fn spans_of(&self, outcome: &CallOutcome) -> [Value; 2] {
        let trace = outcome.request_header("x-b3-traceid");
        eventually(&format!("both spans of the trace {trace:?}"), TEST_TIMEOUT, async || {
            let spans = self.spans.borrow();
            let find = |kind| spans.iter().find(|span| span["traceId"] == trace && span["kind"] == kind).cloned();
            find("CLIENT").zip(find("SERVER")).map(<[Value; 2]>::from).ok_or_else(|| format!("{:?}", *spans))
        })
        .await
    }
}
