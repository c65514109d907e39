//! Flows that are in use while somebody is cut off, and when each of them ends.

use std::net::SocketAddr;
use std::time::Duration;

use multicluster_tests::{Association, Scenario};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use crate::security::support::TEST_TIMEOUT;

/// From the start of the command.
const PROMISED: Duration = Duration::from_secs(5);
/// Between two messages of a flow.
const PACE: Duration = Duration::from_millis(20);

#[derive(Default)]
pub(crate) struct OpenFlows(JoinSet<(String, Instant)>);

impl OpenFlows {
    /// Adds an HTTP request with an endless body, a TCP connection and a UDP flow.
    pub(crate) async fn open(mut self, scenario: &Scenario, from: &str, host: &'static str) -> Self {
        let proxy = scenario.proxy(from);
        self.add(format!("HTTP {from} -> {host}"), upload(begin_upload(proxy, host).await));
        let mut tunnel = fleet::call::connect(proxy, host, 9000).await.unwrap();
        assert!(echoes(&mut tunnel).await);
        self.add(format!("TCP  {from} -> {host}"), async move {
            while echoes(&mut tunnel).await {
                sleep(PACE).await;
            }
            Instant::now()
        });
        let association = Association::new(proxy).await;
        association.ask(host, 7, b"x").await;
        self.add(format!("UDP  {from} -> {host}"), last_echo(association, host));
        self
    }

    fn add(&mut self, name: String, end: impl Future<Output = Instant> + Send + 'static) {
        self.0.spawn(async move { (name, end.await) });
    }

    /// Runs `hubctl`, which must end all flows in time. Prints how long each took.
    pub(crate) async fn assert_cut_by(mut self, scenario: &Scenario, command: &[&str]) {
        assert!(self.0.try_join_next().is_none(), "a flow ended by itself");
        let started = Instant::now();
        print!("{}", scenario.ok(command).await);
        for (name, ended) in timeout(TEST_TIMEOUT, self.0.join_all()).await.unwrap() {
            let took = ended.saturating_duration_since(started);
            println!("{name}: {} ms", took.as_millis());
            assert!(took < PROMISED, "{name} went on for {took:?}");
        }
    }
}

async fn echoes(tunnel: &mut fleet::call::Tunnel) -> bool {
    tunnel.write_all(b"x").await.is_ok() && tunnel.read_u8().await.is_ok()
}

async fn begin_upload(proxy: SocketAddr, host: &str) -> TcpStream {
    let mut stream = TcpStream::connect(proxy).await.unwrap();
    let head = format!("POST http://{host}:9080/ HTTP/1.1\r\nhost: {host}:9080\r\ntransfer-encoding: chunked\r\n\r\n");
    stream.write_all(head.as_bytes()).await.unwrap();
    stream
}

/// The echo server answers only after the body, so anything that comes is the end.
async fn upload(mut stream: TcpStream) -> Instant {
    while stream.write_all(b"1\r\nx\r\n").await.is_ok() && timeout(PACE, stream.read_u8()).await.is_err() {}
    Instant::now()
}

/// UDP has no end to see. The flow is taken for ended when a hundred datagrams in a row get no echo.
async fn last_echo(association: Association, host: &str) -> Instant {
    let (mut last, mut unanswered) = (Instant::now(), 0);
    while unanswered < 100 {
        association.send(host, 7, b"x").await;
        unanswered += 1;
        while association.receive(host, PACE).await.is_some() {
            (last, unanswered) = (Instant::now(), 0);
        }
    }
    last
}
