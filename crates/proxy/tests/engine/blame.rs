//! Failures of clients and paths: they are recorded as such, are not retried, and eject no server.

use std::net::SocketAddr;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::BodyExt;
use mesh::model::{OutlierDetection, Protocol, TrafficPolicy};
use parking_lot::Mutex;
use proxy::http::body::{self, Body};
use proxy::io::copy::abort_tcp;
use proxy::records::access::Record;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc;

use crate::policy::with_policy;
use crate::remote::west;
use crate::wire::*;
use crate::world::*;

#[derive(Debug, Clone, Copy)]
enum Way {
    Unmeshed,
    Local,
    Remote,
}

const WAYS: [Way; 3] = [Way::Unmeshed, Way::Local, Way::Remote];

/// A client whose only server is ejected by its first failure.
struct Bench {
    client: Client,
    at: SocketAddr,
    server: Option<Server>,
    gateway: Option<Gateway>,
    arrivals: mpsc::UnboundedReceiver<()>,
}

impl Bench {
    async fn start(world: &World, way: Way, protocol: Protocol) -> Self {
        let (arrived, arrivals) = mpsc::unbounded_channel();
        let app = app_with(move |request| {
            let _test_ended = arrived.send(());
            respond(request)
        })
        .await;
        let east = ViewBuilder::cluster("east");
        let (view, server, gateway) = match way {
            Way::Unmeshed => (east.endpoints("reviews", protocol, &[app.ip()], app.port(), None), None, None),
            Way::Local => {
                let server = Server::start_meshed(world, "east", "reviews", protocol, app).await;
                (east.local("reviews", protocol, &[server.ip]), Some(server), None)
            }
            Way::Remote => {
                let (server, gateway, view) = west(world, protocol, app).await;
                (view, Some(server), Some(gateway))
            }
        };
        let outlier = OutlierDetection { consecutive_5xx: Some(1), max_ejection_percent: 100, ..Default::default() };
        let policy = TrafficPolicy { outlier: Some(outlier), ..TrafficPolicy::default() };
        let client = Client::start(world, with_policy(view, policy));
        Self { at: client.capture("reviews").await, client, server, gateway, arrivals }
    }

    /// Sends a part of a body, and waits until the application has the request.
    async fn begin_upload(&mut self, at: SocketAddr) -> TcpStream {
        let stream = send(at, "PUT /hang HTTP/1.1\r\nhost: a\r\ntransfer-encoding: chunked\r\n\r\n1\r\na\r\n").await;
        self.arrivals.recv().await.unwrap();
        stream
    }

    fn is_ejected(&self) -> bool {
        self.client.outbound.endpoints().iter().any(|row| row.ejected)
    }
}

async fn respond(request: Request<Body>) -> Response<Body> {
    match request.uri().path() {
        "/hang" => std::future::pending().await,
        "/fail" => Response::builder().status(500).body(body::empty()).unwrap(),
        _ => answer("app", request),
    }
}

/// Waits for a record, and removes it.
pub(crate) async fn next_record(records: &Mutex<Vec<Record>>) -> Record {
    let next = async {
        loop {
            if let Some(record) = records.lock().pop() {
                return record;
            }
            tokio::time::sleep(std::time::Duration::from_millis(2)).await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, next).await.unwrap()
}

async fn next_result(records: &Mutex<Vec<Record>>) -> (u16, &'static str) {
    let record = next_record(records).await;
    assert!(record.attempts <= 1 && !record.retriable, "{record:?}");
    (record.status, record.flags)
}

/// The ways in which an HTTP/1 client spoils its upload, and what the first proxy records.
const SPOILED: [(&str, (u16, &str)); 3] = [("close", (0, "DC")), ("reset", (0, "DC")), ("bad chunk", (400, "DPE"))];

async fn spoil(mut upload: TcpStream, how: &str) {
    match how {
        "close" => {}
        "reset" => abort_tcp(&upload),
        _ => {
            upload.write_all(b"zz\r\n").await.unwrap();
            let head = read_head(&mut upload).await;
            assert!(head.starts_with("HTTP/1.1 400") && head.contains("connection: close"), "{head}");
        }
    }
}

#[tokio::test]
async fn a_spoiled_upload_is_the_clients_failure_and_an_error_response_the_servers() {
    let world = World::new();
    for way in WAYS {
        let mut bench = Bench::start(&world, way, Protocol::Http).await;
        for (how, expected) in SPOILED {
            spoil(bench.begin_upload(bench.at).await, how).await;
            assert_eq!(next_result(&bench.client.records).await, expected, "{way:?}, {how}");
            if let Some(server) = &bench.server {
                assert_eq!(next_result(&server.records).await, (0, "DC"), "{way:?}, {how}");
            }
            assert!(!bench.is_ejected(), "{way:?}, {how}");
        }
        assert_eq!(http1(bench.at, get("/fail")).await.status(), 500);
        assert!(bench.is_ejected(), "{way:?}");
    }
}

#[tokio::test]
async fn the_servers_sidecar_blames_a_client_without_a_sidecar() {
    let mut bench = Bench::start(&World::new(), Way::Local, Protocol::Http).await;
    let server = bench.server.take().unwrap();
    for (how, expected) in SPOILED {
        spoil(bench.begin_upload((server.ip, PORT).into()).await, how).await;
        assert_eq!(next_result(&server.records).await, expected, "{how}");
    }
}

fn call(path: &str) -> http::request::Builder {
    Request::post(format!("http://reviews:9080{path}")).header("content-type", "application/grpc")
}

#[tokio::test]
async fn a_cancelled_call_is_the_clients_failure_before_and_during_the_response() {
    let world = World::new();
    for way in WAYS {
        let mut bench = Bench::start(&world, way, Protocol::Grpc).await;
        for (path, status, resets) in
            [("/hang", 0, true), ("/hang", 0, false), ("/echo", 200, true), ("/echo", 200, false)]
        {
            let (mut calls, connection) =
                h2::client::handshake(TcpStream::connect(bench.at).await.unwrap()).await.unwrap();
            let connection = telemetry::spawn(connection);
            let (mut response, mut upload) = calls.send_request(call(path).body(()).unwrap(), false).unwrap();
            upload.send_data(Bytes::from_static(&[0; 5]), false).unwrap();
            bench.arrivals.recv().await.unwrap();
            let _begun = if status == 200 { Some((&mut response).await.unwrap()) } else { None };
            if resets {
                upload.send_reset(h2::Reason::CANCEL)
            } else {
                connection.abort()
            }
            for records in [&bench.client.records].into_iter().chain(bench.server.as_ref().map(|it| &it.records)) {
                assert_eq!(next_result(records).await, (status, "DC"), "{way:?}, {path}, {resets}");
            }
            assert!(!bench.is_ejected(), "{way:?}, {path}, {resets}");
        }
    }
}

#[tokio::test]
async fn a_deadline_that_the_client_chose_ejects_no_server() {
    let bench = Bench::start(&World::new(), Way::Unmeshed, Protocol::Grpc).await;
    let request = call("/hang").header("grpc-timeout", "1n").body(body::full(vec![0; 5])).unwrap();
    http2(bench.at).await.send_request(request).await.unwrap().collect().await.unwrap();
    assert_eq!(next_result(&bench.client.records).await, (200, "UT"));
    assert!(!bench.is_ejected());
}

#[tokio::test]
async fn a_killed_gateway_ejects_no_server_behind_it() {
    let mut bench = Bench::start(&World::new(), Way::Remote, Protocol::Http).await;
    let mut client = send(bench.at, "POST /hang HTTP/1.1\r\nhost: a\r\n\r\n").await;
    bench.arrivals.recv().await.unwrap();
    bench.gateway.as_ref().unwrap().life.ended.cancel();
    assert!(read_head(&mut client).await.starts_with("HTTP/1.1 503"));
    assert!(!bench.is_ejected());
}

#[tokio::test]
async fn a_reset_of_a_websocket_or_half_closed_connection_is_recorded_for_the_side_that_sent_it() {
    const UPGRADE: &str = "connection: upgrade\r\nupgrade: websocket\r\n\r\n";
    for protocol in [Protocol::Http, Protocol::Tcp] {
        let topology = Topology::start(protocol).await;
        for flag in ["DC", "UC"] {
            let mut client = send(topology.entries[0], format!("GET / HTTP/1.1\r\nhost: a\r\n{UPGRADE}")).await;
            let (mut app, _) = topology.accept().await;
            app.write_all(format!("HTTP/1.1 101 Switching Protocols\r\n{UPGRADE}").as_bytes()).await.unwrap();
            read_head(&mut client).await;
            let (mut resetting, mut other) = if flag == "DC" { (client, app) } else { (app, client) };
            other.shutdown().await.unwrap();
            assert_eq!(resetting.read(&mut [0]).await.unwrap(), 0);
            abort_tcp(&resetting);
            drop(resetting);
            for records in [&topology.client.records, &topology.server.records] {
                assert_eq!(next_record(records).await.flags, flag, "{protocol:?}");
            }
        }
    }
}

#[tokio::test]
async fn a_request_for_a_service_without_endpoints_is_recorded_as_retriable() {
    let client = Client::start(&World::new(), ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[]));
    client.http1("reviews", get("/")).await;
    let record = next_record(&client.records).await;
    assert_eq!((record.flags, record.retriable), ("UH", true));
}
