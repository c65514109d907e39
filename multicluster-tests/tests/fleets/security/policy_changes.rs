//! A change of policy ends the open flows that it denies within 5 s, and no other flow.

use std::net::SocketAddr;
use std::time::Duration;

use fleet::call::{Stream, connect};
use futures_util::{SinkExt, StreamExt};
use multicluster_tests::{Association, Scenario, eventually, step};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use tokio_tungstenite::WebSocketStream;

use crate::security::support::{FAR, NEAR, TEST_TIMEOUT, until};

const PROMISED: Duration = Duration::from_secs(5);
const LEGACY: &str = "legacy.default.svc.clusterset.local";

const FLEET: &str = "
name: policy-changes
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{ports: [{port: 31400, targetPort: 31400}]}]
    egress: [{}]
    workloads:
      - {name: web, serviceAccount: web}
      - {name: other, serviceAccount: other}
      - name: near
        labels: {app: near}
        export: true
        ports: &ports [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp}, {name: udp, port: 7, protocol: udp}]
  - name: west
    gateways: 1
    workloads:
      - {name: far, labels: {app: far}, export: true, ports: *ports}
      - {name: legacy, serviceAccount: legacy, labels: {app: legacy}, mesh: false, export: true, ports: *ports}
";

pub(super) const SERVE_UNMESHED: &str = "
apiVersion: multicluster.x-k8s.io/v1alpha1
kind: ServiceExport
metadata: {name: legacy, annotations: {isthmus.dev/unmeshed: allow}}
";

pub(super) enum Flow {
    Tcp(Box<dyn Stream>),
    WebSocket(Box<WebSocketStream<Box<dyn Stream>>>),
    Udp(Association, &'static str),
}

impl Flow {
    async fn web_socket(stream: impl Stream, host: &str, path: &str) -> Self {
        let stream: Box<dyn Stream> = Box::new(stream);
        let (socket, _) = tokio_tungstenite::client_async(format!("ws://{host}{path}"), stream).await.unwrap();
        Self::WebSocket(Box::new(socket))
    }

    /// A datagram has no end to see, so one that gets no echo within `limit` counts as denied.
    async fn echoes(&mut self, limit: Duration) -> bool {
        match self {
            Self::Tcp(stream) => stream.write_all(b"x").await.is_ok() && stream.read_u8().await.is_ok(),
            Self::WebSocket(socket) => {
                socket.send("x".into()).await.is_ok() && socket.next().await.is_some_and(|echo| echo.is_ok())
            }
            Self::Udp(association, host) => {
                association.send(host, 7, b"x").await;
                association.receive(host, limit).await.is_some()
            }
        }
    }
}

#[derive(Default)]
pub(super) struct Flows(Vec<(String, Flow)>);

impl Flows {
    /// Adds a TCP connection, a WebSocket and, to a server with a sidecar, a UDP flow.
    pub(super) async fn open(mut self, scenario: &Scenario, from: &str, host: &'static str) -> Self {
        let proxy = scenario.proxy(from);
        self =
            self.with(&format!("TCP {from} -> {host}"), Flow::Tcp(Box::new(connect(proxy, host, 9000).await.unwrap())));
        let socket = Flow::web_socket(connect(proxy, host, 9080).await.unwrap(), host, "/").await;
        self = self.with(&format!("WebSocket {from} -> {host}"), socket);
        if host != LEGACY {
            self = self.with(&format!("UDP {from} -> {host}"), Flow::Udp(Association::new(proxy).await, host));
        }
        self
    }

    pub(super) fn with(mut self, name: &str, flow: Flow) -> Self {
        self.0.push((name.to_owned(), flow));
        self
    }

    pub(super) async fn assert_open(&mut self) {
        for (name, flow) in &mut self.0 {
            assert!(flow.echoes(TEST_TIMEOUT).await, "{name} has ended");
        }
    }

    /// `change` returns when the proxies have the new configuration.
    pub(super) async fn assert_ended_by(mut self, change: impl Future<Output = ()>) {
        self.assert_open().await;
        change.await;
        let changed = Instant::now();
        let ends = self.0.iter_mut().map(async |(name, flow)| {
            eventually(&format!("{name} ends"), PROMISED, async || {
                if flow.echoes(Duration::from_secs(1)).await { Err("it echoes".to_owned()) } else { Ok(()) }
            })
            .await;
            println!("{name}: seen to have ended after {} ms", changed.elapsed().as_millis());
        });
        futures_util::future::join_all(ends).await;
    }
}

fn deny(namespace: &str, selector: &str, rule: &str) -> String {
    format!(
        "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nmetadata: {{name: deny, namespace: {namespace}}}\n\
         spec: {{selector: {{matchLabels: {{{selector}}}}}, action: DENY, rules: [{rule}]}}\n"
    )
}

const FROM_WEB: &str = "{from: [{source: {principals: [east.demo/ns/default/sa/web]}}]}";

async fn up() -> Scenario {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("west", SERVE_UNMESHED).await;
    for from in ["east/web", "east/other"] {
        until("the gateway serves legacy", async || {
            crate::security::support::status(&scenario, from, LEGACY).await == 200
        })
        .await;
    }
    scenario
}

async fn plain(scenario: &Scenario, port: u16) -> TcpStream {
    TcpStream::connect((scenario.fleet.pod("east/near").unwrap().1.ip, port)).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_policy_ends_the_open_flows_that_it_denies_and_no_others() {
    let scenario = up().await;
    let mut allowed = Flows::default();
    for host in [NEAR, FAR, LEGACY] {
        allowed = allowed.open(&scenario, "east/other", host).await;
    }
    allowed.assert_open().await;
    let plain_text = Flows::default().with("plain TCP", Flow::Tcp(Box::new(plain(&scenario, 9000).await)));
    let plain_text =
        plain_text.with("plain WebSocket", Flow::web_socket(plain(&scenario, 9080).await, "near", "/").await);
    let mut plain_http = plain(&scenario, 9080).await;
    plain_http.write_all(b"POST / HTTP/1.1\r\nhost: near\r\ntransfer-encoding: chunked\r\n\r\n").await.unwrap();

    for (cluster, app, host) in [("east", "near", NEAR), ("west", "far", FAR), ("west", "legacy", LEGACY)] {
        step(&format!("DENY at {app}"));
        let policy = deny("default", &format!("app: {app}"), FROM_WEB);
        let denied = Flows::default().open(&scenario, "east/web", host).await;
        denied.assert_ended_by(scenario.apply(cluster, &policy)).await;
    }
    let log = std::fs::read_to_string(scenario.fleet.layout.log("east/near-1/sidecar")).unwrap();
    let names_the_rule =
        |line: &&str| line.contains("after a configuration change") && line.contains(r#""name":"deny""#);
    assert_eq!(log.lines().filter(names_the_rule).count(), 3, "{log}");

    step("STRICT");
    let strict = "apiVersion: security.istio.io/v1\nkind: PeerAuthentication\nmetadata: {name: default}\n\
                  spec: {mtls: {mode: STRICT}}\n";
    plain_text.assert_ended_by(scenario.apply("east", strict)).await;
    assert!(timeout(PROMISED, plain_http.read_u8()).await.expect("the upload ends").is_err());
    allowed.assert_open().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_withdrawn_export_or_permission_ends_open_flows_between_clusters() {
    let scenario = up().await;
    let mut allowed = Flows::default().open(&scenario, "east/web", FAR).await;

    step("the export no longer covers unmeshed servers");
    let meshed_only = SERVE_UNMESHED.replace(", annotations: {isthmus.dev/unmeshed: allow}", "");
    let denied = Flows::default().open(&scenario, "east/web", LEGACY).await;
    denied.assert_ended_by(scenario.apply("west", &meshed_only)).await;

    step("unmeshed clients are no longer allowed");
    let clients = "apiVersion: isthmus.dev/v1alpha1\nkind: ClusterTrafficPolicy\nmetadata: {name: far}\n\
                   spec: {services: [far], unmeshedClients: allow}\n";
    scenario.apply("east", clients).await;
    let listener: SocketAddr = eventually("the listener", TEST_TIMEOUT, async || {
        let rows = scenario.json(&["gateways", "--listeners", "-o", "json"]).await;
        let row = rows.as_array().unwrap().iter().find(|row| row["state"] == "open" && row["port"] == 9000);
        row.and_then(|row| row["listener"].as_str()?.parse().ok()).ok_or_else(|| rows.to_string())
    })
    .await;
    let denied =
        Flows::default().with("unmeshed client", Flow::Tcp(Box::new(TcpStream::connect(listener).await.unwrap())));
    denied.assert_ended_by(scenario.delete("east", clients)).await;

    step("the export is deleted");
    allowed.assert_open().await;
    let mut local = Flows::default().open(&scenario, "east/web", NEAR).await;
    allowed.assert_ended_by(scenario.delete("west", &meshed_only.replace("legacy", "far"))).await;
    local.assert_open().await;
}

const GATEWAYS: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: ingress}
spec:
  selector: {istio: ingressgateway}
  servers:
    - {port: {number: 80, name: http, protocol: HTTP}, hosts: [shop.example]}
    - {port: {number: 31400, name: tcp, protocol: TCP}, hosts: [shop.example]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: egress}
spec:
  selector: {istio: egressgateway}
  servers:
    - {port: {number: 80, name: http, protocol: HTTP}, hosts: [shop.example]}
    - {port: {number: 443, name: tcp, protocol: TCP}, hosts: [shop.example]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: shop}
spec:
  hosts: [shop.example]
  gateways: [ingress, egress]
  http: [{route: [{destination: {host: near, port: {number: 9080}}}]}]
  tcp: [{route: [{destination: {host: near, port: {number: 9000}}}]}]
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_policy_of_an_ingress_or_egress_gateway_ends_its_open_flows() {
    let scenario = Scenario::up(FLEET).await;
    scenario.apply("east", GATEWAYS).await;
    let edges = &scenario.fleet.cluster("east").unwrap().edges;
    let ingress = edges.iter().find(|edge| edge.name.contains("ingress")).unwrap().ip;
    let at_ingress = async |port: u16| {
        let connect = async || TcpStream::connect((ingress, port)).await.map_err(|error| error.to_string());
        eventually("the port is open", TEST_TIMEOUT, connect).await
    };
    let through_egress = async |from: &str| {
        let open = async |port| connect(scenario.proxy(from), "istio-egressgateway.istio-system", port).await.unwrap();
        let flows = Flows::default().with(&format!("TCP of {from}"), Flow::Tcp(Box::new(open(443).await)));
        flows.with(&format!("WebSocket of {from}"), Flow::web_socket(open(80).await, "shop.example", "/").await)
    };
    let public = Flow::web_socket(at_ingress(8080).await, "shop.example", "/public").await;
    let mut allowed = through_egress("east/other").await.with("WebSocket to /public", public);

    step("ingress");
    let admin = Flow::web_socket(at_ingress(8080).await, "shop.example", "/admin").await;
    let denied =
        Flows::default().with("WebSocket to /admin", admin).with("TCP", Flow::Tcp(Box::new(at_ingress(31400).await)));
    // On a TCP port, a DENY rule ignores its HTTP fields.
    let policy = deny("istio-system", "istio: ingressgateway", "{to: [{operation: {paths: [/admin]}}]}");
    denied.assert_ended_by(scenario.apply("east", &policy)).await;

    step("egress");
    let policy = deny("istio-system", "istio: egressgateway", FROM_WEB);
    through_egress("east/web").await.assert_ended_by(scenario.apply("east", &policy)).await;
    allowed.assert_open().await;
}
