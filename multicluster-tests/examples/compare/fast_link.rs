//! Two clusters with nothing but a veth pair between them: the CPU is the limit.

use std::process::Stdio;
use std::time::Duration;

use multicluster_tests::step;

use super::arguments::Arguments;
use super::envoy::{self, Hop};
use super::load::{self, Client};
use super::open_loop::{self, Schedule};
use super::ratios::{GBIT, add_ratio};
use super::report::{Report, Table};
use super::requests::{CPU, Case, Requests, cpu_seconds};
use super::rounds::shuffled;
use super::setup::{ENVOY_CLIENT, EnvoySetup, FAR, KilledOnDrop, OUR_CLIENT, OUR_WAN_PATH, example, in_pod};
use super::usage::{self, Profile, Proxy, Usage};

const CPU_OF_BULK: &str = "proxy CPU, s/GB";

/// A kind of traffic: its name, its client, the server's port, and Envoy's ways to carry it.
pub(crate) type Traffic = (&'static str, Client, u16, &'static [Hop]);

const HTTP1: Traffic = ("HTTP/1.1", Client::Http1, 9080, &[envoy::HTTP1, envoy::HTTP1_OVER_HTTP2]);
const TCP: Traffic = ("TCP", Client::Http1, 9000, &[envoy::TCP, envoy::TCP_OVER_HTTP2]);
const TRAFFIC: [Traffic; 3] = [HTTP1, ("gRPC", Client::Grpc, 9082, &[envoy::GRPC]), TCP];
/// Most of its cost is what the proxies do between the requests.
const QUIET: Traffic = ("one request a second", HTTP1.1, HTTP1.2, HTTP1.3);
const SPLICING: &str = "{splice_with: ['*']}";
/// What a gateway gets with Debian's default of `net.core.rmem_max`.
pub(crate) const SMALL_SOCKETS: &str = "{socket_buffer_bytes: 212992}";
const DEFAULT_TUNNEL: &str = "{}";
/// The defaults come last, and stay for the requests.
const DOWNLOADS: [Download; 7] = [
    Download { name: "bulk with small sockets", tunnel: SMALL_SOCKETS, wire: Wire::Veth },
    Download { name: "bulk without lanes", tunnel: "{sidecar_lanes: false}", wire: Wire::Veth },
    Download { name: "bulk with splicing over a card", tunnel: SPLICING, wire: Wire::Card },
    Download { name: "bulk with splicing", tunnel: SPLICING, wire: Wire::Veth },
    Download { name: "bulk over a card that merges UDP", tunnel: DEFAULT_TUNNEL, wire: Wire::CardMergingUdp },
    Download { name: "bulk over a card", tunnel: DEFAULT_TUNNEL, wire: Wire::Card },
    Download { name: "bulk", tunnel: DEFAULT_TUNNEL, wire: Wire::Veth },
];

/// The conditions of one download.
struct Download {
    name: &'static str,
    /// The gateways' tunnel settings.
    tunnel: &'static str,
    wire: Wire,
}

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
    let mut quiet = Table::detail(QUIET.0);
    for round in 1..=arguments.rounds {
        step(&format!("fast, round {round} of {}", arguments.rounds));
        let profile = arguments.profile && round == 1;
        download_all(setup, arguments, profile, &mut bulk).await;
        if arguments.wants("bulk: raw quinn") {
            raw_quinn(setup, arguments.seconds, &mut bulk).await;
        }
        requests.pace(setup, &shuffled(cases(setup, &[HTTP1, TCP]), round), arguments).await;
        requests.saturate(setup, &shuffled(cases(setup, &TRAFFIC), round), arguments, profile).await;
        call_quietly(setup, &shuffled(cases(setup, &[QUIET]), round), arguments, profile, &mut quiet).await;
    }

    let names = TRAFFIC.map(|(name, ..)| name);
    let (mut ratios, svg) = (requests.ratios(&names), requests.svg(&names, "all proxies"));
    add_ratio(&mut ratios, &quiet, QUIET.0, (CPU, "CPU"));
    for traffic in DOWNLOADS.iter().rev().map(|it| it.name) {
        add_ratio(&mut ratios, &bulk, traffic, (GBIT, "throughput"));
        add_ratio(&mut ratios, &bulk, traffic, (CPU_OF_BULK, "CPU"));
    }
    Report { tables: [ratios, bulk, quiet].into_iter().chain(requests.tables()).collect(), svg: Some(svg) }
}

/// Measures one request a second through each carrier that `--only` selects.
async fn call_quietly(setup: &EnvoySetup<'_>, cases: &[Case], arguments: &Arguments, profile: bool, table: &mut Table) {
    for case in cases.iter().filter(|case| arguments.wants(&case.name)) {
        let call = |seconds| {
            let schedule = Schedule { connections: 1, per_second: 1, seconds };
            open_loop::run(setup.scenario, (case.from, &case.authority), schedule)
        };
        // It opens the connections between the proxies.
        call(1).await;

        let _profile = profile.then(|| Profile::start(&case.proxies, &arguments.output(), &case.name));
        let (run, used) = usage::during(&case.proxies, call(5 * arguments.seconds)).await;
        assert!(run.failed == 0.0, "{} requests of {} failed", run.failed, case.name);
        table.add(&case.name, CPU, cpu_seconds(&used) * 1e6 / run.requests());
        table.add(&case.name, "switches a request", used.iter().map(|it| it.switches).sum::<f64>() / run.requests());
    }
}

/// Measures the downloads that `--only` selects, and leaves the default settings.
async fn download_all(setup: &EnvoySetup<'_>, arguments: &Arguments, profile: bool, table: &mut Table) {
    let is_wanted = |it: &&Download| {
        // The machine that records the profile of a release needs no ethtool.
        let has_tools = it.wire == Wire::Veth || arguments.needs_peers();
        has_tools && downloads(setup, it.name).iter().any(|case| arguments.wants(&case.name))
    };

    let mut current = DEFAULT_TUNNEL;
    for &Download { name, tunnel, wire } in DOWNLOADS.iter().filter(is_wanted) {
        if std::mem::replace(&mut current, tunnel) != tunnel {
            setup.set_tunnels(tunnel).await;
        }

        if wire != Wire::Veth {
            wire.apply(setup).await;
        }
        download(setup, name, arguments, profile, table).await;
        if wire != Wire::Veth {
            Wire::Veth.apply(setup).await;
        }
    }

    if current != DEFAULT_TUNNEL {
        setup.set_tunnels(DEFAULT_TUNNEL).await;
    }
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
