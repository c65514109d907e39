//! `west` is behind a NAT, and behind a firewall that drops every new connection.

use admin_api::gateway::GetPaths;
use fleet::plan::{at, port};
use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{Scenario, check_latency, eventually, step, with_netns_fleet};
use tokio::time::{Instant, sleep};

use super::fault_test::{Budget, Phase, fault};
use super::traffic::{BackgroundTraffic, Traffic, wan};
use super::{FILE, on_wan, run_exclusively, say_seed, secs};

fn on_site(test: impl AsyncFnOnce(&Scenario) + Send) {
    let file = FILE
        .replace("name: west", "name: west\n    outboundOnly: true")
        .replace("queue: 1mb}", "queue: 1mb, nat: {hides: west, addresses: [198.51.100.1, 198.51.100.2]}}");
    run_exclusively(|| {
        with_netns_fleet(&file, async |scenario| {
            say_seed(scenario);
            test(scenario).await;
        });
    });
}

/// Waits until all four paths from `east` are usable over a transport, or with `None` until none is usable.
async fn until_paths(scenario: &Scenario, transport: Option<&str>) {
    for gateway in &scenario.fleet.cluster("east").unwrap().gateways {
        eventually(&format!("paths over {transport:?}"), TEST_TIMEOUT, async || {
            let paths = fleet::http::get_document(at(gateway.ip, port::ADMIN), &GetPaths::default(), TEST_TIMEOUT)
                .await
                .unwrap();
            let is_wanted = |it: &&admin_api::gateway::PathRow| match transport {
                Some("any") => it.usable,
                Some(name) => it.usable && it.transport.to_string() == name,
                None => !it.usable,
            };
            (paths.iter().filter(is_wanted).count() == 2).then_some(()).ok_or_else(|| format!("{paths:?}"))
        })
        .await;
    }
}

#[test]
fn quick_flows_into_a_site_outlive_an_outage_and_a_rollout() {
    on_site(async |scenario| {
        let gateway = at(scenario.fleet.cluster("west").unwrap().gateways[0].ip, port::QUIC).to_string();
        let dialled = scenario.fails(&["fleet", "exec", "east/gateway-1", "--", "curl", "-sSm1", &gateway]).await;
        assert!(dialled.contains("curl: (28)"), "dropped, and not refused: {dialled}");
        until_paths(scenario, Some("quic")).await;

        step("a pod of a headless service");
        let objects =
            include_str!("../../../cases/headless-export-with-a-target-port/objects.yaml").replace("worker", "reviews");
        scenario
            .apply("west", &objects.replace("ADDRESS", &scenario.fleet.pod("west/reviews").unwrap().1.ip.to_string()))
            .await;
        eventually("the pod answers", TEST_TIMEOUT, async || {
            let url = "http://reviews-1.west.peers.default.svc.clusterset.local:9080/";
            let output = scenario.hubctl(&["fleet", "exec", "east/web", "--", "curl", "-fsSm5", url]).await;
            output.status.success().then_some(()).ok_or_else(|| format!("{output:?}"))
        })
        .await;

        let traffic = Traffic::start(scenario, BackgroundTraffic::FlowsAndBulk).await;
        scenario.roll_gateways().await;
        let budget = Budget { failed_during: 0.0, avoided: None, requests: secs(5), flows: secs(5) };
        fault("black hole to an outbound-only cluster, 5 s", budget, traffic, secs(5), |traffic, phase| {
            traffic.wan(if phase == Phase::Fault { "blackhole=on" } else { "blackhole=off" });
        })
        .await;
    });
}

#[test]
fn an_idle_path_returns_with_the_network_although_the_nat_has_forgotten_it() {
    on_site(async |scenario| {
        let outage = async |lasts| {
            wan(scenario, "blackhole=on");
            tokio::join!(sleep(secs(lasts)), until_paths(scenario, None));
            scenario.ok(&["fleet", "wan", "rebind", "east", "west", "address"]).await;
            wan(scenario, "blackhole=off");
            let healed = Instant::now();
            until_paths(scenario, Some("any")).await;
            healed.elapsed()
        };
        for transport in ["quic", "tcp"] {
            if transport == "tcp" {
                scenario.partition("west/fabric", &["udp dport 15443"]).await;
            }
            until_paths(scenario, Some(transport)).await;
            check_latency(&format!("the return over {transport}"), outage(20).await, secs(5));
            scenario.get("9080/").await;
        }

        step("TCP through a rollout");
        // A drain would wait for the streams that are stranded on the blocked QUIC connections.
        let gateways = ["east/gateway-1", "east/gateway-2", "west/gateway-1", "west/gateway-2"].map(str::to_owned);
        scenario.fleet.terminate(&gateways).await.unwrap();
        scenario.fleet.start_again(&gateways).await.unwrap();
        until_paths(scenario, Some("tcp")).await;
        let traffic = Traffic::start(scenario, BackgroundTraffic::FlowsAndBulk).await;
        scenario.roll_gateways().await;
        traffic.assert_alive();
        assert_eq!(traffic.finish().await.iter().filter(|it| it.is_failed()).count(), 0);

        scenario.remove_partition("west/fabric").await;
        wan(scenario, "delay=500ms loss=7%");
        println!("the return at 7 % loss and a round trip of 1 s: {:.1?}", outage(10).await);
    });
}

#[test]
fn check_suggests_the_option_for_a_cluster_that_can_only_call_out() {
    on_wan(async |scenario| {
        // By port, because conntrack takes an open connection for an outgoing one if it first sees a packet from `west`.
        let to_gateways = format!("iifname \"wan*\" meta l4proto {{ tcp, udp }} th dport {}", port::QUIC);
        scenario.partition("west/fabric", &[&to_gateways]).await;
        until_paths(scenario, None).await;
        // The packets of `west` can bring each path back once.
        eventually("the paths stay ejected", TEST_TIMEOUT, async || {
            let checked = String::from_utf8(scenario.hubctl(&["check"]).await.stdout).unwrap();
            let hints = checked.matches("if west can only call out").count();
            (hints == 2 && checked.contains("--outbound-only")).then_some(()).ok_or(checked)
        })
        .await;
    });
}
