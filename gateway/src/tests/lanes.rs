//! Busy flows that move to lanes. The tests are the client's sidecar and the server.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use api::tunnel::{Reply, reply};
use identity::{Credentials, PeerPolicy};
use mesh::transport::LaneSwitch;
use proxy::hbone::{Connecting, H2Client, H2Io};
use proxy::overload::{Cost, OverloadReport, Resource, Share, Shares};
use proxy::transport::lane::{self, Lane, LaneToken, Laned};
use proxy::transport::tunnel;
use settings::gateway::SplicedClusters;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::floods::until;
use super::health::until_usable;
use super::metrics::value;
use super::middlebox::Middlebox;
use super::renewal::{EAST_GATEWAY, Renewable, WEB, WEST_GATEWAY};
use super::world::*;
use crate::GatewayComponents;

const LONG: Duration = Duration::from_secs(60);

/// Two gateways with a middlebox between them, and a server that a test plays.
struct Clusters {
    east: Gateway,
    west: Gateway,
    middlebox: Middlebox,
    server: TcpListener,
    web: Credentials,
    hbone: H2Client,
}

/// One flow at both of its ends.
struct Flow {
    client: Laned<H2Io>,
    server: TcpStream,
    token: Option<LaneToken>,
    /// The bytes that have passed in each direction.
    bytes: u64,
}

/// A change of the gateways of both clusters.
type Change = fn(&mut GatewayComponents);

fn splicing(parts: &mut GatewayComponents) {
    parts.lanes.splice_with = SplicedClusters::parse(&["east", "west"]).unwrap();
}

fn splicing_with_all(parts: &mut GatewayComponents) {
    parts.lanes.splice_with = SplicedClusters::parse(&["*"]).unwrap();
}

async fn connect_lane(address: SocketAddr, credentials: Credentials, token: LaneToken) -> std::io::Result<Lane> {
    lane::connect(dial::Dialer::unmarked(), address, credentials, PeerPolicy::AnyKnown, token, Share::default()).await
}

impl Clusters {
    async fn start(trust: &Trust, changes: [Change; 2]) -> Self {
        Self::with_credentials([trust.web(), trust.east_gateway(), trust.west_gateway()], changes).await
    }

    async fn with_credentials([web, east, west]: [Credentials; 3], [of_east, of_west]: [Change; 2]) -> Self {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let backend = server.local_addr().unwrap();
        let west = gateway_with("west.demo", west, west_view(), backend, |parts, _| of_west(parts)).await;
        let middlebox = Middlebox::new(west.quic()).await;
        let east =
            gateway_with("east.demo", east, east_view(&[middlebox.address]), backend, |parts, _| of_east(parts)).await;
        until_usable(&east, 1).await;
        let hbone = connect_hbone(east.hbone(), &web).await.unwrap();
        Self { east, west, middlebox, server, web, hbone }
    }

    /// Opens a flow whose client connects its lane to `lane_address`, if there is one.
    async fn open(&self, lane_address: Option<SocketAddr>) -> Flow {
        let Connecting { io, answer } = open(&self.hbone, &request("reviews")).await;
        let mut client = Laned::new(io, LaneSwitch::after(0, 0));
        // The source gateway forwards these before it knows about lanes.
        client.write_all(b"early").await.unwrap();
        let Some(Reply { reply: Some(reply::Reply::Accepted(accepted)) }) =
            tunnel::reply_of(&answer.await.unwrap().headers)
        else {
            panic!("not accepted")
        };
        let mut server = self.server.accept().await.unwrap().0;
        server.read_exact(&mut [0; 5]).await.unwrap();
        let (token, web) = (LaneToken::try_from(&accepted.lane[..]).ok(), self.web.clone());
        if let Some((token, address)) = token.zip(lane_address) {
            client.dial_when_busy(Box::new(move || Some(Box::pin(connect_lane(address, web.clone(), token)))));
        }
        Flow { client, server, token, bytes: 0 }
    }

    /// The open lanes: at east to its sidecar and to west, and at west.
    fn lanes(&self) -> [u64; 3] {
        [(&self.east, "sidecar"), (&self.east, "gateway"), (&self.west, "gateway")]
            .map(|(gateway, hop)| value(gateway, "lanes_open", &format!("hop=\"{hop}\"")).unwrap_or(0))
    }

    /// Opens a flow, and keeps it busy until both hops have moved.
    async fn open_on_lanes(&self) -> Flow {
        let mut flow = self.open(Some(self.east.hbone())).await;
        flow.exchange_until(|| self.lanes() == [1; 3]).await;
        flow
    }
}

impl Flow {
    /// Sends 1 MiB in each direction at once.
    async fn exchange(&mut self) {
        let sent: Vec<u8> = (self.bytes..).take(1 << 20).map(|at| (at % 251) as u8).collect();
        let ((mut from_server, mut to_server), (mut from_client, mut to_client)) =
            (tokio::io::split(&mut self.client), self.server.split());
        let [mut up, mut down] = [(); 2].map(|()| vec![0; sent.len()]);
        let exchanging = async {
            tokio::try_join!(
                to_server.write_all(&sent),
                to_client.write_all(&sent),
                from_client.read_exact(&mut up),
                from_server.read_exact(&mut down)
            )
        };
        timeout(LONG, exchanging).await.expect("it is stuck").unwrap();
        assert!(up == sent && down == sent, "wrong bytes after {}", self.bytes);
        self.bytes += sent.len() as u64;
    }

    async fn exchange_until(&mut self, is_done: impl Fn() -> bool) {
        let begun = Instant::now();
        while !is_done() {
            assert!(begun.elapsed() < LONG, "not after {} bytes", self.bytes);
            self.exchange().await;
        }
        self.exchange().await;
    }

    /// Each direction ends on its own.
    async fn end(mut self) {
        let (mut question, mut answer) = (String::new(), String::new());
        self.client.write_all(b"done?").await.unwrap();
        self.client.shutdown().await.unwrap();
        self.server.read_to_string(&mut question).await.unwrap();
        self.server.write_all(b"yes").await.unwrap();
        drop(self.server);
        self.client.read_to_string(&mut answer).await.unwrap();
        assert_eq!([question, answer], ["done?", "yes"]);
    }

    async fn assert_reset(mut self) {
        let [mut up, mut down] = [Vec::new(), Vec::new()];
        let ends = async { tokio::join!(self.client.read_to_end(&mut down), self.server.read_to_end(&mut up)) };
        let ends = timeout(LONG, ends).await.expect("it is still open");
        assert!(ends.0.is_err() && ends.1.is_err(), "{ends:?}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_busy_flow_moves_on_both_hops_and_is_counted_as_before() {
    let clusters = Clusters::start(&Trust::new(), [splicing; 2]).await;
    let flow = clusters.open_on_lanes().await;
    let rows = clusters.east.running.context.paths.rows().remove(0).connections;
    assert!(rows.iter().any(|row| row.lanes == 1 && row.splicing), "{rows:?}");
    let bytes = flow.bytes;
    flow.end().await;
    until(LONG, "the lanes close", || clusters.lanes() == [0; 3]).await;
    for gateway in [&clusters.east, &clusters.west] {
        let counted = ["request", "response"].map(|kind| value(gateway, "bytes_total", &format!("kind=\"{kind}\"")));
        assert_eq!(counted, [Some(bytes + 10), Some(bytes + 3)]);
        assert!(value(gateway, "lane_bytes_total", "hop=\"gateway\"") >= Some(2 << 20));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_stays_on_quic_where_a_nat_has_changed_its_address_and_survives_the_next_change() {
    let clusters = Clusters::start(&Trust::new(), [splicing_with_all; 2]).await;
    clusters.middlebox.rebind();

    let mut flow = clusters.open(Some(clusters.east.hbone())).await;
    flow.exchange_until(|| clusters.lanes()[0] == 1).await;
    for _ in 0..8 {
        flow.exchange().await;
    }
    assert_eq!(clusters.lanes(), [1, 0, 0]);

    clusters.middlebox.rebind();
    flow.exchange().await;
    flow.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_hop_moves_only_if_both_of_its_ends_want_it() {
    let no_sidecar_lanes: Change = |parts| {
        splicing(parts);
        parts.lanes.sidecars = false;
    };
    let cases: [([Change; 2], bool, [u64; 3]); 6] = [
        ([splicing_with_all; 2], true, [1, 1, 1]),
        ([splicing_with_all, |_| {}], true, [1, 0, 0]),
        ([splicing, |_| {}], true, [1, 0, 0]),
        ([|_| {}, splicing], true, [1, 0, 0]),
        ([no_sidecar_lanes, splicing], true, [0, 1, 1]),
        // A sidecar may ignore the offer.
        ([splicing; 2], false, [0, 1, 1]),
    ];
    for (changes, claims, expected) in cases {
        let clusters = Clusters::start(&Trust::new(), changes).await;
        let mut flow = clusters.open(claims.then(|| clusters.east.hbone())).await;
        flow.exchange_until(|| clusters.lanes() == expected).await;
        for _ in 0..3 {
            flow.exchange().await;
        }
        assert_eq!(clusters.lanes(), expected);
        flow.end().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_stays_on_its_stream_if_tcp_is_blocked_or_its_client_has_no_share_left() {
    let cramped: Change = |parts| {
        splicing(parts);
        let capacity = Cost { bytes: Cost::LANE.bytes, handles: 100 };
        parts.shares = Shares::new(capacity, Resource::Flows, OverloadReport::default());
    };
    let clusters = Clusters::start(&Trust::new(), [splicing; 2]).await;
    clusters.middlebox.block_tcp(true);
    let mut flow = clusters.open(None).await;
    flow.exchange_until(|| value(&clusters.east, "lane_attempts_total", "failed") == Some(1)).await;
    flow.end().await;

    let clusters = Clusters::start(&Trust::new(), [cramped, splicing]).await;
    let mut flow = clusters.open(Some(clusters.east.hbone())).await;
    flow.exchange_until(|| value(&clusters.east, "refused_connections_total", "lane") == Some(1)).await;
    assert_eq!(clusters.lanes(), [0; 3]);
    flow.end().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_peer_of_an_open_flow_gets_its_lane_and_only_once() {
    let trust = Trust::new();
    let clusters = Clusters::start(&trust, [|_| {}; 2]).await;
    let (mut flow, ended) = (clusters.open(None).await, clusters.open(None).await);
    let (token, of_ended) = (flow.token.unwrap(), ended.token.unwrap());
    ended.end().await;
    until(LONG, "the flow ends", || value(&clusters.east, "streams_total", "accepted") == Some(1)).await;
    let other = trust.credentials(&trust.east, "spiffe://east.demo/ns/default/sa/other");
    let mut accepted = Vec::new();
    for (who, token) in
        [(other, token), (trust.web(), [7; 16]), (trust.web(), of_ended), (trust.web(), token), (trust.web(), token)]
    {
        accepted.push(connect_lane(clusters.east.hbone(), who, token).await.is_ok());
    }
    assert_eq!(accepted, [false, false, false, true, false]);
    // The lane was closed before its mark.
    flow.exchange().await;
    flow.end().await;
}

/// Relays one connection. After `cut` it ends both directions cleanly, and discards what it is sent.
async fn cutting_relay(to: SocketAddr, cut: CancellationToken) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    telemetry::spawn(async move {
        let (mut near, mut far) = (listener.accept().await.unwrap().0, TcpStream::connect(to).await.unwrap());
        cut.run_until_cancelled(tokio::io::copy_bidirectional(&mut near, &mut far)).await;
        let discard = async |mut socket: TcpStream| {
            socket.shutdown().await?;
            tokio::io::copy(&mut socket, &mut tokio::io::sink()).await
        };
        tokio::join!(discard(near), discard(far))
    });
    address
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_truncated_lane_is_a_reset_even_if_both_applications_close_cleanly() {
    let (clusters, cut) = (Clusters::start(&Trust::new(), [splicing; 2]).await, CancellationToken::new());
    let mut flow = clusters.open(Some(cutting_relay(clusters.east.hbone(), cut.clone()).await)).await;
    flow.exchange_until(|| clusters.lanes() == [1; 3]).await;
    cut.cancel();
    // Far more than the middlebox can pass on before it notices. Each of these fails if the reset comes first.
    let lost = vec![0; 16 << 20];
    let _ = tokio::join!(flow.client.write_all(&lost), timeout(Duration::ZERO, flow.server.write_all(&lost)));
    let _ = flow.client.shutdown().await;
    let mut up = Vec::new();
    assert!(timeout(LONG, flow.server.read_to_end(&mut up)).await.unwrap().is_err());
    assert!(timeout(LONG, flow.client.read_to_end(&mut up)).await.unwrap().is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_reset_at_either_end_arrives_as_a_reset() {
    let clusters = Clusters::start(&Trust::new(), [splicing; 2]).await;
    let Flow { client, mut server, .. } = clusters.open_on_lanes().await;
    // The kernel closes its lane cleanly.
    drop(client);
    assert!(
        timeout(LONG, server.read_u8())
            .await
            .unwrap()
            .is_err_and(|it| it.kind() == std::io::ErrorKind::ConnectionReset)
    );
    until(LONG, "the lanes close", || clusters.lanes() == [0; 3]).await;
    let Flow { mut client, server, .. } = clusters.open_on_lanes().await;
    server.set_zero_linger().unwrap();
    drop(server);
    assert!(timeout(LONG, client.read_to_end(&mut Vec::new())).await.unwrap().is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_withdrawn_export_closes_the_lanes_of_a_stalled_flow_within_five_seconds() {
    let clusters = Clusters::start(&Trust::new(), [splicing; 2]).await;
    let mut flow = clusters.open_on_lanes().await;
    let mut view = west_view();
    Arc::make_mut(view.services.get_mut(&service("reviews")).unwrap()).export = None;
    clusters.west.view.send_replace(Arc::new(view));
    let begun = OwnTime::begin();
    // The client reads nothing, so the gateways are blocked.
    while timeout(LONG, flow.server.write_all(&[0; 4096])).await.expect("it is still open").is_ok() {}
    until(LONG, "the lanes close", || clusters.lanes() == [0; 3]).await;
    assert!(begun.elapsed() < Duration::from_secs(5), "{:?}", begun.elapsed());
    assert!(flow.client.read_to_end(&mut Vec::new()).await.is_err());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn lanes_outlive_the_certificates_of_their_handshakes_and_end_with_the_last_renewal() {
    let (trust, first) = (Trust::new(), SystemTime::now() + Duration::from_secs(20));
    let identities = [(&trust.east, WEB), (&trust.east, EAST_GATEWAY), (&trust.west, WEST_GATEWAY)]
        .map(|(ca, name)| Renewable::new(&trust, ca, name, first));
    let credentials = identities.each_ref().map(|identity| identity.credentials.clone());
    let mut clusters = Clusters::with_credentials(credentials, [splicing; 2]).await;
    let mut not_renewing = clusters.open(None).await;
    let _kept =
        std::mem::replace(&mut clusters.hbone, identities[0].connect(clusters.east.hbone(), EAST_GATEWAY).await);
    let mut flow = clusters.open_on_lanes().await;
    let second = first + Duration::from_secs(12);
    identities[0].renew_until(second);
    identities[1..].iter().for_each(|identity| identity.renew_until(second + HOUR));

    assert!(timeout(LONG, not_renewing.client.read_u8()).await.unwrap().is_err());
    flow.exchange().await;
    assert_eq!(clusters.lanes(), [1; 3]);
    flow.assert_reset().await;
    let late = SystemTime::now().duration_since(second - Duration::from_secs(1)).expect("it ended too early");
    assert!(late <= Duration::from_secs(6), "{late:?}");
}
