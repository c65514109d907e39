//! Responses that an HTTP/1 client gets before it has sent its whole body.

use std::net::SocketAddr;

use http::Response;
use mesh::model::{DirectResponse, HttpAction, HttpRule, Protocol};
use proxy::http::body;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::policy::{routed, rule};
use crate::wire::*;
use crate::world::*;

/// Addresses at which the client's sidecar, the server's sidecar or the application responds without reading the body.
async fn entries() -> ([SocketAddr; 4], impl Sized) {
    let world = World::new();
    let app = app_with(|_| async { Response::new(body::full("no\n")) }).await;
    let server = Server::start_meshed(&world, "east", "a", Protocol::Http, app).await;
    let view = ViewBuilder::cluster("east").local("a", Protocol::Http, &[server.ip]);
    let view = view.endpoints("unknown-port", Protocol::Http, &[server.ip], PORT + 1, Some("a".into()));
    let action = HttpAction::Direct(DirectResponse { status: 403, body: b"no\n".to_vec() });
    let client =
        Client::start(&world, routed(view.local("reviews", Protocol::Http, &[]), HttpRule { action, ..rule() }));
    let (direct, denied) = (client.capture("reviews").await, client.capture("unknown-port").await);
    ([direct, denied, client.capture("a").await, (server.ip, PORT).into()], (server, client))
}

#[tokio::test]
async fn the_connection_takes_the_next_request_after_a_short_body() {
    const POST: &str = "POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 4\r\n\r\n";
    let (entries, _proxies) = entries().await;
    for at in entries {
        let mut client = send(at, POST).await;
        for _ in 0..3 {
            let head = read_head(&mut client).await;
            assert!(!head.contains("connection: close") && !head.contains(" 400 "), "{head}");
            client.write_all(format!("a b {POST}").as_bytes()).await.unwrap();
        }
    }
}

#[tokio::test]
async fn the_response_announces_the_close_before_a_long_or_chunked_body() {
    let (entries, _proxies) = entries().await;
    let mut clients = Vec::new();
    for at in entries {
        for framing in ["content-length: 1000000", "transfer-encoding: chunked"] {
            let mut client = send(at, format!("POST / HTTP/1.1\r\nhost: a\r\n{framing}\r\n\r\n")).await;
            let head = read_head(&mut client).await;
            assert!(head.contains("connection: close"), "{head}");
            clients.push(client);
        }
    }
    for mut client in clients {
        tokio::time::timeout(TEST_TIMEOUT, client.read_to_end(&mut Vec::new())).await.unwrap().unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_that_reads_only_after_a_long_upload_gets_the_response() {
    let (mut client, listener) = tokio::io::duplex(4096);
    telemetry::spawn(async {
        let reject = proxy::http::serve::handler(|_| async { Response::new(body::empty()) });
        proxy::http::serve::serve(Box::new(listener), &Default::default(), &Default::default(), reject).await
    });
    client.write_all(b"POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 1000000\r\n\r\n").await.unwrap();
    client.write_all(&vec![0; 1_000_000]).await.unwrap();
    let mut response = String::new();
    client.read_to_string(&mut response).await.unwrap();
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");
}
