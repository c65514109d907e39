//! What a server's sidecar records about its caller and its own service.

use std::time::Duration;

use hyper_util::rt::{TokioExecutor, TokioIo};
use identity::PeerPolicy;
use mesh::model::{MTLS_PORT, MtlsMode, Protocol};
use proxy::records::access::Record;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::wire::{TEST_TIMEOUT, send};
use crate::world::*;

const INTRODUCTION: &str = "x-isthmus-workload";

/// Waits until the server has written `count` records.
async fn records(server: &Server, count: usize) -> Vec<Record> {
    let written = async {
        while server.records.lock().len() < count {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, written).await.unwrap();
    server.records.lock().clone()
}

#[tokio::test]
async fn an_application_neither_sees_nor_forges_the_introduction() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    // The second client passes its application's request through a flow, unread.
    let clients = [Protocol::Http, Protocol::Tcp]
        .map(|protocol| Client::start(&world, ViewBuilder::cluster("east").local("reviews", protocol, &[server.ip])));
    let entries = [clients[0].capture("reviews").await, clients[1].capture("reviews").await, (server.ip, PORT).into()];
    let cases = [(entries[0], "web-1"), (entries[0], "web-1"), (entries[1], "web-1"), (entries[2], "")];
    for (index, (at, workload)) in cases.into_iter().enumerate() {
        let mut request = get("/");
        request.headers_mut().insert(INTRODUCTION, "pod=forged,app=forged".parse().unwrap());
        let seen = json(&collect(http1(at, request).await).await);
        assert!(seen["headers"].get(INTRODUCTION).is_none(), "{index}: {seen}");
        let record = records(&server, index + 1).await.remove(index);
        assert_eq!((record.source.workload.as_str(), record.source.app.as_str()), (workload, ""), "{index}");
    }
}

#[tokio::test]
async fn a_connection_has_its_caller_and_the_service_of_its_port() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "db", Protocol::Tcp, http_app("one").await).await;
    let client = Client::start(&world, ViewBuilder::cluster("east").local("db", Protocol::Tcp, &[server.ip]));
    let mut stream = send(client.capture("db").await, "").await;
    stream.shutdown().await.unwrap();
    stream.read_to_end(&mut Vec::new()).await.unwrap();
    let record = records(&server, 1).await.remove(0);
    assert_eq!((record.source.canonical_service.as_str(), record.service), ("web", Some(service("db"))));
}

#[tokio::test]
async fn the_first_introduction_holds_for_the_connection_and_the_certificate_overrules_it() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("one").await).await;
    let config = world.credentials("west", &id("west", "web")).client_config(PeerPolicy::AnyKnown, &[b"h2"]).unwrap();
    let stream = TcpStream::connect((server.ip, MTLS_PORT)).await.unwrap();
    let (tls, _) = identity::connect_tls(config, stream, TEST_TIMEOUT).await.unwrap();
    let handshake = hyper::client::conn::http2::handshake(TokioExecutor::new(), TokioIo::new(tls));
    let (mut sender, connection) = handshake.await.unwrap();
    telemetry::spawn(connection);
    let cases = [(None, ""), (Some("pod=a,namespace=x,cluster=y"), "a"), (None, "a"), (Some("pod=b"), "a")];
    for (index, (introduction, workload)) in cases.into_iter().enumerate() {
        let mut request = http::Request::get(format!("http://reviews:{PORT}/"));
        if let Some(introduction) = introduction {
            request = request.header(INTRODUCTION, introduction);
        }
        collect(sender.send_request(request.body(proxy::http::body::empty()).unwrap()).await.unwrap()).await;
        let source = records(&server, index + 1).await.remove(index).source;
        assert_eq!([&source.workload, &source.namespace, &source.cluster], [workload, "default", "west"], "{index}");
    }
}

#[tokio::test]
async fn the_host_only_selects_among_the_services_of_the_port() {
    let world = World::new();
    let mut view = ViewBuilder::cluster("east").workload("reviews", Protocol::Http, MtlsMode::Permissive);
    std::sync::Arc::make_mut(view.0.workload.as_mut().unwrap()).ports[0].services.insert(service("stable"));
    let credentials = world.credentials("east", &id("east", "reviews"));
    let server = Server::start(credentials, view, http_app("one").await, address()).await;
    let cases = [("stable:9080", "stable"), ("x.y.svc.cluster.local", "reviews"), ("shop.example", "reviews")];
    for (index, (host, expected)) in cases.into_iter().enumerate() {
        let request = format!("GET / HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n");
        send((server.ip, PORT).into(), request).await.read_to_end(&mut Vec::new()).await.unwrap();
        assert_eq!(records(&server, index + 1).await[index].service, Some(service(expected)), "{host}");
    }
}

#[tokio::test]
async fn a_client_names_the_server_of_a_request_that_gets_no_response() {
    let world = World::new();
    let (stuck, _closed, mut arrivals) = crate::policy::gated().await;
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, stuck).await;
    let view = |ip| ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[ip]);
    let last_record = async |client: &Client| {
        let written = async {
            while client.records.lock().is_empty() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(TEST_TIMEOUT, written).await.unwrap();
        let record = client.records.lock().remove(0);
        (record.status, record.destination.cluster.clone(), record.destination.workload.clone())
    };

    let client = Client::start(&world, view(server.ip));
    let cancelled = send(client.capture("reviews").await, "GET / HTTP/1.1\r\nhost: reviews\r\n\r\n").await;
    arrivals.recv().await.unwrap();
    drop(cancelled);
    let (status, cluster, pod) = last_record(&client).await;
    assert_eq!((status, cluster.as_str()), (0, "east"));
    assert!(pod.starts_with("reviews"), "{pod}");

    let rule = mesh::model::HttpRule { timeout: Some(Duration::from_millis(50)), ..crate::policy::rule() };
    let client = Client::start(&world, crate::policy::routed(view(server.ip), rule));
    client.http1("reviews", get("/")).await;
    assert_eq!(last_record(&client).await, (504, cluster.clone(), pod.clone()));

    let client = Client::start(&world, view(address()));
    client.http1("reviews", get("/")).await;
    assert_eq!(last_record(&client).await, (503, cluster, pod));
}
