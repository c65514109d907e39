//! A load balancer in front of the gateway reports the client with the PROXY protocol.

use super::*;

const V1: &[u8] = b"PROXY TCP4 192.0.2.7 198.51.100.1 40000 443\r\n";
const V2: &[u8] = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\x02\x07\xc6\x33\x64\x01\x9c\x40\x01\xbb";
const HEALTH_CHECK: &[u8] = b"\r\n\r\n\0\r\nQUIT\n\x20\0\0\0";

/// Ports 80 and 443 respond with the `x-forwarded-for` that a server would get.
fn gateway(proxy_protocol: bool, authorization: &[Arc<mesh::model::AuthorizationRules>]) -> World {
    let echoing = |tls| {
        let mut server = server(&["a.example"], tls, "");
        server["routes"][0]["routes"]["http"][0]["headers"] =
            json!({"request": {}, "response": {"set": {"location": "%REQ(X-FORWARDED-FOR)%"}}});
        [server]
    };
    let (ca, listeners) =
        (Ca::new(), [listener(80, &echoing(Value::Null)), listener(443, &echoing(tls("simple", "ns/a")))]);
    let view = configured(view(&listeners, &[ca.secret("ns/a", "a.example")]), |config| {
        config.gateway.as_mut().unwrap().proxy_protocol = proxy_protocol;
        config.inbound.authorization = authorization.to_vec();
    });
    World::new(&ca, view)
}

async fn connect(world: &World, port: u16, header: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(world.at(port).await).await.unwrap();
    stream.write_all(header).await.unwrap();
    stream
}

#[tokio::test]
async fn the_reported_client_is_forwarded_and_logged_with_and_without_tls() {
    let world = gateway(true, &[]);
    for (header, expected) in [(V1, "200 192.0.2.7"), (V2, "200 192.0.2.7"), (HEALTH_CHECK, "200 127.0.0.1")] {
        assert_eq!(ask(connect(&world, 80, header).await, "a.example").await.unwrap(), expected);
        let settings = OriginateTls { material: TlsMaterial::Secret("ns/client".into()), ..OriginateTls::default() };
        let stream = connect(&world, 443, header).await;
        let stream = TlsOriginator::new().connect(stream, &settings, "a.example", &world.client, &[]).await.unwrap();
        assert_eq!(ask(stream, "a.example").await.unwrap(), expected);
    }
    assert_eq!(world.record(0).await.downstream_remote_address, Some(([192, 0, 2, 7], 40000).into()));
}

#[tokio::test]
async fn the_header_is_required_when_enabled_and_rejected_otherwise() {
    let world = gateway(true, &[]);
    assert!(ask(connect(&world, 80, b"").await, "a.example").await.is_err());
    until(|| world.registry.encode().contains("reason=\"proxy-protocol\"").then_some(())).await;
    let world = gateway(false, &[]);
    let answer = ask(connect(&world, 80, V1).await, "a.example").await;
    assert!(!answer.is_ok_and(|answer| answer.starts_with("200")));
}

#[tokio::test]
async fn remote_ip_blocks_match_the_client_and_ip_blocks_the_load_balancer() {
    let cases = [
        ("remote_ip_blocks", "192.0.2.0/24", "200"),
        ("remote_ip_blocks", "127.0.0.0/8", "403"),
        ("ip_blocks", "192.0.2.0/24", "403"),
        ("ip_blocks", "127.0.0.0/8", "200"),
    ];
    for (field, block, expected) in cases {
        let world = gateway(true, &[policy(json!("allow"), json!([{field: {"any": [block]}}]))]);
        let answer = ask(connect(&world, 80, V1).await, "a.example").await.unwrap();
        assert!(answer.starts_with(expected), "{field} {block}: {answer}");
    }
}
