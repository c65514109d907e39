//! Hosts with stricter client authentication than others on the same port.

use super::*;

/// A server for many hosts without client authentication, and one for one of them that requires it.
fn lax_and_strict() -> [Value; 2] {
    [
        server(&["*.a.example", "must.a.example"], tls("simple", "ns/a"), "leaked"),
        server(&["must.a.example"], tls("mutual", "ns/a"), "authenticated"),
    ]
}

#[tokio::test]
async fn a_host_with_client_authentication_is_not_reached_by_the_sni_of_another() {
    let ca = Ca::new();
    let mut servers = lax_and_strict();
    // As compiled: the wildcard server has the routes of the narrower host, too.
    servers[0]["hosts"] = json!([{"host": "*.a.example"}]);
    let world = World::new(&ca, view(&[listener(443, &servers)], &[ca.secret("ns/a", "*.a.example")]));
    assert_eq!(world.get(443, "must.a.example", "must.a.example", true).await.unwrap(), "200 authenticated");
    assert_eq!(world.get(443, "x.a.example", "x.a.example", false).await.unwrap(), "200 leaked");
    for host in ["must.a.example", "MUST.a.example:443", "must.a.example."] {
        let answer = world.get(443, "x.a.example", host, false).await.unwrap();
        assert!(answer.starts_with("421"), "{host}: {answer}");
    }
}

#[tokio::test]
async fn a_later_requirement_applies_to_open_connections() {
    let ca = Ca::new();
    let secrets = [ca.secret("ns/a", "must.a.example")];
    let of = |mode| view(&[listener(443, &[server(&["must.a.example"], tls(mode, "ns/a"), "here")])], &secrets);
    let world = World::new(&ca, of("simple"));
    let open = world.dial(443, "must.a.example", false).await.unwrap();
    world.views.send_replace(Arc::new(of("mutual")));
    let answer = ask(open, "must.a.example").await.unwrap();
    assert!(answer.starts_with("421"), "{answer}");
}

#[tokio::test]
async fn mesh_peers_must_satisfy_the_server() {
    let ca = Ca::new();
    let narrow = json!({"mode": "istio-mutual", "subject_alt_names": ["spiffe://east.demo/ns/default/sa/other"]});
    let listeners = [
        listener(80, &[server(&["a.example"], Value::Null, "plain")]),
        listener(443, &[server(&["a.example"], narrow, "never")]),
    ];
    let world = World::new(&ca, view(&listeners, &[]));
    let mtls = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = mtls.local_addr().unwrap();
    telemetry::spawn(world.edge.clone().serve_mesh(mtls));
    let web = connect_hbone(address, &world.trust.web()).await.unwrap();
    let connecting = web.connect("egress.istio-system:443", Vec::new()).await.unwrap();
    connecting.answer.await.unwrap();
    let answer = ask(connecting.io, "a.example").await.unwrap();
    assert!(answer.starts_with("421"), "not one of the names: {answer}");

    let foreign = world.trust.credentials(&world.trust.west, "spiffe://west.demo/ns/default/sa/web");
    let foreign = connect_hbone(address, &foreign).await.unwrap();
    let connecting = foreign.connect("egress.istio-system:80", Vec::new()).await.unwrap();
    assert!(connecting.answer.await.is_err(), "nothing is exported to west");
}

#[tokio::test]
async fn a_connection_ends_with_its_peers_certificate() {
    let ca = Ca::new();
    let listeners = [listener(443, &[server(&["*"], json!({"mode": "istio-mutual"}), "mesh")])];
    let world = World::new(&ca, view(&listeners, &[]));
    let now = std::time::SystemTime::now();
    let hour = Duration::from_secs(3600);
    let name = "spiffe://east.demo/ns/default/sa/web";
    let brief = world.trust.with_validity(&world.trust.east, name, now - hour, now + Duration::from_secs(2));
    let config = brief.client_config(identity::PeerPolicy::AnyKnown, &[b"http/1.1"]).unwrap();
    let stream = TcpStream::connect(world.at(443).await).await.unwrap();
    let connector = tokio_rustls::TlsConnector::from(config);
    let name = tokio_rustls::rustls::pki_types::ServerName::try_from("a.example").unwrap();
    let mut open = connector.connect(name, stream).await.unwrap();
    let ended = tokio::time::timeout(TEST_TIMEOUT, open.read(&mut [0; 1])).await;
    assert!(ended.is_ok(), "it is still open");
}

#[tokio::test]
async fn a_mesh_connection_outlives_a_certificate_that_its_peer_renews() {
    use crate::tests::renewal::{Renewable, WEB};
    const EDGE: &str = "spiffe://east.demo/ns/istio-system/sa/edge";

    let listeners = [listener(80, &[server(&["a.example"], Value::Null, "plain")])];
    let world = World::new(&Ca::new(), view(&listeners, &[]));
    let mtls = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = mtls.local_addr().unwrap();
    telemetry::spawn(world.edge.clone().serve_mesh(mtls));
    let expiry = std::time::SystemTime::now() + Duration::from_secs(6);
    let [renewed, not_renewed] = [expiry, expiry + Duration::from_secs(1)]
        .map(|expiry| Renewable::new(&world.trust, &world.trust.east, WEB, expiry));
    let (kept, control) = (renewed.connect(address, EDGE).await, not_renewed.connect(address, EDGE).await);
    renewed.renew_until(expiry + Duration::from_secs(3600));
    tokio::time::timeout(6 * TEST_TIMEOUT, control.closed()).await.unwrap();
    let connecting = kept.connect("egress.istio-system:80", Vec::new()).await.unwrap();
    assert_eq!(ask(connecting.io, "a.example").await.unwrap(), "200 plain");
}

#[tokio::test]
async fn a_mesh_peer_cannot_evade_a_rule_with_the_sni_of_another_server() {
    let servers = ["a.example", "b.example"].map(|host| server(&[host], json!({"mode": "istio-mutual"}), "here"));
    let object = json!({"kind": "AuthorizationPolicy", "namespace": "ns", "name": "a"});
    let when = json!([{"key": "sni", "values": {"any": [{"text": {"exact": "a.example"}}]}}]);
    let deny = json!([{"origin": object, "action": "deny", "rules": [{"origin": {"object": object, "path": ""}, "when": when}]}]);
    let view = configured(view(&[listener(443, &servers)], &[]), |config| {
        config.inbound.authorization = serde_json::from_value(deny).unwrap();
    });
    let world = World::new(&Ca::new(), view);
    let mtls = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = mtls.local_addr().unwrap();
    telemetry::spawn(world.edge.clone().serve_mesh(mtls));
    let web = connect_hbone(address, &world.trust.web()).await.unwrap();
    for sni in [None, Some("a.example"), Some("b.example")] {
        for (host, status) in [("a.example", "403"), ("b.example", "200")] {
            let header = sni.map(|name| ("x-isthmus-sni".parse().unwrap(), name.parse().unwrap()));
            let connecting = web.connect("egress.istio-system:443", Vec::from_iter(header)).await.unwrap();
            let answer = ask(connecting.io, host).await.unwrap();
            assert!(answer.starts_with(status), "{sni:?} {host}: {answer}");
        }
    }
}
