//! A fleet in which every hop has an alternative, faults that make one hop fall silent, and calls that count what that costs.

#![expect(clippy::expect_used, clippy::unwrap_used, reason = "whatever fails here is a failed test")]

mod calls;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use tokio::time::sleep;

pub use self::calls::{Caller, HTTP_PORT, Kind, Sample, TCP_PORT};
use crate::{LongFlow, Scenario};

/// The service in `west` and `north`.
pub const REMOTE: &str = "api";
/// The service in `east`.
pub const LOCAL: &str = "local";

/// The fleet file. With `has_peers`, each workload and gateway has a twin without a sidecar, whose name begins with `e`.
pub fn fleet(has_peers: bool) -> String {
    let ports = format!(
        "ports: [{{name: http, port: {HTTP_PORT}, protocol: http}}, {{name: tcp, port: {TCP_PORT}, protocol: tcp-server-first}}]"
    );
    let peers = |workloads: String| if has_peers { workloads } else { String::new() };
    let local = peers(format!(", {{name: eweb, mesh: false}}, {{name: e{LOCAL}, replicas: 3, mesh: false, {ports}}}"));
    let remote = peers(format!(
        ", {{name: egateway, replicas: 2, mesh: false}}, {{name: e{REMOTE}, replicas: 2, mesh: false, {ports}}}"
    ));
    let exported = |name, replicas| format!("{{name: {name}, replicas: {replicas}, export: true, {ports}}}");

    format!(
        "
name: stalls
hub: {{nodes: 1}}
clusters:
  - {{name: east, gateways: 2, workloads: [{{name: web}}, {of_east}{local}]}}
  - {{name: west, gateways: 2, workloads: [{of_others}{remote}]}}
  - {{name: north, gateways: 2, workloads: [{of_others}{remote}]}}
wan: [{{between: [east, west], delay: 20ms}}, {{between: [east, north], delay: 20ms}}]
",
        of_east = exported(LOCAL, 3),
        of_others = exported(REMOTE, 2),
    )
}

/// What falls silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The link to `west` drops everything.
    Link,
    /// It drops only what goes to `west`.
    LinkOneWay,
    /// It drops only the UDP that goes there.
    UdpOneWay,
    /// A gateway of `west` freezes.
    RemoteGateway,
    /// A gateway of `east` freezes.
    LocalGateway,
    /// A pod of `west` drops all packets.
    RemotePod,
    /// The sidecar of a pod of `west` freezes.
    RemoteSidecar,
    /// One of three pods of `east` drops all packets.
    LocalPod,
    /// The sidecar of one freezes.
    LocalSidecar,
}

impl Fault {
    /// Every fault, with its name in tables.
    pub const ALL: [(Self, &str); 9] = [
        (Self::Link, "a link drops everything"),
        (Self::LinkOneWay, "a link is dead in one direction"),
        (Self::UdpOneWay, "UDP is blocked in one direction"),
        (Self::RemoteGateway, "a remote gateway freezes"),
        (Self::LocalGateway, "a local gateway freezes"),
        (Self::RemotePod, "a remote pod is cut off"),
        (Self::RemoteSidecar, "a remote sidecar freezes"),
        (Self::LocalPod, "a local pod is cut off"),
        (Self::LocalSidecar, "a local sidecar freezes"),
    ];

    /// The service whose calls it affects.
    pub fn service(self) -> &'static str {
        if matches!(self, Self::LocalPod | Self::LocalSidecar) { LOCAL } else { REMOTE }
    }

    /// The process of Isthmus that it freezes, and the pod of the peers that do the same work.
    pub fn frozen(self) -> Option<(&'static str, Option<&'static str>)> {
        match self {
            Self::RemoteGateway => Some(("west/gateway-1", Some("west/egateway-1"))),
            Self::LocalGateway => Some(("east/gateway-1", None)),
            Self::RemoteSidecar => Some(("west/api-1/sidecar", Some("west/eapi-1"))),
            Self::LocalSidecar => Some(("east/local-1/sidecar", Some("east/elocal-1"))),
            Self::Link | Self::LinkOneWay | Self::UdpOneWay | Self::RemotePod | Self::LocalPod => None,
        }
    }

    /// Begins or ends the fault, for Isthmus and for the peers with these process ids.
    pub async fn set(self, scenario: &Scenario, is_on: bool, frozen_peers: &[i32]) {
        let cut_off = async |namespaces: &[&str], what: &str| {
            let existing = namespaces.iter().filter(|it| it.ends_with("fabric") || scenario.fleet.pod(it).is_ok());
            let set = async |namespace: &&str| match is_on {
                true => scenario.partition(namespace, &[what]).await,
                false => scenario.remove_partition(namespace).await,
            };
            futures_util::future::join_all(existing.map(set)).await;
        };
        let blackhole = if is_on { "blackhole=on" } else { "blackhole=off" };

        match self {
            Self::Link => set_wan(scenario, "west", blackhole),
            Self::LinkOneWay => set_wan(scenario, "west", &format!("east-to-west {blackhole}")),
            Self::UdpOneWay => cut_off(&["west/fabric"], "iifname \"wan*\" meta l4proto udp").await,
            Self::RemotePod => cut_off(&["west/api-1", "west/eapi-1"], "iifname eth0").await,
            Self::LocalPod => cut_off(&["east/local-1", "east/elocal-1"], "iifname eth0").await,
            Self::RemoteGateway | Self::LocalGateway | Self::RemoteSidecar | Self::LocalSidecar => {
                let ours = self.frozen().map(|(process, _)| pid_of(scenario, process));
                ours.iter().chain(frozen_peers).for_each(|pid| freeze(*pid, is_on));
            }
        }
    }
}

/// What makes answers late although nothing is broken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FalseAlarm {
    /// Eight busy threads for each CPU.
    StarvedMachine,
    /// Both links vary by up to their delay.
    Jitter,
    /// One proxy after the other stands still for 300 ms.
    Pauses,
    /// Downloads fill both links.
    Bulk,
}

impl FalseAlarm {
    /// Every kind, with its name in tables.
    pub const ALL: [(Self, &str); 4] = [
        (Self::StarvedMachine, "a starved machine"),
        (Self::Jitter, "jitter of 20 ms"),
        (Self::Pauses, "pauses of 300 ms"),
        (Self::Bulk, "downloads that fill the links"),
    ];

    /// Keeps it up while `work` runs. `remote` calls [`REMOTE`].
    pub async fn during<T>(self, scenario: &Scenario, remote: &Caller, work: impl Future<Output = T>) -> T {
        let set_links = |words| ["west", "north"].into_iter().for_each(|cluster| set_wan(scenario, cluster, words));
        match self {
            Self::StarvedMachine => starved(work).await,
            Self::Pauses => paused(scenario, work).await,
            Self::Jitter => {
                set_links("jitter=20ms");
                let result = work.await;
                set_links("jitter=0ms");
                result
            }
            Self::Bulk => {
                set_links("rate=20mbit");
                let downloads = [(); 4].map(|()| remote.download());
                let result = work.await;
                assert!(downloads.iter().all(|it: &LongFlow| it.arrivals() > 0), "a download has not begun");
                drop(downloads);
                set_links("rate=10gbit");
                result
            }
        }
    }
}

async fn starved<T>(work: impl Future<Output = T>) -> T {
    let is_over = Arc::new(AtomicBool::new(false));
    for _ in 0..8 * std::thread::available_parallelism().map_or(1, usize::from) {
        let is_over = Arc::clone(&is_over);
        // The limit ends the threads of a test that has failed.
        let began = std::time::Instant::now();
        std::thread::spawn(move || while !is_over.load(Ordering::Relaxed) && began.elapsed().as_secs() < 300 {});
    }

    let result = work.await;
    is_over.store(true, Ordering::Relaxed);
    result
}

async fn paused<T>(scenario: &Scenario, work: impl Future<Output = T>) -> T {
    const PAUSE: Duration = Duration::from_millis(300);
    let of_servers = Fault::ALL.iter().filter_map(|(fault, _)| Some(fault.frozen()?.0));
    let pids = Vec::from_iter(of_servers.chain(["east/web-1/sidecar"]).map(|it| pid_of(scenario, it)));

    let pause = async {
        for pid in pids.iter().cycle() {
            for is_frozen in [true, false] {
                freeze(*pid, is_frozen);
                sleep(PAUSE).await;
            }
        }
    };
    let result = tokio::select! {
        result = work => result,
        () = pause => unreachable!("the cycle has no end"),
    };

    pids.iter().for_each(|pid| freeze(*pid, false));
    result
}

fn set_wan(scenario: &Scenario, cluster: &str, words: &str) {
    scenario.fleet.set_wan("east", cluster, words.split_whitespace()).unwrap();
}

fn pid_of(scenario: &Scenario, process: &str) -> i32 {
    scenario.fleet.record(process).expect("it runs").pid
}

fn freeze(pid: i32, is_frozen: bool) {
    kill_process(Pid::from_raw(pid).unwrap(), if is_frozen { Signal::STOP } else { Signal::CONT }).unwrap();
}
