//! Calls go to the nearest cluster that can serve them, by the round trips that gateways report.

use std::io::{BufRead, BufReader};
use std::net::TcpStream;

use multicluster_tests::{
    LongFlow, NamespaceRuntime, Scenario, call_many, eventually, run_in_namespace, step, with_netns_fleet,
};
use serde_json::Value;

use crate::wan::{run_exclusively, secs};

const FILE: &str = "
name: nearest
hub: {nodes: 1}
clusters:
  - {name: home, gateways: 1, workloads: [{name: web}]}
  - name: frankfurt
    gateways: 1
    workloads:
      - &api
        name: api
        replicas: 2
        export: true
        ports: [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9100, protocol: tcp-server-first}]
  - {name: sydney, gateways: 1, workloads: [*api]}
wan:
  - {between: [home, frankfurt], delay: 8ms}
  - {between: [home, sydney], delay: 145ms}
";
const API: &str = "api.default.svc.clusterset.local";

/// The percentage of requests that `frankfurt` serves. None may fail.
async fn share_of_frankfurt(scenario: &Scenario, count: usize, at_once: usize) -> usize {
    let outcomes = call_many(&scenario.call_from("home/web", &format!("http://{API}:9080/")), count, at_once).await;
    assert!(outcomes.iter().all(|it| it.status == 200), "{outcomes:?}");
    outcomes.iter().filter(|it| it.answer.whoami.cluster == "frankfurt").count() * 100 / count
}

async fn until_share(scenario: &Scenario, what: &str, wanted: std::ops::RangeInclusive<usize>) {
    eventually(what, secs(60), async || {
        let share = share_of_frankfurt(scenario, 100, 10).await;
        if wanted.contains(&share) { Ok(()) } else { Err(format!("frankfurt gets {share} %")) }
    })
    .await;
}

fn set_link(scenario: &Scenario, cluster: &str, conditions: &str) {
    scenario.fleet.set_wan("home", cluster, conditions.split(' ')).unwrap();
}

#[test]
fn calls_go_to_the_near_cluster_while_it_serves() {
    run_exclusively(|| {
        with_netns_fleet(FILE, async |scenario| {
            step("a pool of TCP connections, as the first calls of a sidecar");
            let address = scenario.resolve("home/web", API, 9100).await;
            let connect = async || Vec::from_iter((0..40).map(|_| TcpStream::connect(address).unwrap()));
            for flow in run_in_namespace(&scenario.fleet, "home/web-1", connect) {
                flow.set_read_timeout(Some(secs(20))).unwrap();
                let greeting = BufReader::new(flow).lines().next().unwrap().unwrap();
                assert_eq!(serde_json::from_str::<Value>(&greeting).unwrap()["cluster"], "frankfurt");
            }

            step("requests");
            for (count, at_once) in [(100, 1), (400, 10)] {
                assert!(share_of_frankfurt(scenario, count, at_once).await >= 95, "{at_once} at once");
            }
            let explained = scenario.ok(&["explain", "--from", "home/web", "--to", "api.default:9080"]).await;
            assert!(
                explained.contains("go to the nearest: frankfurt (") && explained.contains("then sydney ("),
                "{explained}"
            );

            step("the near cluster is lost, and returns");
            scenario.ok(&["fleet", "kill", "frankfurt/gateway-1"]).await;
            assert_eq!(share_of_frankfurt(scenario, 50, 10).await, 0);
            scenario.ok(&["fleet", "start", "frankfurt/gateway-1"]).await;
            until_share(scenario, "requests return", 95..=100).await;

            step("its pods are ready, but slow");
            for pod in ["frankfurt/api-1", "frankfurt/api-2"] {
                assert_eq!(scenario.control(pod, "slow/600").await.status, 200);
            }
            until_share(scenario, "the far cluster helps", 0..=70).await;
        });
    });
}

#[test]
fn calls_follow_the_round_trips_without_the_hub_and_not_a_download() {
    run_exclusively(|| {
        with_netns_fleet(FILE, async |scenario| {
            step("a sidecar that has made no call knows the order");
            let explained = scenario.ok(&["explain", "--from", "home/web", "--to", "api.default:9080"]).await;
            assert!(explained.contains("ms), then sydney ("), "{explained}");

            until_share(scenario, "the near cluster serves", 95..=100).await;
            scenario.ok(&["fleet", "kill", "hub-1"]).await;

            step("a download fills the near link");
            set_link(scenario, "frankfurt", "rate=20mbit");
            let runtime = NamespaceRuntime::of(&scenario.fleet, "home/web-1");
            let download = LongFlow::bulk(runtime.handle(), scenario.resolve("home/web", API, 9080).await, API);
            assert!(share_of_frankfurt(scenario, 200, 1).await >= 95);
            drop((download, runtime));

            step("the delays are swapped");
            set_link(scenario, "frankfurt", "delay=145ms");
            set_link(scenario, "sydney", "delay=8ms");
            until_share(scenario, "requests follow", 0..=5).await;

            step("20 and 22 ms, with jitter");
            set_link(scenario, "frankfurt", "delay=11ms jitter=1ms");
            set_link(scenario, "sydney", "delay=10ms jitter=1ms");
            until_share(scenario, "both clusters serve", 30..=70).await;
        });
    });
}
