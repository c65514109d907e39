//! Requests to the pods of a service in another cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use multicluster_tests::{Scenario, call_many, count_by, step};

use multicluster_tests::application::set_readiness;

const FLEET: &str = "
name: balancing
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web}
  - name: west
    gateways: 2
    workloads:
      - {name: far, replicas: 4, export: true, ports: [{name: http, port: 9080, protocol: http}]}
";

async fn requests_by_pod(scenario: &Scenario, count: usize, at_once: usize) -> BTreeMap<String, usize> {
    let call = scenario.call_from("east/web", "http://far.default.svc.clusterset.local:9080/");
    let outcomes = call_many(&call, count, at_once).await;
    assert!(outcomes.iter().all(|outcome| outcome.status == 200), "{outcomes:?}");
    count_by(&outcomes, |outcome| outcome.answer.whoami.pod.clone())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn requests_spread_over_the_ready_pods_of_another_cluster() {
    let scenario = Scenario::up(FLEET).await;
    for at_once in [1, 2, 16] {
        step(&format!("{at_once} at once"));
        let pods = requests_by_pod(&scenario, 400, at_once).await;
        assert!(pods.len() == 4 && pods.values().all(|count| *count >= 50), "{pods:?}");
    }
    step("an unready pod, of which east cannot learn from the hub");
    scenario.ok(&["fleet", "kill", "hub-1"]).await;
    set_readiness(&scenario, "west/far-2", Some(false)).await;
    // The time that is promised.
    tokio::time::sleep(Duration::from_secs(2)).await;
    for at_once in [16, 1] {
        let pods = requests_by_pod(&scenario, 200, at_once).await;
        assert_eq!(Vec::from_iter(pods.keys()), ["far-1", "far-3", "far-4"], "{pods:?}");
    }
}
