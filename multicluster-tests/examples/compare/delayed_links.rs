//! One download over a path whose delay, and not its rate, can limit a flow: the flow-control windows decide.

use std::process::{Command, Stdio};
use std::time::Duration;

use multicluster_tests::{binaries, eventually, network_file, step};

use super::arguments::Arguments;
use super::fast_link;
use super::load;
use super::ratios::{self, GBIT, add_ratio};
use super::report::{Report, Table};
use super::setup::{ENVOY_CLIENT, EnvoySetup, KilledOnDrop};
use super::usage::{self, Profile};

/// A download over the long link lasts this many times `--seconds`, because slow start alone takes three seconds.
const LONG_RUN: u64 = 5;
const DOWNLOAD: &str = "one download";
/// Four times the long link's bandwidth-delay product, for the network namespaces of the Envoys at its ends.
const LARGE_BUFFERS: [&str; 2] = ["net.ipv4.tcp_rmem=4096 131072 134217728", "net.ipv4.tcp_wmem=4096 16384 134217728"];

/// 1 ms between the client's sidecar and the gateway that it uses, as between two zones.
pub(crate) async fn measure_zones(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    let gateway = setup.scenario.fleet.cluster("east").expect("east").gateways[0].ip;
    let ours = [("east/web-1", setup.address("east/web")), ("east/gateway-1", gateway)];
    let envoys = [("east/eweb-1", setup.address("east/eweb")), ("west/egateway-1", setup.address("west/egateway"))];
    let _links = (delay_between(setup, ours).await, delay_between(setup, envoys).await);
    let mut downloads = Table::detail(DOWNLOAD);
    measure(setup, arguments, &[("1 ms to the gateway", "{}")], arguments.seconds, &mut downloads).await;
    report(downloads)
}

/// 250 ms and 1 Gbit/s between the clusters, with a queue of one bandwidth-delay product.
pub(crate) async fn measure_long_link(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    let conditions = ["delay=125ms", "rate=1000mbit", "queue=30517kb"];
    setup.scenario.fleet.set_wan("east", "west", conditions).expect("valid conditions");
    let variants = [("250 ms and 1 Gbit/s", "{}"), ("250 ms with small sockets", fast_link::SMALL_SOCKETS)];
    let mut downloads = Table::detail(DOWNLOAD);
    let seconds = LONG_RUN * arguments.seconds;
    measure(setup, arguments, &variants, seconds, &mut downloads).await;
    for pod in [ENVOY_CLIENT, "west/egateway"] {
        setup.scenario.ok(&[&["fleet", "exec", pod, "--", "sysctl", "-qw"], &LARGE_BUFFERS[..]].concat()).await;
    }
    measure(setup, arguments, &[("250 ms with large TCP buffers", "{}")], seconds, &mut downloads).await;
    report(downloads)
}

/// Each variant is a name and its tunnel settings.
async fn measure(
    setup: &EnvoySetup<'_>,
    arguments: &Arguments,
    variants: &[(&'static str, &str)],
    seconds: u64,
    downloads: &mut Table,
) {
    for (round, (link, tunnel)) in (1..=arguments.rounds).flat_map(|round| variants.iter().map(move |it| (round, it))) {
        step(&format!("{link}, round {round} of {}", arguments.rounds));
        // New connections, which know as little of the link as Envoy's.
        setup.set_tunnels(tunnel).await;
        for case in fast_link::downloads(setup, link).iter().filter(|case| arguments.wants(&case.name)) {
            let profile = arguments.profile && round == 1;
            let _profile = profile.then(|| Profile::start(&case.proxies, &arguments.output(), &case.name));
            let url = format!("http://{}/big", case.authority);
            let (run, used) = usage::during(&case.proxies, load::bulk(setup.scenario, case.from, &url, seconds)).await;
            fast_link::add_download(downloads, &case.name, &run, &case.proxies, &used);
        }
    }
}

fn report(downloads: Table) -> Report {
    let mut ratios = Table::new(ratios::TITLE);
    for link in downloads.cases().filter_map(|case| case.strip_suffix(": Isthmus")) {
        add_ratio(&mut ratios, &downloads, link, (GBIT, "throughput"));
    }
    Report { tables: vec![ratios, downloads], svg: None }
}

/// Routes the traffic between two namespaces through an emulator with a round trip of 1 ms. Jumbo frames keep the emulator's
/// own CPU from being the limit.
async fn delay_between(setup: &EnvoySetup<'_>, ends: [(&str, std::net::Ipv4Addr); 2]) -> KilledOnDrop {
    let control = setup.scenario.test_file(&format!("{}.sock", ends[0].0.replace('/', "-")));
    let mut emulator = Command::new(binaries().join("isthmus-wan"));
    emulator.args(["run", "--mtu=9000", "--set=delay=500us", "--control"]).arg(&control);
    for (side, (name, own), (_, peer)) in [("left", ends[0], ends[1]), ("right", ends[1], ends[0])] {
        emulator.arg(format!("--{side}={}", network_file(&setup.scenario.fleet, name)));
        emulator.args([format!("--{side}-address={own}/32"), format!("--{side}-route={peer}/32")]);
    }
    let emulator = KilledOnDrop(emulator.stdin(Stdio::null()).spawn().expect("it starts"));
    let is_up = async || if control.exists() { Ok(()) } else { Err("there is no control socket".to_owned()) };
    eventually("the emulator is up", Duration::from_secs(10), is_up).await;
    emulator
}
