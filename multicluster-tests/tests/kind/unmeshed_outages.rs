//! A pod without a sidecar keeps opening connections to an exported database while the control planes are away (ADR 48).

use std::time::Duration;

use multicluster_tests::{KindScenario, step};

use crate::support::DATABASE_IMAGE;
use crate::unmeshed::{DENIED, QUERY, Tutorial};

/// As in an upgrade of a cluster with one control plane.
const OUTAGE: Duration = Duration::from_mins(3);
const PGBENCH: &str = "pgbench -h orders.db.example.test -U postgres postgres";
const PROCESSED: &str = "number of transactions actually processed: ";

/// Starts a pod that repeats a command. The pod does not need its API server for that.
async fn start_repeating(scenario: &KindScenario, pod: &str, account: &str, command: &str) {
    let script = format!("until [ -e /tmp/stop ]; do {command}; done 2>&1; echo stopped; sleep infinity");
    let container = serde_json::json!({"name": "main", "image": DATABASE_IMAGE, "command": ["sh", "-c", script]});
    let spec = serde_json::json!({"serviceAccountName": account, "containers": [container]});
    let manifest = serde_json::json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": pod}, "spec": spec});
    scenario.kubectl_apply("east", &manifest.to_string()).await;
}

/// Returns all that the pod has printed.
async fn stop(scenario: &KindScenario, pod: &str) -> String {
    scenario.sh(&format!("east exec {pod} -- sh -c ': >/tmp/stop'")).await;
    scenario.until(&format!("east logs {pod}"), "stopped").await
}

async fn interrupt_api_server(scenario: &KindScenario, cluster: &str) {
    step(&format!("the API server of {cluster} is away"));
    let node = scenario.cluster(cluster);
    let stop = "mv /etc/kubernetes/manifests/kube-apiserver.yaml /root/; pkill -KILL -x kube-apiserver";
    node.on_node(stop).await.expect("it is stopped");
    tokio::time::sleep(OUTAGE).await;
    assert!(scenario.try_sh(&format!("{cluster} get nodes --request-timeout=5s")).await.is_err(), "it has returned");

    node.on_node("mv /root/kube-apiserver.yaml /etc/kubernetes/manifests/").await.expect("it is started");
    scenario.until(&format!("{cluster} get --raw /readyz"), "ok").await;
}

#[tokio::test]
async fn pgbench_loses_no_transaction_without_api_servers_and_its_neighbour_stays_denied() {
    let Tutorial { scenario, database: _database, .. } = &Tutorial::follow().await;
    scenario.sh(&format!("east exec orders -- {PGBENCH} --initialize --quiet")).await;

    let transactions = format!("{PGBENCH} --connect --no-vacuum --client 2 --rate 10 --time 10 || echo FAILED");
    start_repeating(scenario, "pgbench", "orders", &transactions).await;
    start_repeating(scenario, "neighbour", "reports", &format!("{QUERY}; sleep 1")).await;
    scenario.until("east logs pgbench", PROCESSED).await;
    scenario.until("east logs neighbour", "psql: error").await;

    for cluster in ["east", "west"] {
        interrupt_api_server(scenario, cluster).await;
    }
    for cluster in ["east", "west"] {
        step(&format!("a rollout of the agents of {cluster}"));
        let rollout = format!("{cluster} -n isthmus-system rollout");
        scenario.sh(&format!("{rollout} restart deploy/agent; {rollout} status deploy/agent --timeout=5m")).await;
        scenario
            .until(&format!("! {cluster} -n isthmus-system get pods | grep Terminating && echo gone"), "gone")
            .await;
    }

    let report = stop(scenario, "pgbench").await;
    assert!(!report.contains("FAILED") && !report.contains("error"), "{report}");
    let counts = report.lines().filter_map(|line| line.strip_prefix(PROCESSED));
    let processed: u64 = counts.map(|count| count.parse::<u64>().expect("a number")).sum();
    let count = "psql -h orders.db.example.test -U postgres -Atc 'select count(*) from pgbench_history'";
    assert_eq!(scenario.sh(&format!("east exec orders -- {count}")).await.trim(), processed.to_string());

    let attempts = stop(scenario, "neighbour").await;
    let denials = attempts.lines().filter(|line| DENIED.iter().any(|text| line.contains(text))).count();
    assert!(!attempts.contains("connected\n") && denials as u64 > OUTAGE.as_secs(), "{attempts}");
    println!("{processed} transactions, each on a new connection; the neighbour was denied {denials} times");
}
