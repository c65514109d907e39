//! The hub of a fleet is lost and comes back from a backup.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use api::hub::BackupRequest;
use fleet::load::summarize;
use fleet::plan::ProcessKind;
use multicluster_tests::every_ground::load;
use multicluster_tests::{REVIEWS, Released, SMALL, Scenario, eventually, step};

use crate::hub_operations::support::{EXPORT, SECRET, WITHIN, assert_says, column, json, until_secret_answers};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn running_agents_fill_a_restored_hub_and_no_request_fails() {
    let scenario = Scenario::up(SMALL).await;
    join(&scenario, "leaves").await;
    let file = scenario.path().join("hub.backup").display().to_string();
    let backup = json(&scenario, &format!("hub backup {file}")).await;
    assert_eq!(std::fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    assert_eq!(json(&scenario, &format!("hub verify {file}")).await, backup);
    assert_eq!(backup["exports"], 1);
    let agent = hub_client::member_client(&scenario.fleet.layout.agent("east")).unwrap();
    let refused = agent.backup_from(&agent.addresses()[0], BackupRequest::default()).await.unwrap_err();
    assert_eq!(refused.code(), Some(tonic::Code::PermissionDenied));

    step("after the backup");
    scenario.apply("west", EXPORT).await;
    until_secret_answers(&scenario, 200).await;
    scenario.ok(&["cluster", "leave", "leaves"]).await;
    join(&scenario, "joins").await;
    until_kept(&scenario.fleet.layout.agent("east"), last_decision(&scenario).await).await;
    let loads = [load(&scenario, REVIEWS, 10).await, load(&scenario, SECRET, 10).await];

    step("everything is lost");
    assert_says(&scenario.fails(&["hub", "restore", &file]).await, "hub-1 is still running");
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    std::fs::remove_dir_all(scenario.fleet.layout.hub(1)).unwrap();
    // The importer sees the restored hub before the exporter can repair it.
    scenario.ok(&["fleet", "kill", "west/agent", "--signal", "STOP"]).await;
    assert_eq!(column(&json(&scenario, &format!("hub restore {file} --voters 3")).await, "node"), "1 2 3");
    until_agent_knows_all_nodes(&scenario, "east").await;
    assert_eq!(column(&json(&scenario, "exports").await, "service"), "default/reviews");
    scenario.ok(&["fleet", "kill", "west/agent", "--signal", "CONT"]).await;
    eventually("the later export is back", WITHIN, async || {
        let exports = column(&json(&scenario, "exports").await, "service");
        if exports == "default/reviews default/secret" { Ok(()) } else { Err(exports) }
    })
    .await;
    assert_ne!(json(&scenario, "hub status").await[0]["historyId"], backup["historyId"]);
    until_members_are(&scenario, "east joins west").await;
    for (service, load) in [REVIEWS, SECRET].into_iter().zip(loads) {
        let summary = summarize(&load.stop().await.unwrap());
        assert!(summary.requests > 0 && summary.failed == 0, "{service}: {summary:?}");
    }

    step("changes arrive again");
    scenario.delete("west", EXPORT).await;
    until_secret_answers(&scenario, 503).await;
}

async fn until_agent_knows_all_nodes(scenario: &Scenario, cluster: &str) {
    eventually("the agent has reached the restored hub", WITHIN, async || {
        let known = hub_client::MemberFile::load(&scenario.fleet.layout.agent(cluster)).unwrap().hub_addresses;
        if known.len() == 3 { Ok(()) } else { Err(known.join(" ")) }
    })
    .await;
}

pub(super) async fn until_members_are(scenario: &Scenario, expected: &str) {
    eventually(&format!("the members are {expected}"), WITHIN, async || {
        let members = column(&json(scenario, "clusters").await, "cluster");
        if members == expected { Ok(()) } else { Err(members) }
    })
    .await;
}

/// Waits until an agent has stored a decision that the hub has made since `since`, a revision.
pub(super) async fn until_kept(agent: &Path, since: u64) {
    eventually(&format!("{} keeps the decisions", agent.display()), WITHIN, async || {
        let text = std::fs::read_to_string(agent.join("state/decisions.json")).map_err(|error| error.to_string())?;
        let kept: serde_json::Value = serde_json::from_str(&text).unwrap();
        if kept["revision"].as_u64().unwrap() >= since { Ok(()) } else { Err(kept["revision"].to_string()) }
    })
    .await;
}

/// The revision of the last command of an operator, or of the last join.
pub(super) async fn last_decision(scenario: &Scenario) -> u64 {
    let audit = json(scenario, "audit").await;
    let is_decision = |entry: &&serde_json::Value| {
        let actor = entry["actor"].as_str().unwrap();
        let action = entry["action"].as_str().unwrap();
        actor.ends_with("/sa/operator") || action.starts_with("join cluster")
    };
    audit.as_array().unwrap().iter().filter(is_decision).map(|entry| entry["revision"].as_u64().unwrap()).max().unwrap()
}

pub(super) async fn join(scenario: &Scenario, cluster: &str) {
    let line = scenario.ok(&["token", "create", "--cluster", cluster]).await;
    let line = line.replace("./agent", &scenario.path().join(cluster).display().to_string());
    scenario.ok(&line.split_whitespace().skip(1).collect::<Vec<_>>()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upgraded_hub_can_be_restored_at_a_level_that_allows_a_downgrade() {
    let scenario = Released::FIRST.open().await;
    scenario.start(&[ProcessKind::Hub]).await;
    let floor = Released::LATEST.feature_level;
    eventually("the hub raises itself", WITHIN, async || {
        let levels = json(&scenario, "hub feature-level").await;
        if levels["featureLevel"] == floor { Ok(()) } else { Err(levels.to_string()) }
    })
    .await;

    let file = scenario.path().join("hub.backup").display().to_string();
    assert_eq!(json(&scenario, &format!("hub backup {file}")).await["featureLevel"], floor);
    let exports = column(&json(&scenario, "exports").await, "service");
    assert_eq!(json(&scenario, "hub feature-level --raise").await["featureLevel"], floor + 1);

    for node in ["hub-1", "hub-2", "hub-3"] {
        scenario.ok(&["fleet", "kill", node]).await;
    }
    json(&scenario, &format!("hub restore {file} --voters 1 --keep-feature-level")).await;
    assert_eq!(column(&json(&scenario, "hub status").await, "featureLevel"), floor.to_string());
    assert_eq!(column(&json(&scenario, "exports").await, "service"), exports);
    assert!(scenario.path().join("hub-1.before-restore-1/hub.yaml").exists(), "the old data is kept");

    let out = scenario.path().join("support.json").display().to_string();
    scenario.ok(&["credential", "create", "support", "--role", "read-only", "--out", &out]).await;
    assert_eq!(column(&json(&scenario, &format!("--operator {out} exports")).await, "service"), exports);
}
