//! Two sidecars in one cluster.

use multicluster_tests::step;

use super::arguments::Arguments;
use super::envoy::{self, Hop};
use super::load::{self, Client};
use super::ratios::{GBIT, add_ratio};
use super::report::{Report, Table};
use super::requests::{Case, Requests, cpu_seconds};
use super::rounds::shuffled;
use super::setup::{ENVOY_CLIENT, EnvoySetup, OUR_CLIENT};
use super::tokens;
use super::usage::{self, Profile, Proxy};

const CPU_OF_BULK: &str = "proxy CPU, s/GB";

/// A kind of traffic: its name, its client, the workload and port that serve it, and Envoy's ways to carry it.
type Traffic = (&'static str, Client, &'static str, &'static [Hop]);

const HTTP1: Traffic = ("HTTP/1.1", Client::Http1, "near:9080", &[envoy::HTTP1, envoy::HTTP1_OVER_HTTP2]);
const TCP: Traffic = ("TCP", Client::Http1, "near:9000", &[envoy::TCP, envoy::TCP_OVER_HTTP2]);
/// Every request is sampled.
const TRACED: Traffic =
    ("HTTP/1.1 with tracing", Client::Http1, "near:9080", &[envoy::TRACED, envoy::TRACED_OVER_HTTP2]);
const WITH_TOKEN: &[Hop] = &[envoy::AUTHENTICATED, envoy::AUTHENTICATED_OVER_HTTP2];
const TRAFFIC: [Traffic; 8] = [
    HTTP1,
    ("HTTP/1.1 with policy", Client::Http1, "guarded:9080", &[envoy::GUARDED, envoy::GUARDED_OVER_HTTP2]),
    ("HTTP/1.1 with an RS256 token", Client::Bearer(tokens::RS256), "authenticated:9080", WITH_TOKEN),
    ("HTTP/1.1 with an ES256 token", Client::Bearer(tokens::ES256), "authenticated:9080", WITH_TOKEN),
    TRACED,
    ("HTTP/2", Client::Http2, "near:9081", &[envoy::HTTP2]),
    ("gRPC", Client::Grpc, "near:9082", &[envoy::GRPC]),
    TCP,
];

/// Ours, then Envoy's.
fn cases(setup: &EnvoySetup<'_>, (name, client, authority, hops): Traffic) -> Vec<Case> {
    let case = |carrier: &str, from, authority: String, proxies| Case {
        name: format!("{name}: {carrier}"),
        client,
        from,
        authority,
        proxies,
        is_traced: name == TRACED.0,
    };
    let ours = |carrier, authority: &str| {
        let server = format!("east/{}-1/sidecar", authority.split(':').next().unwrap_or_default());
        case(carrier, OUR_CLIENT, authority.to_owned(), setup.ours(&["east/web-1/sidecar", &server]))
    };
    let envoys = hops.iter().map(|hop| {
        case(
            hop.name,
            ENVOY_CLIENT,
            format!("127.0.0.1:{}", hop.client_port),
            setup.envoys(&[ENVOY_CLIENT, "east/enear"]),
        )
    });
    // Less than HTTP/1.1 between our sidecars would cost.
    let plain = (name == HTTP1.0).then(|| ours("Isthmus over HTTP/1.1, no TLS", "plain:9080"));
    [ours("Isthmus", authority)].into_iter().chain(plain).chain(envoys).collect()
}

pub(crate) async fn measure(setup: &EnvoySetup<'_>, arguments: &Arguments) -> Report {
    let (mut requests, mut bulk) = (Requests::new(), Table::detail("one download"));
    let all = |traffic: &[Traffic], round| {
        traffic.iter().flat_map(|traffic| shuffled(cases(setup, *traffic), round)).collect::<Vec<_>>()
    };
    let mut memory = Table::new("resident memory, MiB");
    let ends: Vec<Proxy> = cases(setup, TCP).into_iter().take(2).flat_map(|case| case.proxies).collect();
    let mut note_memory = |when: &str| {
        for (name, used) in ends.iter().map(|proxy| (&proxy.0, usage::of(proxy))) {
            memory.add(name, when, used.resident_mib);
            memory.add(name, &format!("{when}, not shared"), used.anonymous_mib);
        }
    };
    note_memory("before load");
    require_tokens(setup, arguments).await;
    for round in 1..=arguments.rounds {
        step(&format!("pair, round {round} of {}", arguments.rounds));
        let profile = arguments.profile && round == 1;
        requests.saturate(setup, &all(&TRAFFIC, round), arguments, profile).await;
        requests.pace(setup, &all(&[HTTP1, TCP], round), arguments).await;
        download(setup, arguments, profile, &mut bulk).await;
        note_memory("after load");
    }
    let names = TRAFFIC.map(|(name, ..)| name);
    let (mut ratios, svg) = (requests.ratios(&names), requests.svg(&names, "both proxies"));
    add_ratio(&mut ratios, &bulk, "TCP bulk", (GBIT, "throughput"));
    add_ratio(&mut ratios, &bulk, "TCP bulk", (CPU_OF_BULK, "CPU"));
    Report { tables: [ratios].into_iter().chain(requests.tables()).chain([bulk, memory]).collect(), svg: Some(svg) }
}

async fn require_tokens(setup: &EnvoySetup<'_>, arguments: &Arguments) {
    setup.scenario.apply("east", &tokens::policies()).await;
    setup.answers(OUR_CLIENT, "GET", "authenticated:9080", "403").await;

    for hop in WITH_TOKEN.iter().filter(|_| arguments.needs_peers()) {
        setup.answers(ENVOY_CLIENT, "GET", &format!("127.0.0.1:{}", hop.client_port), "401").await;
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
