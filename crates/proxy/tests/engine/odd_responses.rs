//! Responses of old and failing servers.

use http::Request;
use http_body_util::BodyExt;
use mesh::model::Protocol;
use proxy::http::body;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use crate::wire::*;
use crate::world::*;

#[tokio::test]
async fn extra_spaces_and_obsolete_field_syntax_are_accepted_and_corrected() {
    let topology = Topology::start(Protocol::Http).await;
    let cases = [("x-old: a;\r\n  b\r\n\tc", "x-old: a; b c\r\n"), ("x-old : a", "x-old: a\r\n")];
    for at in topology.entries {
        // A raw character in the target selects the other HTTP/1 client, which has no pool.
        for target in ["/", "/<"] {
            for (field, expected) in cases {
                let mut client = send(at, format!("POST {target} HTTP/1.1\r\nhost: a\r\n\r\n")).await;
                let response = format!("HTTP/1.1  200 OK\r\n{field}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n");
                topology.accept().await.0.write_all(response.as_bytes()).await.unwrap();
                let head = read_head(&mut client).await;
                assert!(head.starts_with("HTTP/1.1 200") && head.contains(expected), "{head}");
            }
        }
    }
}

/// The framing of a response, what the server sends of its body before it closes, and the content in that.
const CUT_SHORT: [(&str, &str, &str); 3] = [
    ("content-length: 100", "out of memory", "out of memory"),
    ("content-length: 100", "", ""),
    ("transfer-encoding: chunked", "d\r\nout of memory\r\n", "out of memory"),
];

async fn respond_and_close(topology: &Topology, framing: &str, part: &str) {
    let response = format!("HTTP/1.1 500 Oops\r\n{framing}\r\n\r\n{part}");
    topology.accept().await.0.write_all(response.as_bytes()).await.unwrap();
}

#[tokio::test]
async fn an_http1_client_gets_the_status_and_the_received_part_of_a_broken_response() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        for (framing, part, content) in CUT_SHORT {
            let mut client = send(at, "POST / HTTP/1.1\r\nhost: a\r\n\r\n").await;
            respond_and_close(&topology, framing, part).await;
            let mut seen = String::new();
            tokio::time::timeout(TEST_TIMEOUT, client.read_to_string(&mut seen)).await.unwrap().unwrap();
            assert!(seen.starts_with("HTTP/1.1 500") && seen.contains(content), "{framing}: {seen:?}");
            assert!(!seen.ends_with("\r\n0\r\n\r\n"), "it must not look complete: {seen:?}");
        }
    }
}

#[tokio::test]
async fn an_http2_client_gets_the_status_and_the_received_part_of_a_broken_response() {
    let topology = Topology::start(Protocol::Http).await;
    for at in topology.entries {
        for (framing, part, content) in CUT_SHORT {
            let sent = http2(at).await.send_request(Request::post("http://a/").body(body::empty()).unwrap());
            let response = tokio::join!(sent, respond_and_close(&topology, framing, part)).0.unwrap();
            assert_eq!(response.status(), 500);
            let (mut body, mut seen) = (response.into_body(), Vec::new());
            while let Ok(frame) = body.frame().await.expect("it must not look complete") {
                seen.extend(frame.into_data().unwrap());
            }
            assert_eq!(seen, content.as_bytes());
        }
    }
}

#[tokio::test]
async fn a_client_of_http_1_0_gets_a_reset_after_a_broken_response() {
    let topology = Topology::start(Protocol::Http).await;
    // The test itself accepts the connections of the other entries.
    let at = topology.entries[1];
    for (framing, part, _) in CUT_SHORT {
        let mut client = send(at, "GET / HTTP/1.0\r\nhost: a\r\n\r\n").await;
        respond_and_close(&topology, framing, part).await;
        let read = tokio::time::timeout(TEST_TIMEOUT, client.read_to_end(&mut Vec::new())).await.unwrap();
        assert_eq!(read.unwrap_err().kind(), std::io::ErrorKind::ConnectionReset, "{framing}");
    }
}
