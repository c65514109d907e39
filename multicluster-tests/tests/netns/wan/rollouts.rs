//! What a restart of every gateway costs over a round trip of 40 ms.

use std::time::Duration;

use fleet::call::{Tunnel, connect};
use futures_util::{StreamExt, stream};
use multicluster_tests::application::TEST_TIMEOUT;
use multicluster_tests::{LongFlow, NamespaceRuntime, REVIEWS, Scenario, check_latency, eventually, with_netns_fleet};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout};

use super::{FILE, run_exclusively, say_seed, secs};

const ROUND_TRIP: Duration = Duration::from_millis(40);
const IDLE_CONNECTIONS: usize = 5000;

fn on_link(rate: &str, test: impl AsyncFnOnce(&Scenario) + Send) {
    // The drain time of Kubernetes.
    let file = FILE
        .replace("delay: 40ms, rate: 100mbit", &format!("delay: 20ms, rate: {rate}"))
        .replace("gateways: 2", "gateways: 2\n    config: {gateway: {drain_seconds: 20}}");
    run_exclusively(|| {
        with_netns_fleet(&file, async |scenario| {
            say_seed(scenario);
            test(scenario).await;
        });
    });
}

async fn open(scenario: &Scenario) -> Tunnel {
    let mut connection = connect(scenario.proxy("east/web"), REVIEWS, 9000).await.unwrap();
    echo(&mut connection).await;
    connection
}

async fn echo(connection: &mut Tunnel) -> Duration {
    let began = Instant::now();
    let message = rand::random();
    connection.write_u64(message).await.unwrap();
    assert_eq!(timeout(TEST_TIMEOUT, connection.read_u64()).await.unwrap().unwrap(), message);
    began.elapsed()
}

#[test]
fn a_move_hardly_delays_an_echo_over_quic_or_tcp() {
    on_link("100mbit", async |scenario| {
        for transport in ["QUIC", "TCP"] {
            if transport == "TCP" {
                scenario.partition("west/fabric", &["udp dport 15443"]).await;
                scenario.set_tunnels("{}").await;
            }
            let mut connection = open(scenario).await;
            let done = tokio_util::sync::CancellationToken::new();
            let mut longest = Duration::ZERO;
            let talk = async {
                while !done.is_cancelled() {
                    longest = longest.max(echo(&mut connection).await);
                }
            };
            let restart = async {
                scenario.roll_gateways().await;
                done.cancel();
            };
            tokio::join!(talk, restart);
            check_latency(
                &format!("the longest echo over {transport}"),
                longest,
                ROUND_TRIP * 3 + Duration::from_millis(50),
            );
        }
    });
}

#[test]
fn thousands_of_idle_connections_move_within_seconds() {
    telemetry::raise_descriptor_limit();
    on_link("100mbit", async |scenario| {
        let mut connections: Vec<_> =
            stream::iter(0..IDLE_CONNECTIONS).map(|_| open(scenario)).buffer_unordered(100).collect().await;
        let longest = scenario.roll_gateways().await;
        println!("{IDLE_CONNECTIONS} connections; {} moves of inner connections", scenario.moves("moved").await);
        check_latency("the longest drain", longest, secs(15));
        stream::iter(&mut connections).for_each_concurrent(200, async |connection| _ = echo(connection).await).await;
    });
}

#[test]
fn downloads_move_on_a_full_link_and_one_that_is_cut_is_reported() {
    on_link("15mbit", async |scenario| {
        let web = NamespaceRuntime::of(&scenario.fleet, "east/web-1");
        let address = scenario.resolve("east/web-1", REVIEWS, 9080).await;
        let downloads = [(); 4].map(|()| LongFlow::bulk(web.handle(), address, REVIEWS));
        let until_all_progress = async || {
            let now = Instant::now();
            for download in &downloads {
                eventually("data arrives", TEST_TIMEOUT, async || {
                    download.first_after(now).ok_or(format!("{:?}", download.ended()))
                })
                .await;
            }
        };
        until_all_progress().await;
        scenario.roll_gateways().await;
        until_all_progress().await;
        assert_eq!(scenario.moves("failed").await, 0);

        let until_more = async |outcome, before| {
            eventually(outcome, TEST_TIMEOUT, async || {
                (scenario.moves(outcome).await > before).then_some(()).ok_or_else(String::new)
            })
            .await;
        };
        // All downloads are on this gateway now. The second signal ends its drain early.
        for outcome in ["moved", "failed"] {
            let before = scenario.moves(outcome).await;
            scenario.ok(&["fleet", "kill", "west/gateway-1", "--signal", "TERM"]).await;
            until_more(outcome, before).await;
        }
    });
}
