//! Clients that misbehave in every way at once, beside a client of the same sidecars that must see no failure.
//! `ISTHMUS_SCALE=10` has ten times as many, and needs about 4 GiB of memory.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use h2::client::SendRequest;
use http::{Request, Response};
use multicluster_tests::lanes::lane_bytes;
use multicluster_tests::{Scenario, eventually, step};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use multicluster_tests::application::{Dial, TEST_TIMEOUT, read_head, replace_application};

const STALLED_UPLOADS: usize = 48;
const UNREAD_RESPONSES: usize = 48;
const STALLED_FLOWS: usize = 4;
const CANCELLED_CALLS: usize = 60;
const WATCHES: usize = 30;
const STREAMS_OF_SMALL_MESSAGES: usize = 32;
const SMALL_MESSAGES: usize = 500;

/// The budget for unread bytes, and 512 KiB for each flow at a scale of 10.
const MEMORY_MAX: u64 = (128 << 20)
    + (512 << 10)
        * 10
        * (STALLED_UPLOADS + UNREAD_RESPONSES + STALLED_FLOWS + WATCHES + STREAMS_OF_SMALL_MESSAGES) as u64;

fn scaled(count: usize) -> usize {
    count * std::env::var("ISTHMUS_SCALE").map_or(1, |scale| scale.parse().unwrap())
}

const FLEET: &str = "
name: isolation
mesh: demo
hub: {nodes: 1}
clusters:
  - name: east
    gateways: 1
    spliceWith: SPLICE_WITH
    ingress: [{}]
    workloads:
      - {name: web}
      - {name: near, ports: PORTS}
  - name: west
    gateways: 1
    spliceWith: SPLICE_WITH
    workloads:
      - {name: far, export: true, ports: PORTS}
";
const PORTS: &str = "[{name: http, port: 8080, protocol: http}, {name: grpc, port: 8085, protocol: grpc}, \
    {name: tcp, port: 9000, protocol: tcp}]";

const INGRESS: &str = "
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: in}
spec:
  selector: {istio: ingressgateway}
  servers: [{port: {number: 80, name: http, protocol: HTTP}, hosts: ['*']}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: in}
spec:
  hosts: ['*']
  gateways: [in]
  http:
    - {match: [{uri: {prefix: /grpc}}], route: [{destination: {host: near, port: {number: 8085}}}]}
    - {route: [{destination: {host: near, port: {number: 8080}}}]}
";

async fn serve<F: Future<Output: Send> + Send + 'static>(listener: TcpListener, handle: fn(TcpStream) -> F) {
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(handle(stream));
    }
}

async fn http_application(mut stream: TcpStream) -> std::io::Result<()> {
    loop {
        match read_head(&mut stream).await?.split(' ').nth(1).unwrap() {
            "/small" => {
                stream.read_exact(&mut [0; 5]).await?;
                stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await?;
            }
            "/endless" => {
                stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
                loop {
                    stream.write_all(&[0; 16 << 10]).await?;
                }
            }
            "/ticks" => {
                stream.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
                loop {
                    stream.write_all(b".").await?;
                    sleep(Duration::from_millis(50)).await;
                }
            }
            "/huge-header" => {
                let header = "x".repeat(300 << 10);
                return stream.write_all(format!("HTTP/1.1 200 OK\r\nx-huge: {header}\r\n\r\n").as_bytes()).await;
            }
            _ => std::future::pending().await,
        }
    }
}

/// Allows 10 streams on a connection, begins each response, and reads no request.
async fn grpc_application(stream: TcpStream) -> Result<(), h2::Error> {
    let mut builder = h2::server::Builder::new();
    builder.max_concurrent_streams(10).max_pending_accept_reset_streams(usize::MAX).data_frame_budget(usize::MAX);
    let mut connection = builder.handshake::<_, Bytes>(stream).await?;
    while let Some((request, mut respond)) = connection.accept().await.transpose()? {
        tokio::spawn(async move {
            let mut response = respond.send_response(Response::new(()), false)?;
            std::future::poll_fn(|cx| response.poll_reset(cx)).await.map(|_| drop(request))
        });
    }
    Ok(())
}

/// Echoes if the first byte asks for it, and otherwise reads no more.
async fn tcp_application(mut stream: TcpStream) -> std::io::Result<u64> {
    if stream.read_u8().await? != b'e' {
        return std::future::pending().await;
    }
    let (mut reader, mut writer) = stream.split();
    tokio::io::copy(&mut reader, &mut writer).await
}

struct Target {
    http: Dial,
    grpc: Dial,
    tcp: Option<Dial>,
}

struct Http2Client {
    requests: SendRequest<Bytes>,
    authority: String,
}

impl Http2Client {
    async fn connect(dial: &Dial) -> Self {
        let mut builder = h2::client::Builder::new();
        builder.initial_connection_window_size(1 << 30).data_frame_budget(usize::MAX);
        let (requests, connection) = builder.handshake(dial.connect().await).await.unwrap();
        tokio::spawn(connection);
        Self { requests, authority: dial.authority() }
    }

    fn open(&self, path: &str, has_body: bool) -> (h2::client::ResponseFuture, h2::SendStream<Bytes>) {
        let request = Request::builder().method(if has_body { "POST" } else { "GET" });
        let request = request.uri(format!("http://{}{path}", self.authority)).body(()).unwrap();
        self.requests.clone().send_request(request, !has_body).unwrap()
    }

    /// Opens streams, and waits for the heads of their responses.
    async fn begin(&self, path: &str, has_body: bool, count: usize) -> Vec<(h2::RecvStream, h2::SendStream<Bytes>)> {
        let one = async |_| {
            let (response, request) = self.open(path, has_body);
            let mut response = timeout(TEST_TIMEOUT * 2, response).await.unwrap().unwrap();
            assert_eq!(response.status(), 200, "{path}: {:?}", response.body_mut().data().await);
            (response.into_body(), request)
        };
        join_all((0..count).map(one)).await
    }
}

/// Sends until the connection takes no more.
async fn fill(mut stream: TcpStream, first: String) -> TcpStream {
    stream.write_all(first.as_bytes()).await.unwrap();
    while let Ok(written) = timeout(Duration::from_secs(3), stream.write(&[0; 64 << 10])).await {
        written.unwrap();
    }
    stream
}

/// Misbehaves in all ways at once. The result keeps the flows open.
async fn misbehave(target: &Target) -> impl Sized {
    let head = |line: &str| format!("{line} HTTP/1.1\r\nhost: {}\r\n", target.http.authority());
    let upload =
        async |_| fill(target.http.connect().await, head("POST /unread") + "content-length: 9000000000\r\n\r\n").await;
    let flow = async |dial: &Dial| fill(dial.connect().await, "stall".to_owned()).await;
    let downloads =
        async { Http2Client::connect(&target.http).await.begin("/endless", false, scaled(UNREAD_RESPONSES)).await };
    let watches = async { Http2Client::connect(&target.grpc).await.begin("/grpc/watch", false, scaled(WATCHES)).await };
    let small_messages = async {
        let client = Http2Client::connect(&target.grpc).await;
        let mut streams = client.begin("/grpc/log", true, scaled(STREAMS_OF_SMALL_MESSAGES)).await;
        for size in std::iter::once(64_000).chain([20; SMALL_MESSAGES]) {
            streams.iter_mut().for_each(|(_, request)| request.send_data(vec![0; size].into(), false).unwrap());
            sleep(Duration::from_millis(10)).await;
        }
        streams
    };
    let huge_headers = async {
        for _ in 0..10 {
            let mut stream = target.http.connect().await;
            stream.write_all((head("GET /huge-header") + "\r\n").as_bytes()).await.unwrap();
            let head = read_head(&mut stream).await.unwrap();
            assert!(head.starts_with("HTTP/1.1 50"), "{head:.200}");
        }
    };
    tokio::join!(
        join_all((0..scaled(STALLED_UPLOADS)).map(upload)),
        join_all(target.tcp.iter().cycle().take(scaled(STALLED_FLOWS)).map(flow)),
        downloads,
        watches,
        small_messages,
        cancel_calls(target),
        huge_headers
    )
}

/// Cancels a burst of calls, and checks that another call on the same connection continues.
async fn cancel_calls(target: &Target) {
    let client = Http2Client::connect(&target.http).await;
    let (mut ticks, _request) = client.begin("/ticks", false, 1).await.remove(0);
    for deadline in [0, 200] {
        let mut calls: Vec<_> = (0..scaled(CANCELLED_CALLS)).map(|_| client.open("/slow", false)).collect();
        sleep(Duration::from_millis(deadline)).await;
        calls.iter_mut().for_each(|(_, request)| request.send_reset(h2::Reason::CANCEL));
    }
    client.begin("/ticks", false, 1).await;
    ticks.data().await.unwrap().unwrap();
}

/// Lets requests time out while the server's sidecar is stopped, so that it finds them all cancelled.
async fn time_out_during_a_pause(scenario: &Scenario, target: &Target, sidecar: &str) {
    let client = Http2Client::connect(&target.http).await;
    scenario.ok(&["fleet", "kill", sidecar, "--signal", "STOP"]).await;
    let calls: Vec<_> = (0..scaled(CANCELLED_CALLS)).map(|_| client.open("/slow", false)).collect();
    sleep(Duration::from_secs(1)).await;
    drop(calls);
    sleep(Duration::from_millis(500)).await;
    scenario.ok(&["fleet", "kill", sidecar, "--signal", "CONT"]).await;
}

/// Follows an event stream, echoes on a connection and posts, until `stop`.
async fn behave(target: &Target, rounds: &AtomicUsize, stop: &CancellationToken) {
    let host = target.http.authority();
    let (mut ticks, mut posts) = (target.http.connect().await, target.http.connect().await);
    ticks.write_all(format!("GET /ticks HTTP/1.1\r\nhost: {host}\r\n\r\n").as_bytes()).await.unwrap();
    let mut echo = None;
    if let Some(dial) = &target.tcp {
        echo.insert(dial.connect().await).write_u8(b'e').await.unwrap();
    }
    while !stop.is_cancelled() {
        let mut awaited = "the event stream";
        let round = async {
            assert_ne!(ticks.read(&mut [0; 4096]).await.unwrap(), 0, "the event stream ended");
            awaited = "a POST";
            let post = format!("POST /small HTTP/1.1\r\nhost: {host}\r\ncontent-length: 5\r\n\r\nhello");
            posts.write_all(post.as_bytes()).await.unwrap();
            let head = read_head(&mut posts).await.unwrap();
            assert!(head.starts_with("HTTP/1.1 200"), "{head}");
            if let Some(echo) = &mut echo {
                awaited = "the echo";
                echo.write_u8(7).await.unwrap();
                assert_eq!(echo.read_u8().await.unwrap(), 7);
            }
        };
        let is_in_time = timeout(TEST_TIMEOUT, round).await.is_ok();
        let sockets = || std::fs::read_to_string("/proc/net/sockstat").unwrap();
        assert!(is_in_time, "the well-behaved client is stalled at {awaited}; the kernel has:\n{}", sockets());
        rounds.fetch_add(1, Ordering::Relaxed);
    }
}

/// `lanes` are the hops on which busy flows are to use lanes.
async fn check(pod: &str, client: &str, lanes: &[&str], target: impl FnOnce(&Scenario) -> Target) {
    step(&format!("{client} to {pod}, with lanes to {lanes:?}"));
    let splice_with = if lanes.contains(&"gateway") { "[east, west]" } else { "[]" };
    let scenario = Scenario::up(&FLEET.replace("PORTS", PORTS).replace("SPLICE_WITH", splice_with)).await;
    scenario.apply("east", INGRESS).await;
    let [http, grpc, tcp] = replace_application(&scenario, pod).await;
    let _applications = [
        tokio::spawn(serve(http, http_application)),
        tokio::spawn(serve(grpc, grpc_application)),
        tokio::spawn(serve(tcp, tcp_application)),
    ]
    .map(tokio_util::task::AbortOnDropHandle::new);
    let (target, server) = (target(&scenario), format!("{pod}/sidecar"));
    let before = [client, &server].map(|process| (process, scenario.memory(process).resident));
    let (rounds, stop) = (Arc::new(AtomicUsize::new(0)), CancellationToken::new());
    let more_rounds = async || {
        let goal = rounds.load(Ordering::Relaxed) + 10;
        let is_reached = async || (rounds.load(Ordering::Relaxed) >= goal).then_some(()).ok_or_else(String::new);
        eventually("the well-behaved client goes on", TEST_TIMEOUT * 2, is_reached).await;
    };
    let misbehaving = async {
        more_rounds().await;
        time_out_during_a_pause(&scenario, &target, &server).await;
        let _flows = misbehave(&target).await;
        more_rounds().await;
        stop.cancel();
    };
    tokio::join!(behave(&target, &rounds, &stop), misbehaving);
    for hop in lanes {
        assert_ne!(lane_bytes(&scenario, hop).await, 0, "no lane on the hop to a {hop}");
    }
    for (process, before) in before {
        let growth = scenario.memory(process).peak - before;
        println!("{process} grew by {} MiB", growth >> 20);
        assert!(growth < MEMORY_MAX, "{process} grew by {} MiB", growth >> 20);
    }
}

fn service(scenario: &Scenario, host: &str) -> Target {
    let dial = |port| Dial::service(scenario, host, port);
    Target { http: dial(8080), grpc: dial(8085), tcp: Some(dial(9000)) }
}

/// One after the other: together their sockets would take more memory than the kernel allows for TCP.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn misbehaving_clients_disturb_no_other_client() {
    let _alone = crate::MACHINE.lock().await;
    telemetry::raise_descriptor_limit();
    let web = "east/web-1/sidecar";
    Box::pin(check("east/near-1", web, &[], |scenario| service(scenario, "near.default.svc.cluster.local"))).await;
    for lanes in [&["sidecar"][..], &["sidecar", "gateway"]] {
        Box::pin(check("west/far-1", web, lanes, |scenario| service(scenario, "far.default.svc.clusterset.local")))
            .await;
    }
    Box::pin(check("east/near-1", "east/istio-ingressgateway", &[], |scenario| {
        let dial = Dial::Address((scenario.fleet.cluster("east").unwrap().edges[0].ip, 8080).into());
        Target { http: dial.clone(), grpc: dial, tcp: None }
    }))
    .await;
}
