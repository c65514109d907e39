//! The Gateway API: the upstream conformance suite, and the life of a deployed Gateway.

mod confinement;
mod operations;

use std::collections::BTreeSet;

use fleet::kind::{base_image, run};
use multicluster_tests::{KindScenario, require_tool, step};
use tokio::process::Command;

use crate::support::{assert_nothing_is_left, shell_blocks};

const SUITE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/gateway-conformance");
const REPORT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/conformance/gateway-api.yaml");
const PAGE: &str = include_str!("../../../docs/install/gateway-api.md");
const FLEET: &str = "{name: test, mesh: demo, hub: {nodes: 1}, clusters: [
  {name: east, gateways: 1, workloads: [{name: web}, {name: unmeshed, mesh: false}]}]}";
const SERVER: &str = "{name: server, ports: [{name: http, port: 9080, protocol: http}]}";

#[tokio::test]
async fn the_upstream_suite_passes_every_listed_test() {
    let scenario = KindScenario::up(FLEET, Default::default()).await;
    let (east, out) = (scenario.cluster("east"), scenario.path());
    step("images, CRDs, permissions");
    let base = base_image(&scenario.options).unwrap_or_else(|| "debian:stable-slim".to_owned());
    let images = scenario.sh(&format!("{} {base}", script("images.sh").await)).await;
    east.load_images(&images.lines().collect::<Vec<_>>()).await.expect("the images are loaded");
    scenario.sh(&format!("{} experimental", script("crds.sh").await)).await;
    // With the default requests, a node with two cores has no room for all gateways of the suite.
    let small = "--set profile=minimal --set values.global.proxy.resources.requests.cpu=10m";
    scenario.sh(&format!("hubctl install --context kind-east --managed-gateways {small}")).await;
    scenario.until("east get gatewayclass isthmus -o yaml", "supportedFeatures").await;

    step("the suite");
    let node = east.nodes().await.expect("it has nodes").remove(0);
    let suite = format!("{} {node} {} v{}", script("run.sh").await, out.display(), env!("CARGO_PKG_VERSION"));
    let status = scenario.shell(&suite).status().await.expect("it runs");
    let log = std::fs::read_to_string(out.join("suite.log")).expect("its log");
    let [passed, failed, skipped] = ["PASS", "FAIL", "SKIP"].map(|outcome| tests_with(outcome, &log));
    println!("{} passed, {} failed, {} skipped", passed.len(), failed.len(), skipped.len());
    assert!(status.success(), "{log}\nfailed: {failed:?}");

    // The suite also succeeds if a test did not run.
    let listed: BTreeSet<&str> = include_str!("../../gateway-conformance/passing.txt").lines().collect();
    let (lost, new) = (&listed - &passed, &passed - &listed);
    assert!(lost.is_empty(), "these tests must pass, and did not run: {lost:?}");
    assert!(new.is_empty(), "add these tests to {SUITE}/passing.txt: {new:?}");
    if std::env::var_os("ISTHMUS_WRITE_DOCS").is_some() {
        let report = std::fs::read_to_string(out.join("report.yaml")).expect("its report");
        let note = "# The test images were stand-ins; see README.md in this directory.";
        std::fs::write(REPORT, format!("{note}\n{report}")).expect("the report is stored");
    }
}

/// The command for a script of the suite. It keeps Go's settings, which the scenario's `XDG_CONFIG_HOME` would hide.
pub(crate) async fn script(name: &str) -> String {
    let settings = run(Command::new(require_tool("go")).args(["env", "GOENV"]), "").await.expect("Go runs");
    format!("GOENV='{}' {SUITE}/{name}", settings.trim())
}

/// The tests in the log of `go test -v` that have an outcome, without their subtests.
fn tests_with<'a>(outcome: &str, log: &'a str) -> BTreeSet<&'a str> {
    let prefix = format!("--- {outcome}: TestGatewayAPI/");
    let names = log.lines().filter_map(|line| line.trim_start().strip_prefix(&prefix)?.split(' ').next());
    names.filter(|name| !name.contains('/')).collect()
}

#[tokio::test]
async fn a_gateway_is_deployed_changed_and_removed() {
    let scenario =
        KindScenario::up(&FLEET.replace("workloads: [", &format!("workloads: [{SERVER}, ")), Default::default()).await;
    let conditions = "east -n shop get gateways.gateway.networking.k8s.io web -o \
        'jsonpath={range .status.conditions[*]}{.type}={.status} {.reason} {.message};{end}'";
    step("the CRDs arrive after Isthmus, which may not deploy gateways");
    scenario.sh(&format!("hubctl analyze --cluster east; {} standard", script("crds.sh").await)).await;
    scenario.until("east get gatewayclass isthmus -o yaml", "reason: SupportedVersion").await;
    scenario
        .sh("east create namespace shop; east label namespace shop pod-security.kubernetes.io/enforce=restricted")
        .await;
    scenario.kubectl_apply("east", include_str!("gateway_api.yaml")).await;
    scenario.until(conditions, "--managed-gateways").await;

    step("it may, but the service account belongs to somebody else");
    scenario.sh("east -n shop create serviceaccount web-isthmus").await;
    scenario.sh(&shell_blocks(PAGE, "Let Isthmus deploy gateways")[0].replace("east", "kind-east")).await;
    scenario.until(conditions, "ServiceAccount shop/web-isthmus exists and does not belong").await;
    assert_eq!(scenario.sh("east -n shop get deployments,services -o name").await, "");
    scenario.sh("east -n shop delete serviceaccount web-isthmus").await;
    scenario.until(conditions, "Programmed=True").await;

    step("port 80 serves while the Secret of port 443 is missing");
    let address =
        "$(east -n shop get gateways.gateway.networking.k8s.io web -o 'jsonpath={.status.addresses[0].value}')";
    let call_from = |client: &str, scheme: &str| {
        format!("east exec deploy/{client} -- curl -ksS -m 5 -w '%{{http_code}}' {scheme}://{address}/")
    };
    let call = |scheme: &str| call_from("unmeshed", scheme);
    scenario.until(&call("http"), "302").await;
    scenario.until(&call_from("web", "http"), "302").await;
    let pods = "east -n shop get pods -o 'jsonpath={.items[*].metadata.uid} {..restartCount}'";
    let before = scenario.sh(pods).await;
    let certificate = "cd $XDG_CONFIG_HOME; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
        -subj /CN=shop -addext subjectAltName=DNS:shop.example -keyout tls.key -out tls.crt";
    scenario.sh(&format!("{certificate}; east -n shop create secret tls web --cert tls.crt --key tls.key")).await;
    scenario.until(&call("https"), "302").await;

    step("a shorter list names what the agent would lose");
    let printed = scenario.sh("hubctl install --context kind-east --managed-gateways-in ingress --dry-run 2>&1").await;
    assert!(printed.contains("gateway shop/web-isthmus") && printed.contains("Secret shop/web is in use"), "{printed}");

    step("a listener is removed without a restart, and a mistake in the parameters deletes nothing");
    let remove = r#"[{"op": "remove", "path": "/spec/listeners/1"}]"#;
    scenario.sh(&format!("east -n shop patch gateways.gateway.networking.k8s.io web --type json -p '{remove}'")).await;
    scenario.until("east -n shop get service web-isthmus -o 'jsonpath=[{.spec.ports[*].port}]'", "[80 15021]").await;
    let patch = |text: &str| format!(r#"east -n shop patch configmap web -p '{{"data": {{"deployment": "{text}"}}}}'"#);
    scenario.sh(&patch("spec: {template: {spec: {hostNetwork: true}}}")).await;
    scenario.until(conditions, "Accepted=False InvalidParameters").await;
    scenario.sh(&patch("spec: {template: {spec: {affinity: {nodeAfinity: {}}}}}")).await;
    scenario.until(conditions, "affinity.nodeAfinity").await;
    scenario.until(&call("http"), "302").await;
    assert_eq!(scenario.sh(pods).await, before);
    scenario.sh(&patch("spec: {replicas: 2}")).await;
    scenario.until("east -n shop get deployment web-isthmus -o 'jsonpath={.status.readyReplicas}'", "2").await;

    confinement::assert_only_gateways_can_be_written(&scenario).await;
    confinement::grant_a_forbidden_secret(&scenario).await;
    operations::change_parameters(&scenario).await;
    operations::drain_a_slow_request(&scenario).await;
    operations::find_an_outage(&scenario).await;

    step("uninstall");
    scenario.sh("hubctl uninstall -y --context kind-east --hub").await;
    scenario.until("east -n shop get pods -o 'jsonpath=[{.items[*].metadata.name}]'", "[]").await;
    assert_nothing_is_left(&scenario, "east").await;
    assert_eq!(scenario.sh("east -n shop get httproute moved -o 'jsonpath={.status.parents}'").await, "[]");
    scenario.until(conditions, "Programmed=Unknown").await;
    assert_eq!(
        scenario.sh("east get gatewayclasses -o name; east -n shop get serviceaccounts,roles,hpa,pdb -o name").await,
        "serviceaccount/default\n"
    );
}
