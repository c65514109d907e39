//! Load in an open loop: requests are due at a fixed rate, and each counts from when it was due, so that a stall delays all
//! requests that it would delay in production.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use multicluster_tests::{Scenario, run_in_namespace};

use super::load::exec;

/// How long a connection or a response may take.
const TIMEOUT: Duration = Duration::from_secs(10);

/// When requests are due; the connections take turns.
pub(crate) struct Schedule {
    pub(crate) connections: u32,
    pub(crate) per_second: u32,
    pub(crate) seconds: u64,
}

/// The requests of one run.
pub(crate) struct Latencies {
    /// Milliseconds until the end of the response, sorted.
    took: Vec<f64>,
    pub(crate) failed: f64,
}

impl Latencies {
    /// `None` stands for a request that has failed. At least one must have succeeded.
    pub(crate) fn of(all: impl IntoIterator<Item = Option<Duration>>) -> Self {
        let all = Vec::from_iter(all);
        let mut took: Vec<f64> = all.iter().flatten().map(|took| took.as_secs_f64() * 1e3).collect();
        assert!(!took.is_empty(), "no request succeeded");
        took.sort_by(f64::total_cmp);
        Self { failed: (all.len() - took.len()) as f64, took }
    }

    pub(crate) fn requests(&self) -> f64 {
        self.took.len() as f64
    }

    pub(crate) fn percentile(&self, percent: usize) -> f64 {
        self.took[(self.took.len() * percent).div_ceil(100).saturating_sub(1)]
    }
}

/// Sends HTTP/1.1 requests for `http://<authority>/` from a workload. The first request of each connection is not counted.
pub(crate) async fn run(scenario: &Scenario, (from, authority): (&str, &str), schedule: Schedule) -> Latencies {
    let (host, port) = authority.rsplit_once(':').expect("a port");
    let found = exec(scenario, from, &["getent", "ahostsv4", host]).await;
    let address = found.split_whitespace().next().and_then(|address| format!("{address}:{port}").parse().ok());
    let address: SocketAddr = address.unwrap_or_else(|| panic!("{host} has no address: {found}"));
    let (cluster, pod) = scenario.fleet.pod(from).expect("a pod");
    let namespace = format!("{}/{}", cluster.name, pod.name);
    let request = format!("GET / HTTP/1.1\r\nhost: {authority}\r\n\r\n");
    Latencies::of(run_in_namespace(&scenario.fleet, &namespace, async || send_all(address, &request, &schedule)))
}

/// One thread for each connection: their timers are finer than those of an asynchronous runtime.
fn send_all(address: SocketAddr, request: &str, schedule: &Schedule) -> Vec<Option<Duration>> {
    let (interval, all) =
        (Duration::from_secs(1) / schedule.per_second, u64::from(schedule.per_second) * schedule.seconds);
    let (warm, start) = (std::sync::Barrier::new(schedule.connections as usize), std::sync::OnceLock::new());
    let send_share = |first: u32| {
        let mut connection = None;
        let _warmed = exchange(&mut connection, address, request);
        warm.wait();
        let start = *start.get_or_init(|| Instant::now() + Duration::from_millis(20));
        let numbers = (first..).step_by(schedule.connections as usize).take_while(|number| u64::from(*number) < all);
        let send = |due: Instant| {
            #[expect(clippy::disallowed_methods, reason = "it paces the load")]
            std::thread::sleep(due.saturating_duration_since(Instant::now()));
            // A path that is dead would take the timeout for each request.
            let is_sent = due.elapsed() < TIMEOUT && exchange(&mut connection, address, request).is_ok();
            is_sent.then(|| due.elapsed())
        };
        numbers.map(|number| start + interval * number).map(send).collect::<Vec<_>>()
    };
    std::thread::scope(|scope| {
        let threads: Vec<_> = (0..schedule.connections).map(|first| scope.spawn(move || send_share(first))).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("no panic")).collect()
    })
}

/// One request, on a new connection if the last one failed.
fn exchange(kept: &mut Option<BufReader<TcpStream>>, address: SocketAddr, request: &str) -> io::Result<()> {
    let mut connection = match kept.take() {
        Some(connection) => connection,
        None => {
            let stream = TcpStream::connect_timeout(&address, TIMEOUT)?;
            stream.set_nodelay(true)?;
            stream.set_read_timeout(Some(TIMEOUT))?;
            BufReader::new(stream)
        }
    };
    connection.get_mut().write_all(request.as_bytes())?;
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if connection.read_line(&mut head)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
    }
    if !head.starts_with("HTTP/1.1 200") {
        return Err(io::Error::other(head));
    }
    connection.read_exact(&mut [0; super::setup::SMALL])?;
    *kept = Some(connection);
    Ok(())
}
