//! Several connections, UDP that is blocked and comes back, addresses that change.

use std::sync::Arc;
use std::time::{Duration, Instant};

use api::tunnel::{Reply, reply};
use mesh::transport::Transport;
use proxy::hbone::{Connecting, H2Client, H2Io, ResponseError};
use proxy::transport::tunnel;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::health::until_usable;
use super::middlebox::Middlebox;
use super::world::*;

/// `east`, whose only path goes through a middlebox.
pub(super) struct GatewaysWithMiddlebox {
    pub(super) middlebox: Middlebox,
    pub(super) east: Gateway,
    pub(super) west: Gateway,
    pub(super) hbone: H2Client,
}

pub(super) async fn start_with_middlebox(change: impl FnOnce(&Middlebox)) -> GatewaysWithMiddlebox {
    let backend = echo().await;
    let trust = Trust::new();
    let west = gateway("west.demo", trust.west_gateway(), west_view(), backend).await;
    let middlebox = Middlebox::new(west.quic()).await;
    change(&middlebox);
    let east = gateway("east.demo", trust.east_gateway(), east_view(&[middlebox.address]), backend).await;
    let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
    GatewaysWithMiddlebox { middlebox, east, west, hbone }
}

/// Opens a flow and returns its connection. As sidecars do (`mesh::request::wait_for_healthy_upstream`), it retries
/// while there is no usable path: on a slow machine TCP may take longer to connect than a gateway lets a flow wait.
pub(super) async fn flow(hbone: &H2Client) -> (H2Io, String) {
    let begun = OwnTime::begin();
    let (io, parts) = loop {
        let Connecting { io, answer } = open(hbone, &request("reviews")).await;
        let refused = match answer.await {
            Ok(parts) => break (io, parts),
            Err(ResponseError::Refused(parts)) => tunnel::reply_of(&parts.headers),
            Err(error) => panic!("{error:?}"),
        };
        match refused {
            Some(Reply { reply: Some(reply::Reply::Denied(denied)) })
                if denied.reason == "cluster-unreachable" && begun.elapsed() < Duration::from_secs(20) => {}
            other => panic!("refused: {other:?}"),
        }
    };
    match tunnel::reply_of(&parts.headers) {
        Some(Reply { reply: Some(reply::Reply::Accepted(accepted)) }) => (io, accepted.path),
        other => panic!("not accepted: {other:?}"),
    }
}

/// The flow still forwards bytes in both directions.
pub(super) async fn assert_echoes(io: &mut H2Io, word: &[u8]) {
    io.write_all(word).await.unwrap();
    let mut received = vec![0; word.len()];
    tokio::time::timeout(Duration::from_secs(20), io.read_exact(&mut received)).await.expect("an answer").unwrap();
    assert_eq!(received, word);
}

fn transport(gateway: &Gateway) -> Transport {
    gateway.running.context.paths.rows()[0].transport.known().expect("a known transport")
}

pub(super) async fn until_transport(gateway: &Gateway, wanted: Transport, limit: Duration) {
    let begun = OwnTime::begin();
    while transport(gateway) != wanted {
        assert!(begun.elapsed() < limit, "not over {wanted:?} within {limit:?}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_path_is_several_connections_with_a_udp_port_each() {
    let gateways = start_with_middlebox(|_| {}).await;
    until_usable(&gateways.east, 1).await;
    let begun = Instant::now();
    let usable = || gateways.east.running.context.paths.rows()[0].connections.iter().filter(|it| it.usable).count();
    while usable() < 3 {
        assert!(begun.elapsed() < Duration::from_secs(20), "{} connections", usable());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    assert_eq!(gateways.middlebox.clients(), 3);
    assert_eq!(gateways.west.running.context.peer_connections.in_use(), 3);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn packets_grow_beyond_the_size_of_ethernet_where_the_network_carries_them() {
    let gateways = start_with_middlebox(|_| {}).await;
    let begun = OwnTime::begin();
    let sent = vec![7; 100_000];
    let mtus = || gateways.east.running.context.paths.rows().remove(0).connections.into_iter().filter_map(|it| it.mtu);
    until_usable(&gateways.east, 1).await;
    while mtus().max() < Some(6_400) {
        assert!(begun.elapsed() < Duration::from_secs(20), "{:?}", mtus().collect::<Vec<_>>());
        assert!(ask(&gateways.hbone, &sent).await.unwrap() == sent);
    }
    let sent = vec![8; 3_000_000];
    assert!(ask(&gateways.hbone, &sent).await.unwrap() == sent);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn small_flows_keep_away_from_bulk() {
    let gateways = start_with_middlebox(|_| {}).await;
    let rows = || gateways.east.running.context.paths.rows().remove(0).connections;
    let begun = Instant::now();
    while rows().iter().filter(|it| it.usable).count() < 3 {
        assert!(begun.elapsed() < Duration::from_secs(20));
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let (bulk, path) = flow(&gateways.hbone).await;
    let (mut reader, mut writer) = bulk.split();
    let writing = telemetry::spawn(async move {
        let block = vec![7; 1 << 20];
        while writer.write_all(&block).await.is_ok() {}
    });
    let reading = telemetry::spawn(async move {
        let mut block = vec![0; 1 << 20];
        while reader.read(&mut block).await.is_ok_and(|count| count > 0) {}
    });
    while rows().iter().map(|it| it.bulk).sum::<usize>() == 0 {
        assert!(begun.elapsed() < Duration::from_secs(40), "never seen as bulk");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    for _ in 0..10 {
        assert_ne!(flow(&gateways.hbone).await.1, path, "on the connection with bulk");
    }
    writing.abort();
    reading.abort();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_udp_flows_go_over_tcp_from_the_beginning() {
    let gateways = start_with_middlebox(|middlebox| middlebox.block_udp(true)).await;
    let begun = OwnTime::begin();
    let (mut io, path) = flow(&gateways.hbone).await;
    assert!(begun.elapsed() < Duration::from_secs(3), "{:?}", begun.elapsed());
    assert!(path.starts_with("gateway-1/west/gateway-1#tcp-"), "{path}");
    assert_echoes(&mut io, b"over TCP").await;
    until_transport(&gateways.east, Transport::Tcp, Duration::from_secs(5)).await;
    let sent: Vec<u8> = (0..10_000_000_u32).map(|i| (i % 251) as u8).collect();
    assert!(ask(&gateways.hbone, &sent).await.unwrap() == sent);
    assert_eq!(denial(&gateways.hbone, &request("secret")).await.reason, "not-exported");
    let metrics = gateways.west.registry.encode();
    assert!(metrics.contains("result=\"accepted\",transport=\"tcp\",mode=\"mesh\"}"), "{metrics}");
    let metrics = gateways.east.registry.encode();
    let wanted = "isthmus_gateway_path_transport{cluster=\"west\",remote_gateway=\"gateway-1\",transport=\"tcp\"} 1";
    assert!(metrics.contains(wanted), "{metrics}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn udp_blocked_amid_flows_moves_new_ones_to_tcp_and_back_and_drops_none() {
    let gateways = start_with_middlebox(|_| {}).await;
    let (mut first, path) = flow(&gateways.hbone).await;
    assert!(path.contains("#quic-"), "{path}");
    assert_echoes(&mut first, b"over QUIC").await;
    gateways.middlebox.block_udp(true);
    let begun = OwnTime::begin();
    let (mut second, tcp_path) = flow(&gateways.hbone).await;
    assert!(begun.elapsed() < Duration::from_secs(3), "a new flow waited {:?}", begun.elapsed());
    assert!(tcp_path.contains("#tcp-"), "{tcp_path}");
    assert_echoes(&mut second, b"over TCP").await;
    until_transport(&gateways.east, Transport::Tcp, Duration::from_secs(5)).await;
    gateways.middlebox.block_udp(false);
    until_transport(&gateways.east, Transport::Quic, Duration::from_secs(30)).await;
    let (mut third, path) = flow(&gateways.hbone).await;
    assert!(path.contains("#quic-"), "{path}");
    for io in [&mut first, &mut second, &mut third] {
        assert_echoes(io, b"still here").await;
    }
    // Sidecars are told to send no more requests on it.
    let mut states = gateways.east.running.context.paths.context().reports.states();
    let superseded = states.wait_for(|states| states.get(&tcp_path).is_some_and(|state| state.superseded));
    tokio::time::timeout(Duration::from_secs(20), superseded).await.expect("it is reported").unwrap();
    assert!(!states.borrow()[&path].superseded);
    // The TCP connection goes with its last flow.
    drop(second);
    let begun = Instant::now();
    let over_tcp = |gateway: &Gateway| {
        let rows = gateway.running.context.paths.rows().remove(0).connections;
        rows.iter().filter(|it| it.transport == Transport::Tcp && it.usable).count()
    };
    while over_tcp(&gateways.east) > 0 {
        assert!(begun.elapsed() < Duration::from_secs(10));
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn flows_survive_a_nat_that_changes_their_port() {
    let gateways = start_with_middlebox(|_| {}).await;
    let (mut io, _) = flow(&gateways.hbone).await;
    for round in 0..3_u8 {
        assert_echoes(&mut io, &[round; 1000]).await;
        gateways.middlebox.rebind();
    }
    assert_echoes(&mut io, b"survived").await;
    assert_eq!(transport(&gateways.east), Transport::Quic);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_gateway_whose_address_changes_keeps_its_flows() {
    let gateways = start_with_middlebox(|_| {}).await;
    let (mut old, _) = flow(&gateways.hbone).await;
    let moved = Middlebox::new(gateways.west.quic()).await;
    gateways.east.view.send(Arc::new(east_view(&[moved.address]))).unwrap();
    let begun = Instant::now();
    while moved.clients() == 0 {
        assert!(begun.elapsed() < Duration::from_secs(20));
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let (mut new, _) = flow(&gateways.hbone).await;
    assert_echoes(&mut new, b"over the new address").await;
    assert_echoes(&mut old, b"over the old address").await;
    assert_eq!(gateways.east.running.context.paths.rows()[0].address, moved.address.to_string());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_destination_that_drains_finishes_what_came_over_tcp() {
    let gateways = start_with_middlebox(|middlebox| middlebox.block_udp(true)).await;
    let (mut io, path) = flow(&gateways.hbone).await;
    assert!(path.contains("#tcp-"), "{path}");
    gateways.west.shutdown.drain();
    let refused = denial(&gateways.hbone, &request("reviews")).await;
    assert!(["draining", "cluster-unreachable"].contains(&refused.reason.as_str()), "{refused:?}");
    let finished = telemetry::spawn(gateways.west.running.finish(Duration::from_secs(20)));
    io.write_all(b"still here").await.unwrap();
    io.shutdown().await.unwrap();
    let mut received = String::new();
    io.read_to_string(&mut received).await.unwrap();
    assert_eq!(received, "still here");
    assert!(finished.await.unwrap(), "all flows were done");
}
