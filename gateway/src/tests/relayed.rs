//! `east` and `west` are outbound-only, and `north` is their relay.

use std::sync::Arc;

use api::tunnel::{Header, RelayTarget, Reply, reply};
use identity::Credentials;
use mesh::model::{Peering, Reach, View};
use mesh::transport::{TunnelMode, TunnelRequest};
use proxy::transport::tunnel;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::health::until_usable;
use super::reverse::{assert_reset, outbound_only, with_peer};
use super::transports::{assert_echoes, flow};
use super::world::*;
use crate::flows::quota::RELAYED_TUNNELS;
use crate::tunnel::opener::Opener;
use crate::tunnel::stream::{ConnectionFlows, TunnelIo};
use crate::tunnel::tcp::{Connector, Dialled};

struct Triangle {
    trust: Trust,
    east: Gateway,
    west: Gateway,
    north: Gateway,
}

fn north_gateway(trust: &Trust) -> Credentials {
    trust.credentials(&trust.north, "spiffe://north.demo/ns/isthmus-system/sa/gateway")
}

async fn triangle() -> Triangle {
    let trust = Trust::new();
    let client = || Peering { reach: Reach::Reverse, is_relay_client: true, ..Peering::default() };
    let view = with_peer(View { mesh: own("north"), ..View::default() }, "east", None, client());
    let north =
        gateway("north.demo", north_gateway(&trust), with_peer(view, "west", None, client()), echo().await).await;
    let of_site = |view, other| {
        let relay = Peering { awaits_reverse: true, is_relay: true, ..Peering::default() };
        let relayed = Peering { reach: Reach::Relayed(vec![cluster("north")]), ..Peering::default() };
        with_peer(with_peer(view, "north", Some(north.quic()), relay), other, None, relayed)
    };
    let east = outbound_only("gateway-1", trust.east_gateway(), of_site(east_view(&[]), "west")).await;
    let west = outbound_only("gateway-1", trust.west_gateway(), of_site(west_view(), "east")).await;
    until_usable(&north, 2).await;
    until_usable(&east, 1).await;
    Triangle { trust, east, west, north }
}

fn relay_header(source: &Credentials, to: &str, gateway: &str) -> Header {
    let source = source.svid().unwrap().id().clone();
    let probe = TunnelRequest { mode: TunnelMode::Probe, cluster: cluster("north"), source, ..request("probe") };
    Header { relay_to: Some(RelayTarget { cluster: to.into(), gateway: gateway.into() }), ..Header::from(&probe) }
}

async fn opener(dialled: Result<Dialled, String>) -> Opener {
    let Dialled { stream, remote, bytes, .. } = dialled.unwrap();
    Opener::over_tcp(stream, remote, bytes, &Default::default()).await.unwrap()
}

/// The stream, or the reason of its denial.
async fn send(opener: &Opener, header: &Header) -> Result<TunnelIo, String> {
    let mut io = opener.open(&ConnectionFlows::new()).await.unwrap();
    io.write_all(&tunnel::to_frame(header).unwrap()).await.unwrap();
    match tunnel::read_frame::<Reply, _>(&mut io).await.unwrap().reply.unwrap() {
        reply::Reply::Accepted(_) => Ok(io),
        reply::Reply::Denied(denied) => Err(denied.reason),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relayed_path_connects_on_first_use_and_ends_with_anybodys_consent() {
    for withdraws in ["north", "west"] {
        let Triangle { trust, east, west, north } = Box::pin(triangle()).await;
        let path = east.running.context.paths.rows().pop().unwrap();
        assert!(path.idle && path.usable && north.running.context.relayed_tunnels.in_use() == 0, "{path:?}");
        let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
        let (mut io, _) = flow(&hbone).await;
        let large = vec![7; 5_000_000];
        assert!(ask(&hbone, &large).await.unwrap() == large);
        assert_eq!(denial(&hbone, &request("secret")).await.by, "west/gateway-1");
        assert_echoes(&mut io, b"relayed").await;

        let (gateway, from) = if withdraws == "north" { (&north, "east") } else { (&west, "north") };
        gateway.view.send_modify(|view| {
            let peering = &mut Arc::make_mut(Arc::make_mut(view).clusters.get_mut(&cluster(from)).unwrap()).peering;
            (peering.is_relay, peering.is_relay_client) = (false, false);
        });
        assert_reset(&mut io).await;
        assert_eq!(denial(&hbone, &request("reviews")).await.reason, "cluster-unreachable");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_serves_only_announced_gateways_and_limits_each_cluster() {
    let Triangle { trust, east: _east, west: _west, north } = Box::pin(triangle()).await;
    let east = &trust.east_gateway();
    let west = &trust.west_gateway();
    let address = &north.quic().to_string();
    let connector = |credentials| Connector {
        credentials,
        trust_domain: trust.north.trust_domain(),
        alpn: api::TUNNEL_TCP_ALPN,
        address,
        proxy: None,
    };
    let of_east = opener(connector(east).connect().await).await;
    let server = echo().await.to_string();
    for (to, gateway, expected) in [
        ("west", server.as_str(), "cluster-unreachable"),
        (&server, "gateway-1", "policy"),
        ("south", "gateway-1", "policy"),
        ("east", "gateway-1", "policy"),
        ("north", "gateway-1", "policy"),
    ] {
        assert_eq!(send(&of_east, &relay_header(east, to, gateway)).await.err().unwrap(), expected, "{to}/{gateway}");
    }
    let to_west = relay_header(east, "west", "gateway-1");
    let mut tunnels = Vec::new();
    for _ in 0..RELAYED_TUNNELS {
        let io = send(&of_east, &to_west).await.unwrap();
        let inner = Connector { trust_domain: trust.west.trust_domain(), ..connector(east) };
        tunnels.push(opener(inner.handshake(io, north.quic()).await).await);
    }
    assert_eq!(send(&of_east, &to_west).await.err().unwrap(), "overloaded");
    let of_west = opener(connector(west).connect().await).await;
    assert!(send(&of_west, &relay_header(west, "east", "gateway-1")).await.is_ok());
    for next in ["north", "west"] {
        let second_hop = Header { cluster: "west".into(), ..relay_header(east, next, "gateway-1") };
        assert_eq!(send(&tunnels[0], &second_hop).await.err().unwrap(), "policy");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_relay_cannot_speak_for_its_client_and_a_workload_gets_no_tunnel() {
    let Triangle { trust, east, west: _west, north } = Box::pin(triangle()).await;
    east.view.send_modify(|view| {
        Arc::make_mut(Arc::make_mut(view).clusters.get_mut(&cluster("north")).unwrap()).imported = true
    });
    let header = relay_header(&trust.web(), "west", "gateway-1");
    let headers = vec![(http::HeaderName::from_static(api::TUNNEL_HEADER), tunnel::to_header_value(&header).unwrap())];
    let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
    let mut probe = hbone.connect("probe:1", headers).await.unwrap();
    let Some(reply::Reply::Accepted(accepted)) = tunnel::reply_of(&probe.answer.await.unwrap().headers).unwrap().reply
    else {
        panic!("denied")
    };
    assert_eq!(
        (accepted.instance, probe.io.read(&mut [0]).await.unwrap_or(0)),
        (north.running.context.instance, 0),
        "a mere probe"
    );

    let (io, _flow) = north.running.context.paths.open_relayed(&header.relay_to.unwrap()).await.unwrap();
    let credentials = &north_gateway(&trust);
    let trust_domain = trust.west.trust_domain();
    let connector = Connector { credentials, trust_domain, alpn: api::TUNNEL_TCP_ALPN, address: "", proxy: None };
    let own_tunnel = opener(connector.handshake(io, north.quic()).await).await;
    assert_eq!(send(&own_tunnel, &Header::from(&request("reviews"))).await.err().unwrap(), "source-mismatch");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_probe_shows_whether_an_idle_path_reaches_its_far_end() {
    for is_reachable in [true, false] {
        let Triangle { east, west, north: _north, .. } = Box::pin(triangle()).await;
        west.view.send_modify(|view| {
            Arc::make_mut(Arc::make_mut(view).clusters.get_mut(&cluster("north")).unwrap()).peering.is_relay =
                is_reachable;
        });
        let paths = &east.running.context.paths;
        paths.connect_idle().await;
        until_usable(&east, 1 + usize::from(is_reachable)).await;
        let path = paths.rows().pop().unwrap();
        assert!(!path.idle && path.usable == is_reachable, "{path:?}");
    }
}
