//! What `hubctl` and agents say after an operator has changed a mesh on purpose.

use multicluster_tests::{SMALL, Scenario, eventually, step};

use super::support::{EXPORT, SECRET, WITHIN, assert_says, column, json};

/// Waits until the output of a command has a text, and the command has this outcome. Returns the output.
async fn until_says(scenario: &Scenario, command: &str, succeeds: bool, text: &str) -> String {
    eventually(&format!("`{command}` says {text:?}"), WITHIN, async || {
        let output = scenario.hubctl(&command.split(' ').collect::<Vec<_>>()).await;
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if output.status.success() == succeeds && printed.contains(text) { Ok(printed) } else { Err(printed) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn check_names_a_revoked_member_and_a_running_cluster_that_is_none() {
    let scenario = &Scenario::up(SMALL).await;
    scenario.ok(&["trust", "revoke", "west", "--keep-member"]).await;

    until_says(scenario, "clusters", true, "revoked by east").await;
    let checked = until_says(scenario, "check", true, "west is revoked by east, but is a member").await;
    assert!(!checked.contains("no gateway is known"), "{checked}");

    step("a running cluster is neither revoked nor a member");
    scenario.ok(&["trust", "revoke", "west"]).await;
    scenario.ok(&["trust", "unrevoke", "west"]).await;
    let checked = until_says(scenario, "check", false, "west is not a member of the mesh").await;
    assert!(!checked.contains("unreachable") && !checked.contains("Other("), "{checked}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commands_find_the_present_exports_and_the_agents_of_a_fleet() {
    let scenario = &Scenario::up(SMALL).await;
    scenario.delete("west", &EXPORT.replace("secret", "reviews")).await;
    scenario.apply("west", EXPORT).await;
    let checked = until_says(scenario, "check", true, &format!("{SECRET}:9080 in west")).await;
    assert!(!checked.contains("reviews.default"), "{checked}");

    step("trust");
    until_says(scenario, "trust status", true, "west (west.demo)").await;
    let before = json(scenario, "trust status").await;
    assert_eq!(column(&before, "cluster"), "east west");
    assert_says(&scenario.fails(&["trust", "rotate"]).await, "hint: pass --cluster with one of: east, west");
    assert_says(&scenario.fails(&["trust", "status", "--cluster", "wset"]).await, "available clusters: east, west");
    let started = json(scenario, "trust rotate --cluster west --no-wait").await;
    assert_eq!(started["rotation"]["from"], before[1]["fingerprint"]);
    assert!(json(scenario, "trust status --cluster east").await["rotation"].is_null());
}
