//! The Gateway API in a fleet, with real traffic.

use std::net::SocketAddr;
use std::time::Duration;

use fleet::call::Call;
use fleet::echo::pb::EchoRequest;
use fleet::echo::pb::echo_client::EchoClient;
use multicluster_tests::{Certificates, Scenario, answer, call_many, call_once, curl, eventually, require_tool, step};
use tonic::transport::Endpoint;

const WAIT: Duration = Duration::from_secs(30);
const FLEET: &str = "
name: gateway-api
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: shop, export: true, ports: &ports [{name: http, port: 9080, protocol: http}, {name: grpc, port: 9090, protocol: grpc}]}
      - {name: shadow, ports: *ports}
  - name: west
    gateways: 1
    workloads:
      - {name: shop, export: true, ports: *ports}
  - name: north
    gateways: 1
    workloads:
      - {name: shop, export: true, ports: *ports}
";
const GATEWAY: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: public, namespace: istio-system}
spec:
  gatewayClassName: isthmus
  addresses: [{type: Hostname, value: istio-ingressgateway}]
  listeners:
    - {name: http, port: 80, protocol: HTTP, allowedRoutes: &all {namespaces: {from: All}}}
    - {name: a, port: 443, protocol: HTTPS, hostname: a.shop.test, tls: &tls {certificateRefs: [{name: shop-tls}, {name: not-issued}]}, allowedRoutes: *all}
    - {name: b, port: 443, protocol: HTTPS, hostname: b.shop.test, tls: *tls, allowedRoutes: *all}
";
const ROUTES: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: public, namespace: istio-system}]
  rules:
    - backendRefs: &import [{group: multicluster.x-k8s.io, kind: ServiceImport, name: shop, port: 9080}]
    - matches: [{path: {value: /copied}}]
      filters:
        - {type: RequestMirror, requestMirror: {backendRef: {name: shadow, port: 9080}}}
        - {type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: x-text, value: '100% %REQ(host)%'}]}}
      backendRefs: *import
    - matches: [{path: {value: /gone}}]
      backendRefs: [{name: gone, port: 9080}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: public, namespace: istio-system, sectionName: http}]
  hostnames: [grpc.shop.test]
  rules:
    - backendRefs: [{group: multicluster.x-k8s.io, kind: ServiceImport, name: shop, port: 9090}]
    - matches: [{headers: [{name: x-gone, value: 'yes'}]}]
      backendRefs: [{name: gone, port: 9090}]
";
const POLICIES: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: no-admin, namespace: istio-system}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: public}]
  action: DENY
  rules: [{to: [{operation: {paths: [/admin]}}]}]
---
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: small, namespace: istio-system}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: GatewayClass, name: isthmus}]
  maxBodyBytes: 10
";

const SERVER_OF_A_TEAM: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: all-hosts, namespace: blog}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 443, name: https, protocol: HTTPS}, hosts: ['*'], tls: {mode: SIMPLE, credentialName: shop-tls}}]
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_gateway_serves_an_import_with_tls_policies_drain_and_failover() {
    require_tool("curl");
    let scenario = Scenario::up(FLEET).await;
    let ip = scenario.fleet.cluster("east").expect("east").edges[0].ip;
    let (plain, encrypted) = (SocketAddr::from((ip, 8080)), SocketAddr::from((ip, 8443)));
    let call = |url: &str| Call::get(plain, url).expect("a URL");
    let get = async |path: &str| call_once(&call(&format!("http://shop.test{path}"))).await;
    scenario.apply("east", &format!("{GATEWAY}---{ROUTES}---{POLICIES}")).await;

    step("port 80 serves while the Secret is missing");
    eventually("the port is open", WAIT, async || call("http://shop.test/").send().await.map_err(|it| it.to_string()))
        .await;
    assert_eq!(get("/").await.answer.whoami.cluster, "east");
    assert_eq!([get("/gone/x").await.status, get("/goner").await.status, get("/admin").await.status], [500, 200, 403]);
    let large = Call { method: http::Method::POST, body: vec![b'a'; 11].into(), ..call("http://shop.test/") };
    assert_eq!(call_once(&large).await.status, 413);
    let findings = scenario.findings("east").await.to_string();
    assert!(findings.contains("shop-tls not found") && findings.contains("default/gone not found"), "{findings}");

    step("the console shows both kinds of route on the page of their backend");
    let routes = scenario.console().await.document("/api/service?name=default/shop").await["routes"].to_string();
    assert!(routes.contains("HTTPRoute default/shop") && routes.contains("GRPCRoute default/shop"), "{routes}");

    step("a mirror keeps the host, and a header's value stays text");
    assert_eq!(get("/copied").await.request_header("x-text"), "100% %REQ(host)%");
    let copy = eventually("the copy arrives", WAIT, async || {
        scenario.request_stats("east/shadow").await.last.ok_or_else(|| "another cluster answered".to_owned())
    })
    .await;
    assert_eq!(copy.headers["host"], "shop.test");

    step("gRPC");
    let endpoint = Endpoint::from_shared(format!("http://{plain}")).expect("an address");
    let channel = endpoint.origin("http://grpc.shop.test".parse().expect("a URL")).connect().await;
    let mut grpc = EchoClient::new(channel.expect("a connection"));
    grpc.unary(EchoRequest::default()).await.expect("a reply");
    let mut request = tonic::Request::new(EchoRequest::default());
    request.metadata_mut().insert("x-gone", "yes".parse().expect("a value"));
    assert_eq!(grpc.unary(request).await.expect_err("no backend").code(), tonic::Code::Unavailable);

    step("TLS");
    let certificates = Certificates::new(&["shop=*.shop.test"]);
    assert!(curl("a.shop.test", encrypted, "/", &certificates, &[]).await.is_err());
    scenario.apply("east", &certificates.secret("shop-tls", "shop", false)).await;
    assert_eq!(answer(curl("a.shop.test", encrypted, "/", &certificates, &[]).await).whoami.cluster, "east");
    let other_host = ["-H", "host: b.shop.test", "-o", "/dev/null", "-w", "%{http_code}"];
    assert_eq!(curl("a.shop.test", encrypted, "/", &certificates, &other_host).await.as_deref(), Ok("421"));
    scenario.apply("east", SERVER_OF_A_TEAM).await;
    assert_eq!(curl("c.shop.test", encrypted, "/", &certificates, &other_host).await.as_deref(), Ok("421"));
    scenario.delete("east", SERVER_OF_A_TEAM).await;

    step("a renewal whose key does not fit");
    let renewal = certificates.secret_of("shop-tls", &[("tls.crt", "shop.crt"), ("tls.key", "ca.key")]);
    scenario.apply("east", &renewal).await;
    assert_eq!(answer(curl("a.shop.test", encrypted, "/", &certificates, &[]).await).whoami.cluster, "east");
    let findings = String::from_utf8(scenario.hubctl(&["analyze", "--cluster", "east"]).await.stdout).expect("text");
    assert!(findings.contains("does not belong to its certificate"), "{findings}");

    step("failover and drain");
    let wait_for = async |cluster: &str| {
        eventually(&format!("{cluster} serves"), WAIT, async || {
            let outcomes = call_many(&call("http://shop.test/"), 20, 2).await;
            assert!(outcomes.iter().all(|outcome| outcome.status == 200), "a request failed");
            outcomes
                .iter()
                .all(|outcome| outcome.answer.whoami.cluster == cluster)
                .then_some(())
                .ok_or_else(|| "another cluster answered".to_owned())
        })
        .await;
    };
    scenario.ok(&["drain", "north", "--over", "1s"]).await;
    scenario.ok(&["fleet", "kill", "east/shop-1/app"]).await;
    wait_for("west").await;
    scenario.ok(&["undrain", "north"]).await;
    scenario.ok(&["drain", "west", "--over", "1s"]).await;
    wait_for("north").await;
    assert!(get("/").await.body.contains("spiffe://east.demo/ns/istio-system/sa/istio-ingressgateway-service-account"));
    let routes = scenario.ok(&["routes", "east/istio-ingressgateway"]).await;
    assert!(
        routes.contains("HTTPRoute default/shop spec.rules[2]") && routes.contains("path within /gone/"),
        "{routes}"
    );
}
