//! HTTP/1 byte by byte: the test is both the client and the application.

use std::net::SocketAddr;
use std::time::Duration;

use mesh::model::Protocol;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::world::*;

/// Only a failing test waits this long.
pub(crate) const TEST_TIMEOUT: Duration = Duration::from_secs(30);

/// An application, and every way to it.
pub(crate) struct Topology {
    app: TcpListener,
    /// Through both sidecars, through the server's alone, through the client's alone.
    pub(crate) entries: [SocketAddr; 3],
    pub(crate) server: Server,
    pub(crate) client: Client,
}

impl Topology {
    pub(crate) async fn start(protocol: Protocol) -> Self {
        let (world, app) = (World::new(), TcpListener::bind("127.0.0.1:0").await.unwrap());
        let at = app.local_addr().unwrap();
        let server = Server::start_meshed(&world, "east", "a", protocol, at).await;
        let view = ViewBuilder::cluster("east").local("a", protocol, &[server.ip]);
        let client = Client::start(&world, view.endpoints("bare", protocol, &[at.ip()], at.port(), None));
        let entries = [client.capture("a").await, (server.ip, PORT).into(), client.capture("bare").await];
        Self { app, entries, server, client }
    }

    /// The next connection to the application that is used, and the head of its request.
    pub(crate) async fn accept(&self) -> (TcpStream, String) {
        loop {
            let (mut stream, _) = tokio::time::timeout(TEST_TIMEOUT, self.app.accept()).await.unwrap().unwrap();
            if stream.peek(&mut [0]).await.is_ok_and(|count| count > 0) {
                let head = read_head(&mut stream).await;
                return (stream, head);
            }
        }
    }
}

pub(crate) async fn send(at: SocketAddr, bytes: impl AsRef<[u8]>) -> TcpStream {
    let mut stream = TcpStream::connect(at).await.unwrap();
    stream.write_all(bytes.as_ref()).await.unwrap();
    stream
}

pub(crate) async fn read_head(stream: &mut TcpStream) -> String {
    read_through(stream, "\r\n\r\n").await
}

/// Everything up to and with `end`, as Latin-1.
pub(crate) async fn read_through(stream: &mut TcpStream, end: &str) -> String {
    let mut text = String::new();
    while !text.ends_with(end) {
        match tokio::time::timeout(TEST_TIMEOUT, stream.read_u8()).await {
            Ok(Ok(byte)) => text.push(char::from(byte)),
            failed => panic!("{failed:?} before {end:?}, after {text:?}"),
        }
    }
    text
}
