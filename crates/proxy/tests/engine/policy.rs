//! Policies of routes and destinations: retries, timeouts, faults, mirrors, limits, ejections, direct responses.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use http::{HeaderMap, Request, Response, StatusCode};
use http_body_util::BodyExt;
use mesh::model::*;
use proxy::calls::KeyFetch;
use proxy::http::body::{self, Body};
use proxy::outbound::ExplainRequest;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, mpsc};

use crate::world::*;

fn object(kind: &str) -> ObjectRef {
    ObjectRef { kind: kind.into(), namespace: "default".into(), name: "reviews".into() }
}

/// A rule that sends everything to `reviews`.
pub(crate) fn rule() -> HttpRule {
    HttpRule {
        origin: Origin { object: Arc::new(object("VirtualService")), path: "spec.http[0]".into(), name: None },
        matches: Vec::new(),
        action: HttpAction::Route(vec![to("reviews")]),
        rewrite: None,
        timeout: None,
        retry: None,
        fault: None,
        mirrors: Vec::new(),
        cors: None,
        external_auth: None,
        limits: None,
        sessions: None,
        unweighted: Vec::new(),
        headers: HeaderOperations::default(),
    }
}

pub(crate) fn destination(name: &str) -> Destination {
    Destination::new(Host::Cluster(service(name)), Some(PORT))
}

pub(crate) fn to(name: &str) -> WeightedDestination {
    WeightedDestination {
        destination: destination(name),
        weight: 1,
        headers: HeaderOperations::default(),
        rewrite: None,
    }
}

fn edits(set: &[(&str, &str)]) -> HeaderEdits {
    let set = set.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    HeaderEdits { set, ..HeaderEdits::default() }
}

/// The service `reviews` at these addresses, unmeshed.
pub(crate) fn unmeshed(at: &[SocketAddr]) -> ViewBuilder {
    let addresses: Vec<_> = at.iter().map(SocketAddr::ip).collect();
    ViewBuilder::cluster("east").endpoints("reviews", Protocol::Http, &addresses, at[0].port(), None)
}

pub(crate) fn routed(view: ViewBuilder, rule: HttpRule) -> ViewBuilder {
    view.configure("reviews", |config| {
        config.routes.push(Arc::new(HostRoutes {
            origin: object("VirtualService"),
            visible_to: Visibility::Everywhere,
            gateways: BTreeSet::from([MESH_GATEWAY.to_owned()]),
            http: vec![Arc::new(rule)],
            tls: Vec::new(),
            tcp: Vec::new(),
            wildcard: None,
        }));
    })
}

pub(crate) fn with_policy(view: ViewBuilder, policy: TrafficPolicy) -> ViewBuilder {
    view.configure("reviews", |config| {
        config.destinations.push(Arc::new(DestinationRules {
            origin: object("DestinationRule"),
            visible_to: Visibility::Everywhere,
            of_service: true,
            workload_selector: Labels::new(),
            policy: PortPolicies { any: Arc::new(policy), ports: BTreeMap::new() },
            subsets: BTreeMap::new(),
        }));
    })
}

/// An application that responds to its n-th request with this status and header `served: n`.
async fn statuses(status: impl Fn(u32) -> u16 + Clone + Send + Sync + 'static) -> (SocketAddr, Arc<AtomicU32>) {
    let calls = Arc::new(AtomicU32::new(0));
    let counted = calls.clone();
    let at = app_with(move |request| {
        let number = counted.fetch_add(1, Ordering::SeqCst) + 1;
        let mut response = Response::new(body::empty());
        *response.status_mut() = StatusCode::from_u16(status(number)).unwrap();
        response.headers_mut().insert("served", number.into());
        let attempt = request.headers().get("x-envoy-attempt-count").cloned();
        response.headers_mut().insert("attempt", attempt.unwrap_or_else(|| 0.into()));
        async move { response }
    })
    .await;
    (at, calls)
}

/// An application that responds only as often as the semaphore has permits.
pub(crate) async fn gated() -> (SocketAddr, Arc<Semaphore>, mpsc::UnboundedReceiver<()>) {
    let open = Arc::new(Semaphore::new(0));
    let (arrived, arrivals) = mpsc::unbounded_channel();
    let permits = open.clone();
    let at = app_with(move |_| {
        let (permits, arrived) = (permits.clone(), arrived.clone());
        async move {
            arrived.send(()).unwrap();
            permits.acquire().await.unwrap().forget();
            Response::new(body::full("done"))
        }
    })
    .await;
    (at, open, arrivals)
}

fn retry(on: &[RetryCondition], attempts: u32) -> Option<RetryPolicy> {
    let on = on.iter().copied().collect();
    let statuses = BTreeSet::new();
    Some(RetryPolicy {
        configured: true,
        attempts,
        on,
        statuses,
        backoff: Duration::from_millis(1),
        ..RetryPolicy::default()
    })
}

#[tokio::test]
async fn a_configured_policy_retries_a_post_and_sends_the_attempt_count() {
    let world = World::new();
    for (attempts, status, made, flags) in [(3, 200, 3, "-"), (1, 500, 2, "URX")] {
        let (app, calls) = statuses(|number| if number < 3 { 500 } else { 200 }).await;
        let rule = HttpRule { retry: retry(&[RetryCondition::FiveXx], attempts).map(Into::into), ..rule() };
        let client = Client::start(&world, routed(unmeshed(&[app]), rule));
        let response = client.http1("reviews", post("/", "body")).await;
        assert_eq!((response.status().as_u16(), calls.load(Ordering::SeqCst)), (status, made));
        assert_eq!(response.headers()["attempt"], made.to_string().as_str());
        assert!(response.headers().contains_key("x-envoy-upstream-service-time"));
        let record = client.records.lock()[0].clone();
        assert_eq!((record.attempts, record.flags), (made, flags));
        assert_eq!(record.route, "VirtualService default/reviews spec.http[0]");
        assert_eq!(record.upstream_cluster, "outbound|9080||reviews.default.svc.cluster.local");
    }
}

#[tokio::test]
async fn a_request_that_times_out_gets_504_and_an_attempt_that_times_out_is_retried() {
    let world = World::new();
    let (stuck, _closed, _arrivals) = gated().await;
    let slow = HttpRule { timeout: Some(Duration::from_millis(50)), ..rule() };
    let client = Client::start(&world, routed(unmeshed(&[stuck]), slow.clone()));
    let response = client.http1("reviews", get("/")).await;
    assert_eq!(response.status(), StatusCode::GATEWAY_TIMEOUT);
    assert_eq!(client.records.lock()[0].flags, "UT");
    let mut request = get("/");
    request.headers_mut().insert("content-type", "application/grpc".parse().unwrap());
    let response = client.http1("reviews", request).await;
    assert_eq!((response.status().as_u16(), &response.headers()["grpc-status"]), (200, &"14".parse().unwrap()));

    let (app, open, mut arrivals) = gated().await;
    let mut policy = retry(&[RetryCondition::GatewayError], 1).unwrap();
    // Ample for the second one, which gets a response at once.
    policy.per_try_timeout = Some(Duration::from_secs(2));
    let rule = HttpRule { timeout: None, retry: Some(policy.into()), ..slow };
    let client = Client::start(&world, routed(unmeshed(&[app]), rule));
    let opener = telemetry::spawn(async move {
        arrivals.recv().await.unwrap();
        arrivals.recv().await.unwrap();
        // Attempts that timed out still wait at the server.
        open.add_permits(10);
    });
    let response = client.http1("reviews", get("/")).await;
    opener.await.unwrap();
    assert_eq!(response.status(), StatusCode::OK);
    assert_eq!(client.records.lock()[0].attempts, 2);
}

#[tokio::test]
async fn a_body_that_takes_too_long_is_reset() {
    let world = World::new();
    let app = app_with(|_| async {
        let frames = tokio_stream::pending::<Result<http_body::Frame<bytes::Bytes>, body::BodyError>>();
        Response::new(http_body_util::StreamBody::new(frames).boxed_unsync())
    })
    .await;
    // Ample for the head, which comes at once.
    let timeout = Some(Duration::from_secs(2));
    let per_try = RetryPolicy { per_try_timeout: timeout, per_try_covers_body: true, ..RetryPolicy::default() };
    for rule in [HttpRule { timeout, ..rule() }, HttpRule { retry: Some(per_try.into()), ..rule() }] {
        let client = Client::start(&world, routed(unmeshed(&[app]), rule));
        let response = http1(client.capture("reviews").await, get("/")).await;
        assert_eq!(response.status(), StatusCode::OK);
        assert!(response.into_body().collect().await.is_err());
        assert_eq!(crate::blame::next_record(&client.records).await.flags, "UT");
    }
}

#[tokio::test]
async fn no_retry_comes_before_a_minimum_backoff() {
    let backoff = Duration::from_millis(200);
    let policy = RetryPolicy { backoff, backoff_is_minimum: true, ..retry(&[RetryCondition::FiveXx], 1).unwrap() };
    let (app, _) = statuses(|number| if number % 2 == 1 { 503 } else { 200 }).await;
    let client =
        Client::start(&World::new(), routed(unmeshed(&[app]), HttpRule { retry: Some(policy.into()), ..rule() }));
    for _ in 0..3 {
        let began = std::time::Instant::now();
        assert_eq!(client.http1("reviews", get("/")).await.status(), StatusCode::OK);
        assert!(began.elapsed() >= backoff, "retried after {:?}", began.elapsed());
    }
}

#[tokio::test]
async fn the_time_of_an_upload_is_not_taken_from_the_response() {
    const TIMEOUT: Duration = Duration::from_millis(200);
    let app = app_with(|request| async {
        request.into_body().collect().await.unwrap();
        Response::new(body::full("begun").with_trailers(std::future::pending()).map_frame(|it| it).boxed_unsync())
    })
    .await;
    let client = Client::start(&World::new(), routed(unmeshed(&[app]), HttpRule { timeout: Some(TIMEOUT), ..rule() }));
    let head = "POST / HTTP/1.1\r\nhost: a\r\nconnection: close\r\ncontent-length: 1\r\n\r\n";
    let mut upload = crate::wire::send(client.capture("reviews").await, head).await;
    tokio::time::sleep(2 * TIMEOUT).await;
    let uploaded = std::time::Instant::now();
    upload.write_all(b"a").await.unwrap();
    upload.read_to_end(&mut Vec::new()).await.unwrap();
    assert!(uploaded.elapsed() >= TIMEOUT, "cut off after {:?}", uploaded.elapsed());
}

#[tokio::test]
async fn faults_are_injected_and_flagged() {
    let world = World::new();
    let (app, calls) = statuses(|_| 200).await;
    let delay = DelayFault { share: FractionalPercent::ALL, delay: Duration::from_millis(60) };
    let abort = |with| AbortFault { share: FractionalPercent::ALL, with };
    type Case = (Option<DelayFault>, Option<AbortFault>, &'static str, u16, &'static str, u32);
    let cases: [Case; 5] = [
        (Some(delay), None, "", 200, "DI", 1),
        (None, Some(abort(AbortStatus::Http(418))), "", 418, "FI", 0),
        (Some(delay), Some(abort(AbortStatus::Http(500))), "", 500, "DI,FI", 0),
        (None, Some(abort(AbortStatus::Grpc(14))), "application/grpc", 200, "FI", 0),
        (None, Some(abort(AbortStatus::Grpc(14))), "", 503, "FI", 0),
    ];
    for (delay, abort, content, status, flags, reached) in cases {
        calls.store(0, Ordering::SeqCst);
        let rule = HttpRule { fault: Some(FaultInjection { delay, abort }), ..rule() };
        let client = Client::start(&world, routed(unmeshed(&[app]), rule));
        let mut request = get("/");
        if !content.is_empty() {
            request.headers_mut().insert("content-type", content.parse().unwrap());
        }
        let began = tokio::time::Instant::now();
        let response = client.http1("reviews", request).await;
        assert!(delay.is_none() || began.elapsed() >= Duration::from_millis(60));
        assert_eq!((response.status().as_u16(), calls.load(Ordering::SeqCst)), (status, reached), "{flags}");
        assert_eq!(client.records.lock()[0].flags, flags);
    }
}

#[tokio::test]
async fn a_mirror_gets_a_copy_with_the_body_under_another_name() {
    let world = World::new();
    let (sender, mut copies) = mpsc::unbounded_channel();
    let shadow = app_with(move |request| {
        let sender = sender.clone();
        async move {
            let host = str::from_utf8(request.headers()["host"].as_bytes()).unwrap().to_owned();
            let path = request.uri().path().to_owned();
            let body = request.into_body().collect().await.unwrap().to_bytes();
            sender.send((host, path, body)).unwrap();
            Response::new(body::empty())
        }
    })
    .await;
    let view = unmeshed(&[http_app("one").await]);
    let view = view.endpoints("shadow", Protocol::Http, &[shadow.ip()], shadow.port(), None);
    let mirrors =
        vec![Mirror { keeps_authority: false, destination: destination("shadow"), share: FractionalPercent::ALL }];
    let client = Client::start(&world, routed(view, HttpRule { mirrors, ..rule() }));
    let response = client.http1("reviews", post("/x", "hello")).await;
    assert_eq!(json(&response)["app"], "one");
    let copy = copies.recv().await.unwrap();
    let host = "reviews.default.svc.clusterset.local-shadow:9080".to_owned();
    assert_eq!(copy, (host, "/x".into(), "hello".into()));
}

#[tokio::test]
async fn requests_beyond_max_connections_and_max_pending_requests_overflow() {
    let world = World::new();
    let (app, open, mut arrivals) = gated().await;
    let pool = ConnectionPool { max_connections: Some(2), max_pending_requests: Some(1), ..ConnectionPool::default() };
    let policy = TrafficPolicy { pool, ..TrafficPolicy::default() };
    let client = Client::start(&world, with_policy(unmeshed(&[app]), policy));
    let at = client.capture("reviews").await;
    let send = || telemetry::spawn(async move { collect(http1(at, get("/")).await).await });
    let running = [send(), send()];
    arrivals.recv().await.unwrap();
    arrivals.recv().await.unwrap();
    // Two more: the second to arrive overflows.
    let (third, fourth) = (send(), send());
    let overflowed = tokio::select! {
        response = third => response.unwrap(),
        response = fourth => response.unwrap(),
    };
    assert_eq!(overflowed.status(), StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(overflowed.headers()["x-envoy-overloaded"], "true");
    assert_eq!(client.records.lock()[0].flags, "UO");
    open.add_permits(3);
    for request in running {
        assert_eq!(request.await.unwrap().status(), StatusCode::OK);
    }
}

#[tokio::test]
async fn connections_of_opaque_bytes_beyond_the_limit_are_closed_at_once() {
    let world = World::new();
    let (app, _open, _arrivals) = gated().await;
    let pool = ConnectionPool { max_connections: Some(1), ..ConnectionPool::default() };
    let view =
        ViewBuilder::cluster("east").endpoints("reviews", Protocol::TcpServerFirst, &[app.ip()], app.port(), None);
    let client = Client::start(&world, with_policy(view, TrafficPolicy { pool, ..TrafficPolicy::default() }));
    let at = client.capture("reviews").await;
    // Reads until it is closed, which may show at connect.
    let closed = || async move {
        let mut stream = TcpStream::connect(at).await?;
        stream.read(&mut [0; 1]).await
    };
    let closed = tokio::select! {
        one = closed() => one,
        two = closed() => two,
    };
    assert!(matches!(closed, Ok(0) | Err(_)), "{closed:?}");
    assert_eq!(client.records.lock()[0].flags, "UO");
}

#[tokio::test]
async fn the_circuit_opens_after_five_errors_and_closes_again() {
    let world = World::new();
    let (app, calls) = statuses(|number| if number <= 5 { 500 } else { 200 }).await;
    let outlier = OutlierDetection {
        interval: Duration::from_millis(50),
        // Longer than it takes to observe the ejection.
        base_ejection_time: Duration::from_secs(3),
        max_ejection_percent: 100,
        ..OutlierDetection::default()
    };
    let policy = TrafficPolicy { outlier: Some(outlier), ..TrafficPolicy::default() };
    let client = Client::start(&world, with_policy(unmeshed(&[app]), policy));
    for _ in 0..5 {
        assert_eq!(client.http1("reviews", get("/")).await.status(), 500);
    }
    let ejected = std::time::Instant::now();
    let response = client.http1("reviews", get("/")).await;
    assert_eq!((response.status().as_u16(), calls.load(Ordering::SeqCst)), (503, 5), "the circuit is open");
    assert_eq!(client.records.lock()[5].flags, "UH");
    assert!(client.outbound.endpoints().iter().any(|row| row.ejected && row.ejections == 1));
    let mut status = response.status();
    while status != 200 && ejected.elapsed() < Duration::from_secs(30) {
        tokio::time::sleep(Duration::from_millis(20)).await;
        status = client.http1("reviews", get("/")).await.status();
    }
    assert!(
        status == 200 && ejected.elapsed() >= Duration::from_millis(2900),
        "{status} after {:?}",
        ejected.elapsed()
    );
}

#[tokio::test]
async fn rules_redirect_and_respond_directly() {
    let world = World::new();
    let (app, calls) = statuses(|_| 200).await;
    let redirect = HttpAction::Redirect(Redirect {
        uri: Some("/new".into()),
        prefix_rewrite: None,
        authority: Some("elsewhere.example".into()),
        scheme: None,
        port: RedirectPort::AsRequested,
        status: 307,
    });
    let headers = HeaderOperations { request: HeaderEdits::default(), response: edits(&[("x-answer", "mine")]) };
    let client = Client::start(
        &world,
        routed(unmeshed(&[app]), HttpRule { action: redirect, headers: headers.clone(), ..rule() }),
    );
    let response = client.http1("reviews", get("/old")).await;
    assert_eq!(response.status(), 307);
    assert!(
        str::from_utf8(response.headers()["location"].as_bytes()).unwrap().contains("elsewhere.example"),
        "{response:?}"
    );
    assert_eq!(response.headers()["x-answer"], "mine");
    let direct = HttpAction::Direct(DirectResponse { status: 418, body: b"teapot".to_vec() });
    let client = Client::start(&world, routed(unmeshed(&[app]), HttpRule { action: direct, headers, ..rule() }));
    let response = client.http1("reviews", get("/")).await;
    assert_eq!((response.status().as_u16(), &response.body()[..]), (418, &b"teapot"[..]));
    assert_eq!(client.records.lock()[0].flags, "-");
    assert_eq!(calls.load(Ordering::SeqCst), 0);
}

#[tokio::test]
async fn a_request_without_a_route_is_answered_404() {
    let world = World::new();
    let (app, _) = statuses(|_| 200).await;
    let only = HttpMatch { uri: Some(StringMatch::Exact("/only".into())), ..HttpMatch::default() };
    let client = Client::start(&world, routed(unmeshed(&[app]), HttpRule { matches: vec![only], ..rule() }));
    assert_eq!(client.http1("reviews", get("/only")).await.status(), 200);
    assert_eq!(client.http1("reviews", get("/other")).await.status(), 404);
    assert_eq!(client.records.lock()[1].flags, "NR");
    let request = |path: &str| ExplainRequest {
        host: "reviews".into(),
        port: PORT,
        method: "GET".into(),
        path: path.into(),
        headers: HeaderMap::new(),
        sni: None,
    };
    let decision = client.outbound.explain(&request("/only")).await;
    assert!(decision.rule.is_some() && decision.denial().is_none(), "{decision:?}");
    assert_eq!(client.outbound.explain(&request("/other")).await.denial(), Some(Denial::NoRoute));
}

#[tokio::test]
async fn rules_rewrite_requests_and_responses() {
    let world = World::new();
    let rewrite = Some(Rewrite {
        full_path: None,
        uri: Some("/v2/".into()),
        authority: Some("other.example".into()),
        regex: None,
    });
    let prefix = HttpMatch { uri: Some(StringMatch::Prefix("/v1/".into())), ..HttpMatch::default() };
    let headers = HeaderOperations { request: edits(&[("x-in", "1")]), response: edits(&[("x-out", "2")]) };
    let mut drawn = to("reviews");
    drawn.headers.request = edits(&[("x-drawn", "3")]);
    let cors = Some(CorsPolicy {
        allow_origins: vec![StringMatch::Exact("https://good.example".into())],
        allow_methods: vec!["GET".into()],
        ..CorsPolicy::default()
    });
    let action = HttpAction::Route(vec![drawn]);
    let rule = HttpRule { matches: vec![prefix], rewrite, headers, action, cors, ..rule() };
    let client = Client::start(&world, routed(unmeshed(&[http_app("one").await]), rule));
    let mut request = get("/v1/x?y=1");
    request.headers_mut().insert("origin", "https://good.example".parse().unwrap());
    let response = client.http1("reviews", request).await;
    let seen = json(&response);
    assert_eq!((&seen["uri"], &seen["headers"]["host"]), (&"/v2/x?y=1".into(), &"other.example".into()));
    assert_eq!((&seen["headers"]["x-in"], &seen["headers"]["x-drawn"]), (&"1".into(), &"3".into()));
    assert_eq!(seen["headers"]["x-envoy-original-path"], "/v1/x?y=1");
    assert_eq!(response.headers()["x-out"], "2");
    assert_eq!(response.headers()["access-control-allow-origin"], "https://good.example");
    let preflight = Request::options("/v1/x")
        .header("origin", "https://good.example")
        .header("access-control-request-method", "GET")
        .body(body::empty());
    let response = client.http1("reviews", preflight.unwrap()).await;
    assert_eq!((response.status().as_u16(), response.body().len()), (200, 0));
    assert_eq!(response.headers()["access-control-allow-methods"], "GET");
}

#[tokio::test]
async fn a_header_value_hashes_to_one_endpoint() {
    let world = World::new();
    let mut apps = Vec::new();
    let (mut addresses, mut view) = (Vec::new(), ViewBuilder::cluster("east"));
    for name in ["one", "two", "three"] {
        let server =
            crate::world::Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app(name).await).await;
        addresses.push(server.ip);
        apps.push(server);
    }
    view = view.local("reviews", Protocol::Http, &addresses);
    let key = HashKey::Header("x-user".into());
    let balancer = Balancer::ConsistentHash { key, table: HashTable::Ring { minimum_size: 1024 } };
    let client = Client::start(&world, with_policy(view, TrafficPolicy { balancer, ..TrafficPolicy::default() }));
    let mut all = BTreeSet::new();
    // With so many, one endpoint for all of them would be a chance of one in 90 billion runs.
    for user in 0..24 {
        let mut seen = BTreeSet::new();
        for _ in 0..3 {
            let mut request = get("/");
            request.headers_mut().insert("x-user", user.into());
            seen.insert(json(&client.http1("reviews", request).await)["app"].as_str().unwrap().to_owned());
        }
        assert_eq!(seen.len(), 1, "user {user}");
        all.extend(seen);
    }
    assert!(all.len() > 1, "users spread");
}

#[tokio::test]
async fn the_proxy_itself_calls_services_and_fetches_documents() {
    let world = World::new();
    let app = app_with(|_: Request<Body>| async { Response::<Body>::new(body::full("{}")) }).await;
    let client = Client::start(&world, unmeshed(&[app]));
    let request = Request::get("http://reviews:9080/check").body(body::empty()).unwrap();
    let (calls, timeout) = (client.outbound.own_calls(), Duration::from_secs(5));
    let response =
        calls.call(&ProviderAddress::new(destination("reviews").host, PORT), request, timeout).await.unwrap();
    assert_eq!(response.into_body().collect().await.unwrap().to_bytes(), "{}");
    let how = &KeyFetch { owner: "default".into(), target: Some(CallTarget::Outside), root: None, timeout };
    assert_eq!(calls.fetch(&format!("http://{app}/keys"), how).await.unwrap(), "{}");
    let error = calls.fetch("ftp://x/", how).await.unwrap_err();
    assert_eq!(error.message, "ftp://x/: not an http or https URL");
}
