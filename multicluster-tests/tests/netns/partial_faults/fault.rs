//! Breaks one direction of one hop of one gateway, on the way from `east` to `west`.

use std::net::Ipv4Addr;

use multicluster_tests::{Scenario, binaries, eventually, network_file};
use tokio::process::{Child, Command};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Hop {
    Client,
    TunnelsOfClient,
    TunnelsOfServer,
    /// Only TCP between the gateways. A delay affects QUIC too.
    Lanes,
    Pods,
}

impl Hop {
    pub(super) const ALL: [Self; 5] =
        [Self::Client, Self::TunnelsOfClient, Self::TunnelsOfServer, Self::Lanes, Self::Pods];
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Effect {
    Drop,
    Refuse,
    /// 150 ms.
    Delay,
    /// 30 % of the packets.
    Lose,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Fault {
    pub(super) hop: Hop,
    pub(super) effect: Effect,
    /// The index of the gateway in its cluster.
    pub(super) gateway: usize,
    /// Whether it affects the packets to the gateway, or those from it.
    pub(super) is_inbound: bool,
}

#[derive(Clone)]
struct Host {
    namespace: String,
    ip: Ipv4Addr,
}

#[derive(Default)]
pub(super) struct Injected {
    filtered: std::collections::BTreeSet<String>,
    emulators: Vec<Child>,
}

impl Fault {
    pub(super) async fn inject(self, scenario: &Scenario) -> Injected {
        let mut injected = Injected::default();
        if matches!(self.effect, Effect::Delay) {
            stop_tracking_lanes(scenario).await;
        }
        let (gateway, peers) = self.hosts(scenario);
        for (index, peer) in peers.iter().enumerate() {
            let [from, to] = if self.is_inbound { [peer, &gateway] } else { [&gateway, peer] };
            let verdicts: &[&str] = match self.effect {
                Effect::Drop => &["drop"],
                Effect::Refuse => &["meta l4proto tcp reject with tcp reset", "reject"],
                Effect::Lose => &["numgen random mod 100 < 30 drop"],
                Effect::Delay => {
                    injected.emulators.push(delay(scenario, from, to, index).await);
                    continue;
                }
            };
            let protocol = if self.hop == Hop::Lanes { "meta l4proto tcp" } else { "" };
            let mut script =
                "add table inet cut; add chain inet cut in { type filter hook input priority -10 ; }".to_owned();
            for verdict in verdicts {
                script.push_str(&format!("; add rule inet cut in ip saddr {} {protocol} {verdict}", from.ip));
            }
            scenario.ok(&["fleet", "exec", &to.namespace, "--", "nft", &script]).await;
            injected.filtered.insert(to.namespace.clone());
        }
        injected
    }

    /// The gateway, and the other ends of its hop.
    fn hosts(self, scenario: &Scenario) -> (Host, Vec<Host>) {
        let gateways = |cluster: &str| -> Vec<Host> {
            let numbered = (1..).zip(&scenario.fleet.cluster(cluster).unwrap().gateways);
            numbered.map(|(number, it)| Host { namespace: format!("{cluster}/gateway-{number}"), ip: it.ip }).collect()
        };
        let pod = |name: &str| Host { namespace: name.to_owned(), ip: scenario.fleet.pod(name).unwrap().1.ip };
        let (cluster, peers) = match self.hop {
            Hop::Client => ("east", vec![pod("east/web-1")]),
            Hop::TunnelsOfClient => ("east", gateways("west")),
            Hop::TunnelsOfServer | Hop::Lanes => ("west", gateways("east")),
            Hop::Pods => ("west", ["west/app-1", "west/app-2", "west/app-3"].map(pod).into()),
        };
        (gateways(cluster).remove(self.gateway), peers)
    }
}

impl Injected {
    pub(super) async fn remove(self, scenario: &Scenario) {
        for namespace in &self.filtered {
            scenario.remove_partition(namespace).await;
        }
        for mut emulator in self.emulators {
            emulator.kill().await.unwrap();
        }
    }
}

/// Delayed packets bypass the routers. When the delay ends, connection tracking would take the next packets of each open lane
/// for invalid and drop them, which would be a second fault.
async fn stop_tracking_lanes(scenario: &Scenario) {
    for router in ["east/fabric", "west/fabric"] {
        let rule = "insert rule inet fabric forward tcp sport 15443 accept";
        scenario.ok(&["fleet", "exec", router, "--", "nft", rule]).await;
    }
}

/// Routes one direction through the WAN emulator, until that ends.
async fn delay(scenario: &Scenario, from: &Host, to: &Host, index: usize) -> Child {
    let control = scenario.test_file(&format!("delay-{}.sock", rand::random::<u32>()));
    let mut emulator = Command::new(binaries().join("isthmus-wan"));
    emulator.args(["run", "--set=delay=150ms", &format!("--left-route={}/32", to.ip), "--control"]).arg(&control);
    for (side, host) in [("left", from), ("right", to)] {
        emulator.arg(format!("--{side}={}", network_file(&scenario.fleet, &host.namespace)));
        emulator.args([format!("--{side}-address={}/32", host.ip), format!("--{side}-device=delay{index}")]);
    }
    let emulator = emulator.kill_on_drop(true).spawn().unwrap();
    eventually("the emulator is up", super::TEST_TIMEOUT, async || {
        control.exists().then_some(()).ok_or_else(String::new)
    })
    .await;
    emulator
}
