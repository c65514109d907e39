//! Workloads and exports that are not a Deployment behind one plain Service.

use std::time::Instant;

use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, step};
use serde_json::{Value, json};

use crate::support::{FROM_WEST, RATE, assert_none_failed, curl, export, exported_service, two_clusters};

const EXPORTS: usize = 500;

#[tokio::test]
async fn unusual_workloads_and_exports_are_served_and_disturb_no_other() {
    let scenario = two_clusters().await;
    let running = load(&scenario, REVIEWS, RATE).await;
    scenario.kubectl_apply("west", include_str!("unusual.yaml")).await;
    an_export_waits_for_its_service(&scenario).await;
    the_older_export_decides(&scenario).await;
    pods_of_a_stateful_set_keep_their_names(&scenario).await;

    step("a named target port");
    for pod in ["named-a", "named-b"] {
        scenario.until(&curl("web", "named"), &served_by(pod)).await;
    }
    step("a pod in the host's network");
    scenario.until(&curl("web", "on-host"), &served_by("on-host")).await;

    many_exports_come_and_go_with_their_namespace(&scenario).await;
    assert_none_failed("beside unusual exports", running).await;
}

fn served_by(pod: &str) -> String {
    format!(r#""pod":"{pod}""#)
}

/// A script that prints the status and reason of a condition of an export.
fn condition(cluster: &str, export: &str, kind: &str) -> String {
    let path = format!(r#".status.conditions[?(@.type=="{kind}")]"#);
    format!("{cluster} get serviceexport {export} -o 'jsonpath={{{path}.status}} {{{path}.reason}}'")
}

async fn an_export_waits_for_its_service(scenario: &KindScenario) {
    step("an export without a Service");
    scenario.kubectl_apply("west", &export("early")).await;
    scenario.until(&condition("west", "early", "Valid"), "False NoService").await;
    scenario.kubectl_apply("west", &exported_service("early")).await;
    scenario.until(&curl("web", "early"), FROM_WEST).await;
    scenario.sh("west delete service early").await;
    scenario.until(&condition("west", "early", "Valid"), "False NoService").await;
    scenario.until("east get serviceimport early 2>&1 || true", "NotFound").await;
}

async fn the_older_export_decides(scenario: &KindScenario) {
    step("two clusters disagree");
    let kind = "west get serviceimport disputed -o 'jsonpath={.spec.type}'";
    let headless = exported_service("disputed").replace("spec: {", "spec: {clusterIP: None, ");
    // Exports of the same second are ordered by the name of their cluster, which also puts east first.
    scenario.kubectl_apply("east", &headless).await;
    scenario.until(kind, "Headless").await;
    scenario.kubectl_apply("west", &exported_service("disputed")).await;
    for cluster in ["east", "west"] {
        scenario.until(&condition(cluster, "disputed", "Conflict"), "True TypeConflict").await;
    }
    assert_eq!(scenario.sh(kind).await, "Headless");
    scenario.sh("east delete serviceexport,service disputed").await;
    scenario.until(kind, "ClusterSetIP").await;
    scenario.until(&condition("west", "disputed", "Conflict"), "False").await;
    scenario.until(&curl("web", "disputed"), FROM_WEST).await;
}

async fn pods_of_a_stateful_set_keep_their_names(scenario: &KindScenario) {
    step("a StatefulSet");
    let call = |pod| curl("web", &format!("{pod}.west.db")).replace(":9080", ":8081");
    for pod in ["db-0", "db-1"] {
        scenario.until(&call(pod), &served_by(pod)).await;
    }
    let five_times = scenario.sh(&format!("for _ in 1 2 3 4 5; do {}; done", call("db-1"))).await;
    assert_eq!(five_times.matches(&served_by("db-1")).count(), 5, "{five_times}");
    scenario.sh("west delete pod db-1").await;
    scenario.until(&call("db-1"), &served_by("db-1")).await;
}

async fn many_exports_come_and_go_with_their_namespace(scenario: &KindScenario) {
    step("many exports");
    scenario.sh("east create namespace many; west create namespace many").await;
    let objects = |number| {
        let metadata = json!({"name": format!("s{number}"), "namespace": "many"});
        [
            json!({"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": {"ports": [{"port": 80}]}}),
            json!({"apiVersion": "multicluster.x-k8s.io/v1beta1", "kind": "ServiceExport", "metadata": metadata}),
        ]
    };
    let objects: Vec<Value> = (0..EXPORTS).flat_map(objects).collect();
    let imports = "$(east -n many get serviceimports -o 'jsonpath={.items[*].spec.ips[0]}' | wc -w)";
    let began = Instant::now();
    scenario.cluster("west").with_objects(&["create", "--validate=false"], &objects).await.expect("they are created");
    let created = began.elapsed();
    // Patient while there is progress: the pace is that of the API server.
    for count in (100..=EXPORTS).step_by(100) {
        scenario.until(&format!("[ {imports} -ge {count} ]; echo reached"), "reached").await;
    }
    println!("{EXPORTS} exports: created after {created:.1?}, all imported after {:.1?}", began.elapsed());

    step("their namespace is deleted");
    scenario.sh("west delete namespace many --timeout=300s").await;
    scenario.until("east -n many get serviceimports,services,endpointslices 2>&1", "No resources found").await;
    assert!(!scenario.sh("hubctl exports").await.contains("many/"));
}
