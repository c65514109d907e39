//! Large heads and trailers pass every hop or fail alone: they never end a connection that other requests share.

use std::net::SocketAddr;

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Request, Response};
use http_body_util::BodyExt;
use mesh::model::{HeaderEdits, MTLS_PORT, Protocol};
use mesh::request::HEAD_MAX;
use proxy::http::body::{self, Body};
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};

use crate::policy::{routed, rule};
use crate::wire::*;
use crate::world::*;

/// HPACK's Huffman code takes 28 bits for this byte, more than for any other that a field may contain.
const LONGEST_CODE: u8 = 0xf9;

fn value(byte: u8, length: usize) -> HeaderValue {
    HeaderValue::from_bytes(&vec![byte; length]).unwrap()
}

fn with_field(value: HeaderValue) -> Request<Body> {
    Request::post("/").header("x-large", value).body(body::empty()).unwrap()
}

/// A client, a server in the same cluster or in another one, and what must live as long as they do.
async fn pair(cluster: &str, protocol: Protocol, app: SocketAddr) -> (Client, ViewBuilder, impl Sized + use<>) {
    let world = World::new();
    let server = Server::start_meshed(&world, cluster, "reviews", protocol, app).await;
    let gateway = Gateway::start(&world, "gateway-1", Behavior::Pipe((server.ip, MTLS_PORT).into())).await;
    let view = match cluster {
        "east" => ViewBuilder::cluster("east").local("reviews", protocol, &[server.ip]),
        _ => ViewBuilder::cluster("east").import("reviews", protocol).gateway("gateway-1", gateway.address),
    };
    let view = view.workload("web", Protocol::Http, mesh::model::MtlsMode::Permissive);
    (Client::start(&world, view.clone()), view, (server, gateway))
}

#[tokio::test]
async fn the_largest_head_passes_in_both_directions_whatever_its_bytes() {
    let app = app_with(|request| async move {
        Response::builder().header("x-large", &request.headers()["x-large"]).body(body::empty()).unwrap()
    });
    let app = app.await;
    for cluster in ["east", "west"] {
        for byte in [LONGEST_CODE, b'\\', b'a'] {
            // On a new connection the first head is sent before the peer's settings allow larger frames.
            let (client, _, _servers) = pair(cluster, Protocol::Http, app).await;
            let large = value(byte, HEAD_MAX - 1024);
            let response = client.http1("reviews", with_field(large.clone())).await;
            assert_eq!(response.status(), 200, "{cluster} {byte:#x}: {:?}", response.body());
            assert!(response.headers()["x-large"] == large);
        }
    }
}

#[tokio::test]
async fn what_proxies_add_to_a_head_does_not_count_against_the_client() {
    let topology = Topology::start(Protocol::Http).await;
    let request = format!("GET / HTTP/1.1\r\nhost: a\r\nx-large: {}\r\n\r\n", "a".repeat(HEAD_MAX - 40));
    let mut client = send(topology.entries[0], request).await;
    let respond = async {
        topology.accept().await.0.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await.unwrap();
        std::future::pending().await
    };
    let head = tokio::select! { head = read_head(&mut client) => head, never = respond => never };
    assert!(head.starts_with("HTTP/1.1 204"), "{head}");
}

#[tokio::test]
async fn a_huge_response_header_fails_alone() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        let mut bystander = send(at, "GET /ticks HTTP/1.1\r\nhost: a\r\n\r\n").await;
        let (mut ticks, _) = topology.accept().await;
        ticks.write_all(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 8\r\n\r\ntick").await.unwrap();
        read_through(&mut bystander, "tick").await;
        let respond = async {
            loop {
                let huge = format!("HTTP/1.1 200 OK\r\nx-debug: {}\r\ncontent-length: 0\r\n\r\n", "a".repeat(300_000));
                let _closed = topology.accept().await.0.write_all(huge.as_bytes()).await;
            }
        };
        let status =
            tokio::select! { response = http1(at, post("/", "")) => response.status(), never = respond => never };
        ticks.write_all(b"tock").await.unwrap();
        read_through(&mut bystander, "tock").await;
        assert_eq!(status, 503);
    }
    let records = topology.server.records.lock();
    let error = records.iter().find_map(|record| record.error.clone()).unwrap();
    assert!(error.contains("64 KiB") && error.contains("hint:"), "{error}");
}

/// An HTTP/2 server that accepts heads of 16 KiB, as many do. `/wait` sends a part of its body and the rest after a request
/// for `/finish`; `/head` and `/trailers` have a field of 300 kB there.
async fn http2_app() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = listener.local_addr().unwrap();
    telemetry::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            telemetry::spawn(serve_http2(stream));
        }
    });
    at
}

async fn serve_http2(stream: TcpStream) {
    let mut builder = h2::server::Builder::new();
    let mut connection = builder.max_header_list_size(16 * 1024).handshake::<_, Bytes>(stream).await.unwrap();
    let mut waiting = Vec::new();
    while let Some(Ok((request, mut respond))) = connection.accept().await {
        let path = request.uri().path();
        let mut response = Response::new(());
        let huge = HeaderMap::from_iter([("x-debug".parse().unwrap(), value(b'a', 300_000))]);
        if path == "/head" {
            response.headers_mut().clone_from(&huge);
        }
        let mut stream = respond.send_response(response, false).unwrap();
        stream.send_data("tick".into(), false).unwrap();
        match path {
            "/wait" => waiting.push(stream),
            "/trailers" => stream.send_trailers(huge).unwrap(),
            "/finish" => {
                waiting.drain(..).chain([stream]).for_each(|mut it| it.send_data("tock".into(), true).unwrap())
            }
            _ => stream.send_data(Bytes::new(), true).unwrap(),
        }
    }
}

#[tokio::test]
async fn huge_heads_and_trailers_leave_the_connection_to_an_http2_server_open() {
    let app = http2_app().await;
    let (meshed, _, _servers) = pair("east", Protocol::Http2, app).await;
    let view = ViewBuilder::cluster("east").endpoints("reviews", Protocol::Http2, &[app.ip()], app.port(), None);
    for client in [meshed, Client::start(&World::new(), view)] {
        let at = client.capture("reviews").await;
        let bystander = http1(at, get("/wait")).await;
        assert_eq!(http1(at, post("/head", "")).await.status(), 503);
        assert!(http1(at, post("/trailers", "")).await.into_body().collect().await.is_err());
        assert_eq!(http1(at, with_field(value(b'\\', 60_000))).await.status(), 503, "the server closes the connection");
        assert_eq!(http1(at, get("/finish")).await.status(), 200);
        assert_eq!(collect(bystander).await.body(), "ticktock");
    }
}

#[tokio::test]
async fn a_request_that_header_rules_make_too_large_is_rejected_before_it_is_sent() {
    let (client, view, _servers) = pair("east", Protocol::Http, http_app("one").await).await;
    let mut copying = rule();
    let set = (0..40).map(|copy| (format!("x-copy-{copy}"), "%REQ(X-LARGE)%".to_owned())).collect();
    copying.headers.request = HeaderEdits { set, ..HeaderEdits::default() };
    client.view.send_replace(routed(view, copying).0.into());
    assert_eq!(client.http1("reviews", with_field(value(b'a', 10))).await.status(), 200);
    let response = client.http1("reviews", with_field(value(b'a', 60_000))).await;
    assert_eq!(response.status(), 431, "{:?}", response.body());
    let record = client.records.lock()[1].clone();
    assert_eq!((record.attempts, &*record.response_code_details), (0, "head-too-large"));
}

#[tokio::test]
async fn a_response_that_header_rules_make_too_large_is_not_sent_over_http2() {
    let (client, view, _servers) = pair("east", Protocol::Http, http_app("one").await).await;
    let mut copying = rule();
    let set = (0..40).map(|copy| (format!("x-copy-{copy}"), "%REQ(X-LARGE)%".to_owned())).collect();
    copying.headers.response = HeaderEdits { set, ..HeaderEdits::default() };
    client.view.send_replace(routed(view, copying).0.into());
    let mut connection = http2(client.capture("reviews").await).await;
    for (length, expected) in [(30_000, 503), (10, 200)] {
        let mut request = with_field(value(b'a', length));
        *request.uri_mut() = http::Uri::from_static("http://reviews/");
        assert_eq!(connection.send_request(request).await.unwrap().status(), expected);
    }
}
