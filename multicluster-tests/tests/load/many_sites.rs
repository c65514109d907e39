//! `hubctl` with 1,000 sites and only the hub's credential. Each site is a real member with its own connection, whose
//! lease and summary this test renews in place of an agent.

use std::path::Path;
use std::time::{Duration, Instant};

use api::hub::{CreateTokenRequest, MemberSummary, ProcessCount, SummaryReport, SyncRootsRequest};
use api::trust::Scope;
use futures_util::StreamExt as _;
use hub_client::{HubClient, JoinConfig, OperatorCredential, summary};
use mesh::model::ClusterName;
use multicluster_tests::console::Console;
use multicluster_tests::{Scenario, binaries, eventually, step, texts};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::Value;
use tokio::process::Command;
use tokio::task::JoinSet;

const FLEET: &str = "
name: many-sites
mesh: demo
hub: {nodes: 1}
clusters:
  - {name: cloud, workloads: [{name: web}]}
";

const SITES: usize = 1000;
/// The pace of an outbound-only member: it renews its lease every 4 s, and reports every 30 s.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(4);
const RENEWALS_PER_REPORT: u32 = 7;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_thousand_healthy_sites_cause_no_warning() {
    let _machine = crate::MACHINE.lock().await;
    let limit = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit }).unwrap();
    let scenario = &Scenario::up(FLEET).await;
    let operator = OperatorCredential::load(&scenario.fleet.layout.operator()).unwrap().client().unwrap();

    step("the sites join");
    let directory = tempfile::tempdir().unwrap();
    let joins = futures_util::stream::iter(0..SITES).map(|number| Box::pin(join(&operator, directory.path(), number)));
    let mut joins = joins.buffer_unordered(8);
    let mut agents = JoinSet::new();
    while let Some(client) = joins.next().await {
        agents.spawn(act_as_agent(client));
    }

    eventually("all are live", Duration::from_secs(120), async || {
        let rows: Vec<Value> = serde_json::from_str(&hubctl(scenario, &["clusters", "-o", "json"]).await).unwrap();
        let live = rows.iter().filter(|row| row["state"] == "live").count();
        (live == SITES + 1).then_some(()).ok_or_else(|| format!("{live} are live"))
    })
    .await;

    assert_eq!(hubctl(scenario, &["clusters"]).await.lines().count(), SITES + 2);
    let versions = hubctl(scenario, &["version"]).await;
    assert!(versions.lines().count() < 10 && versions.contains("and 991 more"), "{versions}");
    let checked = hubctl(scenario, &["check"]).await;
    assert!(checked.lines().count() < 15 && checked.lines().skip(1).all(|row| row.starts_with("ok")), "{checked}");

    step("the console");
    let mut dashboard = command(scenario);
    dashboard.args(["dashboard", "--no-browser", "--port", "0"]);
    let console = Console::start(dashboard).await;
    eventually("the console shows all as live", Duration::from_secs(60), async || {
        let start = Instant::now();
        let mesh = console.document("/api/mesh").await;
        println!("/api/mesh: {:.2?}", start.elapsed());

        let live = mesh["clusters"].as_array().unwrap().iter().filter(|row| row["state"] == "live").count();
        (live == SITES + 1).then_some(()).ok_or_else(|| format!("{live} are live: {}", mesh["problems"]))
    })
    .await;
}

async fn join(operator: &HubClient, directory: &Path, number: usize) -> HubClient {
    let name = format!("site-{number}");
    let scope = Some(Scope { peers: vec!["cloud".to_owned()], ..Scope::default() });
    let token = operator.create_token(CreateTokenRequest { cluster: name.clone(), scope, ..Default::default() });
    let token = token.await.unwrap();

    let data_dir = directory.join(&name);
    let config = JoinConfig {
        hub: token.join_addresses,
        token: token.token,
        ca_hash: token.hub_ca_hash,
        cluster: ClusterName::new(&name).unwrap(),
        trust_domain: None,
        data_dir: data_dir.clone(),
    };
    hub_client::join(config).await.unwrap();
    hub_client::member_client(&data_dir).unwrap()
}

/// Failed calls show in the states of the members.
async fn act_as_agent(client: HubClient) {
    let version = env!("CARGO_PKG_VERSION").to_owned();
    let process =
        |component: &str| ProcessCount { component: component.to_owned(), version: version.clone(), processes: 1 };
    let versions = ["agent", "gateway", "sidecar"].map(process).into();
    let content = MemberSummary { versions, reachable: vec!["cloud".to_owned()], ..MemberSummary::default() };
    let summary = Some(SummaryReport { agent: 0, digest: summary::digest(&content), content: Some(content) });

    let mut ticks = tokio::time::interval(RENEWAL_INTERVAL);
    loop {
        let _reported = client.sync_roots(SyncRootsRequest { summary: summary.clone(), ..Default::default() }).await;
        for _ in 0..RENEWALS_PER_REPORT {
            ticks.tick().await;
            let _renewed = client.renew_lease().await;
        }
    }
}

/// `hubctl` as on the hub's machine, where it knows no fleet.
fn command(scenario: &Scenario) -> Command {
    let home = scenario.test_file("home");
    let credential = home.join("operator.json");
    std::fs::create_dir_all(&home).unwrap();
    std::fs::copy(scenario.fleet.layout.operator(), &credential).unwrap();

    let mut command = Command::new(binaries().join("hubctl"));
    command.env_clear().envs(["HOME", "TMPDIR", "XDG_RUNTIME_DIR"].map(|name| (name, &home)));
    command.arg("--operator").arg(credential);
    command
}

/// Runs a command, and prints how long it took.
async fn hubctl(scenario: &Scenario, arguments: &[&str]) -> String {
    let start = Instant::now();
    let output = command(scenario).args(arguments).output().await.unwrap();
    println!("hubctl {}: {:.2?}", arguments.join(" "), start.elapsed());

    let (stdout, stderr) = texts(&output);
    assert!(output.status.success(), "{stdout}{stderr}");
    stdout
}
