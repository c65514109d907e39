//! Installation on clusters that imitate OpenShift, GKE and AKS, a join that fails, and a hub that moves.

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, step};

use crate::support::{
    EMPTY, FROM_WEST, assert_nothing_is_left, curl, deploy_samples, exported_service, until_rolled_out,
};

const STUB_DOMAINS: &str = "east -n kube-system get configmap kube-dns -o 'jsonpath={.data.stubDomains}'";
const DNS_SERVERS: &str = "west get dnses.operator.openshift.io default -o 'jsonpath=[{.spec.servers[*].zones}]'";

#[tokio::test]
async fn isthmus_fits_itself_to_the_platform_and_leaves_it_as_it_was() {
    let scenario = &KindScenario::up(EMPTY, KindOptions { no_install: true, ..KindOptions::default() }).await;
    scenario.kubectl_apply("east", include_str!("platforms/gke.yaml")).await;
    scenario.kubectl_apply("west", include_str!("platforms/openshift.yaml")).await;
    let dns = "{apiVersion: operator.openshift.io/v1, kind: DNS, metadata: {name: default}}";
    scenario.until(&format!("printf -- '---\\n{dns}' | west apply -f -"), "default").await;

    import_custom_servers(scenario).await;

    scenario.sh("hubctl install hub --context kind-east").await;
    let join = scenario.sh("hubctl token create --cluster east").await;
    a_join_that_fails_leaves_nothing(scenario, join.trim()).await;

    step("the same token joins, and the other cluster too");
    scenario.sh(&format!("{} --secrets-in edge", join.trim())).await;
    scenario.sh("hubctl token create --cluster west | sh").await;
    assert!(scenario.sh(STUB_DOMAINS).await.contains("clusterset.local"));
    assert!(scenario.sh(DNS_SERVERS).await.contains("clusterset.local"));
    assert!(!scenario.sh("east -n kube-system get configmap coredns -o yaml").await.contains("clusterset.local"));
    scenario.until("hubctl verify-install --context kind-east", "resolves through a pod's own name server").await;
    deploy_samples(scenario).await;

    sidecars_have_a_user_of_their_namespace(scenario).await;
    a_pod_of_istios_gateway_chart_becomes_a_gateway(scenario).await;
    the_hub_moves(scenario).await;

    step("uninstall");
    let exports = scenario.sh("west get serviceexports; east get serviceimports").await;
    assert!(exports.contains("READY") && exports.contains("CLUSTERS") && exports.contains("west"), "{exports}");
    scenario
        .sh("hubctl uninstall --force --context kind-west; hubctl uninstall --force --context kind-east --hub")
        .await;
    let ready = r#"west get serviceexport reviews -o 'jsonpath={.status.conditions[?(@.type=="Ready")].status}'"#;
    assert_eq!(scenario.sh(ready).await, "False");
    assert_eq!(scenario.sh(STUB_DOMAINS).await, r#"{"corp.example":["192.0.2.1"]}"#);
    assert_eq!(scenario.sh(DNS_SERVERS).await, "[]");
    for cluster in ["east", "west"] {
        assert_nothing_is_left(scenario, cluster).await;
    }
}

/// Gives CoreDNS of east the ConfigMap `coredns-custom`, as on AKS.
async fn import_custom_servers(scenario: &KindScenario) {
    let corefile = r".:53 {\n health\n ready\n reload 2s\n kubernetes cluster.local\n}\nimport /custom/*.server\n";
    let pod = "{volumes: [{name: custom, configMap: {name: coredns-custom, optional: true}}], \
        containers: [{name: coredns, volumeMounts: [{name: custom, mountPath: /custom}]}]}";
    let patch = "east -n kube-system patch";
    scenario.sh(&format!(r#"{patch} configmap coredns -p '{{"data": {{"Corefile": "{corefile}"}}}}'"#)).await;
    scenario.sh(&format!("{patch} deployment coredns -p 'spec: {{template: {{spec: {pod}}}}}'")).await;
    until_rolled_out(scenario, "east", "kube-system").await;
}

async fn a_join_that_fails_leaves_nothing(scenario: &KindScenario, join: &str) {
    let everything = "east get namespaces,crds,clusterroles,clusterrolebindings,mutatingwebhookconfigurations -o name";
    let before = scenario.sh(everything).await;

    step("the preflight check finds a node port that is taken");
    scenario.sh("east create service nodeport taken --tcp 80 --node-port 31443").await;
    let refused = scenario.try_sh(join).await.expect_err("the port is taken");
    assert!(refused.contains("the Service default/taken has node port 31443"), "{refused}");
    scenario.sh("east delete service taken").await;

    step("an image that cannot be pulled");
    let failing = format!("{join} --image localhost/missing:1 --timeout 30");
    let failed = scenario.try_sh(&failing).await.expect_err("the agent does not start");
    assert!(failed.contains("everything that this command installed was removed"), "{failed}");
    scenario.until(&format!("echo \"[$({everything})]\""), &format!("[{}]", before.trim())).await;
    assert!(!scenario.sh(STUB_DOMAINS).await.contains("clusterset.local"));
}

async fn sidecars_have_a_user_of_their_namespace(scenario: &KindScenario) {
    step("assigned users");
    let call =
        "west -n assigned exec client -c app -- curl -sSf -m 10 http://reviews.default.svc.clusterset.local:9080/";
    scenario.kubectl_apply("west", include_str!("platforms/assigned.yaml")).await;
    scenario.until(call, "/ns/assigned/sa/client").await;
    assert_eq!(scenario.sh("west -n assigned exec client -c isthmus-sidecar -- id -u").await.trim(), "1000669999");
}

async fn a_pod_of_istios_gateway_chart_becomes_a_gateway(scenario: &KindScenario) {
    step("Istio's gateway chart");
    scenario.kubectl_apply("east", include_str!("platforms/gateway.yaml")).await;
    until_rolled_out(scenario, "east", "edge").await;
    scenario.until("east exec deploy/web -- curl -sSf -m 10 http://istio-ingress.edge/", FROM_WEST).await;
}

async fn the_hub_moves(scenario: &KindScenario) {
    step("the hub moves");
    let (old, _) = scenario.cluster("east").node_address_and_pid().expect("it runs");
    let [a, b, ..] = old.octets();
    let new = format!("{a}.{b}.250.1");
    let install = format!("hubctl install hub --context kind-east --address {new}");
    let refused = scenario.try_sh(&format!("{install} --timeout 10")).await.expect_err("nothing answers there");
    assert!(refused.contains("the hub keeps its addresses"), "{refused}");

    let east = scenario.cluster("east");
    east.on_node(&format!("ip address add {new}/32 dev eth0")).await.expect("the node has another address");
    scenario.sh(&install).await;
    let logs = "west -n isthmus-system logs --selector app.kubernetes.io/name=isthmus-agent --tail=-1";
    scenario.until(&format!("{logs} | grep \"stored the hub's addresses\""), &new).await;
    let rule = format!("ip daddr {old} tcp dport 30443-30448 drop");
    let table = format!("table ip moved {{ chain old {{ type filter hook prerouting priority raw; {rule}; }}; }}");
    east.on_node(&format!("echo '{table}' | nft -f -")).await.expect("the old address is closed");
    scenario.sh("west -n isthmus-system rollout restart deployment/agent").await;
    until_rolled_out(scenario, "west", "isthmus-system").await;
    scenario.kubectl_apply("west", &exported_service("later")).await;
    scenario.until(&curl("web", "later"), FROM_WEST).await;
}
