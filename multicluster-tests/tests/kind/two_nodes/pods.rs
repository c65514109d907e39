//! Pods as users of Istio write them.

use multicluster_tests::{KindScenario, step};

use super::DOMAIN;
use crate::support::{FROM_WEST, RESET};

const AS_WEB: &str = "spiffe://east.demo/ns/default/sa/web";

fn from_web(command: &str) -> String {
    format!("east exec deploy/web -c app -- {command}")
}

pub(super) async fn are_served_as_istio_serves_them(scenario: &KindScenario) {
    scenario.kubectl_apply("east", include_str!("pods.yaml")).await;
    scenario.sh("east rollout status daemonset/collector --timeout=300s").await;
    scenario.sh("east wait --for=condition=Ready pod/spark pod/profiler --timeout=300s").await;

    step("an application on port 15002, and the cluster's domain");
    for host in ["spark".to_owned(), format!("spark.default.svc.{DOMAIN}")] {
        let answer = scenario.until(&from_web(&format!("curl -sSf -m 10 http://{host}:15002/")), AS_WEB).await;
        assert!(answer.contains("by-rule"), "the VirtualService applies to {host}: {answer}");
    }

    step("Istio's status port");
    scenario.sh(&from_web("curl -sSf -m 10 http://localhost:15021/healthz/ready")).await;

    step("a collector on the client's node");
    let node = scenario.sh("east get pods -l fleet.isthmus.dev/workload=web -o 'jsonpath={..nodeName}'").await;
    let on_node = format!("east get pods --field-selector spec.nodeName={node} -l app=collector");
    let near = scenario.sh(&format!("{on_node} -o 'jsonpath={{.items[0].metadata.name}}'")).await;
    scenario.until(&from_web("curl -sSf -m 10 http://collector/"), AS_WEB).await;
    let answers = scenario.sh(&from_web("curl -sSf -m 10 'http://collector/[1-30]'")).await;
    assert_eq!(answers.matches(&format!(r#""pod":"{near}""#)).count(), 30, "{answers}");

    step("a pod with hostPID is deleted");
    scenario.sh("east delete pod profiler --timeout=120s").await;
    // Each node has one of these pods.
    let logs = scenario.sh("east logs -l app=collector -c isthmus-sidecar --tail=-1").await;
    assert!(!logs.is_empty() && !logs.contains("the pod terminates"), "{logs}");
}

/// The nodes share this machine's kernel, so the image lacks the programs for nftables instead.
pub(super) async fn are_captured_without_nftables(scenario: &KindScenario) {
    step("capture without nftables");
    let image = "localhost/isthmus-without-nftables:1";
    let dockerfile = r"FROM isthmus:0.7.0\nUSER 0\nRUN rm /usr/sbin/nft /usr/sbin/xtables-nft-multi\nUSER 1337:1337\n";
    scenario.sh(&format!("printf '{dockerfile}' | docker build --quiet --tag {image} -")).await;
    scenario.cluster("east").load_images(&[image]).await.expect("the image is loaded");
    let inject = format!("hubctl inject --image {image} -f multicluster-tests/tests/kind/two_nodes/legacy.yaml");
    scenario
        .sh(&format!("{inject} | east apply -f -; east wait --for=condition=Ready pod/legacy --timeout=300s"))
        .await;
    let logs = scenario.sh("east logs legacy --all-containers").await;
    assert!(logs.contains("applied with iptables-legacy"), "{logs}");

    let outbound = "east exec legacy -c app -- curl -sSf -m 10 http://reviews.default.svc.clusterset.local:9080/";
    assert!(scenario.sh(outbound).await.contains(FROM_WEST));
    let address = scenario.sh("east get pod legacy -o 'jsonpath={.status.podIP}'").await;
    let inbound = format!("curl -sSf -m 10 http://{address}:9080/");
    scenario.until(&from_web(&inbound), AS_WEB).await;
    // The connection is captured, and the policy is STRICT.
    scenario.assert_fails(&format!("east exec deploy/unmeshed -- {inbound} -v"), &[RESET]).await;
}
