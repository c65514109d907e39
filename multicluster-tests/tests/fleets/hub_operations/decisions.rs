//! A restore undoes no join, removal, scope or revocation (ADR 56).

use multicluster_tests::scopes::{FLEET, servers, until_served_by};
use multicluster_tests::{Machine, SMALL, Scenario, eventually, step, texts};

use super::restore::{last_decision, until_kept, until_members_are};
use super::support::{WITHIN, assert_says, json};

/// Waits until `hubctl hub decisions` lists exactly these lines.
async fn until_listed(scenario: &Scenario, expected: &[&str]) {
    eventually(&format!("the hub lists {expected:?}"), WITHIN, async || {
        let listed = json(scenario, "hub decisions").await;
        let line =
            |it: &serde_json::Value| format!("{} {}: {}", it["name"], it["decision"], it["state"]).replace('"', "");
        let lines = Vec::from_iter(listed["decisions"].as_array().unwrap().iter().map(line));
        if lines == expected { Ok(()) } else { Err(lines.join("; ")) }
    })
    .await;
}

async fn back_up(scenario: &Scenario) -> String {
    let file = scenario.test_file("hub.backup").display().to_string();
    scenario.ok(&["hub", "backup", &file]).await;
    file
}

async fn run_on(scenario: &Scenario, command: &str, processes: &[&str]) {
    for process in processes {
        scenario.ok(&["fleet", command, process]).await;
    }
}

async fn checked(scenario: &Scenario) -> String {
    texts(&scenario.hubctl(&["check"]).await).0
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_eviction_a_revoked_credential_and_a_new_site_return_without_a_command() {
    let scenario = &Scenario::up(SMALL).await;
    let stolen = scenario.test_file("ci.json").display().to_string();
    scenario.ok(&["credential", "create", "ci", "--role", "admin", "--out", &stolen]).await;
    let backup = back_up(scenario).await;

    step("after the backup");
    let site = Machine::join_with_scope(scenario, "site-7", &["--may-export=site-7", "--peers=east"]).await;
    scenario.ok(&["trust", "revoke", "west"]).await;
    scenario.ok(&["credential", "revoke", "ci"]).await;
    until_kept(&scenario.fleet.layout.agent("east"), last_decision(scenario).await).await;

    step("the revoked credential cannot use the time until a member reconnects");
    run_on(scenario, "kill", &["hub-1", "east/agent", "west/agent"]).await;
    scenario.ok(&["hub", "restore", &backup]).await;
    let create_token = ["--operator", &stolen, "token", "create", "--cluster", "thief"];
    let copy = scenario.test_file("stolen.backup").display().to_string();
    let raise_level = ["--operator", &stolen, "hub", "feature-level", "--raise"];
    let take_backup = ["--operator", &stolen, "hub", "backup", &copy];
    for command in [&create_token[..], &raise_level, &take_backup] {
        assert_says(&scenario.fails(command).await, "the hub was restored, and no member has reported");
    }

    step("the member without a scope returns");
    run_on(scenario, "start", &["east/agent"]).await;
    until_listed(scenario, &["site-7 join: in effect", "west removal: in effect", "ci revocation: in effect"]).await;
    until_members_are(scenario, "east site-7").await;
    assert_says(&scenario.fails(&create_token).await, "revoked");
    assert_says(&scenario.ok(&["cluster", "scope", "site-7"]).await, "may-export site-7");
    assert_says(&checked(scenario).await, "in effect: join of site-7, removal of west, revocation of ci");

    eventually("the site works with the hub again", WITHIN, async || site.hubctl(&["status"]).await).await;
    let stored = std::fs::read_to_string(site.directory.join("agent/state/decisions.json")).unwrap();
    assert!(!stored.contains("west") && !stored.contains("east"), "{stored}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_site_brings_back_its_own_join_which_waits_for_a_confirmation_or_is_declined() {
    let scenario = &Scenario::up(SMALL).await;
    let root = scenario.path().display().to_string();
    let backup = back_up(scenario).await;
    run_on(scenario, "kill", &["east/agent", "west/agent"]).await;
    let site = Machine::join_with_scope(scenario, "site-7", &["--may-export=site-7"]).await;
    until_kept(&site.directory.join("agent"), last_decision(scenario).await).await;

    step("nobody can confirm");
    run_on(scenario, "kill", &["hub-1"]).await;
    scenario.ok(&["hub", "restore", &backup]).await;
    until_listed(scenario, &["site-7 join: waiting"]).await;
    assert_says(&checked(scenario).await, "waiting: join of site-7");

    step("a member that has never heard of the site knows of nothing later");
    run_on(scenario, "start", &["east/agent"]).await;
    until_members_are(scenario, "east site-7 west").await;

    step("a restore after a compromise");
    run_on(scenario, "kill", &["hub-1"]).await;
    scenario.ok(&["hub", "restore", &backup, "--decline-joins"]).await;
    until_listed(scenario, &["site-7 join: declined"]).await;
    until_members_are(scenario, "east west").await;

    let accept = |name| ["--operator", &root, "hub", "decisions", "--accept", name];
    assert_says(&scenario.fails(&accept("site7")).await, "site7: no decision waits");
    scenario.ok(&accept("site-7")).await;
    until_members_are(scenario, "east site-7 west").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_narrower_scope_returns_while_the_member_and_its_only_peer_are_away() {
    let scenario = &Scenario::up(FLEET).await;
    until_served_by(scenario, &["acme", "vendor"]).await;
    let backup = back_up(scenario).await;
    scenario.ok(&["cluster", "scope", "acme", "--may-export=acme", "--peers=vendor"]).await;
    until_served_by(scenario, &["vendor"]).await;
    until_kept(&scenario.fleet.layout.agent("partner"), last_decision(scenario).await).await;

    run_on(scenario, "kill", &["hub-1", "vendor/agent", "acme/agent", "partner/agent"]).await;
    scenario.ok(&["hub", "restore", &backup]).await;
    run_on(scenario, "start", &["partner/agent"]).await;

    until_listed(scenario, &["acme narrower scope: in effect"]).await;
    assert_eq!(servers(scenario, 200).await, ["vendor"]);
}
