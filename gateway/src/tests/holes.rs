//! Blackholes between gateways.

use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_util::task::AbortOnDropHandle;

use super::transports::{GatewaysWithMiddlebox, assert_echoes, flow, start_with_middlebox};
use super::world::OwnTime;

/// QUIC doubles its probe timeout while nothing is acknowledged, so that after a blackhole it would be silent for up to
/// as long again; and packets sent into it use up the congestion window, so that probes would not be sent either.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn flows_recover_soon_after_a_blackhole_whatever_was_in_flight() {
    let GatewaysWithMiddlebox { middlebox, hbone, east: _east, west: _west } =
        start_with_middlebox(|middlebox| middlebox.block_tcp(true)).await;
    let mut flows = Vec::new();
    // One at least on every connection.
    for _ in 0..6 {
        let (mut quiet, _) = flow(&hbone).await;
        assert_echoes(&mut quiet, b"before").await;
        flows.push(quiet);
    }
    let mut busy = Vec::new();
    for _ in 0..3 {
        let (mut reader, mut writer) = flow(&hbone).await.0.split();
        busy.push(AbortOnDropHandle::new(telemetry::spawn(async move {
            let block = vec![7; 1 << 16];
            while writer.write_all(&block).await.is_ok() {}
        })));
        busy.push(AbortOnDropHandle::new(telemetry::spawn(async move {
            let mut block = vec![0; 1 << 16];
            while reader.read(&mut block).await.is_ok_and(|count| count > 0) {}
        })));
    }
    tokio::time::sleep(Duration::from_millis(500)).await;
    middlebox.block_udp(true);
    for quiet in &mut flows {
        quiet.write_all(b"into the hole").await.unwrap();
    }
    tokio::time::sleep(Duration::from_secs(8)).await;
    middlebox.block_udp(false);
    let begun = OwnTime::begin();
    for quiet in &mut flows {
        let mut received = [0; 13];
        let read = tokio::time::timeout(Duration::from_secs(30), quiet.read_exact(&mut received)).await;
        read.expect("the flow recovers").unwrap();
        assert_eq!(&received, b"into the hole");
    }
    let after = begun.elapsed();
    println!("all flows recovered within {after:?}");
    assert!(after < Duration::from_secs(4), "{after:?}");
}
