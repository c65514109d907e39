//! The agent in a large cluster whose endpoints change: what it uses, and how soon sidecars know.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, UNIX_EPOCH};

use admin_api::live::{GetTraffic, REPORT_SECONDS, STEP_SECONDS};
use fleet::plan::port;
use multicluster_tests::{ExternalServer, Scenario, binaries, eventually, step};
use serde_json::{Value, json};

use super::api_server::{ApiServer, create};
use super::arguments::Arguments;
use super::report::{Report, Table, repository};
use super::setup::{KilledOnDrop, example};
use super::usage::{self, Profile, Proxy};

pub(crate) const FLEET: &str =
    "{name: compare, mesh: demo, hub: {nodes: 1}, clusters: [{name: east, workloads: [{name: web}]}]}";
const SERVICES: usize = 1000;
const REPLICAS: usize = 5;
const SIDECARS: usize = 1000;
const SLICES: &str = "/apis/discovery.k8s.io/v1/namespaces/load/endpointslices";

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
    Some(1 + number % (SERVICES - 1))
}

struct Measurement<'a> {
    server: ApiServer<'a>,
    agent: ExternalServer,
    /// The file to which the clients write.
    arrivals: PathBuf,
    changes: usize,
    table: Table,
}

pub(crate) async fn measure(scenario: &Scenario, arguments: &Arguments) -> Report {
    step("an API server with 1,000 Services and 5,000 pods");
    let server = ApiServer::start(scenario).await;
    populate(&server);
    let (agent, arrivals) = (restart_agent(scenario, &server).await, scenario.test_file("arrivals"));
    let mut all = Measurement { server, agent, arrivals, changes: 0, table: Table::new("load on the agent") };
    all.rounds(&ALONE, arguments).await;
    step("1,000 sidecars subscribe");
    // In memory: real sidecars do not share one disk.
    let caches = tempfile::tempdir_in("/dev/shm").expect("a directory");
    let mut subscribers = subscribe(&credential(scenario, &all.server), caches.path(), &all.arrivals).await;
    all.rounds(&SUBSCRIBED, arguments).await;
    step("they report traffic");
    subscribers.0.stdin.as_mut().expect("a pipe").write_all(b"\n").expect("the clients run");
    wait_for_reports(scenario).await;
    // A warm-up: the agent chooses the interval of reports after the first whole step.
    tokio::time::sleep(Duration::from_secs(2 * STEP_SECONDS)).await;
    all.rounds(&REPORTING, arguments).await;
    Report { tables: vec![all.table], svg: None }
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
                let address = format!("10.200.{}.{}", self.changes / 250, self.changes % 250 + 1);
                sent.extend((service == 0).then(|| (address.clone(), micros())));
                let patch =
                    json!([{"op": "replace", "path": "/endpoints/0/addresses/0", "value": address}]).to_string();
                self.server.send([("PATCH", format!("{SLICES}/s{service}"), "application/json-patch+json", patch)]);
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

/// Creates what the agent needs: its CRDs and its namespace.
pub(crate) fn prepare(server: &ApiServer<'_>) {
    let definitions = std::fs::read_dir(repository().join("federation-crds/crds")).expect("the CRDs").flatten();
    server.send(definitions.map(|file| {
        let object = serde_saphyr::from_str(&std::fs::read_to_string(file.path()).expect("a CRD")).expect("YAML");
        create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", &object)
    }));
    server.send([create("/api/v1/namespaces", &json!({"metadata": {"name": "isthmus-system"}}))]);
}

fn populate(server: &ApiServer<'_>) {
    prepare(server);
    server.send([create("/api/v1/namespaces", &json!({"metadata": {"name": "load"}}))]);
    let objects = |number: usize| {
        let name = format!("s{number}");
        let pods = (0..REPLICAS).map(|replica| {
            let metadata =
                json!({"name": format!("{name}-{replica}"), "labels": {"app": name, "isthmus.dev/meshed": "true"}});
            let pod = json!({"metadata": metadata, "spec": {"serviceAccountName": "app", "containers": [{"name": "app", "image": "app"}]}});
            create("/api/v1/namespaces/load/pods", &pod)
        });
        let endpoints = (0..REPLICAS).map(|replica| {
            let pod = json!({"kind": "Pod", "namespace": "load", "name": format!("{name}-{replica}")});
            json!({"addresses": [format!("10.{replica}.{}.{}", number / 250, number % 250 + 1)], "targetRef": pod})
        });
        let slice = json!({
            "metadata": {"name": name, "labels": {"kubernetes.io/service-name": name}},
            "addressType": "IPv4",
            "ports": [{"name": "http", "port": 8080}],
            "endpoints": endpoints.collect::<Vec<_>>(),
        });
        let service = json!({"metadata": {"name": name}, "spec": {"ports": [{"name": "http", "port": 80}]}});
        pods.chain([create("/api/v1/namespaces/load/services", &service), create(SLICES, &slice)]).collect::<Vec<_>>()
    };
    server.send((0..SERVICES).flat_map(objects));
}

/// The fleet's agent, with the API server as its source.
pub(crate) async fn restart_agent(scenario: &Scenario, server: &ApiServer<'_>) -> ExternalServer {
    scenario.ok(&["fleet", "kill", "east/agent"]).await;
    let text =
        std::fs::read_to_string(scenario.fleet.layout.agent("east").join("agent.yaml")).expect("its configuration");
    let mut config: Value = serde_saphyr::from_str(&text).expect("YAML");
    config["source"] = json!({"kubernetes": {}});
    config.as_object_mut().expect("a map").remove("gateways");
    let (config, program) =
        (scenario.write_test_file("agent.yaml", &config.to_string()), binaries().join("isthmus-agent"));
    let command =
        ["env", &format!("KUBECONFIG={}", server.kubeconfig()), &program.display().to_string(), "--config", &config];
    let admin = (scenario.fleet.cluster("east").expect("east").agent, port::ADMIN).into();
    let agent = ExternalServer::start(scenario, "agent", &command, admin).await;
    eventually("the agent has read the cluster", Duration::from_secs(60), async || {
        let clients = fleet::http::get_json(admin, "/debug/clients", Duration::from_secs(5)).await;
        // The fleet's own proxies come back.
        clients.ok().filter(|clients| clients.to_string().contains("dns~")).ok_or_else(|| agent.log())
    })
    .await;
    agent
}

/// The path of a credential with the token of one of the pods.
fn credential(scenario: &Scenario, server: &ApiServer<'_>) -> String {
    const ACCOUNTS: &str = "/api/v1/namespaces/load/serviceaccounts";
    server.send([create(ACCOUNTS, &json!({"metadata": {"name": "app"}}))]);
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "name": "s0-0"});
    let wanted = json!({"spec": {"audiences": [identity::bootstrap::TOKEN_AUDIENCE], "boundObjectRef": pod}});
    let issued = server.ask(create(&format!("{ACCOUNTS}/app/token"), &wanted));
    let of_fleet =
        std::fs::read(scenario.fleet.layout.pod("east", "web-1").join("credential.json")).expect("a credential");
    let mut credential: Value = serde_json::from_slice(&of_fleet).expect("JSON");
    credential["token_file"] =
        scenario.write_test_file("token", issued["status"]["token"].as_str().expect("a token")).into();
    (credential["workload"], credential["secret"]) = ("load/s0-0".into(), Value::Null);
    scenario.write_test_file("credential.json", &credential.to_string())
}

/// Waits until the agent has a report from every client: 20 edges with 100 requests each.
async fn wait_for_reports(scenario: &Scenario) {
    let admin = (scenario.fleet.cluster("east").expect("east").agent, port::ADMIN).into();
    eventually("all have reported", Duration::from_secs(60), async || {
        tokio::time::sleep(Duration::from_secs(REPORT_SECONDS)).await;
        let traffic = fleet::http::get_document(admin, &GetTraffic { window: 60 }, Duration::from_secs(10)).await;
        let edges = traffic.map_err(|error| error.to_string())?.edges;
        let reports = edges.iter().map(|edge| edge.counts.requests).sum::<u64>() / 2000;
        if reports >= SIDECARS as u64 { Ok(()) } else { Err(format!("{reports} reports")) }
    })
    .await;
}

/// Starts the clients.
async fn subscribe(credential: &str, caches: &Path, arrivals: &Path) -> KilledOnDrop {
    let mut command = Command::new(example("subscribers"));
    command.arg(credential).arg(caches);
    command.args([SIDECARS, SERVICES].map(|number| number.to_string()));
    command.stdin(Stdio::piped()).stdout(std::fs::File::create(arrivals).expect("a file"));
    let mut clients = KilledOnDrop(command.spawn().expect("it starts"));
    eventually("all have subscribed", Duration::from_secs(300), async || {
        assert!(clients.0.try_wait().is_ok_and(|ended| ended.is_none()), "the clients ended");
        let printed = std::fs::read_to_string(arrivals).unwrap_or_default();
        if printed.starts_with("ready") { Ok(()) } else { Err(printed) }
    })
    .await;
    clients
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
