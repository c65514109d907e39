//! The record of a request opens when its head arrives, before the gateway's policies.

use mesh::model::{AuthorizationAction, ExternalAuthorizer, ExternalAuthorizerBody, ExternalAuthorizerProtocol};

use super::*;

const ALLOWED: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n";

fn with_policy(action: Value) -> View {
    let view = view(&[listener(80, &[server(&["*"], Value::Null, "here")])], &[]);
    configured(view, |config| config.inbound.authorization = vec![policy(action, json!([]))])
}

/// A gateway that asks an authorizer, which the test plays, about every request.
async fn with_authorizer(body: Option<ExternalAuthorizerBody>) -> (World, TcpListener) {
    let authorizer = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let provider = ExternalAuthorizer {
        name: "test".into(),
        destination: mesh::model::ProviderAddress::new(reviews().host, reviews().port.unwrap()),
        timeout: Duration::from_secs(600),
        fail_open: false,
        status_on_error: 403,
        body,
        protocol: ExternalAuthorizerProtocol::Http {
            path_prefix: String::new(),
            include_request_headers: Vec::new(),
            add_request_headers: BTreeMap::new(),
            upstream_headers: Vec::new(),
            downstream_headers_on_deny: Vec::new(),
            downstream_headers_on_allow: Vec::new(),
        },
    };
    let view = with_policy(json!(AuthorizationAction::Custom(Arc::new(provider))));
    (World::new(&Ca::new(), with_reviews(view, authorizer.local_addr().unwrap())), authorizer)
}

async fn connect(world: &World) -> TcpStream {
    TcpStream::connect(world.at(80).await).await.unwrap()
}

#[tokio::test]
async fn the_duration_includes_external_authorization() {
    const DECIDING: Duration = Duration::from_millis(500);
    let (world, authorizer) = with_authorizer(None).await;
    let decide = async {
        let (mut check, _) = accept_request(&authorizer).await;
        tokio::time::sleep(DECIDING).await;
        check.write_all(ALLOWED).await.unwrap();
    };
    assert_eq!(tokio::join!(ask(connect(&world).await, "a.example"), decide).0.unwrap(), "200 here");
    let record = world.record(0).await;
    assert!(Duration::from_millis(record.duration_ms) >= DECIDING, "{record:?}");
    assert_eq!((record.status, record.x_forwarded_for.as_str()), (200, "127.0.0.1"));
    assert_eq!(world.records.lock().len(), 1);
}

#[tokio::test]
async fn a_client_that_leaves_during_external_authorization_is_logged() {
    let (world, authorizer) = with_authorizer(None).await;
    let mut client = connect(&world).await;
    client.write_all(b"GET /slow HTTP/1.1\r\nhost: a.example\r\n\r\n").await.unwrap();
    let _undecided = accept_request(&authorizer).await;
    drop(client);
    let record = world.record(0).await;
    assert_eq!((record.path.as_str(), record.status, record.flags, record.request_id.len()), ("/slow", 0, "DC", 36));
}

#[tokio::test]
async fn a_denied_request_is_logged_with_its_id() {
    let world = World::new(&Ca::new(), with_policy(json!("deny")));
    assert!(ask(connect(&world).await, "a.example").await.unwrap().starts_with("403"));
    let record = world.record(0).await;
    assert_eq!((record.status, record.request_id.len()), (403, 36));
}

#[tokio::test]
async fn a_client_is_asked_for_its_body_when_the_authorizer_needs_it() {
    let (world, authorizer) =
        with_authorizer(Some(ExternalAuthorizerBody { max_bytes: 64, allow_partial: false })).await;
    let mut client = connect(&world).await;
    let head =
        "PUT / HTTP/1.1\r\nhost: a.example\r\nconnection: close\r\nexpect: 100-continue\r\ncontent-length: 2\r\n\r\n";
    client.write_all(head.as_bytes()).await.unwrap();
    let mut interim = [0; 25];
    tokio::time::timeout(TEST_TIMEOUT / 2, client.read_exact(&mut interim)).await.unwrap().unwrap();
    assert_eq!(&interim, b"HTTP/1.1 100 Continue\r\n\r\n");
    client.write_all(b"hi").await.unwrap();
    let (mut check, _) = accept_request(&authorizer).await;
    check.write_all(&[b"HTTP/1.1 103 Early Hints\r\n\r\n", ALLOWED].concat()).await.unwrap();
    let mut response = String::new();
    client.read_to_string(&mut response).await.unwrap();
    assert!(
        response.starts_with("HTTP/1.1 200"),
        "the authorizer's interim response is not for the client: {response}"
    );
}
