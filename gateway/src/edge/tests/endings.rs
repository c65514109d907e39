//! How the connection of a client ends.

use mesh::model::{HeaderOperations, HttpAction, WeightedDestination};

use super::*;

#[tokio::test]
async fn only_a_complete_response_is_followed_by_close_notify() {
    let ca = Ca::new();
    let app = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let route =
        WeightedDestination { destination: reviews(), weight: 1, headers: HeaderOperations::default(), rewrite: None };
    let mut routing = server(&["a.example"], tls("simple", "ns/a"), "");
    routing["routes"][0]["routes"]["http"][0]["action"] = json!(HttpAction::Route(vec![route]));
    let view = view(&[listener(443, &[routing])], &[ca.secret("ns/a", "a.example")]);
    let world =
        World::new(&ca, View { secrets: view.secrets.clone(), ..with_reviews(view, app.local_addr().unwrap()) });
    for (last_chunk, expected) in [("0\r\n\r\n", None), ("", Some(std::io::ErrorKind::InvalidData))] {
        let mut client = world.dial(443, "a.example", false).await.unwrap();
        client.write_all(b"GET / HTTP/1.0\r\nhost: a.example\r\n\r\n").await.unwrap();
        let head = "HTTP/1.1 200 OK\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n";
        accept_request(&app).await.0.write_all(format!("{head}4\r\npart\r\n{last_chunk}").as_bytes()).await.unwrap();
        let mut response = Vec::new();
        assert_eq!(client.read_to_end(&mut response).await.err().map(|error| error.kind()), expected);
        // The client's library reports an alert before the bytes that arrived with it.
        let _ = std::io::Read::read_to_end(&mut client.get_mut().1.reader(), &mut response);
        assert!(response.ends_with(b"part"), "{}", response.escape_ascii());
    }
}
