//! What a restart of every gateway costs over a round trip of 40 ms.

use std::time::Duration;

use fleet::call::{Tunnel, connect};
use futures_util::{StreamExt, stream};
use multicluster_tests::application::PATIENCE;
use multicluster_tests::{REVIEWS, Scenario, check_latency, with_netns_fleet};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout};

use super::{FILE, run_exclusively, say_seed, secs};

const ROUND_TRIP: Duration = Duration::from_millis(40);
const IDLE_CONNECTIONS: usize = 5000;

fn on_link(test: impl AsyncFnOnce(&Scenario) + Send) {
    // The drain time of Kubernetes.
    let file = FILE
        .replace("delay: 40ms", "delay: 20ms")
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
    assert_eq!(timeout(PATIENCE, connection.read_u64()).await.unwrap().unwrap(), message);
    began.elapsed()
}

#[test]
fn a_move_hardly_delays_an_echo_over_quic_or_tcp() {
    on_link(async |scenario| {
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
    on_link(async |scenario| {
        let mut connections: Vec<_> =
            stream::iter(0..IDLE_CONNECTIONS).map(|_| open(scenario)).buffer_unordered(100).collect().await;
        let longest = scenario.roll_gateways().await;
        println!("{IDLE_CONNECTIONS} connections; {} moves of inner connections", scenario.moves("moved").await);
        check_latency("the longest drain", longest, secs(15));
        stream::iter(&mut connections).for_each_concurrent(200, async |connection| _ = echo(connection).await).await;
    });
}
