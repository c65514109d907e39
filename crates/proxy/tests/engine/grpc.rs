//! The differences for gRPC: local replies, errors in trailers, deadlines.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use http::{HeaderMap, Request, Response};
use http_body_util::BodyExt;
use mesh::model::*;
use proxy::http::{body, reply};

use crate::policy::{destination, routed, rule, unmeshed, with_policy};
use crate::world::*;

fn call(path: &str) -> Request<body::Body> {
    Request::post(path).header("content-type", "application/grpc").header("te", "trailers").body(body::empty()).unwrap()
}

#[tokio::test]
async fn direct_responses_have_the_status_in_the_head() {
    let world = World::new();
    let direct = |status| HttpAction::Direct(DirectResponse { status, body: b"not today".to_vec() });
    for (status, code) in [(403, "7"), (503, "14"), (200, "2")] {
        let app = http_app("one").await;
        let client = Client::start(&world, routed(unmeshed(&[app]), HttpRule { action: direct(status), ..rule() }));
        let response = client.http1("reviews", call("/a.B/C")).await;
        assert_eq!((response.status().as_u16(), response.body().len()), (200, 0));
        assert_eq!(response.headers()["grpc-status"], code);
        assert_eq!(response.headers()["grpc-message"], "not today");
        assert_eq!(client.records.lock()[0].grpc_status.as_deref(), Some(code));
    }
}

/// The exporter waits as long as the collector asks, which a retry on a lower layer would ignore.
#[tokio::test]
async fn an_own_call_to_an_unavailable_collector_is_sent_once() {
    let (world, calls) = (World::new(), Arc::new(AtomicU32::new(0)));
    let counted = calls.clone();
    let app = app_with(move |_| {
        counted.fetch_add(1, Ordering::SeqCst);
        async { reply::trailers_only(14, "busy") }
    });
    let client = Client::start(&world, unmeshed(&[app.await]));
    let (collector, request) = (ProviderAddress::new(destination("reviews").host, PORT), call("http://reviews/a.B/C"));
    let response = client.outbound.own_calls().call(&collector, request, Duration::from_secs(60)).await.unwrap();
    assert_eq!(response.headers()["grpc-status"], "14");
    assert_eq!(calls.load(Ordering::SeqCst), 1);
}

/// An application that responds with a message and this status in the trailers.
async fn app(status: impl Fn(u32) -> u32 + Clone + Send + Sync + 'static) -> std::net::SocketAddr {
    let calls = Arc::new(AtomicU32::new(0));
    app_with(move |_| {
        let status = status(calls.fetch_add(1, Ordering::SeqCst) + 1);
        async move {
            let mut trailers = HeaderMap::new();
            trailers.insert("grpc-status", status.into());
            let body = body::full("message").with_trailers(std::future::ready(Some(Ok(trailers)))).boxed_unsync();
            Response::builder().header("content-type", "application/grpc").body(body).unwrap()
        }
    })
    .await
}

#[tokio::test]
async fn errors_in_trailers_eject_an_endpoint_as_errors_in_heads_do() {
    let world = World::new();
    // INTERNAL is 500, NOT_FOUND is 404.
    for (status, ejected) in [(13, true), (5, false), (0, false)] {
        let app = app(move |_| status).await;
        let view = ViewBuilder::cluster("east").endpoints("reviews", Protocol::Grpc, &[app.ip()], app.port(), None);
        let outlier = Some(OutlierDetection { max_ejection_percent: 100, ..OutlierDetection::default() });
        let policy = TrafficPolicy { outlier, ..TrafficPolicy::default() };
        let client = Client::start(&world, with_policy(view, policy));
        let mut requests = http2(client.capture("reviews").await).await;
        for call_number in 0..5 {
            let mut request = call("http://reviews:9080/a.B/C");
            *request.version_mut() = http::Version::HTTP_2;
            let response = requests.send_request(request).await.unwrap();
            let body = response.into_body().collect().await.unwrap();
            assert_eq!(body.trailers().unwrap()["grpc-status"], status.to_string(), "call {call_number}");
        }
        // The outcome is known when the record is written.
        while client.records.lock().len() < 5 {
            tokio::task::yield_now().await;
        }
        assert_eq!(client.outbound.endpoints().iter().any(|row| row.ejected), ejected, "{status}");
    }
}

#[tokio::test]
async fn one_success_among_errors_in_trailers_keeps_an_endpoint() {
    let world = World::new();
    let app = app(|number| if number == 4 { 0 } else { 14 }).await;
    let view = ViewBuilder::cluster("east").endpoints("reviews", Protocol::Grpc, &[app.ip()], app.port(), None);
    let outlier = Some(OutlierDetection { max_ejection_percent: 100, ..OutlierDetection::default() });
    let policy = TrafficPolicy { outlier, ..TrafficPolicy::default() };
    let client = Client::start(&world, with_policy(view, policy));
    let recorded = async |number: usize| {
        while client.records.lock().len() < number {
            tokio::task::yield_now().await;
        }
    };
    // gRPC needs HTTP/2: HTTP/1.1 has no trailers after a body of known length.
    let mut requests = http2(client.capture("reviews").await).await;
    let mut send = async || {
        let mut request = call("http://reviews:9080/a.B/C");
        *request.version_mut() = http::Version::HTTP_2;
        requests.send_request(request).await.unwrap().into_body().collect().await.unwrap();
    };
    for number in 1..=8 {
        send().await;
        recorded(number).await;
    }
    assert!(!client.outbound.endpoints().iter().any(|row| row.ejected), "three, then four in a row");
    send().await;
    recorded(9).await;
    assert!(client.outbound.endpoints().iter().any(|row| row.ejected), "the fifth in a row");
}

#[tokio::test]
async fn a_client_sets_the_timeout() {
    let world = World::new();
    let app = app_with(|_| std::future::pending()).await;
    let long = HttpRule { timeout: Some(Duration::from_secs(60)), ..rule() };
    let client = Client::start(&world, routed(unmeshed(&[app]), long));
    let mut request = call("/a.B/C");
    request.headers_mut().insert("grpc-timeout", "50m".parse().unwrap());
    let response = client.http1("reviews", request).await;
    assert_eq!((response.status().as_u16(), &response.headers()["grpc-status"]), (200, &"14".parse().unwrap()));
    assert_eq!(client.records.lock()[0].flags, "UT");
}
