//! What outbound-only clusters cost: a reverse path, a machine member, and many idle sites at one gateway.

mod idle_caller;
mod idle_traffic;

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use admin_api::gateway::GetPaths;
use fleet::plan::{ProcessKind, at, port};
use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{Machine, Scenario, eventually, step, with_netns_fleet};
use tokio::time::sleep;

use super::arguments::{Arguments, Part};
use super::load::{self, Client};
use super::ratios::{GBIT, REQUESTS};
use super::report::{Report, Table};
use super::setup::{self, OUR_CLIENT};
use super::usage;

const SITES: usize = 200;
const GATEWAY: &str = "central/gateway-1";
/// Two intervals of the probes of an idle path.
const IDLE_TIME: Duration = Duration::from_secs(10);
const CENTRAL: &str = "{name: sites, hub: {nodes: 1}, clusters: [{name: central, workloads: [
  {name: api, export: true, ports: [{name: http, port: 9080, protocol: http}]}]}]}";
/// Without pods, so that a site needs no sidecar.
const EXPORT: &str = "{apiVersion: v1, kind: Service, metadata: {name: NAME}, spec: {ports: [{port: 80}]}}\n---
{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceExport, metadata: {name: NAME, annotations: {isthmus.dev/export-to: central}}}";

pub(crate) fn measure(arguments: &Arguments) -> Report {
    let files = setup::files();
    let mut tables = Vec::new();
    if arguments.wants("path") {
        with_netns_fleet(&setup::fleet(files.path(), Part::Sites), async |it| tables.push(paths(it, arguments).await));
    }
    tokio::runtime::Runtime::new().expect("a runtime").block_on(async {
        if arguments.wants("machine") {
            tables.push(machine(&Scenario::up(CENTRAL).await, arguments).await);
        }
        if arguments.wants(idle_traffic::CASE) {
            let scenario = &Scenario::up(CENTRAL).await;
            tables.push(idle_traffic::measure(scenario, &used_machine(scenario, "vm").await, arguments.rounds).await);
        }
        if arguments.wants(idle_caller::CASE) {
            tables.push(idle_caller::measure(arguments.rounds).await);
        }
        if arguments.wants("idle sites") {
            tables.push(idle_sites(&Scenario::up(CENTRAL).await, arguments).await);
        }
    });
    Report { tables, svg: None }
}

async fn paths(scenario: &Scenario, arguments: &Arguments) -> Table {
    let mut table = Table::new("HTTP/1.1 without delay");
    let mut cases = [("normal path", "far"), ("reverse path", "inside")];
    for round in 0..arguments.rounds as usize {
        for (case, service) in cases {
            let url = format!("http://{service}.default.svc.clusterset.local:9080/");
            let requests = load::saturate(scenario, (OUR_CLIENT, &url), Client::Http1, arguments.seconds).await;
            assert_eq!(requests.failed, 0.0, "{case}");
            table.add(case, REQUESTS, requests.per_second);
            table.add(
                case,
                GBIT,
                load::bulk(scenario, OUR_CLIENT, &format!("{url}big"), arguments.seconds).await.mbit / 1e3,
            );
        }
        for column in [REQUESTS, GBIT] {
            let ratio = table.rounds("reverse path", column)[round] / table.rounds("normal path", column)[round];
            table.add("reverse ÷ normal", column, ratio);
        }
        cases.reverse();
    }
    table
}

async fn machine(scenario: &Scenario, arguments: &Arguments) -> Table {
    let mut table = Table::new("all processes of an idle machine");
    let is_shared = |kind| [ProcessKind::Agent, ProcessKind::Gateway, ProcessKind::Sidecar].contains(&kind);
    let central: Vec<_> =
        scenario.fleet.plan().processes().into_iter().filter(|it| is_shared(it.kind)).map(|it| it.name).collect();
    for round in 0..arguments.rounds {
        let machine = used_machine(scenario, &format!("vm-{round}")).await;
        let processes: Vec<_> = machine.pids().into_iter().map(|pid| ("machine".to_owned(), pid)).collect();
        let ((), used) = usage::during(&processes, sleep(IDLE_TIME)).await;
        // They run the same programs, and would be charged a part of their pages.
        scenario.fleet.terminate(&central).await.expect("they stop");
        let case = "machine with one export and one import";
        table.add(case, "PSS, MiB", machine.pids().into_iter().map(usage::proportional_mib).sum());
        table.add(case, "without pages of files, MiB", used.iter().map(|it| it.anonymous_mib).sum());
        table.add(case, "% of a core", percent_of_a_core(&used));
        table.add(case, "wake-ups a second", used.iter().map(wake_ups).sum());
        table.add(case, "of them, the supervisor's", wake_ups(&used[0]));
        machine.hubctl(&["leave"]).await.expect("it leaves");
        scenario.fleet.start_again(&central).await.expect("they start");
    }
    table
}

/// A machine with one export and one import, through which a request has passed.
async fn used_machine(scenario: &Scenario, name: &str) -> Machine {
    let machine = Machine::join(scenario, name, &[]).await;
    let local = scenario.unused_address(1, 9080).to_string();
    machine.hubctl(&["import", "api.default:9080", "--local", &local]).await.expect("imported");
    machine
        .hubctl(&["export", "again.default:80", "--local", &local, "--protocol=http", "--to-all"])
        .await
        .expect("exported");
    eventually("a request passes both", TEST_TIMEOUT, async || {
        let outcome = scenario.get_from("central/api", "http://again.default.svc.clusterset.local/", &[]).await;
        (outcome.status == 200).then_some(()).ok_or(outcome.body)
    })
    .await;
    machine
}

async fn idle_sites(scenario: &Scenario, arguments: &Arguments) -> Table {
    step("the sites join");
    let mut sites = Vec::new();
    for number in 0..SITES {
        let name = format!("site-{number}");
        let site = Machine::join(scenario, &name, &[]).await;
        std::fs::write(site.directory.join("manifests/export.yaml"), EXPORT.replace("NAME", &name)).expect("written");
        sites.push(site);
    }
    let admin = at(scenario.fleet.cluster("central").expect("planned").gateways[0].ip, port::ADMIN);
    until_all_are_connected(admin).await;
    let mut table = Table::new("one gateway");
    let case = &format!("{SITES} idle sites that import and export");
    for _ in 0..arguments.rounds {
        step("the gateway is killed");
        scenario.ok(&["fleet", "kill", GATEWAY]).await;
        let restarted = Instant::now();
        let gateway = [(GATEWAY.to_owned(), scenario.fleet.start(GATEWAY, TEST_TIMEOUT).await.expect("it starts").pid)];
        until_all_are_connected(admin).await;
        let reconnected = restarted.elapsed();
        // The connections over TCP that were dialled meanwhile close.
        sleep(IDLE_TIME * 2).await;
        let ((), used) = usage::during(&gateway, sleep(IDLE_TIME)).await;
        table.add(case, "resident MiB", used[0].resident_mib);
        table.add(case, "% of a core", percent_of_a_core(&used));
        table.add(case, "s until all are back after a crash", reconnected.as_secs_f64());
    }
    table
}

async fn until_all_are_connected(admin: SocketAddr) {
    eventually("every site is connected", TEST_TIMEOUT * 3, async || {
        let paths = fleet::http::get_document(admin, &GetPaths::default(), TEST_TIMEOUT)
            .await
            .map_err(|error| error.to_string())?;
        let usable = paths.iter().filter(|path| path.usable).count();
        (usable == SITES).then_some(()).ok_or_else(|| format!("{usable} are"))
    })
    .await;
}

fn wake_ups(used: &usage::Usage) -> f64 {
    used.switches / IDLE_TIME.as_secs_f64()
}

fn percent_of_a_core(used: &[usage::Usage]) -> f64 {
    100.0 * super::requests::cpu_seconds(used) / IDLE_TIME.as_secs_f64()
}
