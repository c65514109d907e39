//! Runs docs/tasks/mesh-file.md: three clusters with manual acceptance, one of which is rebuilt.

use fleet::kind::{KindOptions, create_cluster, isolate};
use multicluster_tests::{KindScenario, require_tool, step};

use super::typed;
use crate::support::{FROM_WEST, NO_DESTINATION, UNRESOLVED, curl, deploy_samples, shell_blocks};

const PAGE: &str = include_str!("../../../../docs/tasks/mesh-file.md");
const FLEET: &str = "{name: test, clusters: [{name: east}, {name: west}, {name: north}]}";
const NORTH: &str = "kubectl --context kind-north";

/// Prints what a restart of the hub would change.
const HUB_PODS: &str = "east -n isthmus-hub get pods -o 'jsonpath={..metadata.uid} {..restartCount}'";
const NARROW_EAST: &str = "sed -i '/cluster: east/,/scope:/ s/scope: .*/scope: {mayImport: [shop]}/' mesh.yaml";

#[tokio::test]
async fn three_clusters_are_set_up_rebuilt_and_narrowed_from_one_directory() {
    require_tool("jq");
    require_tool("openssl");
    let scenario = &KindScenario::up(FLEET, KindOptions { no_install: true, ..KindOptions::default() }).await;
    let blocks = shell_blocks(PAGE, "Set up clusters from one directory");
    let [create_cas, describe, install] = blocks.try_into().expect("three blocks");
    let from_east = curl("web", "reviews");
    let from_north = from_east.replacen("east", NORTH, 1);

    scenario.sh("hubctl install hub --context kind-east --mesh-id demo --voters 1").await;
    let hub_pods = scenario.sh(HUB_PODS).await;

    step("three clusters join, and accept each other");
    run(scenario, "east west north", &format!("{create_cas}{describe}")).await;
    for cluster in ["east", "west", "north"] {
        run(scenario, cluster, install).await;
    }
    deploy_samples(scenario).await;
    scenario.sh(&format!("{NORTH} label namespace default istio-injection=enabled")).await;
    scenario.sh(&format!("{NORTH} apply -f deploy/samples/web.yaml")).await;
    scenario.until(&from_north, FROM_WEST).await;
    scenario.sh(&typed("hubctl mesh diff -f mesh.yaml; hubctl mesh get | hubctl mesh diff -f -")).await;

    step("a command does not replace a fingerprint of the values");
    let accept = format!("hubctl trust accept west --context kind-north --fingerprint sha256:{}", "0".repeat(64));
    scenario.assert_fails(&accept, &["config.agent.accepted.west"]).await;

    step("west is deleted, and rebuilt from the same files");
    let west = scenario.fleet.cluster("west").expect("it is planned");
    create_cluster(&scenario.fleet, west, &scenario.options).await.expect("a new cluster");
    isolate(&scenario.fleet).await.expect("the nodes are isolated");
    run(scenario, "west", install).await;
    scenario
        .sh("west label namespace default istio-injection=enabled; west apply -f deploy/samples/reviews.yaml")
        .await;
    for call in [&from_east, &from_north] {
        scenario.until(call, FROM_WEST).await;
    }
    scenario.sh(&typed("hubctl mesh diff -f mesh.yaml")).await;

    step("an edit of the file narrows the scope of east");
    scenario.sh(&typed(NARROW_EAST)).await;
    let diff = scenario.sh(&typed("hubctl mesh diff -f mesh.yaml && exit 2 || true")).await;
    assert!(diff.starts_with("~ scope east: "), "{diff}");
    let version = diff.split_whitespace().last().expect("the diff ends with its version");
    scenario.sh(&typed(&format!("hubctl mesh apply -f mesh.yaml --if-version {version} -y"))).await;
    scenario.until(&format!("{from_east} || echo denied"), "denied").await;
    scenario
        .assert_fails(&from_east, &[UNRESOLVED, NO_DESTINATION, "returned error: 403", "returned error: 503"])
        .await;
    scenario.until(&from_north, FROM_WEST).await;

    assert_eq!(scenario.sh("hubctl audit --action 'create token' -o json | jq length").await.trim(), "0");
    assert_eq!(scenario.sh(HUB_PODS).await, hub_pods);
}

/// Runs commands of the page for these clusters.
async fn run(scenario: &KindScenario, clusters: &str, commands: &str) {
    scenario.sh(&typed(&format!("clusters='{clusters}'; store=$PWD/store\n{commands}"))).await;
}
