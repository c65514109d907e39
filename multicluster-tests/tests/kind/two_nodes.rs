//! Clusters that differ from plain kind: two nodes each, a DNS domain of their own, and faults of a platform.

mod databases;
mod pods;

use fleet::kind::KindOptions;
use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, step};

use crate::support::{FROM_WEST, assert_none_failed, curl, until_rolled_out};

/// Requests per second: pods that start on four nodes leave little of a small machine.
const RATE: u32 = 10;
const DOMAIN: &str = "corp.example";
const FLEET: &str = "{name: test, mesh: demo, hub: {nodes: 1}, clusters: [
  {name: east, gateways: 2, workloads: [{name: web}, {name: unmeshed, mesh: false}]},
  {name: west, gateways: 2, workloads: [
    {name: reviews, replicas: 2, export: true, annotations: {sidecar.istio.io/proxyCPU: 200m},
     ports: [{name: http, port: 9080, protocol: http}]}]}]}";

#[tokio::test]
async fn quick_clusters_with_two_nodes_serve_pods_and_databases_through_faults_of_the_platform() {
    let options = KindOptions { workers: 1, cluster_domain: Some(DOMAIN.to_owned()), ..KindOptions::default() };
    let scenario = &KindScenario::up(FLEET, options).await;
    no_request_fails_while_nodes_are_drained(scenario).await;
    verify_install_notices_a_closed_webhook_port(scenario).await;
    // From here on, the clusters' DNS does not know the zone.
    sidecars_resolve_the_zone_without_the_clusters_dns(scenario).await;
    pods::are_served_as_istio_serves_them(scenario).await;
    pods::are_captured_without_nftables(scenario).await;
    databases::replicate_between_clusters(scenario).await;
}

/// Both nodes in turn, so that every pod of west moves: servers, gateways, agents and DNS.
async fn no_request_fails_while_nodes_are_drained(scenario: &KindScenario) {
    let budget = "west create pdb reviews --selector fleet.isthmus.dev/workload=reviews --max-unavailable 1";
    // With the default requests, pods that start take the CPU from those that serve.
    scenario.sh(&format!("{budget}; west set resources deployment/reviews --requests cpu=100m")).await;
    until_rolled_out(scenario, "west", "default").await;
    let running = load(scenario, REVIEWS, RATE).await;
    for node in scenario.cluster("west").nodes().await.expect("it has nodes") {
        step(&format!("drain {node}"));
        let drain = format!("west drain {node} --ignore-daemonsets --delete-emptydir-data --timeout=400s");
        let evicted = scenario.sh(&format!("{drain}; west uncordon {node}")).await;
        assert!(evicted.contains("pod/gateway-") && evicted.contains("pod/reviews-"), "{evicted}");
    }
    scenario.sh("west -n isthmus-system rollout status statefulset/gateway --timeout=300s").await;
    until_rolled_out(scenario, "west", "default").await;
    assert_none_failed("while nodes are drained", running).await;
}

/// A firewall between the API server and the pods, as in a private cluster.
async fn verify_install_notices_a_closed_webhook_port(scenario: &KindScenario) {
    step("a closed webhook port");
    let (east, verify) = (scenario.cluster("east"), "hubctl verify-install --context kind-east");
    scenario.until(verify, "tried in default as a dry run").await;
    let rule = "ip daddr 10.1.0.0/17 tcp dport 10250 reject with tcp reset";
    let table = format!("table ip closed {{ chain output {{ type filter hook output priority filter; {rule}; }}; }}");
    east.on_node(&format!("echo '{table}' | nft -f -")).await.expect("the port is closed");
    let report = scenario.try_sh(verify).await.expect_err("no pod can be created");
    assert!(report.contains("failed calling webhook"), "{report}");
    east.on_node("nft delete table ip closed").await.expect("the port is opened");
}

async fn sidecars_resolve_the_zone_without_the_clusters_dns(scenario: &KindScenario) {
    step("a DNS without the zone");
    let corefile = format!(r".:53 {{\n health\n ready\n kubernetes {DOMAIN} in-addr.arpa\n}}\n");
    for cluster in ["east", "west"] {
        let replace = format!(r#"patch configmap coredns -p '{{"data": {{"Corefile": "{corefile}"}}}}'"#);
        let restart = "rollout restart deployment/coredns";
        scenario.sh(&format!("{cluster} -n kube-system {replace}; {cluster} -n kube-system {restart}")).await;
    }
    for cluster in ["east", "west"] {
        until_rolled_out(scenario, cluster, "kube-system").await;
    }
    let unmeshed = scenario.try_sh(&curl("unmeshed", "reviews")).await.expect_err("the name is unknown");
    assert!(unmeshed.contains("Could not resolve host"), "{unmeshed}");
    assert!(scenario.sh(&curl("web", "reviews")).await.contains(FROM_WEST));

    let report = scenario.try_sh("hubctl verify-install --context kind-east").await.expect_err("some pods cannot");
    assert!(report.contains("does not resolve in pods without a sidecar"), "{report}");
}
