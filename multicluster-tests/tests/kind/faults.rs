//! Parts of the mesh and of Kubernetes go away under load.

use std::time::Duration;

use fleet::kind::{KindOptions, exec_command};
use fleet::load::LoadProcess;
use hub_client::OperatorCredential;
use multicluster_tests::every_ground::{kill_under_load, load};
use multicluster_tests::{KindScenario, REVIEWS, step};

use crate::support::{
    FROM_WEST, RATE, assert_none_failed, curl, exported_service, reserve_cpu_for_traffic, two_clusters,
};
use crate::tcp_echo::{self, TcpEcho};

/// Longer than every lease, and than the kubelet's patience with a liveness probe.
const API_SERVER_OUTAGE: Duration = Duration::from_secs(150);

#[tokio::test]
async fn killed_gateways_agents_and_hub_leader_cost_what_they_cost_on_other_grounds() {
    let scenario = two_clusters().await;
    let operator = OperatorCredential::load(&scenario.fleet.layout.operator()).expect("the credential");
    let leader = operator.client().expect("a client").status().await.expect("the hub answers").leader_id;
    for victim in ["east/gateway-1", "west/gateway-2", "east/agent", "west/agent", &format!("hub-{leader}")] {
        step(victim);
        kill_under_load(&scenario, victim, RATE).await;
    }
    assert_new_export_arrives(&scenario, "after-kills").await;
}

#[tokio::test]
async fn a_rolling_restart_of_everything_fails_no_request() {
    let scenario = two_clusters().await;
    reserve_cpu_for_traffic(&scenario).await;
    let kept_alive = load(&scenario, REVIEWS, RATE).await;
    let resolving = resolving_load(&scenario).await;
    step("rolling restart");
    let script = r#"
        for verb in restart "status --timeout=400s"; do
          east -n isthmus-hub rollout $verb statefulset/hub
          for cluster in east west; do
            for part in deployment/agent deployment/dns statefulset/gateway; do $cluster -n isthmus-system rollout $verb $part; done
          done
        done
        west rollout restart deployment/reviews
        west rollout status deployment/reviews --timeout=180s"#;
    scenario.sh(script).await;
    scenario.until("{ east get pods -A; west get pods -A; } | grep Terminating || echo all ended", "all ended").await;
    assert_none_failed("on kept connections", kept_alive).await;
    assert_none_failed("on new connections", resolving).await;
    assert_new_export_arrives(&scenario, "after-restart").await;
}

#[tokio::test]
async fn tcp_connections_survive_restarts_upgrades_and_scaling_of_gateways() {
    let scenario = KindScenario::up(&tcp_echo::fleet_file(), KindOptions::default()).await;
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;
    let mut echo = TcpEcho::open(&scenario).await;
    let values = scenario.write_test_file("values.yaml", "config: {gateway: {drain_seconds: 10}}");
    let restart = "$cluster -n isthmus-system rollout restart statefulset/gateway";
    let install = format!("hubctl install --context kind-$cluster --values {values}");
    let scale = "$cluster -n isthmus-system scale statefulset/gateway --replicas=1
        $cluster -n isthmus-system wait --for=delete pod/gateway-1 --timeout=90s";
    for (name, change) in
        [("restart", restart), ("install", &install), ("scale down", scale), ("restart of the only gateway", restart)]
    {
        let script = format!(
            "for cluster in east west; do {change}; done
            for cluster in east west; do $cluster -n isthmus-system rollout status statefulset/gateway --timeout=300s; done"
        );
        let longest = echo.check_during(scenario.sh(&script)).await;
        step(&format!("{name}: the longest gap between echoes was {longest:.1?}"));
    }
}

#[tokio::test]
async fn an_api_server_that_is_away_for_minutes_fails_no_request() {
    let scenario = two_clusters().await;
    let (west, running) = (scenario.cluster("west"), resolving_load(&scenario).await);
    let agents = "west -n isthmus-system get pods -l app.kubernetes.io/name=isthmus-agent -o";
    let containers = format!("{agents} 'jsonpath={{..containerID}}'");
    let before = scenario.sh(&containers).await;
    let addresses = scenario.sh(&format!("{agents} 'jsonpath={{..status.podIP}}'")).await;
    step("the API server of west goes");
    let stop = "mv /etc/kubernetes/manifests/kube-apiserver.yaml /root/; pkill -KILL -x kube-apiserver";
    west.on_node(stop).await.expect("it is stopped");
    tokio::time::sleep(API_SERVER_OUTAGE).await;
    // The node refuses the connection. Docker's proxy for the published port, if there is one, accepts and then closes it.
    let unreachable = ["was refused", "connection refused", "connection reset by peer", "EOF"];
    scenario.assert_fails("west get nodes --request-timeout=5s", &unreachable).await;
    for address in addresses.split(' ') {
        let curl = "crictl exec $(crictl ps -q --name isthmus-dns | head -1) curl -sS --fail";
        west.on_node(&format!("{curl} http://{address}:15020/readyz")).await.expect("the agent stays ready");
    }
    // Debug pages answer only inside the pod.
    let agents = west.on_node("crictl ps -q --name isthmus-agent").await.expect("the containers");
    assert_eq!(agents.split_whitespace().count(), addresses.split(' ').count(), "{agents}");
    for agent in agents.split_whitespace() {
        let source = west.on_node(&format!("crictl exec {agent} curl -sS --fail localhost:15020/debug/source")).await;
        let source: serde_json::Value = serde_json::from_str(&source.expect("an answer")).expect("JSON");
        assert!(source["lost_since_ms"].is_u64(), "the agent shows the age of what it serves: {source}");
    }
    step("it returns");
    west.on_node("mv /root/kube-apiserver.yaml /etc/kubernetes/manifests/").await.expect("it is started");
    scenario.until("west get --raw /readyz", "ok").await;
    assert_new_export_arrives(&scenario, "after-outage").await;
    assert_none_failed("without an API server", running).await;
    assert_eq!(scenario.sh(&containers).await, before, "no agent was restarted");
}

/// Requests of which each asks the cluster's DNS and opens a connection.
async fn resolving_load(scenario: &KindScenario) -> LoadProcess {
    let mut command = exec_command(&scenario.fleet, "east/web").await.expect("the pod runs");
    command.args(["isthmus-playground", "load", "--no-keep-alive", "--rate=10", &format!("http://{REVIEWS}:9080/")]);
    LoadProcess::start(command).await.expect("the load starts")
}

/// Traffic would continue without a control plane, so this shows that there is one.
async fn assert_new_export_arrives(scenario: &KindScenario, name: &str) {
    step("a new export");
    scenario.kubectl_apply("west", &exported_service(name)).await;
    scenario.until(&curl("web", name), FROM_WEST).await;
    step("it is reachable");
}
