//! Clusters that are far apart: the time of transfers of all sizes, and the CPU of requests and connections.

mod cpu;
mod link;
mod transfers;

use std::time::Duration;

use multicluster_tests::step;

pub(crate) use link::{DEFAULT_LINKS, Link};
pub(crate) use transfers::SIZES;

use super::arguments::Arguments;
use super::envoy;
use super::report::{Report, Table};
use super::setup::{EnvoySetup, FAR, KilledOnDrop, OUR_CLIENT};
use transfers::Transfers;

/// The Envoy pods that send across the link: one pair for each of the kernel's congestion controllers.
const ENVOY_WAYS: [EnvoyWay; 2] = [
    EnvoyWay { name: "Envoy, CUBIC", control: "cubic", client: "east/ecubic", gateway: "west/ecubic" },
    EnvoyWay { name: "Envoy, BBR", control: "bbr", client: "east/ebbr", gateway: "west/ebbr" },
];
/// The link on which CPU is measured.
const CPU_LINK: Link = Link { round_trip: Duration::from_millis(10), loss_percent: 0.0, mbit: 1000 };
/// Minimum number of rounds for the CPU measurement. A round gives only one value for CPU, but several for each
/// transfer.
const CPU_ROUNDS_MIN: u32 = 3;

struct EnvoyWay {
    name: &'static str,
    control: &'static str,
    client: &'static str,
    gateway: &'static str,
}

/// A set of proxies that carries requests from a client to the server in the other cluster: Isthmus, or a pair of
/// Envoys.
struct Carrier {
    name: &'static str,
    from: &'static str,
    authority: String,
}

pub(crate) async fn measure(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    let mut transfers = Transfers::new();
    let mut used = cpu::Cpu::new();

    // Measure CPU first, because requests do not share connections for a minute after large transfers.
    let cpu_rounds = arguments.rounds.max(CPU_ROUNDS_MIN);
    for round in (1..=cpu_rounds).filter(|_| arguments.wants("CPU")) {
        step(&format!("distance, round {round} of {cpu_rounds}: CPU"));
        CPU_LINK.apply(setup.scenario);
        setup.set_tunnels("{}").await;
        used.saturate(setup, arguments, round).await;
    }

    for round in 1..=arguments.rounds {
        for link in arguments.link.iter().filter(|link| arguments.wants(&link.to_string())) {
            step(&format!("distance, round {round} of {}: {link}", arguments.rounds));
            let (carriers, _envoys) = connect(setup, link).await;
            transfers.measure(setup.scenario, link, &carriers).await;
        }
    }

    if arguments.wants("quiet") {
        step("distance: a quiet caller");
        CPU_LINK.apply(setup.scenario);
        setup.set_tunnels("{}").await;
        used.call_quietly(setup).await;
    }

    let mut idle = Table::new("round trips of 1 KiB");
    if arguments.wants("idle") {
        step(&format!("distance: {} idle seconds", arguments.idle));
        let link = Link { round_trip: Duration::from_millis(80), ..CPU_LINK };
        let (carriers, _envoys) = connect(setup, &link).await;
        transfers::after_idling(setup.scenario, &link, &carriers, arguments.idle, &mut idle).await;
    }

    let svg = transfers.svg();
    Report { tables: transfers.tables().into_iter().chain([idle]).chain(used.tables()).collect(), svg: Some(svg) }
}

/// Applies the conditions of `link`, and returns the carriers and the running Envoys. Every carrier gets new
/// connections, which have not yet measured the link.
async fn connect(setup: &EnvoySetup<'_>, link: &Link) -> (Vec<Carrier>, Vec<KilledOnDrop>) {
    link.apply(setup.scenario);
    setup.set_tunnels("{}").await;

    let mut carriers = vec![Carrier { name: "Isthmus", from: OUR_CLIENT, authority: FAR.to_owned() }];
    let mut envoys = Vec::new();
    for EnvoyWay { name, control, client, gateway } in ENVOY_WAYS {
        envoys.extend(setup.start_envoys_across(client, gateway, control).await);
        carriers.push(Carrier { name, from: client, authority: format!("127.0.0.1:{}", envoy::FAR_PORT) });
    }

    (carriers, envoys)
}
