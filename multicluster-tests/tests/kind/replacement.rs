//! A new cluster takes the place of west, which has the production settings and is under load, by
//! the commands of docs/operations/replace-a-cluster.md.

use fleet::kind::{KindOptions, deploy};
use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, step};

use crate::support::{
    FROM_WEST, RATE, assert_none_failed, curl, in_home, install_for_production, reserve_cpu_for_traffic, shell_blocks,
};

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
const JOIN_WITH_ONLY_THE_CA: &str = r#"
kubectl --context kind-green create namespace isthmus-system
west -n isthmus-system get secret ca -o yaml | kubectl --context kind-green create -f -
sh -c "$(hubctl token create --cluster west) --context kind-green --values $XDG_CONFIG_HOME/production.yaml"
"#;
const POLICY: &str = "---\n{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: no-posts},
  spec: {action: DENY, rules: [{to: [{operation: {methods: [POST], ports: ['9080']}}]}]}}";
const FROM_GREEN: &str = r#""cluster":"green""#;

#[tokio::test]
async fn a_live_cluster_is_replaced_without_a_failed_request() {
    let scenario = KindScenario::up(FLEET, KindOptions { no_install: true, ..KindOptions::default() }).await;
    let plan = |name| scenario.fleet.cluster(name).expect("it is planned");
    install_for_production(&scenario).await;
    reserve_cpu_for_traffic(&scenario).await;
    let call = curl("web", "reviews");
    scenario.until(&call, FROM_WEST).await;
    let [start, hand_over, remove] = shell_blocks(PAGE, "Replace a running cluster").try_into().expect("three blocks");

    step("a new cluster without the fingerprints fails to join, and gets no handover");
    let error = scenario.try_sh(JOIN_WITH_ONLY_THE_CA).await.expect_err("it accepts nobody");
    assert!(error.contains("hubctl trust accept east --context kind-green"), "{error}");
    scenario.until("hubctl verify-install --context kind-green", "no calls cross to or from east").await;
    scenario.assert_fails("hubctl cluster handover west", &["`hubctl trust accept` for east"]).await;
    scenario.sh("hubctl uninstall -y --context kind-green").await;
    let running = load(&scenario, REVIEWS, RATE).await;

    step("the new cluster joins, and has no applications yet");
    in_home(&scenario, start).await;
    scenario.assert_fails("hubctl cluster handover west", &["default/reviews"]).await;
    deploy(&scenario.fleet, plan("green")).await.expect("the workloads start");
    scenario.until("hubctl check", "west: copies").await;
    assert!(scenario.sh(&call).await.contains(FROM_WEST));

    step("the new cluster lacks a policy");
    scenario.kubectl_apply("west", POLICY).await;
    scenario.until("west get authorizationpolicy no-posts -o yaml", "Programmed").await;
    scenario.assert_fails("hubctl cluster handover west", &["apply the same AuthorizationPolicies"]).await;
    scenario.kubectl_apply("green", POLICY).await;
    scenario.until("kubectl --context kind-green get authorizationpolicy no-posts -o yaml", "Programmed").await;

    step("the handover");
    in_home(&scenario, hand_over).await;
    scenario.until(&call, FROM_GREEN).await;

    step("the old cluster restarts its agents, and is then removed");
    scenario.sh("west -n isthmus-system rollout restart deployment/agent").await;
    scenario.sh("west -n isthmus-system rollout status deployment/agent").await;
    scenario.until("hubctl cluster instances west | tr -s ' '", "replaced yes").await;
    in_home(&scenario, remove).await;
    scenario.until("hubctl check", "ok").await;
    assert!(scenario.sh(&call).await.contains(FROM_GREEN));
    assert_none_failed("in a replacement", running).await;

    step("the Service dns is created again");
    let address = "east -n isthmus-system get service dns -o 'jsonpath={.spec.clusterIP}'";
    scenario.sh("east -n isthmus-system delete service dns; hubctl install -y --context kind-east").await;
    let corefile = scenario.sh("east -n kube-system get configmap coredns -o yaml").await;
    assert!(corefile.contains(&scenario.sh(address).await), "{corefile}");
}
