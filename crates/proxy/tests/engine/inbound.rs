//! Inbound policies: authorization, limits and external authorizers, by the identity of the client.

use std::sync::Arc;
use std::time::Duration;

use http::Request;
use http_body::Frame;
use http_body_util::{BodyExt, StreamBody};
use mesh::model::*;
use proxy::http::body;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::wire::{TEST_TIMEOUT, Topology, read_head, read_through, send};
use crate::world::{Server, *};

fn origin(kind: &str) -> Origin {
    let object = ObjectRef { kind: kind.into(), namespace: "default".into(), name: "x".into() };
    Origin { object: Arc::new(object), path: "spec.rules[0]".into(), name: None }
}

/// A policy of one rule.
fn rules(action: AuthorizationAction, from: Vec<SourceMatch>, to: Vec<OperationMatch>) -> Arc<AuthorizationRules> {
    let origin = origin("AuthorizationPolicy");
    let object = (*origin.object).clone();
    let rule = AuthorizationRule { origin, from, to, when: Vec::new() };
    Arc::new(AuthorizationRules { origin: object, action, rules: vec![rule], dry_run: false })
}

/// A policy with one condition.
pub(crate) fn when(action: AuthorizationAction, key: ConditionKey, value: ConditionValue) -> InboundPolicy {
    let mut policy = rules(action, Vec::new(), Vec::new());
    Arc::make_mut(&mut policy).rules[0]
        .when
        .push(Condition { key, values: AnyNot { any: vec![value], not: Vec::new() } });
    InboundPolicy { authorization: vec![policy], ..InboundPolicy::default() }
}

fn get_only(account: &str) -> Arc<AuthorizationRules> {
    let principals = AnyNot { any: vec![StringMatch::Suffix(format!("/sa/{account}"))], not: Vec::new() };
    let methods = AnyNot { any: vec![StringMatch::Exact("GET".into())], not: Vec::new() };
    let paths = AnyNot { any: vec![PathMatch::Text(StringMatch::Prefix("/api/".into()))], not: Vec::new() };
    let from = SourceMatch { principals, ..SourceMatch::default() };
    let to = OperationMatch { methods, paths, ..OperationMatch::default() };
    rules(AuthorizationAction::Allow, vec![from], vec![to])
}

fn governed(protocol: Protocol, inbound: InboundPolicy) -> ViewBuilder {
    let mut view = ViewBuilder::cluster("east").workload("reviews", protocol, MtlsMode::Permissive);
    let mut workload = view.0.workload.take().map(Arc::unwrap_or_clone).unwrap();
    workload.config = Arc::new(WorkloadConfig { inbound, ..WorkloadConfig::default() });
    view.0.workload = Some(Arc::new(workload));
    view
}

pub(crate) async fn server(world: &World, protocol: Protocol, inbound: InboundPolicy) -> Server {
    let app = http_app("reviews").await;
    let credentials = world.credentials("east", &id("east", "reviews"));
    Server::start(credentials, governed(protocol, inbound), app, address()).await
}

fn client(world: &World, server: &Server) -> Client {
    Client::start(world, ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]))
}

#[tokio::test]
async fn the_frontend_may_get_the_api_and_nobody_may_do_anything_else() {
    let world = World::new();
    let policy = InboundPolicy { authorization: vec![get_only("web")], ..InboundPolicy::default() };
    let server = server(&world, Protocol::Http, policy).await;
    let client = client(&world, &server);
    let cases = [
        (get("/api/x"), 200),
        (get("/other"), 403),
        (get("/api/../other"), 403),
        (get("/api/%2e%2e/other"), 403),
        (post("/api/x", "body"), 403),
    ];
    for (request, expected) in cases {
        let name = request.uri().to_string();
        let response = client.http1("reviews", request).await;
        assert_eq!(response.status(), expected, "{name}");
        if expected == 403 {
            assert_eq!(response.body(), "RBAC: access denied", "{name}");
        }
    }
    let plain = http1((server.ip, PORT).into(), get("/api/x")).await;
    assert_eq!(plain.status(), 403, "the client is not authenticated as the frontend");
    let records = server.records.lock();
    assert!(records.iter().any(|record| record.flags == "-" && record.status == 403));
    let named = "AuthorizationPolicy default/x spec.rules[0]";
    assert!(records.iter().flat_map(|record| &record.reasons).any(|reason| reason.to_string() == named));
}

#[tokio::test]
async fn a_sidecar_listener_sets_the_applications_address_and_connection_limits() {
    let world = World::new();
    let (other, held) = (http_app("other").await, Arc::new(tokio::sync::Notify::new()));
    let hold = held.clone();
    let slow = app_with(move |request| {
        let hold = hold.clone();
        async move {
            hold.notified().await;
            answer("slow", request)
        }
    })
    .await;
    let listener = |app: std::net::SocketAddr, pool| InboundListener {
        protocol: Protocol::Http,
        endpoint: Some(AppEndpoint::Loopback(app.port())),
        pool,
    };
    let policy = |listener| InboundPolicy {
        listeners: std::collections::BTreeMap::from([(PORT, listener)]),
        ..InboundPolicy::default()
    };
    let moved = server(&world, Protocol::Tcp, policy(listener(other, None))).await;
    let client = client(&world, &moved);
    assert_eq!(json(&client.http1("reviews", get("/")).await)["app"], "other");
    assert_eq!(json(&collect(http1((moved.ip, PORT).into(), get("/")).await).await)["app"], "other");
    let pool = ConnectionPool { max_connections: Some(1), max_pending_requests: Some(1), ..ConnectionPool::default() };
    let limited = server(&world, Protocol::Http, policy(listener(slow, Some(pool)))).await;
    let send = || async { collect(http1((limited.ip, PORT).into(), get("/")).await).await.status().as_u16() };
    let open = async {
        while limited.records.lock().is_empty() {
            tokio::task::yield_now().await;
        }
        // The second request begins when the first has ended.
        while limited.records.lock().len() < 3 {
            held.notify_one();
            tokio::task::yield_now().await;
        }
    };
    let (one, two, three, ()) = tokio::join!(send(), send(), send(), open);
    let mut statuses = [one, two, three];
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 200, 503]);
}

#[tokio::test]
async fn opaque_connections_are_refused_before_the_application_is_connected_to() {
    let world = World::new();
    let dialled = Arc::new(std::sync::atomic::AtomicU32::new(0));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (app, count) = (listener.local_addr().unwrap(), dialled.clone());
    telemetry::spawn(async move {
        while listener.accept().await.is_ok() {
            count.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        }
    });
    let policy = InboundPolicy { authorization: vec![get_only("web")], ..InboundPolicy::default() };
    let credentials = world.credentials("east", &id("east", "reviews"));
    let server = Server::start(credentials, governed(Protocol::Tcp, policy), app, address()).await;
    let mut stream = TcpStream::connect((server.ip, PORT)).await.unwrap();
    stream.write_all(b"hello").await.ok();
    let read = stream.read(&mut [0; 16]).await;
    assert!(read.map_or(true, |read| read == 0), "it is closed");
    assert_eq!(dialled.load(std::sync::atomic::Ordering::Relaxed), 0);
}

#[tokio::test]
async fn strict_refuses_plain_text() {
    let world = World::new();
    let origin = ObjectRef { kind: "PeerAuthentication".into(), namespace: "default".into(), name: "x".into() };
    let mtls = Some(PeerPolicyRule { origin, mode: MtlsMode::Strict });
    let server = server(&world, Protocol::Http, InboundPolicy { mtls, ..InboundPolicy::default() }).await;
    let mut stream = TcpStream::connect((server.ip, PORT)).await.unwrap();
    stream.write_all(b"GET / HTTP/1.1\r\nhost: reviews\r\n\r\n").await.ok();
    assert!(stream.read(&mut [0; 16]).await.map_or(true, |read| read == 0), "it is closed");
    assert_eq!(client(&world, &server).http1("reviews", get("/")).await.status(), 200);
}

#[tokio::test]
async fn a_rate_limit_counts_by_identity_and_reports_what_is_left() {
    let world = World::new();
    let limit = RateLimit {
        origin: origin("RateLimitPolicy"),
        matches: Vec::new(),
        descriptors: vec![Descriptor::Identity],
        requests: 2,
        per: Duration::from_secs(3600),
        burst: 2,
        shared: None,
    };
    let policy = InboundPolicy { rate_limits: vec![Arc::new(limit)], ..InboundPolicy::default() };
    let server = server(&world, Protocol::Http, policy).await;
    let client = client(&world, &server);
    for left in ["1", "0"] {
        let response = client.http1("reviews", get("/")).await;
        assert_eq!(
            (response.status().as_u16(), &response.headers()["x-ratelimit-remaining"]),
            (200, &left.parse().unwrap())
        );
    }
    let refused = client.http1("reviews", get("/")).await;
    assert_eq!(refused.status(), 429);
    assert!(refused.headers().contains_key("retry-after") && refused.headers().contains_key("ratelimit"));
    let other = http1((server.ip, PORT).into(), get("/")).await;
    assert_eq!(other.status(), 200, "another client has its own bucket");
    assert!(server.records.lock().iter().any(|record| record.flags == "RL"));
}

#[tokio::test]
async fn a_body_that_is_too_large_is_refused_with_and_without_content_length() {
    let world = World::new();
    let limit = |max_bytes| Arc::new(BodyLimit { origin: origin("RateLimitPolicy"), max_bytes });
    let policy = InboundPolicy { body_limits: vec![limit(1_000_000), limit(70_000)], ..InboundPolicy::default() };
    for protocol in [Protocol::Http, Protocol::Http2] {
        let server = server(&world, protocol, policy.clone()).await;
        let client = client(&world, &server);
        for (size, expected) in [(10, 200), (70_000, 200), (70_001, 413), (400_000, 413)] {
            let declared = Request::post("/").body(body::full(vec![b'x'; size])).unwrap();
            assert_eq!(client.http1("reviews", declared).await.status(), expected, "{protocol:?}: {size} declared");
            let chunks =
                vec![b'x'; size].chunks(8192).map(|chunk| Ok(Frame::data(chunk.to_vec().into()))).collect::<Vec<_>>();
            let chunked = Request::post("/").body(StreamBody::new(tokio_stream::iter(chunks)).boxed_unsync()).unwrap();
            assert_eq!(client.http1("reviews", chunked).await.status(), expected, "{protocol:?}: {size} in chunks");
        }
        let records = server.records.lock();
        let refused: Vec<_> = records.iter().filter(|record| record.status == 413).collect();
        assert_eq!(refused.len(), 4, "{protocol:?}: none of them was retried");
        assert!(refused.iter().all(|record| record.flags == "-" && record.error.as_deref().is_some()));
    }
}

/// The service `opa`, which is queried by HTTP.
fn authorizer(fail_open: bool) -> Arc<ExternalAuthorizer> {
    let exact = |text: &str| vec![StringMatch::Exact(text.into())];
    Arc::new(ExternalAuthorizer {
        name: "opa".into(),
        destination: ProviderAddress::new(Host::Cluster(service("opa")), PORT),
        timeout: Duration::from_secs(5),
        fail_open,
        status_on_error: 403,
        body: None,
        protocol: ExternalAuthorizerProtocol::Http {
            path_prefix: "/check".into(),
            include_request_headers: exact("x-ext-authz"),
            add_request_headers: Default::default(),
            upstream_headers: exact("x-checked"),
            downstream_headers_on_deny: exact("x-why"),
            downstream_headers_on_allow: Vec::new(),
        },
    })
}

/// A server whose view knows the service `opa`.
async fn server_with_authorizer(world: &World, inbound: InboundPolicy, opa: std::net::SocketAddr) -> Server {
    let view = governed(Protocol::Http, inbound).endpoints("opa", Protocol::Http, &[opa.ip()], opa.port(), None);
    Server::start(world.credentials("east", &id("east", "reviews")), view, http_app("reviews").await, address()).await
}

#[tokio::test]
async fn an_authorizer_is_queried_and_its_response_is_forwarded() {
    let world = World::new();
    let opa = app_with(|request| async move {
        let allowed = request.headers().get("x-ext-authz").is_some_and(|value| value == "allow");
        assert!(request.uri().path().starts_with("/check/"), "{}", request.uri());
        let status = if allowed { 200 } else { 418 };
        let response = http::Response::builder().status(status).header("x-checked", "yes").header("x-why", "because");
        response.body(body::full("no tea")).unwrap()
    })
    .await;
    let custom = |authorizer| InboundPolicy {
        authorization: vec![rules(AuthorizationAction::Custom(authorizer), Vec::new(), Vec::new())],
        ..InboundPolicy::default()
    };
    let server_one = server_with_authorizer(&world, custom(authorizer(false)), opa).await;
    let one = client(&world, &server_one);
    let request_with = |value: &str| Request::get("/a").header("x-ext-authz", value).body(body::empty()).unwrap();
    let allowed = one.http1("reviews", request_with("allow")).await;
    let reasons: Vec<String> =
        server_one.records.lock().iter().flat_map(|record| &record.reasons).map(ToString::to_string).collect();
    assert_eq!(allowed.status(), 200, "{reasons:?}");
    assert_eq!((allowed.status().as_u16(), json(&allowed)["headers"]["x-checked"].as_str()), (200, Some("yes")));
    let denied = one.http1("reviews", request_with("deny")).await;
    assert_eq!((denied.status().as_u16(), denied.body().as_ref()), (418, &b"no tea"[..]));
    assert_eq!(denied.headers()["x-why"], "because");
    for (fail_open, expected) in [(true, 200), (false, 403)] {
        // Nothing listens on port 1.
        let unreachable = "127.0.0.1:1".parse().unwrap();
        let server = server_with_authorizer(&world, custom(authorizer(fail_open)), unreachable).await;
        assert_eq!(
            client(&world, &server).http1("reviews", request_with("allow")).await.status(),
            expected,
            "{fail_open}"
        );
    }
}

/// An authorizer that fails open, and gets these additional headers and gives the client its cookies.
fn login_policy(additional: impl IntoIterator<Item = (String, String)>) -> InboundPolicy {
    let mut login = Arc::unwrap_or_clone(authorizer(true));
    if let ExternalAuthorizerProtocol::Http { add_request_headers, downstream_headers_on_allow, .. } =
        &mut login.protocol
    {
        add_request_headers.extend(additional);
        downstream_headers_on_allow.push(StringMatch::Exact("set-cookie".into()));
    }
    let authorization = vec![rules(AuthorizationAction::Custom(Arc::new(login)), Vec::new(), Vec::new())];
    InboundPolicy { authorization, ..InboundPolicy::default() }
}

#[tokio::test]
async fn a_client_cannot_make_an_authorizer_fail_open() {
    let world = World::new();
    let opa = app_with(|_| async { http::Response::builder().status(401).body(body::empty()).unwrap() }).await;
    let copies = (0..20).map(|copy| (format!("x-copy-{copy}"), "%QUERY_PARAM(a)%".to_owned()));
    let server = server_with_authorizer(&world, login_policy(copies), opa).await;
    for (value, expected) in [("b", 401), ("b%0D%0Ax-user:root", 403), (&"b".repeat(7000), 403)] {
        let status = http1((server.ip, PORT).into(), get(&format!("/?a={value}"))).await.status();
        assert_eq!(status, expected, "{value:.20}");
    }
}

#[tokio::test]
async fn a_sidecar_tells_an_authorizer_both_identities_and_returns_its_cookie_with_every_response() {
    let world = World::new();
    let opa = app_with(|request| async move {
        http::Response::builder().header("set-cookie", &request.headers()["x-ends"]).body(body::empty()).unwrap()
    })
    .await;
    let ends =
        [("x-ends".to_owned(), "%REQ(:scheme)% %DOWNSTREAM_PEER_URI_SAN% %DOWNSTREAM_LOCAL_URI_SAN%".to_owned())];
    let server = server_with_authorizer(&world, login_policy(ends), opa).await;
    let request = Request::get("/").header("x-forwarded-proto", "https").body(body::empty()).unwrap();
    let response = client(&world, &server).http1("reviews", request).await;
    assert_eq!(response.headers()["set-cookie"], format!("https {} {}", id("east", "web"), id("east", "reviews")));
    let upgrade = "GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n";
    let head = read_head(&mut send((server.ip, PORT).into(), upgrade).await).await;
    assert!(head.contains("set-cookie: http\r\n"), "{head}");
}

/// Sends bytes in plain text and reads until the end of the stream.
async fn exchange(server: &Server, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect((server.ip, PORT)).await.unwrap();
    stream.write_all(bytes).await.unwrap();
    let mut answer = Vec::new();
    // A reset counts as a response.
    let _ = stream.read_to_end(&mut answer).await;
    String::from_utf8_lossy(&answer).into_owned()
}

#[tokio::test]
async fn policies_match_the_normalised_host() {
    let world = World::new();
    let hosts = AnyNot { any: vec![StringMatch::Exact("internal.example".into())], not: Vec::new() };
    let to = OperationMatch { hosts, ..OperationMatch::default() };
    let authorization = vec![rules(AuthorizationAction::Deny, Vec::new(), vec![to])];
    let server = server(&world, Protocol::Http, InboundPolicy { authorization, ..InboundPolicy::default() }).await;
    let cases = [
        ("public.example", "200"),
        ("internal.example", "403"),
        ("INTERNAL.example.:80", "403"),
        ("me@internal.example", "400"),
    ];
    for (host, expected) in cases {
        let request = format!("GET / HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n");
        let answer = exchange(&server, request.as_bytes()).await;
        assert!(answer.starts_with(&format!("HTTP/1.1 {expected}")), "{host}: {answer}");
    }
}

#[tokio::test]
async fn a_rate_limit_of_a_path_counts_all_its_spellings() {
    let world = World::new();
    let uri = Some(StringMatch::Exact("/api".into()));
    let limit = RateLimit {
        origin: origin("RateLimitPolicy"),
        matches: vec![HttpMatch { uri, ..HttpMatch::default() }],
        descriptors: Vec::new(),
        requests: 1,
        per: Duration::from_secs(3600),
        burst: 1,
        shared: None,
    };
    let policy = InboundPolicy { rate_limits: vec![Arc::new(limit)], ..InboundPolicy::default() };
    let server = server(&world, Protocol::Http, policy).await;
    for (path, expected) in [("/api", 200), ("/%61pi", 429), ("/x/../api", 429), ("/other", 200)] {
        assert_eq!(http1((server.ip, PORT).into(), get(path)).await.status(), expected, "{path}");
    }
}

#[tokio::test]
async fn opaque_bytes_do_not_bypass_an_http_authorizer() {
    let world = World::new();
    let authorizer = ExternalAuthorizer {
        name: "opa".into(),
        destination: ProviderAddress::new(Host::External("opa.example".into()), 80),
        timeout: Duration::from_secs(1),
        fail_open: false,
        status_on_error: 403,
        body: None,
        protocol: ExternalAuthorizerProtocol::Http {
            path_prefix: String::new(),
            include_request_headers: Vec::new(),
            add_request_headers: Default::default(),
            upstream_headers: Vec::new(),
            downstream_headers_on_deny: Vec::new(),
            downstream_headers_on_allow: Vec::new(),
        },
    };
    let paths = AnyNot { any: vec![PathMatch::Text(StringMatch::Prefix("/admin".into()))], not: Vec::new() };
    let to = OperationMatch { paths, ..OperationMatch::default() };
    let authorization = vec![rules(AuthorizationAction::Custom(Arc::new(authorizer)), Vec::new(), vec![to])];
    let policy = InboundPolicy { authorization, ..InboundPolicy::default() };
    let request = b"fetch /admin HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
    let undeclared = server(&world, Protocol::Auto, policy.clone()).await;
    assert_eq!(exchange(&undeclared, request).await, "");
    assert!(
        exchange(&server(&world, Protocol::Tcp, policy).await, request).await.starts_with("HTTP/1.1"),
        "declared as opaque"
    );
}

fn with_rules(protocol: Protocol, authorization: Vec<Arc<AuthorizationRules>>) -> ViewBuilder {
    governed(protocol, InboundPolicy { authorization, ..InboundPolicy::default() })
}

async fn assert_closed(stream: &mut TcpStream) {
    assert!(tokio::time::timeout(TEST_TIMEOUT, stream.read_u8()).await.expect("it is closed").is_err());
}

/// A CONNECT tunnel through both sidecars: the client's end and the application's.
async fn tunnel(topology: &Topology) -> [TcpStream; 2] {
    let mut client = send(topology.entries[0], "CONNECT shop:8080 HTTP/1.1\r\n\r\n").await;
    let (mut app, _) = topology.accept().await;
    app.write_all(b"HTTP/1.0 200 Connection established\r\n\r\n").await.unwrap();
    assert!(read_head(&mut client).await.starts_with("HTTP/1.1 200"));
    [client, app]
}

#[tokio::test]
async fn a_new_authorizer_is_asked_once_about_an_open_tunnel() {
    let topology = Topology::start(Protocol::Http).await;
    let [mut client, mut app] = tunnel(&topology).await;
    let (asked, mut questions) = tokio::sync::mpsc::unbounded_channel();
    let opa = app_with(move |request| {
        let is_first = request.headers().contains_key("x-first");
        asked.send(is_first).unwrap();
        async move { http::Response::builder().status(if is_first { 200 } else { 403 }).body(body::empty()).unwrap() }
    })
    .await;
    let custom = |name: &str| {
        let mut named = ExternalAuthorizer { name: name.into(), ..Arc::unwrap_or_clone(authorizer(false)) };
        if let ExternalAuthorizerProtocol::Http { add_request_headers, .. } = &mut named.protocol {
            add_request_headers.extend([(format!("x-{name}"), "1".to_owned())]);
        }
        rules(AuthorizationAction::Custom(Arc::new(named)), Vec::new(), Vec::new())
    };
    let publish = |authorization| {
        let view =
            with_rules(Protocol::Http, authorization).endpoints("opa", Protocol::Http, &[opa.ip()], opa.port(), None);
        topology.server.view.send_replace(Arc::new(view.0));
    };

    publish(vec![custom("first")]);
    assert_eq!(tokio::time::timeout(TEST_TIMEOUT, questions.recv()).await, Ok(Some(true)));
    client.write_all(b"still open").await.unwrap();
    read_through(&mut app, "still open").await;

    publish(vec![custom("first"), custom("second")]);
    assert_closed(&mut client).await;
    assert_closed(&mut app).await;
    assert_eq!([questions.try_recv().ok(), questions.try_recv().ok()], [Some(false), None]);
}

#[tokio::test]
async fn a_policy_change_closes_a_busy_and_a_silent_connection_to_an_undeclared_port() {
    let (world, app) = (World::new(), tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap());
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Auto, app.local_addr().unwrap()).await;
    let _silent = send((server.ip, PORT).into(), "").await;
    let (mut of_silent, _) = app.accept().await.unwrap();
    let mut busy = send((server.ip, PORT).into(), [0; 64]).await;
    let (mut of_busy, _) = app.accept().await.unwrap();
    of_busy.read_u8().await.unwrap();
    telemetry::spawn(async move { tokio::io::copy(&mut tokio::io::repeat(0), &mut busy).await });

    let deny = rules(AuthorizationAction::Deny, Vec::new(), Vec::new());
    server.view.send_replace(Arc::new(with_rules(Protocol::Auto, vec![deny]).0));
    let received = tokio::time::timeout(TEST_TIMEOUT, tokio::io::copy(&mut of_busy, &mut tokio::io::sink())).await;
    assert!(received.expect("it is closed").is_err(), "a reset, so that the end does not look complete");
    assert_closed(&mut of_silent).await;
    let record = server.records.lock()[0].clone();
    assert_eq!((record.flags, &*record.response_code_details), ("-", "policy"));
    assert!(record.bytes_received > 0);
}

#[tokio::test]
async fn the_client_logs_a_denied_connection_as_denied() {
    let world = World::new();
    let authorization = vec![rules(AuthorizationAction::Deny, Vec::new(), Vec::new())];
    let server = server(&world, Protocol::Tcp, InboundPolicy { authorization, ..InboundPolicy::default() }).await;
    let client = Client::start(&world, ViewBuilder::cluster("east").local("reviews", Protocol::Tcp, &[server.ip]));
    assert_closed(&mut send(client.capture("reviews").await, "").await).await;
    let record = client.records.lock()[0].clone();
    assert_eq!((record.flags, &*record.response_code_details), ("-", "policy"), "{record:?}");
}

#[tokio::test]
async fn another_protocol_on_an_http_port_is_logged_with_the_service_and_the_port_name() {
    const POSTGRES_SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];
    let topology = Topology::start(Protocol::Http).await;
    for (at, records) in topology.entries.into_iter().zip([&topology.client.records, &topology.server.records]) {
        let mut response = Vec::new();
        send(at, POSTGRES_SSL_REQUEST).await.read_to_end(&mut response).await.unwrap();
        let record = records.lock()[0].clone();
        assert_eq!((record.flags, &record.service), ("DPE", &Some(service("a"))), "{record:?}");
        assert!(record.error.as_ref().is_some_and(|error| error.contains(r#"port 9080 (named "main")"#)), "{record:?}");
    }
}
