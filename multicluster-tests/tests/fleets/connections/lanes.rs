//! Lanes as an operator sees them: in `hubctl links`, in the access log, and when access is taken away.

use std::time::{Duration, Instant};

use multicluster_tests::application::{Dial, TEST_TIMEOUT, replace_application};
use multicluster_tests::lanes::{exchange_until_on_lanes, open_lanes};
use multicluster_tests::{Scenario, eventually, step};
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::timeout;

const FLEET: &str = "
name: lanes
mesh: demo
hub: {nodes: 1}
clusters:
  - {name: east, spliceWith: ['*'], workloads: [{name: web}]}
  - name: west
    spliceWith: [east]
    workloads: [{name: far, export: true, ports: [{name: tcp, port: 9000, protocol: tcp}]}]
";

const DENY: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: nobody}
spec: {action: DENY, rules: [{}]}
";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_on_lanes_is_shown_and_ends_within_five_seconds_of_a_denial_or_a_revocation() {
    let scenario = Scenario::up(FLEET).await;
    let [listener] = replace_application(&scenario, "west/far-1").await;
    let dial = Dial::service(&scenario, "far.default.svc.clusterset.local", 9000);
    let open = async || {
        let (client, server) = tokio::join!(dial.connect(), listener.accept());
        let mut ends = [client, server.unwrap().0];
        exchange_until_on_lanes(&scenario, &mut ends, &["sidecar", "gateway"]).await;
        ends
    };

    step("a policy denies the flow");
    let ends = open().await;
    scenario.apply("west", DENY).await;
    assert_reset(&scenario, ends).await;
    eventually("the log and the links show lanes", TEST_TIMEOUT, async || {
        let links = scenario.ok(&["links"]).await;
        let log = scenario.ok(&["fleet", "logs", "east/gateway-1"]).await;
        let is_shown = links.contains("quic+lanes") && log.contains(r#""lanes":["sidecar","gateway"]"#);
        is_shown.then_some(()).ok_or_else(|| links + &log)
    })
    .await;
    scenario.delete("west", DENY).await;

    step("the client is revoked");
    let ends = open().await;
    scenario.ok(&["trust", "revoke", "east/web"]).await;
    assert_reset(&scenario, ends).await;
}

async fn assert_reset(scenario: &Scenario, ends: [TcpStream; 2]) {
    let begun = Instant::now();
    for mut end in ends {
        assert!(timeout(TEST_TIMEOUT, end.read(&mut [0])).await.unwrap().is_err(), "not a reset");
    }
    assert!(begun.elapsed() < Duration::from_secs(5), "{:?}", begun.elapsed());
    eventually("the lanes close", TEST_TIMEOUT, async || {
        let open = [open_lanes(scenario, "sidecar").await, open_lanes(scenario, "gateway").await];
        (open == [0, 0]).then_some(()).ok_or_else(|| format!("{open:?}"))
    })
    .await;
}
