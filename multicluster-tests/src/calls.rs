//! Many requests, and statistical checks of their outcomes.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use fleet::call::Call;
use fleet::echo::{EchoAnswer, RequestStats};
use fleet::file::PortProtocol;
use fleet::load::RequestRecord;
use http::HeaderMap;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::Scenario;

/// The outcome of one request.
#[derive(Debug, Clone)]
pub struct CallOutcome {
    /// The status; 0 without a response.
    pub status: u16,
    /// The response headers.
    pub headers: HeaderMap,
    /// The echo server's JSON, if it responded.
    pub answer: EchoAnswer,
    /// The body as text.
    pub body: String,
    /// From the connection to the end of the response.
    pub took: Duration,
}

impl CallOutcome {
    /// The value of a response header; empty without one.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| str::from_utf8(value.as_bytes()).ok()).unwrap_or_default()
    }

    /// The value of a request header as the server received it.
    pub fn request_header(&self, name: &str) -> &str {
        self.answer.headers.get(name).map_or("", String::as_str)
    }

    /// The version of the pod that responded.
    pub fn version(&self) -> &str {
        &self.answer.whoami.version
    }
}

/// Makes a call.
pub async fn call_once(call: &Call) -> CallOutcome {
    let started = Instant::now();
    let reply = call.send().await;
    let took = started.elapsed();
    match reply {
        Ok(reply) => CallOutcome {
            status: reply.status.map_or(0, |status| status.as_u16()),
            answer: serde_json::from_slice(&reply.body).unwrap_or_default(),
            body: String::from_utf8_lossy(&reply.body).into_owned(),
            headers: reply.headers,
            took,
        },
        Err(error) => CallOutcome {
            status: 0,
            headers: HeaderMap::new(),
            answer: EchoAnswer::default(),
            body: format!("{error:#}"),
            took,
        },
    }
}

/// Makes a call `count` times, at most `at_once` at a time.
pub async fn call_many(call: &Call, count: usize, at_once: usize) -> Vec<CallOutcome> {
    let permits = Arc::new(Semaphore::new(at_once));
    let mut outcomes = JoinSet::new();
    for _ in 0..count {
        let (call, permits) = (call.clone(), permits.clone());
        outcomes.spawn(async move {
            let _permit = permits.acquire().await.expect("the semaphore is never closed");
            call_once(&call).await
        });
    }
    outcomes.join_all().await
}

/// How many outcomes there are of each kind.
pub fn count_by<K: Ord>(outcomes: &[CallOutcome], key: impl Fn(&CallOutcome) -> K) -> BTreeMap<K, usize> {
    let mut tally = BTreeMap::new();
    for outcome in outcomes {
        *tally.entry(key(outcome)).or_default() += 1;
    }
    tally
}

/// The probability at which a correct share may fail a test: once in a billion runs.
const UNLIKELY: f64 = 1e-9;

/// Fails unless `hits` of `total` is plausible for a probability: neither tail of the binomial distribution may be less
/// likely than [`UNLIKELY`].
#[track_caller]
pub fn assert_share(what: &str, hits: usize, total: usize, probability: f64) {
    let mean = real(total) * probability;
    let (less, more) = (tail(0, hits, total, probability), tail(hits, total, total, probability));
    println!("{what}: {hits} of {total}, expected {mean:.1}; chance of so few {less:.2e}, of so many {more:.2e}");
    assert!(less > UNLIKELY && more > UNLIKELY, "{what}: {hits} of {total}, expected {mean:.1}");
}

/// Fails when `hits` of `total` is implausibly many for a probability of at most this.
#[track_caller]
pub fn assert_at_most(what: &str, hits: usize, total: usize, probability: f64) {
    let more = tail(hits, total, total, probability);
    println!("{what}: {hits} of {total}, at most {:.1} expected; chance {more:.2e}", real(total) * probability);
    assert!(more > UNLIKELY, "{what}: {hits} of {total} for a probability of at most {probability:.3}");
}

/// The probability of `from..=to` hits in `total` independent draws.
fn tail(from: usize, to: usize, total: usize, probability: f64) -> f64 {
    let (hit, miss) = (probability.ln(), (-probability).ln_1p());
    let log_factorial = |n: usize| (2..=n).map(|k| real(k).ln()).sum::<f64>();
    let chance = |hits: usize| {
        let ways = log_factorial(total) - log_factorial(hits) - log_factorial(total - hits);
        (ways + real(hits) * hit + real(total - hits) * miss).exp()
    };
    (from..=to).map(chance).sum()
}

#[expect(clippy::cast_precision_loss, reason = "counts of a test")]
fn real(count: usize) -> f64 {
    count as f64
}

impl Scenario {
    /// A GET of a workload.
    pub fn call_from(&self, workload: &str, url: &str) -> Call {
        Call::get(self.proxy(workload), url).expect("a URL")
    }

    /// A GET of a workload with headers, each `name: value`.
    pub fn call_with_headers(&self, workload: &str, url: &str, headers: &[&str]) -> Call {
        let mut call = self.call_from(workload, url);
        for header in headers {
            call.header(header).expect("a header");
        }
        call
    }

    /// Makes one GET of a workload.
    pub async fn get_from(&self, workload: &str, url: &str, headers: &[&str]) -> CallOutcome {
        call_once(&self.call_with_headers(workload, url, headers)).await
    }

    /// Calls the application of a pod directly, without its sidecar; see `fleet::echo`.
    pub async fn control(&self, pod: &str, path: &str) -> CallOutcome {
        let address = self.application(pod);
        let outcome = call_once(&Call::get(address, &format!("http://{address}/control/{path}")).expect("a URL")).await;
        assert_eq!(outcome.status, 200, "{pod} {path}: {}", outcome.body);
        outcome
    }

    /// The request statistics of a pod's application.
    pub async fn request_stats(&self, pod: &str) -> RequestStats {
        serde_json::from_str(&self.control(pod, "seen").await.body).expect("the echo server answers JSON")
    }

    /// Where the application of a pod listens: its first HTTP port.
    pub fn application(&self, pod: &str) -> SocketAddr {
        let pod = self.fleet.pod(pod).expect("the pod exists").1;
        let http = pod.ports.iter().find(|port| port.protocol == PortProtocol::Http).expect("an HTTP port");
        SocketAddr::from((pod.ip, http.app))
    }
}

/// Checks the cost of a kill of a server's sidecar, or of a gateway on the path: a response that had begun is cut off,
/// and the request must not be repeated. Only requests in flight at the kill may fail, and of those at most two, or one
/// in ten where a busy machine has many in flight.
pub fn assert_only_in_flight_failed(records: &[RequestRecord], kill: &Range<Duration>, logs: &str) {
    let met = |record: &&RequestRecord| record.due <= kill.end && record.due + record.latency >= kill.start;
    let failed: Vec<_> = records.iter().filter(|record| record.is_failed()).collect();
    let most = (records.iter().filter(met).count() / 10).max(2);
    let in_flight = failed.iter().all(met) && failed.len() <= most;
    assert!(in_flight, "killed at {kill:?}, {most} may fail: {failed:?}\n{logs}");
    println!("{} requests, {} in flight failed with their server", records.len(), failed.len());
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tails_are_those_of_the_binomial_distribution() {
        for (from, to, total, probability, expected) in [
            (0, 10, 10, 0.3, 1.0),
            (0, 0, 10, 0.5, 1.0 / 1024.0),
            (10, 10, 10, 0.5, 1.0 / 1024.0),
            (2, 2, 4, 0.5, 0.375),
        ] {
            let chance = tail(from, to, total, probability);
            assert!((chance - expected).abs() < 1e-12, "{from}..={to} of {total} at {probability}: {chance}");
        }
        assert!(tail(160, 1000, 1000, 0.1) < 1e-8 && tail(0, 100, 1000, 0.1) > 0.5);
    }
}
