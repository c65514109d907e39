//! What an operator with only the hub's credential learns about sites.

use std::process::Output;
use std::time::Duration;

use multicluster_tests::{Machine, Scenario, binaries, eventually, step, texts};
use serde_json::{Value, json};

const FLEET: &str = "
name: vendor
mesh: demo
hub: {nodes: 3}
clusters:
  - {name: cloud, workloads: [{name: portal, export: true, ports: [{name: http, port: 9080, protocol: http}]}]}
";

const TEST_TIMEOUT: Duration = Duration::from_secs(60);
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Runs `hubctl` as on the hub's machine, where it knows no fleet.
async fn operator(scenario: &Scenario, arguments: &[&str]) -> Output {
    let home = tempfile::tempdir().unwrap();
    let credential = home.path().join("operator.json");
    std::fs::copy(scenario.fleet.layout.operator(), &credential).unwrap();

    let mut command = tokio::process::Command::new(binaries().join("hubctl"));
    command.env_clear().envs(["HOME", "TMPDIR", "XDG_RUNTIME_DIR"].map(|name| (name, home.path())));
    command.arg("--operator").arg(credential).args(arguments).output().await.unwrap()
}

async fn document(scenario: &Scenario, command: &str) -> Value {
    let (stdout, stderr) = texts(&operator(scenario, &[command, "-o", "json"]).await);
    serde_json::from_str(&stdout).unwrap_or_else(|error| panic!("{command}: {error}: {stderr}"))
}

/// Waits until the row of a member in `hubctl clusters` meets a condition.
async fn until_row(scenario: &Scenario, member: &str, holds: impl Fn(&Value) -> bool) -> Value {
    eventually(&format!("the row of {member}"), TEST_TIMEOUT, async || {
        let rows = document(scenario, "clusters").await;
        let row = rows.as_array().unwrap().iter().find(|row| row["cluster"] == member && holds(row));
        row.cloned().ok_or_else(|| rows.to_string())
    })
    .await
}

/// The rows of `hubctl check` that are not `ok`, as `<verdict> <hop>: <detail>`.
async fn problems(scenario: &Scenario) -> Vec<String> {
    let rows = document(scenario, "check").await;
    let text = |row: &Value, key: &str| row[key].as_str().unwrap().to_owned();
    let problems = rows.as_array().unwrap().iter().filter(|row| row["verdict"] != "ok");
    problems.map(|row| format!("{} {}: {}", text(row, "verdict"), text(row, "hop"), text(row, "detail"))).collect()
}

async fn join_site(scenario: &Scenario, name: &str) -> Machine {
    let scope = ["--peers", "cloud", "--may-export", name, "--may-call-as", name, "--may-import", "default/portal"];
    let machine = Machine::join_with_scope(scenario, name, &scope).await;
    until_row(scenario, name, |row| row["state"] == "live").await;
    machine
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_site_that_is_switched_off_is_not_listed_as_receiving_traffic() {
    let scenario = &Scenario::up(FLEET).await;
    let mut exporting = join_site(scenario, "site-7").await;
    let mut calling = join_site(scenario, "site-8").await;
    let server = scenario.application("cloud/portal-1").to_string();
    exporting.hubctl(&["export", "api.site-7:80", "--local", &server, "--protocol=http", "--to-all"]).await.unwrap();
    until_row(scenario, "site-7", |row| row["exports"] == 1).await;

    step("healthy sites cause no warning, and report their versions");
    eventually("no problem", TEST_TIMEOUT, async || {
        let problems = problems(scenario).await;
        problems.is_empty().then_some(()).ok_or_else(|| problems.join("\n"))
    })
    .await;
    for (cluster, component) in [("site-7", "agent"), ("site-8", "gateway"), ("cloud", "sidecar")] {
        let expected = json!({"component": component, "version": VERSION, "cluster": cluster, "processes": 1, "source": "summary"});
        eventually(&expected.to_string(), TEST_TIMEOUT, async || {
            let rows = document(scenario, "version").await;
            rows["components"].as_array().unwrap().contains(&expected).then_some(()).ok_or_else(|| rows.to_string())
        })
        .await;
    }

    step("both sites are switched off");
    let switched_off_at_ms = identity::now_ms();
    exporting.kill();
    calling.kill();
    let row = until_row(scenario, "site-7", |row| row["state"] == "dead").await;
    assert_eq!(json!([row["unreachableFrom"], row["leaseValid"]]), json!([["cloud"], false]));
    assert!((switched_off_at_ms..=identity::now_ms()).contains(&row["lastContactAtMs"].as_u64().unwrap()), "{row}");
    assert!(row["lease"].as_str().unwrap().starts_with("stale since "), "{row}");

    step("nobody imports from the second one, so nobody knows about its gateways");
    assert_eq!(until_row(scenario, "site-8", |row| row["leaseValid"] == false).await["state"], "unknown");
    let problems = problems(scenario).await;
    assert!(problems.iter().any(|it| it.starts_with("fail site-7: state: dead")), "{problems:?}");
    assert_eq!(operator(scenario, &["check"]).await.status.code(), Some(1));
    until_row(scenario, "cloud", |row| row["state"] == "live").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replaced_site_that_its_peer_rejects_is_not_live() {
    let scenario = &Scenario::up(FLEET).await;
    let mut site = join_site(scenario, "site-7").await;
    site.kill();
    scenario.ok(&["cluster", "leave", "site-7", "--force"]).await;

    let line = scenario.ok(&["token", "create", "--cluster", "site-7", "--reuse-name", "--machine"]).await;
    site.directory.set_file_name("replacement");
    site.start(&Vec::from_iter(line.split_whitespace().skip(2)));

    let row = until_row(scenario, "site-7", |row| row["state"] == "rejected").await;
    assert_eq!(row["notAcceptedBy"], json!(["cloud"]));
    let problems = problems(scenario).await;
    assert!(problems.iter().any(|it| it.contains("`hubctl trust accept site-7`")), "{problems:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rejected_file_is_named_but_not_quoted() {
    let scenario = &Scenario::up(FLEET).await;
    let file = scenario.fleet.layout.manifests("cloud").join("broken\x1b[2J.yaml");
    std::fs::write(&file, "kind: [secret-word").unwrap();

    let row = until_row(scenario, "cloud", |row| row["summary"]["rejectedObjectCount"] == 1).await;
    assert_eq!(row["summary"]["rejectedObjects"], json!(["broken?[2J.yaml"]));
    assert!(!row.to_string().contains("secret-word"), "{row}");
    let problems = problems(scenario).await;
    assert!(problems.iter().any(|it| it.starts_with("warn cloud: manifests: it reports")), "{problems:?}");

    std::fs::remove_file(file).unwrap();
    until_row(scenario, "cloud", |row| row["summary"]["rejectedObjectCount"] == 0).await;
}
