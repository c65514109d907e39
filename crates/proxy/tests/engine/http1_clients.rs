//! What HTTP/1 clients do and servers accept.

use mesh::model::Protocol;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::wire::*;

/// The head that the application gets of a request without a body.
async fn forwarded(topology: &Topology, at: std::net::SocketAddr, request: impl AsRef<[u8]>) -> String {
    let mut client = send(at, request).await;
    let (mut app, head) = topology.accept().await;
    app.write_all(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 4\r\n\r\ndone").await.unwrap();
    assert!(read_through(&mut client, "done").await.contains(" 200 OK"));
    head
}

#[tokio::test]
async fn raw_characters_of_a_target_arrive_as_they_came() {
    let topology = Topology::start(Protocol::Http).await;
    let cases: [(&[u8], &str); 5] = [
        (b"/items?filter={\"size\":5}&b=%22", "/items?filter={\"size\":5}&b=%22"),
        (b"/<a>`|^[]?q=a<b>c\\", "/<a>`|^[]?q=a<b>c\\"),
        (b"/caf\xe9?q=\xfc", "/café?q=ü"),
        (b"/a/../b?q=\"", "/b?q=\""),
        (b"*", "*"),
    ];
    for at in topology.entries {
        for (target, expected) in cases {
            let head = forwarded(&topology, at, [b"OPTIONS ", target, b" HTTP/1.1\r\nhost: a\r\n\r\n"].concat()).await;
            assert!(head.starts_with(&format!("OPTIONS {expected} HTTP/1.1\r\n")), "{head}");
            assert!(!head.contains("x-isthmus"), "{head}");
        }
    }
}

#[tokio::test]
async fn the_application_learns_that_its_client_has_left() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        for begun in ["", "HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf"] {
            let mut client = send(at, "GET / HTTP/1.1\r\nhost: a\r\n\r\n").await;
            let (mut app, _) = topology.accept().await;
            if !begun.is_empty() {
                app.write_all(begun.as_bytes()).await.unwrap();
                read_through(&mut client, "half").await;
            }
            drop(client);
            assert!(tokio::time::timeout(TEST_TIMEOUT, app.read_u8()).await.unwrap().is_err());
        }
    }
}

#[tokio::test]
async fn http_1_0_needs_no_host_and_a_port_may_be_empty() {
    let topology = Topology::start(Protocol::Http).await;
    let name = |service: &str| format!("{service}.default.svc.clusterset.local");
    for (at, dialled) in topology.entries.into_iter().zip([name("a"), topology.server.ip.to_string(), name("bare")]) {
        let head = forwarded(&topology, at, "OPTIONS / HTTP/1.0\r\n\r\n").await;
        assert!(head.contains(&format!("host: {dialled}:9080\r\n")), "{head}");
        let head = forwarded(&topology, at, "GET / HTTP/1.1\r\nhost: a:\r\n\r\n").await;
        assert!(head.contains("host: a\r\n"), "{head}");
    }
}
