//! The limits of checks, in paused time. The fleet tests in `gateway_api_auth` have real authorizers.

use std::task::{Context, Waker};

use http::Response;
use http_body_util::{BodyExt, StreamBody};
use mesh::model::{Destination, Host};
use mesh::request::OwnCall;
use serde_json::json;
use tokio::time::Instant;

use super::*;
use crate::calls::CallTransport;
use crate::error::UpstreamError;
use crate::http::body::{self, BodyError};
use crate::io::stream::BoxFuture;

/// Allows everything, but never answers for the path `/stall`.
struct Authorizer;

impl CallTransport for Authorizer {
    fn send<'a>(
        &'a self,
        _: OwnCall<'a>,
        _: Option<&'a Host>,
        _: u16,
        request: Request<Body>,
    ) -> BoxFuture<'a, Result<Response<Body>, UpstreamError>> {
        match request.uri().path() {
            "/stall" => Box::pin(std::future::pending()),
            _ => Box::pin(std::future::ready(Ok(Response::new(body::empty())))),
        }
    }
}

async fn status(pending: &PendingChecks, owner: &str, path: &str, body: Body) -> u16 {
    let backend = Destination::new(Host::External("login.test".to_owned()), Some(80));
    let auth = serde_json::from_value(json!({"backend": backend, "body_max": 10})).unwrap();
    let downstream = DownstreamInfo {
        peer: None,
        certificate: None,
        local_identity: None,
        port: 80,
        source: None,
        remote_ip: None,
        destination_ip: None,
        sni: None,
        scheme: "http",
        doubts: mesh::request::Doubts::default(),
    };
    let calls = CallClient::new(Authorizer);
    let check = RouteCheck { auth: &auth, owner, timeout: None, tokens: &[], downstream, calls, pending };
    let mut request = Request::post(format!("http://shop.test{path}")).body(body).unwrap();
    check.admit(&mut request).await.map_or_else(|refusal| refusal.response.status().as_u16(), |_| 200)
}

/// Starts as many checks for the namespace `shop` as it may have.
fn fill<'a>(pending: &'a PendingChecks, path: &'a str, body: fn() -> Body) -> Vec<BoxFuture<'a, u16>> {
    let start = |_| {
        let mut check: BoxFuture<'a, u16> = Box::pin(status(pending, "shop", path, body()));
        assert!(check.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending());
        check
    };
    (0..PENDING_MAX).map(start).collect()
}

#[tokio::test(start_paused = true)]
async fn a_stalled_authorizer_holds_a_bounded_number_of_requests_of_its_own_namespace() {
    let pending = PendingChecks::default();
    let began = Instant::now();
    let mut stalled = fill(&pending, "/stall", body::empty);
    assert_eq!(status(&pending, "shop", "/", body::empty()).await, 403);
    assert_eq!(status(&pending, "blog", "/", body::empty()).await, 200);
    stalled.pop();
    assert_eq!(status(&pending, "shop", "/", body::empty()).await, 200, "a client that leaves frees its place");
    assert_eq!(began.elapsed(), Duration::ZERO);
    assert_eq!(stalled.remove(0).await, 403);
    assert_eq!(began.elapsed().as_secs(), 10);
}

#[tokio::test(start_paused = true)]
async fn stalled_uploads_keep_nobody_out_and_end() {
    let pending = PendingChecks::default();
    let endless = || StreamBody::new(tokio_stream::pending::<Result<http_body::Frame<_>, BodyError>>()).boxed_unsync();
    let mut stalled = fill(&pending, "/", endless);
    assert_eq!(status(&pending, "shop", "/", body::empty()).await, 200);
    assert_eq!(stalled.remove(0).await, 400);
}
