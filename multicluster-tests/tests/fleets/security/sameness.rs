//! A name alone joins no servers: neither a cluster's unexported Service, nor a machine.

use std::collections::BTreeSet;

use multicluster_tests::{Machine, Scenario, call_many, step};
use rustix::process::Signal;

use crate::security::support::{TEST_TIMEOUT, status, until};

/// The applications of `one` and `two` stand for the servers on two machines.
const FLEET: &str = "
name: sameness
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    workloads:
      - {name: web}
      - {name: orders, ports: &ports [{name: http, port: 9080, protocol: http}]}
      - {name: one, ports: *ports}
  - name: west
    workloads:
      - {name: orders, export: true, ports: *ports}
      - {name: two, ports: *ports}
";
const ORDERS: &str = "orders.default.svc.clusterset.local";
const DB: &str = "db.default.svc.clusterset.local";
const SCOPE: [&str; 2] = ["--may-export=default", "--peers=east"];

/// The clusters of the applications that serve the calls of `east/web`, joined by spaces.
async fn servers(scenario: &Scenario, host: &str) -> String {
    let outcomes = call_many(&scenario.call_from("east/web", &format!("http://{host}:9080/")), 40, 4).await;
    let clusters = BTreeSet::from_iter(outcomes.into_iter().map(|outcome| outcome.answer.whoami.cluster));
    Vec::from_iter(clusters).join(" ")
}

async fn until_served_by(scenario: &Scenario, host: &str, clusters: &str) {
    until(clusters, async || servers(scenario, host).await == clusters).await;
}

async fn export(machine: &Machine, target: &str, local: &str, options: &[&str]) -> Result<String, String> {
    machine.hubctl(&[&["export", target, "--local", local, "--protocol=http"], options].concat()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clusterset_name_reaches_an_unexported_service_only_if_that_is_declared() {
    let scenario = &Scenario::up(FLEET).await;
    let is_reported = async || scenario.ok(&["analyze", "--all-clusters"]).await.contains("(Service default/orders)");
    until_served_by(scenario, ORDERS, "west").await;
    assert_eq!(servers(scenario, "orders.default.svc.cluster.local").await, "east");
    assert!(is_reported().await);

    step("MeshConfig has clustersetEndpoints: all");
    let all = "{apiVersion: v1, kind: ConfigMap, metadata: {name: istio, namespace: istio-system}, \
        data: {mesh: 'isthmus: {clustersetEndpoints: all}'}}";
    scenario.apply("east", all).await;
    until_served_by(scenario, ORDERS, "east").await;
    assert!(!is_reported().await);
    scenario.delete("east", all).await;
    until_served_by(scenario, ORDERS, "west").await;

    step("the Service is global");
    let global = "{apiVersion: v1, kind: Service, metadata: {name: orders, labels: {isthmus.dev/global: 'true'}}, \
        spec: {ports: [{name: http, port: 9080, appProtocol: http}]}}";
    scenario.apply("east", global).await;
    until_served_by(scenario, ORDERS, "east").await;
    assert!(!is_reported().await);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_needs_a_scope_an_audience_and_a_flag_to_share_a_name() {
    let scenario = &Scenario::up(FLEET).await;
    let local = &scenario.application("east/one-1").to_string();

    step("a token without a scope");
    assert!(scenario.fails(&["token", "create", "--cluster", "vm", "--machine"]).await.contains("--unrestricted"));
    let machine = &Machine::join_with_scope(scenario, "vm", &SCOPE).await;

    step("rejected exports change nothing");
    for (target, options, expected) in [
        ("db.default:9080", &[][..], "needs --to or --to-all"),
        ("orders.default:9080", &["--to=east"], "another member exports default/orders"),
        ("db.shop:9080", &["--to=east"], "outside may-export"),
        ("db.shop:9080", &["--to=east", "--shared"], "outside may-export"),
    ] {
        let error = export(machine, target, local, options).await.unwrap_err();
        assert!(error.contains(expected) && error.contains("\nhint: "), "{error}");
        machine.hubctl(&["remove", target]).await.unwrap_err();
    }

    step("a service keeps its audience until its last port is removed");
    export(machine, "db.default:9080", local, &["--to=east"]).await.unwrap();
    assert!(export(machine, "db.default:9081", local, &[]).await.unwrap().contains("(http, to east)"));
    for port in ["db.default:9080", "db.default:9081"] {
        machine.hubctl(&["remove", port]).await.unwrap();
    }
    assert!(export(machine, "db.default:9082", local, &[]).await.unwrap_err().contains("needs --to"));

    step("analyze knows the exports of machines");
    export(machine, "one.default:9080", local, &["--to=east"]).await.unwrap();
    let analyze = async || scenario.ok(&["analyze", "--cluster", "east"]).await;
    until("it reports east's Service", async || analyze().await.contains("(Service default/one)")).await;

    step("without the hub, no name counts as free");
    scenario.fleet.signal("hub-1", Signal::KILL).await.unwrap();
    let error = export(machine, "new.default:9080", local, &["--to=east"]).await.unwrap_err();
    assert!(error.contains("has not confirmed that the name is free"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_machines_serve_one_name_only_if_the_second_shares_it() {
    let scenario = &Scenario::up(FLEET).await;
    let mut a = Machine::join_with_scope(scenario, "vm-a", &SCOPE).await;
    let b = Machine::join_with_scope(scenario, "vm-b", &SCOPE).await;
    let [of_a, of_b] = ["east/one-1", "west/two-1"].map(|pod| scenario.application(pod).to_string());

    step("they race");
    let (first, second) = tokio::join!(
        export(&a, "race.default:9080", &of_a, &["--to=east"]),
        export(&b, "race.default:9080", &of_b, &["--to=east"])
    );
    assert!(first.is_ok() != second.is_ok(), "{first:?} {second:?}");
    let (winner, loser) = if first.is_ok() { ("east", &b) } else { ("west", &a) };
    until_served_by(scenario, "race.default.svc.clusterset.local", winner).await;
    loser.hubctl(&["remove", "race.default:9080"]).await.unwrap_err();

    step("a name is taken while the machine that has saved it is stopped");
    a.kill();
    export(&a, "db.default:9080", &of_a, &["--to=east"]).await.unwrap();
    export(&b, "db.default:9080", &of_b, &["--to=east"]).await.unwrap();
    a.start(&["run"]);
    assert!(!a.until_status_shows("another member exports default/db").await);
    until("the name works", async || status(scenario, "east/web", DB).await == 200).await;
    assert_eq!(servers(scenario, DB).await, "west");

    step("it shares the name");
    export(&a, "db.default:9080", &of_a, &["--shared"]).await.unwrap();
    until_served_by(scenario, DB, "east west").await;
    multicluster_tests::eventually("the first is well", TEST_TIMEOUT, async || b.hubctl(&["status"]).await).await;
}
