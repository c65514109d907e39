//! Two clusters with nothing but a veth pair between them: the CPU is the limit.

use std::process::Stdio;
use std::time::Duration;

use multicluster_tests::step;

use super::arguments::Arguments;
use super::envoy::{self, Hop};
use super::load::{self, Client};
use super::ratios::{GBIT, add_ratio};
use super::report::{Report, Table};
use super::requests::{Case, Requests};
use super::rounds::shuffled;
use super::setup::{ENVOY_CLIENT, EnvoySetup, FAR, KilledOnDrop, OUR_CLIENT, OUR_WAN_PATH, example, in_pod};
use super::usage::{self, Profile, Proxy, Usage};

const CPU_OF_BULK: &str = "proxy CPU, s/GB";

/// A kind of traffic: its name, its client, the server's port, and Envoy's ways to carry it.
pub(crate) type Traffic = (&'static str, Client, u16, &'static [Hop]);

const HTTP1: Traffic = ("HTTP/1.1", Client::Http1, 9080, &[envoy::HTTP1, envoy::HTTP1_OVER_HTTP2]);
const TCP: Traffic = ("TCP", Client::Http1, 9000, &[envoy::TCP, envoy::TCP_OVER_HTTP2]);
const TRAFFIC: [Traffic; 3] = [HTTP1, ("gRPC", Client::Grpc, 9082, &[envoy::GRPC]), TCP];
/// What a gateway gets with Debian's default of `net.core.rmem_max`.
pub(crate) const SMALL_SOCKETS: &str = "{socket_buffer_bytes: 212992}";
/// The downloads, with the tunnel settings of each. The default comes last, and stays for the requests.
const BULK: [(&str, &str); 4] = [
    ("bulk with small sockets", SMALL_SOCKETS),
    ("bulk without lanes", "{sidecar_lanes: false}"),
    ("bulk with splicing", "{splice_with: [east, west]}"),
    ("bulk", "{}"),
];

/// How packets cross between the clusters.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wire {
    /// A veth pair, which passes up to 64 KiB at once.
    Veth,
    /// A network card, which segments data into packets. Linux merges TCP packets again before it forwards them.
    Card,
    /// A network card with `rx-udp-gro-forwarding`, so that Linux also merges UDP packets.
    CardMergingUdp,
}

/// The downloads that run with the default settings over an emulated network card instead of a plain veth pair.
const CARDS: [(&str, Wire); 2] =
    [("bulk over a card", Wire::Card), ("bulk over a card that merges UDP", Wire::CardMergingUdp)];

impl Wire {
    async fn apply(self, setup: &EnvoySetup<'_>) {
        let switch = |is_on| if is_on { "on" } else { "off" };
        let whole = switch(self == Self::Veth);
        let merges = switch(self != Self::Veth);
        let features = ["tso", whole, "tx-udp-segmentation", whole, "tx-gso-list", whole, "gro", merges];
        let of_udp = ["rx-udp-gro-forwarding", switch(self == Self::CardMergingUdp)];

        for (router, device) in [("east/fabric", "wan2"), ("west/fabric", "wan1")] {
            let command = ["fleet", "exec", router, "--", "ethtool", "-K", device];
            setup.scenario.ok(&[&command[..], &features, &of_udp].concat()).await;
        }
    }
}

/// For each kind ours, then Envoy's.
pub(crate) fn cases(setup: &EnvoySetup<'_>, traffic: &[Traffic]) -> Vec<Case> {
    let mut cases = Vec::new();
    for &(name, client, port, hops) in traffic {
        let mut add = |carrier: &str, from, authority, proxies| {
            cases.push(Case { name: format!("{name}: {carrier}"), client, from, authority, proxies, is_traced: false });
        };
        add("Isthmus", OUR_CLIENT, FAR.replace(":9080", &format!(":{port}")), setup.ours(&OUR_WAN_PATH));
        for hop in hops {
            let proxies = setup.envoys(&[ENVOY_CLIENT, "west/egateway", "west/efar"]);
            add(hop.name, ENVOY_CLIENT, format!("127.0.0.1:{}", hop.far_port()), proxies);
        }
    }
    cases
}

/// The cases of one download over HTTP/1.1, under this name.
pub(crate) fn downloads(setup: &EnvoySetup<'_>, name: &'static str) -> Vec<Case> {
    cases(setup, &[(name, Client::Http1, 9080, &[envoy::HTTP1])])
}

pub(crate) async fn measure(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    let mut requests = Requests::new();
    let mut bulk = Table::detail("one download");
    for round in 1..=arguments.rounds {
        step(&format!("fast, round {round} of {}", arguments.rounds));
        let profile = arguments.profile && round == 1;
        for (traffic, tunnel) in BULK {
            // An earlier release may not know the setting. The defaults always return, for the cases below.
            if tunnel != "{}" && !downloads(setup, traffic).iter().any(|case| arguments.wants(&case.name)) {
                continue;
            }

            setup.set_tunnels(tunnel).await;
            download(setup, traffic, arguments, profile, &mut bulk).await;
        }

        // Skip these cases when a release is trained for profile-guided optimisation, because its builder has no
        // ethtool.
        for (traffic, wire) in CARDS.into_iter().filter(|_| arguments.needs_peers()) {
            if downloads(setup, traffic).iter().any(|case| arguments.wants(&case.name)) {
                wire.apply(setup).await;
                download(setup, traffic, arguments, profile, &mut bulk).await;
                Wire::Veth.apply(setup).await;
            }
        }

        if arguments.wants("bulk: raw quinn") {
            raw_quinn(setup, arguments.seconds, &mut bulk).await;
        }
        requests.pace(setup, &shuffled(cases(setup, &[HTTP1, TCP]), round), arguments).await;
        requests.saturate(setup, &shuffled(cases(setup, &TRAFFIC), round), arguments, profile).await;
    }
    let names = TRAFFIC.map(|(name, ..)| name);
    let (mut ratios, svg) = (requests.ratios(&names), requests.svg(&names, "all proxies"));
    for traffic in BULK.map(|(name, _)| name).into_iter().rev().chain(CARDS.map(|(name, _)| name)) {
        add_ratio(&mut ratios, &bulk, traffic, (GBIT, "throughput"));
        add_ratio(&mut ratios, &bulk, traffic, (CPU_OF_BULK, "CPU"));
    }
    Report { tables: [ratios, bulk].into_iter().chain(requests.tables()).collect(), svg: Some(svg) }
}

/// Measures one download through each carrier that `--only` selects, and adds the results to `table`.
async fn download(
    setup: &EnvoySetup<'_>,
    traffic: &'static str,
    arguments: &Arguments,
    profile: bool,
    table: &mut Table,
) {
    for Case { name, from, authority, proxies, .. } in
        downloads(setup, traffic).iter().filter(|case| arguments.wants(&case.name))
    {
        let _profile = profile.then(|| Profile::start(proxies, &arguments.output(), name));
        let url = format!("http://{authority}/big");
        let (run, used) = usage::during(proxies, load::bulk(setup.scenario, from, &url, arguments.seconds)).await;
        add_download(table, name, &run, proxies, &used);
    }
}

pub(crate) fn add_download(table: &mut Table, case: &str, run: &load::Bulk, proxies: &[Proxy], used: &[Usage]) {
    let cpu = |text: &str| {
        let those = proxies.iter().zip(used).filter(|((name, _), _)| name.contains(text));
        those.map(|(_, used)| used.cpu_seconds).sum::<f64>() * 1e9 / run.bytes
    };
    table.add(case, GBIT, run.mbit / 1e3);
    table.add(case, CPU_OF_BULK, cpu(""));
    table.add(case, "gateway CPU only, s/GB", cpu("gateway"));
}

async fn raw_quinn(setup: &EnvoySetup<'_>, seconds: u64, table: &mut Table) {
    let (address, file) = (format!("{}:4433", setup.address("west/efar")), |name| setup.certificates.file(name));
    let printed = setup.scenario.test_file("downloaded");
    let start = |pod, arguments: [&str; 4], output: Stdio| {
        KilledOnDrop(
            in_pod(setup.scenario, pod)
                .arg(example("raw_quinn"))
                .args(arguments)
                .stdout(output)
                .spawn()
                .expect("it starts"),
        )
    };
    let ends = [
        start("west/efar", ["serve", &address, &file("envoy.crt"), &file("envoy.key")], Stdio::null()),
        start(
            ENVOY_CLIENT,
            ["download", &address, &file("ca.crt"), "envoy.example"],
            std::fs::File::create(&printed).expect("a file").into(),
        ),
    ];
    let so_far = || std::fs::read_to_string(&printed).ok()?.lines().last()?.parse::<f64>().ok();
    let begun = async || so_far().ok_or_else(|| "nothing was downloaded".to_owned());
    let before = multicluster_tests::eventually("the download begins", Duration::from_secs(20), begun).await;
    let proxies = ends.each_ref().map(|end| ("gateway".to_owned(), end.0.id().cast_signed()));
    let ((), used) = usage::during(&proxies, tokio::time::sleep(Duration::from_secs(seconds))).await;
    let bytes = so_far().expect("a number") - before;
    add_download(
        table,
        "bulk: raw quinn",
        &load::Bulk { mbit: bytes * 8.0 / 1e6 / seconds as f64, bytes },
        &proxies,
        &used,
    );
}
