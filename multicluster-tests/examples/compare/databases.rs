//! Long-lived connections to another cluster: the CPU of a query, and its time beside a `COPY` and under loss.

mod clients;
mod pool;
pub(crate) mod servers;

use std::time::Duration;

use multicluster_tests::{Scenario, step};

use super::arguments::Arguments;
use super::distance::Link;
use super::envoy::{self, Hop};
use super::report::{Report, Spread, Table};
use super::requests::cpu_seconds;
use super::rounds::shuffled;
use super::setup::{ENVOY_CLIENT, EnvoySetup, OUR_CLIENT, OUR_WAN_PATH};
use super::usage::{self, Profile, Proxy};
use clients::{Protocol, Transfer};
use pool::{Pool, Server};
use servers::{GRPC_PORT, POSTGRES_PORT, REDIS_PORT, WEBSOCKET_PORT};

const ROUND_TRIPS_MS: [u32; 3] = [2, 10, 80];
const FAR_HOST: &str = "far.default.svc.clusterset.local";
/// How long a pool runs before it is measured.
const WARM_UP: Duration = Duration::from_millis(300);

/// The pool whose queries are timed. Its pause keeps the machine from being the limit.
const TIMED_SIZE: usize = 16;
const TIMED_PAUSE: Duration = Duration::from_millis(10);
/// Timing takes this many times `--seconds`, so that the 99th percentile has enough queries.
const TIMED_RUN: u64 = 2;
/// How many large results one session selects in a row.
const LARGE_RESULTS: usize = 8;

/// A protocol, the sizes of its pools, and Envoy's ways to carry it.
struct Traffic {
    name: &'static str,
    protocol: Protocol,
    port: u16,
    sizes: &'static [usize],
    hops: &'static [Hop],
}

const POSTGRES: Traffic = Traffic {
    name: "PostgreSQL",
    protocol: Protocol::Postgres,
    port: POSTGRES_PORT,
    sizes: &[1, 16, 50],
    hops: &[envoy::TCP.between(8021, POSTGRES_PORT), envoy::TCP_OVER_HTTP2.between(8022, POSTGRES_PORT)],
};
const TRAFFIC: [Traffic; 4] = [
    POSTGRES,
    Traffic {
        name: "Redis",
        protocol: Protocol::Redis,
        port: REDIS_PORT,
        sizes: &[1, 16, 50],
        hops: &[envoy::TCP.between(8023, REDIS_PORT), envoy::TCP_OVER_HTTP2.between(8024, REDIS_PORT)],
    },
    Traffic {
        name: "WebSockets",
        protocol: Protocol::WebSocket,
        port: WEBSOCKET_PORT,
        sizes: &[50],
        hops: &[
            envoy::HTTP1.between(8025, WEBSOCKET_PORT).with_websockets(),
            envoy::HTTP1_OVER_HTTP2.between(8026, WEBSOCKET_PORT).with_websockets(),
        ],
    },
    // Istio carries gRPC over HTTP/2 too, so Envoy has only one way.
    Traffic {
        name: "gRPC streams",
        protocol: Protocol::GrpcStream,
        port: GRPC_PORT,
        sizes: &[50],
        hops: &[envoy::GRPC.between(8027, GRPC_PORT)],
    },
];

/// What the timed queries suffer.
#[derive(Clone, Copy)]
enum Trouble {
    /// One more session of the pool fills the link.
    Copy(Transfer),
    /// The link loses packets before the pool is opened.
    Loss,
    /// The link begins to lose packets while the pool is open.
    LaterLoss,
}

const TROUBLES: [(&str, Trouble); 4] = [
    ("beside COPY TO", Trouble::Copy(Transfer::ToClient)),
    ("beside COPY FROM", Trouble::Copy(Transfer::FromClient)),
    ("1 % loss", Trouble::Loss),
    ("1 % loss after the pool has opened", Trouble::LaterLoss),
];

/// The measurements of all rounds.
struct Run<'a> {
    setup: EnvoySetup<'a>,
    arguments: &'a Arguments,
    round: u32,
    /// The CPU of Isthmus divided by that of Envoy over HTTP/2, and of Envoy as Istio sets it up.
    ratios: [Table; 2],
    cpu: Table,
    p99: Table,
    large: Table,
    timed: Table,
}

pub(crate) async fn measure(scenario: &Scenario, arguments: &Arguments) -> Report {
    let hops = TRAFFIC.map(|traffic| traffic.hops).concat();
    let mut run = Run {
        setup: EnvoySetup::with_hops(scenario, arguments, "east/enear", &hops).await,
        arguments,
        round: 0,
        ratios: ["CPU, Isthmus ÷ Envoy over HTTP/2", "CPU, Isthmus ÷ Envoy as in Istio"].map(Table::new),
        cpu: Table::detail("each session has one query in flight"),
        p99: Table::new("p99 of a query, ms"),
        large: Table::new("a result of 1 MB in a pool, ms"),
        timed: Table::detail("timed queries"),
    };

    for round in 1..=arguments.rounds {
        run.round = round;
        for millis in ROUND_TRIPS_MS {
            step(&format!("databases, round {round} of {}: {millis} ms", arguments.rounds));
            run.measure_cpu(millis).await;
            run.time_large_results(millis).await;
            for (name, trouble) in TROUBLES {
                run.time_queries(&format!("{millis} ms, {name}"), millis, trouble).await;
            }
        }
    }

    let Run { ratios, cpu, p99, large, timed, .. } = run;
    Report { tables: ratios.into_iter().chain([p99, large, cpu, timed]).collect(), svg: None }
}

impl Run<'_> {
    async fn measure_cpu(&mut self, millis: u32) {
        let pools = TRAFFIC.iter().flat_map(|traffic| traffic.sizes.iter().map(move |size| (traffic, *size)));
        let name = |traffic: &Traffic, size| format!("{millis} ms, {}, pool of {size}", traffic.name);
        let pools = Vec::from_iter(pools.filter(|(traffic, size)| self.arguments.wants(&name(traffic, *size))));
        if !pools.is_empty() {
            self.reconnect(&format!("{millis}ms,1000mbit")).await;
        }

        for (traffic, size) in pools {
            let case = |hop: Option<&Hop>| format!("{}: {}", name(traffic, size), carrier(hop));
            for hop in self.carriers(traffic) {
                self.measure_pool(&case(hop), traffic, hop, size).await;
            }

            let latest = |hop| *self.cpu.rounds(&case(hop), "CPU µs a query").last().expect("it has run");
            for (table, hop) in self.ratios.iter_mut().zip([traffic.hops.last(), traffic.hops.first()]) {
                table.add(&format!("{}, {size}", traffic.name), &format!("{millis} ms"), latest(None) / latest(hop));
            }
        }
    }

    async fn measure_pool(&mut self, case: &str, traffic: &Traffic, hop: Option<&Hop>, size: usize) {
        let mut pool = self.open(traffic, hop, size, Duration::ZERO).await;
        let proxies = self.proxies(hop);
        let is_profiled = self.arguments.profile && self.round == 1;
        let _profile = is_profiled.then(|| Profile::start(&proxies, &self.arguments.output(), case));

        let (period, used) = usage::during(&proxies, pool.watch(Duration::from_secs(self.arguments.seconds))).await;
        let queries = period.queries.requests();
        self.cpu.add(case, "CPU µs a query", cpu_seconds(&used) * 1e6 / queries);
        self.cpu.add(case, "queries/s", queries / self.arguments.seconds as f64);
    }

    /// The small window that protects the other queries is the price of the first large result.
    async fn time_large_results(&mut self, millis: u32) {
        if !self.arguments.wants(&format!("{millis} ms, 1 MB")) {
            return;
        }
        self.reconnect(&format!("{millis}ms,1000mbit")).await;

        for hop in self.carriers(&POSTGRES) {
            let took = self.open(&POSTGRES, hop, TIMED_SIZE, TIMED_PAUSE).await.time_large_results(LARGE_RESULTS).await;
            let later = Spread::of(&took[1..]).expect("there are several").median;
            self.large.add(&format!("{millis} ms, the first"), carrier(hop), took[0]);
            self.large.add(&format!("{millis} ms, later ones"), carrier(hop), later);
        }
    }

    async fn time_queries(&mut self, case: &str, millis: u32, trouble: Trouble) {
        if !self.arguments.wants(case) {
            return;
        }
        let clean = format!("{millis}ms,100mbit");
        let lossy = format!("{clean},1%");
        self.reconnect(&clean).await;

        for hop in self.carriers(&POSTGRES) {
            self.set_link(if matches!(trouble, Trouble::Loss) { &lossy } else { &clean });
            if matches!(trouble, Trouble::Loss) && hop.is_none() {
                // The gateways know of the loss from earlier traffic.
                self.open(&POSTGRES, hop, 50, TIMED_PAUSE).await.watch(Duration::from_secs(2)).await;
            }

            let mut pool = self.open(&POSTGRES, hop, TIMED_SIZE, TIMED_PAUSE).await;
            match trouble {
                Trouble::Copy(transfer) => pool.start_copy(transfer),
                Trouble::LaterLoss => self.set_link(&lossy),
                Trouble::Loss => {}
            }
            let period = pool.watch(Duration::from_secs(TIMED_RUN * self.arguments.seconds)).await;

            let detail = format!("{case}: {}", carrier(hop));
            self.p99.add(case, carrier(hop), period.queries.percentile(99));
            self.timed.add(&detail, "p50 ms", period.queries.percentile(50));
            self.timed.add(&detail, "queries", period.queries.requests());
            self.timed.add(&detail, "COPY, Mbit/s", period.copy_mbit);
        }
    }

    /// Isthmus, which is `None`, and Envoy's ways.
    fn carriers<'t>(&self, traffic: &'t Traffic) -> Vec<Option<&'t Hop>> {
        shuffled([None].into_iter().chain(traffic.hops.iter().map(Some)), self.round)
    }

    fn set_link(&self, conditions: &str) {
        conditions.parse::<Link>().expect("a link").apply(self.setup.scenario);
    }

    /// Changes the link, and restarts what remembers it. A sidecar that has seen a `COPY` would not share at all.
    async fn reconnect(&self, conditions: &str) {
        self.set_link(conditions);
        for command in ["kill", "start"] {
            self.setup.scenario.ok(&["fleet", command, OUR_WAN_PATH[0]]).await;
        }
        self.setup.set_tunnels("{}").await;
    }

    async fn open(&self, traffic: &Traffic, hop: Option<&Hop>, size: usize, pause: Duration) -> Pool {
        let scenario = self.setup.scenario;
        let (pod, address) = match hop {
            None => (OUR_CLIENT, scenario.resolve(OUR_CLIENT, FAR_HOST, traffic.port).await),
            Some(hop) => (ENVOY_CLIENT, envoy::local(hop.far_port())),
        };

        let server = Server { protocol: traffic.protocol, address, authority: format!("{FAR_HOST}:{}", traffic.port) };
        let mut pool = Pool::open(scenario, pod, server, size, pause).await;
        pool.watch(WARM_UP).await;
        pool
    }

    fn proxies(&self, hop: Option<&Hop>) -> Vec<Proxy> {
        match hop {
            None => self.setup.ours(&OUR_WAN_PATH),
            Some(_) => self.setup.envoys(&[ENVOY_CLIENT, "west/egateway", "west/efar"]),
        }
    }
}

fn carrier(hop: Option<&Hop>) -> &'static str {
    hop.map_or("Isthmus", |hop| hop.name)
}
