//! The proxies that are compared as ingress gateways. Each terminates TLS, adds forwarding headers and a request id, and
//! sends HTTP/1.1 to one server.

use std::net::SocketAddr;
use std::path::PathBuf;

use multicluster_tests::{Certificates, ExternalServer, Scenario};
use serde_json::json;

use crate::arguments::Arguments;
use crate::envoy;
use crate::usage::Proxy;

pub(super) const PEERS: [&str; 3] = ["Envoy", "nginx", "HAProxy"];
/// The names of our gateways, and whether each writes an access log.
const GATEWAYS: [(&str, bool); 2] = [("quiet", false), ("logging", true)];

/// A proxy under test.
pub(super) struct Ingress {
    pub(super) address: SocketAddr,
    pub(super) process: Proxy,
    pub(super) has_access_log: bool,
    pub(super) log: PathBuf,
    _server: Option<ExternalServer>,
}

/// What the configuration of a peer depends on.
struct Settings<'a> {
    certificates: &'a Certificates,
    address: SocketAddr,
    backend: SocketAddr,
    workers: u8,
    has_access_log: bool,
}

/// Configures our gateways and starts the peers.
pub(super) async fn start(scenario: &Scenario, backend: SocketAddr, arguments: &Arguments) -> Vec<Ingress> {
    let workers = arguments.workers;
    let certificates = &configure_gateways(scenario, backend).await;
    // HAProxy looks for the key under the certificate's name.
    std::fs::copy(certificates.file("envoy.key"), certificates.file("envoy.crt.key")).expect("copied");
    let edges = &scenario.fleet.cluster("east").expect("east").edges;
    let mut all = Vec::new();
    let mut hosts = 2..;
    for ((gateway, has_access_log), edge) in GATEWAYS.into_iter().zip(edges) {
        let component = format!("east/{gateway}");
        all.push(Ingress {
            address: (edge.ip, 8443).into(),
            process: ("Isthmus".to_owned(), scenario.fleet.record(&component).expect("it runs").pid),
            has_access_log,
            log: scenario.fleet.layout.log(&component),
            _server: None,
        });
        // The workers of nginx are processes, and only one process is measured.
        let peers = PEERS.into_iter().filter(|peer| arguments.needs_peers() && (workers == 1 || *peer != "nginx"));
        for (peer, host) in peers.zip(&mut hosts) {
            let address = scenario.unused_address(host, 8443);
            let settings = Settings { certificates, address, backend, workers, has_access_log };
            all.push(start_peer(scenario, peer, &format!("{peer}-{gateway}"), &settings).await);
        }
    }
    all
}

async fn start_peer(scenario: &Scenario, peer: &str, name: &str, settings: &Settings<'_>) -> Ingress {
    let Settings { certificates, address, backend, workers, has_access_log } = *settings;
    let envoy = multicluster_tests::envoy();
    let workers = workers.to_string();
    let pid_file = format!("pid {};", scenario.test_file(&format!("{name}.pid")).display());
    let (mut command, config) = match peer {
        "nginx" => (vec!["nginx", "-g", &pid_file, "-c"], nginx(settings)),
        "HAProxy" => (vec!["haproxy", "-db", "-f"], haproxy(settings)),
        _ => (
            vec![&envoy, "--use-dynamic-base-id", "-l", "error", "--concurrency", &workers, "-c"],
            json!({"static_resources": envoy::ingress(certificates, [address, backend], has_access_log)}).to_string(),
        ),
    };
    let file = scenario.write_test_file(&format!("{name}.conf"), &config);
    command.push(&file);
    let server = ExternalServer::start(scenario, name, &command, address).await;
    let log = scenario.test_file(&format!("{name}.log"));
    Ingress { address, process: (peer.to_owned(), server.pid()), has_access_log, log, _server: Some(server) }
}

fn nginx(Settings { certificates, address, backend, has_access_log, .. }: &Settings<'_>) -> String {
    let certificate = certificates.file("envoy.crt");
    let key = certificates.file("envoy.key");
    let log = if *has_access_log { "/dev/stdout combined buffer=64k" } else { "off" };
    format!(
        "daemon off; master_process off; error_log stderr crit;
events {{ worker_connections 4096; }}
http {{
  access_log {log};
  keepalive_requests 1000000000;
  upstream backend {{ server {backend}; keepalive 1024; keepalive_requests 1000000000; }}
  server {{
    listen {address} ssl http2;
    ssl_protocols TLSv1.3; ssl_certificate {certificate}; ssl_certificate_key {key};
    proxy_http_version 1.1; proxy_buffering off; proxy_buffer_size 64k; proxy_buffers 4 64k;
    proxy_set_header connection '';
    proxy_set_header host $host;
    proxy_set_header x-request-id $pid-$connection-$connection_requests;
    proxy_set_header x-forwarded-for $proxy_add_x_forwarded_for;
    proxy_set_header x-forwarded-proto https;
    location / {{ proxy_pass http://backend; }}
  }}
}}
"
    )
}

fn haproxy(Settings { certificates, address, backend, workers, has_access_log }: &Settings<'_>) -> String {
    let certificate = certificates.file("envoy.crt");
    let log = if *has_access_log { "log stdout format raw local0\n  option httplog" } else { "" };
    format!(
        "global
  nbthread {workers}
  maxconn 400
listen ingress
  mode http
  bind {address} ssl crt {certificate} alpn h2,http/1.1
  {log}
  timeout connect 5s
  timeout client 1h
  timeout server 1h
  option forwardfor
  http-request set-header x-forwarded-proto https
  http-request set-header x-request-id %[uuid]
  http-reuse always
  server backend {backend} pool-purge-delay 1h
"
    )
}

/// Routes all requests at the gateways `quiet` and `logging` to a server. Returns their certificate.
pub(crate) async fn configure_gateways(scenario: &Scenario, backend: SocketAddr) -> Certificates {
    let certificates = Certificates::new(&["envoy=ingress.example"]);
    scenario.apply("east", &(certificates.secret("tls", "envoy", false) + &manifests(backend))).await;
    certificates
}

fn manifests(backend: SocketAddr) -> String {
    let gateway = |(name, _): (&str, bool)| {
        format!(
            "---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {{name: {name}, namespace: istio-system}}
spec:
  gatewayClassName: isthmus
  addresses: [{{type: Hostname, value: {name}}}]
  listeners: [{{name: https, port: 443, protocol: HTTPS, tls: {{certificateRefs: [{{name: tls}}]}}}}]
"
        )
    };
    let gateways = GATEWAYS.map(gateway).concat();
    let ip = backend.ip();
    let port = backend.port();
    format!(
        "{gateways}---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {{name: all, namespace: istio-system}}
spec: {{parentRefs: [{{name: quiet}}, {{name: logging}}], rules: [{{backendRefs: [{{name: nginx, port: 80}}]}}]}}
---
apiVersion: v1
kind: Service
metadata: {{name: nginx, namespace: istio-system}}
spec: {{ports: [{{name: http, port: 80}}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {{name: nginx, namespace: istio-system, labels: {{kubernetes.io/service-name: nginx}}}}
addressType: IPv4
ports: [{{name: http, port: {port}}}]
endpoints: [{{addresses: [{ip}]}}]
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {{name: quiet, namespace: istio-system}}
spec: {{selector: {{matchLabels: {{app: quiet}}}}, accessLogging: [{{disabled: true}}]}}
"
    )
}
