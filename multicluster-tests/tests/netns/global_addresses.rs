//! What clustered software needs from the mesh: one address for each pod in all clusters, as a destination and as a
//! source (ADR 50); DNS answers in the cluster's own address families; and support for protocols that only look like
//! HTTP.
//!
//! `cargo netns global_addresses::`, as root; needs Python.

use std::net::IpAddr;
use std::time::Duration;

use multicluster_tests::{Scenario, addresses, eventually, step, texts, with_netns_fleet};

const SCRIPT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/peer_echo.py");
const SOON: Duration = Duration::from_secs(30);
const PLACEHOLDER: &str = "127.0.0.6";

/// The fleet of these tests. `db` has global addresses, and `cache` does not. Each pod listens on the UDP port that it
/// calls.
const FILE: &str = "
name: global
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - &db
        name: db
        kind: StatefulSet
        podAddresses: global
        export: true
        annotations: &udp {isthmus.dev/capture-udp: 'true'}
        command: &command [python3, SCRIPT, serve]
        ports: &ports
          - {name: tcp-peers, port: 7000, protocol: tcp}
          - {name: gossip, port: 7001, protocol: udp}
          - {name: http, port: 7002, protocol: http}
      - {name: cache, kind: StatefulSet, export: true, annotations: *udp, command: *command, ports: *ports}
  - name: west
    workloads: [*db]
  - name: north
    workloads: [{name: web}]
";

const STRICT: &str = "
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: default}
spec: {mtls: {mode: STRICT}}
";

const UNDECLARED_PORT: &str = "
apiVersion: v1
kind: Service
metadata: {name: nats}
spec: {selector: {app: web}, ports: [{name: cluster, port: 7000}]}
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: nats}
";

fn with_fleet(test: impl AsyncFnOnce(&Scenario) + Send) {
    with_netns_fleet(&FILE.replace("SCRIPT", SCRIPT), async |scenario| {
        for cluster in ["east", "west"] {
            scenario.apply(cluster, STRICT).await;
        }
        test(scenario).await;
    });
}

fn name_of(cluster: &str, service: &str) -> String {
    format!("{service}-1.{cluster}.{service}.default.svc.clusterset.local")
}

/// Resolves a name in a pod, and returns its IPv4 and its IPv6 address.
async fn resolve(scenario: &Scenario, pod: &str, name: &str) -> [IpAddr; 2] {
    Vec::from_iter(addresses(scenario, pod, name).await).try_into().expect("one address of each family")
}

/// Runs `peer_echo.py` as a client in a pod, and returns the server's answer: the client's address, and the line that
/// was sent.
async fn ask(scenario: &Scenario, pod: &str, question: &[&str]) -> Result<String, String> {
    let output = scenario.hubctl(&[&["fleet", "exec", pod, "--", "python3", SCRIPT], question].concat()).await;
    let (answer, error) = texts(&output);
    if output.status.success() { Ok(answer.trim().to_owned()) } else { Err(error) }
}

async fn until_answered(scenario: &Scenario, pod: &str, host: &str) -> String {
    eventually(&format!("{pod} reaches {host}"), SOON, async || ask(scenario, pod, &["tcp", host]).await).await
}

#[test]
fn a_pod_has_one_address_everywhere_and_servers_see_it() {
    with_fleet(async |scenario| {
        let [east, west] = ["east", "west"].map(|cluster| name_of(cluster, "db"));
        for name in [&east, &west, &name_of("east", "cache")] {
            assert_eq!(until_answered(scenario, "north/web", name).await, PLACEHOLDER);
        }

        step("every cluster resolves the name to the same address, and the address to the name");
        let own = resolve(scenario, "north/web", &east).await;
        for pod in ["east/db", "west/db"] {
            assert_eq!(resolve(scenario, pod, &east).await, own, "{pod}");
            for address in own {
                let found = scenario.ok(&["fleet", "exec", pod, "--", "getent", "hosts", &address.to_string()]).await;
                assert!(found.contains(&east), "{found}");
            }
        }

        step("servers of any service, in any cluster, see that address");
        let own = own.map(|address| address.to_string());
        for server in [&west, &east, &name_of("east", "cache")] {
            for address in resolve(scenario, "west/db", server).await {
                for protocol in ["tcp", "udp", "http"] {
                    let seen = ask(scenario, "east/db", &[protocol, &address.to_string()]).await.unwrap();
                    assert!(own.contains(&seen), "{protocol} to {server} at {address} came from {seen}");
                }
            }
        }

        step("the server dials back");
        let seen = ask(scenario, "east/db", &["tcp", &west]).await.unwrap();
        let back = ask(scenario, "west/db", &["tcp", &seen]).await.unwrap();
        assert!(resolve(scenario, "east/db", &west).await.contains(&back.parse().unwrap()), "{back}");
        assert_eq!(ask(scenario, "east/cache", &["tcp", &west]).await.unwrap(), PLACEHOLDER);

        step("the address outlasts the pod's sidecar and the agent, while the hub is down");
        let restarted = ["east/agent", "east/db-1/sidecar"];
        scenario.fleet.terminate(&["hub-1"]).await.unwrap();
        scenario.fleet.terminate(&restarted).await.unwrap();
        scenario.fleet.start_again(&restarted).await.unwrap();
        assert_eq!(until_answered(scenario, "east/db", &own[0]).await, own[0]);
        assert_eq!(until_answered(scenario, "east/db", &west).await, own[0]);
    });
}

#[test]
fn a_scope_hides_the_address() {
    with_fleet(async |scenario| {
        let east = name_of("east", "db");
        let [address, _] = resolve(scenario, "west/db", &east).await.map(|address| address.to_string());
        until_answered(scenario, "north/web", &address).await;

        let scope = ["--may-export", "", "--may-import", "default/cache", "--may-call-as", "default"];
        scenario.ok(&[&["cluster", "scope", "north"], &scope[..]].concat()).await;
        eventually("north knows nothing of the address", SOON, async || {
            let found = scenario.hubctl(&["fleet", "exec", "north/web", "--", "getent", "hosts", &address]).await;
            if found.status.success() { Err(texts(&found).0) } else { Ok(()) }
        })
        .await;

        let answer = ask(scenario, "north/web", &["line", &address, "hello"]).await;
        assert!(answer.as_ref().is_err_and(|error| error.contains("Connection reset")), "{answer:?}");
    });
}

#[test]
fn a_cluster_without_ipv6_gets_no_ipv6_address() {
    with_fleet(async |scenario| {
        let name = name_of("east", "cache");
        assert_eq!(addresses(scenario, "north/web", &name).await.len(), 2);

        scenario.ok(&["fleet", "exec", "north/agent", "--", "ip", "-6", "route", "delete", "default"]).await;
        eventually("only the IPv4 address remains", SOON, async || {
            let found = addresses(scenario, "north/web", &name).await;
            found.iter().all(IpAddr::is_ipv4).then_some(()).ok_or(format!("{found:?}"))
        })
        .await;
        assert_eq!(addresses(scenario, "west/db", &name).await.len(), 2);
    });
}

#[test]
fn a_port_without_a_protocol_carries_nats_and_rtsp() {
    with_fleet(async |scenario| {
        scenario.apply("north", UNDECLARED_PORT).await;
        let enter = scenario.fleet.enter("north/web-1").unwrap();
        let mut server = tokio::process::Command::new(&enter[0]);
        let _server = server.args(&enter[1..]).args(["python3", SCRIPT, "serve"]).kill_on_drop(true).spawn().unwrap();

        let host = "nats.default.svc.clusterset.local";
        eventually("the server answers", SOON, async || ask(scenario, "east/cache", &["line", host, "hello"]).await)
            .await;
        for line in [r#"CONNECT {"echo":true,"name":"east"}"#, "OPTIONS rtsp://camera/live RTSP/1.0"] {
            let answer = ask(scenario, "east/cache", &["line", host, line]).await.unwrap();
            assert!(answer.ends_with(line), "{answer}");
        }

        let answer = ask(scenario, "east/cache", &["line", host, "GET /a b HTTP/1.1\r\n"]).await.unwrap();
        assert!(answer.starts_with("HTTP/1.1 400"), "{answer}");
    });
}
