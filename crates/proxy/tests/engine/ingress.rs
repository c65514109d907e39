//! The effects of a request's context: at a gateway, from which client, to an unknown address.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use http::{Request, Response};
use http_body_util::BodyExt;
use mesh::model::*;
use mesh::request::*;
use proxy::http::body::{self, Body};
use proxy::outbound::{PolicyVerdict, RequestContext};
use proxy::records::access::Reporter;
use proxy::request::{Entry, Sender};
use serde_json::json;

use crate::policy::{routed, rule, with_policy};
use crate::world::{Server, *};

const XFCC: &str = "x-forwarded-client-cert";

fn object(kind: &str) -> ObjectRef {
    ObjectRef { kind: kind.into(), namespace: "default".into(), name: "gw".into() }
}

/// A gateway whose port 80 routes to `reviews`.
fn edge(view: ViewBuilder, rule: HttpRule) -> ViewBuilder {
    let routes = HostRoutes {
        origin: object("VirtualService"),
        visible_to: Visibility::Everywhere,
        gateways: BTreeSet::from(["default/gw".to_owned()]),
        http: vec![Arc::new(rule)],
        tls: Vec::new(),
        tcp: Vec::new(),
        wildcard: None,
    };
    let server = json!({
        "origin": {"object": object("Gateway"), "path": "spec.servers[0]"},
        "gateway": "default/gw",
        "protocol": "http",
        "hosts": [{"host": "*"}],
        "routes": [{"host": "*", "routes": routes}],
    });
    let gateway = json!({"listeners": [{"port": 80, "target_port": 0, "servers": [server]}]});
    let gateway = Some(serde_json::from_value(gateway).unwrap());
    let mut view = view.workload("edge", Protocol::Http, MtlsMode::Permissive);
    let mut workload = view.0.workload.take().map(Arc::unwrap_or_clone).unwrap();
    workload.config = Arc::new(WorkloadConfig { gateway, ..WorkloadConfig::default() });
    view.0.workload = Some(Arc::new(workload));
    view
}

fn ingress() -> RequestContext {
    RequestContext {
        udp: false,
        port: 80,
        source: ([192, 0, 2, 7], 40000).into(),
        remote_ip: None,
        destination_ip: None,
        sni: None,
        scheme: "https",
        connection_scheme: "https",
        peer: None,
        certificate: None,
        policy_verdict: PolicyVerdict::default(),
        claims: None,
    }
}

/// Passes a request to the outbound engine as an edge gateway does after its policies.
async fn through(gateway: &Client, request: Request<Body>, context: RequestContext) -> Response<Body> {
    let rules = HeadRules::for_clients(PathNormalization::default());
    let entry = Entry { reporter: Reporter::Source, rules, sender: Sender::TrustedProxy };
    let started = proxy::request::start(request, entry, &recorder().0, || None, |_| ()).unwrap();
    gateway.outbound.gateway_request(started, context, true).await
}

async fn whole(response: Response<Body>) -> Response<bytes::Bytes> {
    let (head, body) = response.into_parts();
    Response::from_parts(head, body.collect().await.unwrap().to_bytes())
}

#[tokio::test]
async fn the_xfcc_of_an_edge_gateway_reaches_the_application_before_the_sidecars_own_element() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    let view = ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]);
    let gateway = Client::start_with_view(world.credentials("east", &id("east", "edge")), edge(view, rule()));
    let request = || Request::get("http://shop.example/").header("x-isthmus-port", "22");
    let forwarded = "Hash=01;Subject=\"CN=a,O=b\";URI=spiffe://outside/x";
    let stamped = request().header(XFCC, forwarded).body(body::empty()).unwrap();
    let seen = json(&whole(through(&gateway, stamped, ingress()).await).await);
    let xfcc = seen["headers"][XFCC].as_str().unwrap();
    let own = xfcc.strip_prefix(&format!("{forwarded},By=spiffe://east.demo/ns/default/sa/reviews;Hash=")).unwrap();
    assert!(own.ends_with(";URI=spiffe://east.demo/ns/default/sa/edge"), "{xfcc}");
    // The edge asserts no client: the header has only the gateway itself.
    let bare = request().body(body::empty()).unwrap();
    let seen = json(&whole(through(&gateway, bare, ingress()).await).await);
    assert!(seen["headers"][XFCC].as_str().unwrap().starts_with("By="), "{seen}");
}

#[tokio::test]
async fn claims_of_a_verified_token_select_the_route_and_outside_clients_cannot_set_overrides() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    let view = ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]);
    let wanted = ClaimMatch { path: vec!["group".into()], value: StringMatch::Exact("admin".into()) };
    let admins = HttpRule { matches: vec![HttpMatch { claims: vec![wanted], ..HttpMatch::default() }], ..rule() };
    let gateway = Client::start_with_view(world.credentials("east", &id("east", "edge")), edge(view, admins));
    let request = || {
        let request = Request::get("http://shop.example/").header("x-envoy-upstream-rq-timeout-ms", "1");
        request.body(body::empty()).unwrap()
    };
    for (claims, status) in [(json!({"group": ["dev", "admin"]}), 200), (json!({"group": "dev"}), 404)] {
        let claims = Some(Arc::new(Claims { all: claims.as_object().unwrap().clone() }));
        let ingress = RequestContext { claims, ..ingress() };
        let response = whole(through(&gateway, request(), ingress).await).await;
        assert_eq!(response.status(), status);
        if status == 200 {
            assert!(json(&response)["headers"].get("x-envoy-upstream-rq-timeout-ms").is_none(), "{response:?}");
        }
    }
    assert_eq!(through(&gateway, request(), ingress()).await.status(), 404, "there is no token");
}

#[tokio::test]
async fn rules_of_a_gateway_match_the_path_that_the_application_gets() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    let view = ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]);
    let public = HttpMatch { uri: Some(StringMatch::Prefix("/public/".into())), ..HttpMatch::default() };
    let rule = HttpRule { matches: vec![public], ..rule() };
    let gateway = Client::start_with_view(world.credentials("east", &id("east", "edge")), edge(view, rule));
    for (path, expected) in [
        ("/public/a?x=/../y", Some("/public/a?x=/../y")),
        ("/x/../public/a", Some("/public/a")),
        ("/public/../admin", None),
        ("/public/%2e%2E/admin", None),
    ] {
        let request = Request::get(format!("http://shop.example{path}")).body(body::empty()).unwrap();
        let response = whole(through(&gateway, request, ingress()).await).await;
        let seen = (response.status() == 200).then(|| json(&response)["uri"].as_str().unwrap().to_owned());
        assert_eq!(seen.as_deref(), expected, "{path}");
    }
}

#[tokio::test]
async fn header_rules_of_a_sidecar_cannot_forge_who_the_client_is() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    let set = BTreeMap::from([(XFCC.to_owned(), "URI=spiffe://forged".to_owned())]).into_iter().collect();
    let mut forging = rule();
    forging.headers.request = HeaderEdits { set, ..HeaderEdits::default() };
    let view = ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]);
    let client = Client::start(&world, routed(view, forging));
    let seen = json(&client.http1("reviews", get("/")).await);
    let xfcc = seen["headers"][XFCC].as_str().unwrap();
    assert!(xfcc.starts_with("By=") && !xfcc.contains("forged"), "{xfcc}");
}

#[tokio::test]
async fn a_client_address_hashes_to_one_endpoint() {
    let world = World::new();
    let (mut addresses, mut servers) = (Vec::new(), Vec::new());
    for name in ["one", "two", "three"] {
        let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app(name).await).await;
        addresses.push(server.ip);
        servers.push(server);
    }
    let table = HashTable::Ring { minimum_size: 1024 };
    let balancer = Balancer::ConsistentHash { key: HashKey::SourceIp, table };
    let view = ViewBuilder::cluster("east").local("reviews", Protocol::Http, &addresses);
    let client = Client::start(&world, with_policy(view, TrafficPolicy { balancer, ..TrafficPolicy::default() }));
    let mut all = BTreeSet::new();
    // With so many, one endpoint for all of them would be a chance of one in 90 billion runs.
    for last in 1..25 {
        let source: SocketAddr = ([192, 0, 2, last], 40000).into();
        let at = client.capture_as(service("reviews").clusterset_host(), Some(source)).await;
        let mut seen = BTreeSet::new();
        for _ in 0..3 {
            seen.insert(json(&collect(http1(at, get("/")).await).await)["app"].as_str().unwrap().to_owned());
        }
        assert_eq!(seen.len(), 1, "{source}");
        all.extend(seen);
    }
    assert!(all.len() > 1, "clients spread");
}

#[tokio::test]
async fn at_an_unknown_address_a_request_is_routed_by_its_host() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    let elsewhere: IpAddr = address();
    let _ = app_at((elsewhere, PORT).into(), |request| async move { answer("elsewhere", request) }).await;
    let view = ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]);
    let client = Client::start(&world, view);
    let at = client.capture_to(elsewhere.to_string()).await;
    let cases =
        [("reviews", "one"), ("reviews.default:80", "one"), ("www.example", "elsewhere"), ("none", "elsewhere")];
    for (host, expected) in cases {
        let mut request = get("/");
        request.headers_mut().insert("host", host.parse().unwrap());
        assert_eq!(json(&collect(http1(at, request).await).await)["app"], expected, "{host}");
    }
    let records = client.records.lock();
    assert!(records[0].mutual_tls && !records[2].mutual_tls);
}

#[tokio::test]
async fn a_gateway_speaks_http1_to_a_port_without_a_protocol_unless_told_otherwise() {
    let (world, app) = (World::new(), http_app("legacy").await);
    let view = ViewBuilder::cluster("east").endpoints("reviews", Protocol::Auto, &[app.ip()], app.port(), None);
    let cases = [
        (ConnectionPool::default(), "text/html", "HTTP/1.1"),
        (ConnectionPool::default(), "application/grpc", "HTTP/2.0"),
        (ConnectionPool { use_client_protocol: true, ..ConnectionPool::default() }, "text/html", "HTTP/2.0"),
        (ConnectionPool { upgrade_to_http2: Some(true), ..ConnectionPool::default() }, "text/html", "HTTP/2.0"),
    ];
    for (pool, content_type, expected) in cases {
        let view = with_policy(view.clone(), TrafficPolicy { pool, ..TrafficPolicy::default() });
        let gateway = Client::start_with_view(world.credentials("east", &id("east", "edge")), edge(view, rule()));
        let request = Request::get("https://shop.example/").version(http::Version::HTTP_2);
        let request = request.header("content-type", content_type).body(body::empty()).unwrap();
        let seen = json(&whole(through(&gateway, request, ingress()).await).await);
        assert_eq!(seen["version"], expected, "{content_type}");
    }
}

#[tokio::test]
async fn only_a_trusted_gateway_reports_the_address_of_a_client() {
    let world = World::new();
    let office = ConditionValue::Block("192.0.2.0/24".parse().unwrap());
    let mut policy = crate::inbound::when(AuthorizationAction::Allow, ConditionKey::RemoteIp, office);
    policy.trusted_proxy_namespaces.insert("edge".into());
    let server = crate::inbound::server(&world, Protocol::Http, policy).await;
    let view = |protocol| ViewBuilder::cluster("east").local("reviews", protocol, &[server.ip]);
    let request = || {
        let request = Request::get("/").header("host", "reviews").header("x-forwarded-for", "192.0.2.7");
        request.header("x-isthmus-gateway", "http").header("x-isthmus-client", "192.0.2.7")
    };
    for (cluster, namespace, status) in [
        ("east", "istio-system", 200),
        ("west", "istio-system", 200),
        ("east", "default", 200),
        ("east", "edge", 200),
        ("east", "team", 403),
    ] {
        let identity = format!("spiffe://{cluster}.demo/ns/{namespace}/sa/edge").parse().unwrap();
        let gateway =
            Client::start_with_view(world.credentials(cluster, &identity), edge(view(Protocol::Http), rule()));
        // An upgrade travels in a flow of its own.
        for request in [request(), request().header("connection", "upgrade").header("upgrade", "websocket")] {
            let response = through(&gateway, request.body(body::empty()).unwrap(), ingress()).await;
            assert_eq!(response.status(), status, "{identity}");
        }
    }
    let sidecars = [Protocol::Http, Protocol::Tcp].map(|protocol| Client::start(&world, view(protocol)));
    for at in [sidecars[0].capture("reviews").await, sidecars[1].capture("reviews").await, (server.ip, PORT).into()] {
        assert_eq!(http1(at, request().body(body::empty()).unwrap()).await.status(), 403, "{at}");
    }
}

#[tokio::test]
async fn a_rewritten_path_must_begin_with_a_slash_after_any_spaces() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    for (uri, status) in [(" /", 200), (" ", 400), ("n/", 400), ("/a b", 400)] {
        let view = ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]);
        let rule = HttpRule { rewrite: Some(Rewrite { uri: Some(uri.into()), ..Rewrite::default() }), ..rule() };
        let gateway = Client::start_with_view(world.credentials("east", &id("east", "edge")), edge(view, rule));
        let request = Request::get("http://shop.example/x").body(body::empty()).unwrap();
        assert_eq!(through(&gateway, request, ingress()).await.status(), status, "{uri:?}");
    }
}
