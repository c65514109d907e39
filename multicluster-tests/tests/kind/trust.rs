//! West replaces its CA under load, and its agents are replaced meanwhile.

use multicluster_tests::every_ground::load;
use multicluster_tests::{REVIEWS, step};

use crate::support::{FROM_WEST, RATE, assert_none_failed, curl, reserve_cpu_for_traffic, two_clusters};

#[tokio::test]
async fn a_rotation_of_the_ca_fails_no_request_and_new_pods_start_afterwards() {
    let scenario = two_clusters().await;
    reserve_cpu_for_traffic(&scenario).await;
    let trust = |command: &str| format!("hubctl trust {command} --context kind-west");
    let before = scenario.sh(&trust("fingerprint")).await;
    scenario.until(&trust("status"), before.trim()).await;
    let running = load(&scenario, REVIEWS, RATE).await;

    step("the rotation begins, and the agents restart");
    scenario.sh(&trust("rotate --no-wait --overlap 1h")).await;
    scenario.sh("west -n isthmus-system rollout restart deployment/agent").await;
    scenario.sh("west -n isthmus-system rollout status deployment/agent --timeout=300s").await;
    let after = scenario.sh(&trust("rotate --overlap 10s --timeout 5m")).await;
    assert!(after.contains("rotation  none") && !after.contains(before.trim()), "{after}");
    assert!(after.contains(scenario.sh(&trust("fingerprint")).await.trim()), "the ConfigMap has the new root");
    assert_none_failed("in a rotation", running).await;

    step("a new pod gets its sidecar from the webhook, and a certificate");
    scenario.sh("west scale deployment/reviews --replicas=0").await;
    scenario.until("west get pods -l app=reviews -o name | grep . || echo all ended", "all ended").await;
    scenario.sh("west scale deployment/reviews --replicas=1").await;
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;
}
