//! Inner connections are shared on a path without loss, and only there.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use multicluster_tests::{REVIEWS, Scenario, eventually, run_in_namespace, step, with_netns_fleet};
use serde_json::Value;

use crate::wan::gateways::paths;
use crate::wan::traffic::{BackgroundTraffic, Traffic, wan};
use crate::wan::{run_exclusively, say_seed, secs};

const FILE: &str = "
name: near-wan
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    workloads:
      - {name: web}
      - {name: near, ports: [{name: http, port: 9080, protocol: http}]}
  - name: west
    gateways: 1
    workloads:
      - name: reviews
        replicas: 3
        export: true
        ports: [{name: http, port: 9080, protocol: http}, {name: tcp, port: 9000, protocol: tcp-server-first}]
wan:
  - {between: [east, west], delay: 200us}
";

const FLOWS: usize = 30;

async fn until_near(scenario: &Scenario, is_near: bool) {
    eventually(&format!("the path is near: {is_near}"), secs(60), async || {
        let rows = paths(scenario).await;
        let connections = rows.iter().flat_map(|row| row["connections"].as_array().unwrap());
        let usable: Vec<_> = connections.filter(|it| it["usable"] == true).collect();
        // TCP can connect first to a gateway that is starting, and flows would stay on it.
        let uses_quic = usable.iter().all(|it| it["transport"] == "quic");
        let is_settled = uses_quic && usable.len() == 3 && usable.iter().all(|it| it["near"] == true) == is_near;
        if is_settled { Ok(()) } else { Err(format!("{rows:?}")) }
    })
    .await;
}

async fn streams(scenario: &Scenario) -> usize {
    paths(scenario).await.iter().map(|row| usize::try_from(row["streams"].as_u64().unwrap()).unwrap()).sum()
}

/// Opens TCP connections at once. Returns them, and how many each pod has got.
fn open_flows(scenario: &Scenario, address: SocketAddr) -> (Vec<TcpStream>, Vec<usize>) {
    let connect = async || (0..FLOWS).map(|_| TcpStream::connect(address).unwrap()).collect::<Vec<_>>();
    let (flows, mut pods) = (run_in_namespace(&scenario.fleet, "east/web-1", connect), BTreeMap::new());
    for flow in &flows {
        flow.set_read_timeout(Some(secs(20))).unwrap();
        let greeting: Value = serde_json::from_str(&BufReader::new(flow).lines().next().unwrap().unwrap()).unwrap();
        *pods.entry(greeting["pod"].as_str().unwrap().to_owned()).or_default() += 1;
    }
    (flows, pods.into_values().collect())
}

#[test]
fn a_pod_whose_application_is_dead_fails_no_flow() {
    run_exclusively(|| {
        with_netns_fleet(FILE, async |scenario| {
            let address = scenario.resolve("east/web", REVIEWS, 9000).await;
            until_near(scenario, true).await;
            let _before = open_flows(scenario, address);
            scenario.ok(&["fleet", "kill", "west/reviews-2/app"]).await;
            // Flows that stay open make the dead pod the one with the fewest.
            let after: Vec<_> = (0..3).map(|_| open_flows(scenario, address)).collect();
            assert!(after.iter().all(|(_, pods)| pods.len() == 2));
        });
    });
}

#[test]
fn quick_flows_share_a_connection_to_each_pod_until_packets_are_lost() {
    run_exclusively(|| {
        with_netns_fleet(FILE, async |scenario| {
            say_seed(scenario);
            let address = scenario.resolve("east/web", REVIEWS, 9000).await;
            // Its packets show the loss.
            let traffic = Traffic::start(scenario, BackgroundTraffic::Nothing).await;
            let mut open = Vec::new();
            // A new flow goes to the pod with the fewest flows, so count each pod's share of all open flows.
            let mut shares = [0; 3];
            // Only the other gateway notices loss in this direction.
            for (conditions, is_near) in [("loss=0%", true), ("west-to-east loss=10%", false), ("loss=0%", true)] {
                step(conditions);
                wan(scenario, conditions);
                until_near(scenario, is_near).await;
                // The gateway's report takes a moment to reach the sidecar.
                eventually("the sidecar follows the gateway", secs(5), async || {
                    let before = streams(scenario).await;
                    let (flows, pods) = open_flows(scenario, address);
                    // Keep the flows open. Otherwise later flows would reuse their connections, and add no streams.
                    open.push(flows);
                    assert_eq!(pods.len(), 3, "{pods:?}");
                    shares.iter_mut().zip(pods).for_each(|(share, flows)| *share += flows);

                    let added = streams(scenario).await.saturating_sub(before);
                    if (added < FLOWS / 2) == is_near { Ok(()) } else { Err(format!("{added} new streams")) }
                })
                .await;
                println!("{shares:?}");
                assert!(shares.iter().all(|flows| *flows >= open.len() * FLOWS / 5), "{shares:?}");
            }
            assert_eq!(fleet::load::summarize(&traffic.finish().await).failed, 0);
        });
    });
}

#[test]
fn a_pool_of_flows_shares_a_connection_to_each_pod_on_a_long_path_too() {
    run_exclusively(|| {
        with_netns_fleet(&FILE.replace("200us", "20ms"), async |scenario| {
            let address = scenario.resolve("east/web", REVIEWS, 9000).await;
            until_near(scenario, false).await;

            // The sidecar has no report of the path before its first flow.
            let before = streams(scenario).await;
            let (_flows, pods) = open_flows(scenario, address);
            let added = streams(scenario).await - before;
            assert!(added < FLOWS / 2 && pods.len() == 3, "{added} new streams, {pods:?}");
            assert!(pods.iter().all(|flows| *flows >= FLOWS / 5), "{pods:?}");
        });
    });
}

#[test]
fn a_transfer_among_flows_keeps_its_rate_when_the_round_trip_grows() {
    run_exclusively(|| {
        with_netns_fleet(&FILE.replace("200us", "5ms").replace("replicas: 3", "replicas: 1"), async |scenario| {
            wan(scenario, "rate=40mbit queue=1mb");
            let address = scenario.resolve("east/web", REVIEWS, 9000).await;
            until_near(scenario, false).await;

            let before = streams(scenario).await;
            let (mut flows, _) = open_flows(scenario, address);
            assert!(streams(scenario).await - before < FLOWS / 2, "the flows do not share");

            // The server echoes, so the windows of both sidecars matter.
            let mut flow = flows.remove(0);
            let mut sender = flow.try_clone().unwrap();
            std::thread::spawn(move || std::io::copy(&mut std::io::repeat(b'\n'), &mut sender));
            let mut mbit_in = |time: Duration| {
                let (began, mut buffer, mut bytes) = (Instant::now(), vec![0; 64 << 10], 0);
                while began.elapsed() < time {
                    bytes += flow.read(&mut buffer).unwrap() as u128;
                }
                bytes * 8 / began.elapsed().as_micros()
            };
            let short = mbit_in(secs(4));

            step("the round trip grows from 10 to 100 ms");
            wan(scenario, "delay=50ms");
            // The gateways need up to 8 seconds to follow.
            let [_, long] = [secs(12), secs(8)].map(&mut mbit_in);
            flow.shutdown(Shutdown::Both).unwrap();

            // The smallest window would carry 5 Mbit/s.
            println!("{short} Mbit/s before, {long} Mbit/s after");
            assert!(long >= 15);
        });
    });
}
