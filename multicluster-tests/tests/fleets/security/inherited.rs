//! A restriction holds for the services and the clusters that it does not name.

use multicluster_tests::{ExplainedRequest, Scenario, step, texts};

use crate::security::support::{FAR, FLEET, NEAR, status};

fn traffic_policy(metadata: &str, spec: &str) -> String {
    format!(
        "{{apiVersion: isthmus.dev/v1alpha1, kind: ClusterTrafficPolicy, metadata: {{{metadata}}}, spec: {{{spec}}}}}"
    )
}

fn deny(principal: &str) -> String {
    format!(
        "{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: guard}}, \
         spec: {{action: DENY, rules: [{{from: [{{source: {{principals: [{principal}]}}}}]}}]}}}}"
    )
}

async fn findings(scenario: &Scenario) -> String {
    texts(&scenario.hubctl(&["analyze", "--all-clusters"]).await).0
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_policy_about_something_else_keeps_the_calls_in_their_cluster() {
    let scenario = Scenario::up(FLEET).await;
    assert_eq!(status(&scenario, "east/web", FAR).await, 200);
    scenario.apply("east", &traffic_policy("name: all, namespace: istio-system", "mode: local-only")).await;

    step("a policy for the service omits the mode");
    scenario.apply("east", &traffic_policy("name: far", "services: [far], unmeshedClients: deny")).await;
    assert_eq!(status(&scenario, "east/web", FAR).await, 503);

    let url = &format!("http://{FAR}:9080/");
    let explained = scenario.explain(ExplainedRequest { from: "east/web", method: "GET", url, headers: &[] }).await;
    let reason = "ClusterTrafficPolicy istio-system/all distributes traffic between clusters: local-only";
    assert!(explained.to_string().contains(reason), "{explained:#}");
    let found = findings(&scenario).await;
    assert!(found.contains("default/far) spec: inherits mode from ClusterTrafficPolicy istio-system/all"), "{found}");

    step("it sets the mode, and misspells a cluster");
    let spec = "services: [far], mode: local-first, tiers: [{clusters: [{name: wset}]}]";
    scenario.apply("east", &traffic_policy("name: far", spec)).await;
    assert_eq!(status(&scenario, "east/web", FAR).await, 200);
    let found = findings(&scenario).await;
    assert!(found.contains("did you mean west?") && !found.contains("inherits"), "{found}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deny_rule_for_cluster_local_denies_the_account_in_every_cluster() {
    let scenario = Scenario::up(FLEET).await;
    assert_eq!(status(&scenario, "east/web", FAR).await, 200);

    scenario.apply("west", &deny("cluster.local/ns/default/sa/web")).await;
    assert_eq!(scenario.get_and_check_explain("east/web", &format!("http://{FAR}:9080/"), &[]).await.status, 403);
    assert_eq!(status(&scenario, "east/near", FAR).await, 200);
    assert_eq!(status(&scenario, "east/web", NEAR).await, 200);
    let found = findings(&scenario).await;
    assert!(found.contains("default/guard") && found.contains("from every member"), "{found}");

    step("the rule names one cluster");
    scenario.apply("west", &deny("west.demo/ns/default/sa/web")).await;
    assert_eq!(status(&scenario, "east/web", FAR).await, 200);
}
