//! `west` is outbound-only, and dials `east` through a middlebox.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use identity::Credentials;
use mesh::model::{Peering, Reach, View};
use mesh::transport::Transport;
use proxy::hbone::{H2Client, H2Io};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::middlebox::Middlebox;
use super::renewal::{Renewable, WEST_GATEWAY};
use super::transports::{assert_echoes, flow, until_transport};
use super::world::*;
use crate::tunnel::tcp::Connector;

const TEST_TIMEOUT: Duration = Duration::from_secs(30);

/// Puts a cluster with one gateway into a view. Only `west` exports anything.
pub(super) fn with_peer(mut view: View, name: &str, address: Option<SocketAddr>, peering: Peering) -> View {
    let (key, mut peer) = remote(name, &[([127, 0, 0, 1], 0).into()]).pop_first().unwrap();
    let edited = Arc::make_mut(&mut peer);
    edited.gateways[0].quic_address = address.map(|it| it.to_string()).unwrap_or_default();
    (edited.imported, edited.peering) = (name == "west" && !peering.is_relay_client, peering);
    view.clusters.insert(key, peer);
    view
}

pub(super) async fn outbound_only(name: &str, credentials: Credentials, view: View) -> Gateway {
    let trust_domain = credentials.svid().unwrap().id().trust_domain().to_string();
    let change = |parts: &mut crate::GatewayComponents, _: &mut _| {
        (parts.name, parts.tcp, parts.tunnel.outbound_only) = (name.to_owned(), None, true);
    };
    gateway_with(&trust_domain, credentials, view, echo().await, change).await
}

pub(super) async fn until(what: &str, holds: impl Fn() -> bool) {
    let begun = OwnTime::begin();
    while !holds() {
        assert!(begun.elapsed() < TEST_TIMEOUT, "not in time: {what}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

pub(super) async fn assert_reset(io: &mut H2Io) {
    tokio::time::timeout(TEST_TIMEOUT, io.read(&mut [0])).await.expect("the flow ends").unwrap_err();
}

struct Central {
    trust: Trust,
    east: Gateway,
    middlebox: Middlebox,
    hbone: H2Client,
}

impl Central {
    async fn start() -> Self {
        let trust = Trust::new();
        let view = with_peer(east_view(&[]), "west", None, Peering { reach: Reach::Reverse, ..Peering::default() });
        let east = gateway("east.demo", trust.east_gateway(), view, echo().await).await;
        let middlebox = Middlebox::new(east.quic()).await;
        let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
        Self { trust, east, middlebox, hbone }
    }

    async fn site(&self, name: &str, credentials: Credentials) -> Gateway {
        let peering = Peering { awaits_reverse: true, ..Peering::default() };
        outbound_only(name, credentials, with_peer(west_view(), "east", Some(self.middlebox.address), peering)).await
    }

    fn connections(&self) -> usize {
        self.east.running.context.peer_connections.in_use()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_dialler_falls_back_to_tcp_and_returns_to_quic() {
    let central = Central::start().await;
    let Central { east, middlebox, hbone, .. } = &central;
    middlebox.block_udp(true);
    let _west = central.site("gateway-1", central.trust.west_gateway()).await;
    let (mut over_tcp, path) = flow(hbone).await;
    assert_eq!(path, "gateway-1/west/gateway-1#tcp-1");
    assert_eq!(denial(hbone, &request("secret")).await.reason, "not-exported");

    middlebox.block_udp(false);
    until_transport(east, Transport::Quic, TEST_TIMEOUT).await;
    assert_echoes(&mut over_tcp, b"still open").await;
    drop(over_tcp);
    until("TCP is closed", || central.connections() == 1).await;

    let (mut over_quic, _) = flow(hbone).await;
    middlebox.rebind();
    assert_echoes(&mut over_quic, b"a heartbeat has opened the NAT again").await;

    // Heartbeats still arrive.
    middlebox.block_udp_answers();
    until_transport(east, Transport::Tcp, TEST_TIMEOUT).await;
    let large = vec![7; 5_000_000];
    assert!(ask(hbone, &large).await.unwrap() == large);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_an_announced_gateway_gets_flows_and_only_while_its_cluster_is_a_member() {
    let central = Central::start().await;
    let west = central.site("gateway-2", central.trust.west_gateway()).await;
    until("it has dialled", || west.running.reverse.rows().iter().any(|row| row.transport.is_some())).await;
    assert_eq!(denial(&central.hbone, &request("reviews")).await.reason, "cluster-unreachable");

    central.east.view.send_modify(|view| {
        Arc::make_mut(Arc::make_mut(view).clusters.get_mut(&cluster("west")).unwrap()).gateways[0].name =
            "gateway-2".into();
    });
    let (mut io, _) = flow(&central.hbone).await;
    central.east.view.send_modify(|view| Arc::make_mut(view).clusters.clear());
    assert_reset(&mut io).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reverse_connection_lasts_as_long_as_its_dialler_renews() {
    let check = async |is_tcp| {
        let central = Central::start().await;
        central.middlebox.block_udp(is_tcp);
        central.middlebox.block_tcp(!is_tcp);
        let first = SystemTime::now() + Duration::from_secs(8);
        let identity = Renewable::new(&central.trust, &central.trust.west, WEST_GATEWAY, first);
        let _west = central.site("gateway-1", identity.credentials.clone()).await;
        let (mut io, _) = flow(&central.hbone).await;
        identity.renew_until(first + Duration::from_secs(8));
        assert_reset(&mut io).await;
        assert!(SystemTime::now() > first + Duration::from_secs(6), "it ended with its first certificate");
    };
    tokio::join!(Box::pin(check(false)), Box::pin(check(true)));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_process_with_the_name_of_a_running_gateway_gets_no_flow() {
    let central = Central::start().await;
    let twin = async |process, backend| {
        let peering = Peering { awaits_reverse: true, ..Peering::default() };
        let view = with_peer(west_view(), "east", Some(central.east.quic()), peering);
        let change = |parts: &mut crate::GatewayComponents, _: &mut _| {
            (parts.process, parts.tcp, parts.tunnel.outbound_only) = (process, None, true);
        };
        gateway_with("west.demo", central.trust.west_gateway(), view, backend, change).await
    };
    let original = twin(7, echo().await).await;
    flow(&central.hbone).await;
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let clone = twin(8, silent.local_addr().unwrap()).await;
    let is_told =
        |row: &admin_api::gateway::ReverseRow| row.last_error.iter().any(|it| it.contains("another instance"));
    until("it is passed over", || clone.running.reverse.rows().iter().any(is_told)).await;
    assert!(!original.running.reverse.rows().iter().any(is_told));
    assert_echoes(&mut flow(&central.hbone).await.0, b"from the original").await;
}

#[tokio::test]
async fn a_proxy_that_decrypts_tls_is_named() {
    let trust = Trust::new();
    let forged = trust.credentials(&trust.impostor, super::renewal::EAST_GATEWAY);
    let inspector = gateway("east.demo", forged, east_view(&[]), echo().await).await.quic();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://user:secret@{}", listener.local_addr().unwrap());
    telemetry::spawn(async move {
        let mut client = listener.accept().await?.0;
        client.read_buf(&mut Vec::with_capacity(1024)).await?;
        client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
        tokio::io::copy_bidirectional(&mut client, &mut TcpStream::connect(inspector).await?).await
    });
    let address = "gateway.example:443";
    let connector = Connector {
        credentials: &trust.west_gateway(),
        trust_domain: trust.east.trust_domain(),
        alpn: api::REVERSE_TCP_ALPN,
        address,
        proxy: http_proxy::ProxyRoute::new(&url, "", address),
    };
    let error = connector.connect().await.err().unwrap();
    assert!(error.contains("may be decrypting TLS") && !error.contains("secret"), "{error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_stream_limit_of_a_site_rises_when_it_is_needed() {
    telemetry::raise_descriptor_limit();
    let trust = Trust::new();
    let view = with_peer(west_view(), "east", None, Peering { reach: Reach::Reverse, ..Peering::default() });
    let west = gateway("west.demo", trust.west_gateway(), view, echo().await).await;
    let one_connection = |parts: &mut crate::GatewayComponents, _: &mut _| {
        (parts.tunnel.connections, parts.tunnel.fallback) = (1, false);
    };
    let east =
        gateway_with("east.demo", trust.east_gateway(), east_view(&[west.quic()]), echo().await, one_connection).await;
    let hbone = connect_hbone(east.hbone(), &trust.web()).await.unwrap();
    let mut flows = Vec::new();
    for _ in 0..=crate::tunnel::quic::FIRST_STREAM_LIMIT {
        flows.push(tokio::time::timeout(TEST_TIMEOUT, flow(&hbone)).await.expect("a stream is available").0);
    }
    assert_echoes(&mut flows[0], b"still open").await;
}
