//! ResponsePolicy: headers on every response, and bodies that clients can decode.

use std::io::Read;

use bytes::Bytes;
use h2::RecvStream;
use h2::client::SendRequest;
use http::Response;
use mesh::model::{Compression, ContentEncoding, HeaderOperations, HttpAction, ResponseRules, WeightedDestination};

use super::*;
use crate::edge::responses::ENCODERS_MAX;

const CHUNKED: &str =
    "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-type: text/html\r\ntransfer-encoding: chunked\r\n\r\n";

fn with_rules(view: View) -> View {
    let rules = ResponseRules {
        set: [("x-frame-options".into(), "DENY".into())].into(),
        remove: vec!["x-powered-by".into()],
        compression: Some(Compression::default()),
        ..ResponseRules::default()
    };
    configured(view, |config| {
        config.responses = Some(Arc::new(rules));
        config.inbound.trusted_hops = 1;
    })
}

/// A gateway with the rules, the server behind it, and an HTTP/2 client.
struct Site {
    world: World,
    app: TcpListener,
    requests: SendRequest<Bytes>,
}

impl Site {
    async fn start() -> Self {
        let app = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let route = WeightedDestination {
            destination: reviews(),
            weight: 1,
            headers: HeaderOperations::default(),
            rewrite: None,
        };
        let mut routing = server(&["*"], Value::Null, "");
        routing["routes"][0]["routes"]["http"][0]["action"] = json!(HttpAction::Route(vec![route]));
        let view = with_reviews(view(&[listener(80, &[routing])], &[]), app.local_addr().unwrap());
        let world = World::new(&Ca::new(), with_rules(view));
        let stream = TcpStream::connect(world.at(80).await).await.unwrap();
        let (requests, connection) = h2::client::handshake(stream).await.unwrap();
        telemetry::spawn(connection);
        Self { world, app, requests }
    }

    /// The response to a request that the server answers with `answer`, and the server's connection.
    async fn get(&mut self, accepted: &str, answer: &str) -> (Response<RecvStream>, TcpStream) {
        self.send(http::Request::builder().header("accept-encoding", accepted), answer).await
    }

    async fn send(&mut self, request: http::request::Builder, answer: &str) -> (Response<RecvStream>, TcpStream) {
        let request = request.uri("http://a.example/").header("te", "trailers").body(()).unwrap();
        let mut requests = self.requests.clone().ready().await.unwrap();
        let (response, _) = requests.send_request(request, true).unwrap();
        let (mut server, _) = accept_request(&self.app).await;
        server.write_all(answer.as_bytes()).await.unwrap();
        (tokio::time::timeout(TEST_TIMEOUT, response).await.unwrap().unwrap(), server)
    }
}

/// Appends the next piece of a body; `None` at its end.
async fn receive(body: &mut RecvStream, received: &mut Vec<u8>) -> Option<Result<(), h2::Error>> {
    let data = tokio::time::timeout(TEST_TIMEOUT, body.data()).await.unwrap()?;
    Some(data.and_then(|data| {
        received.extend_from_slice(&data);
        body.flow_control().release_capacity(data.len())
    }))
}

async fn receive_all(body: &mut RecvStream, received: &mut Vec<u8>) -> Result<(), h2::Error> {
    while receive(body, received).await.transpose()?.is_some() {}
    Ok(())
}

/// What a client can decode, and whether the stream is complete.
fn decode(encoding: ContentEncoding, bytes: &[u8]) -> (String, bool) {
    let mut decoder: Box<dyn Read> = match encoding {
        ContentEncoding::Gzip => Box::new(flate2::read::GzDecoder::new(bytes)),
        ContentEncoding::Brotli => Box::new(brotli::Decompressor::new(bytes, 4096)),
        ContentEncoding::Zstd => Box::new(zstd::Decoder::new(bytes).unwrap()),
    };
    let mut decoded = Vec::new();
    let is_complete = decoder.read_to_end(&mut decoded).is_ok();
    (String::from_utf8(decoded).unwrap(), is_complete)
}

#[tokio::test]
async fn a_page_arrives_in_the_encoding_that_the_client_accepts() {
    let mut site = Site::start().await;
    let page: String = (0..20_000).map(|number| format!("<li>{number}</li>")).collect();
    let head = format!(
        "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-type: text/html\r\ncontent-length: {}\r\netag: \"1\"\r\n\
         x-powered-by: php\r\n\r\n",
        page.len()
    );
    for encoding in ContentEncoding::ALL.map(Some).into_iter().chain([None]) {
        let (response, mut server) = site.get(encoding.map_or("deflate", ContentEncoding::as_str), &head).await;
        let ((head, mut body), mut received) = (response.into_parts(), Vec::new());
        tokio::try_join!(async { server.write_all(page.as_bytes()).await.map_err(|error| error.to_string()) }, async {
            receive_all(&mut body, &mut received).await.map_err(|error| error.to_string())
        })
        .unwrap();
        let header = |name: &str| head.headers.get(name).map_or("", |value| str::from_utf8(value.as_bytes()).unwrap());
        assert_eq!(["vary", "x-frame-options", "x-powered-by"].map(header), ["accept-encoding", "DENY", ""]);
        let Some(encoding) = encoding else {
            assert_eq!((header("content-encoding"), header("etag"), received.len()), ("", "\"1\"", page.len()));
            continue;
        };
        assert_eq!(["content-encoding", "etag", "content-length"].map(header), [encoding.as_str(), "W/\"1\"", ""]);
        assert!(received.len() < page.len() / 2 && decode(encoding, &received) == (page.clone(), true), "{encoding:?}");
    }
    let record = site.world.record(0).await;
    assert_eq!((record.status, record.error), (200, None));
}

#[tokio::test]
async fn a_stream_is_flushed_when_the_server_pauses_and_keeps_its_trailers() {
    let mut site = Site::start().await;
    for encoding in ContentEncoding::ALL {
        let (response, mut server) = site.get(encoding.as_str(), &format!("{CHUNKED}5\r\nfirst\r\n")).await;
        let (mut body, mut received) = (response.into_body(), Vec::new());
        while decode(encoding, &received).0 != "first" {
            receive(&mut body, &mut received).await.unwrap().unwrap();
        }
        server.write_all(b"4\r\nlast\r\n0\r\nx-rows: 2\r\ncontent-digest: a\r\n\r\n").await.unwrap();
        receive_all(&mut body, &mut received).await.unwrap();
        assert_eq!(decode(encoding, &received), ("firstlast".to_owned(), true));
        let trailers = body.trailers().await.unwrap().unwrap();
        assert_eq!(trailers.keys().collect::<Vec<_>>(), ["x-rows"]);
    }
}

#[tokio::test]
async fn a_body_that_fails_does_not_end_as_a_valid_stream() {
    let mut site = Site::start().await;
    for encoding in ContentEncoding::ALL {
        let (response, server) = site.get(encoding.as_str(), &format!("{CHUNKED}5\r\nfirst\r\n")).await;
        drop(server);
        let mut received = Vec::new();
        assert!(receive_all(&mut response.into_body(), &mut received).await.is_err());
        assert_eq!(decode(encoding, &received), ("first".to_owned(), false), "{encoding:?}");
    }
}

#[tokio::test]
async fn an_event_stream_passes_unchanged() {
    let answer = format!("{}7\r\ndata: 1\r\n", CHUNKED.replace("text/html", "text/event-stream"));
    let mut site = Site::start().await;
    let (response, _server) = site.get("*", &answer).await;
    assert_eq!(response.into_body().data().await.unwrap().unwrap(), "data: 1");
}

#[tokio::test]
async fn a_client_with_many_slow_responses_leaves_encoders_to_others() {
    let mut site = Site::start().await;
    let is_compressed = |response: &Response<RecvStream>| response.headers().contains_key("content-encoding");
    let mut open = Vec::new();
    for index in 0..=ENCODERS_MAX / 2 {
        open.push(site.get("zstd", CHUNKED).await);
        assert_eq!(is_compressed(&open[index].0), index < ENCODERS_MAX / 2, "{index}");
    }
    assert!(site.world.registry.encode().contains(r#"encoding="zstd",outcome="skipped"} 1"#));
    drop(open.swap_remove(0));
    site.world.record(0).await;
    let again = site.get("zstd", CHUNKED).await;
    assert!(is_compressed(&again.0));
    let of_other = http::Request::builder().header("accept-encoding", "zstd").header("x-forwarded-for", "192.0.2.7");
    assert!(is_compressed(&site.send(of_other, CHUNKED).await.0));
}

#[tokio::test]
async fn responses_without_a_body_describe_the_compressed_one() {
    let mut site = Site::start().await;
    let request = || http::Request::builder().header("accept-encoding", "gzip");
    let (response, _server) = site.send(request().method("HEAD"), CHUNKED).await;
    assert_eq!(response.headers()["vary"], "accept-encoding");
    for cached in ["W/\"1\"", "\"1\""] {
        let answer = "HTTP/1.1 304 Not Modified\r\nconnection: close\r\netag: \"1\"\r\n\r\n";
        let (response, _server) = site.send(request().header("if-none-match", cached), answer).await;
        assert_eq!(response.headers()["vary"], "accept-encoding");
        assert_eq!(response.headers()["etag"], cached);
    }
}

#[tokio::test]
async fn a_declined_websocket_has_the_headers() {
    let mut site = Site::start().await;
    until(|| site.requests.is_extended_connect_protocol_enabled().then_some(())).await;
    let request = http::Request::connect("https://a.example/").extension(h2::ext::Protocol::from("websocket"));
    let (response, _sent) = site.requests.send_request(request.body(()).unwrap(), false).unwrap();
    accept_request(&site.app).await.0.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await.unwrap();
    let response = response.await.unwrap();
    assert_eq!((response.status().as_u16(), response.headers().contains_key("x-frame-options")), (502, true));
}

/// Sends `request`, and reads the head of one response.
async fn head_of(stream: &mut (impl AsyncRead + AsyncWrite + Unpin), request: &str) -> String {
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(tokio::time::timeout(TEST_TIMEOUT, stream.read_u8()).await.unwrap().unwrap().into());
    }
    head
}

#[tokio::test]
async fn the_gateways_own_responses_have_the_headers() {
    let mut servers = ["a.example", "old.example", "down.example"].map(|host| server(&[host], Value::Null, ""));
    servers[1]["https_redirect"] = json!(true);
    let route =
        WeightedDestination { destination: reviews(), weight: 1, headers: HeaderOperations::default(), rewrite: None };
    servers[2]["routes"][0]["routes"]["http"][0]["action"] = json!(HttpAction::Route(vec![route]));
    let open = with_rules(view(&[listener(80, &servers)], &[]));
    let world = World::new(&Ca::new(), open.clone());
    let get = |host: &str| format!("GET / HTTP/1.1\r\nhost: {host}\r\n\r\n");
    let check = |head: String, status: &str| {
        assert!(head[9..].starts_with(status) && head.matches("\r\nx-frame-options: DENY\r\n").count() == 1, "{head}");
    };
    for (request, status) in [
        (get("else.example"), "404"),
        (get("old.example"), "301"),
        (get("down.example"), "503"),
        (get("me@a.example"), "400"),
        (get("a.example\r\nno colon"), "400"),
        (get(&format!("a.example{}", "\r\na: 1".repeat(200))), "431"),
    ] {
        let mut stream = TcpStream::connect(world.at(80).await).await.unwrap();
        check(head_of(&mut stream, &request).await, status);
    }
    let mut reused = TcpStream::connect(world.at(80).await).await.unwrap();
    check(head_of(&mut reused, &get("a.example")).await, "200");
    check(head_of(&mut reused, &get("a.example\r\nno colon")).await, "400");

    let denying = configured(open, |config| config.inbound.authorization = vec![policy(json!("deny"), json!([]))]);
    world.views.send_replace(Arc::new(denying));
    let mut stream = TcpStream::connect(world.at(80).await).await.unwrap();
    check(head_of(&mut stream, &get("a.example")).await, "403");
}
