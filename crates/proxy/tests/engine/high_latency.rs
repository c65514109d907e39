//! The cost of a high-latency path between clusters, in round trips.

use std::time::{Duration, Instant};

use mesh::model::{MTLS_PORT, Protocol};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::world::*;

/// One direction; long, so that what this machine adds does not look like a round trip.
const ONE_WAY_DELAY: Duration = Duration::from_millis(700);

/// A client in `east` of a server in `west`, with a high latency between them.
struct HighLatencyMesh {
    client: Client,
    _gateway: Gateway,
    _server: Server,
    _world: World,
}

impl HighLatencyMesh {
    async fn new(protocol: Protocol, app: std::net::SocketAddr) -> Self {
        let world = World::new();
        let server = Server::start_meshed(&world, "west", "reviews", protocol, app).await;
        let behavior = Behavior::Latency(ONE_WAY_DELAY, (server.ip, MTLS_PORT).into());
        let gateway = Gateway::start(&world, "gateway-1", behavior).await;
        let view = ViewBuilder::cluster("east").import("reviews", protocol).gateway("gateway-1", gateway.address);
        let client = Client::start(&world, view);
        Self { client, _gateway: gateway, _server: server, _world: world }
    }

    /// The round trips that the slowest of some concurrent requests took.
    async fn burst(&self, requests: usize) -> f64 {
        let at = self.client.capture("reviews").await;
        let begun = Instant::now();
        let one = |_| {
            telemetry::spawn(async move {
                assert_eq!(collect(http1(at, get("/")).await).await.status(), 200);
                begun.elapsed()
            })
        };
        let mut slowest = Duration::ZERO;
        for took in (0..requests).map(one).collect::<Vec<_>>() {
            slowest = slowest.max(took.await.unwrap());
        }
        slowest.as_secs_f64() / (ONE_WAY_DELAY * 2).as_secs_f64()
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_first_requests_ever_pay_for_a_handshake() {
    let clusters = HighLatencyMesh::new(Protocol::Http, http_app("west").await).await;
    let cold = clusters.burst(10).await;
    assert!((2.0..2.9).contains(&cold), "the inner handshake and the request: {cold} round trips");
    for _ in 0..3 {
        let warm = clusters.burst(10).await;
        assert!((1.0..1.9).contains(&warm), "{warm} round trips");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_during_a_long_response_uses_a_spare_connection() {
    let clusters = HighLatencyMesh::new(Protocol::Http, http_app("west").await).await;
    clusters.burst(1).await;
    let at = clusters.client.capture("reviews").await;
    let _long = http1(at, post("/echo", vec![1; 4 << 20])).await;
    let concurrent = clusters.burst(1).await;
    assert!((1.0..1.9).contains(&concurrent), "{concurrent} round trips");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_opaque_flow_has_its_first_response_after_two_round_trips() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let app = listener.local_addr().unwrap();
    telemetry::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            telemetry::spawn(async move {
                let (mut reading, mut writing) = stream.split();
                let _ = tokio::io::copy(&mut reading, &mut writing).await;
            });
        }
    });
    let clusters = HighLatencyMesh::new(Protocol::Tcp, app).await;
    let at = clusters.client.capture("reviews").await;
    let begun = Instant::now();
    let mut stream = TcpStream::connect(at).await.unwrap();
    stream.write_all(b"x").await.unwrap();
    stream.read_u8().await.unwrap();
    let took = begun.elapsed().as_secs_f64() / (ONE_WAY_DELAY * 2).as_secs_f64();
    assert!((2.0..2.9).contains(&took), "{took} round trips");
}
