//! Processes of two sites, their relay and a machine hang or die. Whenever that makes a call fail, `hubctl check` fails.

use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{Machine, Scenario, eventually, routine, step};
use rand::seq::SliceRandom;
use rustix::process::{Pid, Signal, kill_process};
use tokio::time::{Duration, timeout};

const SITES: &str = "
name: faults
hub: {nodes: 1}
clusters:
  - {name: north, gateways: 1, relayFor: [east, west, vm], workloads: [{name: web}]}
  - {name: east, gateways: 1, outboundOnly: true, relays: [north], workloads: [{name: web}]}
  - name: west
    gateways: 1
    outboundOnly: true
    relays: [north]
    workloads:
      - {name: reviews, export: true, ports: [{name: http, port: 9080, protocol: http}]}
      - {name: of-vm, ports: [{name: http, port: 9080, protocol: http}]}
";
const PROCESSES: [&str; 8] = [
    "north/gateway-1",
    "east/gateway-1",
    "east/web-1/sidecar",
    "west/gateway-1",
    "west/agent",
    "west/reviews-1/sidecar",
    "west/reviews-1/app",
    "west/of-vm-1/app",
];

#[derive(Debug, Clone, Copy)]
enum Fault {
    Hang(&'static str),
    Kill(&'static str),
    /// The agent, the gateway or the sidecar of the machine.
    HangInMachine(usize),
    KillMachine,
}

impl Fault {
    async fn set(self, is_on: bool, scenario: &Scenario, machine: &mut Machine) {
        let signal = if is_on { Signal::STOP } else { Signal::CONT };
        match self {
            Self::Hang(process) => drop(scenario.fleet.signal(process, signal).await.unwrap()),
            Self::Kill(process) => drop(scenario.ok(&["fleet", if is_on { "kill" } else { "start" }, process]).await),
            Self::HangInMachine(child) => kill_process(Pid::from_raw(machine.pids()[child]).unwrap(), signal).unwrap(),
            Self::KillMachine if is_on => machine.kill(),
            Self::KillMachine => machine.start(&["run"]),
        }
    }
}

async fn calls_work(scenario: &Scenario) -> bool {
    for (from, service) in [("east/web", "reviews"), ("east/web", "db"), ("north/web", "reviews"), ("north/web", "db")]
    {
        let call = scenario.call_from(from, &format!("http://{service}.default.svc.clusterset.local:9080/"));
        let reply = timeout(Duration::from_secs(5), call.send()).await;
        if !matches!(reply, Ok(Ok(reply)) if reply.status.is_some_and(|status| status.is_success())) {
            return false;
        }
    }
    true
}

async fn check(scenario: &Scenario) -> (bool, String) {
    let output = scenario.hubctl(&["check"]).await;
    (output.status.success(), String::from_utf8(output.stdout).unwrap())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn check_reports_every_fault_that_makes_calls_fail() {
    let (mut random, rounds) = routine::seeded(6, "cargo timed check_faults::");
    let scenario = &Scenario::up(SITES).await;
    let mut machine = Machine::join(scenario, "vm", &["--relay", "north"]).await;
    let server = scenario.application("west/of-vm-1").to_string();
    machine.hubctl(&["export", "db.default:9080", "--local", &server, "--protocol=http", "--to-all"]).await.unwrap();

    let mut faults = [PROCESSES.map(Fault::Hang), PROCESSES.map(Fault::Kill)].concat();
    faults.extend((1..=3).map(Fault::HangInMachine).chain([Fault::KillMachine]));
    faults.shuffle(&mut random);
    let mut harmful = 0;
    for (fault, _) in faults.into_iter().cycle().zip(0..rounds) {
        eventually("the mesh is healthy", 3 * TEST_TIMEOUT, async || {
            let (passes, table) = check(scenario).await;
            (passes && calls_work(scenario).await).then_some(()).ok_or(table)
        })
        .await;
        step(&format!("{fault:?}"));
        fault.set(true, scenario, &mut machine).await;
        let checked = if calls_work(scenario).await { None } else { Some(check(scenario).await) };
        fault.set(false, scenario, &mut machine).await;
        if let Some((passes, table)) = checked {
            assert!(!passes, "{fault:?} makes calls fail:\n{table}");
            harmful += 1;
        }
    }
    println!("{harmful} of {rounds} faults made calls fail");
    // Calls need neither agent, and a machine's processes outlive their supervisor for a moment.
    assert!(harmful > 0 || rounds <= 4);
}
