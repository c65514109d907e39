//! Traffic from `east/web` to the service that only `west` exports: every protocol, with the caller's authenticated
//! identity.

use std::sync::Arc;

use bytes::Bytes;
use fleet::call::{Call, CallProtocol, connect};
use multicluster_tests::{REVIEWS, SMALL, Scenario};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt};
use tokio::sync::{Barrier, Semaphore};
use tokio::task::JoinSet;

const WEB: &str = "spiffe://east.demo/ns/default/sa/web";

fn json_lines(body: &Bytes) -> Vec<Value> {
    let text = String::from_utf8_lossy(body);
    text.lines().map(|line| serde_json::from_str(line).unwrap_or_else(|error| panic!("{error}: {line}"))).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn http_and_grpc_cross_clusters_with_the_callers_identity() {
    let scenario = Scenario::up(SMALL).await;
    let answer = scenario.get("9080/hello?x=1").await;
    assert_eq!(
        (&answer["cluster"], &answer["pod"], &answer["path"], &answer["client_identity"], &answer["protocol"]),
        (&"west".into(), &"reviews-1".into(), &"/hello?x=1".into(), &WEB.into(), &"http/1.1".into()),
        "{answer}"
    );

    let mut forged = scenario.call("9080/");
    forged.header("x-forwarded-client-cert: By=x;URI=spiffe://east.demo/ns/default/sa/admin").unwrap();
    let reply = forged.send().await.unwrap();
    let answer: Value = serde_json::from_slice(&reply.body).unwrap();
    assert_eq!(answer["client_identity"], WEB);
    assert!(!reply.body.windows(8).any(|part| part == b"sa/admin"), "a forged identity survived: {answer}");
    let xfcc = answer["headers"]["x-forwarded-client-cert"].as_str().unwrap();
    assert!(xfcc.starts_with("By=spiffe://west.demo/ns/default/sa/reviews;Hash="), "{xfcc}");
    assert!(answer["headers"].get("x-isthmus-port").is_none(), "{answer}");

    let h2 = Call { protocol: CallProtocol::Http2, ..scenario.call("9091/two") }.send().await.unwrap();
    let answer: Value = serde_json::from_slice(&h2.body).unwrap();
    assert_eq!((&answer["protocol"], &answer["client_identity"]), (&"http/2".into(), &WEB.into()), "{answer}");

    for (method, messages) in [("Unary", 1), ("ServerStream", 3), ("BidiStream", 3)] {
        let call = Call {
            protocol: CallProtocol::Grpc,
            body: Bytes::from_static(b"hi"),
            ..scenario.call(&format!("9090/isthmus.echo.v1.Echo/{method}"))
        };
        let reply = call.send().await.unwrap_or_else(|error| panic!("{method}: {error:#}\n{}", scenario.logs()));
        assert_eq!(reply.grpc_status.as_ref().map(|(code, _)| *code), Some(0), "{method}: {reply:?}");
        let answers = json_lines(&reply.body);
        assert_eq!(answers.len(), messages, "{method}");
        assert_eq!(answers[0]["answer"]["client_identity"], WEB, "{method}");
    }

    let status = scenario.call("9080/status/418").send().await.unwrap();
    assert_eq!(status.status.unwrap(), 418, "an answer of the application stays what it is");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tcp_crosses_clusters_whichever_side_sends_first_and_half_closes() {
    let scenario = Scenario::up(SMALL).await;
    let proxy = scenario.proxy("east/web");

    // Server-first: nothing is sent until the greeting has arrived.
    let mut first = connect(proxy, REVIEWS, 9001).await.unwrap();
    let mut greeting = String::new();
    first.read_line(&mut greeting).await.unwrap();
    assert!(greeting.contains("reviews-1"), "{greeting}");

    // Half-close: the server's bytes still arrive after ours ended.
    let mut half = connect(proxy, REVIEWS, 9000).await.unwrap();
    half.write_all(b"ping").await.unwrap();
    half.shutdown().await.unwrap();
    let mut echoed = Vec::new();
    half.read_to_end(&mut echoed).await.unwrap();
    assert_eq!(echoed, b"ping");

    // 200 flows at once, each with bytes of its own. They open a few at a time: on a busy machine, 200 simultaneous
    // handshakes take longer than the time limit of one.
    let (opening, all_open) = (Arc::new(Semaphore::new(20)), Arc::new(Barrier::new(200)));
    let mut flows = JoinSet::new();
    for flow in 0..200_u32 {
        let (opening, all_open) = (opening.clone(), all_open.clone());
        flows.spawn(async move {
            let permit = opening.acquire().await.unwrap();
            let mut tunnel = connect(proxy, REVIEWS, 9000).await.unwrap_or_else(|error| panic!("flow {flow}: {error}"));
            tunnel.write_u32(flow).await.unwrap();
            assert_eq!(tunnel.read_u32().await.unwrap(), flow);
            drop(permit);
            all_open.wait().await;
            let sent: Vec<u8> = flow.to_be_bytes().repeat(4096);
            let mut received = vec![0; sent.len()];
            tunnel.write_all(&sent).await.unwrap();
            tunnel.read_exact(&mut received).await.unwrap();
            assert!(received == sent, "flow {flow} got other bytes");
        });
    }
    flows.join_all().await;
}
