//! Destinations about which the directory cannot tell anything, as with an unavailable agent and no standby copy.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use mesh::model::{Namespace, Protocol, ServiceName, View};
use proxy::directory::{Directory, Lookup};
use proxy::io::listen::Lifecycle;
use proxy::io::stream::BoxFuture;
use proxy::outbound::{OriginalDestination, Outbound, OutboundConfig};
use proxy::transport::resolve::SystemResolver;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::watch;

use crate::world::*;

struct Unanswering {
    view: Arc<View>,
    addresses: Lookup,
}

impl Directory for Unanswering {
    fn view(&self) -> Arc<View> {
        Arc::clone(&self.view)
    }

    fn changes(&self) -> watch::Receiver<Arc<View>> {
        watch::channel(self.view()).1
    }

    fn demand<'a>(&'a self, _service: &'a ServiceName) -> BoxFuture<'a, Lookup> {
        Box::pin(std::future::ready(Lookup::Unanswered))
    }

    fn demand_address(&self, _address: IpAddr) -> BoxFuture<'_, Lookup> {
        Box::pin(std::future::ready(self.addresses))
    }
}

/// Sends bytes on a captured connection. Returns the response and the response flags of the access log.
async fn send(world: &World, directory: Unanswering, to: SocketAddr, bytes: &str) -> (String, &'static str) {
    let (recorder, records) = recorder();
    let outbound = Outbound::start(OutboundConfig {
        dialer: dial::Dialer::unmarked(),
        directory: Arc::new(directory),
        credentials: world.credentials("east", &id("east", "web")),
        resolver: Arc::new(SystemResolver),
        recorder,
        life: Lifecycle::default(),
        namespace: Namespace::new("default").unwrap(),
    });
    let (mut client, captured) = tokio::io::duplex(4096);
    client.write_all(bytes.as_bytes()).await.unwrap();
    let (host, port) = (to.ip().to_string(), to.port());
    let to = OriginalDestination { host, port, source: None, transparent: true, udp: false, claim: None };
    let mut response = String::new();
    let (_, read) = tokio::join!(outbound.stream(Box::new(captured), to), client.read_to_string(&mut response));
    read.unwrap();
    let flags = records.lock()[0].flags;
    (response, flags)
}

#[tokio::test]
async fn nothing_goes_in_plain_text_to_a_destination_that_may_be_in_the_mesh() {
    let world = World::new();
    let server = Server::start_meshed(&world, "east", "reviews", Protocol::Http, http_app("meshed").await).await;
    let view = Arc::new(ViewBuilder::cluster("east").local("reviews", Protocol::Http, &[server.ip]).0);
    let dialled = app_at((address(), PORT).into(), |request| async { answer("dialled", request) }).await;
    let request = |host: &str| format!("GET / HTTP/1.1\r\nhost: {host}:{PORT}\r\nconnection: close\r\n\r\n");
    for (case, addresses, bytes, expected, flags) in [
        ("nothing is known", Lookup::Unanswered, request("other"), "x-isthmus-denial: config-unavailable", "NC"),
        ("opaque bytes", Lookup::Unanswered, "\0\0\0\x08".to_owned(), "", "NC"),
        ("the host is known", Lookup::Unanswered, request("reviews"), "x-forwarded-client-cert", "-"),
        ("the address is known to be outside", Lookup::Answered, request("other"), "dialled", "-"),
    ] {
        let (response, logged) = send(&world, Unanswering { view: view.clone(), addresses }, dialled, &bytes).await;
        assert!(response.contains(expected) && logged == flags, "{case}: {logged}: {response}");
    }
}
