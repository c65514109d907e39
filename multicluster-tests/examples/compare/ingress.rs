//! One ingress gateway that terminates TLS, beside Envoy, nginx and HAProxy.

mod proxies;

use multicluster_tests::{Scenario, step};

use super::arguments::Arguments;
use super::load::{self, Client, Extent};
use super::ratios::REQUESTS;
use super::report::{Report, Table};
use super::requests::{CPU, SATURATED, cpu_seconds};
use super::rounds::shuffled;
use super::setup::{start_loopback, start_nginx};
use super::usage::{self, Profile};
pub(crate) use proxies::configure_gateways;
use proxies::{Ingress, PEERS};

const FLEET: &str =
    "{name: compare, mesh: demo, hub: {nodes: 1}, clusters: [{name: east, ingress: [{name: quiet}, {name: logging}]}]}";

/// One kind of request.
#[derive(Clone, Copy)]
pub(crate) struct Traffic {
    pub(crate) name: &'static str,
    client: Client,
    path: &'static str,
    is_from_browser: bool,
    has_access_log: bool,
}

pub(crate) const HTTP1: Traffic =
    Traffic { name: "HTTP/1.1", client: Client::Http1, path: "/", is_from_browser: false, has_access_log: false };
pub(crate) const HTTP2: Traffic = Traffic { name: "HTTP/2", client: Client::Http2, ..HTTP1 };
pub(crate) const BROWSER: Traffic = Traffic { name: "HTTP/1.1 from a browser", is_from_browser: true, ..HTTP1 };
const TRAFFIC: [Traffic; 6] = [
    HTTP1,
    HTTP2,
    BROWSER,
    Traffic { name: "HTTP/1.1 with access log", has_access_log: true, ..HTTP1 },
    Traffic { name: "HTTP/1.1, 100 KiB", path: "/large", ..HTTP1 },
    Traffic { name: "HTTP/1.1, 1,000 requests/s", client: Client::Paced, ..HTTP1 },
];

impl Traffic {
    /// Sends it to a proxy.
    pub(crate) async fn send(&self, address: std::net::SocketAddr, extent: Extent) -> load::Saturation {
        let host = if self.client.tool(extent)[0] == "wrk" { "Host" } else { ":authority" };
        let mut headers = if self.is_from_browser { browser_headers() } else { Vec::new() };
        headers.push(format!("{host}: ingress.example"));
        let options: Vec<&str> = headers.iter().flat_map(|header| ["-H", header]).collect();
        load::saturate_from_here(&format!("https://{address}{}", self.path), self.client, &options, extent).await
    }
}

/// The headers of a logged-in visitor, 1.4 kB.
fn browser_headers() -> Vec<String> {
    let short = [
        "accept: text/html,application/xml;q=0.9,*/*;q=0.8",
        "accept-encoding: gzip, deflate, br",
        "accept-language: en-GB,en;q=0.9",
        "cache-control: no-cache",
        "referer: https://ingress.example/catalogue/shoes?page=2",
        "sec-ch-ua-mobile: ?0",
        "sec-fetch-dest: empty",
        "sec-fetch-mode: cors",
        "sec-fetch-site: same-origin",
    ];
    let long = [("user-agent: Mozilla/5.0 ", 11), ("cookie: session=", 40), ("authorization: Bearer ", 80)];
    let long = long.map(|(start, times)| start.to_owned() + &"a1B2c3D4".repeat(times));
    short.map(str::to_owned).into_iter().chain(long).collect()
}

/// It must run in a network namespace of its own.
pub(crate) async fn measure(arguments: &Arguments) -> Report {
    start_loopback(&[]);
    let scenario = Scenario::up(FLEET).await;
    let backend = scenario.unused_address(1, 9080);
    let server = start_nginx(&scenario, backend).await;
    let all = proxies::start(&scenario, backend, arguments).await;
    if !arguments.unpinned {
        // The clients inherit the CPU of this process.
        let load = [("clients".to_owned(), std::process::id().cast_signed()), ("server".to_owned(), server.pid())];
        load.iter().for_each(usage::pin_to_first_cpu);
        all.iter().for_each(|ingress| usage::pin(&ingress.process, &format!("1-{}", arguments.workers)));
    }
    let mut results = Table::detail(SATURATED);
    for round in 1..=arguments.rounds {
        step(&format!("ingress, round {round} of {}", arguments.rounds));
        for traffic in &TRAFFIC {
            for ingress in shuffled(all.iter().filter(|it| it.has_access_log == traffic.has_access_log), round) {
                run(ingress, traffic, round, arguments, &mut results).await;
            }
        }
    }
    let [ratios, costs] = summarize(&results);
    Report { tables: vec![ratios, costs, results], svg: None }
}

async fn run(ingress: &Ingress, traffic: &Traffic, round: u32, arguments: &Arguments, results: &mut Table) {
    let case = format!("{}: {}", traffic.name, ingress.process.0);
    if !arguments.wants(&case) {
        return;
    }
    let proxies = [ingress.process.clone()];
    let _profile = (arguments.profile && round == 1).then(|| Profile::start(&proxies, &arguments.output(), &case));
    let (run, used) = usage::during(&proxies, traffic.send(ingress.address, arguments.seconds.into())).await;
    assert_eq!(run.failed, 0.0, "{case}: requests failed");
    results.add(&case, CPU, cpu_seconds(&used) * 1e6 / run.requests);
    results.add(&case, REQUESTS, run.per_second);
    // Envoy writes its log every ten seconds, or when its buffer is full.
    let has_logged = std::fs::metadata(&ingress.log).expect("a log").len() as f64 > 10.0 * run.requests;
    assert_eq!(has_logged, traffic.has_access_log, "{case}: the access log");
    std::fs::File::options().write(true).open(&ingress.log).and_then(|log| log.set_len(0)).expect("a log");
}

/// One row for each kind of traffic, and one column for each proxy.
fn summarize(results: &Table) -> [Table; 2] {
    let mut ratios = Table::new("requests per CPU second, Isthmus ÷");
    let mut costs = Table::detail(CPU);
    for Traffic { name, .. } in TRAFFIC {
        let cpu = |proxy: &str| results.rounds(&format!("{name}: {proxy}"), CPU);
        for proxy in ["Isthmus"].into_iter().chain(PEERS) {
            cpu(proxy).iter().for_each(|cost| costs.add(name, proxy, *cost));
        }
        for peer in PEERS {
            cpu("Isthmus").iter().zip(cpu(peer)).for_each(|(ours, theirs)| ratios.add(name, peer, theirs / ours));
        }
    }
    [ratios, costs]
}
