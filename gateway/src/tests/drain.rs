//! Going away without dropping flows.

use std::sync::Arc;
use std::time::Duration;

use mesh::transport::TunnelRequest;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::transports::{assert_echoes, flow, start_with_middlebox};
use super::world::*;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draining_source_gateway_finishes_flows_and_takes_no_more() {
    let world = World::new(echo().await).await;
    let hbone = world.web().await;
    let mut flow = open(&hbone, &request("reviews")).await;
    flow.answer.await.unwrap();
    world.east.shutdown.drain();
    let finished = telemetry::spawn(world.east.running.finish(Duration::from_secs(20)));
    while hbone.is_usable() {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    flow.io.write_all(b"still here").await.unwrap();
    flow.io.shutdown().await.unwrap();
    let mut received = String::new();
    flow.io.read_to_string(&mut received).await.unwrap();
    assert_eq!(received, "still here");
    drop(flow.io);
    assert!(finished.await.unwrap(), "all flows were done");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draining_destination_gateway_denies_new_flows_and_finishes_old_ones() {
    let world = World::new(echo().await).await;
    let hbone = world.web().await;
    let mut flow = open(&hbone, &request("reviews")).await;
    flow.answer.await.unwrap();
    world.west.shutdown.drain();
    let denied = denial(&hbone, &request("reviews")).await;
    assert!(["draining", "cluster-unreachable"].contains(&denied.reason.as_str()), "{denied:?}");
    let finished = telemetry::spawn(world.west.running.finish(Duration::from_secs(20)));
    flow.io.write_all(b"still here").await.unwrap();
    flow.io.shutdown().await.unwrap();
    let mut received = String::new();
    flow.io.read_to_string(&mut received).await.unwrap();
    assert_eq!(received, "still here");
    assert!(finished.await.unwrap(), "all flows were done");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn new_flows_leave_a_draining_gateway_for_another() {
    let (backend, trust) = (echo().await, Trust::new());
    let first = gateway("west.demo", trust.west_gateway(), west_view(), backend).await;
    let second = gateway("west.demo", trust.west_gateway(), west_view(), backend).await;
    let view = east_view(&[first.quic(), second.quic()]);
    let east = gateway("east.demo", trust.east_gateway(), view, backend).await;
    let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
    super::health::until_usable(&east, 2).await;
    first.shutdown.drain();
    for _ in 0..20 {
        assert_eq!(ask(&hbone, b"x").await.unwrap(), b"x");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_a_claim_reaches_a_pod_that_is_not_ready() {
    let world = World::new(echo().await).await;
    let hbone = world.web().await;
    let mut view = west_view();
    let reviews = Arc::make_mut(view.services.get_mut(&service("reviews")).unwrap());
    reviews.endpoints.iter_mut().for_each(|endpoint| endpoint.ready = false);
    let pod = Some(reviews.endpoints[0].name.clone());
    world.west.view.send_replace(Arc::new(view));
    let claim = [0x2c, 48].repeat(25);
    let client_hello = [22, 3].repeat(25);
    for (is_move, pod, first, is_accepted) in [
        (true, &pod, &claim, true),
        (true, &pod, &client_hello, false),
        (false, &pod, &claim, false),
        (true, &None, &claim, false),
    ] {
        let mut flow = open(&hbone, &TunnelRequest { is_move, pod: pod.clone(), ..request("reviews") }).await;
        let _may_be_denied = flow.io.write_all(first).await;
        assert_eq!(flow.answer.await.is_ok(), is_accepted, "{is_move}, {pod:?}, {first:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_flows_of_a_removed_gateway_are_reset_soon_after_it_falls_silent() {
    let gateways = start_with_middlebox(|_| {}).await;
    let (mut io, _) = flow(&gateways.hbone).await;
    let replacement = super::outcomes::closed_port();
    gateways.east.view.send_replace(Arc::new(east_view(&[replacement.local_addr().unwrap()])));
    assert_echoes(&mut io, b"it may be draining").await;
    gateways.middlebox.block_udp(true);
    gateways.middlebox.block_tcp(true);
    let read = tokio::time::timeout(Duration::from_secs(30), io.read(&mut [0])).await;
    read.expect("the flow ends long before the idle timeout").unwrap_err();
}
