//! Copies of a member, and what a machine says when the hub turns it away.

use std::fs;
use std::path::Path;
use std::time::Duration;

use fleet::load::summarize;
use multicluster_tests::{Machine, SMALL, Scenario, eventually, step, texts};
use rustix::process::{Pid, Signal, kill_process};
use tokio::time::Instant;

use crate::security::support::{TEST_TIMEOUT, restart, status, until};

const HOST: &str = "app.default.svc.clusterset.local";
const URL: &str = "http://app.default.svc.clusterset.local:9080/";
/// The pods whose applications stand for the servers on the two machines.
const ORIGINAL: &str = "secret-1";
const COPY: &str = "reviews-1";

async fn exporting_machine(scenario: &Scenario) -> Machine {
    let machine = Machine::join(scenario, "vm", &[]).await;
    let server = scenario.application(&format!("west/{ORIGINAL}")).to_string();
    machine.hubctl(&["export", "app.default:9080", "--local", &server, "--protocol=http", "--to=east"]).await.unwrap();
    until_served_by(scenario, ORIGINAL).await;
    machine
}

async fn server(scenario: &Scenario) -> String {
    scenario.get_from("east/web", URL, &[]).await.answer.whoami.pod
}

async fn until_served_by(scenario: &Scenario, pod: &str) {
    until(pod, async || server(scenario).await == pod).await;
}

/// For long enough that the other instance dials again. A new sidecar has no pooled connection that could hide a change.
async fn assert_only_served_by(scenario: &Scenario, pod: &str) {
    let end = Instant::now() + Duration::from_secs(6);
    while Instant::now() < end {
        restart(scenario, "east/web-1/sidecar").await;
        assert_eq!(server(scenario).await, pod);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_copy_gets_no_call_until_a_handover_which_fences_the_original() {
    let scenario = &Scenario::up(SMALL).await;
    let mut original = exporting_machine(scenario).await;
    let [old, new] = [ORIGINAL, COPY].map(|pod| scenario.application(&format!("west/{pod}")).to_string());
    let mut copy = original.copy("copy", |settings| settings.replace(&old, &new));
    assert!(scenario.fails(&["cluster", "handover", "vm"]).await.contains("no new instance"));

    step("it starts while the hub is down");
    scenario.fleet.signal("hub-1", Signal::KILL).await.unwrap();
    copy.start(&["run"]);
    assert!(!copy.until_status_shows("waits for the name").await);
    assert_only_served_by(scenario, ORIGINAL).await;

    step("the hub returns, and the tools name the copy");
    scenario.fleet.start("hub-1", TEST_TIMEOUT).await.unwrap();
    assert!(!copy.until_status_shows("is fenced").await);
    original.until_status_shows("cluster handover").await;
    let checked = String::from_utf8(scenario.hubctl(&["check"]).await.stdout).unwrap();
    assert!(checked.contains("vm: copies"), "{checked}");
    assert!(copy.hubctl(&["leave"]).await.unwrap_err().contains("another instance"));
    copy.until_status_shows("this instance of the cluster is fenced").await;

    step("a crash of the original does not move the name");
    original.kill();
    until("its lease ends", async || scenario.cluster_row("vm").await["state"] != "live").await;
    assert_ne!(status(scenario, "east/web", HOST).await, 200);
    original.start(&["run"]);
    until_served_by(scenario, ORIGINAL).await;

    step("the handover");
    let load = scenario.fleet.start_load("east/web", URL, 20).await.unwrap();
    scenario.ok(&["cluster", "handover", "vm"]).await;
    until_served_by(scenario, COPY).await;
    assert!(!original.until_status_shows("is fenced").await);
    tokio::time::sleep(mesh::timers::HANDOVER_DEADLINE).await;
    let summary = summarize(&load.stop().await.unwrap());
    assert!(summary.requests > 0 && summary.failed == 0, "{summary:?}");

    step("the original returns while the hub is down");
    original.kill();
    scenario.fleet.signal("hub-1", Signal::KILL).await.unwrap();
    original.start(&["run"]);
    assert!(!original.until_status_shows("is fenced").await);
    assert_only_served_by(scenario, COPY).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_returns_after_a_power_cut_has_emptied_the_files_about_its_instance() {
    let scenario = &Scenario::up(SMALL).await;
    let mut machine = exporting_machine(scenario).await;
    machine.kill();
    until("it is gone", async || status(scenario, "east/web", HOST).await != 200).await;

    let mut rebooted = machine.copy("rebooted", |settings| settings);
    for file in ["lineage.json", "instance.json"] {
        fs::write(rebooted.directory.join("agent/state").join(file), "").unwrap();
    }

    rebooted.start(&["run"]);
    eventually("it has the name", 2 * TEST_TIMEOUT, async || rebooted.hubctl(&["status"]).await).await;
    until_served_by(scenario, ORIGINAL).await;
}

/// Exchanges the inodes of two directories, and leaves the content of each path as it is.
fn exchange_inodes(one: &Path, other: &Path) {
    let spare = one.with_extension("spare");
    let moves = [(one, &*spare), (other, one), (&*spare, other)];
    for (from, to) in moves {
        fs::rename(from, to).unwrap();
    }
    fs::create_dir(&spare).unwrap();
    for (from, to) in moves {
        for entry in Vec::from_iter(fs::read_dir(from).unwrap().flatten()) {
            fs::rename(entry.path(), to.join(entry.file_name())).unwrap();
        }
    }
    fs::remove_dir(spare).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_snapshot_with_the_id_of_its_original_is_fenced_and_calls_nobody() {
    let scenario = &Scenario::up(SMALL).await;
    let original = exporting_machine(scenario).await;
    let [old, new] = [ORIGINAL, COPY].map(|pod| scenario.application(&format!("west/{pod}")).to_string());
    let mut copy = original.copy("copy", |settings| settings.replace(&old, &new));
    let paused = PausedAgent::of(&original);
    exchange_inodes(&original.directory.join("agent"), &copy.directory.join("agent"));
    drop(paused);
    // Make the copy look like a snapshot from before the first checkpoint, so that the test need not wait for the
    // second checkpoint.
    fs::remove_file(copy.directory.join("agent/state/lineage.json")).unwrap();
    assert_only_served_by(scenario, ORIGINAL).await;

    step("it starts before a restarted hub has heard from the original");
    let paused = PausedAgent::of(&original);
    restart(scenario, "hub-1").await;
    copy.start(&["run"]);
    assert!(!copy.until_status_shows("waits for the name").await);
    drop(paused);
    assert!(!copy.until_status_shows("is fenced").await);
    assert!(scenario.ok(&["cluster", "instances", "vm"]).await.contains("with a new ID since"));
    assert!(copy.hubctl(&["leave"]).await.unwrap_err().contains("another instance"));
    let local = scenario.unused_address(1, 9080);
    copy.hubctl(&["import", "reviews.default:9080", "--local", &local.to_string()]).await.unwrap();
    let calls = async || fleet::http::get_json(local, "/", Duration::from_secs(2)).await.is_ok();
    until_served_by(scenario, ORIGINAL).await;
    assert_only_served_by(scenario, ORIGINAL).await;
    assert!(!calls().await);

    step("the handover");
    scenario.ok(&["cluster", "handover", "vm"]).await;
    until_served_by(scenario, COPY).await;
    until("it calls", calls).await;
}

/// A machine's agent, paused until this is dropped. The supervisor would restart one that was killed.
struct PausedAgent(Pid);

impl PausedAgent {
    fn of(machine: &Machine) -> Self {
        let is_agent = |pid: &i32| std::fs::read_to_string(format!("/proc/{pid}/comm")).unwrap().contains("agent");
        let pid = machine.pids().into_iter().find(is_agent).and_then(Pid::from_raw).unwrap();
        kill_process(pid, Signal::STOP).unwrap();
        Self(pid)
    }
}

impl Drop for PausedAgent {
    fn drop(&mut self) {
        let _gone = kill_process(self.0, Signal::CONT);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_original_without_its_agent_keeps_the_name_while_its_gateway_serves() {
    let scenario = &Scenario::up(SMALL).await;
    let original = exporting_machine(scenario).await;
    let [old, new] = [ORIGINAL, COPY].map(|pod| scenario.application(&format!("west/{pod}")).to_string());
    let mut copy = original.copy("copy", |settings| settings.replace(&old, &new));
    let paused = PausedAgent::of(&original);
    until("its lease ends", async || scenario.cluster_row("vm").await["state"] != "live").await;

    step("the copy waits, and the tools say why");
    copy.start(&["run"]);
    assert!(!copy.until_status_shows("east still reaches").await);
    let (table, notes) = texts(&scenario.hubctl(&["cluster", "instances", "vm"]).await);
    assert!(table.contains("waiting") && notes.contains("east still reaches"), "{table}{notes}");

    step("the hub restarts, and forgets all reports");
    restart(scenario, "hub-1").await;
    for _longer_than_a_lease in 0..3 {
        assert_only_served_by(scenario, ORIGINAL).await;
    }

    step("the handover");
    scenario.ok(&["cluster", "handover", "vm"]).await;
    until_served_by(scenario, COPY).await;
    drop(paused);
    assert!(!original.until_status_shows("is fenced").await);

    step("an instance that replaces a dead one needs no handover");
    copy.kill();
    until("it is gone", async || status(scenario, "east/web", HOST).await != 200).await;
    let mut rebooted = copy.copy("rebooted", |settings| settings);
    rebooted.start(&["run"]);
    eventually("it has the name", 2 * TEST_TIMEOUT, async || rebooted.hubctl(&["status"]).await).await;
    until_served_by(scenario, COPY).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_says_why_the_hub_turns_it_away_and_a_new_token_repairs_it() {
    let scenario = &Scenario::up(SMALL).await;
    let mut machine = exporting_machine(scenario).await;
    let repair = async |machine: &Machine| {
        let line = scenario.ok(&["token", "create", "--cluster", "vm", "--machine", "--unrestricted"]).await;
        machine.hubctl(&Vec::from_iter(line.split_whitespace().skip(2))).await.unwrap();
        eventually("it is well", TEST_TIMEOUT, async || machine.hubctl(&["status"]).await).await;
        until_served_by(scenario, ORIGINAL).await;
    };

    step("it misses a rotation of the hub's root");
    machine.kill();
    scenario.ok(&["hub", "rotate-root", "--timeout=10s", "--force", "--dir", scenario.path().to_str().unwrap()]).await;
    machine.start(&["run"]);
    assert!(!machine.until_status_shows("join again with a new token").await);
    repair(&machine).await;

    step("it is removed");
    scenario.ok(&["cluster", "leave", "vm", "--force"]).await;
    assert!(!machine.until_status_shows("removed").await);
    repair(&machine).await;
}
