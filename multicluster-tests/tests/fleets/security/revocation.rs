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
    flows.assert_cut_by(&scenario, &["trust", "revoke", "west", "--keep-member"]).await;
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

/// The names of the hub's members.
async fn members(scenario: &Scenario) -> Vec<String> {
    let rows = scenario.json(&["clusters", "-o", "json"]).await;
    rows.as_array().unwrap().iter().map(|row| row["cluster"].as_str().unwrap().to_owned()).collect()
}

/// Creates a token, and returns the arguments of the command that joins with it.
async fn join_command(scenario: &Scenario, cluster: &str) -> String {
    let line = scenario.ok(&["token", "create", "--cluster", cluster]).await;
    line.replacen("hubctl ", "", 1).replace("./agent", scenario.path().join(cluster).to_str().unwrap())
}

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revoked_cluster_is_evicted_so_that_later_members_do_not_trust_it() {
    let scenario = &Scenario::up(FLEET).await;
    let east = scenario.fleet.layout.agent("east").display().to_string();

    step("a typo, a workload and the hub of another mesh evict nobody");
    assert!(scenario.fails(&["trust", "revoke", "wets", "--data", &east]).await.contains("there is no cluster"));
    assert!(scenario.fails(&["trust", "revoke", "west/far", "--keep-member"]).await.contains("only to clusters"));
    scenario.ok(&["trust", "revoke", "spiffe://west.demo/ns/default/sa/gone"]).await;
    let other = Scenario::up("name: other\nmesh: demo\nhub: {nodes: 1}\nclusters: [{name: west}]").await;
    let refused = other.fails(&["trust", "revoke", "west", "--data", &east]).await;
    assert!(refused.contains("different meshes"), "{refused}");
    assert_eq!(members(&other).await, ["west"]);
    drop(other);
    scenario.ok(&["trust", "unrevoke", "west"]).await;
    assert_eq!(members(scenario).await, ["east", "west"]);

    step("without the hub, the revocation is in effect and the command fails");
    scenario.fleet.signal("hub-1", Signal::KILL).await.unwrap();
    let output = scenario.hubctl(&["trust", "revoke", "west"]).await;
    let [table, error] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    assert_eq!(output.status.code(), Some(1), "{error}");
    assert!(
        table.contains("in-force") && error.contains("not evicted") && error.contains("hint: run"),
        "{table}{error}"
    );
    assert_ne!(status(scenario, "east/web", FAR).await, 200);

    step("the same command finishes the job");
    scenario.fleet.start("hub-1", TEST_TIMEOUT).await.unwrap();
    scenario.ok(&["trust", "revoke", "west"]).await;
    assert_eq!(members(scenario).await, ["east"]);

    step("a repetition succeeds, and ends the tokens for the name");
    scenario.ok(&["trust", "revoke", "west", "--data", &east]).await;
    let spare = join_command(scenario, "west").await;
    scenario.ok(&["trust", "revoke", "west"]).await;
    assert!(scenario.fails(&words(&spare)).await.contains("revoked"));

    step("a later member gets no roots of the cluster");
    scenario.ok(&words(&join_command(scenario, "late").await)).await;
    let late = hub_client::member_client(&scenario.path().join("late")).unwrap();
    let resources = late.read(api::hub::ReadRequest::default()).await.unwrap().resources;
    let knows = |name: &str| resources.iter().filter_map(|it| it.key.as_ref()).any(|key| key.cluster == name);
    assert!(knows("late") && !knows("west"), "{resources:?}");
}
