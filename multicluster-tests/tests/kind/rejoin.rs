//! West is deleted and joins again, by the commands of docs/install/kubernetes.md.

use fleet::kind::{create_cluster, deploy, isolate};
use multicluster_tests::{KindScenario, step};

use crate::support::{FROM_WEST, NO_DESTINATION, UNRESOLVED, curl, manual, two_clusters};

#[tokio::test]
async fn a_lost_cluster_returns_with_its_ca_or_with_one_that_the_others_accept() {
    let scenario = two_clusters().await;
    let blocks = manual("Recover a lost cluster");
    let [backup, restore, join_anew, accept] = blocks.try_into().expect("four blocks");
    let west = scenario.fleet.cluster("west").expect("it is planned");
    let call = curl("web", "reviews");
    scenario.sh(&format!("cd $XDG_CONFIG_HOME\n{backup}")).await;

    step("with its CA");
    replace_west(&scenario).await;
    // East keeps the import. Its sidecar waits for a path to the empty west as long as curl waits for a response.
    scenario.assert_fails(&call, &["returned error: 503", "curl: (28) Operation timed out"]).await;
    scenario.sh(&format!("cd $XDG_CONFIG_HOME\n{restore}")).await;
    deploy(&scenario.fleet, west).await.expect("the workloads start");
    scenario.until(&call, FROM_WEST).await;

    step("with a new CA");
    replace_west(&scenario).await;
    scenario.sh(join_anew).await;
    deploy(&scenario.fleet, west).await.expect("the workloads start");
    scenario.until("hubctl check 2>&1 || true", "trust accept").await;
    // East imports nothing from west until it accepts the new CA.
    scenario.assert_fails(&call, &[UNRESOLVED, NO_DESTINATION]).await;
    scenario.sh(accept).await;
    scenario.until(&call, FROM_WEST).await;
    scenario.until("hubctl check", "ok").await;
}

async fn replace_west(scenario: &KindScenario) {
    let west = scenario.fleet.cluster("west").expect("it is planned");
    scenario.ok(&["fleet", "kill", "wan/east-west"]).await;
    create_cluster(&scenario.fleet, west, &scenario.options).await.expect("a new cluster");
    isolate(&scenario.fleet).await.expect("the nodes are isolated");
    scenario.ok(&["fleet", "start", "wan/east-west"]).await;
}
