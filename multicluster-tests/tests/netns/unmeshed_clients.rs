//! Gateways identify the clients that have no sidecar, so that one pod reaches a PostgreSQL in another cluster and its
//! neighbour does not (ADR 48).
//!
//! `cargo netns unmeshed_clients::`, as root; needs curl and PostgreSQL.

use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;
use std::time::{Duration, Instant};

use multicluster_tests::{Scenario, eventually, require_tool, step, texts, with_netns_fleet};
use rustix::process::Signal;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, Command};

/// The fleet of these tests, in which only `reviews` has a sidecar. `DATABASE` is a placeholder for the command that
/// starts PostgreSQL.
const FILE: &str = "
name: clients
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 2
    workloads:
      - {name: worker, mesh: false, labels: {app: worker}, command: &idle [sleep, '100000']}
      - {name: neighbour, mesh: false, command: *idle}
  - name: west
    workloads:
      - {name: reviews, labels: {app: reviews}, export: true, ports: [{name: http, port: 9080, protocol: http}]}
      - {name: db, mesh: false, labels: {app: db}, ports: [{name: sql, port: 5432, protocol: tcp}], command: DATABASE}
";

const SOON: Duration = Duration::from_secs(30);
const DB: &str = "db.default.svc.clusterset.local";
const REVIEWS: &str = "http://reviews.default.svc.clusterset.local:9080/";
const WORKER: &str = "spiffe://east.demo/ns/default/sa/worker";
const GATEWAY: &str = "spiffe://east.demo/ns/isthmus-system/sa/gateway";

fn with_fleet(test: impl AsyncFnOnce(&Scenario) + Send) {
    require_tool("curl");
    let data = tempfile::Builder::new().permissions(std::fs::Permissions::from_mode(0o755)).tempdir().unwrap();
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/postgres.sh");
    let command = format!("[sh, {script}, {}, '*', '5432']", data.path().display());
    with_netns_fleet(&FILE.replace("DATABASE", &command), test);
}

/// The ClusterTrafficPolicy of one service.
fn clients(service: &str, field: &str) -> String {
    let spec = format!("spec: {{services: [{service}], {field}}}");
    format!("apiVersion: isthmus.dev/v1alpha1\nkind: ClusterTrafficPolicy\nmetadata: {{name: {service}}}\n{spec}\n")
}

/// A ServiceExport with this value of `isthmus.dev/unmeshed-clients`.
fn export(service: &str, clients: &str) -> String {
    let annotations = format!("{{isthmus.dev/unmeshed: allow, isthmus.dev/unmeshed-clients: {clients}}}");
    let metadata = format!("metadata: {{name: {service}, annotations: {annotations}}}");
    format!("apiVersion: multicluster.x-k8s.io/v1alpha1\nkind: ServiceExport\n{metadata}\n")
}

/// Returns an AuthorizationPolicy for all servers, with one rule that matches `identity`. Its name is fixed, so it
/// replaces the previous policy.
fn policy(action: &str, identity: &str) -> String {
    let source = format!("{{source: {{principals: [{}]}}}}", identity.trim_start_matches("spiffe://"));
    let spec = format!("spec: {{action: {action}, rules: [{{from: [{source}]}}]}}");
    format!("apiVersion: security.istio.io/v1\nkind: AuthorizationPolicy\nmetadata: {{name: callers}}\n{spec}\n")
}

fn in_pod(scenario: &Scenario, pod: &str, command: &[&str]) -> Command {
    let enter = scenario.fleet.enter(&format!("east/{pod}-1")).unwrap();
    let mut entered = Command::new(&enter[0]);
    entered.args(&enter[1..]).args(command).kill_on_drop(true);
    entered
}

fn psql(scenario: &Scenario, pod: &str) -> Command {
    let target = format!("host={DB} user=test dbname=postgres sslmode=disable connect_timeout=10");
    in_pod(scenario, pod, &["psql", "--no-psqlrc", "--tuples-only", "--no-align", &target])
}

async fn queries(scenario: &Scenario, pod: &str) -> bool {
    texts(&psql(scenario, pod).args(["--command", "select 6 * 7"]).output().await.unwrap()).0.trim() == "42"
}

async fn status(scenario: &Scenario, pod: &str) -> String {
    let curl = ["curl", "-s", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}", REVIEWS];
    texts(&in_pod(scenario, pod, &curl).output().await.unwrap()).0
}

/// Waits until the database and the HTTP server both serve `[worker, neighbour]` as expected, and checks that they
/// continue to do so.
async fn until_served(scenario: &Scenario, expected: [bool; 2]) {
    let observe = async || {
        let sql = [queries(scenario, "worker").await, queries(scenario, "neighbour").await];
        let http = [status(scenario, "worker").await, status(scenario, "neighbour").await];
        let is_expected = sql == expected && http.each_ref().map(|status| status == "200") == expected;
        is_expected.then_some(()).ok_or(format!("SQL: {sql:?}, HTTP: {http:?}"))
    };
    eventually(&format!("the two pods are served: {expected:?}"), SOON, observe).await;

    for _ in 0..4 {
        observe().await.unwrap();
    }
}

async fn apply_to_both(scenario: &Scenario, cluster: &str, object: fn(&str, &str) -> String, value: &str) {
    scenario.apply(cluster, &["db", "reviews"].map(|service| object(service, value)).join("---\n")).await;
}

/// An open session of `worker`. Without a terminal, `psql` exits instead of connecting again.
struct Session(Child);

impl Session {
    async fn open(scenario: &Scenario) -> Self {
        let mut session = Self(
            psql(scenario, "worker")
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::null())
                .spawn()
                .unwrap(),
        );
        assert!(session.answers().await, "the session opens");
        session
    }

    async fn answers(&mut self) -> bool {
        let mut line = String::new();
        let _may_have_exited = self.0.stdin.as_mut().unwrap().write_all(b"select 6 * 7;\n").await;
        let mut output = BufReader::new(self.0.stdout.as_mut().unwrap());
        tokio::time::timeout(SOON, output.read_line(&mut line)).await.expect("psql answers or exits").unwrap();
        line.trim() == "42"
    }

    async fn until_closed(mut self) {
        eventually("the session ends", SOON, async || if self.answers().await { Err("open".into()) } else { Ok(()) })
            .await;
    }
}

/// Waits for a line of a process's access log whose source has the claimed identity of `worker`.
async fn logged_call(scenario: &Scenario, processes: &[&str]) -> Value {
    eventually("a line of the access log", SOON, async || {
        let logs = processes.iter().map(|it| std::fs::read_to_string(scenario.fleet.layout.log(it)).unwrap());
        let text = logs.collect::<String>();
        let mut lines = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        lines.rfind(|line| line["source"]["claimed_identity"] == WORKER).ok_or(text.clone())
    })
    .await
}

#[test]
fn the_clients_gateway_admits_only_listed_accounts() {
    with_fleet(async |scenario| {
        apply_to_both(scenario, "west", export, "gateway").await;
        apply_to_both(scenario, "east", clients, "unmeshedClientsFrom: [default/worker]").await;
        until_served(scenario, [true, false]).await;

        step("explain names the pod and the plain first hop");
        let explained = scenario.ok(&["explain", "--from", "east/neighbour", "--to", "db.default:5432"]).await;
        for part in ["the first hop, to the gateway, is plain text", "denies: the client is not in unmeshedClientsFrom"]
        {
            assert!(explained.contains(part), "{explained}");
        }

        step("a wider list keeps a session, and a list without its pod ends it");
        let mut session = Session::open(scenario).await;
        apply_to_both(scenario, "east", clients, "unmeshedClientsFrom: [default]").await;
        until_served(scenario, [true, true]).await;
        assert!(session.answers().await);
        apply_to_both(scenario, "east", clients, "unmeshedClientsFrom: [default/neighbour]").await;
        session.until_closed().await;
        until_served(scenario, [false, true]).await;

        step("a revoked account");
        apply_to_both(scenario, "east", clients, "unmeshedClients: allow").await;
        until_served(scenario, [true, true]).await;
        let session = Session::open(scenario).await;
        scenario.ok(&["trust", "revoke", "east/worker"]).await;
        session.until_closed().await;
        until_served(scenario, [false, true]).await;
    });
}

#[test]
fn the_servers_policy_sees_the_pod_where_the_export_identifies_clients() {
    with_fleet(async |scenario| {
        apply_to_both(scenario, "east", clients, "unmeshedClients: allow").await;
        apply_to_both(scenario, "west", export, "gateway").await;

        step("without the annotation, a claim restricts but grants nothing, and a rule for the gateway works");
        scenario.apply("west", &policy("DENY", WORKER)).await;
        until_served(scenario, [false, true]).await;
        scenario.apply("west", &policy("ALLOW", GATEWAY)).await;
        until_served(scenario, [true, true]).await;
        scenario.apply("west", &policy("ALLOW", WORKER)).await;
        until_served(scenario, [false, false]).await;

        step("with it, the same policy admits one pod");
        apply_to_both(scenario, "west", export, "identify").await;
        until_served(scenario, [true, false]).await;
        logs_and_commands_name_the_pod(scenario).await;

        step("removing the annotation ends a session that depended on it");
        let session = Session::open(scenario).await;
        apply_to_both(scenario, "west", export, "gateway").await;
        session.until_closed().await;
    });
}

async fn logs_and_commands_name_the_pod(scenario: &Scenario) {
    for processes in [&["east/gateway-1", "east/gateway-2"][..], &["west/gateway-1"], &["west/reviews-1/sidecar"]] {
        let line = logged_call(scenario, processes).await;
        let source = ["workload", "app", "cluster", "identity"].map(|field| line["source"][field].as_str().unwrap());
        assert_eq!((source, &line["mutual_tls"]), (["worker-1", "worker", "east", GATEWAY], &false.into()), "{line}");
    }

    for (pod, verdict) in [("worker", "allows it"), ("neighbour", "denies")] {
        for (to, server) in [("db.default:5432", "west/db-1"), (REVIEWS, "west/reviews-1")] {
            let explained = scenario.ok(&["explain", "--from", &format!("east/{pod}"), "--to", to]).await;
            let of_server = explained.lines().find(|line| line.starts_with(&format!("server    {server}")));
            assert!(of_server.is_some_and(|line| line.contains(verdict)), "{explained}");
            assert!(explained.contains(&format!("names spiffe://east.demo/ns/default/sa/{pod}")), "{explained}");
        }
    }

    eventually("the edges of the pod, in plain text", SOON, async || {
        let table = scenario.ok(&["stat", "edge", "--window", "10m"]).await;
        let column = table.find("MTLS").ok_or(table.clone())?;
        let rows = Vec::from_iter(table.lines().filter(|row| row.starts_with("east/default/worker")));
        let has = |protocol| rows.iter().any(|row| row.contains(protocol) && row[column..].starts_with("0%"));
        (has(" tcp ") && has(" http ") && !table.contains("isthmus-system")).then_some(()).ok_or(table.clone())
    })
    .await;
}

/// Returns an `EndpointSlice` that tells the agent of `east` which pod has `address`. It replaces the slice of
/// `neighbour`.
fn pod_at(address: &str, pod: &str, account: &str) -> String {
    format!(
        "
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: client.neighbour-1-ipv4
  annotations: {{isthmus.dev/meshed: 'false', isthmus.dev/service-account: {account}}}
addressType: IPv4
endpoints: [{{addresses: [{address}], targetRef: {{kind: Pod, name: {pod}}}}}]
"
    )
}

#[test]
fn an_address_that_passes_to_a_denied_pod_grants_nothing() {
    with_fleet(async |scenario| {
        apply_to_both(scenario, "east", clients, "unmeshedClients: allow").await;
        apply_to_both(scenario, "west", export, "identify").await;
        scenario.apply("west", &policy("ALLOW", WORKER)).await;
        until_served(scenario, [true, false]).await;

        let address = scenario.fleet.pod("east/neighbour").unwrap().1.ip.to_string();
        let status = async || {
            let curl = ["curl", "-4", "-s", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}", REVIEWS];
            texts(&in_pod(scenario, "neighbour", &curl).output().await.unwrap()).0
        };

        for round in 0..50 {
            for (account, expected) in [("worker", "200"), ("intruder", "403")] {
                scenario.apply("east", &pod_at(&address, &format!("{account}-{round}a"), account)).await;
                assert_eq!(status().await, expected, "round {round}");
            }
        }
    });
}

#[test]
fn without_an_agent_only_the_calls_that_depend_on_a_pod_fail() {
    with_fleet(async |scenario| {
        apply_to_both(scenario, "west", export, "gateway").await;
        apply_to_both(scenario, "east", clients, "unmeshedClients: allow").await;
        until_served(scenario, [true, true]).await;
        scenario.apply("east", &clients("db", "unmeshedClientsFrom: [default/worker]")).await;
        let mut session = Session::open(scenario).await;

        step("the agent hangs");
        scenario.fleet.signal("east/agent", Signal::STOP).await.unwrap();
        assert!(!queries(scenario, "worker").await && session.answers().await);
        for _ in 0..10 {
            let start = Instant::now();
            assert_eq!(status(scenario, "neighbour").await, "200");
            assert!(start.elapsed() < Duration::from_secs(2), "the call waited for the agent");
        }

        step("it returns, and `check` says what happened");
        scenario.fleet.signal("east/agent", Signal::CONT).await.unwrap();
        assert!(queries(scenario, "worker").await);
        let (table, _) = texts(&scenario.hubctl(&["check"]).await);
        let row = table.lines().find(|row| row.contains("east: unmeshed clients of default/db"));
        assert!(row.is_some_and(|row| row.starts_with("warn") && row.contains("the agent did not answer")), "{table}");
    });
}
