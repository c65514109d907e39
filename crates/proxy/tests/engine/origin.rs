//! Unmeshed servers: TLS origination, and the HTTP version inside it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use http::{Request, Version};
use http_body_util::BodyExt;
use mesh::model::*;
use proxy::http::body;
use proxy::http::serve::serve;
use proxy::io::listen::{Lifecycle, ListenerLimits};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use rustls::pki_types::PrivateKeyDer;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio_rustls::TlsAcceptor;

use crate::policy::{destination, with_policy};
use crate::world::*;

const TIMEOUT: Duration = Duration::from_secs(10);
/// The URL that the child process of a test fetches.
const FETCH: &str = "ISTHMUS_TEST_FETCH";

/// A server behind TLS that responds with the HTTP version of the request, and its `:scheme` in a header.
struct TlsApp {
    at: SocketAddr,
    /// The roots that signed its certificate.
    ca: Vec<u8>,
    handshakes: Arc<AtomicU32>,
    /// Requests.
    arrived: Arc<AtomicU32>,
}

/// TLS for a server of this name, and the roots that signed its certificate.
fn acceptor(name: &str, alpn: &[&str]) -> (TlsAcceptor, Vec<u8>) {
    let mut params = CertificateParams::default();
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let ca = CertifiedIssuer::self_signed(params, KeyPair::generate().unwrap()).unwrap();
    let key = KeyPair::generate().unwrap();
    let leaf = CertificateParams::new(vec![name.to_owned()]).unwrap().signed_by(&key, &ca).unwrap();
    let builder = rustls::ServerConfig::builder_with_provider(identity::provider());
    let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let key = PrivateKeyDer::try_from(key.serialize_der()).unwrap();
    let mut config = builder.with_single_cert(vec![leaf.der().clone()], key).unwrap();
    config.alpn_protocols = alpn.iter().map(|name| name.as_bytes().to_vec()).collect();
    (TlsAcceptor::from(Arc::new(config)), ca.pem().into_bytes())
}

impl TlsApp {
    async fn start(name: &str, alpn: &[&str]) -> Self {
        Self::gated(name, alpn, Arc::new(Semaphore::new(Semaphore::MAX_PERMITS))).await
    }

    /// It responds as often as there are permits.
    async fn gated(name: &str, alpn: &[&str], open: Arc<Semaphore>) -> Self {
        let (acceptor, ca) = acceptor(name, alpn);
        let handshakes = Arc::new(AtomicU32::new(0));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (at, counted) = (listener.local_addr().unwrap(), handshakes.clone());
        let arrived = Arc::new(AtomicU32::new(0));
        let requests = arrived.clone();
        telemetry::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let (acceptor, counted, open) = (acceptor.clone(), counted.clone(), open.clone());
                let requests = requests.clone();
                telemetry::spawn(async move {
                    let Ok(stream) = acceptor.accept(stream).await else { return };
                    counted.fetch_add(1, Ordering::SeqCst);
                    let answer = move |request: Request<body::Body>| {
                        let open = open.clone();
                        requests.fetch_add(1, Ordering::SeqCst);
                        async move {
                            open.acquire().await.unwrap().forget();
                            let response = http::Response::builder()
                                .header("scheme", request.uri().scheme_str().unwrap_or_default());
                            response.body(body::full(format!("{:?}", request.version()))).unwrap()
                        }
                    };
                    serve(
                        Box::new(stream),
                        &ListenerLimits::default(),
                        &Lifecycle::default(),
                        proxy::http::serve::handler(answer),
                    )
                    .await;
                });
            }
        });
        Self { at, ca, handshakes, arrived }
    }
}

/// The service `reviews`, to which clients originate TLS.
fn behind_tls(app: &TlsApp, protocol: Protocol) -> ViewBuilder {
    limited(app, protocol, ConnectionPool::default())
}

fn limited(app: &TlsApp, protocol: Protocol, pool: ConnectionPool) -> ViewBuilder {
    let tls = OriginateTls {
        material: TlsMaterial::Secret("default/ca".into()),
        sni: Some("secure.example".into()),
        ..OriginateTls::default()
    };
    let policy = TrafficPolicy { tls: ClientTls::Originate(Box::new(tls)), pool, ..TrafficPolicy::default() };
    let view = ViewBuilder::cluster("east").endpoints("reviews", protocol, &[app.at.ip()], app.at.port(), None);
    let mut view = with_policy(view, policy);
    let none = Vec::new;
    let name = "default/ca".to_owned();
    let secret =
        Secret { name: name.clone(), certificate: none(), private_key: none(), ca: app.ca.clone(), crl: none() };
    view.0.secrets.insert(name, Arc::new(secret));
    view
}

#[tokio::test]
async fn a_server_behind_tls_gets_the_http_version_of_its_port_or_of_alpn() {
    let world = World::new();
    let cases: [(Protocol, &[&str], &str); 6] = [
        (Protocol::Tcp, &["http/1.1"], "HTTP/1.1"),
        (Protocol::Tcp, &["h2", "http/1.1"], "HTTP/2.0"),
        (Protocol::Tcp, &["h2"], "HTTP/2.0"),
        (Protocol::Tcp, &[], "HTTP/1.1"),
        (Protocol::Grpc, &["http/1.1", "h2"], "HTTP/2.0"),
        (Protocol::Http, &["h2", "http/1.1"], "HTTP/1.1"),
    ];
    for (protocol, alpn, expected) in cases {
        let app = TlsApp::start("secure.example", alpn).await;
        let client = Client::start(&world, behind_tls(&app, protocol));
        // A request that came over HTTP/2 from a sidecar, twice: the second uses the connection of the first.
        for _ in 0..2 {
            let mut request = Request::get("http://reviews:9080/").body(body::empty()).unwrap();
            *request.version_mut() = Version::HTTP_2;
            let response = client.outbound.send_to(&destination("reviews"), request, 80, TIMEOUT).await;
            let body = response.unwrap().into_body().collect().await.unwrap().to_bytes();
            assert_eq!(body, expected, "{protocol:?} {alpn:?}");
        }
        assert_eq!(app.handshakes.load(Ordering::SeqCst), 1, "{protocol:?} {alpn:?}");
    }
}

#[tokio::test]
async fn connections_are_limited_when_a_server_chooses_http_1() {
    let world = World::new();
    let pool = ConnectionPool { max_connections: Some(1), max_pending_requests: Some(1), ..ConnectionPool::default() };
    for (alpn, statuses) in [("http/1.1", vec![200, 200, 503]), ("h2", vec![200, 200, 200])] {
        let open = Arc::new(Semaphore::new(1));
        let app = TlsApp::gated("secure.example", &[alpn], open.clone()).await;
        let client = Client::start(&world, limited(&app, Protocol::Auto, pool.clone()));
        let at = client.capture("reviews").await;
        // The first request detects what the server chooses.
        assert_eq!(collect(http1(at, get("/")).await).await.body().len(), 8);
        let send = || async move { collect(http1(at, get("/")).await).await.status().as_u16() };
        let (one, two, three) = (send(), send(), send());
        let opened = async {
            let overflowed = || client.records.lock().iter().any(|record| record.flags == "UO");
            while !overflowed() && app.arrived.load(Ordering::SeqCst) < 4 {
                tokio::task::yield_now().await;
            }
            open.add_permits(3);
        };
        let (one, two, three, ()) = tokio::join!(one, two, three, opened);
        let mut seen = vec![one, two, three];
        seen.sort_unstable();
        assert_eq!(seen, statuses, "{alpn}");
    }
}

#[tokio::test]
async fn documents_are_fetched_over_tls_with_the_roots_of_the_machine() {
    let app = TlsApp::start("localhost", &["http/1.1"]).await;
    let directory = tempfile::tempdir().unwrap();
    let roots = directory.path().join("roots.pem");
    std::fs::write(&roots, &app.ca).unwrap();
    // The roots are read once per process, so a child process has to do it.
    let url = format!("https://localhost:{}/keys", app.at.port());
    let child = tokio::task::spawn_blocking(move || {
        std::process::Command::new(std::env::current_exe().unwrap())
            .args(["--exact", "origin::a_document_is_fetched_in_a_child_process"])
            .env("SSL_CERT_FILE", roots)
            .env(FETCH, url)
            .output()
    });
    let output = child.await.unwrap().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    assert_eq!(app.handshakes.load(Ordering::SeqCst), 1);
}

/// The child process of the test above, which sets the URL; does nothing on its own.
#[tokio::test]
async fn a_document_is_fetched_in_a_child_process() {
    let Ok(url) = std::env::var(FETCH) else { return };
    let client = Client::start(&World::new(), ViewBuilder::cluster("east"));
    let how = &proxy::calls::KeyFetch { owner: "default".into(), target: None, root: None, timeout: TIMEOUT };
    assert_eq!(client.outbound.own_calls().fetch(&url, how).await.unwrap(), "HTTP/1.1");
}

#[tokio::test]
async fn a_server_may_end_tls_without_close_notify() {
    let (acceptor, ca) = acceptor("secure.example", &[]);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let app = TlsApp { at: listener.local_addr().unwrap(), ca, handshakes: Arc::default(), arrived: Arc::default() };
    let content = "x".repeat(300_000);
    for protocol in [Protocol::Tcp, Protocol::Http] {
        let client = Client::start(&World::new(), behind_tls(&app, protocol));
        let at = client.capture("reviews").await;
        let server = async {
            let mut tls = acceptor.accept(listener.accept().await.unwrap().0).await.unwrap();
            tls.read_u8().await.unwrap();
            tls.write_all(format!("HTTP/1.0 200 OK\r\n\r\n{content}").as_bytes()).await.unwrap();
            tls.flush().await.unwrap();
            tls.get_mut().0.shutdown().await.unwrap();
            tls
        };
        let (response, _open) = tokio::join!(async { collect(http1(at, get("/")).await).await }, server);
        assert_eq!(response.body().len(), content.len(), "{protocol:?}");
    }
}

#[tokio::test]
async fn tls_to_a_wildcard_host_goes_to_the_target_port_under_the_name_in_the_request() {
    let app = TlsApp::start("api.partner.example", &[]).await;
    let mut view = behind_tls(&app, Protocol::Http);
    let mut entry = Arc::unwrap_or_clone(view.0.services.remove(&service("reviews")).unwrap());
    entry.name =
        ServiceName::of_service_entry(Namespace::new("default").unwrap(), &"*.partner.example".parse().unwrap());
    entry.endpoints.clear();
    let config = Arc::make_mut(&mut entry.config);
    let rules = Arc::make_mut(&mut config.destinations[0]);
    let tls = OriginateTls { material: TlsMaterial::Secret("default/ca".into()), ..OriginateTls::default() };
    Arc::make_mut(&mut rules.policy.any).tls = ClientTls::Originate(Box::new(tls));
    let document = serde_json::json!({
        "origin": rules.origin, "resolution": "none", "external": true, "target_ports": {PORT.to_string(): app.at.port()},
    });
    config.entry = Some(serde_json::from_value(document).unwrap());
    view.0.service_entries.insert(entry.name.clone(), Arc::new(entry));
    let client = Client::start(&World::new(), view);
    let at = client.capture_to(app.at.ip().to_string()).await;
    for (host, status) in [("api.partner.example", " 200 "), ("other.partner.example", " 503 ")] {
        for upgrade in ["", "connection: upgrade\r\nupgrade: websocket\r\n"] {
            let mut stream = crate::wire::send(at, format!("GET / HTTP/1.1\r\nhost: {host}\r\n{upgrade}\r\n")).await;
            let head = crate::wire::read_head(&mut stream).await;
            assert!(head.contains(status), "{host} {upgrade}: {head}");
        }
    }
}

#[tokio::test]
async fn http2_over_tls_has_the_scheme_https() {
    for protocol in [Protocol::Http2, Protocol::Auto] {
        let app = TlsApp::start("secure.example", &["h2"]).await;
        let client = Client::start(&World::new(), behind_tls(&app, protocol));
        assert_eq!(client.http1("reviews", get("/")).await.headers()["scheme"], "https");
    }
}

#[tokio::test]
async fn pooled_connections_get_no_request_after_their_secret_changes() {
    let other_roots = acceptor("secure.example", &[]).1;
    for protocol in [Protocol::Http, Protocol::Http2, Protocol::Auto] {
        for roots in [Some(other_roots.clone()), None] {
            let app = TlsApp::start("secure.example", &["h2", "http/1.1"]).await;
            let client = Client::start(&World::new(), behind_tls(&app, protocol));
            assert_eq!(client.http1("reviews", get("/")).await.status(), 200);
            client.view.send_modify(|view| {
                let secret = roots.map(|ca| ("default/ca".to_owned(), Arc::new(Secret { ca, ..Secret::default() })));
                Arc::make_mut(view).secrets = secret.into_iter().collect();
            });
            assert_eq!(client.http1("reviews", get("/")).await.status(), 503, "{protocol:?}");
        }
    }
}

#[tokio::test]
async fn a_connection_is_reused_until_its_file_of_roots_changes() {
    let app = TlsApp::start("secure.example", &["h2"]).await;
    let roots = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&roots, &app.ca).unwrap();
    let ca = Some(roots.path().display().to_string());
    let material = TlsMaterial::Files { certificate: None, private_key: None, ca, crl: None };
    let tls = OriginateTls { material, sni: Some("secure.example".into()), ..OriginateTls::default() };
    let policy = TrafficPolicy { tls: ClientTls::Originate(Box::new(tls)), ..TrafficPolicy::default() };
    let view = ViewBuilder::cluster("east").endpoints("reviews", Protocol::Http2, &[app.at.ip()], app.at.port(), None);
    let client = Client::start(&World::new(), with_policy(view, policy));
    for _ in 0..2 {
        assert_eq!(client.http1("reviews", get("/")).await.status(), 200);
    }
    assert_eq!(app.handshakes.load(Ordering::SeqCst), 1);
    std::fs::write(&roots, acceptor("secure.example", &[]).1.repeat(2)).unwrap();
    assert_eq!(client.http1("reviews", get("/")).await.status(), 503);
}
