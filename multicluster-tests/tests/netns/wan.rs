//! The cost of a bad WAN: scenarios over a fleet with `ground: netns`, each with a budget, and with results that are
//! printed as rows of docs/benchmarks.md.
//!
//! `cargo netns wan:: --nocapture`, as root. The emulator's seed is printed; the same seed makes the same decisions
//! for the same packets.

mod far;
mod fault_test;
mod gateways;
mod holes;
mod loss;
mod near;
mod nearest;
mod outbound_only;
mod rollouts;
mod shares;
mod spillover;
mod traffic;
mod udp;

use std::time::Duration;

use multicluster_tests::{Scenario, with_netns_fleet};
use parking_lot::Mutex;

/// Two clusters with two gateways each; 80 ms RTT at 100 Mbit/s.
const FILE: &str = "
name: bad-wan
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 2
    workloads:
      - {name: web, labels: {app: web, version: v1}}
      - {name: near, labels: {app: near, version: v1}, ports: [{name: http, port: 9080, protocol: http}]}
  - name: west
    gateways: 2
    workloads:
      - name: reviews
        labels: {app: reviews, version: v1}
        export: true
        ports:
          - {name: http, port: 9080, protocol: http}
          - {name: grpc, port: 9090, protocol: grpc}
          - {name: tcp, port: 9000, protocol: tcp}
wan:
  - {between: [east, west], delay: 40ms, rate: 100mbit, queue: 1mb}
";

const fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

/// One scenario at a time: a measurement must not share the machine with another one.
fn run_exclusively(scenario_test: impl FnOnce()) {
    static ALONE: Mutex<()> = Mutex::new(());
    let _alone = ALONE.lock();
    scenario_test();
}

/// A scenario over the fleet of [`FILE`].
fn on_wan(test: impl AsyncFnOnce(&Scenario) + Send) {
    run_exclusively(|| {
        with_netns_fleet(FILE, async |scenario| {
            say_seed(scenario);
            test(scenario).await;
        });
    });
}

fn say_seed(scenario: &Scenario) {
    let link = scenario.fleet.wan("east", "west").expect("there is a link");
    let status = scenario.fleet.request_wan(link, &wan::Request::Show {}).expect("the emulator answers");
    println!("seed of the emulator: {}", status.seed);
}
