//! Long-lived inner connections follow changes to the pods of their endpoint group.

use std::collections::BTreeSet;
use std::time::Duration;

use fleet::manifests::{self, POD_LABELS};
use multicluster_tests::{REVIEWS, Scenario, eventually, step};

const FLEET: &str = "
name: groups
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    workloads: [{name: web}]
  - name: west
    workloads:
      - {name: reviews, replicas: 3, labels: {version: v1}, export: true, ports: [{name: http, port: 9080, protocol: http}]}
";

const ONLY_V1: &str = "
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: reviews, namespace: default}
spec:
  host: reviews.default.svc.clusterset.local
  subsets: [{name: v1, labels: {version: v1}}]
  trafficPolicy: {loadBalancer: {simple: ROUND_ROBIN}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: reviews, namespace: default}
spec:
  hosts: [reviews.default.svc.clusterset.local]
  http: [{route: [{destination: {host: reviews.default.svc.clusterset.local, subset: v1}}]}]
";

/// Waits until a few requests reach exactly these pods. The deadline is too short for a connection to be replaced
/// because of its age.
async fn until_served_by(scenario: &Scenario, expected: &[&str]) {
    let url = format!("http://{REVIEWS}:9080/");
    let is_served = async || {
        let mut pods = BTreeSet::new();
        for _ in 0..6 {
            pods.insert(scenario.get_from("east/web", &url, &[]).await.answer.whoami.pod);
        }
        if pods.iter().eq(expected) { Ok(()) } else { Err(format!("{pods:?}")) }
    };

    eventually(&format!("{expected:?} serve"), Duration::from_secs(12), is_served).await;
}

fn relabel(scenario: &Scenario, pod: &str, labels: &str) {
    let mut slices = manifests::generate(scenario.fleet.cluster("west").unwrap());
    slices.retain(|object| object["endpoints"][0]["targetRef"]["name"] == pod);
    slices[0]["metadata"]["annotations"][POD_LABELS] = labels.into();
    manifests::apply(&scenario.fleet.layout.manifests("west"), &slices).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pod_gets_the_requests_of_a_subset_only_while_it_has_its_labels() {
    let scenario = &Scenario::up(FLEET).await;
    scenario.apply("east", ONLY_V1).await;
    until_served_by(scenario, &["reviews-1", "reviews-2", "reviews-3"]).await;

    step("a ready pod leaves the subset");
    relabel(scenario, "reviews-2", "version=v2");
    until_served_by(scenario, &["reviews-1", "reviews-3"]).await;

    step("it returns");
    relabel(scenario, "reviews-2", "version=v1");
    until_served_by(scenario, &["reviews-1", "reviews-2", "reviews-3"]).await;
}
