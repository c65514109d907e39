//! An HTTP load balancer in front of the gateway reports the client's address and scheme in headers.

use mesh::model::RedirectPort;

use super::*;

fn behind(hops: u32, view: View) -> View {
    configured(view, |config| config.inbound.trusted_hops = hops)
}

async fn get(world: &World, host: &str, header: &str) -> String {
    let stream = TcpStream::connect(world.at(80).await).await.unwrap();
    ask(stream, &format!("{host}\r\n{header}")).await.unwrap()
}

#[tokio::test]
async fn a_visitor_never_counts_as_the_load_balancer() {
    let internal = policy(json!("allow"), json!([{"remote_ip_blocks": {"any": ["127.0.0.0/8"]}}]));
    let open = view(&[listener(80, &[server(&["*"], Value::Null, "")])], &[]);
    let world =
        World::new(&Ca::new(), configured(behind(1, open), |config| config.inbound.authorization = vec![internal]));
    for (reported, status) in [
        ("café, 127.0.0.9", "200"),
        ("café, 203.0.113.9", "403"),
        ("127.0.0.9\r\nx-forwarded-for: é, 203.0.113.9", "403"),
        ("unknown", "403"),
        ("", "403"),
    ] {
        let answer = get(&world, "a.example", &format!("x-forwarded-for: {reported}")).await;
        assert!(answer.starts_with(status), "{reported}: {answer}");
    }
}

#[tokio::test]
async fn redirects_use_the_scheme_that_a_trusted_hop_reports() {
    let mut servers = ["a.example", "old.example"].map(|host| server(&[host], Value::Null, "served"));
    servers[0]["https_redirect"] = json!(true);
    servers[1]["routes"][0]["routes"]["http"][0]["action"] =
        json!({"redirect": {"uri": "/new", "port": RedirectPort::Replaced(None), "status": 302}});
    for (hops, host, reported, expected) in [
        (1, "a.example", "https", "200 served"),
        (1, "a.example", "http", "301 https://a.example/a?b=1"),
        (0, "a.example", "https", "301 https://a.example/a?b=1"),
        (1, "old.example", "https", "302 https://old.example/new?b=1"),
        (0, "old.example", "https", "302 http://old.example/new?b=1"),
    ] {
        let world = World::new(&Ca::new(), behind(hops, view(&[listener(80, &servers)], &[])));
        assert_eq!(get(&world, host, &format!("x-forwarded-proto: {reported}")).await, expected);
    }
}

#[tokio::test]
async fn the_connection_selects_the_server_whatever_scheme_is_reported() {
    let ca = Ca::new();
    let servers = [server(&["*"], tls("simple", "ns/a"), "served")];
    let world = World::new(&ca, behind(1, view(&[listener(443, &servers)], &[ca.secret("ns/a", "127.0.0.1")])));
    // A load balancer that connects to an address sends no SNI.
    let answer = world.get(443, "127.0.0.1", "a.example\r\nx-forwarded-proto: http", false).await;
    assert_eq!(answer.unwrap(), "200 served");
}
