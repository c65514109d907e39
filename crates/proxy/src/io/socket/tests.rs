use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::time::{Instant, sleep};

use super::*;
use crate::overload::{Cost, Resource, Shares, Source};

/// A client that has not read anything yet. Its connection takes most of a capacity.
struct Client {
    stream: TcpStream,
    shares: Shares,
    /// The bytes that were written for it.
    sent: usize,
}

const LARGE: Cost = Cost { bytes: 0, handles: 900 };

/// A socket with a full send queue.
async fn stalled() -> (Socket, Client) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let stream = dial::Dialer::unmarked().connect(listener.local_addr().unwrap()).await.unwrap();
    let shares = Shares::new(Cost { bytes: u64::MAX, handles: 1000 }, Resource::Flows, Default::default());
    let socket = Socket::accepted(listener.accept().await.unwrap().0, shares.open(Source::Own, LARGE).unwrap());
    socket.writable().await.unwrap();
    let sent = std::iter::from_fn(|| socket.try_write(&[0; 16 << 10]).ok()).sum();
    (socket, Client { stream, shares, sent })
}

/// The client of a socket that was shut down and dropped.
async fn completed() -> Client {
    let (mut socket, client) = stalled().await;
    socket.shutdown().await.unwrap();
    client
}

impl Client {
    fn is_charged(&self) -> bool {
        self.shares.open(Source::Own, LARGE).is_err()
    }

    /// How long the charge lasts from now.
    async fn until_released(&self) -> Duration {
        let began = Instant::now();
        while self.is_charged() {
            sleep(Duration::from_millis(20)).await;
        }
        began.elapsed()
    }

    /// Displaces the connection with the flows of many other sources.
    fn shed(&self) {
        let source = |number| Source::ProxyOf(format!("spiffe://east.demo/ns/n{number}/sa/web").parse().unwrap());
        let others: Vec<_> = (0..200).map(|number| self.shares.open(source(number), Cost::CONNECTION)).collect();
        assert!(others.iter().all(Result::is_ok), "the connection has made no room");
    }

    async fn read(&mut self) -> Result<usize, io::ErrorKind> {
        self.stream.read_to_end(&mut Vec::new()).await.map_err(|error| error.kind())
    }
}

#[tokio::test]
async fn a_socket_that_is_only_dropped_is_reset() {
    let (socket, mut client) = stalled().await;
    drop(socket);
    assert!(!client.is_charged());
    assert_eq!(client.read().await, Err(io::ErrorKind::ConnectionReset));
}

#[tokio::test]
async fn a_completed_connection_is_charged_until_its_client_has_all_bytes() {
    let mut client = completed().await;
    tokio::task::yield_now().await;
    assert!(client.is_charged());
    assert_eq!(client.read().await, Ok(client.sent));
    assert!(client.until_released().await < closing::DELIVERY_TIMEOUT / 2);
}

#[tokio::test]
async fn a_client_that_leaves_ends_its_charge() {
    let mut client = completed().await;
    // Closes the first connection with unread bytes.
    client.stream = completed().await.stream;
    assert!(client.until_released().await < closing::DELIVERY_TIMEOUT / 2);
}

#[tokio::test(start_paused = true)]
async fn a_client_that_never_reads_is_reset_and_sooner_if_it_still_sends() {
    for sent in ["", "more"] {
        let mut client = completed().await;
        client.stream.write_all(sent.as_bytes()).await.unwrap();
        assert_eq!(client.until_released().await >= closing::DELIVERY_TIMEOUT, sent.is_empty());
        assert_eq!(client.read().await, Err(io::ErrorKind::ConnectionReset));
    }
}

#[tokio::test]
async fn shedding_resets_an_open_connection_and_a_completed_one() {
    let (mut socket, mut client) = stalled().await;
    client.shed();
    assert_eq!(socket.read_u8().await.unwrap_err().to_string(), SHED);
    assert!(socket.shutdown().await.is_err());
    drop(socket);
    assert_eq!(client.read().await, Err(io::ErrorKind::ConnectionReset));

    let mut client = completed().await;
    client.shed();
    client.stream.ready(tokio::io::Interest::ERROR).await.unwrap();
    assert_eq!(client.read().await, Err(io::ErrorKind::ConnectionReset));
}

#[tokio::test(start_paused = true)]
async fn a_flow_lasts_while_its_server_has_bytes_to_read_but_not_forever() {
    let (mut socket, mut server) = stalled().await;
    socket.share = None;
    let began = Instant::now();
    assert_eq!(socket.shutdown().await.unwrap_err().kind(), io::ErrorKind::TimedOut);
    assert!(began.elapsed() >= closing::DELIVERY_TIMEOUT);
    drop(socket);
    server.stream.read_to_end(&mut Vec::new()).await.unwrap_err();
}
