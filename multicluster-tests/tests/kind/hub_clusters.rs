//! A hub with nodes in several clusters, operated with the commands of docs/operations/hub-clusters.md while requests
//! flow from east to west.

use std::time::{Duration, Instant};

use fleet::kind::KindOptions;
use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, check_latency, step};
use serde_json::Value;

use crate::support::{FROM_WEST, RATE, assert_none_failed, curl, exported_service};

/// The fleet of these tests. The hub is installed in the first cluster, which no request of the load needs.
const THREE_CLUSTERS: &str = "
name: test
mesh: demo
hub: {nodes: 1}
clusters:
  - {name: north, gateways: 1}
  - {name: east, gateways: 1, workloads: [{name: web}]}
  - {name: west, gateways: 1, workloads: [{name: reviews, export: true, ports: [{name: http, port: 9080, protocol: http}]}]}
";
const NORTH: &str = "isthmus-test-north-control-plane";
const TOLERANT: &str = "the hub survives the loss of any one cluster";

#[tokio::test]
async fn the_hub_survives_the_loss_of_the_cluster_with_its_leader() {
    let scenario = three_clusters().await;
    assert_says(&hubctl(&scenario, "hub status").await, "the loss of kind-north would stop the hub");
    let running = load(&scenario, REVIEWS, RATE).await;

    step("a member with a scope gets no node");
    hubctl(&scenario, "cluster scope west --may-export default --may-import default --may-call-as default").await;
    assert_says(&refusal(&scenario, "hub add --on kind-west").await, "a member with a scope");
    hubctl(&scenario, "cluster scope west --unrestricted").await;

    step("nodes in two more clusters");
    hubctl(&scenario, "hub add --on kind-east").await;
    assert_says(&hubctl(&scenario, "hub add --on kind-west").await, TOLERANT);
    for context in ["kind-north", "kind-west"] {
        hubctl(&scenario, &format!("install hub --context {context} --mesh-id demo")).await;
    }
    assert_eq!(layout(&scenario).await, ["1 leader kind-north", "2 follower kind-east", "3 follower kind-west"]);
    assert_says(&refusal(&scenario, "uninstall --hub --context kind-west").await, "hubctl hub remove 3");

    step("north stops");
    hubctl(&scenario, "token create --cluster acknowledged").await;
    let stopped = Instant::now();
    scenario.sh(&format!("docker kill {NORTH}")).await;
    let drain = async {
        hubctl(&scenario, "drain north").await;
        stopped.elapsed()
    };
    let export = async {
        export(&scenario, "without-north").await;
        stopped.elapsed()
    };
    let (drained, exported) = tokio::join!(drain, export);
    println!("drained after {drained:.1?}, and a new export answers after {exported:.1?}");
    check_latency("a drain and a new export", drained.max(exported), Duration::from_secs(15));

    step("an agent restarts");
    let restarted = Instant::now();
    scenario.sh("east -n isthmus-system delete pods -l app.kubernetes.io/name=isthmus-agent --wait=false").await;
    self::export(&scenario, "after-restart").await;
    println!("a new export answers {:.1?} after the restart", restarted.elapsed());
    assert_says(&hubctl(&scenario, "token list").await, "acknowledged");
    hubctl(&scenario, "hub backup $XDG_CONFIG_HOME/hub.backup").await;

    step("an upgrade does not stop a second node");
    let install = "install hub --context kind-west --mesh-id demo";
    assert_says(&refusal(&scenario, &format!("{install} --image isthmus:next")).await, "node 1 is down");
    hubctl(&scenario, install).await;

    step("north returns");
    scenario.sh(&format!("docker start {NORTH}")).await;
    scenario.until("hubctl hub status 2>&1", TOLERANT).await;
    scenario.until("hubctl hub verify", "equal").await;

    step("the root is rotated, and a node is replaced");
    scenario.sh("hubctl token revoke $(hubctl token list | awk '/acknowledged/ { print $1 }')").await;
    assert_says(&hubctl(&scenario, "hub rotate-root").await, "install hub --context kind-west");
    assert_says(&hubctl(&scenario, "hub replace 3 -y").await, TOLERANT);
    assert_none_failed("while the hub lost a cluster", running).await;
}

#[tokio::test]
async fn the_hub_moves_to_another_cluster_without_an_interruption() {
    let scenario = three_clusters().await;
    let running = load(&scenario, REVIEWS, RATE).await;

    hubctl(&scenario, "hub add --on kind-west").await;
    let removed = hubctl(&scenario, "hub remove 1 -y").await;
    assert!(!removed.contains("only the address"), "{removed}");
    assert_eq!(layout(&scenario).await, ["2 leader kind-west"]);
    assert!(!scenario.sh("kubectl --context kind-north get namespaces").await.contains("isthmus-hub"));

    step("the first cluster cannot start a second hub, and nobody needs it");
    assert_says(&refusal(&scenario, "install hub --context kind-north --mesh-id demo").await, "hub add --on");
    scenario.sh(&format!("docker kill {NORTH}")).await;
    scenario.sh("east -n isthmus-system delete pods -l app.kubernetes.io/name=isthmus-agent --wait=false").await;
    export(&scenario, "after-move").await;
    hubctl(&scenario, "hub add").await;
    assert_eq!(layout(&scenario).await, ["2 leader kind-west", "3 follower kind-west"]);
    assert_none_failed("while the hub moved", running).await;
}

#[tokio::test]
async fn a_learner_becomes_the_hub_and_the_old_node_stops_when_it_returns() {
    let scenario = three_clusters().await;
    let running = load(&scenario, REVIEWS, RATE).await;
    assert_says(&hubctl(&scenario, "hub add --on kind-west --learner").await, "hubctl hub recover");
    hubctl(&scenario, "token create --cluster acknowledged").await;
    assert_says(&refusal(&scenario, "hub recover --on kind-west").await, "the hub has a quorum");

    step("north stops");
    scenario.sh(&format!("docker kill {NORTH}")).await;
    assert_says(&refusal(&scenario, "hub recover --on kind-east").await, "the hub has no node in kind-east");
    assert_says(&refusal(&scenario, "hub recover --on kind-west").await, "pass -y");
    assert_says(&hubctl(&scenario, "hub recover --on kind-west -y").await, "new credentials are lost");
    assert_says(&hubctl(&scenario, "hub recover --on kind-west").await, "the hub already");
    assert_says(&hubctl(&scenario, "token list").await, "acknowledged");
    export(&scenario, "after-recovery").await;

    step("north returns");
    scenario.sh(&format!("docker start {NORTH}")).await;
    scenario.until("kubectl --context kind-north -n isthmus-hub logs hub-1", "a hub that has been replaced").await;
    scenario.until("hubctl clusters -o json | tr -d ' \\n' | grep -o '\"lease\":\"live\"' | wc -l", "3").await;
    scenario.until("hubctl check || true", "hubctl hub add --on kind-north").await;

    hubctl(&scenario, "hub add --on kind-north --learner").await;
    assert_eq!(layout(&scenario).await, ["2 leader kind-west", "3 learner kind-north"]);
    assert_none_failed("while the hub was recovered", running).await;
}

async fn three_clusters() -> KindScenario {
    let scenario = KindScenario::up(THREE_CLUSTERS, KindOptions::default()).await;
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;
    scenario
}

/// Runs a `hubctl` command that must succeed, and returns its standard output and standard error together.
async fn hubctl(scenario: &KindScenario, command: &str) -> String {
    let printed = scenario.sh(&format!("hubctl {command} 2>&1 || echo 'it has failed'")).await;
    println!("$ hubctl {command}\n{printed}");
    assert!(!printed.ends_with("it has failed\n"), "hubctl {command}");
    printed
}

/// Runs a `hubctl` command that must fail, and returns its error with the hint.
async fn refusal(scenario: &KindScenario, command: &str) -> String {
    scenario.sh(&format!("if hubctl {command} 2>&1; then exit 1; fi")).await
}

/// Returns the id, role and location of each hub node.
async fn layout(scenario: &KindScenario) -> Vec<String> {
    let nodes: Vec<Value> = serde_json::from_str(&scenario.sh("hubctl hub status -o json").await).expect("a list");
    nodes.iter().map(|it| format!("{} {} {}", it["node"], it["role"], it["location"]).replace('"', "")).collect()
}

/// Exports a service from west, and waits until east reaches it. That needs both agents and the hub.
async fn export(scenario: &KindScenario, name: &str) {
    scenario.kubectl_apply("west", &exported_service(name)).await;
    scenario.until(&format!("east get serviceimport {name}"), name).await;
    scenario.until(&curl("web", name), FROM_WEST).await;
}

#[track_caller]
fn assert_says(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is missing: {text}");
}
