//! Two clusters with 80 ms between them.

use multicluster_tests::{Scenario, step};

use super::arguments::Arguments;
use super::load;
use super::open_loop::{self, Schedule};
use super::plot;
use super::report::{Report, Table};
use super::setup::{ENVOY_CLIENT, EnvoySetup, FAR, OUR_CLIENT};
use super::usage::{self, Profile, Proxy};

const BULK: &str = "bulk Mbit/s";
const BESIDE_P99: &str = "beside bulk p99 ms";

/// One way from a client to the server of the other cluster.
struct Case {
    name: String,
    from: &'static str,
    authority: String,
    proxies: Vec<Proxy>,
}

pub(crate) async fn measure(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    let mut tables = [Table::new("80 ms"), Table::detail("bulk alone, each proxy")];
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
            let conditions = ["delay=40ms", &format!("rate={rate}"), &format!("loss={loss}")];
            let conditions = conditions.into_iter().chain(arguments.condition.iter().map(String::as_str));
            setup.scenario.fleet.set_wan("east", "west", conditions).expect("a rate such as 20mbit, a loss such as 1%");
            for tunnel in tunnels.iter().filter(|tunnel| arguments.wants(&our_name(link, **tunnel))) {
                if let Some(tunnel) = tunnel {
                    setup.set_tunnels(tunnel).await;
                }
                let proxies =
                    setup.ours(&["east/web-1/sidecar", "east/gateway-1", "west/gateway-1", "west/far-1/sidecar"]);
                let case = Case { name: our_name(link, *tunnel), from: OUR_CLIENT, authority: FAR.to_owned(), proxies };
                run(setup.scenario, &case, (arguments, round), &mut tables).await;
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
    let svg = plot::bars(&names, &[(BULK, bars(BULK)), ("small requests beside bulk, p99 ms", bars(BESIDE_P99))]);
    Report { tables: tables.into(), svg: Some(svg) }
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
    let (alone, used) = usage::during(&case.proxies, load::bulk(scenario, case.from, &big, seconds)).await;
    drop(profile);
    assert!(alone.bytes > 0.0, "{name}: nothing was downloaded");
    table.add(name, BULK, alone.mbit);
    table.add(name, "CPU s a GB", used.iter().map(|used| used.cpu_seconds).sum::<f64>() * 1e9 / alone.bytes);
    table.add(name, "queue dropped %", link.queue_dropped(scenario));
    for ((proxy, _), used) in case.proxies.iter().zip(used) {
        let name = format!("{name}: {proxy}");
        each.add(&name, "CPU s a GB", used.cpu_seconds * 1e9 / alone.bytes);
        each.add(&name, "switches a MB", used.switches * 1e6 / alone.bytes);
        each.add(&name, "resident MiB", used.resident_mib);
    }
    let quiet = small().await;
    table.add(name, "small alone p99 ms", quiet.percentile(99));
    // The download begins first: the small requests block this task.
    let (_, busy) = tokio::join!(biased; load::bulk(scenario, case.from, &big, seconds + 1), small());
    table.add(name, "beside bulk p50 ms", busy.percentile(50));
    table.add(name, BESIDE_P99, busy.percentile(99));
    table.add(name, "failed", quiet.failed + busy.failed);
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
