//! Machines that join with one credential.

use fleet::load::summarize;
use multicluster_tests::{Machine, Scenario, step};
use rustix::process::Signal;
use serde_json::Value;

use crate::security::support::{status, until};

const FLEET: &str = "
name: sites
mesh: demo
hub: {nodes: 3}
clusters:
  - {name: central, workloads: [{name: web}, {name: till, ports: [{name: http, port: 9080, protocol: http}]}]}
";

async fn document(scenario: &Scenario, command: &[&str]) -> Value {
    serde_json::from_str(&scenario.ok(&[command, &["-o", "json"]].concat()).await).unwrap()
}

async fn create_credential(scenario: &Scenario, max_joins: &str) -> String {
    let file = scenario.test_file("stores.json").display().to_string();
    let line = "credential create stores --role token-creator --names store-* --peers central --may-export {cluster}";
    scenario.ok(&Vec::from_iter(line.split(' ').chain(["--max-joins", max_joins, "--out", &file]))).await;
    file
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn exactly_fifteen_of_twenty_machines_join_while_the_leader_is_killed() {
    let scenario = &Scenario::up(FLEET).await;
    let file = create_credential(scenario, "15").await;
    let leader = scenario.hub_leader().await.unwrap();

    let start = |number: u32| Machine::start_join(scenario, &format!("store-{number}"), &file);
    let mut machines = Vec::from_iter((1..=10).map(start));
    let has_site = async || scenario.ok(&["clusters"]).await.contains("store-");
    until("the first site has joined", has_site).await;
    machines.extend((11..=20).map(start));
    scenario.fleet.signal(&leader, Signal::KILL).await.unwrap();

    let mut refused = 0;
    for machine in &mut machines {
        if let Err(output) = machine.outcome().await {
            assert!(output.contains("its limit of 15 joins"), "{output}");
            assert!(machine.directory.join("agent").read_dir().unwrap().next().is_none(), "nothing is left");
            refused += 1;
        }
        machine.kill();
    }

    assert_eq!(refused, 5);
    assert_eq!(scenario.ok(&["clusters"]).await.lines().filter(|row| row.starts_with("store-")).count(), 15);
    assert_eq!(document(scenario, &["credential", "list"]).await[1]["sites"]["joins"], 15);
    assert_eq!(scenario.ok(&["audit", "--actor", "/sa/stores"]).await.matches("join cluster store-").count(), 15);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn sites_are_kept_apart_and_outlive_their_credential() {
    let scenario = &Scenario::up(FLEET).await;
    let file = create_credential(scenario, "10").await;
    let mut machines = ["store-1", "store-2"].map(|name| Machine::start_join(scenario, name, &file));
    for machine in &mut machines {
        machine.outcome().await.unwrap();
    }

    step("an administrator's file neither joins a site nor is deleted");
    let operator = scenario.fleet.layout.operator();
    let of_operator = operator.to_str().unwrap();
    let refused = Machine::start_join(scenario, "store-9", of_operator).outcome().await.unwrap_err();
    assert!(refused.contains("not a credential for sites"), "{refused}");
    machines[0].hubctl(&["join", "store-1", "--credential", of_operator, "--delete-credential"]).await.unwrap();
    assert!(operator.exists());

    step("each exports only in its own namespace");
    let server = scenario.application("central/till-1").to_string();
    machines[0]
        .hubctl(&["export", "till.store-1:9080", "--local", &server, "--protocol=http", "--to-all"])
        .await
        .unwrap();
    until("the till answers", async || {
        status(scenario, "central/web", "till.store-1.svc.clusterset.local").await == 200
    })
    .await;
    let refused = machines[0].hubctl(&["export", "till.store-2:9080", "--local", &server, "--to-all"]).await;
    assert!(refused.as_ref().is_err_and(|it| it.contains("outside may-export")), "{refused:?}");
    machines[0].until_status_shows("scope").await;
    assert!(!scenario.ok(&["services"]).await.contains("store-2"));

    let data = machines[0].directory.join("agent");
    let member = hub_client::member_client(&data).unwrap();
    let seen = format!("{:?}", member.read(api::hub::ReadRequest::default()).await.unwrap());
    assert!(seen.contains("central") && !seen.contains("store-2"), "{seen}");

    step("the credential is revoked");
    let load =
        scenario.fleet.start_load("central/web", "http://till.store-1.svc.clusterset.local:9080/", 20).await.unwrap();
    scenario.ok(&["credential", "revoke", "stores"]).await;
    let refused = Machine::start_join(scenario, "store-3", &file).outcome().await.unwrap_err();
    assert!(refused.contains("the credential stores is revoked"), "{refused}");

    step("a member repeats its command after a reboot, without the file");
    std::fs::remove_file(&file).unwrap();
    machines[1].kill();
    machines[1].start(&["join", "store-2", "--credential", &file]);
    machines[1].outcome().await.unwrap();

    let summary = summarize(&load.stop().await.unwrap());
    assert!(summary.requests > 0 && summary.failed == 0, "{summary:?}");
}
