//! West accepts no connection, and exports a service.

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, REVIEWS, step};

use crate::support::{FROM_WEST, RATE, SMALL, assert_none_failed, curl};

#[tokio::test]
async fn a_cluster_without_an_open_port_exports_through_a_rollout() {
    let file = SMALL.replace("name: west,", "name: west, outboundOnly: true, relays: [east],");
    let scenario =
        KindScenario::up(&file.replace("name: east,", "name: east, relayFor: ['*'],"), KindOptions::default()).await;
    let drop_all = "nft insert rule ip isthmus-fleet from-cluster ct direction original counter drop";
    scenario.cluster("west").on_node(drop_all).await.expect("the firewall is set");
    let services = scenario.sh("west -n isthmus-system get services").await;
    assert!(!services.contains("gateway"), "{services}");
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;
    scenario.until("hubctl check", "dialled by west").await;
    scenario
        .until(&format!("hubctl verify-install --context {}", scenario.cluster("west").context), "outbound-only")
        .await;

    step("both clusters replace their gateways");
    let load =
        scenario.fleet.start_load("east/web", &format!("http://{REVIEWS}:9080/"), RATE).await.expect("it starts");
    for verb in ["restart", "status --timeout=3m"] {
        for cluster in ["west", "east"] {
            scenario.sh(&format!("{cluster} -n isthmus-system rollout {verb} statefulset/gateway")).await;
        }
    }
    assert_none_failed("the rollout", load).await;
}
