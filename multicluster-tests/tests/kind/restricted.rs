//! docs/install/restricted-clusters.md: Pod Security with the CNI plugin, and NetworkPolicies that deny all else.

use multicluster_tests::{KindScenario, step};

use crate::support::{FROM_WEST, REFUSED, SMALL, curl, exported_service, shell_blocks, until_rolled_out};

const PAGE: &str = include_str!("../../../docs/install/restricted-clusters.md");
const CNI_LOG: &str = "east -n isthmus-cni logs daemonset/cni";
const DENY_ALL: &str =
    "{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny, namespace: NAMESPACE},
  spec: {podSelector: {}, policyTypes: [Ingress, Egress]}}";

#[tokio::test]
async fn pods_need_no_privilege_and_no_other_connections_than_those_of_the_page() {
    let scenario = KindScenario::up(SMALL, Default::default()).await;
    pods_are_captured_by_their_node(&scenario).await;
    a_pod_that_the_plugin_missed_waits_for_the_node_agent(&scenario).await;
    the_mesh_works_where_all_else_is_denied(&scenario).await;

    step("a profile that omits the plugin");
    let install = "hubctl install --context kind-east -y --set profile=minimal";
    scenario.sh(install).await;
    assert!(networks(&scenario).await.contains("isthmus"));

    step("without the plugin again");
    scenario.sh(&format!("{install} --set components.cni.enabled=false")).await;
    scenario.until("east get namespace isthmus-cni 2>&1 || true", "NotFound").await;
    assert!(!networks(&scenario).await.contains("isthmus"));
}

fn pod(name: &str, excluded_ports: &str) -> String {
    let pod = include_str!("restricted.yaml").replace("NAME", name).replace("PORTS", excluded_ports);
    format!("east apply -f - <<END\n{pod}END")
}

fn call_from(pod: &str) -> String {
    curl("web", "reviews").replace("deploy/web", pod)
}

async fn networks(scenario: &KindScenario) -> String {
    scenario.cluster("east").on_node("cat /etc/cni/net.d/*").await.expect("the node has a network")
}

async fn pods_are_captured_by_their_node(scenario: &KindScenario) {
    step("restricted");
    scenario.sh("east label namespace default pod-security.kubernetes.io/enforce=restricted").await;
    let refused = scenario.try_sh(&pod("first", "1")).await.expect_err("its init container has a capability");
    assert!(refused.contains("NET_ADMIN"), "{refused}");
    for cluster in ["east", "west"] {
        let plugins =
            scenario.cluster(cluster).on_node("dirname $(ls /usr/lib/cni/ptp /opt/cni/bin/ptp | head -1)").await;
        let variables = format!("context=kind-{cluster} plugins={}", plugins.expect("it has plugins").trim());
        scenario.sh(&format!("{variables}\n{}", shell_blocks(PAGE, "Pod Security")[0])).await;
        until_rolled_out(scenario, cluster, "isthmus-system").await;
    }
    scenario.sh("west rollout restart deployment").await;
    for (name, ports) in [("first", "1"), ("excluded", "9080")] {
        scenario.sh(&pod(name, ports)).await;
    }
    until_rolled_out(scenario, "west", "default").await;
    scenario.until(&call_from("first"), FROM_WEST).await;
    let log = scenario.sh(CNI_LOG).await;
    assert!(log.lines().any(|line| line.contains("captured a new pod") && line.contains("first")), "{log}");

    step("somebody empties the directory of plugins");
    let plugin = "/usr/lib/cni/isthmus-cni /opt/cni/bin/isthmus-cni";
    scenario.cluster("east").on_node(&format!("rm -f {plugin}")).await.expect("it is removed");
    scenario.until(&format!("docker exec isthmus-test-east-control-plane cat {plugin} || true"), "#!").await;

    step("annotations");
    scenario.sh("east wait --for=condition=Ready pod/excluded --timeout=120s").await;
    // The excluded port bypasses the sidecar, and unmeshed clients reach no other cluster.
    scenario.assert_fails(&call_from("excluded"), &[REFUSED]).await;
    let rejected = scenario.try_sh(&pod("mistaken", "http")).await.expect_err("its annotation is invalid");
    assert!(rejected.contains("is not a valid port"), "{rejected}");
    scenario.sh("east delete pod excluded").await;
}

async fn a_pod_that_the_plugin_missed_waits_for_the_node_agent(scenario: &KindScenario) {
    step("a node without its agent");
    let place = |label| {
        format!(
            r#"east -n isthmus-cni patch daemonset cni -p '{{"spec":{{"template":{{"spec":{{"nodeSelector":{{"absent":{label}}}}}}}}}}}'"#
        )
    };
    scenario.sh(&place("\"true\"")).await;
    scenario.until("east -n isthmus-cni get pods 2>&1", "No resources found").await;
    assert!(!networks(scenario).await.contains("isthmus"));
    scenario.sh(&pod("late", "1")).await;
    scenario.until("east logs late -c isthmus-validation", "not captured yet").await;
    assert_eq!(scenario.sh("east get pod late -o 'jsonpath={.status.phase}'").await, "Pending");
    scenario.sh(&place("null")).await;
    scenario.until(&call_from("late"), FROM_WEST).await;
    assert!(scenario.sh(CNI_LOG).await.contains("captured a waiting pod"));
    scenario.sh("east delete pod late").await;
}

async fn the_mesh_works_where_all_else_is_denied(scenario: &KindScenario) {
    step("default-deny");
    for cluster in ["east", "west"] {
        // kind's own network enforces NetworkPolicy if the kernel has CONFIG_NFT_QUEUE. Other machines need this command.
        if let Ok(install) = std::env::var("ISTHMUS_INSTALL_NETWORK_POLICY") {
            scenario.sh(&format!("context=kind-{cluster} cluster=isthmus-test-{cluster}\n{install}")).await;
        }
        for namespace in ["default", "isthmus-system", "isthmus-cni"] {
            scenario.kubectl_apply(cluster, &DENY_ALL.replace("NAMESPACE", namespace)).await;
        }
    }
    scenario.kubectl_apply("east", &DENY_ALL.replace("NAMESPACE", "isthmus-hub")).await;
    // Depending on which connections are still open, the name does not resolve, curl times out, or the sidecar gives up.
    let blocked = r"grep -E 'curl: \((6|28)\)|returned error: 503'";
    scenario.until(&format!("{{ {} 2>&1 || true; }} | {blocked}", call_from("first")), "curl: (").await;

    step("the policies of the page");
    scenario.sh("hubctl sample network-policy-hub | east apply -f -").await;
    for cluster in ["east", "west"] {
        scenario.sh(&format!("context=kind-{cluster}\n{}", shell_blocks(PAGE, "NetworkPolicy")[0])).await;
    }
    // Connections that exist are not looked at again.
    let restart = "east -n isthmus-hub delete pods --all; east delete pod first; west rollout restart deployment
        east -n isthmus-system delete pods --all --wait=false; west -n isthmus-system delete pods --all --wait=false";
    scenario.sh(restart).await;
    for (cluster, namespace) in [("east", "isthmus-system"), ("west", "isthmus-system"), ("west", "default")] {
        until_rolled_out(scenario, cluster, namespace).await;
    }
    scenario.sh(&pod("second", "1")).await;
    scenario.kubectl_apply("west", &exported_service("new")).await;
    scenario.until(&call_from("second").replace("reviews", "new"), FROM_WEST).await;
    scenario.until("hubctl check >/dev/null && echo passed", "passed").await;
    let server = scenario.sh("west get pods -l app=reviews -o 'jsonpath={..status.podIP}'").await;
    let direct = format!("west -n isthmus-system exec gateway-0 -- curl -sS -m 3 http://{server}:9080/");
    let denied = scenario.try_sh(&direct).await.expect_err("only port 15008 is open");
    assert!(denied.contains("(28)"), "{denied}");
}
