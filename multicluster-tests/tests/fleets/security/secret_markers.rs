//! A marker in every field that can hold a secret reaches no public page, no log, and no page that a bug report copies.
//! The test `no_secret_marker_reaches_a_bug_report` of `hubctl` covers the report's Kubernetes objects.

use std::net::SocketAddr;
use std::time::Duration;

use fleet::call::Call;
use fleet::plan::{ProcessKind, ProcessPlan, port};
use multicluster_tests::{Scenario, call_once, eventually, step};

const WITHIN: Duration = Duration::from_secs(60);
/// Each marker is `sesame-<field>`, or this number where YAML reads the secret as a number.
const MARKERS: [&str; 2] = ["sesame", "735190246813"];
const PUBLIC_PAGES: [&str; 5] = ["/healthz", "/healthz/ready", "/readyz", "/metrics", "/stats/prometheus"];
const PAGES_OF_BUG_REPORT: [&str; 4] = ["/debug/source", "/debug/exports", "/debug/imports", "/debug/clients"];

const FLEET: &str = "
name: markers
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    ingress: [{}]
    workloads:
      - {name: web}
      - {name: pay, labels: {app: pay}, export: true, ports: [{name: http, port: 9080, protocol: http}]}
";
const VALID: &str = include_str!("secret_markers/valid.yaml");
const INVALID: &str = include_str!("secret_markers/invalid.yaml");

fn components(scenario: &Scenario) -> Vec<ProcessPlan> {
    let mut processes = scenario.fleet.plan().processes();
    processes.retain(|process| process.kind != ProcessKind::App);
    processes
}

async fn page(process: &ProcessPlan, path: &str) -> String {
    let admin = SocketAddr::new(process.address.ip(), port::ADMIN);
    let (status, body) = fleet::http::get(admin, path, WITHIN).await.unwrap();
    assert!(status.is_success(), "{}{path}: {status}", process.name);
    String::from_utf8_lossy(&body).into_owned()
}

fn log(scenario: &Scenario, process: &str) -> String {
    std::fs::read_to_string(scenario.fleet.layout.log(process)).unwrap()
}

async fn until_logged(scenario: &Scenario, process: &str, expected: &str) {
    eventually(&format!("{process} logs {expected}"), WITHIN, async || {
        let log = log(scenario, process);
        if log.contains(expected) { Ok(()) } else { Err(log) }
    })
    .await;
}

/// Sends requests that use each marker: allowed ones, denied ones, and some whose authorizer or issuer fails.
async fn use_the_markers(scenario: &Scenario) {
    let url = |path: &str| format!("http://pay.default.svc.cluster.local:9080{path}");
    let headers = ["x-team: sesame-match", "authorization: Basic sesame-client", "cookie: session=sesame-cookie"];

    let allowed = scenario.get_from("east/web", &url("/"), &headers).await;
    assert_eq!((allowed.status, allowed.request_header("x-api-key")), (200, "sesame-policy"));
    assert_eq!(scenario.get_from("east/web", &url("/"), &["x-api-key: sesame-wrong"]).await.status, 403);
    assert_eq!(scenario.get_from("east/web", &url("/checked"), &headers).await.status, 403);

    // `{"alg":"RS256"}` and `{"iss":"remote"}`.
    let token = "x-token: eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJyZW1vdGUifQ.sesame00";
    assert_eq!(scenario.get_from("east/web", &url("/"), &[token]).await.status, 401);
    until_logged(scenario, "east/pay-1/sidecar", "cannot fetch the keys").await;

    let ingress = SocketAddr::from((scenario.fleet.cluster("east").unwrap().edges[0].ip, 8080));
    let visit = call_once(&Call::get(ingress, "http://pay.example/").unwrap()).await;
    assert_eq!((visit.status, visit.header("x-signature")), (200, "sesame-response-policy"));
}

/// Puts each invalid object into its own file, as no admission would, and waits until the agent has logged it.
async fn plant_mistakes(scenario: &Scenario) {
    for (index, document) in INVALID.split("\n---\n").enumerate() {
        let name = format!("mistake-{index}.yaml");
        let draft = scenario.path().join(&name);
        std::fs::write(&draft, document).unwrap();
        std::fs::rename(draft, scenario.fleet.layout.manifests("east").join(&name)).unwrap();

        until_logged(scenario, "east/agent", &name).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_secret_marker_reaches_a_public_page_or_a_log() {
    let scenario = Scenario::up(FLEET).await;

    step("valid objects");
    scenario.apply("east", VALID).await;
    use_the_markers(&scenario).await;

    step("invalid objects");
    plant_mistakes(&scenario).await;

    step("the search");
    let mut texts = Vec::new();
    for process in components(&scenario) {
        let reported = if process.kind == ProcessKind::Agent { PAGES_OF_BUG_REPORT.as_slice() } else { &[] };
        for path in PUBLIC_PAGES.iter().chain(reported) {
            texts.push((format!("{}{path}", process.name), page(&process, path).await));
        }
        texts.push((format!("the log of {}", process.name), log(&scenario, &process.name)));
    }

    let mut leaks = Vec::new();
    for (place, text) in &texts {
        let marked = text.lines().filter(|line| MARKERS.iter().any(|marker| line.contains(marker)));
        leaks.extend(marked.map(|line| format!("{place}: {line}")));
    }
    assert!(leaks.is_empty(), "{leaks:#?}");
}
