//! The examples for sidecars, with the counts of the test `istio_examples`.

use multicluster_tests::{KindScenario, assert_share};

use super::{apply, apply_example};
use crate::support::RESET;

const RATINGS_SUBSETS: &str = "
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: ratings}
spec: {host: ratings, subsets: [{name: v1, labels: {version: v1}}]}
";

/// What curl prints for `count` requests from `web`, `at_once` at a time: the bodies, and `<status> after <seconds>`.
async fn calls(scenario: &KindScenario, url: &str, (count, at_once): (usize, usize), options: &str) -> String {
    let curl = format!("curl -s --parallel --parallel-immediate --parallel-max {at_once} {options}");
    let report = r"-w '\n%{http_code} after %{time_total}\n'";
    scenario.sh(&format!("east exec deploy/web -- {curl} {report} '{url}?[1-{count}]'")).await
}

fn count(printed: &str, status: u16) -> usize {
    printed.lines().filter(|line| line.starts_with(&format!("{status} after "))).count()
}

fn of_version(printed: &str, version: &str) -> usize {
    printed.matches(&format!(r#""pod":"reviews-{version}-"#)).count()
}

pub(super) async fn routing(scenario: &KindScenario) {
    apply_example(scenario, "subsets.yaml").await;
    apply_example(scenario, "canary-90-10.yaml").await;
    let printed = calls(scenario, "http://reviews:9080/", (1000, 10), "").await;
    assert_eq!(of_version(&printed, "v1") + of_version(&printed, "v2"), 1000);
    assert_share("v2", of_version(&printed, "v2"), 1000, 0.1);

    apply_example(scenario, "route-by-header.yaml").await;
    for (user, version) in [("jason", "v2"), ("jasons", "v1")] {
        let printed = calls(scenario, "http://reviews:9080/", (50, 10), &format!("-H 'end-user: {user}'")).await;
        assert_eq!(of_version(&printed, version), 50, "{user}");
    }
    scenario.sh("east delete virtualservice reviews").await;
}

pub(super) async fn faults(scenario: &KindScenario) {
    apply(scenario, RATINGS_SUBSETS).await;
    apply_example(scenario, "fault-abort.yaml").await;
    let printed = calls(scenario, "http://ratings:9080/", (1000, 10), "").await;
    assert_eq!(count(&printed, 200) + count(&printed, 500), 1000);
    assert_share("aborted with 500", count(&printed, 500), 1000, 0.5);

    apply_example(scenario, "fault-delay.yaml").await;
    let printed = calls(scenario, "http://ratings:9080/", (600, 40), "").await;
    let seconds = printed.lines().filter_map(|line| line.strip_prefix("200 after ")?.parse::<f64>().ok());
    assert_eq!(count(&printed, 200), 600);
    assert_share("delayed by 5 s", seconds.filter(|seconds| *seconds >= 5.0).count(), 600, 0.1);
}

pub(super) async fn circuit_breaker(scenario: &KindScenario) {
    apply_example(scenario, "circuit-breaker.yaml").await;
    let printed = calls(scenario, "http://reviews:9080/delay/8000", (160, 160), "").await;
    assert_eq!([count(&printed, 200), count(&printed, 503)], [110, 50], "100 connections and 10 pending requests");

    // One of two endpoints is more than the 10 % that may be ejected.
    let example = include_str!("../../../acceptance/circuit-breaker.yaml");
    apply(scenario, &format!("{example}      maxEjectionPercent: 50\n")).await;
    let fail = |rest: &str| format!("east exec deploy/reviews-v1 -- sh -c 'curl -sS $HOST:9080/control/fail/{rest}'");
    scenario.sh(&fail("1000000/500")).await;
    let printed = calls(scenario, "http://reviews:9080/", (60, 1), "").await;
    assert_eq!([count(&printed, 500), count(&printed, 200)], [5, 55]);
    scenario.sh(&fail("0/0")).await;
}

pub(super) async fn authorization(scenario: &KindScenario) {
    apply_example(scenario, "authorization-policy.yaml").await;
    for (from, method, path, expected) in [
        ("frontend", "GET", "/api/orders", "200"),
        ("frontend", "POST", "/api/orders", "200"),
        ("frontend", "DELETE", "/api/orders", "403"),
        ("frontend", "GET", "/", "403"),
        ("web", "GET", "/api/orders", "403"),
        ("outside", "GET", "/api/orders", "403"),
    ] {
        let curl = format!("curl -s -o /dev/null -w '%{{http_code}}' -X {method} http://backend:9080{path}");
        assert_eq!(
            scenario.sh(&format!("east exec deploy/{from} -- {curl}")).await,
            expected,
            "{from} {method} {path}"
        );
    }
}

pub(super) async fn strict_mtls(scenario: &KindScenario) {
    let call = |from: &str| format!("east exec deploy/{from} -- curl -sSv --fail -m 10 http://reviews:9080/");
    scenario.sh(&call("outside")).await;
    apply_example(scenario, "mtls-strict.yaml").await;
    scenario.assert_fails(&call("outside"), &[RESET]).await;
    assert!(scenario.sh(&call("web")).await.contains("spiffe://east.mesh/ns/default/sa/web"));
}
