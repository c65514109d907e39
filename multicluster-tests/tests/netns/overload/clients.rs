//! Clients that take all they can get, and clients that must not notice.

use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use h2::client::SendRequest;
use h2::{RecvStream, SendStream};
use http::{Method, Request};
use multicluster_tests::application::{Dial, TEST_TIMEOUT, read_head};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::timeout;

const STREAMS_PER_CONNECTION: usize = 1000;
/// Streams that a visitor opens before it waits for their responses.
const BATCH: usize = 100;

async fn connect_from(source: [u8; 4], server: SocketAddr) -> std::io::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    socket.bind((source, 0).into())?;
    socket.set_nodelay(true)?;
    socket.connect(server).await
}

/// An HTTP/2 client of the ingress that keeps every stream that it gets.
pub(super) struct Visitor {
    edge: SocketAddr,
    address: [u8; 4],
    streams: Vec<(RecvStream, SendStream<Bytes>)>,
}

impl Visitor {
    pub(super) fn new(edge: SocketAddr, address: [u8; 4]) -> Self {
        Self { edge, address, streams: Vec::new() }
    }

    /// Returns how many were accepted.
    pub(super) async fn open_websockets(&mut self, host: &str, count: usize) -> usize {
        let request = || {
            let request = Request::builder().method(Method::CONNECT).uri(format!("http://{host}/"));
            let request = request.header("sec-websocket-version", "13");
            request.extension(h2::ext::Protocol::from_static("websocket")).body(()).unwrap()
        };
        self.open(count, 65_535, request).await
    }

    /// Gives the responses no window. Returns how many began.
    pub(super) async fn start_downloads(&mut self, host: &str, path: &str, count: usize) -> usize {
        self.open(count, 0, || Request::get(format!("http://{host}{path}")).body(()).unwrap()).await
    }

    /// Sends a message on the first and the last WebSocket.
    pub(super) async fn assert_websockets_echo(&mut self) {
        for index in [0, self.streams.len() - 1] {
            let (received, sent) = &mut self.streams[index];
            sent.send_data(Bytes::from_static(b"\x81\x82\0\0\0\0hi"), false).unwrap();
            assert_eq!(timeout(TEST_TIMEOUT, received.data()).await.unwrap().unwrap().unwrap(), &b"\x81\x02hi"[..]);
        }
    }

    /// Stops early when a connection or a whole batch is refused.
    async fn open(&mut self, count: usize, window: u32, request: impl Fn() -> Request<()>) -> usize {
        let (before, mut requests) = (self.streams.len(), None);
        for sent in (0..count).step_by(BATCH) {
            if sent % STREAMS_PER_CONNECTION == 0 {
                requests = self.connect(window).await;
            }
            let Some(requests) = &requests else { break };
            let one = async |_| {
                let request = request();
                let has_ended = request.method() == Method::GET;
                let (response, stream) = requests.clone().ready().await.ok()?.send_request(request, has_ended).ok()?;
                let response = timeout(TEST_TIMEOUT, response).await.expect("a response or a refusal").ok()?;
                response.status().is_success().then(|| (response.into_body(), stream))
            };
            let accepted: Vec<_> =
                join_all((0..BATCH.min(count - sent)).map(one)).await.into_iter().flatten().collect();
            if accepted.is_empty() {
                break;
            }
            self.streams.extend(accepted);
        }
        self.streams.len() - before
    }

    async fn connect(&self, window: u32) -> Option<SendRequest<Bytes>> {
        let stream = connect_from(self.address, self.edge).await.ok()?;
        let (requests, connection) =
            h2::client::Builder::new().initial_window_size(window).handshake(stream).await.ok()?;
        tokio::spawn(connection);
        Some(requests)
    }
}

/// Sends `head` on each of many connections, and never reads.
pub(super) async fn hold_http1_connections(
    edge: SocketAddr,
    address: [u8; 4],
    head: &str,
    count: usize,
) -> Vec<TcpStream> {
    let mut streams = Vec::new();
    for _ in 0..count {
        if let Ok(mut stream) = connect_from(address, edge).await {
            let _is_refused = stream.write_all(head.as_bytes()).await;
            streams.push(stream);
        }
    }
    streams
}

/// Opens connections to an echo server and never reads. If `fills`, it sends on each until nothing more is taken.
pub(super) async fn leak_connections(dial: Dial, count: usize, fills: bool) -> Vec<TcpStream> {
    let one = async |_| {
        let mut stream = dial.connect().await;
        // A flow may be refused or shed at any time.
        let _ = stream.write_all(b"hello").await;
        while fills && matches!(timeout(Duration::from_secs(3), stream.write(&[0; 64 << 10])).await, Ok(Ok(_))) {}
        stream
    };
    let mut streams = Vec::new();
    for opened in (0..count).step_by(BATCH) {
        streams.extend(join_all((0..BATCH.min(count - opened)).map(&one)).await);
    }
    streams
}

/// A client that behaves, and opens new connections for every call.
pub(super) enum Neighbour {
    Workload { proxy: SocketAddr, host: String },
    Visitor { edge: SocketAddr, host: String },
}

impl Neighbour {
    pub(super) fn workload(proxy: SocketAddr, host: &str) -> Self {
        Self::Workload { proxy, host: host.to_owned() }
    }

    pub(super) fn visitor(edge: SocketAddr, host: &str) -> Self {
        Self::Visitor { edge, host: host.to_owned() }
    }

    /// Downloads a file, and opens a TCP connection or a WebSocket.
    pub(super) async fn call(&self) -> Result<(), String> {
        let (Self::Workload { host, .. } | Self::Visitor { host, .. }) = self;
        let calls = async {
            match self {
                Self::Workload { proxy, .. } => {
                    let dial = |port| Dial::Service(*proxy, host.clone(), port);
                    download(dial(8080).connect().await, host).await?;
                    let mut echo = dial(9000).connect().await;
                    echo.write_u8(7).await?;
                    echo.read_u8().await.map(drop)
                }
                Self::Visitor { edge, .. } => {
                    let connect = || connect_from([127, 9, 200, 1], *edge);
                    download(connect().await?, host).await?;
                    let upgrade = "connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-key: a\r\n";
                    request(&mut connect().await?, &format!("GET / HTTP/1.1\r\nhost: {host}\r\n{upgrade}\r\n"), "101")
                        .await
                }
            }
        };
        let called = timeout(TEST_TIMEOUT, calls).await.unwrap_or_else(|late| Err(late.into()));
        called.map_err(|error| format!("{host}: {error}"))
    }
}

async fn download(mut stream: TcpStream, host: &str) -> std::io::Result<()> {
    request(&mut stream, &format!("GET /bytes/100000 HTTP/1.1\r\nhost: {host}\r\n\r\n"), "200").await?;
    stream.read_exact(&mut vec![0; 100_000]).await.map(drop)
}

async fn request(stream: &mut TcpStream, head: &str, status: &str) -> std::io::Result<()> {
    stream.write_all(head.as_bytes()).await?;
    let response = read_head(stream).await?;
    if response.get(9..12) == Some(status) { Ok(()) } else { Err(std::io::Error::other(response)) }
}
