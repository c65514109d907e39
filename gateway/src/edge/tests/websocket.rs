//! WebSockets of HTTP/2 clients (RFC 8441) reach HTTP/1.1 servers.

use bytes::Bytes;
use h2::client::{ResponseFuture, SendRequest};
use mesh::model::{HeaderOperations, HttpAction, WeightedDestination};

use super::*;

/// A gateway that routes everything to the server at `app`, which has no sidecar, and an HTTP/2 connection to it.
async fn connect(app: SocketAddr) -> (World, SendRequest<Bytes>) {
    let route =
        WeightedDestination { destination: reviews(), weight: 1, headers: HeaderOperations::default(), rewrite: None };
    let mut routing = server(&["*"], Value::Null, "");
    routing["routes"][0]["routes"]["http"][0]["action"] = json!(HttpAction::Route(vec![route]));
    let world = World::new(&Ca::new(), with_reviews(view(&[listener(80, &[routing])], &[]), app));
    let (requests, connection) =
        h2::client::handshake(TcpStream::connect(world.at(80).await).await.unwrap()).await.unwrap();
    telemetry::spawn(connection);
    until(|| requests.is_extended_connect_protocol_enabled().then_some(())).await;
    (world, requests)
}

fn open(requests: &mut SendRequest<Bytes>, protocol: &str) -> (ResponseFuture, h2::SendStream<Bytes>) {
    let request = http::Request::connect("https://chat.example/room?a=1").extension(h2::ext::Protocol::from(protocol));
    requests.send_request(request.header("sec-websocket-version", 13).body(()).unwrap(), false).unwrap()
}

#[tokio::test]
async fn an_extended_connect_becomes_an_upgrade_and_bytes_pass_in_both_directions() {
    let app = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (world, mut requests) = connect(app.local_addr().unwrap()).await;
    let (response, mut sent) = open(&mut requests, "websocket");
    sent.send_data("ping".into(), true).unwrap();
    let (mut server, head) = accept_request(&app).await;
    assert!(head.starts_with("GET /room?a=1 HTTP/1.1\r\n"), "{head}");
    for field in ["host: chat.example", "connection: upgrade", "upgrade: websocket", "sec-websocket-version: 13"] {
        assert!(head.contains(field), "{head}");
    }
    assert_eq!(head.lines().find_map(|line| line.strip_prefix("sec-websocket-key: ")).map(str::len), Some(24));
    let agreed = "HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: websocket\r\n\
                  sec-websocket-accept: x\r\nsec-websocket-protocol: chat\r\ncontent-length: 0\r\n\r\n";
    server.write_all(agreed.as_bytes()).await.unwrap();
    let response = response.await.unwrap();
    assert_eq!(response.status(), 200);
    assert_eq!(response.headers()["sec-websocket-protocol"], "chat");
    assert!(!response.headers().contains_key("sec-websocket-accept"));
    let mut received = String::new();
    server.read_to_string(&mut received).await.unwrap();
    assert_eq!(received, "ping");
    server.write_all(b"pong!").await.unwrap();
    drop(server);
    let (mut body, mut received) = (response.into_body(), Vec::new());
    while let Some(data) = body.data().await {
        received.extend(data.unwrap());
    }
    assert_eq!(received, b"pong!");
    let record = world.record(0).await;
    assert_eq!((record.status, record.bytes_received, record.bytes_sent), (101, 4, 5));
}

#[tokio::test]
async fn only_a_server_that_switches_protocols_opens_a_tunnel() {
    let app = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (_world, mut requests) = connect(app.local_addr().unwrap()).await;
    for (status, expected) in [(403, 403), (200, 502)] {
        let (response, _sent) = open(&mut requests, "websocket");
        let declined = format!("HTTP/1.1 {status} No\r\ncontent-length: 0\r\n\r\n");
        accept_request(&app).await.0.write_all(declined.as_bytes()).await.unwrap();
        assert_eq!(response.await.unwrap().status(), expected);
    }
    for protocol in ["h2c", "connect-udp"] {
        let (response, _sent) = open(&mut requests, protocol);
        assert_eq!(response.await.unwrap().status(), 405, "{protocol}");
    }
}

#[tokio::test]
async fn websockets_and_idle_connections_end_with_the_root_of_their_client() {
    tokio::join!(lose_the_root(false), lose_the_root(true));
}

async fn lose_the_root(removes_server: bool) {
    let (ca, other) = (Ca::new(), Ca::new());
    let app = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let route =
        WeightedDestination { destination: reviews(), weight: 1, headers: HeaderOperations::default(), rewrite: None };
    let mut routing = server(&["a.example"], tls("mutual", "ns/a"), "");
    routing["routes"][0]["routes"]["http"][0]["action"] = json!(HttpAction::Route(vec![route]));
    let listeners = [listener(443, &[routing])];
    let trusting = |roots: String| {
        let secret = Secret { ca: roots.into_bytes(), ..ca.secret("ns/a", "a.example") };
        with_reviews(view(&listeners, &[secret]), app.local_addr().unwrap())
    };
    let world = World::new(&ca, trusting(ca.0.pem()));
    let mut socket = world.dial(443, "a.example", true).await.unwrap();
    let upgrade = "connection: upgrade\r\nupgrade: websocket\r\n\r\n";
    socket.write_all(format!("GET / HTTP/1.1\r\nhost: a.example\r\n{upgrade}").as_bytes()).await.unwrap();
    let (mut server, _) = accept_request(&app).await;
    server.write_all(format!("HTTP/1.1 101 Switching Protocols\r\n{upgrade}\0").as_bytes()).await.unwrap();
    while socket.read_u8().await.unwrap() != 0 {}

    let mut roots = world.edge.client_roots.subscribe();
    world.views.send_replace(Arc::new(trusting(other.0.pem() + &ca.0.pem())));
    roots.changed().await.unwrap();
    let idle = world.dial(443, "a.example", true).await.unwrap();
    socket.write_u8(7).await.unwrap();
    assert_eq!(server.read_u8().await.unwrap(), 7, "another root changes nothing");

    let without_server = with_reviews(view(&[listener(443, &[])], &[]), app.local_addr().unwrap());
    world.views.send_replace(Arc::new(if removes_server { without_server } else { trusting(other.0.pem()) }));
    for mut client in [socket, idle] {
        tokio::time::timeout(TEST_TIMEOUT, client.read_u8()).await.unwrap().unwrap_err();
    }
}
