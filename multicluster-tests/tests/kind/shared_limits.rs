//! A shared rate limit with two agents, of which one holds the Lease.

use fleet::kind::KindOptions;
use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, step};

use crate::support::{FROM_WEST, RATE, SMALL, curl};

const POLICY: &str = "
apiVersion: isthmus.dev/v1alpha1
kind: RateLimitPolicy
metadata: {name: reviews, namespace: default}
spec:
  targetRefs: [{kind: Service, name: reviews}]
  limits:
    - {name: small, match: [{uri: {prefix: /quota}}], by: [path], scope: cluster, timeout: 10s, requests: 10, per: 24h}
    - {name: large, scope: cluster, requests: 1000, per: 1s}
";
const HOLDER: &str = "west -n isthmus-system get lease agent -o 'jsonpath={.spec.holderIdentity}'";

#[tokio::test]
async fn a_limit_stays_shared_when_the_lease_moves() {
    let scenario = KindScenario::up(SMALL, KindOptions::default()).await;
    scenario.kubectl_apply("west", POLICY).await;
    let scale = "west -n isthmus-system scale deployment/agent --replicas=2
        west -n isthmus-system rollout status deployment/agent --timeout=180s
        west scale deployment/reviews --replicas=5
        west rollout status deployment/reviews --timeout=180s";
    scenario.sh(scale).await;
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;
    let admitted = async |key: &str| {
        let url = format!("http://{REVIEWS}:9080/quota/{key}?[1-100]");
        let printed =
            scenario.sh(&format!("east exec deploy/web -- curl -sSZ -w 'status=%{{http_code}}' '{url}'")).await;
        ["status=200", "status=429"].map(|status| printed.matches(status).count())
    };
    assert_eq!(admitted("before").await, [10, 90]);

    step("the holder is deleted");
    let running = load(&scenario, REVIEWS, RATE).await;
    let first = scenario.sh(HOLDER).await;
    scenario.sh(&format!("west -n isthmus-system delete pod {first}")).await;
    scenario.until(&format!("{HOLDER} | grep -v {first}"), "agent").await;
    assert_eq!(admitted("after").await, [10, 90]);
    let records = running.stop().await.expect("the load ends");
    println!("the slowest request took {:?}", records.iter().map(|record| record.latency).max().unwrap());
    assert!(records.iter().all(|record| record.outcome == Ok(200)), "{records:?}");
}
