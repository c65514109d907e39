//! Rules about the address of a caller hold when its call moves to another cluster, where the source is a gateway.
//!
//! `cargo netns moved_calls::`, as root; needs curl.

use std::time::Duration;

use multicluster_tests::{Scenario, eventually, require_tool, with_netns_fleet};

const FILE: &str = "
name: moved-calls
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads: [{name: web}, {name: batch}]
  - name: west
    gateways: 1
    workloads:
      - {name: api, export: true, ports: [{name: http, port: 9080, protocol: http}]}
";

const WITHOUT_PODS: &str =
    "{apiVersion: v1, kind: Service, metadata: {name: api}, spec: {ports: [{name: http, port: 9080}]}}";

async fn until_status(scenario: &Scenario, pod: &str, url: &str, expected: &str) {
    let curl = ["fleet", "exec", pod, "--", "curl", "-so", "/dev/null", "-w", "%{http_code}", "--max-time", "10", url];
    eventually(&format!("{pod} gets {expected}"), Duration::from_secs(60), async || {
        let status = String::from_utf8_lossy(&scenario.hubctl(&curl).await.stdout).into_owned();
        (status == expected).then_some(()).ok_or(status)
    })
    .await;
}

#[test]
fn a_rule_about_the_address_of_a_pod_holds_in_another_cluster() {
    require_tool("curl");
    with_netns_fleet(FILE, async |scenario| {
        let url = "http://api.default.svc.clusterset.local:9080/";
        let batch = scenario.fleet.pod("east/batch").unwrap().1.ip;
        let deny = |field: &str| {
            format!(
                "{{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {{name: guard}}, \
                 spec: {{action: DENY, rules: [{{from: [{{source: {{{field}: ['{batch}']}}}}]}}]}}}}"
            )
        };

        // Only west has the Service, so the source is its gateway.
        scenario.apply("west", &deny("ipBlocks")).await;
        until_status(scenario, "east/batch", url, "200").await;

        scenario.apply("east", WITHOUT_PODS).await;
        for field in ["ipBlocks", "remoteIpBlocks"] {
            scenario.apply("west", &deny(field)).await;
            until_status(scenario, "east/batch", url, "403").await;
            until_status(scenario, "east/web", url, "200").await;
        }
    });
}
