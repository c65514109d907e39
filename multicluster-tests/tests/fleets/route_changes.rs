//! Requests at an ingress gateway while its routes change.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use fleet::call::Call;
use multicluster_tests::{CallOutcome, Scenario, call_once, eventually, step};

const WAIT: Duration = Duration::from_secs(30);
const FLEET: &str = "
name: route-changes
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    ingress: [{}]
    workloads:
      - {name: shop-0, ports: &ports [{name: http, port: 9080, protocol: http}]}
      - {name: shop-1, ports: *ports}
";
const GATEWAYS: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: istio-ingressgateway}]
  listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]
";

/// An HTTPRoute for `<name>.api.test` and a VirtualService for `<name>.istio.test`. The version decides the backend, and
/// is in a request header and a response header.
fn routes(name: &str, version: usize) -> String {
    let (backend, header) =
        (format!("shop-{}", version % 2), format!("{{set: [{{name: x-version, value: '{version}'}}]}}"));
    format!(
        "---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{name: {name}}}
spec:
  parentRefs: [{{name: public, namespace: istio-system}}]
  hostnames: [{name}.api.test]
  rules:
    - backendRefs: [{{name: {backend}, port: 9080}}]
      filters:
        - {{type: RequestHeaderModifier, requestHeaderModifier: {header}}}
        - {{type: ResponseHeaderModifier, responseHeaderModifier: {header}}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {{name: {name}}}
spec:
  gateways: [istio-system/public]
  hosts: [{name}.istio.test]
  http:
    - route: [{{destination: {{host: {backend}, port: {{number: 9080}}}}}}]
      headers: {{request: {{set: {{x-version: '{version}'}}}}, response: {{set: {{x-version: '{version}'}}}}}}
"
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_request_fails_while_routes_change() {
    let scenario = Scenario::up(FLEET).await;
    let address = SocketAddr::from((scenario.fleet.cluster("east").expect("east").edges[0].ip, 8080));
    let get = async |name: &str, kind: &str| {
        call_once(&Call::get(address, &format!("http://{name}.{kind}.test/")).expect("a URL")).await
    };
    let wait_for = async |name: &str, version: usize| {
        for kind in ["api", "istio"] {
            eventually(&format!("{name}.{kind} has version {version}"), WAIT, async || {
                let outcome = get(name, kind).await;
                (outcome.header("x-version") == version.to_string()).then_some(()).ok_or(outcome.body)
            })
            .await;
        }
    };
    scenario.apply("east", &format!("{GATEWAYS}{}{}", routes("steady", 0), routes("changing", 0))).await;
    wait_for("changing", 0).await;

    step("routes change, come and go under traffic");
    let is_done = AtomicBool::new(false);
    let traffic = async |kind: &str| {
        let (mut version, mut has_served) = (0, false);
        while !is_done.load(Ordering::Relaxed) {
            assert_eq!(version_of(&get("steady", kind).await), 0);
            let previous = std::mem::replace(&mut version, version_of(&get("changing", kind).await));
            assert!(version >= previous, "version {version} came after {previous}");
            let status = get("new", kind).await.status;
            has_served |= status == 200;
            assert_eq!(status, if has_served { 200 } else { 404 });
        }
    };
    let changes = async {
        for version in 1..=4 {
            let other = if version == 1 { "new".to_owned() } else { format!("other-{version}") };
            scenario.apply("east", &(routes("changing", version) + &routes(&other, version))).await;
            wait_for("changing", version).await;
        }
        scenario.delete("east", &routes("other-2", 2)).await;
        eventually("the deleted route is gone", WAIT, async || {
            let outcome = get("other-2", "api").await;
            (outcome.status == 404).then_some(()).ok_or(outcome.body)
        })
        .await;
        is_done.store(true, Ordering::Relaxed);
    };
    tokio::join!(traffic("api"), traffic("istio"), changes);
}

/// The version of the route that served a request, which must have succeeded under one version only.
fn version_of(outcome: &CallOutcome) -> usize {
    assert_eq!(outcome.status, 200, "{}", outcome.body);
    assert_eq!(outcome.header("x-version"), outcome.request_header("x-version"));
    outcome.header("x-version").parse().expect("a version")
}
