//! A fleet on kind without faults: commands, the network between clusters, imports, sidecars.

use fleet::load::summarize;
use multicluster_tests::{KindScenario, REVIEWS, every_ground, step};

use crate::observability;
use crate::support::{FROM_WEST, RATE, REFUSED, RESET, curl, export, exported_service, manual, two_clusters};

#[tokio::test]
async fn quick_a_fleet_file_becomes_a_mesh_on_kubernetes() {
    let scenario = two_clusters().await;
    step("commands");
    every_ground::commands_reach_the_fleet(&scenario).await;
    nodes_are_isolated_and_linked_by_the_emulator(&scenario).await;
    an_import_comes_and_goes_with_its_export(&scenario).await;
    unmeshed_pods_take_part_once_the_mesh_allows_it(&scenario).await;
    probes_pass_strict_mtls_and_jobs_end(&scenario).await;
    observability::annotations_lead_to_metrics_under_strict_mtls(&scenario).await;
    observability::the_add_ons_are_valid(&scenario).await;
    observability::the_console_needs_only_the_api_servers(&scenario).await;
    only_labelled_namespaces_need_the_webhook(&scenario).await;
}

async fn nodes_are_isolated_and_linked_by_the_emulator(scenario: &KindScenario) {
    step("between the nodes");
    let (west, _) = scenario.cluster("west").node_address_and_pid().expect("it runs");
    let api_server = format!("curl -sSk --connect-timeout 3 https://{west}:6443/livez");
    assert_eq!(scenario.sh(&format!("west exec deploy/legacy -- {api_server}")).await, "ok");
    scenario.assert_fails(&format!("east exec deploy/unmeshed -- {api_server}"), &["curl: (28)"]).await;

    scenario.ok(&["fleet", "wan", "set", "east", "west", "delay=40ms", "loss=1%"]).await;
    let load = every_ground::load(scenario, REVIEWS, RATE).await;
    tokio::time::sleep(std::time::Duration::from_secs(5)).await;
    let summary = summarize(&load.stop().await.expect("the load reports"));
    assert!(summary.failed == 0 && summary.p50_ms >= 80.0, "{summary:?}");
    scenario.ok(&["fleet", "wan", "set", "east", "west", "delay=off", "loss=off"]).await;
}

async fn an_import_comes_and_goes_with_its_export(scenario: &KindScenario) {
    step("imports");
    scenario.kubectl_apply("west", &exported_service("second")).await;
    scenario.sh("west wait --for=condition=Ready serviceexport/second --timeout=120s").await;
    let address = scenario.until("east get serviceimport second -o 'jsonpath={.spec.ips[0]}'", ".").await;
    let derived = "east get services,endpointslices --show-labels -l multicluster.kubernetes.io/service-name=second";
    let objects = scenario.until(derived, "multicluster.kubernetes.io/source-cluster=west").await;
    assert!(objects.contains(&address), "the derived Service has the address {address}: {objects}");
    let answer = scenario.until(&format!("{} -w ' at %{{remote_ip}}'", curl("web", "second")), &address).await;
    assert!(answer.contains(FROM_WEST), "{answer}");
    scenario.sh("west delete serviceexport/second service/second").await;
    scenario.until(&format!("{derived} 2>&1"), "No resources found").await;
    scenario.until("east get serviceimport second 2>&1 || true", "NotFound").await;
}

async fn unmeshed_pods_take_part_once_the_mesh_allows_it(scenario: &KindScenario) {
    step("unmeshed pods");
    scenario.kubectl_apply("west", &export("legacy")).await;
    scenario.until("east get serviceimport legacy", "legacy").await;
    let calls = [
        (curl("unmeshed", "reviews"), REFUSED),
        (curl("web", "legacy"), "its export does not allow gateways to serve them"),
        (curl("unmeshed", "legacy"), REFUSED),
    ];
    for (call, by_default) in &calls {
        scenario.assert_fails(call, &[by_default]).await;
    }
    scenario.sh(manual("Pods without a sidecar")[0]).await;
    for (call, _) in &calls {
        scenario.until(call, FROM_WEST).await;
    }
}

async fn probes_pass_strict_mtls_and_jobs_end(scenario: &KindScenario) {
    step("sidecars");
    scenario.kubectl_apply("east", include_str!("sidecars.yaml")).await;
    scenario.sh("east -n strict wait --for=condition=Programmed peerauthentication/default --timeout=120s").await;
    scenario.sh("east -n strict rollout status deployment/probed --timeout=180s").await;
    scenario.sh("east -n strict wait --for=condition=Complete job/once --timeout=180s").await;
    let address = scenario.sh("east -n strict get pods -l app=probed -o 'jsonpath={..status.podIP}'").await;
    let plain_text = format!("east exec deploy/unmeshed -- curl -sSv --fail -m 10 http://{address}:9080/");
    // The probes passed although the sidecar rejects what the kubelet would send.
    scenario.assert_fails(&plain_text, &[RESET]).await;
}

async fn only_labelled_namespaces_need_the_webhook(scenario: &KindScenario) {
    step("no webhook");
    scenario.ok(&["fleet", "kill", "east/agent", "--signal", "STOP"]).await;
    let create = |namespace| format!("east -n {namespace} run new --image=isthmus:0.7.0 --dry-run=server");
    scenario.sh("east create namespace unlabelled").await;
    scenario.until(&create("unlabelled"), "created").await;
    let refused = scenario.try_sh(&create("default")).await.expect_err("the pod would have no sidecar");
    assert!(refused.contains("failed calling webhook"), "{refused}");
    scenario.ok(&["fleet", "kill", "east/agent", "--signal", "CONT"]).await;
}
