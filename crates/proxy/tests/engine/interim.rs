//! Interim responses (1xx) come from the server, and reach the client.

use std::future::poll_fn;
use std::net::SocketAddr;

use bytes::Bytes;
use h2::client::ResponseFuture;
use http::{Request, Response};
use mesh::model::Protocol;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};

use crate::wire::*;
use crate::world::*;

const ASK: &str = "PUT /file HTTP/1.1\r\nhost: a\r\nexpect: 100-continue\r\ncontent-length: 5\r\n\r\n";
const CONTINUE: &[u8] = b"HTTP/1.1 100 Continue\r\n\r\n";
const HINTS: &[u8] = b"HTTP/1.1 103 Early Hints\r\nlink: </a.css>; rel=preload\r\nx-isthmus-denial: policy\r\n\r\n";
const DONE: &[u8] = b"HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n";

async fn expect_status(client: &mut TcpStream, status: &str) -> String {
    let head = read_head(client).await;
    assert_eq!(head.split(' ').nth(1), Some(status), "{head}");
    head
}

#[tokio::test]
async fn a_server_can_reject_an_upload_before_it_begins() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        let mut client = send(at, ASK).await;
        let (mut app, head) = topology.accept().await;
        assert!(head.contains("expect: 100-continue"), "{head}");
        app.write_all(b"HTTP/1.1 401 Unauthorized\r\ncontent-length: 0\r\n\r\n").await.unwrap();
        let head = expect_status(&mut client, "401").await;
        assert!(head.contains("connection: close"), "the next request must not be read as the body: {head}");
    }
}

#[tokio::test]
async fn the_servers_continue_reaches_the_client_once() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        let mut client = TcpStream::connect(at).await.unwrap();
        for _ in 0..2 {
            client.write_all(ASK.as_bytes()).await.unwrap();
            let (mut app, _) = topology.accept().await;
            app.write_all(&[HINTS, CONTINUE, CONTINUE].concat()).await.unwrap();
            expect_status(&mut client, "103").await;
            expect_status(&mut client, "100").await;
            client.write_all(b"hello").await.unwrap();
            read_through(&mut app, "hello").await;
            app.write_all(DONE).await.unwrap();
            assert!(!expect_status(&mut client, "204").await.contains("connection: close"));
        }
    }
}

#[tokio::test]
async fn a_client_need_not_wait_for_a_server_that_ignores_the_expectation() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        let mut client = send(at, ASK).await;
        let (mut app, _) = topology.accept().await;
        client.write_all(b"hello").await.unwrap();
        read_through(&mut app, "hello").await;
        app.write_all(DONE).await.unwrap();
        assert!(!expect_status(&mut client, "204").await.contains("connection: close"));
    }
}

#[tokio::test]
async fn early_hints_arrive_before_the_server_has_its_response() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        // A raw character in the target selects the other HTTP/1 client, which has no pool.
        for target in ["/", "/<"] {
            let mut client = send(at, format!("GET {target} HTTP/1.1\r\nhost: a\r\n\r\n")).await;
            let (mut app, _) = topology.accept().await;
            app.write_all(HINTS).await.unwrap();
            let head = expect_status(&mut client, "103").await;
            assert_eq!(head, "HTTP/1.1 103 Early Hints\r\nlink: </a.css>; rel=preload\r\n\r\n");
            app.write_all(&[b"HTTP/1.1 102 Processing\r\n\r\n", DONE].concat()).await.unwrap();
            expect_status(&mut client, "102").await;
            expect_status(&mut client, "204").await;
        }
    }
}

#[tokio::test]
async fn clients_get_no_interim_response_that_they_cannot_expect() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        for (version, interim) in [("1.0", HINTS), ("1.1", CONTINUE)] {
            let mut client = send(at, format!("GET / HTTP/{version}\r\nhost: a\r\n\r\n")).await;
            topology.accept().await.0.write_all(&[interim, DONE].concat()).await.unwrap();
            expect_status(&mut client, "204").await;
        }
    }
}

async fn ask_over_http2(at: SocketAddr) -> (ResponseFuture, h2::SendStream<Bytes>) {
    let (mut requests, connection) = h2::client::handshake(TcpStream::connect(at).await.unwrap()).await.unwrap();
    telemetry::spawn(connection);
    let request = Request::put("http://a/file").header("expect", "100-continue").header("content-length", 5);
    requests.send_request(request.body(()).unwrap(), false).unwrap()
}

async fn next_interim(response: &mut ResponseFuture) -> Response<()> {
    tokio::time::timeout(TEST_TIMEOUT, poll_fn(|cx| response.poll_informational(cx))).await.unwrap().unwrap().unwrap()
}

#[tokio::test]
async fn an_http2_client_gets_interim_responses() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        let (mut response, mut upload) = ask_over_http2(at).await;
        let (mut app, _) = topology.accept().await;
        app.write_all(&[HINTS, CONTINUE].concat()).await.unwrap();
        assert_eq!(next_interim(&mut response).await.headers()["link"], "</a.css>; rel=preload");
        assert_eq!(next_interim(&mut response).await.status(), 100);
        upload.send_data("hello".into(), true).unwrap();
        read_through(&mut app, "hello").await;
        app.write_all(DONE).await.unwrap();
        assert_eq!(response.await.unwrap().status(), 204);
    }
}

#[tokio::test]
async fn an_http2_server_can_send_interim_responses() {
    let (world, app) = (World::new(), TcpListener::bind("127.0.0.1:0").await.unwrap());
    let server = Server::start_meshed(&world, "east", "a", Protocol::Http2, app.local_addr().unwrap()).await;
    let sidecar = Client::start(&world, ViewBuilder::cluster("east").local("a", Protocol::Http2, &[server.ip]));
    let mut client = send(sidecar.capture("a").await, "GET / HTTP/1.1\r\nhost: a\r\n\r\n").await;
    let mut connection = h2::server::handshake(app.accept().await.unwrap().0).await.unwrap();
    let (_request, mut respond) = connection.accept().await.unwrap().unwrap();
    telemetry::spawn(async move { connection.accept().await });
    respond.send_informational(Response::builder().status(103).body(()).unwrap()).unwrap();
    respond.send_response(Response::new(()), true).unwrap();
    expect_status(&mut client, "103").await;
    expect_status(&mut client, "200").await;
}
