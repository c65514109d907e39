//! What `hubctl check` says about a healthy mesh.

use std::time::Duration;

use multicluster_tests::{Scenario, eventually, texts};

const FLEET: &str = "{name: check, hub: {nodes: 1}, clusters: [{name: east, workloads: [{name: web}]},
  {name: west, workloads: [{name: db, export: true, ports: [{name: tcp, port: 5432, protocol: tcp}]}]}]}";

/// An exported Service in front of the pod of `db`, whose clients speak first.
fn export(scenario: &Scenario, name: &str, port_name: &str) -> String {
    let pod = scenario.fleet.pod("west/db-1").unwrap().1;
    let ports = format!("[{{name: {port_name}, port: {}}}]", pod.ports[0].number);
    let metadata = format!("{{name: {name}, namespace: default, labels: {{kubernetes.io/service-name: {name}}}}}");
    let endpoint = format!("{{addresses: ['{}'], targetRef: {{kind: Pod, name: db-1, namespace: default}}}}", pod.ip);
    format!(
        "---\n{{apiVersion: v1, kind: Service, metadata: {metadata}, spec: {{ports: {ports}}}}}\n\
         ---\n{{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {metadata}, addressType: IPv4, \
         ports: {ports}, endpoints: [{endpoint}]}}\n\
         ---\n{{apiVersion: multicluster.x-k8s.io/v1alpha1, kind: ServiceExport, metadata: {metadata}}}\n"
    )
}

/// Waits until the check passes and its output contains the text. Returns the output.
async fn until_passed(scenario: &Scenario, expected: &str) -> String {
    eventually("the check passes", Duration::from_secs(90), async || {
        let output = scenario.hubctl(&["check"]).await;
        let (printed, _) = texts(&output);
        if output.status.success() && printed.contains(expected) { Ok(printed) } else { Err(printed) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn databases_pass_under_their_usual_port_names_and_many_exports_take_few_lines() {
    let scenario = Scenario::up(FLEET).await;

    scenario.apply("west", &["postgres", "mongo"].map(|name| export(&scenario, name, name)).concat()).await;
    let few = until_passed(&scenario, "postgres.default").await;
    assert!(few.contains("mongo.default"), "{few}");

    let many = String::from_iter((1..=50).map(|number| export(&scenario, &format!("db-{number}"), "tcp")));
    scenario.apply("west", &many).await;
    let summary = until_passed(&scenario, "53").await;
    assert!(summary.lines().count() <= few.lines().count(), "{summary}");

    let rows = scenario.json(&["check", "-o", "json"]).await.to_string();
    assert!((1..=50).all(|number| rows.contains(&format!("db-{number}.default"))), "{rows}");
}
