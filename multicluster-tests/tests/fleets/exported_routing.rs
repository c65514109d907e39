//! Canaries and sticky sessions for clients in other clusters.

mod canaries;
mod sessions;

use fleet::call::Call;
use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{Scenario, eventually};

/// A request for `app.test` at one of the ingress gateways of `east`.
fn at_ingress(scenario: &Scenario, gateway: usize, path: &str, headers: &[&str]) -> Call {
    let proxy = (scenario.fleet.cluster("east").unwrap().edges[gateway].ip, 8080).into();
    Call { proxy, ..scenario.call_with_headers("east/web", &format!("http://app.test{path}"), headers) }
}

/// What `hubctl explain` says about a request to `app`.
async fn explain(scenario: &Scenario) -> String {
    let url = "http://app.default.svc.clusterset.local:9080/";
    let output = scenario.hubctl(&["explain", "--from", "east/web", "--to", url]).await;
    String::from_utf8(output.stdout).unwrap()
}

/// Waits until the proxies of `east` have an export that `hubctl explain` describes with this text.
async fn wait_for_export(scenario: &Scenario, text: &str) {
    eventually(text, TEST_TIMEOUT, async || {
        let explained = explain(scenario).await;
        explained.contains(text).then_some(()).ok_or(explained)
    })
    .await;
    scenario.wait_until_acknowledged("east").await;
}
