//! A new cluster takes the place of west under load, by the commands of docs/operations/replace-a-cluster.md.

use fleet::kind::{KindOptions, deploy, join};
use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, step};

use crate::support::{FROM_WEST, RATE, assert_none_failed, curl, reserve_cpu_for_traffic, shell_blocks};

const PAGE: &str = include_str!("../../../docs/operations/replace-a-cluster.md");
const FLEET: &str = "
name: test
mesh: demo
hub: {nodes: 1}
clusters:
  - {name: east, workloads: [{name: web}]}
  - {name: west, workloads: &reviews [{name: reviews, export: true, ports: [{name: http, port: 9080, protocol: http}]}]}
  - {name: green, gateways: 2, workloads: *reviews}
";
const FROM_GREEN: &str = r#""cluster":"green""#;

#[tokio::test]
async fn a_live_cluster_is_replaced_without_a_failed_request() {
    let scenario = KindScenario::up(FLEET, KindOptions { no_install: true, ..KindOptions::default() }).await;
    let plan = |name| scenario.fleet.cluster(name).expect("it is planned");
    scenario.sh("hubctl install hub --context kind-east --mesh-id demo --voters 1").await;
    scenario.sh("cd $XDG_CONFIG_HOME; cp isthmus/kind-east/{operator,installation}.json .").await;
    for name in ["east", "west"] {
        join(&scenario.fleet, plan(name)).await.expect("it joins");
        deploy(&scenario.fleet, plan(name)).await.expect("the workloads start");
    }
    reserve_cpu_for_traffic(&scenario).await;
    let call = curl("web", "reviews");
    scenario.until(&call, FROM_WEST).await;
    let [start, hand_over, remove] = shell_blocks(PAGE, "Replace a running cluster").try_into().expect("three blocks");
    let running = load(&scenario, REVIEWS, RATE).await;

    step("the new cluster joins, and has no applications yet");
    println!("{}", scenario.sh(&format!("exec 2>&1; cd $XDG_CONFIG_HOME\n{start}")).await);
    scenario.assert_fails("hubctl cluster handover west", &["default/reviews"]).await;
    deploy(&scenario.fleet, plan("green")).await.expect("the workloads start");
    scenario.until("hubctl check", "west: copies").await;
    assert!(scenario.sh(&call).await.contains(FROM_WEST));

    step("the handover");
    println!("{}", scenario.sh(&format!("exec 2>&1\n{hand_over}")).await);
    scenario.until(&call, FROM_GREEN).await;

    step("the old cluster restarts its agents, and is then removed");
    scenario.sh("west -n isthmus-system rollout restart deployment/agent").await;
    scenario.sh("west -n isthmus-system rollout status deployment/agent").await;
    scenario.until("hubctl cluster instances west | tr -s ' '", "replaced yes").await;
    println!("{}", scenario.sh(&format!("exec 2>&1\n{remove}")).await);
    scenario.until("hubctl check", "ok").await;
    assert!(scenario.sh(&call).await.contains(FROM_GREEN));
    assert_none_failed("in a replacement", running).await;

    step("the Service dns is created again");
    let address = "east -n isthmus-system get service dns -o 'jsonpath={.spec.clusterIP}'";
    scenario.sh("east -n isthmus-system delete service dns; hubctl install -y --context kind-east").await;
    let corefile = scenario.sh("east -n kube-system get configmap coredns -o yaml").await;
    assert!(corefile.contains(&scenario.sh(address).await), "{corefile}");
}
