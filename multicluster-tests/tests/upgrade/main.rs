//! The released programs beside those of this build. `multicluster-tests/upgrade.sh` builds the former and runs this.

#![expect(clippy::expect_used, clippy::unwrap_used, reason = "whatever fails here is a failed test")]

mod exported_host;
mod hub_nodes;
mod mixed;

use std::ops::Range;
use std::time::Duration;

use fleet::load::{LoadProcess, RequestRecord};
use fleet::plan::ProcessKind::{Agent, Dns, Gateway, Hub, Sidecar};
use multicluster_tests::{REVIEWS, Scenario, call_once, eventually, scopes, step};
use rand::SeedableRng;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

use hub_nodes::HubNodes;
use mixed::{Build, MixedFleet, TEST_TIMEOUT, holds};

/// Two of everything that a request needs.
const FLEET: &str = "
name: upgrade
mesh: demo
hub: {nodes: 3}
clusters:
  - name: east
    gateways: 2
    workloads: [{name: web, labels: {app: web}, replicas: 2}]
  - name: west
    gateways: 2
    workloads:
      - {name: reviews, labels: {app: reviews}, replicas: 2, export: true, ports: [{name: http, port: 9080, protocol: http}]}
";
const POLICY: &str = "apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nmetadata: {name: no-admin}\n\
                      spec: {action: DENY, rules: [{to: [{operation: {ports: ['9080'], paths: [/admin]}}]}]}\n";
/// Requests a second of each client.
const RATE: u32 = 20;

struct Client {
    sidecar: String,
    load: LoadProcess,
    /// When its own sidecar restarted.
    excused: Vec<Range<Duration>>,
}

impl Client {
    async fn start(fleet: &MixedFleet, pod: &str) -> Self {
        let load = fleet.with(Build::Current).start_load(pod, &format!("http://{REVIEWS}:9080/"), RATE).await.unwrap();
        Self { sidecar: format!("{pod}/sidecar"), load, excused: Vec::new() }
    }

    async fn assert_nothing_failed(self) {
        let records = self.load.stop().await.unwrap();
        let is_excused =
            |it: &&RequestRecord| self.excused.iter().any(|away| it.due < away.end && it.due + it.latency > away.start);
        let (excused, failed): (Vec<_>, Vec<_>) =
            records.iter().filter(|it| it.outcome != Ok(200)).partition(is_excused);
        println!("{}: {} requests, {} failed while it restarted", self.sidecar, records.len(), excused.len());
        assert!(failed.is_empty() && records.len() > 2 * excused.len(), "{failed:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_released_fleet_goes_forth_back_and_forth_under_load() {
    let seed = std::env::var("ISTHMUS_SEED").map_or_else(|_| rand::random(), |seed| seed.parse().expect("a number"));
    println!("REPRODUCE WITH: ISTHMUS_SEED={seed} multicluster-tests/upgrade.sh");
    let random = &mut StdRng::seed_from_u64(seed);
    let fleet = &MixedFleet { scenario: Scenario::up_with(&Build::Released.binaries(), FLEET).await };
    let mut hub = HubNodes::prepare(fleet).await;
    fleet.scenario.apply("west", POLICY).await;
    let mut clients = [Client::start(fleet, "east/web-1").await, Client::start(fleet, "east/web-2").await];

    for build in [Build::Current, Build::Released, Build::Current] {
        let mut processes = fleet.processes(&[Hub, Agent, Gateway, Dns, Sidecar]);
        processes.shuffle(random);
        for process in &processes {
            step(&format!("{process} becomes {build:?}, {:.1?} into the load", clients[0].load.elapsed()));
            let own = clients.iter_mut().find(|client| client.sidecar == *process).map(|it| (it.load.elapsed(), it));
            fleet.replace(process, build).await;
            if let Some((since, client)) = own {
                client.excused.push(since..client.load.elapsed());
            }
            if process.starts_with("hub-") {
                hub.exercise_if_mixed().await;
            }
            hub.agree().await;
            fleet.announce(hub.writes()).await;
            assert_skew_is_named(fleet, &fleet.check(Build::Current).await);
            assert_eq!(call_once(&fleet.scenario.call("9080/admin")).await.status, 403);
        }
        fleet.check(Build::Released).await;
    }

    step("the feature level is raised");
    hub.close_the_way_back().await;
    fleet.announce(hub.writes()).await;
    for client in clients {
        client.assert_nothing_failed().await;
    }
}

fn assert_skew_is_named(fleet: &MixedFleet, checked: &str) {
    let runs = |kinds, build| fleet.processes(kinds).iter().any(|process| fleet.build_of(process) == build);
    let names = |hop| checked.lines().any(|line| line.contains(hop) && line.contains("version skew"));
    assert_eq!(names("hub: versions"), runs(&[Hub], Build::Current) && runs(&[Hub], Build::Released), "{checked}");
    if runs(&[Agent], Build::Current) {
        assert_eq!(names("clusters: versions"), runs(&[Agent, Gateway, Dns, Sidecar], Build::Released), "{checked}");
    }
}

/// `fleet.json`, credentials, the agents' state and the proxies' caches. The hub of a new fleet has the latest level.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_released_programs_read_the_files_of_a_new_fleet() {
    let fleet = &MixedFleet { scenario: Scenario::up(multicluster_tests::SMALL).await };
    fleet.scenario.apply("west", POLICY).await;
    fleet.scenario.get("9080/").await;
    fleet.check(Build::Released).await;
    for process in fleet.processes(&[Hub, Agent]) {
        fleet.stop(&process).await;
    }

    step("proxies on their caches");
    let released = fleet.with(Build::Released);
    for (process, cached) in [
        ("east/web-1/sidecar", "default/reviews"),
        ("east/gateway-1", "default/reviews"),
        ("east/dns", "default/reviews"),
        ("west/reviews-1/sidecar", "no-admin"),
    ] {
        fleet.stop(process).await;
        released.spawn(&released.process(process).unwrap()).unwrap();
        eventually(process, TEST_TIMEOUT, async || {
            let view = fleet.admin(process, "/debug/view").await?.to_string();
            holds(view.contains(cached), &view)
        })
        .await;
        assert!(!fleet.log(process).contains("is ignored"), "{}", fleet.log(process));
    }

    step("agents without a hub, then with one");
    for agent in fleet.processes(&[Agent]) {
        fleet.start(&agent, Build::Released).await;
    }
    // `hubctl check` fails without a hub.
    let proxies = async || fleet.hubctl(Build::Released, &["proxy-status"]).await;
    eventually("every proxy is connected", TEST_TIMEOUT, proxies).await;
    assert_eq!(call_once(&fleet.scenario.call("9080/admin")).await.status, 403);
    fleet.start("hub-1", Build::Current).await;
    fleet.check(Build::Released).await;
    fleet.announce(1).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_released_member_serves_an_outbound_only_cluster_and_gets_its_revocations() {
    let file = multicluster_tests::SMALL.replace("name: east", "name: east\n    outboundOnly: true");
    // The released hub cannot open the data of a new one, so it must create the hub.
    let programs = tempfile::tempdir().unwrap();
    for name in fleet::handle::BINARIES.iter().chain(&["hubctl"]) {
        let build = if *name == "isthmus-hub" { Build::Released } else { Build::Current };
        std::os::unix::fs::symlink(build.binaries().join(name), programs.path().join(name)).unwrap();
    }
    let fleet = &MixedFleet { scenario: Scenario::up_with(programs.path(), &file).await };
    for process in fleet.processes(&[Agent, Gateway, Dns, Sidecar]).iter().filter(|it| !it.starts_with("east/")) {
        fleet.replace(process, Build::Released).await;
    }
    fleet.check(Build::Current).await;
    fleet.scenario.get("9080/").await;
    let east = fleet.scenario.fleet.layout.agent("east");
    let id = "spiffe://east.demo/ns/default/sa/web";
    fleet.scenario.ok(&["trust", "revoke", id, "--data", east.to_str().unwrap()]).await;
    assert_eq!(fleet.admin("west/agent", "/debug/imports").await.unwrap()["refused"], serde_json::json!([]));
    eventually("the released agent serves the revocation", TEST_TIMEOUT, async || {
        let revoked = fleet.admin("west/agent", "/debug/revocations").await?["refused_ids"].to_string();
        holds(revoked.contains(id), &revoked)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_scope_restricts_a_released_member() {
    let fleet = &MixedFleet { scenario: Scenario::up(scopes::FLEET).await };
    let build = |process: &str| if process.starts_with("acme/") { Build::Released } else { Build::Current };
    for process in fleet.processes(&[Agent, Gateway, Dns, Sidecar]).iter().filter(|it| build(it) == Build::Released) {
        fleet.replace(process, Build::Released).await;
    }
    scopes::assert_enforced(&fleet.scenario, async |process| fleet.start(process, build(process)).await).await;
    let said = fleet.hubctl(Build::Current, &["cluster", "scope", "partner", "--may-import=shop"]).await.unwrap();
    assert!(!said.contains("warning"), "{said}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_dry_run_of_an_evacuation_is_complete_with_released_processes() {
    let fleet = &MixedFleet { scenario: Scenario::up(multicluster_tests::SMALL).await };

    for process in ["west/reviews-1/sidecar", "east/agent"] {
        fleet.replace(process, Build::Released).await;
        let said = fleet.hubctl(Build::Current, &["drain", "west", "--all", "--dry-run"]).await.unwrap_err();
        assert!(said.contains("default/reviews") && !said.contains("incomplete"), "{process}: {said}");
    }
}
