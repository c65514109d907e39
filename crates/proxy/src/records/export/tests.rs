use http_body_util::BodyExt;
use mesh::model::{CollectorProtocol, Host, ProviderAddress};
use tokio::sync::{mpsc, oneshot};

use super::*;
use crate::http::body;

const TIMEOUT: Duration = Duration::from_secs(10);

type Call = (Request<Body>, oneshot::Sender<Result<Response<Body>, UpstreamError>>);

/// A running exporter, and the requests that it sends.
fn start() -> (Exporter, mpsc::UnboundedReceiver<Call>) {
    let (exporter, (calls, received)) =
        (Exporter::new(Signal::Traces, Counter::default(), Family::default()), mpsc::unbounded_channel());
    tokio::spawn(exporter.clone().run(Arc::new(move |_, request| {
        let (respond, response) = oneshot::channel();
        calls.send((request, respond)).unwrap();
        Box::pin(async { response.await.unwrap() })
    })));
    (exporter, received)
}

fn collector(port: u16, protocol: CollectorProtocol) -> Collector {
    let destination = ProviderAddress::new(Host::External("collector.example".into()), port);
    Collector { destination, protocol, headers: [("api-key".into(), "secret".into())].into(), timeout: TIMEOUT }
}

fn zipkin(port: u16) -> Collector {
    collector(port, CollectorProtocol::Zipkin { path: "/api/v2/spans".into() })
}

fn push(exporter: &Exporter, collector: &Collector, item: &str) {
    exporter.push(collector, b"", |batch| batch.extend(item.bytes().chain(*b",")));
}

async fn accept((request, respond): Call) -> String {
    let bytes = request.into_body().collect().await.unwrap().to_bytes();
    assert!(respond.send(Ok(Response::new(body::empty()))).is_ok());
    String::from_utf8(bytes.to_vec()).unwrap()
}

fn dropped(exporter: &Exporter, reason: &'static str) -> u64 {
    exporter.0.dropped.get_or_create(&DropLabels { reason }).get()
}

#[tokio::test(start_paused = true)]
async fn the_first_item_is_sent_at_once_and_later_ones_once_in_each_interval() {
    let ((exporter, mut calls), began) = (start(), Instant::now());
    push(&exporter, &zipkin(1), "1");
    let first = calls.recv().await.unwrap();
    assert_eq!(first.0.uri(), "http://collector.example:1/api/v2/spans");
    assert_eq!(first.0.headers()["api-key"], "secret");
    assert_eq!((accept(first).await, began.elapsed()), ("[1]".into(), Duration::ZERO));
    ["2", "3"].iter().for_each(|item| push(&exporter, &zipkin(1), item));
    assert_eq!((accept(calls.recv().await.unwrap()).await, began.elapsed()), ("[2,3]".into(), INTERVAL));
}

#[tokio::test(start_paused = true)]
async fn a_flush_sends_at_once_and_waits_for_the_response() {
    let ((exporter, mut calls), began) = (start(), Instant::now());
    push(&exporter, &zipkin(1), "1");
    accept(calls.recv().await.unwrap()).await;
    push(&exporter, &zipkin(1), "2");
    let ((), sent) = tokio::join!(exporter.flush(TIMEOUT), async { accept(calls.recv().await.unwrap()).await });
    assert_eq!((sent, exporter.0.exported.get(), began.elapsed()), ("[2]".into(), 2, Duration::ZERO));
}

#[tokio::test(start_paused = true)]
async fn a_stalled_collector_holds_bounded_memory_and_delays_no_other_collector() {
    let ((exporter, mut calls), began) = (start(), Instant::now());
    let (large, mut stalled) = ("x".repeat(BATCH_READY - 1), Vec::new());
    for _ in 0..IN_FLIGHT_MAX {
        push(&exporter, &zipkin(1), &large);
        stalled.push(calls.recv().await.unwrap());
    }
    (0..100).for_each(|_| push(&exporter, &zipkin(1), &large));
    assert_eq!(dropped(&exporter, "queue_full"), (100 - BATCH_MAX / BATCH_READY) as u64);
    push(&exporter, &zipkin(2), "1");
    assert_eq!((accept(calls.recv().await.unwrap()).await, began.elapsed()), ("[1]".into(), Duration::ZERO));
    accept(calls.recv().await.unwrap()).await;
    assert_eq!(began.elapsed(), TIMEOUT);
    exporter.flush(TIMEOUT).await;
    assert_eq!((dropped(&exporter, "timeout"), exporter.0.exported.get()), (IN_FLIGHT_MAX as u64, 9));
}

#[tokio::test(start_paused = true)]
async fn every_item_is_counted_as_the_response_says() {
    let http = || CollectorProtocol::OtlpHttp { path: "/v1/traces".into() };
    let response = |status: u16, grpc: Option<u16>, bytes: &'static [u8]| {
        let mut response = Response::builder().status(status).body(body::full(bytes)).unwrap();
        response
            .headers_mut()
            .extend(grpc.map(|code| ("grpc-status".parse::<http::HeaderName>().unwrap(), code.into())));
        Ok(response)
    };
    let cases = [
        (http(), response(200, None, b""), [3, 0, 0]),
        (http(), response(200, None, b"\x0a\x02\x08\x01"), [2, 1, 0]),
        (http(), response(200, None, b"\x0a\x02\x08\x7f"), [0, 3, 0]),
        (http(), response(503, None, b""), [0, 3, 0]),
        (http(), Err(UpstreamError::connect("refused")), [0, 0, 3]),
        (CollectorProtocol::OtlpGrpc, response(200, Some(0), b"\0\0\0\0\x04\x0a\x02\x08\x02"), [1, 2, 0]),
        (CollectorProtocol::OtlpGrpc, response(200, Some(8), b""), [0, 3, 0]),
        (CollectorProtocol::OtlpGrpc, response(200, None, b"not gRPC"), [0, 3, 0]),
    ];
    for (protocol, response, expected) in cases {
        let ((exporter, mut calls), collector) = (start(), collector(1, protocol));
        (0..3).for_each(|_| push(&exporter, &collector, "item"));
        assert!(calls.recv().await.unwrap().1.send(response).is_ok());
        exporter.flush(TIMEOUT).await;
        let counts = [exporter.0.exported.get(), dropped(&exporter, "rejected"), dropped(&exporter, "unreachable")];
        assert_eq!(counts, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn collectors_of_earlier_configurations_give_way_once_they_are_idle() {
    let (exporter, mut calls) = start();
    (0..=COLLECTORS_MAX as u16).for_each(|port| push(&exporter, &zipkin(port), "1"));
    assert_eq!(dropped(&exporter, "queue_full"), 1);
    for _ in 0..COLLECTORS_MAX {
        accept(calls.recv().await.unwrap()).await;
    }
    exporter.flush(TIMEOUT).await;
    push(&exporter, &zipkin(100), "2");
    assert_eq!(accept(calls.recv().await.unwrap()).await, "[2]");
}
