//! Only probes and metrics are public: what other pods, the pod itself and `hubctl` get from the admin ports.

use std::net::SocketAddr;

use fleet::plan::{ProcessKind, port};
use multicluster_tests::{Scenario, binaries, require_tool, step, with_netns_fleet};

const FLEET: &str = "
name: debug-pages
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web}
      - {name: pay, ports: [{name: http, port: 9080, protocol: http}]}
      - {name: outsider, namespace: other, mesh: false}
";

/// Makes the sidecar of `pay` relay requests for its application to its own admin port.
const RELAY: &str = "
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {name: relay}
spec:
  workloadSelector: {labels: {app: pay}}
  ingress: [{port: {number: 9080, name: http, protocol: HTTP}, defaultEndpoint: '0.0.0.0:15020'}]
";

/// The body and the status of the response that curl gets in a namespace of the fleet.
async fn curl(scenario: &Scenario, namespace: &str, arguments: &[&str]) -> String {
    let command = ["fleet", "exec", namespace, "--", "curl", "-sS", "--max-time", "20", "--write-out", "%{http_code}"];
    scenario.ok(&[&command, arguments].concat()).await
}

fn assert_denied(response: &str) {
    assert!(response.ends_with("403") && response.contains("listen.debug_from"), "{response}");
}

#[test]
fn debug_pages_answer_no_other_pod() {
    use ProcessKind::{Agent, Dns, Edge, Gateway, Sidecar};

    require_tool("curl");
    with_netns_fleet(FLEET, async |scenario| {
        let mut processes = scenario.fleet.plan().processes();
        processes.retain(|process| [Agent, Gateway, Edge, Dns, Sidecar].contains(&process.kind));
        assert_eq!(processes.len(), 6);

        for process in &processes {
            step(&process.name);
            let admin = SocketAddr::new(process.address.ip(), port::ADMIN);
            let get = async |namespace: &str, path: &str| {
                curl(scenario, namespace, &[&format!("http://{admin}{path}")]).await
            };

            for path in ["/healthz", "/readyz", "/metrics", "/stats/prometheus"] {
                assert!(get("east/outsider", path).await.ends_with("200"), "{path}");
            }
            for namespace in ["node", fleet::network::namespace_of(&process.name)] {
                assert!(get(namespace, "/debug/control").await.ends_with("200"), "{namespace}");
            }

            let index = fleet::http::get_json(admin, "/debug", std::time::Duration::from_secs(20)).await.unwrap();
            for path in index["paths"].as_array().unwrap() {
                assert_denied(&get("east/outsider", path.as_str().unwrap()).await);
            }
        }

        step("a sidecar does not relay a request to its own debug pages");
        scenario.apply("east", RELAY).await;
        let relayed = curl(scenario, "east/web", &["http://pay:9080/debug/view"]).await;
        assert!(relayed.ends_with("503"), "{relayed}");

        step("the hub does not count its network address as local");
        let state = format!("http://{}:{}/debug/state", scenario.fleet.plan().hub[0].ip, port::ADMIN);
        for namespace in ["hub/fabric", "hub-1"] {
            assert_denied(&curl(scenario, namespace, &[&state]).await);
        }
        assert!(curl(scenario, "hub-1", &["--interface", "127.0.0.1", &state]).await.contains("east"));

        step("hubctl reads the pages");
        scenario.ok(&["proxy-status"]).await;

        step("hubctl on a machine that is not listed names the key");
        let agent = SocketAddr::from((scenario.fleet.cluster("east").unwrap().agent, port::ADMIN));
        let file = scenario.write_test_file("hosts.yaml", &format!("clusters: [{{name: east, agent: '{agent}'}}]"));
        let hubctl = binaries().join("hubctl").display().to_string();
        let exec = ["fleet", "exec", "east/outsider", "--", "env", "-u", "ISTHMUS_FLEET", &hubctl];
        let output = scenario.hubctl(&[&exec[..], &["--installation", &file, "proxy-status"]].concat()).await;
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(stderr.contains("listen.debug_from"), "{stderr}");
    });
}
