//! Two clusters with 80 ms between them.

use std::process::Stdio;
use std::time::Duration;

use multicluster_tests::{Scenario, eventually, step};

use super::arguments::Arguments;
use super::load;
use super::open_loop::{self, Schedule};
use super::plot;
use super::report::{Report, Spread, Table};
use super::setup::{ENVOY_CLIENT, EnvoySetup, FAR, KilledOnDrop, OUR_CLIENT, OUR_WAN_PATH, in_pod};
use super::usage::{self, Profile, Proxy};

const BULK: &str = "download, Mbit/s";
const BESIDE_P99: &str = "request p99 during download, ms";

/// One way from a client to the server of the other cluster.
struct Case {
    name: String,
    from: &'static str,
    authority: String,
    proxies: Vec<Proxy>,
}

pub(crate) async fn measure(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    let mut tables = [Table::new("link with an 80 ms round trip"), Table::detail("bulk alone, each proxy")];
    let mut more = Table::detail("Isthmus");
    let links = arguments.rate.iter().flat_map(|rate| arguments.loss.iter().map(move |loss| (rate, loss)));
    let links: Vec<_> = links.map(|(rate, loss)| (format!("{rate}, loss {loss}"), rate, loss)).collect();
    let tunnels: Vec<_> =
        arguments.tunnel.iter().map(Some).chain(arguments.tunnel.is_empty().then_some(None)).collect();
    let our_name = |link: &str, tunnel: Option<&String>| match tunnel {
        Some(tunnel) => format!("{link}: Isthmus, `{tunnel}`"),
        None => format!("{link}: Isthmus"),
    };
    for round in 1..=arguments.rounds {
        for (link, rate, loss) in &links {
            step(&format!("wan, round {round} of {}: {link}", arguments.rounds));
            let mbit: u64 = rate.trim_end_matches("mbit").parse().expect("a rate such as 20mbit");
            // One bandwidth-delay product.
            let queue = format!("queue={}kb", mbit * 10_000 / 1024);
            let conditions = ["delay=40ms", &format!("rate={rate}"), &format!("loss={loss}"), &queue];
            let conditions = conditions.into_iter().chain(arguments.condition.iter().map(String::as_str));
            setup.scenario.fleet.set_wan("east", "west", conditions).expect("a rate such as 20mbit, a loss such as 1%");
            for tunnel in tunnels.iter().filter(|tunnel| arguments.wants(&our_name(link, **tunnel))) {
                // New connections, which know as little of the link as Envoy's.
                setup.set_tunnels(tunnel.map_or("{}", String::as_str)).await;
                let proxies = setup.ours(&OUR_WAN_PATH);
                let case = Case { name: our_name(link, *tunnel), from: OUR_CLIENT, authority: FAR.to_owned(), proxies };
                let name = case.name.replace(": Isthmus", "");
                let is_first_loss = !arguments.bulk_only && **loss == arguments.loss[0];
                if is_first_loss {
                    more.add(&name, "a new opaque flow's answer ms", new_flow(setup.scenario).await);
                }
                run(setup.scenario, &case, (arguments, round), &mut tables).await;
                if is_first_loss {
                    for control in ["cubic", "bbr"] {
                        let share = share(setup, control, arguments).await;
                        more.add(&name, &format!("bulk ÷ TCP with {control} beside it"), share);
                    }
                }
            }
            let proxies = setup.envoys(&[ENVOY_CLIENT, "west/egateway", "west/efar"]);
            let authority = format!("127.0.0.1:{}", super::envoy::FAR_PORT);
            let case = Case { name: format!("{link}: Envoy"), from: ENVOY_CLIENT, authority, proxies };
            if arguments.wants(&case.name) {
                run(setup.scenario, &case, (arguments, round), &mut tables).await;
            }
        }
    }
    let bars = |column| {
        let pair = |link: &str| {
            [our_name(link, tunnels[0]), format!("{link}: Envoy")].map(|case| tables[0].spread(&case, column))
        };
        links.iter().map(|(link, ..)| pair(link)).collect()
    };
    let names: Vec<&str> = links.iter().map(|(link, ..)| link.as_str()).collect();
    let svg = plot::bars(&names, &[(BULK, bars(BULK)), ("request p99 during download, ms", bars(BESIDE_P99))]);
    Report { tables: tables.into_iter().chain([more]).collect(), svg: Some(svg) }
}

/// The median time from a TCP connection to the end of its first response, in milliseconds.
async fn new_flow(scenario: &Scenario) -> f64 {
    let url = format!("http://{}/", FAR.replace(":9080", ":9000"));
    let curl =
        ["curl", "-sS", "-H", "connection: close", "-w", "%{stderr}%{time_connect} %{time_total} %{http_code}\\n"];
    let output = load::exec(scenario, OUR_CLIENT, &[&curl[..], &["-o", "/dev/null", &url].repeat(7)].concat()).await;
    let took = |line| match load::numbers(line, "")[..] {
        [connected, ended, 200.0] => (ended - connected) * 1e3,
        _ => panic!("{url}: {output}"),
    };
    Spread::of(&output.lines().map(took).collect::<Vec<_>>()).expect("some flows").median
}

/// Two downloads share the link: ours, divided by one over the kernel's TCP with this congestion control.
async fn share(setup: &EnvoySetup<'_>, control: &str, arguments: &Arguments) -> f64 {
    let (scenario, seconds, url) = (setup.scenario, 5 * arguments.seconds, format!("http://{FAR}/big"));
    let server = in_pod(scenario, ENVOY_CLIENT).args(["iperf3", "--server", "--one-off"]).stdout(Stdio::null()).spawn();
    let _server = KilledOnDrop(server.expect("it starts"));
    eventually("iperf3 listens", Duration::from_secs(10), async || {
        let listening = load::exec(scenario, ENVOY_CLIENT, &["ss", "-Hltn", "sport = 5201"]).await;
        if listening.contains(":5201") { Ok(()) } else { Err(listening) }
    })
    .await;
    let (to, time) = (setup.address(ENVOY_CLIENT).to_string(), seconds.to_string());
    let iperf = ["iperf3", "--json", "--client", &to, "--time", &time, "--congestion", control];
    let (ours, theirs) =
        tokio::join!(load::bulk(scenario, OUR_CLIENT, &url, seconds), load::exec(scenario, "west/efar", &iperf));
    let report: serde_json::Value = serde_json::from_str(&theirs).unwrap_or_default();
    ours.mbit * 1e6
        / report["end"]["sum_received"]["bits_per_second"].as_f64().unwrap_or_else(|| panic!("iperf3: {theirs}"))
}

/// Bulk alone, small requests alone, and both at once.
async fn run(scenario: &Scenario, case: &Case, (arguments, round): (&Arguments, u32), [table, each]: &mut [Table; 2]) {
    let (name, seconds) = (&case.name, arguments.seconds + 2);
    let big = format!("http://{}/big", case.authority);
    let small = || {
        open_loop::run(scenario, (case.from, &case.authority), Schedule { connections: 25, per_second: 50, seconds })
    };
    let link = LinkCounters::now(scenario);
    let profile = (arguments.profile && round == 1).then(|| Profile::start(&case.proxies, &arguments.output(), name));
    let emulator = emulator(scenario);
    let download = usage::during(&case.proxies, load::bulk(scenario, case.from, &big, seconds));
    let ((alone, used), of_emulator) = usage::during(&emulator, download).await;
    drop(profile);
    assert!(alone.bytes > 0.0, "{name}: nothing was downloaded");
    table.add(name, BULK, alone.mbit);
    table.add(name, "proxy CPU, s/GB", used.iter().map(|used| used.cpu_seconds).sum::<f64>() * 1e9 / alone.bytes);
    table.add(name, "WAN emulator CPU, s/GB", of_emulator[0].cpu_seconds * 1e9 / alone.bytes);
    table.add(name, "packets dropped by the queue, %", link.queue_dropped(scenario));
    for ((proxy, _), used) in case.proxies.iter().zip(used) {
        let name = format!("{name}: {proxy}");
        each.add(&name, "proxy CPU, s/GB", used.cpu_seconds * 1e9 / alone.bytes);
        each.add(&name, "context switches per MB", used.switches * 1e6 / alone.bytes);
        each.add(&name, "resident MiB", used.resident_mib);
    }
    if arguments.bulk_only {
        return;
    }
    let quiet = small().await;
    table.add(name, "request p99 without download, ms", quiet.percentile(99));
    // The download begins first: the small requests block this task.
    let (_, busy) = tokio::join!(biased; load::bulk(scenario, case.from, &big, seconds + 1), small());
    table.add(name, "request p50 during download, ms", busy.percentile(50));
    table.add(name, BESIDE_P99, busy.percentile(99));
    table.add(name, "failed requests", quiet.failed + busy.failed);
}

/// The kernel works on a packet in the process that hands it over, so most of what TCP costs is counted here.
fn emulator(scenario: &Scenario) -> [Proxy; 1] {
    let name = fleet::network::wan_name(scenario.fleet.wan("east", "west").expect("there is a link"));
    [(name.clone(), scenario.fleet.record(&name).expect("it runs").pid)]
}

/// The emulator's packet counters from west to east.
struct LinkCounters {
    received: u64,
    queue_dropped: u64,
}

impl LinkCounters {
    fn now(scenario: &Scenario) -> Self {
        let link = scenario.fleet.wan("east", "west").expect("there is a link");
        let status = scenario.fleet.request_wan(link, &wan::Request::Show {}).expect("the emulator answers");
        let side = if link.between[0].as_str() == "west" { wan::Side::Left } else { wan::Side::Right };
        let counters = status.counters(side);
        Self { received: counters.received.packets, queue_dropped: counters.dropped(wan::DropReason::Queue).packets }
    }

    /// The share of packets since then that a full queue dropped, in percent.
    fn queue_dropped(&self, scenario: &Scenario) -> f64 {
        let now = Self::now(scenario);
        let received = (now.received - self.received).max(1);
        (now.queue_dropped - self.queue_dropped) as f64 * 100.0 / received as f64
    }
}
