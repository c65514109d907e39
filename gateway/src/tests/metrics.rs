//! The metrics of open flows and of paths.

use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::floods::until;
use super::health::until_usable;
use super::transports::{assert_echoes, flow, start_with_middlebox};
use super::world::*;

const LONG: Duration = Duration::from_secs(20);

/// The value of the series `isthmus_gateway_<name>` whose labels contain `label`.
pub(super) fn value(gateway: &Gateway, name: &str, label: &str) -> Option<u64> {
    let (text, prefix) = (gateway.registry.encode(), format!("isthmus_gateway_{name}{{"));
    let line = text.lines().find(|line| line.starts_with(&prefix) && line.contains(label))?;
    line.rsplit_once(' ')?.1.parse().ok()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn bytes_are_counted_while_a_flow_is_open_and_not_again_at_its_end() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let world = World::new(listener.local_addr().unwrap()).await;
    let hbone = world.web().await;
    let mut client = open(&hbone, &request("reviews")).await;
    client.io.write_all(b"early").await.unwrap();
    let mut server = listener.accept().await.unwrap().0;
    client.answer.await.unwrap();
    client.io.write_all(&[1; 995]).await.unwrap();
    server.read_exact(&mut [0; 1000]).await.unwrap();
    server.write_all(&[2; 300]).await.unwrap();
    client.io.read_exact(&mut [0; 300]).await.unwrap();

    let gateways = [&world.east, &world.west];
    let counted = || gateways.map(|it| ["request", "response"].map(|kind| value(it, "bytes_total", kind)));
    let expected = [[Some(1000), Some(300)]; 2];
    until(LONG, "the bytes of the open flow", || counted() == expected).await;
    let ended = || gateways.map(|it| value(it, "streams_total", "default/reviews"));
    assert_eq!(ended(), [None; 2]);
    drop((client.io, server));
    until(LONG, "the end of the flow", || ended() == [Some(1); 2]).await;
    assert_eq!(counted(), expected);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_path_reports_its_packets_and_losses_until_its_gateway_is_gone() {
    let gateways = start_with_middlebox(|_| {}).await;
    let east = &gateways.east;
    until_usable(east, 1).await;
    let of_path = |name| value(east, name, r#"cluster="west",remote_gateway="gateway-1""#).unwrap_or_default();
    let wire = || ["sent", "received"].map(|direction| value(east, "path_wire_bytes_total", direction));
    assert_eq!(ask(&gateways.hbone, &vec![7; 100_000]).await.unwrap().len(), 100_000);
    until(LONG, "wire bytes", || wire().iter().all(|bytes| *bytes > Some(100_000))).await;
    until(LONG, "an MTU", || (1200..65_536).contains(&of_path("path_mtu_bytes"))).await;
    until(LONG, "a window", || of_path("path_congestion_window_bytes") >= 2400).await;

    let (mut io, _) = flow(&gateways.hbone).await;
    let (sent, lost) = (of_path("path_sent_packets_total"), of_path("path_lost_packets_total"));
    gateways.middlebox.block_udp(true);
    io.write_all(&[7; 30_000]).await.unwrap();
    until(LONG, "packets into the void", || of_path("path_sent_packets_total") >= sent + 10).await;
    gateways.middlebox.block_udp(false);
    io.read_exact(&mut vec![0; 30_000]).await.unwrap();
    until(LONG, "lost packets", || of_path("path_lost_packets_total") > lost).await;

    east.view.send_replace(Arc::new(east_view(&[])));
    until(LONG, "no series of the path", || !east.registry.encode().contains("remote_gateway=")).await;
    assert_echoes(&mut io, b"the flow outlives its path").await;
    assert_eq!(wire(), [None; 2]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn over_tcp_a_path_has_wire_bytes_and_no_window() {
    let gateways = start_with_middlebox(|middlebox| middlebox.block_udp(true)).await;
    let (mut io, _) = flow(&gateways.hbone).await;
    assert_echoes(&mut io, &[7; 30_000]).await;
    let wire = || ["sent", "received"].map(|direction| value(&gateways.east, "path_wire_bytes_total", direction));
    until(LONG, "wire bytes", || wire().iter().all(|bytes| *bytes > Some(30_000))).await;
    assert_eq!(value(&gateways.east, "path_congestion_window_bytes", "west"), None);
}
