//! docs/migrate/namespaces.md, beside a real Istio with Envoy.

use fleet::kind::KindOptions;
use fleet::load::LoadProcess;
use multicluster_tests::{KindScenario, step};

use crate::support::{RATE, RESET, assert_none_failed, assert_nothing_is_left, shell_blocks, until_rolled_out};

const PAGE: &str = include_str!("../../../docs/migrate/namespaces.md");
/// Holds a shell command that installs Istio in sidecar mode. The command can use `$context` and `$cluster`.
const INSTALL_VARIABLE: &str = "ISTHMUS_INSTALL_ISTIO";
const DEFAULT_INSTALL: &str = r#"istioctl install --context "$context" --set profile=minimal --skip-confirmation"#;
const URL: &str = "http://reviews.back:9080/";
const STRICT: &str =
    "{apiVersion: security.istio.io/v1, kind: PeerAuthentication, metadata: {name: all, namespace: back},
  spec: {mtls: {mode: STRICT}}}";
/// What must not change while Isthmus comes and goes.
const OF_ISTIO: &str = "east -n istio-system get configmap/istio deployment/istiod crd/virtualservices.networking.istio.io \
    mutatingwebhookconfiguration/istio-sidecar-injector -o 'jsonpath={range .items[*]}{.metadata.uid} {.metadata.generation} {.data}{end}'";

#[tokio::test]
async fn namespaces_move_from_istio_and_back_without_a_failed_request() {
    let empty = KindOptions { no_install: true, ..KindOptions::default() };
    let scenario = KindScenario::up("{name: test, clusters: [{name: east}]}", empty).await;
    step("Istio");
    let install = std::env::var(INSTALL_VARIABLE).unwrap_or_else(|_| DEFAULT_INSTALL.to_owned());
    if let Err(error) = scenario.try_sh(&format!("context=kind-east cluster=isthmus-test-east\n{install}")).await {
        panic!("cannot install Istio: {error}\nhint: put istioctl on PATH, or set {INSTALL_VARIABLE} to a command");
    }
    scenario.kubectl_apply("east", include_str!("adoption.yaml")).await;
    for namespace in ["front", "early", "back"] {
        until_rolled_out(&scenario, "east", namespace).await;
    }
    scenario.until(&call("front"), "spiffe://cluster.local/ns/front").await;
    let (before, of_istio) = (scenario.sh(OF_ISTIO).await, load(&scenario, "front").await);

    step("beside it");
    scenario.sh(shell_blocks(PAGE, "Install Isthmus alongside Istio")[0]).await;
    assert_eq!(containers_of_new_pod(&scenario, "front").await, "istio-init istio-proxy");
    scenario.sh("east label namespace back isthmus.dev/injection=enabled").await;
    assert_eq!(containers_of_new_pod(&scenario, "back").await, "isthmus-capture isthmus-sidecar", "with both labels");
    change(&scenario, "Migrate a namespace", "early").await;
    scenario.until(&call("early"), "reviews-").await;
    let of_isthmus = load(&scenario, "early").await;

    step("a service that is half moved");
    scenario.sh("east -n back rollout restart deployment/reviews-a").await;
    until_rolled_out(&scenario, "east", "back").await;
    for (client, pod, identity) in [
        ("front", "reviews-a", None),
        ("front", "reviews-b", Some("spiffe://cluster.local/ns/front")),
        ("early", "reviews-a", Some("spiffe://east.mesh/ns/early")),
        ("early", "reviews-b", None),
    ] {
        let answer = scenario.until(&call(client), &format!(r#""pod":"{pod}""#)).await;
        assert!(
            identity.map_or(!answer.contains("spiffe://"), |it| answer.contains(it)),
            "{client} to {pod}: {answer}"
        );
        let teapot = scenario.try_sh(&format!("{}teapot", call(client))).await.expect_err("the route is in force");
        assert!(teapot.contains("418"), "{teapot}");
    }
    scenario.sh("east -n back wait --for=condition=Programmed virtualservice/reviews --timeout=60s").await;
    change(&scenario, "Migrate a namespace", "back").await;
    assert_none_failed("from Istio while the server moves", of_istio).await;

    step("STRICT");
    let listed = scenario.sh("! hubctl plain-text --namespace back").await;
    println!("{listed}");
    assert!(listed.contains("front/web-") && !listed.contains("early/"), "{listed}");
    change(&scenario, "Migrate a namespace", "front").await;
    scenario.until("hubctl plain-text --namespace back --since 2s && echo nobody", "nobody").await;
    scenario.kubectl_apply("east", STRICT).await;
    scenario.sh("east -n back wait --for=condition=Programmed peerauthentication/all --timeout=60s").await;
    assert!(scenario.sh(&call("front")).await.contains("spiffe://east.mesh/ns/front"));
    let plain = format!("east -n isthmus-system exec gateway-0 -- curl -sSv --fail -m 10 {URL} 2>&1 || true");
    scenario.until(&plain, RESET).await;

    step("leave again");
    scenario.sh("east -n back delete peerauthentication/all").await;
    scenario.until(&plain, "reviews-").await;
    change(&scenario, "Roll back to Istio", "back").await;
    assert_none_failed("from Isthmus while the server moves and returns", of_isthmus).await;
    for namespace in ["front", "early"] {
        change(&scenario, "Roll back to Istio", namespace).await;
    }
    scenario.sh("hubctl uninstall -y --context kind-east --hub").await;
    assert_nothing_is_left(&scenario, "east").await;
    scenario.sh("hubctl uninstall -y --context kind-east --crds").await;
    assert_eq!(scenario.sh(OF_ISTIO).await, before);
    assert!(scenario.sh(&call("early")).await.contains("spiffe://cluster.local/ns/early"));
}

fn call(namespace: &str) -> String {
    format!("east -n {namespace} exec deploy/web -c app -- curl -sS --fail-with-body -m 10 {URL}")
}

async fn load(scenario: &KindScenario, namespace: &str) -> LoadProcess {
    let mut command = scenario.cluster("east").kubectl();
    command.args(["-n", namespace, "exec", "-i", "deploy/web", "-c", "app", "--", "isthmus-playground", "load"]);
    command.args([&format!("--rate={RATE}"), URL]);
    LoadProcess::start(command).await.expect("the load starts")
}

/// Types the commands of a section of the page for one namespace.
async fn change(scenario: &KindScenario, heading: &str, namespace: &str) {
    scenario.sh(&format!("namespace={namespace}\n{}", shell_blocks(PAGE, heading)[0])).await;
    until_rolled_out(scenario, "east", namespace).await;
}

async fn containers_of_new_pod(scenario: &KindScenario, namespace: &str) -> String {
    let names = "'jsonpath={.spec.initContainers[*].name}'";
    scenario.sh(&format!("east -n {namespace} run new --image isthmus:0.7.0 --dry-run=server -o {names}")).await
}
