//! A mistake in a restriction does not lift the restriction.

use std::time::Duration;

use multicluster_tests::{SMALL, Scenario, call_once, eventually, step};
use rustix::process::Signal;
use serde_json::json;

const TEST_TIMEOUT: Duration = Duration::from_secs(60);

const ONLY_BATCH: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: reviews}
spec:
  selector: {matchLabels: {app: reviews}}
  rules: [{from: [{source: {principals: [east.demo/ns/default/sa/batch]}}]}]
---
apiVersion: multicluster.x-k8s.io/v1beta1
kind: ServiceExport
metadata: {name: secret}
";

const REGISTRY_ONLY: &str = "outboundTrafficPolicy:\n  mode: REGISTRY_ONLY\n";

fn mesh_config(text: &str) -> String {
    let metadata = json!({"name": "istio", "namespace": "istio-system"});
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"mesh": text}}).to_string()
}

/// Bypasses `hubctl fleet apply`, which validates.
fn write(scenario: &Scenario, cluster: &str, file: &str, text: &str) {
    identity::files::write_private(&scenario.fleet.layout.manifests(cluster).join(file), text.as_bytes()).unwrap();
}

async fn wait_for_status(scenario: &Scenario, url: &str, expected: u16) {
    eventually(&format!("{url} answers {expected}"), TEST_TIMEOUT, async || {
        let outcome = call_once(&scenario.call_from("east/web", url)).await;
        if outcome.status == expected { Ok(()) } else { Err(format!("{outcome:?}")) }
    })
    .await;
}

/// Waits until `hubctl` fails with this text.
async fn wait_for_failure(scenario: &Scenario, arguments: &[&str], expected: &str) {
    eventually(&format!("{arguments:?} reports {expected}"), TEST_TIMEOUT, async || {
        let output = scenario.hubctl(arguments).await;
        let printed = String::from_utf8_lossy(&output.stdout).into_owned();
        if !output.status.success() && printed.contains(expected) { Ok(()) } else { Err(printed) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_mistake_in_a_policy_or_in_mesh_config_opens_nothing() {
    let scenario = &Scenario::up(SMALL).await;
    let [reviews, secret] = ["reviews", "secret"].map(|it| format!("http://{it}.default.svc.clusterset.local:9080/"));
    wait_for_status(scenario, &reviews, 200).await;

    step("a new ALLOW policy has a misspelled field");
    write(scenario, "west", "access.yaml", &ONLY_BATCH.replace("principals", "principal"));
    wait_for_status(scenario, &reviews, 403).await;
    wait_for_status(scenario, &secret, 200).await;
    wait_for_failure(scenario, &["check"], "AuthorizationPolicy default/reviews").await;
    wait_for_failure(
        scenario,
        &["analyze", "--cluster", "west"],
        "denies all requests to the workloads with app=reviews",
    )
    .await;

    step("the policy is fixed");
    write(scenario, "west", "access.yaml", &ONLY_BATCH.replace("batch", "web"));
    wait_for_status(scenario, &reviews, 200).await;

    step("an invalid MeshConfig cannot be applied");
    let outside = format!("http://{}/", scenario.unused_address(1, 8000));
    let broken = mesh_config("extensionProviders:\n  - name: logs\n   envoyFileAccessLog: {}\n");
    scenario.apply("east", &mesh_config(REGISTRY_ONLY)).await;
    wait_for_status(scenario, &outside, 502).await;
    assert!(scenario.apply_refused("east", &broken).await.contains("data.mesh: is not valid YAML"));

    step("if it is stored anyway, the last valid version outlives a restart");
    scenario.fleet.signal("east/agent", Signal::KILL).await.unwrap();
    write(scenario, "east", "configmap.istio-system.istio.yaml", &broken);
    scenario.fleet.start("east/agent", TEST_TIMEOUT).await.unwrap();
    wait_for_failure(scenario, &["check"], "ConfigMap istio-system/istio").await;

    // The sidecar has the new agent's configuration once it follows this export.
    write(scenario, "west", "access.yaml", "");
    wait_for_status(scenario, &secret, 503).await;
    assert_eq!(call_once(&scenario.call_from("east/web", &outside)).await.status, 502);
}
