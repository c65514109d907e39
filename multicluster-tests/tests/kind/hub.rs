//! The hub loses a volume, changes its size, and is restored, under requests between the clusters.

use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, step};
use serde_json::Value;

use crate::support::{
    FROM_WEST, RATE, assert_none_failed, curl, exported_service, reserve_cpu_for_traffic, two_clusters,
};

const HUB: &str = "east -n isthmus-hub";
const INSTALL: &str = "hubctl install hub --context kind-east --mesh-id demo";
const BACKUP: &str = "$XDG_CONFIG_HOME/hub.backup";

#[tokio::test]
async fn a_lost_volume_and_a_lost_hub_take_one_command_each() {
    let scenario = two_clusters().await;
    reserve_cpu_for_traffic(&scenario).await;
    let running = load(&scenario, REVIEWS, RATE).await;
    let untouched = format!("{HUB} get pod hub-1 hub-3 -o 'jsonpath={{.items[*].metadata.uid}}'");
    let before = scenario.sh(&untouched).await;
    replace(&scenario).await;
    resize(&scenario).await;
    assert_eq!(scenario.sh(&untouched).await, before, "the other pods went on running");
    scenario.sh(&format!("{HUB} exec hub-1 -- grep -q CERTIFICATE /var/lib/isthmus/tls/node.crt")).await;
    restore(&scenario).await;
    assert_none_failed("while the hub was repaired", running).await;
}

async fn replace(scenario: &KindScenario) {
    step("hub-2 loses its volume");
    scenario.sh(&format!("{HUB} delete pvc data-hub-2 --wait=false; {HUB} delete pod hub-2")).await;
    scenario.until(&format!("{HUB} logs hub-2"), "hubctl hub replace").await;
    assert_eq!(nodes(scenario, "replace 2").await, [1, 3, 4]);
    assert_eq!(nodes(scenario, "replace 2").await, [1, 3, 4]);

    step("installing again, with the record from before");
    scenario.sh(&format!("cd $XDG_CONFIG_HOME; cp installation.json isthmus/kind-east/; {INSTALL}")).await;
    let config = scenario.sh(&format!("{HUB} get configmap hub -o yaml")).await;
    assert!(config.contains("node_id: 4") && !config.contains("node_id: 2"), "{config}");
    scenario.until("hubctl hub verify", "equal").await;
}

async fn resize(scenario: &KindScenario) {
    step("a fourth pod comes and goes");
    assert_eq!(nodes(scenario, "add").await, [1, 3, 4, 5]);
    scenario.until("hubctl hub verify", "equal").await;
    let refused = scenario.sh("hubctl hub remove 1 2>&1 || true").await;
    assert!(refused.contains("only the last pod"), "{refused}");
    assert_eq!(nodes(scenario, "remove 5").await, [1, 3, 4]);
    let left = scenario.sh(&format!("{HUB} get pod,pvc,service,secret -o name")).await;
    assert!(!left.contains("hub-4"), "{left}");
}

async fn restore(scenario: &KindScenario) {
    step("a backup, and an export after it");
    scenario.sh(&format!("hubctl hub backup {BACKUP}")).await;
    export(scenario, "after-backup").await;
    let refused = scenario.sh(&format!("hubctl hub restore {BACKUP} 2>&1 || true")).await;
    assert!(refused.contains("--replicas=0"), "{refused}");

    step("two of three volumes are lost");
    scenario.sh(&format!("{HUB} scale statefulset hub --replicas=0; {HUB} delete pvc data-hub-1 data-hub-2")).await;
    assert_eq!(nodes(scenario, &format!("restore {BACKUP}")).await, [1, 3, 4]);
    let files = scenario.sh(&format!("{HUB} exec hub-3 -- ls /var/lib/isthmus")).await;
    assert!(files.contains("before-restore-") && !files.contains("restore.backup"), "{files}");
    scenario.until("hubctl exports", "after-backup").await;

    step("the whole namespace is lost");
    scenario.sh("east delete namespace isthmus-hub").await;
    assert_eq!(nodes(scenario, &format!("restore {BACKUP}")).await, [1, 3, 4]);
    scenario.until("hubctl exports", "after-backup").await;
    scenario.sh(INSTALL).await;
    export(scenario, "after-restore").await;
}

/// Runs `hubctl hub <command>`, which must leave only voters, and returns their ids.
async fn nodes(scenario: &KindScenario, command: &str) -> Vec<u64> {
    let printed = scenario.sh(&format!("hubctl hub {command} -y -o json")).await;
    let members: Vec<Value> = serde_json::from_str(&printed).expect("a list of members");
    assert!(members.iter().all(|member| member["role"] == "voter"), "{printed}");
    members.iter().filter_map(|member| member["node"].as_u64()).collect()
}

async fn export(scenario: &KindScenario, name: &str) {
    scenario.kubectl_apply("west", &exported_service(name)).await;
    scenario.until(&curl("web", name), FROM_WEST).await;
}
