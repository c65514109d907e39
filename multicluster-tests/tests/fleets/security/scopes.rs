//! Members that are trusted only in part. `load/scopes.rs` compares random scopes with a model.

use std::time::{Duration, Instant};

use fleet::load::summarize;
use multicluster_tests::scopes::{FLEET, assert_enforced};
use multicluster_tests::{Machine, REVIEWS, SMALL, Scenario, check_latency, require_postgresql, step};
use rustix::process::Signal;

use crate::security::psql::{POSTGRES, open_session, query};
use crate::security::support::{FAR, TEST_TIMEOUT, status, until};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_other_members_enforce_a_scope() {
    enforce(FLEET).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_does_not_lift_a_scope() {
    let site = "    outboundOnly: true\n    relays: [partner]\n";
    let fleet = FLEET
        .replace("name: partner\n", "name: partner\n    relayFor: [vendor, acme]\n")
        .replace("name: vendor\n", &format!("name: vendor\n{site}"))
        .replace("name: acme\n", &format!("name: acme\n{site}"));
    enforce(&fleet).await;
}

async fn enforce(fleet: &str) {
    let scenario = Scenario::up(fleet).await;
    assert_enforced(&scenario, async |process| {
        scenario.fleet.start(process, TEST_TIMEOUT).await.unwrap();
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn narrowing_any_list_ends_a_session_without_the_help_of_the_member() {
    require_postgresql();
    let database = tempfile::tempdir().unwrap();
    let fleet = format!(
        "
name: narrowing
mesh: demo
hub: {{nodes: 1}}
clusters:
  - {{name: east, workloads: [{{name: web}}]}}
  - {{name: north, workloads: [{{name: web}}]}}
  - name: west
    workloads:
      - {{name: far, export: true, ports: [{{name: http, port: 9080, protocol: http}}]}}
      - name: db
        export: true
        command: [sh, {POSTGRES}, {}, '{{host}}', '{{port}}']
        ports: [{{name: tcp, port: 5432, protocol: tcp}}]
",
        database.path().display()
    );
    let scenario = Scenario::up(&fleet).await;
    let others = scenario.fleet.start_load("north/web", &format!("http://{FAR}:9080/"), 20).await.unwrap();
    for (member, lists) in [
        ("east", "--may-import=default/far --may-call-as=*"),
        ("east", "--may-import=* --may-call-as=default/other"),
        ("east", "--may-import=* --may-call-as=* --peers=north"),
        ("west", "--may-export=default/far"),
        ("west", "--may-export=* --peers=north"),
    ] {
        step(lists);
        let (_forward, mut session) = open_session(scenario.proxy("east/web")).await;
        assert_eq!(query(&mut session, "select 1;").await, "1");
        let agent = format!("{member}/agent");
        scenario.fleet.signal(&agent, Signal::KILL).await.unwrap();
        let narrow = Vec::from_iter(["cluster", "scope", member].into_iter().chain(lists.split(' ')));
        let began = Instant::now();
        let ends = async {
            assert_eq!(query(&mut session, "select pg_sleep(600);").await, "the session ended");
            check_latency("the end of the session", began.elapsed(), Duration::from_secs(5));
        };
        tokio::join!(ends, scenario.ok(&narrow));
        scenario.ok(&["cluster", "scope", member, "--unrestricted"]).await;
        scenario.fleet.start(&agent, TEST_TIMEOUT).await.unwrap();
    }
    let summary = summarize(&others.stop().await.unwrap());
    assert!(summary.requests > 0 && summary.failed == 0, "{summary:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn hubctl_shows_what_a_scope_stops() {
    let scenario = &Scenario::up(SMALL).await;
    let run = async |line: &str| {
        let output = scenario.hubctl(&Vec::from_iter(line.split(' '))).await;
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };
    let is_served = async || status(scenario, "east/web", REVIEWS).await == 200;
    let shows_call =
        async || run("cluster scope west --may-export=shop --dry-run").await.contains("west/default/reviews");
    until("the dry run lists the call", async || is_served().await && shows_call().await).await;

    scenario.fleet.signal("west/agent", Signal::KILL).await.unwrap();
    assert!(run("cluster scope east --may-import=*").await.contains("may not be in effect in west"));
    let explain = format!("explain --from east/web --to {REVIEWS}:9080");
    until("explain says why", async || run(&explain).await.contains("outside may-call-as")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_customer_whose_scope_no_peer_knows_cannot_join_again_with_all_rights() {
    let scenario = &Scenario::up(SMALL).await;
    let backup = scenario.test_file("backup").display().to_string();
    scenario.ok(&["hub", "backup", &backup]).await;
    let mut machine = Machine::join(scenario, "acme", &[]).await;
    scenario.ok(&["cluster", "scope", "acme", "--may-export=acme", "--peers="]).await;

    let file = hub_client::LastScope::path(&machine.directory.join("agent"));
    until("the machine has stored its scope", async || file.exists()).await;

    step("the hub is restored, and the customer has lost the only decision about itself");
    machine.kill();
    for process in ["hub-1", "east/agent", "west/agent"] {
        scenario.fleet.signal(process, Signal::KILL).await.unwrap();
    }
    scenario.ok(&["hub", "restore", &backup]).await;
    scenario.ok(&["--operator", &scenario.path().display().to_string(), "hub", "decisions", "--confirm"]).await;
    std::fs::remove_file(machine.directory.join("agent/state/decisions.json")).unwrap();
    machine.start(&["run"]);
    machine.until_status_shows("rejects this cluster").await;

    step("a token without a scope is rejected");
    let line = scenario.ok(&["token", "create", "--cluster", "acme", "--machine", "--unrestricted"]).await;
    let error = machine.hubctl(&Vec::from_iter(line.split_whitespace().skip(2))).await.unwrap_err();

    step("the command in the hint gives the old scope");
    let hint = error.split_once("hubctl token create").and_then(|(_, rest)| rest.split_once(';'));
    let options = hint.expect(&error).0.split_whitespace().map(|word| word.trim_matches('\''));
    let line = scenario.ok(&Vec::from_iter(["token", "create", "--machine"].into_iter().chain(options))).await;
    machine.hubctl(&Vec::from_iter(line.split_whitespace().skip(2))).await.unwrap();
    let scope = scenario.ok(&["cluster", "scope", "acme"]).await;
    assert!(scope.contains("may-export acme") && scope.contains("peers (none)"), "{scope}");
}
