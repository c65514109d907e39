//! The `ExternalAuth` filter with real authorizers. The routes are in `gateway_api_auth.yaml`.
//!
//! The authorizer `login` is the echo server behind a sidecar, so a request's `x-echo-*` headers choose its verdict.

use std::net::SocketAddr;
use std::time::Duration;

use fleet::call::Call;
use http::{HeaderName, Method};
use multicluster_tests::{CallOutcome, Certificates, Scenario, call_once, eventually, python, step};

const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts");
const WAIT: Duration = Duration::from_secs(60);
const DENY: &str = "x-echo-status: 401";
const GRANT: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {name: login, namespace: istio-system}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: default}]
  to: [{group: '', kind: Service, name: login-tls}]
";

fn fleet(certificates: &Certificates) -> String {
    let python = python();
    let python = python.display();
    let files = certificates.path().display();
    format!(
        "
name: gateway-api-auth
hub: {{nodes: 1}}
clusters:
  - name: east
    gateways: 1
    ingress: [{{}}]
    workloads:
      - {{name: shop, ports: &ports [{{name: http, port: 9080, protocol: http}}]}}
      - {{name: shadow, ports: *ports}}
      - {{name: login, ports: *ports}}
      - name: login-tls
        namespace: istio-system
        mesh: false
        command: [{python}, {SCRIPTS}/authz_http.py, '{{host}}', '{{port}}', {files}/login.crt, {files}/login.key]
        ports: *ports
      - name: login-grpc
        mesh: false
        command: [{python}, {SCRIPTS}/authz_grpc.py, '{{host}}:{{port}}']
        ports: [{{name: grpc, port: 9090, protocol: grpc}}]
"
    )
}

struct Site {
    scenario: Scenario,
    gateway: SocketAddr,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_requests_that_the_authorizer_of_a_route_allows_get_through() {
    let certificates = Certificates::new(&["login=login.test"]);
    let scenario = Scenario::up(&fleet(&certificates)).await;
    let roots = certificates.secret_of("roots", &[("ca.crt", "ca.crt")]);
    scenario.apply("east", &format!("{roots}---\n{}", include_str!("gateway_api_auth.yaml"))).await;
    let gateway = SocketAddr::from((scenario.fleet.cluster("east").expect("east").edges[0].ip, 8080));
    let site = Site { scenario, gateway };
    eventually("the port is open", WAIT, async || site.call("/", &[]).send().await.map_err(|it| it.to_string())).await;
    site.denials().await;
    site.http_checks().await;
    site.reserved_headers().await;
    site.grpc_checks().await;
    site.grant_and_tls().await;
    site.explanation().await;
    site.failures().await;
}

impl Site {
    async fn denials(&self) {
        step("a denied request reaches no backend, mirror, redirect or tunnel");
        let before = self.requests_at("shop").await;
        let to_login = self.get("/http", &["x-echo-status: 302", "x-echo-header: location=/sign-in"]).await;
        assert_eq!((to_login.status, to_login.header("location")), (302, "/sign-in"));
        assert_eq!(self.get("/http", &["x-echo-status: 202"]).await.status, 202);
        assert_eq!(self.get("/http", &[DENY, "connection: upgrade", "upgrade: websocket"]).await.status, 401);
        assert_eq!(self.get("/moved", &[DENY]).await.status, 401);
        assert_eq!(self.get("/moved", &[]).await.header("location"), "http://hidden.test/moved");
        assert_eq!(self.post("/http", &[], "123456789").await.status, 413);

        let cross_origin = [DENY, "origin: https://app.test", "access-control-request-method: GET"];
        let denied = self.get("/http", &cross_origin).await;
        assert_eq!((denied.status, denied.header("access-control-allow-origin")), (401, "https://app.test"));
        for (path, status) in [("/http", 200), ("/moved", 401)] {
            let preflight = Call { method: Method::OPTIONS, ..self.call(path, &cross_origin) };
            assert_eq!(call_once(&preflight).await.status, status, "{path}");
        }
        assert_eq!([self.requests_at("shop").await, self.requests_at("shadow").await], [before, 0]);
    }

    async fn http_checks(&self) {
        step("what an HTTP authorizer gets and gives");
        let headers = ["authorization: Basic YTpi", "cookie: a=b", "x-role: guest", "x-echo-header: x-user=ann"];
        let allowed = self.post("/http/cart?a=1", &headers, "12345678").await;
        assert_eq!((allowed.request_header("x-user"), allowed.answer.body_bytes), ("ann", 8));
        let check = self.scenario.request_stats("east/login").await.last.expect("a check");
        assert_eq!(format!("{} {} {}", check.method, check.path, check.body_bytes), "POST /check/http/cart?a=1 8");
        let seen =
            ["host", "authorization", "x-role", "cookie"].map(|name| check.headers.get(name).map(String::as_str));
        assert_eq!(seen, [Some("shop.test"), Some("Basic YTpi"), Some("100% admin"), None]);
        assert_eq!(check.headers["x-forwarded-for"], "127.0.0.1");
        assert!(check.client_identity.contains("/ns/istio-system/"), "{check:?}");

        let unnamed = self.get("/http", &["x-user: root", "x-echo-header: x-unlisted=1"]).await;
        assert_eq!(unnamed.status, 200);
        assert_eq!(["x-user", "x-unlisted"].map(|name| unnamed.request_header(name)), ["", ""]);

        let before = self.requests_at("login").await;
        self.scenario.control("east/shop", "fail/1/503").await;
        let retried = self.get("/http", &["x-user: root", "x-echo-header: x-user=ann"]).await;
        assert_eq!(["x-user", "x-envoy-attempt-count"].map(|name| retried.request_header(name)), ["ann", "2"]);
        assert_eq!(self.requests_at("login").await, before + 1);
    }

    async fn reserved_headers(&self) {
        step("an authorizer cannot speak for the gateway");
        let copied = self.post("/all", &["content-type: text/csv", "x-echo-header: x-any=1"], "a,b").await;
        assert_eq!(["x-any", "content-type"].map(|name| copied.request_header(name)), ["1", "text/csv"]);
        for name in ["host", "x-forwarded-client-cert", "x-forwarded-for", "x-envoy-external-address", "x-subject"] {
            let forged = self.get("/all", &[&format!("x-echo-header: {name}=forged")]).await;
            assert!(forged.status == 200 && !forged.request_header(name).contains("forged"), "{}", forged.body);
        }
        let removed = self.get("/all", &["x-echo-header: x-envoy-auth-headers-to-remove=x-forwarded-for"]).await;
        assert_ne!(removed.request_header("x-forwarded-for"), "");
        assert_eq!(self.get("/all/staff", &["x-echo-header: x-staff=yes"]).await.body, "RBAC: access denied");
    }

    async fn grpc_checks(&self) {
        step("gRPC");
        let denied = self.get("/grpc", &[]).await;
        assert_eq!((denied.status, denied.body.as_str()), (401, "not on the list"));
        let allowed = self.post("/grpc", &["x-let: in", "cookie: a=b", "x-report-in: x-seen x-subject"], "body").await;
        let seen = "x-envoy-auth-partial-body x-let x-report-in body";
        assert_eq!([allowed.request_header("x-seen"), allowed.header("x-seen")], [seen, seen]);
        assert_eq!(["cookie", "x-subject"].map(|name| allowed.request_header(name)), ["a=b", ""]);
    }

    async fn grant_and_tls(&self) {
        step("an authorizer of another namespace, with a BackendTLSPolicy");
        self.scenario.apply("east", GRANT).await;
        assert_eq!(self.get("/tls", &["x-let: in"]).await.request_header("x-checked-by"), "http GET /tls");
        assert_eq!(self.get("/tls", &[]).await.body, "not on the list");
        self.scenario.delete("east", GRANT).await;
        assert_eq!(self.get("/tls", &["x-let: in"]).await.status, 500);
    }

    async fn explanation(&self) {
        let command = ["explain", "--from", "east/istio-ingressgateway", "--to", "http://shop.test/http"];
        let explained = self.scenario.ok(&command).await;
        let line = "login.default.svc.cluster.local:9080/check must allow the request first (HTTP";
        assert!(explained.contains(line) && !explained.contains("abort"), "{explained}");
    }

    async fn failures(&self) {
        step("an authorizer that fails, is slow or is down");
        let before = self.requests_at("shop").await;
        assert_eq!(self.get("/http", &["x-echo-status: 503"]).await.status, 403);
        assert_eq!(self.get("/hurried", &["x-echo-delay: 60000"]).await.status, 403);
        self.scenario.ok(&["fleet", "kill", "east/login-1/sidecar"]).await;
        assert_eq!(self.get("/http", &[]).await.status, 403);
        assert_eq!(self.requests_at("shop").await, before);
        assert_eq!(self.get("/grpc", &["x-let: in"]).await.status, 200);
    }

    async fn requests_at(&self, workload: &str) -> u64 {
        self.scenario.request_stats(&format!("east/{workload}")).await.requests
    }

    async fn get(&self, path: &str, headers: &[&str]) -> CallOutcome {
        call_once(&self.call(path, headers)).await
    }

    async fn post(&self, path: &str, headers: &[&str], body: &'static str) -> CallOutcome {
        call_once(&Call { method: Method::POST, body: body.into(), ..self.call(path, headers) }).await
    }

    fn call(&self, path: &str, headers: &[&str]) -> Call {
        let mut call =
            Call { timeout: WAIT, ..Call::get(self.gateway, &format!("http://shop.test{path}")).expect("a URL") };
        for header in headers {
            let (name, value) = header.split_once(": ").expect("a header");
            call.headers.append(name.parse::<HeaderName>().expect("a name"), value.parse().expect("a value"));
        }
        call
    }
}
