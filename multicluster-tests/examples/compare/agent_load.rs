//! The agent in a large cluster that changes: what it uses, and how soon sidecars know.

mod ads;
mod cluster;
mod control_plane;
mod costs;
mod subscribers;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

use admin_api::live::{GetTraffic, REPORT_SECONDS, STEP_SECONDS};
use fleet::plan::port;
use multicluster_tests::{ExternalServer, Scenario, binaries, eventually, step};
use serde_json::{Value, json};

use self::cluster::{Change, Cluster};
use self::subscribers::Subscribers;
use super::api_server::{ApiServer, DEFINITIONS, create};
use super::arguments::Arguments;
use super::report::{Report, Table, repository};
use super::setup::start_loopback;
use super::usage::{self, Profile, Proxy};

const FLEET: &str = "{name: compare, mesh: demo, hub: {nodes: 1}, clusters: [{name: east, workloads: [{name: web}]}]}";
const CLUSTER: Cluster = Cluster { services: 1000, namespaces: 1 };
const SIDECARS: usize = 1000;
/// The limit of every wait. The largest cluster needs minutes on a small machine.
const TEST_TIMEOUT: Duration = Duration::from_secs(600);

/// A name, and which service changes at the n-th time.
type Case = (&'static str, fn(usize) -> Option<usize>);
const ALONE: [Case; 2] = [("no sidecars, no change", |_| None), ("no sidecars, a change a second", another)];
const SUBSCRIBED: [Case; 3] = [
    ("1,000 sidecars, no change", |_| None),
    ("1,000 sidecars, a change a second for 20 of them", another),
    ("1,000 sidecars, a change a second for all", |_| Some(0)),
];
const REPORTING: [Case; 1] = [("1,000 sidecars, no change, traffic reports", |_| None)];

fn another(number: usize) -> Option<usize> {
    Some(1 + number % (CLUSTER.services - 1))
}

struct Measurement<'a> {
    server: ApiServer<'a>,
    agent: ExternalServer,
    /// The file to which the clients write.
    arrivals: PathBuf,
    changes: usize,
    table: Table,
}

/// It must run in a network namespace of its own.
pub(crate) async fn measure(arguments: &Arguments) -> Report {
    start_loopback(&[]);
    let mut tables = costs::measure(arguments).await;
    if ALONE.iter().chain(&SUBSCRIBED).chain(&REPORTING).any(|(name, _)| arguments.wants(name)) {
        tables.push(many_sidecars(&Scenario::up(FLEET).await, arguments).await);
    }
    Report { tables, svg: None }
}

async fn many_sidecars(scenario: &Scenario, arguments: &Arguments) -> Table {
    step("an API server with 1,000 Services and 5,000 pods");
    let server = ApiServer::start(scenario).await;
    prepare(&server);
    CLUSTER.populate(&server);
    let (agent, arrivals) = (restart_agent(scenario, &server).await, scenario.test_file("arrivals"));
    let mut all = Measurement { server, agent, arrivals, changes: 0, table: Table::new("load on the agent") };
    all.rounds(&ALONE, arguments).await;
    step("1,000 sidecars subscribe");
    let mut subscribers = Subscribers::start(scenario, &all.server, SIDECARS, CLUSTER.services).await;
    all.rounds(&SUBSCRIBED, arguments).await;
    step("they report traffic");
    subscribers.report_traffic();
    wait_for_reports(scenario).await;
    // A warm-up: the agent chooses the interval of reports after the first whole step.
    tokio::time::sleep(Duration::from_secs(2 * STEP_SECONDS)).await;
    all.rounds(&REPORTING, arguments).await;
    all.table
}

impl Measurement<'_> {
    async fn rounds(&mut self, cases: &[Case], arguments: &Arguments) {
        let agent = [("agent".to_owned(), self.agent.pid())];
        for round in 1..=arguments.rounds {
            step(&format!("agent, round {round} of {}", arguments.rounds));
            for case in cases.iter().filter(|(name, _)| arguments.wants(name)) {
                let _profile =
                    (arguments.profile && round == 1).then(|| Profile::start(&agent, &arguments.output(), case.0));
                self.run(*case, &agent[0], arguments.seconds).await;
            }
        }
    }

    async fn run(&mut self, (name, changed): Case, agent: &Proxy, seconds: u64) {
        let (mut ticks, mut sent) = (tokio::time::interval(Duration::from_secs(1)), BTreeMap::new());
        let (before, began) = (usage::cpu_seconds_of_all_threads(agent), ticks.tick().await);
        for _ in 0..seconds {
            self.changes += 1;
            if let Some(service) = changed(self.changes) {
                let address = Change::Endpoint.marker(self.changes);
                sent.extend((service == 0).then(|| (address.clone(), micros())));
                self.server.send([CLUSTER.change(Change::Endpoint, service, &address)]);
            }
            ticks.tick().await;
        }
        let used = usage::cpu_seconds_of_all_threads(agent) - before;
        self.table.add(name, "CPU, % of a core", used * 100.0 / began.elapsed().as_secs_f64());
        self.table.add(name, "resident memory, MiB", usage::of(agent).resident_mib);
        if !sent.is_empty() {
            let took = delays(&std::fs::read_to_string(&self.arrivals).expect("the arrivals"), &sent);
            assert!(!took.is_empty(), "no change arrived: {}", self.agent.log());
            self.table.add(name, "change arrives, p50 ms", took[took.len() / 2]);
            self.table.add(name, "change arrives, p99 ms", took[took.len() * 99 / 100]);
            self.table.add(name, "missed updates", (sent.len() * SIDECARS - took.len()) as f64);
        }
    }
}

fn micros() -> f64 {
    UNIX_EPOCH.elapsed().expect("the time").as_micros() as f64
}

/// Milliseconds from these changes to their arrivals, sorted.
fn delays(arrivals: &str, sent: &BTreeMap<String, f64>) -> Vec<f64> {
    let delay = |line: &str| {
        let (address, at) = line.split_once(' ')?;
        Some((at.parse::<f64>().ok()? - sent.get(address)?) / 1e3)
    };
    let mut all: Vec<f64> = arrivals.lines().filter_map(delay).collect();
    all.sort_by(f64::total_cmp);
    all
}

/// Creates what the agent needs: its CRDs, its namespace, and the pod from which its webhook reads the image.
pub(crate) fn prepare(server: &ApiServer<'_>) {
    let definitions = std::fs::read_dir(repository().join("federation-crds/crds")).expect("the CRDs").flatten();
    server.send(definitions.map(|file| {
        let object = serde_saphyr::from_str(&std::fs::read_to_string(file.path()).expect("a CRD")).expect("YAML");
        create(DEFINITIONS, &object)
    }));
    server.send([create("/api/v1/namespaces", &json!({"metadata": {"name": "isthmus-system"}}))]);
    let pod = json!({"metadata": {"name": "agent"}, "spec": {"containers": [{"name": "agent", "image": "isthmus"}]}});
    server.send([create("/api/v1/namespaces/isthmus-system/pods", &pod)]);
}

/// The fleet's agent, with the API server as its source.
pub(crate) async fn restart_agent(scenario: &Scenario, server: &ApiServer<'_>) -> ExternalServer {
    scenario.ok(&["fleet", "kill", "east/agent"]).await;
    let agent = start_agent(scenario, server).await;
    let admin = agent_admin(scenario);
    eventually("the agent has read the cluster", Duration::from_secs(60), async || {
        let clients = fleet::http::get_json(admin, "/debug/clients", Duration::from_secs(5)).await;
        // The fleet's own proxies come back.
        clients.ok().filter(|clients| clients.to_string().contains("dns~")).ok_or_else(|| agent.log())
    })
    .await;
    agent
}

async fn start_agent(scenario: &Scenario, server: &ApiServer<'_>) -> ExternalServer {
    let text =
        std::fs::read_to_string(scenario.fleet.layout.agent("east").join("agent.yaml")).expect("its configuration");
    let mut config: Value = serde_saphyr::from_str(&text).expect("YAML");
    config["source"] = json!({"kubernetes": {}});
    config["listen"]["webhook"] = agent_webhook(scenario).to_string().into();
    config.as_object_mut().expect("a map").remove("gateways");
    let (config, program) =
        (scenario.write_test_file("agent.yaml", &config.to_string()), binaries().join("isthmus-agent"));
    let command = [
        "env",
        "POD_NAME=agent",
        &format!("KUBECONFIG={}", server.kubeconfig()),
        &program.display().to_string(),
        "--config",
        &config,
    ];
    ExternalServer::start(scenario, "agent", &command, agent_admin(scenario)).await
}

fn agent_admin(scenario: &Scenario) -> SocketAddr {
    (scenario.fleet.cluster("east").expect("east").agent, port::ADMIN).into()
}

fn agent_webhook(scenario: &Scenario) -> SocketAddr {
    scenario.unused_address(1, 15017)
}

/// Waits until the agent has a report from every client: 20 edges with 100 requests each.
async fn wait_for_reports(scenario: &Scenario) {
    let admin = agent_admin(scenario);
    eventually("all have reported", Duration::from_secs(60), async || {
        tokio::time::sleep(Duration::from_secs(REPORT_SECONDS)).await;
        let traffic = fleet::http::get_document(admin, &GetTraffic { window: 60 }, Duration::from_secs(10)).await;
        let edges = traffic.map_err(|error| error.to_string())?.edges;
        let reports = edges.iter().map(|edge| edge.counts.requests).sum::<u64>() / 2000;
        if reports >= SIDECARS as u64 { Ok(()) } else { Err(format!("{reports} reports")) }
    })
    .await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_arrival_counts_from_its_own_change() {
        let sent = [("10.0.0.1".to_owned(), 1000.0), ("10.0.0.2".to_owned(), 5000.0)].into();
        assert_eq!(delays("ready\n10.0.0.9 1\n10.0.0.1 9000\n10.0.0.2 7000\n", &sent), [2.0, 8.0]);
    }
}
