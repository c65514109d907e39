//! Mixed traffic on two clusters, and a tally of what the clients sent, to compare with what the proxies report.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use fleet::call::{Call, CallProtocol, Tunnel, connect};
use http::Method;
use multicluster_tests::{Scenario, eventually};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::prometheus::Prometheus;

/// The names of workloads, services, accounts and apps differ, so that a label with the wrong one of them is noticed.
const FLEET: &str = "
name: monitoring
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web-v1, serviceAccount: web-account, labels: {app: web, version: v1}}
      - {name: guest-v3, serviceAccount: guest-account, labels: {app: guest, version: v3}}
      - name: ratings-v1
        service: ratings
        serviceAccount: ratings-account
        labels: {app: ratings-app, version: v1}
        ports: &ports
          - {name: http, port: 9080, protocol: http}
          - {name: grpc, port: 9090, protocol: grpc}
          - {name: tcp, port: 9000, protocol: tcp}
  - name: west
    gateways: 1
    workloads:
      - name: reviews-v2
        namespace: shop
        service: reviews
        serviceAccount: reviews-account
        labels: {app: reviews-app, version: v2}
        export: true
        ports: *ports
";

const INGRESS_ROUTES: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: public}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: [ratings.example, reviews.example]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: ratings}
spec:
  hosts: [ratings.example]
  gateways: [public]
  http: [{route: [{destination: {host: ratings.default.svc.cluster.local, port: {number: 9080}}}]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: reviews}
spec:
  hosts: [reviews.example]
  gateways: [public]
  http: [{route: [{destination: {host: reviews.shop.svc.clusterset.local, port: {number: 9080}}}]}]
";

/// The size of each request body, gRPC message and write to a TCP connection.
const PAYLOAD: usize = 1000;
/// How often a round repeats each kind of exchange.
const REPEATS: usize = 3;
/// How long proxies may take to report traffic. They report the bytes of open connections periodically.
const REPORT_TIMEOUT: Duration = Duration::from_secs(90);

/// A workload of the fleet, as the standard labels describe it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Workload {
    pub(crate) cluster: &'static str,
    pub(crate) namespace: &'static str,
    pub(crate) name: &'static str,
    pub(crate) account: &'static str,
    /// The label `app`.
    pub(crate) app: &'static str,
    /// The label `version`; empty without one.
    pub(crate) version: &'static str,
    /// The name of its Service; empty without one.
    pub(crate) service: &'static str,
}

pub(crate) const WEB: Workload = Workload {
    cluster: "east",
    namespace: "default",
    name: "web-v1",
    account: "web-account",
    app: "web",
    version: "v1",
    service: "",
};
/// A client that both servers deny.
pub(crate) const GUEST: Workload =
    Workload { name: "guest-v3", account: "guest-account", app: "guest", version: "v3", ..WEB };
pub(crate) const INGRESS: Workload = Workload {
    cluster: "east",
    namespace: "istio-system",
    name: "istio-ingressgateway",
    account: "istio-ingressgateway-service-account",
    app: "istio-ingressgateway",
    version: "",
    service: "istio-ingressgateway",
};
/// The server in the clients' cluster.
pub(crate) const RATINGS: Workload =
    Workload { name: "ratings-v1", account: "ratings-account", app: "ratings-app", service: "ratings", ..WEB };
/// The server in the other cluster.
pub(crate) const REVIEWS: Workload = Workload {
    cluster: "west",
    namespace: "shop",
    name: "reviews-v2",
    account: "reviews-account",
    app: "reviews-app",
    version: "v2",
    service: "reviews",
};

impl Workload {
    /// The SPIFFE ID.
    pub(crate) fn principal(&self) -> String {
        format!("spiffe://{}.demo/ns/{}/sa/{}", self.cluster, self.namespace, self.account)
    }

    fn reference(&self) -> String {
        format!("{}/{}", self.cluster, self.name)
    }

    /// The name under which clients in `east` reach its Service.
    fn host(&self) -> String {
        let zone = if self.cluster == "east" { "cluster" } else { "clusterset" };
        format!("{}.{}.svc.{zone}.local", self.service, self.namespace)
    }
}

/// One kind of request or connection, as its client saw it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Exchange {
    /// `None` is a plain-text client outside the mesh, which only the server's sidecar reports.
    pub(crate) client: Option<Workload>,
    pub(crate) server: Workload,
    pub(crate) outcome: Outcome,
}

/// The protocol of an exchange, and how it ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outcome {
    /// With this HTTP status.
    Http(u16),
    /// With this gRPC status, and the HTTP status 200.
    Grpc(i32),
    Tcp,
}

/// What the clients counted for one kind of exchange.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    /// Requests, or connections that were opened.
    pub(crate) count: usize,
    /// Bytes of HTTP bodies or TCP streams from the client. Not counted for gRPC.
    pub(crate) request_bytes: usize,
    /// Bytes of HTTP bodies or TCP streams to the client. Not counted for gRPC.
    pub(crate) response_bytes: usize,
}

/// A fleet of two clusters with a Prometheus, after two rounds of traffic.
///
/// Prometheus has a scrape after each round, so rates are above 0. One TCP connection from [`WEB`] to each server is still
/// open.
pub(crate) struct MixedTraffic {
    pub(crate) prometheus: Prometheus,
    pub(crate) sent: BTreeMap<Exchange, Totals>,
    open_connections: Vec<(Workload, Tunnel)>,
    pub(crate) scenario: Scenario,
}

impl MixedTraffic {
    pub(crate) async fn run() -> Self {
        let scenario = Scenario::up(FLEET).await;
        scenario.apply("east", &format!("{INGRESS_ROUTES}---{}", deny_guest(RATINGS))).await;
        scenario.apply("west", &deny_guest(REVIEWS)).await;
        let prometheus = Prometheus::start(&scenario).await;
        let mut traffic = Self { prometheus, sent: BTreeMap::new(), open_connections: Vec::new(), scenario };
        for server in [RATINGS, REVIEWS] {
            let connection = connect(traffic.scenario.proxy(&WEB.reference()), &server.host(), 9000).await;
            traffic.open_connections.push((server, connection.expect("a TCP connection")));
            traffic.tally(Some(WEB), server, Outcome::Tcp).count += 1;
        }
        traffic.round().await;
        traffic.round().await;
        traffic
    }

    /// Sends every kind of traffic, and waits until Prometheus has the proxies' reports of it.
    pub(crate) async fn round(&mut self) {
        for _ in 0..REPEATS {
            for server in [RATINGS, REVIEWS] {
                for status in [200, 200, 200, 404, 500] {
                    self.http(Some(WEB), server, status).await;
                }
                self.http(Some(GUEST), server, 403).await;
                self.http(Some(INGRESS), server, 200).await;
                self.http(None, server, 200).await;
                self.grpc(server).await;
                self.short_connection(server).await;
            }
        }
        self.use_open_connections().await;
        self.wait_for_reports().await;
    }

    async fn http(&mut self, client: Option<Workload>, server: Workload, status: u16) {
        let (address, authority) = match client {
            Some(INGRESS) => {
                let gateway = &self.scenario.fleet.cluster("east").expect("east").edges[0];
                (SocketAddr::from((gateway.ip, 8080)), format!("{}.example", server.service))
            }
            Some(client) => (self.scenario.proxy(&client.reference()), format!("{}:9080", server.host())),
            None => {
                let pod = self.scenario.fleet.pod(&server.reference()).expect("the server's pod").1;
                // The name of no service: it must not become a label.
                (SocketAddr::from((pod.ip, 9080)), "made.up.svc.cluster.local".to_owned())
            }
        };
        // The application would answer the guest with 200.
        let path = if client == Some(GUEST) { 200 } else { status };
        let reply = call(address, &format!("http://{authority}/status/{path}"), CallProtocol::Http1).send().await;
        let reply = reply.unwrap_or_else(|error| panic!("{client:?} to {authority}: {error:#}"));
        assert_eq!(reply.status.map(u16::from), Some(status), "{client:?} to {authority}: {reply:?}");
        let totals = self.tally(client, server, Outcome::Http(status));
        totals.count += 1;
        totals.request_bytes += PAYLOAD;
        totals.response_bytes += reply.body.len();
    }

    /// One unary call that succeeds, and one that the application answers with NOT_FOUND.
    async fn grpc(&mut self, server: Workload) {
        let url = format!("http://{}:9090/isthmus.echo.v1.Echo/Unary", server.host());
        for (http_status, grpc_status) in [(200, 0), (404, 5)] {
            let mut call = call(self.scenario.proxy(&WEB.reference()), &url, CallProtocol::Grpc);
            call.header(&format!("x-echo-status: {http_status}")).expect("a header");
            let reply = call.send().await.unwrap_or_else(|error| panic!("{url}: {error:#}"));
            assert_eq!(reply.grpc_status.as_ref().map(|status| status.0), Some(grpc_status), "{url}: {reply:?}");
            self.tally(Some(WEB), server, Outcome::Grpc(grpc_status)).count += 1;
        }
    }

    async fn short_connection(&mut self, server: Workload) {
        let url = format!("http://{}:9000", server.host());
        let reply = call(self.scenario.proxy(&WEB.reference()), &url, CallProtocol::Tcp).send().await;
        let reply = reply.unwrap_or_else(|error| panic!("{url}: {error:#}"));
        let totals = self.tally(Some(WEB), server, Outcome::Tcp);
        totals.count += 1;
        totals.request_bytes += PAYLOAD;
        totals.response_bytes += reply.body.len();
    }

    async fn use_open_connections(&mut self) {
        for index in 0..self.open_connections.len() {
            let (server, ref mut connection) = self.open_connections[index];
            connection.write_all(&[b'x'; PAYLOAD]).await.expect("the connection is open");
            let mut echo = [0; PAYLOAD];
            let read = tokio::time::timeout(REPORT_TIMEOUT, connection.read_exact(&mut echo)).await;
            read.expect("the server responds").expect("the connection is open");
            let totals = self.tally(Some(WEB), server, Outcome::Tcp);
            totals.request_bytes += PAYLOAD;
            totals.response_bytes += PAYLOAD;
        }
    }

    fn tally(&mut self, client: Option<Workload>, server: Workload, outcome: Outcome) -> &mut Totals {
        self.sent.entry(Exchange { client, server, outcome }).or_default()
    }

    /// Waits until both reporters' totals, over all labels, have reached what the clients counted.
    async fn wait_for_reports(&self) {
        for reporter in ["source", "destination"] {
            let seen = self.sent.iter().filter(|(exchange, _)| reporter == "destination" || exchange.client.is_some());
            let (connections, requests): (Vec<_>, Vec<_>) = seen.partition(|(it, _)| it.outcome == Outcome::Tcp);
            let expected: [(&str, usize); 3] = [
                ("istio_requests_total", requests.iter().map(|(_, totals)| totals.count).sum()),
                ("istio_tcp_received_bytes_total", connections.iter().map(|(_, totals)| totals.request_bytes).sum()),
                ("istio_tcp_sent_bytes_total", connections.iter().map(|(_, totals)| totals.response_bytes).sum()),
            ];
            for (metric, total) in expected {
                let query = format!("sum({metric}{{reporter=\"{reporter}\"}})");
                eventually(&format!("{query} reaches {total}"), REPORT_TIMEOUT, async || {
                    let reached = !self.prometheus.query(&format!("{query} >= {total}")).await.is_empty();
                    if reached { Ok(()) } else { Err(format!("it is {}", self.prometheus.sum(&query).await)) }
                })
                .await;
            }
        }
        self.prometheus.scrape().await;
    }
}

fn call(address: SocketAddr, url: &str, protocol: CallProtocol) -> Call {
    let get = Call::get(address, url).expect("a URL");
    Call { method: Method::POST, body: Bytes::from_static(&[b'x'; PAYLOAD]), protocol, ..get }
}

fn deny_guest(server: Workload) -> String {
    let principal = GUEST.principal().replace("spiffe://", "");
    format!(
        "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {{name: no-guests, namespace: {}}}
spec:
  selector: {{matchLabels: {{app: {}}}}}
  action: DENY
  rules: [{{from: [{{source: {{principals: [{principal}]}}}}]}}]
",
        server.namespace, server.app
    )
}
