//! Exports and members come and go, and the memory of the processes does not grow with that history.
//!
//! `ISTHMUS_ROUNDS=20 cargo timed history:: -- --nocapture` for the long run.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use admin_api::agent::GetImports;
use multicluster_tests::{SMALL, Scenario, eventually, step};
use serde_json::{Value, json};

/// Number of exports that one round creates and deletes.
const EXPORTS: usize = 500;
/// Number of exports in each round that the sidecar calls.
const CALLED: usize = 20;
/// Number of members that join and leave in one round.
const MEMBERS: usize = 15;
/// Number of warm-up rounds, which fill the allocators' caches and are not measured.
const WARM_ROUNDS: usize = 3;
const PROCESSES: [&str; 7] =
    ["hub-1", "west/agent", "east/agent", "west/gateway-1", "east/gateway-1", "east/web-1/sidecar", "east/dns"];
const TEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Memory growth that any process is allowed for heap fragmentation, in bytes.
const SLACK: u64 = 8 << 20;
/// Memory growth that the hub is allowed for the recent changes that it keeps for watches, and for the caches and
/// buffers of its storage, in bytes.
const HUB_CACHES: u64 = 96 << 20;
/// Memory that the hub and the agents may keep for each deleted export while its address is reserved, in bytes.
const RESERVED_ADDRESS: u64 = 2 << 10;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleted_exports_and_members_leave_little_in_any_process() {
    let _alone = crate::MACHINE.lock().await;
    let rounds: usize = std::env::var("ISTHMUS_ROUNDS").map_or(4, |it| it.parse().unwrap());
    let scenario = &Scenario::up(SMALL).await;

    step("warm");
    for round in 0..WARM_ROUNDS {
        come_and_go(scenario, round).await;
    }
    let before = memory(scenario);

    step(&format!("{} exports and {} members", rounds * EXPORTS, rounds * MEMBERS));
    for round in WARM_ROUNDS..WARM_ROUNDS + rounds {
        come_and_go(scenario, round).await;
    }

    step("the allocators return what is free");
    let is_within_bounds = async || {
        let after = memory(scenario);
        let has_grown = |process: &&str| after[process] > before[process] + allowance(process, rounds * EXPORTS);
        match PROCESSES.into_iter().find(has_grown) {
            Some(process) => Err(format!("{process} had {} bytes, and has {}", before[process], after[process])),
            None => Ok(after),
        }
    };
    let after = eventually("no process keeps more than it may", TEST_TIMEOUT, is_within_bounds).await;

    for process in PROCESSES {
        println!("{process}: {} MiB before, {} MiB after", before[process] >> 20, after[process] >> 20);
    }
}

/// Returns the bytes by which a process may have grown after this many exports were deleted, as documented in
/// docs/reference/limits.md.
fn allowance(process: &str, exports: usize) -> u64 {
    let reserved = exports as u64 * RESERVED_ADDRESS;
    match process {
        "hub-1" => SLACK + HUB_CACHES + reserved,
        "west/agent" | "east/agent" => SLACK + reserved,
        _ => SLACK,
    }
}

async fn come_and_go(scenario: &Scenario, round: usize) {
    let file = scenario.fleet.layout.manifests("west").join("previews.yaml");
    let mut objects = exports(round);
    objects.extend(fleet::manifests::selected_slices(scenario.fleet.cluster("west").unwrap(), &objects).wanted);
    let text = Vec::from_iter(objects.iter().map(Value::to_string)).join("\n---\n");

    identity::files::write_private(&file, text.as_bytes()).unwrap();
    until_imported(scenario, EXPORTS).await;

    for number in 0..CALLED {
        let url = format!("http://preview-{round}-{number}.default.svc.clusterset.local:9080/");
        let is_answered = async || match scenario.get_from("east/web", &url, &[]).await.status {
            200 => Ok(()),
            status => Err(format!("status {status}")),
        };
        eventually("a preview answers", TEST_TIMEOUT, is_answered).await;
    }

    let join_and_leave = async |number: usize| {
        let name = format!("site-{round}-{number}");
        let data = scenario.test_file(&name).display().to_string();
        let line = scenario.ok(&["token", "create", "--cluster", &name]).await;
        let command = line.split_whitespace().skip(1).take_while(|word| *word != "--data");
        scenario.ok(&Vec::from_iter(command.chain(["--data", &data]))).await;
        scenario.ok(&["cluster", "leave", &name, "--force"]).await;
    };
    futures_util::future::join_all((0..MEMBERS).map(join_and_leave)).await;

    std::fs::remove_file(file).unwrap();
    until_imported(scenario, 0).await;
}

/// Returns the Services of a round, which all select the pod of `reviews`, and their exports.
fn exports(round: usize) -> Vec<Value> {
    let pair = |number| {
        let metadata = json!({"name": format!("preview-{round}-{number}"), "namespace": "default"});
        let spec = json!({"selector": {"app": "reviews"}, "ports": [{"name": "http", "port": 9080}]});
        [
            json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec}),
            json!({"apiVersion": "multicluster.x-k8s.io/v1alpha1", "kind": "ServiceExport", "metadata": metadata}),
        ]
    };
    (0..EXPORTS).flat_map(pair).collect()
}

/// Waits until east's proxies have imported this many of the `preview-*` Services.
async fn until_imported(scenario: &Scenario, expected: usize) {
    let admin = SocketAddr::new(scenario.fleet.process("east/agent").unwrap().address.ip(), fleet::plan::port::ADMIN);
    let has_arrived = async || {
        let imports = fleet::http::get_document(admin, &GetImports, TEST_TIMEOUT).await.map_err(|it| it.to_string())?;
        let exports = imports.clusters.iter().flat_map(|cluster| &cluster.exports);
        let count = exports.filter(|it| it.present && it.service.starts_with("default/preview-")).count();
        if count == expected { Ok(()) } else { Err(format!("{count} are imported")) }
    };

    eventually("east follows west's exports", TEST_TIMEOUT, has_arrived).await;
    scenario.wait_until_acknowledged("east").await;
}

fn memory(scenario: &Scenario) -> BTreeMap<&'static str, u64> {
    PROCESSES.map(|process| (process, scenario.memory(process).anonymous)).into()
}
