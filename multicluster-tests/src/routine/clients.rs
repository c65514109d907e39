//! Clients of every protocol. None of them retries.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use crate::{Association, Scenario};
use fleet::call::{Call, CallProtocol};
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout};

use super::manifests::port;
use crate::application::TEST_TIMEOUT;

/// The pause between two calls of one client.
const PAUSE: Duration = Duration::from_millis(80);
/// How many calls each client completes between two changes.
const CALLS_PER_CHANGE: u32 = 4;
const UDP_RESUMES_WITHIN: Duration = Duration::from_secs(5);

/// They call until they are dropped.
pub struct Clients {
    tallies: watch::Sender<BTreeMap<String, Tally>>,
    tasks: JoinSet<()>,
}

#[derive(Debug, Clone, Default)]
struct Tally {
    calls: u32,
    longest: Duration,
    errors: Vec<String>,
    may_be_reset: bool,
}

impl Clients {
    /// Starts all clients.
    pub fn start(scenario: &Scenario) -> Self {
        let mut clients = Self { tallies: watch::Sender::default(), tasks: JoinSet::new() };
        for (cluster, service) in [("east", "solo"), ("west", "solo"), ("east", "multi")] {
            let (proxy, host) =
                (scenario.proxy(&format!("{cluster}/web")), format!("{service}.default.svc.clusterset.local"));
            let url = |protocol| format!("http://{host}:{}/", port(service, protocol));
            let calls = [
                ("POST", "http", 100),
                ("gRPC", "grpc", 100),
                ("TCP", "tcp", 100),
                ("upload", "http", 2 * mesh::request::RETRY_BODY_MAX),
            ];
            // A deleted export takes effect at once, and no proxy can send a large body again elsewhere.
            for (name, protocol, size) in calls.into_iter().filter(|(name, ..)| (*name, service) != ("upload", "multi"))
            {
                let mut call = Call::get(proxy, &url(protocol)).unwrap();
                (call.method, call.protocol, call.body) =
                    (http::Method::POST, protocol.parse().unwrap(), vec![b'x'; size].into());
                let report = clients.add(format!("{name} from {cluster} to {service}"));
                clients.tasks.spawn(async move {
                    loop {
                        report(Instant::now(), send(&call).await);
                        sleep(PAUSE).await;
                    }
                });
            }
            clients.tasks.spawn(abort_uploads(proxy, url("http"), host.clone()));
            let report = clients.add(format!("UDP from {cluster} to {service}"));
            clients.tasks.spawn(send_datagrams(proxy, (host, port(service, "udp")), report));
        }
        clients
    }

    /// Adds a client. It reports when each call began and how it ended.
    fn add(&self, name: String) -> impl Fn(Instant, Result<(), String>) + Send + Sync + use<> {
        self.tallies.send_modify(|all| drop(all.insert(name.clone(), Tally::default())));
        let tallies = self.tallies.clone();
        move |began, result| {
            tallies.send_modify(|all| {
                let tally = all.get_mut(&name).unwrap();
                (tally.calls, tally.longest) = (tally.calls + 1, tally.longest.max(began.elapsed()));
                match result {
                    Err(error) if tally.may_be_reset && error.contains("Connection reset") => {
                        tally.may_be_reset = false
                    }
                    result => tally.errors.extend(result.err()),
                }
            });
        }
    }

    /// Deleting an export closes its open TCP connections. The client that uses the export has at most one.
    pub(super) fn allow_one_reset(&self, is_allowed: bool) {
        self.tallies.send_modify(|all| all.get_mut("TCP from east to multi").unwrap().may_be_reset = is_allowed);
    }

    /// Waits until every client has completed more calls, and fails the test if any call has failed.
    pub async fn check_progress(&self) {
        let (before, mut tallies) = (self.tallies.borrow().clone(), self.tallies.subscribe());
        let progress =
            tallies.wait_for(|all| all.iter().all(|(name, now)| now.calls >= before[name].calls + CALLS_PER_CHANGE));
        let is_in_time = timeout(TEST_TIMEOUT, progress).await.is_ok();
        let all = self.tallies.borrow().clone();
        let failed: Vec<_> = all.iter().filter(|(_, tally)| !tally.errors.is_empty()).collect();
        assert!(failed.is_empty(), "calls failed: {failed:#?}");
        assert!(is_in_time, "a client stands still: {all:#?}");
    }

    /// The slowest call so far, and its client.
    pub fn slowest(&self) -> (Duration, String) {
        self.tallies.borrow().iter().map(|(name, tally)| (tally.longest, name.clone())).max().unwrap()
    }

    /// Checks them once more, and prints what each has done.
    pub async fn finish(mut self) {
        self.check_progress().await;
        assert!(self.tasks.try_join_next().is_none(), "a client has panicked");
        for (name, tally) in self.tallies.borrow().iter() {
            println!("{name}: {} calls, the longest took {} ms", tally.calls, tally.longest.as_millis());
        }
    }
}

async fn send(call: &Call) -> Result<(), String> {
    let reply = call.send().await.map_err(|error| format!("{error:#}"))?;
    let is_right = match call.protocol {
        CallProtocol::Tcp => reply.body == call.body,
        CallProtocol::Grpc => matches!(reply.grpc_status, Some((0, _))),
        CallProtocol::Http1 | CallProtocol::Http2 => reply.status == Some(http::StatusCode::OK),
    };
    if is_right { Ok(()) } else { Err(format!("{reply:?}")) }
}

/// Keeps one socket, as a syslog client does. A call lasts until a datagram is echoed.
async fn send_datagrams(proxy: SocketAddr, (host, port): (String, u16), report: impl Fn(Instant, Result<(), String>)) {
    let association = Association::new(proxy).await;
    // The first echo does not resume anything: it waits for the handshakes of all clients.
    let mut limit = TEST_TIMEOUT;
    loop {
        let began = Instant::now();
        let echoed = async {
            association.send(&host, port, b"line").await;
            while association.receive(&host, PAUSE * 2).await.is_none() {
                association.send(&host, port, b"line").await;
            }
        };
        let result = timeout(limit, echoed).await;
        limit = UDP_RESUMES_WITHIN;
        report(began, result.map_err(|_| "no datagram was echoed in time".to_owned()));
        sleep(PAUSE).await;
    }
}

/// Hangs up on more uploads at once than outlier detection would forgive a server.
async fn abort_uploads(proxy: SocketAddr, url: String, host: String) {
    let start = format!("POST {url} HTTP/1.1\r\nhost: {host}\r\ncontent-length: 1000\r\n\r\nonly the start");
    loop {
        let mut uploads = Vec::new();
        for _ in 0..8 {
            let mut stream = TcpStream::connect(proxy).await.unwrap();
            stream.write_all(start.as_bytes()).await.unwrap();
            uploads.push(stream);
        }
        sleep(PAUSE * 3).await;
        drop(uploads);
        sleep(PAUSE * 20).await;
    }
}
