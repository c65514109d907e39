//! The bytes that an idle machine exchanges with the rest of the mesh.

use std::time::Duration;

use fleet::plan::port;
use multicluster_tests::{Machine, Scenario, require_tool, texts};
use tokio::process::Command;

use crate::report::Table;

pub(super) const CASE: &str = "idle traffic";
/// The connections that the first request has opened close within this time.
const WARM_UP: Duration = Duration::from_secs(100);
/// A multiple of all intervals at which an idle machine sends.
const SECONDS: u32 = 120;
const SECONDS_PER_MONTH: f64 = 30.0 * 24.0 * 3600.0;
const ETHERNET_HEADER: u32 = 14;

pub(super) async fn measure(scenario: &Scenario, machine: &Machine, rounds: u32) -> Table {
    tokio::time::sleep(WARM_UP).await;
    let hub = scenario.fleet.plan().hub[0].ip.to_string();
    let gateway = scenario.fleet.cluster("central").expect("planned").gateways[0].ip;
    let with_gateway = format!("host {gateway} and port {}", port::QUIC);
    let mut table = Table::new("a machine, GB in 30 days");
    for _ in 0..rounds {
        let with_hub = format!("host {hub} and port ({})", local_ports(machine, &hub).await.join(" or "));
        let (hub, gateway) = tokio::join!(gigabytes_a_month(&with_hub), gigabytes_a_month(&with_gateway));
        table.add(CASE, "with the hub", hub);
        table.add(CASE, "with one gateway", gateway);
        table.add(CASE, "total", hub + gateway);
    }
    table
}

/// The ports of the machine's TCP connections to an address. The fleet's own agent has the same source address.
async fn local_ports(machine: &Machine, to: &str) -> Vec<String> {
    let (sockets, _) = texts(&Command::new("ss").args(["-Htnp", "dst", to]).output().await.expect("ss runs"));
    let pids = machine.pids();
    let own = sockets.lines().filter(|line| pids.iter().any(|pid| line.contains(&format!("pid={pid},"))));
    own.filter_map(|line| Some(line.split_whitespace().nth(3)?.rsplit_once(':')?.1.to_owned())).collect()
}

/// Counts the IP packets that match a filter of tcpdump, in both directions and with their headers.
async fn gigabytes_a_month(filter: &str) -> f64 {
    let mut command = Command::new("timeout");
    command.arg(SECONDS.to_string()).arg(require_tool("tcpdump"));
    command.args(["--interface=lo", "--immediate-mode", "--snapshot-length=128", "-enq", filter]);
    let (packets, errors) = texts(&command.output().await.expect("tcpdump runs"));
    let length = |line: &str| line.split_once(", length ")?.1.split_once(':')?.0.parse::<u32>().ok();
    let bytes: u32 = packets.lines().filter_map(length).map(|frame| frame - ETHERNET_HEADER).sum();
    assert!(bytes > 0 && errors.contains("\n0 packets dropped"), "{filter}: {errors}");
    f64::from(bytes) / f64::from(SECONDS) * SECONDS_PER_MONTH / 1e9
}
