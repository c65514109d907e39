//! A gateway with thousands of routes, whose agent reads a real API server.

use std::cell::Cell;
use std::net::{Ipv4Addr, SocketAddr};
use std::ops::Range;
use std::time::{Duration, Instant};

use fleet::call::Call;
use multicluster_tests::{CallOutcome, Scenario, call_once, eventually, step};

use super::agent_load::{prepare, restart_agent};
use super::api_server::{ApiServer, Connection};
use super::arguments::Arguments;
use super::load::{self, Client, Saturation};
use super::report::{Report, Table};
use super::route_objects::{self, Api, LABEL, PORT, Route, VERSION};
use super::setup::{start_loopback, start_nginx};
use super::usage::{self, Profile, Proxy};

/// An API server rejects loopback addresses in endpoints, so the part's network namespace gets this one.
const BACKEND: Ipv4Addr = Ipv4Addr::new(10, 99, 0, 1);
const SERVICES: usize = 100;
/// The routes that are present while new ones are timed, and afterwards.
const PRESENT: [usize; 2] = [3000, 5000];
/// The new routes of one round.
const NEW_ROUTES: usize = 30;
/// The pause between two requests for a route that does not serve yet.
const PROBE_INTERVAL: Duration = Duration::from_millis(1);
const WAIT: Duration = Duration::from_secs(120);
/// The gateway with all routes, and that with one.
const GATEWAYS: [&str; 2] = ["many", "one"];

/// The results of both APIs.
struct Tables {
    new: Table,
    changing: Table,
    hosts: Table,
    memory: Table,
}

struct Measurement<'a> {
    scenario: &'a Scenario,
    arguments: &'a Arguments,
    api: Api,
    server: &'a ApiServer<'a>,
    connection: Connection,
    agent: Proxy,
}

/// It must run in a network namespace of its own.
pub(crate) async fn measure(arguments: &Arguments) -> Report {
    start_loopback(&[BACKEND]);
    let mut tables = Tables {
        new: Table::new("a new route, with 3,000 present"),
        changing: Table::new("a route changes under load, with 5,000 present"),
        hosts: Table::detail("CPU per request with 5,000 hosts ÷ with one host"),
        memory: Table::new("resident memory of the gateway, MiB"),
    };
    for api in [Api::Kubernetes, Api::Istio].into_iter().filter(|api| arguments.wants(api.kind())) {
        Box::pin(measure_api(api, arguments, &mut tables)).await;
    }
    Report { tables: vec![tables.new, tables.changing, tables.hosts, tables.memory], svg: None }
}

async fn measure_api(api: Api, arguments: &Arguments, tables: &mut Tables) {
    let gateways = GATEWAYS.map(|name| format!("{{name: {name}, labels: {{{LABEL}: {name}}}}}")).join(", ");
    let fleet =
        format!("{{name: compare, mesh: demo, hub: {{nodes: 1}}, clusters: [{{name: east, ingress: [{gateways}]}}]}}");
    let (scenario, backend) = (&Scenario::up(&fleet).await, SocketAddr::from((BACKEND, 9080)));
    let _nginx = start_nginx(scenario, backend).await;
    step(&format!("an API server with 3,000 objects of the kind {}", api.kind()));
    let server = &ApiServer::start(scenario).await;
    server.send(api.prerequisites());
    prepare(server);
    server.send((0..SERVICES).flat_map(|number| route_objects::service(number, backend)));
    server.send(GATEWAYS.map(|name| api.gateway(name)));
    server.send([api.route(&Route { name: "r0000-alone", gateway: "one", backend: 0, version: None })]);
    let agent = restart_agent(scenario, server).await;
    let connection = server.connect().await;
    let run = Measurement { scenario, arguments, api, server, connection, agent: ("agent".to_owned(), agent.pid()) };

    run.wait_until_served("one", "r0000-alone").await;
    run.note_memory("no route", &mut tables.memory);
    run.populate(0..PRESENT[0]).await;
    let added = run.add_routes(&mut tables.new).await;
    step("5,000 routes");
    run.populate(added..PRESENT[1]).await;
    run.note_memory("5,000 routes", &mut tables.memory);
    run.change_route(&mut tables.changing).await;
    run.compare_hosts(&mut tables.hosts).await;
    run.note_memory("after changes and load", &mut tables.memory);
    tables.memory.add(api.kind(), "peak", usage::peak_resident_mib(&run.process("many")));
}

/// All names have one length, so that requests do too.
fn name(number: usize) -> String {
    format!("r{number:04}-among")
}

impl Measurement<'_> {
    /// Creates routes, and waits until the gateway has them and the agent has written their status.
    async fn populate(&self, numbers: Range<usize>) {
        let route = |number| Route { name: "", gateway: "many", backend: number % (SERVICES / 2), version: None };
        self.server.send(numbers.clone().map(|number| self.api.route(&Route { name: &name(number), ..route(number) })));
        self.wait_until_served("many", &name(numbers.end - 1)).await;
        eventually("the agent is idle", WAIT, async || {
            let before = usage::cpu_seconds_of_all_threads(&self.agent);
            tokio::time::sleep(Duration::from_secs(2)).await;
            let used = usage::cpu_seconds_of_all_threads(&self.agent) - before;
            if used < 0.05 { Ok(()) } else { Err(format!("it used {used} s")) }
        })
        .await;
    }

    /// Adds one route after the other, each when the previous one serves. Returns the number of routes afterwards.
    async fn add_routes(&self, table: &mut Table) -> usize {
        let (case, mut numbers) = (self.api.kind(), PRESENT[0]..);
        for round in 1..=self.arguments.rounds {
            step(&format!("new routes, round {round} of {}", self.arguments.rounds));
            let _profile = self.profile(round, std::slice::from_ref(&self.agent), "new routes");
            let (mut served, mut stored, mut others) = (Vec::new(), Vec::new(), 0.0);
            let before = usage::cpu_seconds_of_all_threads(&self.agent);
            for number in numbers.by_ref().take(NEW_ROUTES) {
                // The gateway is not subscribed to the Services of the first new routes.
                let route = Route {
                    name: &name(number),
                    gateway: "many",
                    backend: SERVICES - 1 - number % SERVICES,
                    version: None,
                };
                let began = Instant::now();
                let write = async {
                    self.connection.send(self.api.route(&route)).await;
                    stored.push(began.elapsed().as_secs_f64() * 1e3);
                };
                let probe = async {
                    self.probe(route.name, |outcome| {
                        others += f64::from(![200, 404].contains(&outcome.status));
                        outcome.status == 200
                    })
                    .await;
                    served.push(began.elapsed().as_secs_f64() * 1e3);
                };
                tokio::join!(write, probe);
            }
            let used = usage::cpu_seconds_of_all_threads(&self.agent) - before;
            [&mut served, &mut stored].into_iter().for_each(|times| times.sort_by(f64::total_cmp));
            table.add(case, "serves after, p50 ms", served[NEW_ROUTES / 2]);
            table.add(case, "slowest, ms", served[NEW_ROUTES - 1]);
            table.add(case, "API server's write, p50 ms", stored[NEW_ROUTES / 2]);
            table.add(case, "agent CPU per route, ms", used * 1e3 / NEW_ROUTES as f64);
            table.add(case, "responses other than 404 before", others);
        }
        numbers.start
    }

    /// Changes the backend and a header of one route again and again, while it gets all the requests that it can take.
    async fn change_route(&self, table: &mut Table) {
        let (name, mut versions) = (name(0), 0..);
        let (url, header) = (format!("http://{}/", self.address("many")), format!("Host: {name}.test"));
        for _ in 0..self.arguments.rounds {
            let (is_done, mut changes, mut failed) = (Cell::new(false), 0.0, 0.0);
            let traffic = async {
                let run = load::saturate_from_here(&url, Client::Http1, &["-H", &header], self.arguments.seconds).await;
                is_done.set(true);
                run
            };
            let change = async {
                for version in versions.by_ref().take_while(|_| !is_done.get()) {
                    let route =
                        Route { name: &name, gateway: "many", backend: version % SERVICES, version: Some(version) };
                    self.connection.send(self.api.route(&route)).await;
                    self.probe(&name, |outcome| {
                        failed += f64::from(outcome.status != 200);
                        outcome.header(VERSION) == version.to_string()
                    })
                    .await;
                    changes += 1.0;
                }
            };
            let (run, ()) = tokio::join!(traffic, change);
            table.add(self.api.kind(), "changes", changes);
            table.add(self.api.kind(), "requests", run.requests);
            table.add(self.api.kind(), "failed requests", run.failed + failed);
        }
    }

    /// Loads both gateways at the same time and on one CPU, so that they meet the same conditions.
    async fn compare_hosts(&self, table: &mut Table) {
        let cases = [("requests for one of the hosts", 1..2), ("requests for all hosts in turn", 0..PRESENT[1])];
        GATEWAYS.into_iter().for_each(|gateway| usage::pin_to_first_cpu(&self.process(gateway)));
        // Round 0 subscribes to the Services and opens the connections to them, and is not counted.
        for round in 0..=self.arguments.rounds {
            step(&format!("hosts, round {round} of {}", self.arguments.rounds));
            for (column, numbers) in cases.clone() {
                let _profile = self.profile(round, &[self.process("many")], column);
                let (many, one) = tokio::join!(
                    self.cpu_per_request("many", numbers.map(name).collect()),
                    self.cpu_per_request("one", vec!["r0000-alone".to_owned()])
                );
                if round > 0 {
                    table.add(self.api.kind(), column, many / one);
                }
            }
        }
    }

    async fn cpu_per_request(&self, gateway: &str, names: Vec<String>) -> f64 {
        let script = format!(
            "local all, at = {{'{}'}}, 0\n\
             function init() for i, name in ipairs(all) do all[i] = wrk.format(nil, nil, {{Host = name .. '.test'}}) end end\n\
             function request() at = at % #all + 1; return all[at] end\n",
            names.join("','")
        );
        let options = ["-s", &self.scenario.write_test_file(&format!("{gateway}.lua"), &script)];
        let url = format!("http://{}/", self.address(gateway));
        let run = load::saturate_from_here(&url, Client::Http1, &options, self.arguments.seconds);
        let (Saturation { requests, failed, .. }, used) = usage::during(&[self.process(gateway)], run).await;
        assert!(failed == 0.0, "{failed} requests failed at the gateway {gateway}");
        used[0].cpu_seconds / requests
    }

    fn note_memory(&self, column: &str, table: &mut Table) {
        let used = usage::of(&self.process("many"));
        table.add(self.api.kind(), column, used.resident_mib);
        table.add(&format!("{}, not shared", self.api.kind()), column, used.anonymous_mib);
    }

    /// Sends requests for a route until a response is the expected one.
    async fn probe(&self, name: &str, mut is_expected: impl FnMut(&CallOutcome) -> bool) {
        let (call, began) = (self.call("many", name), Instant::now());
        while !is_expected(&call_once(&call).await) {
            assert!(began.elapsed() < WAIT, "the change of {name} did not arrive");
            tokio::time::sleep(PROBE_INTERVAL).await;
        }
    }

    async fn wait_until_served(&self, gateway: &str, name: &str) {
        eventually(&format!("{gateway} serves {name}"), WAIT, async || {
            let outcome = call_once(&self.call(gateway, name)).await;
            if outcome.status == 200 { Ok(()) } else { Err(format!("{} {}", outcome.status, outcome.body)) }
        })
        .await;
    }

    fn call(&self, gateway: &str, name: &str) -> Call {
        Call::get(self.address(gateway), &format!("http://{name}.test/")).expect("a URL")
    }

    fn address(&self, gateway: &str) -> SocketAddr {
        let index = GATEWAYS.iter().position(|name| *name == gateway).expect("a gateway");
        (self.scenario.fleet.cluster("east").expect("east").edges[index].ip, PORT).into()
    }

    fn process(&self, gateway: &str) -> Proxy {
        (gateway.to_owned(), self.scenario.fleet.record(&format!("east/{gateway}")).expect("it runs").pid)
    }

    fn profile(&self, round: u32, processes: &[Proxy], case: &str) -> Option<Profile> {
        let case = format!("{} {case}", self.api.kind());
        (self.arguments.profile && round == 1).then(|| Profile::start(processes, &self.arguments.output(), &case))?
    }
}
