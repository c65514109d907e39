//! One ingress gateway that terminates TLS, beside an Envoy that does the same.

use std::net::SocketAddr;
use std::path::PathBuf;

use multicluster_tests::{Certificates, ExternalServer, Scenario, step};
use serde_json::json;

use super::arguments::Arguments;
use super::envoy;
use super::load::{self, Client};
use super::ratios::{self, REQUESTS, add_ratio};
use super::report::{Report, Table};
use super::requests::cpu_seconds;
use super::setup::{envoy_program, start_loopback, start_nginx};
use super::usage::{self, Profile, Proxy};

const FLEET: &str =
    "{name: compare, mesh: demo, hub: {nodes: 1}, clusters: [{name: east, ingress: [{name: quiet}, {name: logging}]}]}";
const PER_CORE: &str = "requests per CPU second";
/// The names of the gateways, and what the name of a case says about them.
const GATEWAYS: [(&str, &str); 2] = [("quiet", ""), ("logging", " with access log")];
const PROTOCOLS: [(&str, Client); 2] = [("HTTP/1.1", Client::Http1), ("HTTP/2", Client::Http2)];

/// A proxy under test.
struct Ingress {
    /// The name of its cases after the protocol.
    name: String,
    address: SocketAddr,
    process: Proxy,
    log: PathBuf,
}

/// It must run in a network namespace of its own.
pub(crate) async fn measure(arguments: &Arguments) -> Report {
    start_loopback(&[]);
    let scenario = Scenario::up(FLEET).await;
    let (backend, certificates) = (scenario.unused_address(1, 9080), Certificates::new(&["envoy=ingress.example"]));
    let _nginx = start_nginx(&scenario, backend).await;
    scenario.apply("east", &(certificates.secret("tls", "envoy", false) + &manifests(backend))).await;
    let (mut all, mut envoys) = (Vec::new(), Vec::new());
    for ((gateway, suffix), number) in GATEWAYS.into_iter().zip(2..) {
        let component = format!("east/{gateway}");
        let edges = &scenario.fleet.cluster("east").expect("east").edges;
        let address = (edges[usize::from(number - 2)].ip, 8443).into();
        let process = (component.clone(), scenario.fleet.record(&component).expect("it runs").pid);
        all.push(Ingress {
            name: format!("{suffix}: Isthmus"),
            address,
            process,
            log: scenario.fleet.layout.log(&component),
        });

        let (address, name) = (scenario.unused_address(number, 8443), format!("envoy-{gateway}"));
        let config = json!({"static_resources": envoy::ingress(&certificates, [address, backend], !suffix.is_empty())});
        let (program, workers, config) = (envoy_program(), arguments.workers.to_string(), config.to_string());
        let command =
            [&program, "--use-dynamic-base-id", "-l", "error", "--concurrency", &workers, "--config-yaml", &config];
        let server = ExternalServer::start(&scenario, &name, &command, address).await;
        let log = scenario.test_file(&format!("{name}.log"));
        all.push(Ingress { name: format!("{suffix}: Envoy"), address, process: (name, server.pid()), log });
        envoys.push(server);
    }

    let mut table = Table::new("64 requests in flight, over TLS");
    // Round 0 opens the connections to the backend, and is not counted.
    for round in 0..=arguments.rounds {
        step(&format!("ingress, round {round} of {}", arguments.rounds));
        for (protocol, ingress) in PROTOCOLS.iter().flat_map(|protocol| all.iter().map(move |it| (protocol, it))) {
            run(ingress, *protocol, round, arguments, &mut table).await;
        }
    }
    let mut ratios = Table::new(ratios::TITLE);
    for (protocol, _) in PROTOCOLS {
        for (_, suffix) in GATEWAYS {
            add_ratio(&mut ratios, &table, &format!("{protocol}{suffix}"), (PER_CORE, PER_CORE));
        }
    }
    Report { tables: vec![ratios, table], svg: None }
}

async fn run(
    ingress: &Ingress,
    (protocol, client): (&str, Client),
    round: u32,
    arguments: &Arguments,
    table: &mut Table,
) {
    let (case, url) = (format!("{protocol}{}", ingress.name), format!("https://{}/", ingress.address));
    if !arguments.wants(&case) {
        return;
    }
    let (proxies, seconds) = ([ingress.process.clone()], if round == 0 { 1 } else { arguments.seconds });
    let _profile = (arguments.profile && round == 1).then(|| Profile::start(&proxies, &arguments.output(), &case));
    let (run, used) = usage::during(&proxies, load::saturate_from_here(&url, client, &[], seconds)).await;
    if round > 0 {
        table.add(&case, PER_CORE, run.requests / cpu_seconds(&used));
        table.add(&case, REQUESTS, run.per_second);
        table.add(&case, "failed", run.failed);
    }
    // Envoy writes its log every ten seconds, or when its buffer is full.
    let has_logged = std::fs::metadata(&ingress.log).expect("a log").len() as f64 > 10.0 * run.requests;
    assert!(round == 0 || has_logged == case.contains("access log"), "{case}: the access log is not as the case says");
    std::fs::File::options().write(true).open(&ingress.log).and_then(|log| log.set_len(0)).expect("a log");
}

fn manifests(backend: SocketAddr) -> String {
    let gateway = |(name, _): (&str, &str)| {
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
    let (gateways, ip, port) = (GATEWAYS.map(gateway).concat(), backend.ip(), backend.port());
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
