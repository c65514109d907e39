//! A hub whose shared credential is revoked can still be grown, restored and given a new root.

use multicluster_tests::{Scenario, step};

use super::support::{assert_says, column, json};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hub_is_managed_without_its_shared_credential() {
    let scenario = Scenario::up("name: named\nhub: {nodes: 1}\nclusters: [{name: east}]").await;
    let directory = scenario.path().display().to_string();
    let file = format!("{directory}/on-call.json");
    let as_admin = async |line: &str| json(&scenario, &format!("--operator {file} {line}")).await;
    let as_root = async |line: &str| json(&scenario, &format!("--operator {directory} {line}")).await;
    let create = ["credential", "create", "on-call", "--role", "admin", "--out", &file];
    scenario.ok(&create).await;
    assert_says(&scenario.fails(&create).await, "--out: cannot create");
    scenario.ok(&["credential", "revoke", "operator"]).await;
    scenario.ok(&["hub", "reissue"]).await;
    for command in [["token", "list"], ["hub", "status"], ["hub", "verify"]] {
        assert_says(&scenario.fails(&command).await, "operator is revoked");
    }

    step("a new node, and a lost quorum");
    as_admin("hub add").await;
    assert_says(&column(&as_admin("audit --action voter").await, "actor"), "/sa/on-call");
    scenario.ok(&["fleet", "kill", "hub-2"]).await;
    assert_says(&scenario.fails(&["--operator", &file, "hub", "status"]).await, "pass the hub directory");
    as_root(&format!("hub backup --stale {directory}/hub.backup")).await;
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    as_root(&format!("hub restore {directory}/hub.backup --voters 1")).await;
    assert_eq!(column(&as_admin("credential list").await, "state"), "revoked active");

    step("a new root");
    let before = std::fs::read(&file).unwrap();
    scenario.ok(&["--operator", &file, "hub", "rotate-root"]).await;
    assert_eq!(std::fs::read(&file).unwrap(), before, "a named credential is not replaced by the shared one");
    assert_eq!(column(&as_root("credential list").await, "state"), "revoked root-rotated");
    std::fs::remove_file(&file).unwrap();
    as_root(&create.join(" ")).await;
    assert_eq!(column(&as_admin("credential list").await, "state"), "revoked active");
    assert_says(&column(&as_admin("audit --action rotate").await, "actor"), "/sa/root");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pipeline_prints_the_same_kind_of_join_command_as_the_installer() {
    let scenario = Scenario::up("name: pipeline\nhub: {nodes: 1}\nclusters: [{name: east}]").await;
    let home = tempfile::tempdir().unwrap();
    let installer = home.path().join("installer.json").display().to_string();
    let pipeline = scenario.path().join("pipeline.json").display().to_string();
    let command = async |file: &str| {
        json(&scenario, &format!("--operator {file} token create --cluster north")).await["command"].to_string()
    };
    scenario.ok(&["credential", "create", "installer", "--role", "admin", "--out", &installer]).await;
    assert_says(&command(&installer).await, "--data ./agent");

    let record = serde_json::json!({
        "context": "east", "clusterUid": "1", "meshId": "pipeline", "image": "example/isthmus:1",
        "serviceType": "node-port", "voters": [],
    });
    std::fs::write(home.path().join("installation.json"), record.to_string()).unwrap();
    json(
        &scenario,
        &format!("--operator {installer} credential create pipeline --role token-creator --out {pipeline}"),
    )
    .await;
    for file in [installer, pipeline] {
        assert_says(&command(&file).await, "north --image example/isthmus:1");
    }
}
