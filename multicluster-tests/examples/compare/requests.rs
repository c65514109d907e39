//! Small requests, as many as a path takes and at a fixed rate.

use super::arguments::Arguments;
use super::load::{self, Client};
use super::open_loop::{self, Schedule};
use super::plot;
use super::ratios::{self, REQUESTS, add_ratio, best_envoy};
use super::report::{Spread, Table};
use super::setup::{ENVOY_CLIENT, EnvoySetup, OUR_CLIENT};
use super::tracing;
use super::usage::{self, Profile, Proxy, Usage};

pub(crate) const CPU: &str = "CPU µs a request";
pub(crate) const SATURATED: &str = "64 requests in flight";
const ADDED: [(usize, &str); 2] = [(50, "added p50 ms"), (99, "added p99 ms")];

/// One way from a client to a server.
pub(crate) struct Case {
    /// `<traffic>: <who carries it>`.
    pub(crate) name: String,
    pub(crate) client: Client,
    pub(crate) from: &'static str,
    pub(crate) authority: String,
    /// From the client's to the server's.
    pub(crate) proxies: Vec<Proxy>,
    /// Every request is sampled.
    pub(crate) is_traced: bool,
}

impl Case {
    fn direct(setup: &EnvoySetup<'_>) -> Self {
        let (name, authority) = ("HTTP/1.1: no proxy".to_owned(), setup.direct());
        Self { name, client: Client::Http1, from: ENVOY_CLIENT, authority, proxies: Vec::new(), is_traced: false }
    }
}

/// The results of all rounds.
pub(crate) struct Requests {
    saturated: Table,
    paced: Table,
    each: Table,
}

impl Requests {
    pub(crate) fn new() -> Self {
        Self {
            saturated: Table::detail(SATURATED),
            paced: Table::detail("1,000 requests a second on 16 connections"),
            each: Table::detail("each proxy, 64 requests in flight"),
        }
    }

    pub(crate) async fn saturate(
        &mut self,
        setup: &EnvoySetup<'_>,
        cases: &[Case],
        arguments: &Arguments,
        profile: bool,
    ) {
        let direct = Case::direct(setup);
        for case in [&direct].into_iter().chain(cases).filter(|case| arguments.wants(&case.name)) {
            let url = format!("http://{}/", case.authority);
            let profile = profile.then(|| Profile::start(&case.proxies, &arguments.output(), &case.name));
            let run = load::saturate(setup.scenario, (case.from, &url), case.client, arguments.seconds);
            let percent = case.is_traced.then_some(100);
            let dropped = async || tracing::dropped_spans(setup.scenario, &["east/web-1", "east/near-1"]).await;
            let dropped_before = dropped().await;
            let (run, used) =
                Box::pin(tracing::sampling(setup.scenario, percent, usage::during(&case.proxies, run))).await;
            drop(profile);
            // Dropping a span costs less than exporting it.
            if case.is_traced && case.from == OUR_CLIENT {
                self.saturated.add(&case.name, "spans dropped", dropped().await - dropped_before);
            }
            self.saturated.add(&case.name, REQUESTS, run.per_second);
            self.saturated.add(&case.name, "failed", run.failed);
            if let [client, gateways @ .., server] = &used[..] {
                self.saturated.add(&case.name, CPU, cpu_seconds(&used) * 1e6 / run.requests);
                let parts = [("client's", &[*client][..]), ("gateways'", gateways), ("server's", &[*server])];
                for (part, used) in parts.into_iter().filter(|(_, used)| !used.is_empty()) {
                    let switches: f64 = used.iter().map(|used| used.switches).sum();
                    self.each.add(&case.name, &format!("{part}: {CPU}"), cpu_seconds(used) * 1e6 / run.requests);
                    self.each.add(&case.name, &format!("{part}: switches a request"), switches / run.requests);
                }
            }
            setup.empty_access_logs();
        }
    }

    /// The clients of these cases must speak HTTP/1.1.
    pub(crate) async fn pace(&mut self, setup: &EnvoySetup<'_>, cases: &[Case], arguments: &Arguments) {
        let proxied: Vec<_> = cases.iter().filter(|case| arguments.wants(&case.name)).collect();
        let run = async |case: &Case| {
            let schedule = Schedule { connections: 16, per_second: 1000, seconds: arguments.seconds };
            usage::during(&case.proxies, open_loop::run(setup.scenario, (case.from, &case.authority), schedule)).await
        };
        if proxied.is_empty() {
            return;
        }
        let (without, _) = run(&Case::direct(setup)).await;
        for case in proxied {
            let (run, used) = run(case).await;
            for (percent, column) in ADDED {
                self.paced.add(&case.name, column, run.percentile(percent) - without.percentile(percent));
            }
            self.paced.add(&case.name, CPU, cpu_seconds(&used) * 1e6 / run.requests());
            self.paced.add(&case.name, "failed", run.failed + without.failed);
        }
    }

    pub(crate) fn ratios(&self, traffic: &[&str]) -> Table {
        let mut ratios = Table::new(ratios::TITLE);
        for name in traffic {
            add_ratio(&mut ratios, &self.saturated, name, (REQUESTS, "throughput"));
            add_ratio(&mut ratios, &self.saturated, name, (CPU, "CPU"));
            add_ratio(&mut ratios, &self.paced, name, (CPU, "CPU at 1,000 requests/s"));
            for (_, column) in ADDED {
                add_ratio(&mut ratios, &self.paced, name, (column, column.trim_end_matches(" ms")));
            }
        }
        ratios
    }

    /// `proxies` says whose CPU is counted.
    pub(crate) fn svg(&self, traffic: &[&str], proxies: &str) -> String {
        let bars = |column| bars(&self.saturated, traffic, column);
        let cpu = format!("µs of CPU per request, {proxies}");
        plot::bars(traffic, &[("requests per second", bars(REQUESTS)), (&cpu, bars(CPU))])
    }

    pub(crate) fn tables(self) -> [Table; 3] {
        [self.saturated, self.paced, self.each]
    }
}

/// Ours and Envoy's best in one column, for each kind of traffic.
pub(crate) fn bars(table: &Table, traffic: &[&str], column: &str) -> Vec<[Option<Spread>; 2]> {
    let of = |case: Option<String>| table.spread(&case?, column);
    traffic.iter().map(|name| [of(Some(format!("{name}: Isthmus"))), of(best_envoy(table, name, column))]).collect()
}

pub(crate) fn cpu_seconds(used: &[Usage]) -> f64 {
    used.iter().map(|used| used.cpu_seconds).sum()
}
