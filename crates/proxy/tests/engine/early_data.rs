//! The first bytes of an opaque flow to another cluster leave before it is accepted, and reach no application twice.

use std::sync::atomic::Ordering;
use std::time::Duration;

use http::{HeaderValue, StatusCode};
use identity::PeerPolicy;
use mesh::model::{Denial, MTLS_PORT, Protocol};
use proxy::hbone;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::world::*;

/// What the first sidecar does with the flow.
#[derive(Clone, Copy, PartialEq)]
enum Failure {
    Distrusts,
    Refuses,
    AcceptsAndResets,
    Vanishes,
}

/// What comes back for `hello` if a second sidecar would echo it, how many flows were opened, and the attempts on record.
async fn echo_after(failure: Failure) -> (Option<String>, u32, u32) {
    let world = World::new();
    let app = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let good = Server::start_meshed(&world, "west", "reviews", Protocol::Tcp, app.local_addr().unwrap()).await;
    telemetry::spawn(async move {
        let (mut stream, _) = app.accept().await.unwrap();
        let (mut reading, mut writing) = stream.split();
        tokio::io::copy(&mut reading, &mut writing).await.unwrap();
    });
    let bad = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let gateway = Gateway::start(&world, "gateway-1", Behavior::Pipe(bad.local_addr().unwrap())).await;
    let view = ViewBuilder::cluster("east").import("reviews", Protocol::Tcp).gateway("gateway-1", gateway.address);
    let client = Client::start(&world, view);
    let mut flow = TcpStream::connect(client.capture("reviews").await).await.unwrap();
    flow.write_all(b"hello").await.unwrap();
    flow.shutdown().await.unwrap();

    let (first, _) = bad.accept().await.unwrap();
    gateway.behavior.send_replace(Behavior::Pipe((good.ip, MTLS_PORT).into()));
    let first = first.into_std().unwrap();
    // So that no reset of the socket overtakes an alert.
    let kept_open = (failure == Failure::Distrusts).then(|| first.try_clone().unwrap());
    fail(&world, TcpStream::from_std(first).unwrap(), failure).await;
    let mut echoed = String::new();
    let read = flow.read_to_string(&mut echoed).await;
    drop(kept_open);
    let attempts = loop {
        if let Some(record) = client.records.lock().first() {
            break record.attempts;
        }
        tokio::task::yield_now().await;
    };
    (read.ok().map(|_| echoed), gateway.flows.load(Ordering::Relaxed), attempts)
}

async fn fail(world: &World, stream: TcpStream, failure: Failure) {
    let own = "spiffe://west.demo/ns/default/sa/reviews".parse().unwrap();
    let peers = match failure {
        Failure::Distrusts => PeerPolicy::System { account: "gateway", trust_domain: None },
        _ => PeerPolicy::AnyKnown,
    };
    let config = world.credentials("west", &own).server_config(peers, &[b"h2"]).unwrap();
    let Ok((tls, _)) = identity::accept_tls(config, stream, Duration::from_secs(30)).await else { return };
    let (arrived, mut requests) = tokio::sync::mpsc::unbounded_channel();
    let connection = telemetry::spawn(async move {
        let pass_on = move |incoming| {
            arrived.send(incoming).unwrap();
            std::future::ready(())
        };
        hbone::serve(tls, &hbone::Settings::default(), Default::default(), pass_on).await
    });
    let mut incoming: hbone::Incoming = requests.recv().await.unwrap();
    assert_eq!(incoming.body.data().await.unwrap().unwrap(), "hello", "before any response");
    let denial = (proxy::http::headers::DENIAL, HeaderValue::from_static(Denial::EndpointUnreachable.as_str()));
    match failure {
        Failure::Refuses => incoming.refuse(StatusCode::SERVICE_UNAVAILABLE, vec![denial]),
        Failure::AcceptsAndResets => drop(incoming.accept(Vec::new())),
        Failure::Vanishes | Failure::Distrusts => connection.abort(),
    }
}

#[tokio::test]
async fn after_a_refusal_they_go_to_the_next_server_once() {
    for failure in [Failure::Refuses, Failure::Distrusts] {
        assert_eq!(echo_after(failure).await, (Some("hello".to_owned()), 2, 2));
    }
}

#[tokio::test]
async fn a_flow_that_is_reset_at_once_was_connected() {
    assert_eq!(echo_after(Failure::AcceptsAndResets).await, (None, 1, 1));
}

#[tokio::test]
async fn without_a_response_the_flow_is_reset_and_not_repeated() {
    assert_eq!(echo_after(Failure::Vanishes).await, (None, 1, 0));
}
