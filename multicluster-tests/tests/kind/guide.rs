//! Istio's guide as it stands: `hubctl install` on an empty cluster, every example by `kubectl apply`, and its effect.

mod examples;
mod gateways;

use fleet::kind::{KindOptions, deploy};
use multicluster_tests::{KindScenario, step};

const EXAMPLES: &str = "multicluster-tests/acceptance";
const FLEET: &str = "
name: test
clusters:
  - name: east
    workloads:
      - {name: web, serviceAccount: web, labels: {app: web}}
      - {name: frontend, serviceAccount: frontend, labels: {app: frontend}}
      - {name: reviews-v1, service: reviews, labels: {app: reviews, version: v1}, ports: &http [{name: http, port: 9080, protocol: http}]}
      - {name: reviews-v2, service: reviews, labels: {app: reviews, version: v2}, ports: *http}
      - {name: ratings, labels: {app: ratings, version: v1}, ports: *http}
      - {name: backend, labels: {app: backend}, ports: *http}
      - {name: outside, mesh: false, ports: *http}
";

#[tokio::test]
async fn every_file_of_istios_guide_has_its_effect() {
    let scenario = KindScenario::up(FLEET, KindOptions { no_install: true, ..KindOptions::default() }).await;
    install(&scenario).await;
    gateways::ingress(&scenario).await;
    examples::routing(&scenario).await;
    examples::faults(&scenario).await;
    examples::circuit_breaker(&scenario).await;
    examples::authorization(&scenario).await;
    examples::strict_mtls(&scenario).await;
    gateways::other_profiles(&scenario).await;
    gateways::removal(&scenario).await;
}

async fn install(scenario: &KindScenario) {
    step("install-custom.yaml");
    let install = format!("hubctl install -f - < {EXAMPLES}/install-custom.yaml 2>&1");
    let planned = scenario.sh(&format!("{install} --dry-run")).await;
    assert!(planned.contains("+ Deployment istio-system/istio-ingressgateway"), "{planned}");
    assert!(!scenario.sh("east get namespaces -o name").await.contains("ist"), "a dry run makes nothing");
    let first = scenario.sh(&install).await;
    assert!(!first.contains("no effect"), "{first}");

    let versions = "east get deployments,statefulsets,services,configmaps,crds -A -l app.kubernetes.io/managed-by=hubctl \
        -o 'jsonpath={.items[*].metadata.resourceVersion}'";
    let before = scenario.sh(versions).await;
    assert!(scenario.sh(&install).await.contains("nothing differs"));
    assert_eq!(scenario.sh(versions).await, before);

    // Six sidecars that request 100m each do not fit beside Kubernetes on a node with two CPUs.
    scenario.sh("east -n kube-system set resources deployment coredns --requests=cpu=10m").await;
    let less = "sed -i 's/cpu: [0-9]*m/cpu: 10m/' /etc/kubernetes/manifests/kube-controller-manager.yaml";
    scenario.cluster("east").on_node(less).await.expect("the request is lowered");
    deploy(&scenario.fleet, scenario.fleet.cluster("east").expect("it is planned")).await.expect("the workloads run");
    let requests = "east get pods -l app=web -o 'jsonpath={.items[0].spec.initContainers[1].resources.requests}'";
    assert_eq!(scenario.sh(requests).await, r#"{"cpu":"100m","memory":"128Mi"}"#);
    scenario.until("east exec deploy/web -- curl -sS --fail http://reviews:9080/logged", "reviews").await;
    scenario.until("east logs deploy/web -c isthmus-sidecar", "/logged").await;
    scenario.sh("hubctl verify-install --context kind-east; hubctl routes east/istio-ingressgateway").await;
}

/// Applies a file of the guide, and waits until every proxy has it.
async fn apply_example(scenario: &KindScenario, name: &str) {
    step(name);
    apply_file(scenario, &format!("{EXAMPLES}/{name}")).await;
}

/// Applies manifests of Istio's kinds.
async fn apply(scenario: &KindScenario, manifests: &str) {
    let file = scenario.path().join("manifests.yaml");
    std::fs::write(&file, manifests).expect("it is written");
    apply_file(scenario, &file.display().to_string()).await;
}

async fn apply_file(scenario: &KindScenario, file: &str) {
    scenario.sh(&format!("east apply -f {file}; east wait --for=condition=Programmed --timeout=120s -f {file}")).await;
    scenario.until("s=$(hubctl proxy-status); grep -q behind <<<\"$s\" || echo all synced", "all synced").await;
}
