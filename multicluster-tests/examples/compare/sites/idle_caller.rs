//! The memory that a gateway needs for a cluster that only probes it.

use api::tunnel::{Header, Mode, Reply, reply};
use fleet::plan::port;
use futures_util::future::join_all;
use identity::PeerPolicy;
use multicluster_tests::Scenario;
use multicluster_tests::application::TEST_TIMEOUT;
use proxy::transport::tunnel;

use crate::report::Table;
use crate::usage;

pub(super) const CASE: &str = "idle calling cluster";
const FLEET: &str = "{name: sites, mesh: demo, hub: {nodes: 1}, clusters: [{name: east}, {name: west, workloads: [
  {name: api, export: true, ports: [{name: http, port: 9080, protocol: http}]}]}]}";
const GATEWAY: &str = "west/gateway-1";
const CALLER: &str = "spiffe://east.demo/ns/isthmus-system/sa/gateway";
/// Two gateways with the default `tunnel.connections`.
const CONNECTIONS: usize = 6;
/// Seven hours of probes, which is more than the highest limit of streams.
const PROBES: usize = 5040;

/// Each round adds the connections of one more cluster.
pub(super) async fn measure(rounds: u32) -> Table {
    identity::install_crypto();
    let scenario = Scenario::up(FLEET).await;
    scenario.ok(&["fleet", "kill", GATEWAY]).await;
    let gateway = (GATEWAY.to_owned(), scenario.fleet.start(GATEWAY, TEST_TIMEOUT).await.expect("it starts").pid);
    let mut table = Table::new("growth of a gateway");
    // The first connection also pays for what all connections share.
    let mut open = vec![probed_connection(&scenario).await];
    for _ in 0..rounds {
        let before = usage::of(&gateway).anonymous_mib;
        open.extend(join_all((0..CONNECTIONS).map(|_| probed_connection(&scenario))).await);
        table.add(CASE, "MiB", usage::of(&gateway).anonymous_mib - before);
    }
    assert!(open.iter().all(|connection| connection.close_reason().is_none()), "a connection has ended");
    table
}

async fn probed_connection(scenario: &Scenario) -> quinn::Connection {
    let credentials = scenario.test_credentials(CALLER.parse().expect("an identity")).good_for(3600);
    let crypto = credentials.quic_client_config(PeerPolicy::AnyKnown, &[api::TUNNEL_ALPN]).expect("a configuration");
    let address = (scenario.fleet.cluster("west").expect("planned").gateways[0].ip, port::QUIC).into();
    let endpoint = quinn::Endpoint::client(scenario.unused_address(1, 0)).expect("a socket");
    let connecting = endpoint.connect_with(quinn::ClientConfig::new(crypto), address, identity::DUMMY_SERVER_NAME);
    let connection = connecting.expect("it starts").await.expect("the gateway accepts");
    let header = Header {
        version: 1,
        namespace: "isthmus-system".into(),
        service: "probe".into(),
        port: 1,
        cluster: "west".into(),
        mode: Mode::Probe.into(),
        source: CALLER.into(),
        ..Header::default()
    };
    let frame = tunnel::to_frame(&header).expect("a frame");
    for _ in 0..PROBES {
        let (mut send, mut receive) = connection.open_bi().await.expect("a stream");
        send.write_all(&frame).await.expect("written");
        send.finish().expect("finished");
        let answer: Reply = tunnel::read_frame(&mut receive).await.expect("a reply");
        assert!(matches!(answer.reply, Some(reply::Reply::Accepted(_))), "{answer:?}");
    }
    connection
}
