//! Connections on which nothing is sent.

use std::time::Duration;

use mesh::model::{ConnectionPool, MtlsMode, Protocol, TrafficPolicy};
use proxy::io::listen::ListenerLimits;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::policy::with_policy;
use crate::wire::*;
use crate::world::*;

async fn carries(app: &mut TcpStream, client: &mut TcpStream) -> bool {
    app.write_u8(7).await.is_ok() && client.read_u8().await.is_ok()
}

async fn carries_after_hours(mut app: TcpStream, mut client: TcpStream) -> bool {
    assert!(carries(&mut app, &mut client).await);
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(3 * 3600)).await;
    tokio::time::resume();
    carries(&mut app, &mut client).await
}

#[tokio::test]
async fn an_idle_timeout_of_zero_is_none() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let at = listener.local_addr().unwrap();
    for (tcp_idle_timeout, lasts) in [(None, false), (Some(Duration::ZERO), true)] {
        let pool = ConnectionPool { tcp_idle_timeout, ..ConnectionPool::default() };
        let view = ViewBuilder::cluster("east").endpoints("reviews", Protocol::Tcp, &[at.ip()], at.port(), None);
        let client =
            Client::start(&World::new(), with_policy(view, TrafficPolicy { pool, ..TrafficPolicy::default() }));
        let flow = send(client.capture("reviews").await, "").await;
        assert_eq!(carries_after_hours(listener.accept().await.unwrap().0, flow).await, lasts);
    }
}

#[tokio::test]
async fn a_quiet_websocket_stays_open() {
    let topology = Topology::start(Protocol::Http).await;
    let fields = "connection: upgrade\r\nupgrade: websocket\r\n\r\n";
    let mut client = send((topology.server.ip, PORT).into(), format!("GET / HTTP/1.1\r\nhost: a\r\n{fields}")).await;
    let (mut app, _) = topology.accept().await;
    app.write_all(format!("HTTP/1.1 101 Yes\r\n{fields}").as_bytes()).await.unwrap();
    read_head(&mut client).await;
    assert!(carries_after_hours(app, client).await);
}

#[tokio::test]
async fn a_server_closes_silent_connections_in_plain_text_and_leaves_those_of_peers_to_them() {
    let (world, listener) = (World::new(), TcpListener::bind("127.0.0.1:0").await.unwrap());
    let limits = ListenerLimits { idle_timeout: Duration::from_millis(20), ..ListenerLimits::default() };
    let view = ViewBuilder::cluster("east").workload("a", Protocol::Auto, MtlsMode::Permissive);
    let credentials = world.credentials("east", &id("east", "a"));
    let server = Server::start_with_limits(limits, credentials, view, listener.local_addr().unwrap(), address()).await;
    let client = Client::start(&world, ViewBuilder::cluster("east").local("a", Protocol::Auto, &[server.ip]));
    let mut meshed = send(client.capture("a").await, "").await;
    let (mut app, _) = listener.accept().await.unwrap();
    let mut plain = send((server.ip, PORT).into(), "").await;
    assert!(tokio::time::timeout(TEST_TIMEOUT, plain.read_u8()).await.unwrap().is_err());
    assert!(carries(&mut app, &mut meshed).await);
}
