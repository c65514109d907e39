use http::{Request, Response};
use http_body_util::BodyExt;
use mesh::model::{CollectorProtocol, Host, ProviderAddress};
use tokio::sync::{mpsc, oneshot};

use super::delivery::{BACKOFF_FIRST, BACKOFF_MAX, RETRY_PERIOD, THROTTLE_MAX};
use super::*;
use crate::error::UpstreamError;
use crate::http::body::{self, Body};

const TIMEOUT: Duration = Duration::from_secs(10);

type Call = (Request<Body>, oneshot::Sender<Result<Response<Body>, UpstreamError>>);

/// A running exporter, and the requests that it sends.
fn start() -> (Exporter, mpsc::UnboundedReceiver<Call>) {
    let (exporter, (calls, received)) =
        (Exporter::new(Signal::Traces, Counter::default(), Family::default()), mpsc::unbounded_channel());
    telemetry::spawn(exporter.clone().run(Arc::new(move |_, request| {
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
    for _ in 0..=IN_FLIGHT_MAX {
        accept(calls.recv().await.unwrap()).await;
        assert!(began.elapsed() > TIMEOUT);
    }
    exporter.flush(TIMEOUT).await;
    assert_eq!(exporter.0.exported.get(), (1 + IN_FLIGHT_MAX + BATCH_MAX / BATCH_READY) as u64);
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
        (http(), response(500, None, b""), [0, 3, 0]),
        (CollectorProtocol::OtlpHttp { path: "/ ".into() }, response(200, None, b""), [0, 0, 3]),
        (CollectorProtocol::OtlpGrpc, response(200, Some(0), b"\0\0\0\0\x04\x0a\x02\x08\x02"), [1, 2, 0]),
        (CollectorProtocol::OtlpGrpc, response(200, Some(8), b""), [0, 3, 0]),
        (CollectorProtocol::OtlpGrpc, response(200, None, b"not gRPC"), [0, 3, 0]),
    ];
    for (protocol, response, expected) in cases {
        let ((exporter, mut calls), collector) = (start(), collector(1, protocol));
        (0..3).for_each(|_| push(&exporter, &collector, "item"));
        if let Some((_, respond)) = tokio::time::timeout(INTERVAL, calls.recv()).await.ok().flatten() {
            assert!(respond.send(response).is_ok());
        }
        assert!(tokio::time::timeout(RETRY_PERIOD, calls.recv()).await.is_err(), "the batch was sent again");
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

fn busy(retry_after: &str) -> Response<Body> {
    Response::builder().status(429).header("retry-after", retry_after).body(body::empty()).unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_collector_that_is_busy_for_a_moment_gets_nothing_meanwhile_and_everything_afterwards() {
    for (retry_after, delay) in [("3", Duration::from_secs(3)), ("86400", THROTTLE_MAX)] {
        let ((exporter, mut calls), began) = (start(), Instant::now());
        push(&exporter, &zipkin(1), "1");
        assert!(calls.recv().await.unwrap().1.send(Ok(busy(retry_after))).is_ok());
        assert!(tokio::time::timeout(INTERVAL, calls.recv()).await.is_err());
        let large = "x".repeat(BATCH_READY);
        push(&exporter, &zipkin(1), &large);
        push(&exporter, &zipkin(2), "2");
        assert_eq!((accept(calls.recv().await.unwrap()).await, began.elapsed()), ("[2]".into(), INTERVAL));
        let mut batches = Vec::new();
        for _ in 0..2 {
            batches.push(accept(calls.recv().await.unwrap()).await);
            assert!((delay..=delay + BACKOFF_FIRST).contains(&began.elapsed()), "{:?}", began.elapsed());
        }
        batches.sort();
        assert_eq!(batches, ["[1]".to_owned(), format!("[{large}]")]);
        exporter.flush(TIMEOUT).await;
        assert_eq!((exporter.0.exported.get(), dropped(&exporter, "rejected")), (3, 0));
    }
}

#[tokio::test(start_paused = true)]
async fn a_batch_is_retried_with_growing_delays_and_then_dropped_once() {
    for reason in ["unreachable", "rejected", "timeout"] {
        let ((exporter, mut calls), began) = (start(), Instant::now());
        push(&exporter, &zipkin(1), "1");
        let (mut failures, mut stalled, mut limit) = (Vec::<Instant>::new(), Vec::new(), BACKOFF_FIRST);
        while let Ok(Some((_, respond))) = tokio::time::timeout(RETRY_PERIOD, calls.recv()).await {
            if let Some(delay) = failures.last().map(Instant::elapsed) {
                assert!((limit / 2..=limit).contains(&delay), "{reason}: {delay:?} of at most {limit:?}");
                limit = BACKOFF_MAX.min(2 * limit);
            }
            failures.push(Instant::now() + if reason == "timeout" { TIMEOUT } else { Duration::ZERO });
            match reason {
                "unreachable" => assert!(respond.send(Err(UpstreamError::connect("refused"))).is_ok()),
                "rejected" => assert!(respond.send(Ok(busy("0"))).is_ok()),
                _ => stalled.push(respond),
            }
        }
        let late: Vec<_> = failures.iter().filter(|failed| **failed >= began + RETRY_PERIOD).collect();
        assert_eq!((late.len(), dropped(&exporter, reason), exporter.0.exported.get()), (1, 1, 0), "{reason}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_throttled_collector_holds_bounded_memory_and_does_not_delay_the_exit() {
    let ((exporter, mut calls), large) = (start(), "x".repeat(BATCH_READY - 1));
    push(&exporter, &zipkin(1), "1");
    assert!(calls.recv().await.unwrap().1.send(Ok(busy("100"))).is_ok());
    for _ in 0..20 {
        assert!(tokio::time::timeout(INTERVAL, calls.recv()).await.is_err());
        push(&exporter, &zipkin(1), &large);
    }
    assert_eq!(dropped(&exporter, "queue_full"), (20 - BATCH_MAX / BATCH_READY) as u64);
    let began = Instant::now();
    exporter.flush(INTERVAL).await;
    assert_eq!((began.elapsed(), calls.is_empty()), (INTERVAL, true));
}
