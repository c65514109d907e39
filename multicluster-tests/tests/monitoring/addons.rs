//! The manifests in `deploy/addons`: their scrape configuration, alerts and dashboards.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use fleet::call::{Call, CallProtocol, connect};
use multicluster_tests::{Scenario, eventually, step};
use regex::Regex;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use crate::mixed_traffic::MixedTraffic;
use crate::program;
use crate::prometheus::Prometheus;

const ALERT_TESTS: &str = include_str!("alert-tests.yaml");
const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Retries, a service without endpoints, and a collector that does not exist. Some metrics have no series without them.
const FAULTS: &str = "
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: retries}
spec:
  hosts: [reviews.shop.svc.clusterset.local]
  http:
    - route: [{destination: {host: reviews.shop.svc.clusterset.local}}]
      retries: {attempts: 1, retryOn: 5xx}
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {name: empty}
spec:
  hosts: [empty.example]
  ports: [{number: 5432, name: tcp, protocol: TCP}]
  location: MESH_INTERNAL
  resolution: STATIC
  workloadSelector: {labels: {app: none}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: istio, namespace: istio-system}
data:
  mesh: |
    extensionProviders: [{name: otlp, opentelemetry: {service: missing.default.svc.cluster.local, port: 4317}}]
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {name: mesh, namespace: istio-system}
spec: {tracing: [{providers: [{name: otlp}], randomSamplingPercentage: 100}]}
";

/// The values of the dashboards' variables, as Grafana would insert them.
const VARIABLES: [(&str, &[&str]); 3] = [
    ("reporter", &["source", "destination"]),
    ("service", &["reviews.shop.svc.cluster.local"]),
    ("remote_cluster", &["west", "(east|west)"]),
];

fn repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a string: {value}"))
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn yaml(text: &str) -> Value {
    serde_saphyr::from_str(text).expect("YAML")
}

fn object(addon: &str, kind: &str, name: &str) -> Value {
    let manifest = std::fs::read_to_string(repository(&format!("deploy/addons/{addon}.yaml"))).expect("the manifest");
    let objects: Vec<Value> = serde_saphyr::from_multiple(&manifest).expect("YAML");
    let found = objects.into_iter().find(|it| it["kind"] == kind && it["metadata"]["name"] == name);
    found.unwrap_or_else(|| panic!("{addon}.yaml has no {kind} {name}"))
}

fn rules_file() -> String {
    text(&object("prometheus", "ConfigMap", "isthmus-alerts")["data"]["alerts.yml"]).to_owned()
}

fn alerts() -> Vec<Value> {
    items(&yaml(&rules_file())["groups"]).flat_map(|group| items(&group["rules"])).cloned().collect()
}

/// The shipped configuration with these targets in place of Kubernetes discovery, which Debian's build lacks.
fn prometheus_config(targets: Value) -> Value {
    let mut config = yaml(text(&object("prometheus", "ConfigMap", "prometheus")["data"]["prometheus.yml"]));
    let job = config["scrape_configs"][0].as_object_mut().expect("a job");
    assert_eq!(job.remove("kubernetes_sd_configs"), Some(json!([{"role": "pod"}])));
    job.insert("static_configs".to_owned(), targets);
    config
}

fn run(command: &mut Command) {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    let printed = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&printed));
}

#[test]
fn promtool_accepts_the_configuration_and_the_alerts_pass_their_tests() {
    let directory = tempfile::tempdir().expect("a directory");
    let config = prometheus_config(json!([])).to_string();
    for (name, text) in [("prometheus.yml", &*config), ("alerts.yml", &rules_file()), ("tests.yml", ALERT_TESTS)] {
        std::fs::write(directory.path().join(name), text).expect("a writable directory");
    }
    for arguments in [["check", "config", "prometheus.yml"], ["test", "rules", "tests.yml"]] {
        run(Command::new(program("promtool")).args(arguments).current_dir(&directory));
    }
}

#[test]
fn every_alert_has_tests_and_a_troubleshooting_section() {
    let alerts = alerts();
    let names: BTreeSet<_> = alerts.iter().map(|alert| text(&alert["alert"])).collect();
    assert!(!names.is_empty());

    let tests = yaml(ALERT_TESTS);
    let tested = |healthy: bool| -> BTreeSet<&str> {
        let groups = items(&tests["tests"]).filter(|group| (group["name"] == "healthy") == healthy);
        let cases = groups.flat_map(|group| items(&group["alert_rule_test"]));
        let cases = cases.filter(|case| items(&case["exp_alerts"]).next().is_none() == healthy);
        cases.map(|case| text(&case["alertname"])).collect()
    };
    assert_eq!(tested(false), names, "alerts with a test in which they fire");
    assert_eq!(tested(true), names, "alerts that are tested on a healthy mesh");

    let path = "docs/troubleshooting/alerts.md";
    let page = std::fs::read_to_string(repository(path)).expect("the page");
    let sections: BTreeMap<_, _> = page.split("\n### ").skip(1).filter_map(|it| it.split_once('\n')).collect();
    assert_eq!(sections.keys().copied().collect::<BTreeSet<_>>(), names, "sections of {path}");
    for alert in &alerts {
        let name = text(&alert["alert"]);
        assert_eq!(alert["annotations"]["runbook"], format!("{path}#{}", name.to_lowercase()));
        for part in ["**Meaning:**", "**Diagnose:**", "**Fix:**"] {
            assert!(sections[name].contains(part), "{name} lacks {part}");
        }
    }
}

#[test]
fn the_generated_dashboards_are_current() {
    run(Command::new(program("python3")).arg(repository("deploy/addons/dashboards.py")).arg("--check"));
}

#[test]
fn the_pods_are_restricted_and_have_the_label_and_port_that_hubctl_forwards_to() {
    let page = std::fs::read_to_string(repository("docs/observability/addons.md")).expect("the page");
    for (addon, port) in [("prometheus", 9090), ("grafana", 3000), ("jaeger", 16686)] {
        let deployment = object(addon, "Deployment", addon);
        assert_eq!(deployment["metadata"]["namespace"], mesh::model::SYSTEM_NAMESPACE);
        let template = &deployment["spec"]["template"];
        let labels = json!({"app.kubernetes.io/name": addon, "sidecar.istio.io/inject": "false"});
        assert_eq!(template["metadata"]["labels"], labels);
        let pod = &template["spec"];
        assert_eq!(pod["securityContext"]["runAsNonRoot"], true, "{addon}");
        assert_eq!(pod["securityContext"]["seccompProfile"]["type"], "RuntimeDefault", "{addon}");
        assert!(items(&pod["containers"]).flat_map(|it| items(&it["ports"])).any(|it| it["containerPort"] == port));
        for container in items(&pod["containers"]) {
            assert_eq!(container["securityContext"]["allowPrivilegeEscalation"], false, "{addon}");
            assert_eq!(container["securityContext"]["capabilities"], json!({"drop": ["ALL"]}), "{addon}");
            assert!(page.contains(&format!("`{}`", text(&container["image"]))), "the page names another {addon}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_query_returns_data_from_two_clusters_with_traffic() {
    let mut traffic = MixedTraffic::run().await;
    traffic.scenario.apply("east", FAULTS).await;
    // A rate needs two samples of each new series.
    for _ in 0..2 {
        send_failing_requests(&traffic.scenario).await;
        open_failing_connections(&traffic.scenario).await;
        traffic.round().await;
    }
    check_dashboards(&traffic.prometheus).await;
    check_alerts(&traffic.prometheus).await;
    check_scrape_configuration(&traffic.scenario).await;
}

/// Enough server errors to pass the minimum request rate of `IsthmusHighErrorRate`.
async fn send_failing_requests(scenario: &Scenario) {
    let calls = [(CallProtocol::Http1, "9080/"), (CallProtocol::Grpc, "9090/isthmus.echo.v1.Echo/Unary")];
    for (protocol, target) in calls.into_iter().cycle().take(40) {
        let url = format!("http://reviews.shop.svc.clusterset.local:{target}");
        let get = Call::get(scenario.proxy("east/web-v1"), &url).expect("a URL");
        let mut call = Call { method: http::Method::POST, protocol, ..get };
        call.header("x-echo-status: 500").expect("a header");
        let reply = call.send().await.unwrap_or_else(|error| panic!("{url}: {error:#}"));
        let is_internal = reply.grpc_status.as_ref().is_some_and(|status| status.0 == 13);
        assert!(is_internal || reply.status.map(u16::from) == Some(500), "{url}: {reply:?}");
    }
}

/// Enough failures to pass the minimum rate of `IsthmusTcpConnectionsFailing`.
async fn open_failing_connections(scenario: &Scenario) {
    for _ in 0..10 {
        let mut tunnel = connect(scenario.proxy("east/web-v1"), "empty.example", 5432).await.expect("a tunnel");
        // The proxy may have closed the tunnel already.
        let _sent = tunnel.write_all(b"\0hello").await;
        assert_eq!(tunnel.read(&mut [0]).await.unwrap_or(0), 0, "no server answers");
    }
}

/// Requires a series with a finite value and with these labels.
async fn assert_data(prometheus: &Prometheus, query: &str, labels: &[&str]) {
    eventually(&format!("{query} has data with the labels {labels:?}"), TEST_TIMEOUT, async || {
        let samples = prometheus.query(query).await;
        let mut finite = samples.iter().filter(|sample| sample.value.is_finite());
        let found = finite.any(|sample| labels.iter().all(|label| sample.labels.contains_key(*label)));
        if found { Ok(()) } else { Err(format!("{samples:?}")) }
    })
    .await;
}

/// Requires data for each selector of a query, because `or`, `unless` and thresholds hide a selector that matches nothing.
async fn assert_selectors_have_data(prometheus: &Prometheus, query: &str) {
    let selector = Regex::new(r"\b(up|(istio|isthmus|process)_\w+)\b(\{[^}]*\})?").expect("a pattern");
    assert!(selector.is_match(query), "{query}");
    for found in selector.find_iter(query) {
        assert_data(prometheus, found.as_str(), &[]).await;
    }
}

/// The query with every combination of the values of its variables.
fn expand(query: &str, declared: &[&str]) -> Vec<String> {
    let mut queries = vec![query.replace("$__rate_interval", "5m")];
    for (name, values) in VARIABLES.into_iter().filter(|(name, _)| declared.contains(name)) {
        let variable = &format!("${name}");
        queries = queries.iter().flat_map(|query| values.iter().map(move |it| query.replace(variable, it))).collect();
        queries.dedup();
    }
    assert!(!queries[0].contains('$'), "an undeclared variable in {query}");
    queries
}

async fn check_dashboards(prometheus: &Prometheus) {
    let config_map = object("grafana", "ConfigMap", "isthmus-dashboards");
    let files = config_map["data"].as_object().expect("files");
    assert_eq!(files.len(), 4);
    let label_values = Regex::new(r"^label_values\((.+), (\w+)\)$").expect("a pattern");
    let placeholder = Regex::new(r"\{\{(\w+)\}\}").expect("a pattern");
    for (file, content) in files {
        let dashboard: Value = serde_json::from_str(text(content)).expect("JSON");
        let variables = &dashboard["templating"]["list"];
        for variable in items(variables).filter(|variable| variable["type"] == "query") {
            let (_, [selector, label]) = label_values.captures(text(&variable["query"])).expect("a query").extract();
            assert_data(prometheus, selector, &[label]).await;
        }
        let declared: Vec<_> = items(variables).map(|variable| text(&variable["name"])).collect();
        let targets: Vec<_> = items(&dashboard["panels"]).flat_map(|panel| items(&panel["targets"])).collect();
        step(&format!("{} queries of {file}", targets.len()));
        assert!(!targets.is_empty(), "{file}");
        for target in targets {
            let legend = placeholder.captures_iter(text(&target["legendFormat"]));
            let labels: Vec<_> = legend.map(|found| found.extract::<1>().1[0]).collect();
            for query in expand(text(&target["expr"]), &declared) {
                assert_data(prometheus, &query, &labels).await;
                assert_selectors_have_data(prometheus, &query).await;
            }
        }
    }
}

async fn check_alerts(prometheus: &Prometheus) {
    for alert in alerts() {
        let (name, query) = (text(&alert["alert"]), text(&alert["expr"]));
        step(name);
        assert_selectors_have_data(prometheus, query).await;
        let expected = match name {
            "IsthmusHighErrorRate" | "IsthmusTcpConnectionsFailing" | "IsthmusSpansDropped" | "IsthmusHubBackupOld" => {
                true
            }
            // These depend on the machine that runs the test.
            "IsthmusHubDiskLow" | "IsthmusLinkPacketLoss" => continue,
            _ => false,
        };
        eventually(&format!("the condition of {name} is {expected}"), TEST_TIMEOUT, async || {
            let samples = prometheus.query(query).await;
            if samples.is_empty() == expected { Err(format!("{samples:?}")) } else { Ok(()) }
        })
        .await;
    }
}

/// Runs the shipped configuration on pods as Kubernetes discovery describes them.
async fn check_scrape_configuration(scenario: &Scenario) {
    step("the shipped configuration");
    let ip = &scenario.fleet.pod("east/web-v1").expect("the pod").1.ip.to_string();
    let pod = |name: &str, ip: &str, container_port: u16, phase: &str, scrape: &str| {
        let labels = json!({
            "__meta_kubernetes_namespace": "default",
            "__meta_kubernetes_pod_name": name,
            "__meta_kubernetes_pod_ip": ip,
            "__meta_kubernetes_pod_phase": phase,
            "__meta_kubernetes_pod_label_version": "v1",
            "__meta_kubernetes_pod_annotation_prometheus_io_scrape": scrape,
            "__meta_kubernetes_pod_annotation_prometheus_io_port": "15020",
            "__meta_kubernetes_pod_annotation_prometheus_io_path": "/stats/prometheus",
        });
        let address = std::net::SocketAddr::new(ip.parse().expect("an address"), container_port);
        json!({"targets": [address.to_string()], "labels": labels})
    };
    let config = prometheus_config(json!([
        // Discovery lists a pod once for each port. Scraping it twice would double every rate.
        pod("web", ip, 9080, "Running", "true"),
        pod("web", ip, 9090, "Running", "true"),
        // The same sidecar, by its IPv4-mapped address.
        pod("ipv6", &format!("::ffff:{ip}"), 9080, "Running", "true"),
        pod("opted-out", ip, 9080, "Running", "false"),
        pod("not-annotated", ip, 9080, "Running", ""),
        pod("finished", ip, 9080, "Succeeded", "true"),
    ]));
    scenario.write_test_file("alerts.yml", &rules_file());
    let prometheus = Prometheus::start_with(scenario, 91, &config, 2).await;

    let targets = prometheus.api("targets", &[]).await.expect("the targets");
    let mut urls: Vec<_> = items(&targets["activeTargets"]).map(|target| text(&target["scrapeUrl"])).collect();
    urls.sort_unstable();
    assert_eq!(urls, [ip.clone(), format!("[::ffff:{ip}]")].map(|it| format!("http://{it}:15020/stats/prometheus")));
    assert_data(&prometheus, r#"up{namespace="default", pod="web", version="v1"}"#, &[]).await;
    assert_data(&prometheus, r#"isthmus_build_info{pod="web", version!="v1"}"#, &["version"]).await;
    let rules = prometheus.api("rules", &[]).await.expect("the rules");
    assert_eq!(items(&rules["groups"]).flat_map(|group| items(&group["rules"])).count(), alerts().len());
}
