//! What an operator does with the running Gateway `shop/web`.

use multicluster_tests::{KindScenario, step};
use serde_json::{Value, json};

use crate::support::until_rolled_out;

async fn set_parameters(scenario: &KindScenario, data: Value) {
    scenario.sh(&format!("east -n shop patch configmap web -p '{}'", json!({"data": data}))).await;
}

pub(super) async fn change_parameters(scenario: &KindScenario) {
    step("a values file keeps managed gateways, and reaches the east-west gateway");
    let values = "<(echo 'config: {gateway: {tunnel: {connections: 2}}}')";
    let printed = scenario.sh(&format!("hubctl install --context kind-east --values {values} 2>&1")).await;
    assert!(!printed.contains("managedGateways") && printed.contains(r#"{"connections":2}"#), "{printed}");

    step("Recreate and back, an autoscaler and a disruption budget, after an edit by hand");
    scenario
        .sh("east -n shop set env deployment/web-isthmus ISTHMUS_LOG=info; east -n shop rollout restart deployment")
        .await;
    // Kubernetes stalls a rolling update whose strategy changes to Recreate halfway.
    until_rolled_out(scenario, "east", "shop").await;
    set_parameters(
        scenario,
        json!({
            "deployment": "spec: {strategy: {type: Recreate}}",
            "horizontalPodAutoscaler": "spec: {maxReplicas: 3}",
            "podDisruptionBudget": "spec: {maxUnavailable: 1}",
        }),
    )
    .await;
    let state = "east -n shop get deployments,hpa,pdb -o 'jsonpath={..strategy.type} {.items[0].spec.replicas} {.items[*].kind}'";
    scenario.until(state, "Recreate 2 Deployment HorizontalPodAutoscaler PodDisruptionBudget").await;
    until_rolled_out(scenario, "east", "shop").await;
    set_parameters(scenario, json!({"deployment": "spec: {replicas: 1}", "horizontalPodAutoscaler": null})).await;
    scenario.until(state, "RollingUpdate 1 Deployment PodDisruptionBudget").await;
}

const SLOW_ROUTE: &str = "
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: slow, namespace: default}
spec:
  parentRefs: [{name: web, namespace: shop}]
  rules: [{matches: [{path: {value: /delay}}], backendRefs: [{name: server, port: 9080}]}]
";

pub(super) async fn drain_a_slow_request(scenario: &KindScenario) {
    step("a request that takes longer than the default drain time outlives the deletion of its pod");
    scenario.sh("east -n shop annotate gtw web 'proxy.istio.io/config=terminationDrainDuration: 110s'").await;
    scenario.until("east -n shop get deployments -o 'jsonpath={..terminationGracePeriodSeconds}'", "125").await;
    scenario.kubectl_apply("east", SLOW_ROUTE).await;
    until_rolled_out(scenario, "east", "shop").await;
    let call = "east exec deploy/unmeshed -- curl -fsSv -m 80 http://web-isthmus.shop/delay";
    scenario.until(&format!("{call}/1"), r#""cluster":"east""#).await;
    // The pod is deleted once curl has sent the request.
    let delete = "if [[ $line = '> GET'* ]]; then east -n shop delete pods --all --wait=false; fi";
    let printed = scenario.sh(&format!("{call}/35000 2>&1 | while read -r line; do echo $line; {delete}; done")).await;
    assert!(printed.contains("deleted") && printed.contains("200 OK"), "{printed}");
    until_rolled_out(scenario, "east", "shop").await;
}

pub(super) async fn find_an_outage(scenario: &KindScenario) {
    step("a bug report has routes, gateways and the sidecars that were asked for");
    let report = "cd $XDG_CONFIG_HOME; hubctl bug-report --context kind-east --file r.tgz --sidecars default";
    let files = scenario.sh(&format!("{report}; tar -tzf r.tgz; tar -xzOf r.tgz --wildcards '*/httproutes.*'")).await;
    for expected in ["gateways/shop/logs/web-isthmus-", ".isthmus-sidecar.log", r#""name": "moved""#] {
        assert!(files.contains(expected), "{expected}: {files}");
    }

    step("the only pod cannot be scheduled");
    let retired = "spec: {strategy: {type: Recreate}, template: {spec: {nodeSelector: {pool: retired}}}}";
    set_parameters(scenario, json!({"deployment": retired})).await;
    scenario.until("east -n shop get pods -o yaml", "Unschedulable").await;
    assert_tools_fail_with(scenario, "cannot be scheduled").await;
}

pub(super) async fn assert_tools_fail_with(scenario: &KindScenario, expected: &str) {
    for tool in ["check", "verify-install --context kind-east", "analyze --cluster east"] {
        let printed = scenario.sh(&format!("! hubctl {tool} 2>&1")).await;
        assert!(printed.lines().any(|line| line.contains("shop/web") && line.contains(expected)), "{tool}: {printed}");
    }
}
