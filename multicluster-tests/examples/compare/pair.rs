//! Two sidecars in one cluster.

use multicluster_tests::step;

use super::arguments::Arguments;
use super::envoy::{self, Hop};
use super::load::{self, Client};
use super::open_loop::{self, Schedule};
use super::plot;
use super::report::{Report, Table};
use super::setup::{ENVOY_CLIENT, EnvoySetup, OUR_CLIENT};
use super::tracing;
use super::usage::{self, Profile, Proxy, Usage};

const REQUESTS: &str = "requests/s";
const CPU: &str = "CPU µs a request";
const GBIT: &str = "Gbit/s";
const CPU_OF_BULK: &str = "CPU s a GB";
const ADDED: [(usize, &str); 2] = [(50, "added p50 ms"), (99, "added p99 ms")];

/// A kind of traffic: its name, its client, the workload and port that serve it, and Envoy's ways to carry it.
type Traffic = (&'static str, Client, &'static str, &'static [Hop]);

const HTTP1: Traffic = ("HTTP/1.1", Client::Http1, "near:9080", &[envoy::HTTP1, envoy::HTTP1_OVER_HTTP2]);
const TCP: Traffic = ("TCP", Client::Http1, "near:9000", &[envoy::TCP]);
/// Every request is sampled.
const TRACED: Traffic =
    ("HTTP/1.1 with tracing", Client::Http1, "near:9080", &[envoy::TRACED, envoy::TRACED_OVER_HTTP2]);
const TRAFFIC: [Traffic; 6] = [
    HTTP1,
    ("HTTP/1.1 with policy", Client::Http1, "guarded:9080", &[envoy::GUARDED, envoy::GUARDED_OVER_HTTP2]),
    TRACED,
    ("HTTP/2", Client::Http2, "near:9081", &[envoy::HTTP2]),
    ("gRPC", Client::Grpc, "near:9082", &[envoy::GRPC]),
    TCP,
];

/// One way from a client to a server.
struct Case {
    name: String,
    from: &'static str,
    authority: String,
    proxies: Vec<Proxy>,
}

/// Ours, then Envoy's.
fn cases(setup: &EnvoySetup<'_>, (name, _, authority, hops): Traffic) -> Vec<Case> {
    let server = format!("east/{}-1/sidecar", authority.split(':').next().unwrap_or_default());
    let proxies = setup.ours(&["east/web-1/sidecar", &server]);
    let ours = Case { name: format!("{name}: Isthmus"), from: OUR_CLIENT, authority: authority.to_owned(), proxies };
    let envoys = hops.iter().map(|hop| Case {
        name: format!("{name}: {}", hop.name),
        from: ENVOY_CLIENT,
        authority: format!("127.0.0.1:{}", hop.client_port),
        proxies: setup.envoys(&[ENVOY_CLIENT, "east/enear"]),
    });
    // Less than HTTP/1.1 between our sidecars would cost.
    let plain = (name == HTTP1.0).then(|| Case {
        name: format!("{name}: Isthmus over HTTP/1.1, no TLS"),
        from: OUR_CLIENT,
        authority: "plain:9080".to_owned(),
        proxies: setup.ours(&["east/web-1/sidecar", "east/plain-1/sidecar"]),
    });
    [ours].into_iter().chain(plain).chain(envoys).collect()
}

struct Tables {
    saturated: Table,
    paced: Table,
    bulk: Table,
    each: Table,
}

pub(crate) async fn measure(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    let mut tables = Tables {
        saturated: Table::detail("64 requests in flight"),
        paced: Table::detail("1,000 requests a second on 16 connections"),
        bulk: Table::detail("one download"),
        each: Table::detail("each proxy, 64 requests in flight"),
    };
    let mut memory = Table::new("resident MiB");
    let ends: Vec<Proxy> = cases(setup, TCP).into_iter().flat_map(|case| case.proxies).collect();
    let mut note_memory = |when: &str| {
        for (name, used) in ends.iter().map(|proxy| (&proxy.0, usage::of(proxy))) {
            memory.add(name, when, used.resident_mib);
            memory.add(name, &format!("{when}, not shared"), used.anonymous_mib);
        }
    };
    note_memory("before");
    for round in 1..=arguments.rounds {
        step(&format!("pair, round {round} of {}", arguments.rounds));
        saturate(setup, arguments, arguments.profile && round == 1, &mut tables).await;
        pace(setup, arguments, &mut tables.paced).await;
        download(setup, arguments, arguments.profile && round == 1, &mut tables.bulk).await;
        note_memory("after a round");
    }
    let Tables { saturated, paced, bulk, each } = tables;
    let mut ratios = Table::new("Isthmus ÷ Envoy's best configuration");
    for (name, ..) in TRAFFIC {
        add_ratio(&mut ratios, &saturated, name, (REQUESTS, "throughput"));
        add_ratio(&mut ratios, &saturated, name, (CPU, "CPU"));
        ADDED
            .iter()
            .for_each(|(_, column)| add_ratio(&mut ratios, &paced, name, (column, column.trim_end_matches(" ms"))));
    }
    add_ratio(&mut ratios, &bulk, "TCP bulk", (GBIT, "throughput"));
    add_ratio(&mut ratios, &bulk, "TCP bulk", (CPU_OF_BULK, "CPU"));
    let bars = |column| {
        let of = |case: Option<String>| saturated.spread(&case?, column);
        TRAFFIC
            .map(|(name, ..)| [of(Some(format!("{name}: Isthmus"))), of(best_envoy(&saturated, name, column))])
            .to_vec()
    };
    let panels = [("requests a second", bars(REQUESTS)), ("µs of CPU a request, both proxies", bars(CPU))];
    let svg = plot::bars(&TRAFFIC.map(|(name, ..)| name), &panels);
    Report { tables: vec![ratios, saturated, paced, bulk, memory, each], svg: Some(svg) }
}

fn cpu_seconds(used: &[Usage]) -> f64 {
    used.iter().map(|used| used.cpu_seconds).sum()
}

fn direct(setup: &EnvoySetup<'_>) -> Case {
    Case { name: "HTTP/1.1: no proxy".to_owned(), from: ENVOY_CLIENT, authority: setup.direct(), proxies: Vec::new() }
}

async fn saturate(setup: &EnvoySetup<'_>, arguments: &Arguments, profile: bool, tables: &mut Tables) {
    let proxied =
        TRAFFIC.into_iter().flat_map(|traffic| cases(setup, traffic).into_iter().map(move |case| (case, traffic.1)));
    for (case, client) in [(direct(setup), Client::Http1)].into_iter().chain(proxied) {
        if !arguments.wants(&case.name) {
            continue;
        }
        let url = format!("http://{}/", case.authority);
        let profile = profile.then(|| Profile::start(&case.proxies, &arguments.output(), &case.name));
        let run = load::saturate(setup.scenario, (case.from, &url), client, arguments.seconds);
        let percent = case.name.starts_with(TRACED.0).then_some(100);
        let dropped = async || tracing::dropped_spans(setup.scenario, &["east/web-1", "east/near-1"]).await;
        let dropped_before = dropped().await;
        let (run, used) = Box::pin(tracing::sampling(setup.scenario, percent, usage::during(&case.proxies, run))).await;
        drop(profile);
        // Dropping a span costs less than exporting it.
        if percent.is_some() && case.from == OUR_CLIENT {
            tables.saturated.add(&case.name, "spans dropped", dropped().await - dropped_before);
        }
        tables.saturated.add(&case.name, REQUESTS, run.per_second);
        if !used.is_empty() {
            tables.saturated.add(&case.name, CPU, cpu_seconds(&used) * 1e6 / run.requests);
        }
        tables.saturated.add(&case.name, "failed", run.failed);
        for (end, used) in ["client's", "server's"].into_iter().zip(used) {
            tables.each.add(&case.name, &format!("{end}: {CPU}"), used.cpu_seconds * 1e6 / run.requests);
            tables.each.add(&case.name, &format!("{end}: switches a request"), used.switches / run.requests);
        }
        setup.empty_access_logs();
    }
}

async fn pace(setup: &EnvoySetup<'_>, arguments: &Arguments, table: &mut Table) {
    let mut proxied: Vec<Case> = [HTTP1, TCP].into_iter().flat_map(|traffic| cases(setup, traffic)).collect();
    proxied.retain(|case| arguments.wants(&case.name));
    let run = async |case: &Case| {
        let schedule = Schedule { connections: 16, per_second: 1000, seconds: arguments.seconds };
        usage::during(&case.proxies, open_loop::run(setup.scenario, (case.from, &case.authority), schedule)).await
    };
    if proxied.is_empty() {
        return;
    }
    let (without, _) = run(&direct(setup)).await;
    for case in &proxied {
        let (run, used) = run(case).await;
        for (percent, column) in ADDED {
            table.add(&case.name, column, run.percentile(percent) - without.percentile(percent));
        }
        table.add(&case.name, CPU, cpu_seconds(&used) * 1e6 / run.requests());
        table.add(&case.name, "failed", run.failed + without.failed);
    }
}

async fn download(setup: &EnvoySetup<'_>, arguments: &Arguments, profile: bool, table: &mut Table) {
    for case in cases(setup, ("TCP bulk", TCP.1, TCP.2, TCP.3)).iter().filter(|case| arguments.wants(&case.name)) {
        let url = format!("http://{}/big", case.authority);
        let _profile = profile.then(|| Profile::start(&case.proxies, &arguments.output(), &case.name));
        let (run, used) =
            usage::during(&case.proxies, load::bulk(setup.scenario, case.from, &url, arguments.seconds)).await;
        table.add(&case.name, GBIT, run.mbit / 1e3);
        table.add(&case.name, CPU_OF_BULK, cpu_seconds(&used) * 1e9 / run.bytes);
    }
}

/// Of Envoy's cases for some traffic, the one whose median in a column is best.
fn best_envoy(table: &Table, traffic: &str, column: &str) -> Option<String> {
    let sign = if [REQUESTS, GBIT].contains(&column) { -1.0 } else { 1.0 };
    let own = table.cases().filter(|case| case.starts_with(&format!("{traffic}: Envoy")));
    let ranked = own.filter_map(|case| Some((sign * table.spread(case, column)?.median, case)));
    ranked.min_by(|one, other| one.0.total_cmp(&other.0)).map(|(_, case)| case.to_owned())
}

/// Divides the values of each round.
fn add_ratio(ratios: &mut Table, table: &Table, traffic: &str, (column, name): (&str, &str)) {
    let Some(envoy) = best_envoy(table, traffic, column) else { return };
    for (ours, theirs) in table.rounds(&format!("{traffic}: Isthmus"), column).iter().zip(table.rounds(&envoy, column))
    {
        ratios.add(traffic, name, ours / theirs);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn envoy_is_taken_at_its_best_in_each_column() {
        let (mut table, mut ratios) = (Table::default(), Table::default());
        for (case, requests, cpu) in
            [("a: Isthmus", 8.0, 1.0), ("a: Envoy", 2.0, 2.0), ("a: Envoy, too", 4.0, 4.0), ("b: Envoy", 9.0, 0.1)]
        {
            table.add(case, REQUESTS, requests);
            table.add(case, CPU, cpu);
        }
        [REQUESTS, CPU].iter().for_each(|column| add_ratio(&mut ratios, &table, "a", (column, column)));
        assert_eq!([ratios.rounds("a", REQUESTS), ratios.rounds("a", CPU)], [[2.0], [0.5]]);
    }
}
