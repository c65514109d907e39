//! Makes a connection from `east` busy until it is on lanes.

#![expect(clippy::unwrap_used, reason = "whatever fails here is a failed test")]

use std::time::Instant;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::Scenario;
use crate::application::TEST_TIMEOUT;

/// The lanes that the first gateway of `east` has open on a hop: `sidecar` or `gateway`.
pub async fn open_lanes(scenario: &Scenario, hop: &str) -> u64 {
    value(scenario, &format!("isthmus_gateway_lanes_open{{hop=\"{hop}\"}} ")).await
}

/// The bytes that its lanes have carried on a hop.
pub async fn lane_bytes(scenario: &Scenario, hop: &str) -> u64 {
    value(scenario, &format!("isthmus_gateway_lane_bytes_total{{hop=\"{hop}\"}} ")).await
}

async fn value(scenario: &Scenario, series: &str) -> u64 {
    let admin = (scenario.fleet.cluster("east").unwrap().gateways[0].ip, 15020).into();
    let (_, page) = fleet::http::get(admin, "/metrics", TEST_TIMEOUT).await.unwrap();
    String::from_utf8_lossy(&page).lines().find_map(|line| line.strip_prefix(series)?.parse().ok()).unwrap_or(0)
}

/// Sends bulk from the server to the client until lanes carry it on these hops. No other flow may be busy.
pub async fn exchange_until_on_lanes(scenario: &Scenario, [client, server]: &mut [TcpStream; 2], hops: &[&str]) {
    let (sent, mut received, begun) = (vec![7; 256 << 10], vec![0; 256 << 10], Instant::now());
    for hop in hops {
        let goal = lane_bytes(scenario, hop).await + sent.len() as u64;
        while lane_bytes(scenario, hop).await < goal {
            assert!(begun.elapsed() < TEST_TIMEOUT, "no lane on the hop to a {hop}");
            tokio::try_join!(server.write_all(&sent), client.read_exact(&mut received)).unwrap();
        }
    }
}
