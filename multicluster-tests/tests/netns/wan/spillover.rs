//! Spillover under load follows the round trips that gateways report.

use multicluster_tests::incidents::{offer, on_load};
use multicluster_tests::{count_by, with_netns_fleet};

use crate::wan::run_exclusively;

const FILE: &str = "
name: nearest
hub: {nodes: 1}
clusters:
  - {name: east, gateways: 1, workloads: [{name: web}, &api {name: api, export: true, ports: [{name: http, port: 9080, protocol: http}]}]}
  - {name: north, gateways: 1, workloads: [*api]}
  - {name: west, gateways: 1, workloads: [*api]}
wan:
  - {between: [east, north], delay: 50ms}
  - {between: [east, west], delay: 10ms}
";

#[test]
fn requests_spill_to_the_nearest_cluster_that_has_room() {
    run_exclusively(|| {
        with_netns_fleet(FILE, async |scenario| {
            scenario.apply("east", &on_load("api", "")).await;
            let call = [scenario.call_from("east/web", "http://api.default.svc.clusterset.local:9080/")];
            offer(&call, 30, 2).await;
            for (slow, next, least) in [("east", "west", 90), ("west", "north", 70)] {
                let url = "http://api:9080/control/slow/250";
                assert_eq!(scenario.get_from(&format!("{slow}/api"), url, &[]).await.status, 200);
                let counts = count_by(&offer(&call, 30, 8).await, |it| it.answer.whoami.cluster.clone());
                let spilled = 240 - counts["east"];
                println!("{slow} is slow: {counts:?}");
                assert!(spilled > 150 && counts[next] * 100 >= spilled * least && !counts.contains_key(""));
            }
        });
    });
}
