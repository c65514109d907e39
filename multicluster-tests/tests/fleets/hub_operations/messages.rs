//! What `hubctl` and agents say after an operator has changed a mesh on purpose.

use multicluster_tests::{SMALL, Scenario, eventually, step};

use super::restore::join;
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
async fn a_restore_shows_who_was_revoked_and_who_joined_after_the_backup() {
    let scenario = &Scenario::up(SMALL).await;
    let file = scenario.path().join("hub.backup").display().to_string();
    json(scenario, &format!("hub backup {file}")).await;
    join(scenario, "late").await;
    scenario.ok(&["trust", "revoke", "west"]).await;
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    let restored = scenario.hubctl(&["hub", "restore", &file]).await;
    let notes = String::from_utf8_lossy(&restored.stderr);
    assert!(restored.status.success() && notes.contains("west is revoked by east"), "{notes}");

    step("the revoked cluster is a member again");
    until_says(scenario, "clusters", true, "revoked by east").await;
    let checked = until_says(scenario, "check", true, "west is revoked by east, but is a member").await;
    assert!(!checked.contains("no gateway is known"), "{checked}");

    step("the hub does not know the later cluster");
    let late = hub_client::member_client(&scenario.path().join("late")).unwrap();
    let impatient = late.clone().with_deadline(std::time::Duration::from_secs(1));
    eventually("the cluster is told to join again", WITHIN, async || {
        let error = impatient.renew_lease().await.unwrap_err().to_string();
        if error.contains("not a member") && error.contains("join it again") { Ok(()) } else { Err(error) }
    })
    .await;
    join(scenario, "late").await;
    late.with_deadline(WITHIN).renew_lease().await.unwrap();

    step("a running cluster is neither revoked nor a member");
    scenario.ok(&["trust", "revoke", "west"]).await;
    scenario.ok(&["trust", "unrevoke", "west"]).await;
    until_says(scenario, "check", false, "west is not a member of the mesh").await;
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
