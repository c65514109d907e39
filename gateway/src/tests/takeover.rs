//! A new gateway beside one that another cluster reaches.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use http::StatusCode;
use mesh::model::{LocalGateway, View};
use tokio::time::{Instant, timeout};

use super::world::*;
use crate::flows::source::CALLERS;
use crate::startup::takeover::{awaited, until_reached};

/// Starts `gateway-2` of `west`, which knows `gateway-1` at the address `other`.
async fn newcomer(trust: &Trust, other: SocketAddr) -> Gateway {
    let identity = id("spiffe://west.demo/ns/isthmus-system/sa/gateway");
    let other = LocalGateway { name: "gateway-1".into(), hbone_address: other, identity };
    let view = View { gateways: [(other.name.clone(), Arc::new(other))].into(), ..west_view() };
    gateway_with("west.demo", trust.west_gateway(), view, echo().await, |parts, _| parts.name = "gateway-2".into())
        .await
}

#[tokio::test]
async fn it_waits_until_that_cluster_reaches_it_too() {
    let world = World::new(echo().await).await;
    let new = newcomer(&world.trust, world.west.hbone()).await;
    assert_eq!(awaited(&new.running.context).await, [cluster("east")].into());

    world.east.view.send_replace(Arc::new(east_view(&[world.west.quic(), new.quic()])));
    timeout(Duration::from_secs(60), until_reached(&new.running.context, HOUR)).await.unwrap();
    assert_eq!(new.running.context.callers(), [cluster("east")].into());
}

#[tokio::test]
async fn it_gives_up_after_the_longest_wait() {
    let world = World::new(echo().await).await;
    let new = newcomer(&world.trust, world.west.hbone()).await;
    let wait_max = Duration::from_secs(1);

    let began = Instant::now();
    timeout(Duration::from_secs(60), until_reached(&new.running.context, wait_max)).await.unwrap();
    assert!(began.elapsed() >= wait_max);
    assert_eq!(new.running.context.callers(), BTreeSet::new());
}

#[tokio::test]
async fn it_awaits_no_cluster_that_is_down() {
    let trust = Trust::new();
    let old = gateway("west.demo", trust.west_gateway(), west_view(), echo().await).await;
    let new = newcomer(&trust, old.hbone()).await;
    assert_eq!(awaited(&new.running.context).await, BTreeSet::new());
}

#[tokio::test]
async fn it_awaits_a_possible_caller_if_the_other_gateway_does_not_answer() {
    let new = newcomer(&Trust::new(), (own_address(), 1).into()).await;
    assert_eq!(awaited(&new.running.context).await, [cluster("east")].into());
}

#[tokio::test]
async fn a_workload_is_not_told_who_calls() {
    let world = World::new(echo().await).await;
    assert_eq!(world.web().await.get(CALLERS).await.unwrap().status(), StatusCode::FORBIDDEN);
}
