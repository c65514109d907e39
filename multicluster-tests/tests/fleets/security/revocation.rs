//! `hubctl trust revoke`.

use multicluster_tests::{Scenario, step};
use rustix::process::Signal;
use serde_json::json;

use crate::security::open_flows::OpenFlows;
use crate::security::support::{
    FAR, FLEET, NEAR, TEST_TIMEOUT, credential, gets_in, issue, restart, sidecar, status, until,
};

const WEB: &str = "spiffe://east.demo/ns/default/sa/web";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revoked_workload_is_cut_off_everywhere_within_five_seconds() {
    let scenario = Scenario::up(FLEET).await;
    let (stolen, bootstrap) =
        (scenario.test_credentials(WEB.parse().unwrap()).good(), credential(&scenario, "east/web"));
    let east = scenario.fleet.cluster("east").unwrap();
    let sidecars = [sidecar(&scenario, "east/near"), sidecar(&scenario, "west/far")];
    let listeners = [sidecars, [(east.gateways[0].ip, 15008).into(), (east.agent, 15010).into()]].concat();

    step("a client, in every cluster");
    let flows = OpenFlows::default().open(&scenario, "east/web", NEAR).await.open(&scenario, "east/web", FAR).await;
    flows.assert_cut_by(&scenario, &["trust", "revoke", "east/web", "--reason", "leaked"]).await;
    assert_eq!(status(&scenario, "east/near", FAR).await, 200, "others go on");
    let listed = scenario.json(&["trust", "revocations", "-o", "json"]).await;
    assert_eq!([&listed[1]["cluster"], &listed[1]["subject"], &listed[1]["reason"]], ["west", WEB, "leaked"]);

    step("it gets in nowhere and no certificate, also after restarts");
    restart(&scenario, "east/agent").await;
    restart(&scenario, "east/gateway-1").await;
    assert!(issue(&bootstrap, "").await.unwrap_err().contains("is revoked"));
    for listener in &listeners {
        assert!(!gets_in(*listener, b"h2", &stolen).await, "{listener}");
    }

    step("undone");
    scenario.ok(&["trust", "unrevoke", WEB]).await;
    assert_eq!(issue(&bootstrap, "").await.unwrap(), WEB);
    for listener in &listeners {
        until("it gets in again", async || gets_in(*listener, b"h2", &stolen).await).await;
    }

    step("a server, in its own cluster alone: the other one learns it through the hub");
    until("the path is back", async || status(&scenario, "west/far", NEAR).await == 200).await;
    let flows = OpenFlows::default().open(&scenario, "west/far", NEAR).await;
    let (near, data) = ("spiffe://east.demo/ns/default/sa/near", scenario.fleet.layout.agent("east"));
    flows.assert_cut_by(&scenario, &["trust", "revoke", near, "--data", data.to_str().unwrap()]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revoked_cluster_is_cut_off_within_five_seconds_also_without_the_hub() {
    let scenario = Scenario::up(FLEET).await;
    let both_ways = async || {
        for (from, host) in [("east/web", FAR), ("west/far", NEAR)] {
            until("requests cross", async || status(&scenario, from, host).await == 200).await;
        }
        OpenFlows::default().open(&scenario, "east/web", FAR).await.open(&scenario, "west/far", NEAR).await
    };
    for wrong in ["wets", "east/wbe", "north/web", "spiffe://east.demo/ns/isthmus-system/sa/agent"] {
        assert!(scenario.fails(&["trust", "revoke", wrong]).await.contains("hint:"), "{wrong}");
    }
    assert_eq!(scenario.json(&["trust", "revocations", "-o", "json"]).await, json!([]));

    step("without the hub");
    let flows = both_ways().await;
    scenario.fleet.signal("hub-1", Signal::KILL).await.unwrap();
    flows.assert_cut_by(&scenario, &["trust", "revoke", "west"]).await;
    assert_eq!(status(&scenario, "east/web", NEAR).await, 200, "the cluster itself goes on");

    step("after restarts, with a hub that still has it as a member");
    scenario.fleet.start("hub-1", TEST_TIMEOUT).await.unwrap();
    restart(&scenario, "east/agent").await;
    restart(&scenario, "east/gateway-1").await;
    let gateway = scenario.test_credentials("spiffe://west.demo/ns/isthmus-system/sa/gateway".parse().unwrap()).good();
    let tunnel = (scenario.fleet.cluster("east").unwrap().gateways[0].ip, 15443).into();
    assert!(!gets_in(tunnel, api::TUNNEL_TCP_ALPN, &gateway).await);

    step("undone, then evicted through the hub alone");
    scenario.ok(&["trust", "unrevoke", "west"]).await;
    let flows = both_ways().await;
    assert!(gets_in(tunnel, api::TUNNEL_TCP_ALPN, &gateway).await);
    let data = scenario.fleet.layout.agent("west");
    flows.assert_cut_by(&scenario, &["trust", "revoke", "west", "--evict", "--data", data.to_str().unwrap()]).await;
}
