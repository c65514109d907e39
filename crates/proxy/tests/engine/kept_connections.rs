//! A server closes a kept connection while the next request is on its way.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use http::{Request, Response};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper_util::rt::TokioIo;
use mesh::model::Protocol;
use proxy::http::body;
use tokio::net::TcpListener;

use crate::world::*;

/// Echoes the body of the first request on each connection, and closes it at the second.
async fn closing_app() -> SocketAddr {
    let listener = TcpListener::bind((address(), 0)).await.unwrap();
    let at = listener.local_addr().unwrap();
    telemetry::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let is_used = Arc::new(AtomicBool::new(false));
            let respond = hyper::service::service_fn(move |request: Request<Incoming>| {
                let was_used = is_used.swap(true, Ordering::Relaxed);
                async move {
                    let body = request.into_body().collect().await.unwrap().to_bytes();
                    if was_used { Err(std::io::Error::other("closed")) } else { Ok(Response::new(Full::new(body))) }
                }
            });
            tokio::spawn(hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), respond));
        }
    });
    at
}

#[tokio::test]
async fn only_idempotent_requests_are_sent_again_even_without_retries() {
    let world = World::new();
    let app = closing_app().await;
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, app).await;
    let meshed = ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]);
    let unmeshed = ViewBuilder::cluster("east").endpoints("reviews", Protocol::Http, &[app.ip()], app.port(), None);
    for view in [meshed, unmeshed] {
        let client = Client::start(&world, view);
        for (method, text, status) in [("GET", "", 200), ("GET", "", 200), ("PUT", "abc", 200), ("POST", "abc", 503)] {
            let request = Request::builder().method(method).header("x-envoy-max-retries", 0).body(body::full(text));
            let response = client.http1("reviews", request.unwrap()).await;
            assert_eq!(response.status(), status, "{method}");
            assert!(status != 200 || response.body() == text);
        }
    }
}
