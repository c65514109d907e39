//! Flows over an in-memory connection: data before the response, ends, resets, drain, limits.

use http::StatusCode;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
use tokio_util::sync::CancellationToken;

use super::*;

/// A connection whose server runs `handler` for every stream.
async fn connection<H, F>(drain: CancellationToken, handler: H) -> H2Client
where
    H: Fn(Incoming) -> F + Send + Sync + 'static,
    F: Future<Output = ()> + Send + 'static,
{
    let (client, server) = pipe();
    telemetry::spawn(async move { serve(server, &Settings::default(), drain, handler).await });
    H2Client::handshake(client, &Settings::default()).await.unwrap()
}

fn pipe() -> (DuplexStream, DuplexStream) {
    duplex(1 << 16)
}

async fn echo(incoming: Incoming) {
    let mut io = incoming.accept(Vec::new()).unwrap();
    let mut bytes = Vec::new();
    if io.read_to_end(&mut bytes).await.is_ok() {
        io.write_all(&bytes).await.unwrap();
        io.shutdown().await.unwrap();
    }
}

#[tokio::test]
async fn data_arrives_before_the_response() {
    let hbone = connection(CancellationToken::new(), |incoming: Incoming| async move {
        let (request, mut body, responder) = incoming.split();
        assert_eq!(request.uri().authority().unwrap().as_str(), "reviews.default:9080");
        assert_eq!(request.headers()["x-isthmus-port"], "9080");
        // The response depends on the data: it could never come if the data waited for it.
        let mut first = [0; 5];
        body.read_exact(&mut first).await.unwrap();
        let mut io = H2Io::join(body, responder.accept(Vec::new()).unwrap());
        io.write_all(&first).await.unwrap();
        io.shutdown().await.unwrap();
    })
    .await;
    let header = (http::HeaderName::from_static("x-isthmus-port"), http::HeaderValue::from_static("9080"));
    let Connecting { mut io, answer } = hbone.connect("reviews.default:9080", vec![header]).await.unwrap();
    io.write_all(b"early").await.unwrap();
    assert_eq!(answer.await.unwrap().status, StatusCode::OK);
    let mut received = String::new();
    io.read_to_string(&mut received).await.unwrap();
    assert_eq!(received, "early");
}

#[tokio::test]
async fn each_direction_ends_on_its_own() {
    let hbone = connection(CancellationToken::new(), echo).await;
    // Nobody polls for the response: the flow works nevertheless.
    let mut io = hbone.connect("a:1", Vec::new()).await.unwrap().io;
    assert_eq!(hbone.active_streams(), 1);
    io.write_all(b"half closed").await.unwrap();
    io.shutdown().await.unwrap();
    let mut received = String::new();
    io.read_to_string(&mut received).await.unwrap();
    assert_eq!(received, "half closed");
    drop(io);
    assert_eq!(hbone.active_streams(), 0);
}

/// Large frames are passed on as they are and small ones copied together, also where the windows cut them.
#[tokio::test]
async fn a_relayed_flow_arrives_whole_whatever_the_sizes_of_its_frames() {
    let far = connection(CancellationToken::new(), echo).await;
    let near = connection(CancellationToken::new(), move |incoming: Incoming| {
        let far = far.clone();
        async move {
            let mut upstream = far.connect("b:1", Vec::new()).await.unwrap().io;
            crate::io::copy::copy_bidirectional(&mut incoming.accept(Vec::new()).unwrap(), &mut upstream, None).await;
        }
    })
    .await;
    let mut io = near.connect("a:1", Vec::new()).await.unwrap().io;
    let sent: Vec<u8> = (0..5_000_000_u32).map(|number| (number % 251) as u8).collect();
    let mut rest = &sent[..];
    for size in [1_000, 70_000, 5_000, 32_768, 32_767, 300_000].into_iter().cycle() {
        let Some(piece) = rest.split_off(..size.min(rest.len())).filter(|piece| !piece.is_empty()) else { break };
        io.write_all(piece).await.unwrap();
    }
    io.shutdown().await.unwrap();
    let mut received = Vec::new();
    io.read_to_end(&mut received).await.unwrap();
    assert!(received == sent);
}

#[tokio::test]
async fn a_refusal_contains_its_headers_and_fails_reads() {
    let hbone = connection(CancellationToken::new(), |incoming: Incoming| async move {
        let header = (http::HeaderName::from_static("x-why"), http::HeaderValue::from_static("not-exported"));
        incoming.refuse(StatusCode::SERVICE_UNAVAILABLE, vec![header]);
    })
    .await;
    let Connecting { mut io, answer } = hbone.connect("a:1", Vec::new()).await.unwrap();
    let Err(ResponseError::Refused(parts)) = answer.await else { panic!("not refused") };
    assert_eq!((parts.status.as_u16(), &parts.headers["x-why"]), (503, &"not-exported".parse().unwrap()));
    assert!(io.read_u8().await.is_err());
}

#[tokio::test]
async fn a_dropped_flow_is_reset_and_never_looks_ended() {
    let (result_tx, mut results) = tokio::sync::mpsc::channel(1);
    let hbone = connection(CancellationToken::new(), move |incoming: Incoming| {
        let result_tx = result_tx.clone();
        async move {
            let mut io = incoming.accept(Vec::new()).unwrap();
            let mut bytes = Vec::new();
            result_tx.send(io.read_to_end(&mut bytes).await).await.unwrap();
        }
    })
    .await;
    let Connecting { mut io, answer } = hbone.connect("a:1", Vec::new()).await.unwrap();
    answer.await.unwrap();
    io.write_all(b"half a message").await.unwrap();
    drop(io);
    assert_eq!(results.recv().await.unwrap().unwrap_err().kind(), std::io::ErrorKind::ConnectionReset);
}

#[tokio::test]
async fn a_flow_dropped_before_its_response_is_reset_too() {
    let (result_tx, mut results) = tokio::sync::mpsc::channel(1);
    let hbone = connection(CancellationToken::new(), move |incoming: Incoming| {
        let result_tx = result_tx.clone();
        async move {
            let (_, _body, mut responder) = incoming.split();
            responder.abandoned().await;
            result_tx.send(()).await.unwrap();
        }
    })
    .await;
    let mut connecting = hbone.connect("a:1", Vec::new()).await.unwrap();
    // Even when the sending direction ended cleanly.
    connecting.io.shutdown().await.unwrap();
    drop(connecting);
    results.recv().await.unwrap();
}

#[tokio::test]
async fn bulk_respects_flow_control_both_ways() {
    let hbone = connection(CancellationToken::new(), |incoming: Incoming| async move {
        let io = incoming.accept(Vec::new()).unwrap();
        let (mut reader, mut writer) = io.split();
        tokio::io::copy(&mut reader, &mut writer).await.unwrap();
        writer.shutdown().await.unwrap();
    })
    .await;
    let io = hbone.connect("a:1", Vec::new()).await.unwrap().io;
    let (mut reader, mut writer) = io.split();
    let sent: Vec<u8> = (0..8_000_000u32).map(|i| (i % 251) as u8).collect();
    let expected = sent.clone();
    let sending = telemetry::spawn(async move {
        writer.write_all(&sent).await.unwrap();
        writer.shutdown().await.unwrap();
    });
    let mut received = Vec::new();
    reader.read_to_end(&mut received).await.unwrap();
    sending.await.unwrap();
    assert!(received == expected);
}

#[tokio::test]
async fn draining_refuses_new_flows_and_finishes_open_ones() {
    let drain = CancellationToken::new();
    let hbone = connection(drain.clone(), echo).await;
    let Connecting { mut io, answer } = hbone.connect("a:1", Vec::new()).await.unwrap();
    answer.await.unwrap();
    assert!(hbone.is_usable());
    drain.cancel();
    while hbone.is_usable() {
        tokio::task::yield_now().await;
    }
    assert!(hbone.connect("a:1", Vec::new()).await.is_err());
    io.write_all(b"still here").await.unwrap();
    io.shutdown().await.unwrap();
    let mut received = String::new();
    io.read_to_string(&mut received).await.unwrap();
    assert_eq!(received, "still here");
}

#[tokio::test(start_paused = true)]
async fn a_silent_peer_gets_no_new_flows_and_loses_its_open_ones_much_later() {
    let (client, server) = pipe();
    let hbone = H2Client::handshake(client, &Settings::default()).await.unwrap();
    let mut io = hbone.connect("a:1", Vec::new()).await.unwrap().io;
    let begun = tokio::time::Instant::now();
    hbone.silent().await;
    assert_eq!((begun.elapsed().as_secs(), hbone.is_usable(), hbone.is_closed()), (7, false, false));
    assert!(io.read_u8().await.is_err());
    assert_eq!(begun.elapsed().as_secs(), 122);
    drop(server);
}

#[tokio::test]
async fn a_get_streams_its_body() {
    let hbone = connection(CancellationToken::new(), |incoming: Incoming| async move {
        assert_eq!(incoming.request.uri().path(), "/isthmus/paths");
        let mut io = incoming.accept(Vec::new()).unwrap();
        io.write_all(b"event").await.unwrap();
        io.shutdown().await.unwrap();
    })
    .await;
    let mut body = hbone.get("/isthmus/paths").await.unwrap().into_body();
    assert_eq!(body.data().await.unwrap().unwrap(), &b"event"[..]);
}

#[tokio::test]
async fn what_is_not_http2_fails_the_handshake() {
    let (mut client, server) = pipe();
    client.write_all(b"GET / HTTP/1.1\r\nhost: a\r\n\r\n").await.unwrap();
    let served = serve(server, &Settings::default(), CancellationToken::new(), |_| async {}).await;
    assert!(matches!(served, Err(HandshakeError::Http2(_))));
}
