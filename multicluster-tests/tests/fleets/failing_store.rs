//! An agent that can write nothing still applies removals, says so, and stores them later.

use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{REVIEWS, SMALL, Scenario, eventually, step};
use rustix::process::Signal;

async fn until_storage(scenario: &Scenario, verdict: &str) -> String {
    eventually("check judges the storage", TEST_TIMEOUT, async || {
        let table = String::from_utf8(scenario.hubctl(&["check"]).await.stdout).unwrap();
        let row = table.lines().find(|row| row.starts_with(verdict) && row.contains("west: storage"));
        row.map(str::to_owned).ok_or(table.clone())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removed_cluster_loses_access_to_one_whose_writes_fail() {
    let scenario = Scenario::up(SMALL).await;
    let url = &format!("http://{REVIEWS}:9080/");
    assert_eq!(scenario.get_from("east/web", url, &[]).await.status, 200);
    let state = scenario.fleet.layout.agent("west").join("state");
    let before = std::fs::read(state.join("imports.json")).unwrap();
    // Unlike permissions, a file in place of the directory also stops root.
    std::fs::rename(&state, state.with_extension("away")).unwrap();
    std::fs::write(&state, "").unwrap();

    step("east is removed against its will");
    scenario.fleet.signal("east/agent", Signal::KILL).await.unwrap();
    scenario.ok(&["cluster", "leave", "east", "--force"]).await;
    eventually("east is rejected", TEST_TIMEOUT, async || {
        let outcome = scenario.get_from("east/web", url, &[]).await;
        (outcome.status != 200).then_some(()).ok_or(outcome.body)
    })
    .await;
    assert!(until_storage(&scenario, "FAIL").await.contains("Not a directory"));

    step("the store recovers");
    std::fs::remove_file(&state).unwrap();
    std::fs::rename(state.with_extension("away"), &state).unwrap();
    until_storage(&scenario, "ok").await;
    assert_ne!(std::fs::read(state.join("imports.json")).unwrap(), before);
}
